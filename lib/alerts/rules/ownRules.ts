/**
 * Prometheus rules over `/metrics`, for the failures that etcdscope may be unable to report itself. They use no
 * `absent`, which would fire forever in a Prometheus that loads the export only for etcd.
 */

const rule = (alert: string, severity: string, pending: string, expr: string, summary: string) => ({
  alert,
  expr,
  for: pending,
  labels: { severity },
  annotations: { summary },
})

export const ownRuleGroup = {
  name: 'etcdscope-itself',
  rules: [
    rule(
      'etcdscopeDown',
      'critical',
      '5m',
      // Service discovery also removes `up`, so a job is remembered by its last scrape.
      '(count by (job) (up{job=~".*etcdscope.*"}) or count by (job) (count_over_time(etcdscope_build_info[1d]))) unless count by (job) (etcdscope_build_info)',
      'No etcdscope instance of the job {{ $labels.job }} can be scraped. Check that it runs, and that the API token has not expired.',
    ),
    rule(
      'etcdscopeCollectorStopped',
      'critical',
      '5m',
      'min by (job, cluster) (etcdscope_collector_state{state="stopped"}) == 1',
      "No collector watches {{ $labels.cluster }}. The cluster's overview in etcdscope has the reason.",
    ),
    rule(
      'etcdscopeRulesNotEvaluated',
      'critical',
      '5m',
      'time() - max by (job) (etcdscope_alerts_evaluated_timestamp_seconds) > 300',
      "etcdscope has not evaluated its alert rules for {{ $value | humanizeDuration }}. Read etcdscope's log.",
    ),
    rule(
      'etcdscopeChannelFailing',
      'warning',
      '10m',
      'max by (job, channel) (etcdscope_channel_up) == 0',
      'etcdscope cannot deliver to the channel {{ $labels.channel }}. Alerts > Channels has the error.',
    ),
  ],
}
