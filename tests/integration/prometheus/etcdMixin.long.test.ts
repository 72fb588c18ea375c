// @module-tag etcd
// @module-tag prometheus

import { existsSync, readFileSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import { gunzipSync } from 'node:zlib'
import { Etcd3 } from 'etcd3'
import { expect, it, onTestFinished } from 'vitest'
import { type Labels, labelsKey } from '../../../lib/alerts/evaluation/measured'
import { checkRule } from '../../../lib/alerts/rules/checkRule'
import { rulesOfFile } from '../../../lib/config/alerts/prometheusRules'
import { convertRules, withUniqueNames } from '../../../lib/promql/ruleGroups'
import { startAlerts } from '../../support/alerts/alertEngine'
import { createCollectorHarness } from '../../support/collector/collectorHarness'
import { startEtcd } from '../../support/etcd/etcdServer'
import { freePorts } from '../../support/network/freePorts'
import { startPrometheusProgram } from '../../support/prometheus/prometheusPrograms'
import { until } from '../../support/until'

/**
 * Runs the rule file of etcd's monitoring mixin, unchanged, in etcdscope and in Prometheus while a cluster fails. The
 * default is the copy in Debian's etcd-server package. The test lasts as long as the file's pending periods.
 */
const ruleFile = process.env.ETCDSCOPE_TEST_RULE_FILE ?? '/usr/share/doc/etcd-server/op-guide/etcd3_alert.rules.yml.gz'
const scrapeMs = 2_000
/** The evaluation interval of kube-prometheus-stack. */
const evaluationMs = 30_000
const deadlineMs = 30 * 60_000

const keyOf = (name: string, { alertname, alertstate, __name__, job, member, member_id, ...labels }: Labels) =>
  `${name} ${labelsKey(labels)}`

// Minimal images omit /usr/share/doc.
it.skipIf(!existsSync(ruleFile))(
  'fires the alerts of the etcd mixin when Prometheus does',
  { timeout: 2 * deadlineMs },
  async () => {
    const text = (ruleFile.endsWith('.gz') ? gunzipSync(readFileSync(ruleFile)) : readFileSync(ruleFile)).toString()
    const read = convertRules(rulesOfFile(ruleFile, text), {})
    expect(read?.skipped).toEqual([])
    const rules = withUniqueNames(read?.rules ?? []).map(({ rule }) => rule)
    for (const rule of rules) checkRule(rule)

    const args = ['--quota-backend-bytes', String(8 * 2 ** 20), '--metrics', 'extensive']
    const cluster = await startEtcd({ version: '3.5', members: 3, failover: true, args })
    onTestFinished(() => cluster.stop())
    const harness = await createCollectorHarness(cluster)
    onTestFinished(() => harness.dispose())
    await harness.start({ metricsIntervalMs: scrapeMs, statusIntervalMs: 1_000 })
    const alerts = await startAlerts(harness.databaseUrl, rules, scrapeMs)
    onTestFinished(() => alerts.stop())
    const copy = path.join(cluster.folder, 'mixin.yml')
    await writeFile(copy, text)
    const [port = 0] = await freePorts(1)
    const prometheus = await startPrometheusProgram('prometheus', port, cluster.folder, {
      global: { scrape_interval: `${scrapeMs}ms`, evaluation_interval: `${evaluationMs}ms` },
      rule_files: [copy],
      scrape_configs: [
        { job_name: 'etcd', static_configs: [{ targets: cluster.endpoints.map((url) => new URL(url).host) }] },
      ],
    })
    onTestFinished(() => prometheus.stop())
    const query = async (promql: string) => {
      const response = await fetch(`${prometheus.url}/api/v1/query?${new URLSearchParams({ query: promql })}`)
      return ((await response.json()) as { data: { result: { metric: Labels; values: [number, string][] }[] } }).data
        .result
    }
    const seen = (promql: string) => until(promql, async () => (await query(promql)).length > 0, deadlineMs)
    const fires = (name: string, labels = '') => seen(`ALERTS{alertname="${name}",alertstate="firing"${labels}}`)
    // The mixin samples the count of leader changes once per minute. This waits so that etcdscope and Prometheus both
    // have a sample from before the first change.
    await seen('count_over_time(max(etcd_server_has_leader)[5m:1m]) >= 2')

    await cluster.members[2]?.stop()
    const alive = cluster.endpoints.slice(0, 2).join(',')
    for (let changes = 0; changes < 6; changes++) {
      await until('a leader change', async () => {
        const table = await cluster.etcdctl('--endpoints', alive, 'endpoint', 'status').catch(() => '')
        const follower = table
          .split('\n')
          .find((row) => row.split(', ')[4] === 'false')
          ?.split(', ')[1]
        return (
          follower !== undefined && cluster.etcdctl('--endpoints', alive, 'move-leader', follower).catch(() => null)
        )
      })
    }
    // The writes fill the database, and then fail for lack of space.
    const client = new Etcd3({ hosts: cluster.endpoints[0] ?? '' })
    const writes = setInterval(
      () =>
        client
          .put('filler')
          .value('x'.repeat(500_000))
          .exec()
          .catch(() => null),
      1_000,
    )
    onTestFinished(() => {
      clearInterval(writes)
      client.close()
    })
    await fires('etcdHighNumberOfFailedGRPCRequests', ',severity="warning"')
    clearInterval(writes)
    await cluster.members[1]?.stop()
    await fires('etcdInsufficientMembers')
    if (rules.some(({ name }) => name === 'etcdMembersDown')) await fires('etcdMembersDown')
    const endMs = Date.now()
    await seen(`timestamp(up) > ${(endMs + 2 * evaluationMs) / 1000}`)

    const firedMs = new Map<string, { ours?: number; theirs?: number }>()
    for (const { metric, values } of await query('ALERTS{alertstate="firing"}[1h]')) {
      firedMs.set(keyOf(metric.alertname ?? '', metric), { theirs: (values[0]?.[0] ?? 0) * 1000 })
    }
    for (const { kind, atMs, alert } of await alerts.steps()) {
      if (kind !== 'firing' || !rules.some(({ name }) => name === alert.rule)) continue
      const key = keyOf(alert.rule.replace(/ \(.*/, ''), { ...alert.labels, severity: alert.severity })
      firedMs.set(key, { ours: atMs, ...firedMs.get(key) })
    }
    const leads = [...firedMs]
      .filter(([, { ours = endMs + 1, theirs = endMs + 1 }]) => Math.min(ours, theirs) <= endMs)
      .map(([alert, { ours = Number.POSITIVE_INFINITY, theirs = Number.POSITIVE_INFINITY }]) => ({
        alert,
        leadMs: theirs - ours,
      }))
    console.info(leads.map(({ alert, leadMs }) => `${leadMs} ms earlier: ${alert}`).join('\n'))
    // Firing times may differ by one evaluation and one scrape, as etcdscope and Prometheus scrape at different times.
    expect(leads.filter(({ leadMs }) => !(Math.abs(leadMs) <= evaluationMs + scrapeMs))).toEqual([])
    expect(leads.length).toBeGreaterThanOrEqual(4)
  },
)
