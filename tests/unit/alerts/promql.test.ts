import { describe, expect, test } from 'vitest'
import { parse } from 'yaml'
import { builtInRules } from '@/lib/alerts/builtin'
import { printMeasure } from '@/lib/alerts/rules/promql'
import { ruleFileOf } from '@/lib/alerts/rules/ruleFile'
import { type AlertMeasure, alertRuleInput } from '@/lib/contract'

const job = 'job=~".*etcd.*", job!~".*etcdscope.*"'
const metric = (overrides: object) =>
  ({
    kind: 'metric',
    metric: 'up',
    where: [],
    agg: 'last',
    windowMs: 300_000,
    across: 'each',
    ...overrides,
  }) as AlertMeasure // the shape that the editor produces

const activePeers = 'etcd_network_active_peers'
const active = `${activePeers}{${job}}`
const latest = (name: string) => ({ op: 'latest' as const, metric: name, where: [] })

describe('printMeasure', () => {
  test.each<[AlertMeasure, string]>([
    [metric({}), `up{${job}}`],
    [metric({ where: [{ name: 'member', op: '=~', value: 'a"b' }] }), `up{${job}, instance=~"a\\"b"}`],
    [metric({ agg: 'avg', windowMs: 5_400_000 }), `avg_over_time(up{${job}}[1h30m])`],
    [
      metric({ metric: 'etcd_mvcc_put_total', agg: 'rate', across: 'sum', by: ['member'] }),
      `sum by (job, instance) (rate(etcd_mvcc_put_total{${job}}[5m]))`,
    ],
    [
      metric({ metric: 'etcd_disk_wal_fsync_duration_seconds', agg: 'p99' }),
      `histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{${job}}[5m]))`,
    ],
    [
      metric({ metric: 'etcd_disk_wal_fsync_duration_seconds', agg: 'p50', across: 'sum' }),
      `histogram_quantile(0.5, sum by (job, le) (rate(etcd_disk_wal_fsync_duration_seconds_bucket{${job}}[5m])))`,
    ],
    [
      metric({ metric: 'etcd_disk_wal_fsync_duration_seconds', agg: 'rate' }),
      `rate(etcd_disk_wal_fsync_duration_seconds_count{${job}}[5m])`,
    ],
    [metric({ metric: 'etcd_network_active_peers', by: ['to'], across: 'min' }), `min by (job, Remote) (${active})`],
    [
      metric({ metric: 'etcd_network_peer_received_bytes_total', agg: 'rate', across: 'sum', by: ['from'] }),
      `sum by (job, From) (rate(etcd_network_peer_received_bytes_total{${job}}[5m]))`,
    ],
    [
      { kind: 'expression', expression: { op: 'aggregate', fn: 'sum', without: ['to'], of: latest(activePeers) } },
      `sum without (Remote, Local) (${active})`,
    ],
  ])('prints %o as PromQL', (measure, text) => {
    expect(printMeasure({ measure })).toEqual({ text, promql: true })
  })

  test('has no PromQL if the operands use different peer labels', () => {
    const failures = { op: 'window', fn: 'rate', metric: 'etcd_network_peer_sent_failures_total' } as const
    const left = { ...failures, where: [], windowMs: 60_000 }
    const printed = (on?: string[]) =>
      printMeasure({
        measure: { kind: 'expression', expression: { op: 'and', left, right: latest(activePeers), on } },
      }).promql
    expect([printed(), printed(['member', 'to']), printed(['member'])]).toEqual([false, false, true])
  })

  test.each<[AlertMeasure, string]>([
    [{ kind: 'state', state: 'leader-changes', windowMs: 900_000 }, 'leader changes within 15m'],
    [
      { kind: 'changes', where: { resources: ['pods'], namespaces: ['a'] }, by: ['name'], windowMs: 60_000 },
      'changes of pods in a within 1m, for each name',
    ],
    [metric({ metric: 'etcdscope_raft_term' }), 'etcdscope_raft_term'],
  ])('describes %o in English, because it has no PromQL', (measure, text) => {
    expect(printMeasure({ measure })).toEqual({ text, promql: false })
  })
})

describe('the Prometheus rule file', () => {
  test('requires a minimum request rate for the share of failed requests', () => {
    const rule = builtInRules.find(({ name }) => name === 'etcdHighNumberOfFailedGRPCRequests')
    const calls = `sum without (grpc_type, grpc_code) (rate(grpc_server_handled_total{${job}}[5m]))`
    expect(rule && printMeasure(rule).text.endsWith(` and (${calls} > 0.01)`)).toBe(true)
  })

  const file = ruleFileOf(builtInRules, [])
  const rules: {
    alert: string
    expr: string
    for?: string
    labels: { severity: string }
    annotations: Record<string, string>
  }[] = parse(file).groups[0].rules

  test('has one alert per severity with its pending period', () => {
    const fsync = rules.filter(({ alert }) => alert === 'etcdHighFsyncDurations')
    expect(fsync.map(({ expr, for: pendingPeriod, labels }) => [expr, pendingPeriod, labels.severity])).toEqual([
      [
        `(histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{${job}}[5m]))) > 0.5`,
        '10m',
        'warning',
      ],
      [
        `(histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{${job}}[5m]))) > 1`,
        '10m',
        'critical',
      ],
    ])
  })

  test('lists every rule that it cannot export', () => {
    const exportedNames = new Set(rules.map(({ alert }) => alert))
    for (const { name } of builtInRules) expect(exportedNames.has(name) || file.includes(`#   ${name}: `)).toBe(true)
  })

  test('translates placeholders to Prometheus templates', () => {
    const noLeader = rules.find(({ alert }) => alert === 'etcdNoLeader')
    expect(noLeader?.annotations.summary).toBe('{{ $labels.job }}: {{ $labels.instance }} has no leader')
  })

  test('omits disabled rules', () => {
    const rule = alertRuleInput.parse({ ...builtInRules[0], enabled: false })
    expect(parse(ruleFileOf([rule], [])).groups[0].rules).toEqual([])
  })
  const members = [
    { id: 'aaa1', name: 'm1', clientUrls: ['http://10.0.0.1:2379'] },
    { id: 'bbb2', name: 'm2', clientUrls: ['http://10.0.0.2:2379'] },
    { id: 'ccc3', name: 'm3', clientUrls: ['http://10.0.0.3:2379'] },
  ]
  const exported = (overrides: object) => {
    const rule = { name: 'X', comparison: '>', thresholds: [{ severity: 'warning', value: 0.5 }], ...overrides }
    return ruleFileOf([alertRuleInput.parse(rule)], members)
  }
  const first = (text: string) => parse(text).groups[0].rules[0]

  test.each([
    ['etcd_network_peer_round_trip_time_seconds', 'p99', ['to', '=', 'm2'], 'To=~"bbb2"'],
    ['etcd_network_peer_sent_failures_total', 'rate', ['to', '!=', 'm2'], 'To!~"bbb2"'],
    ['etcd_network_peer_sent_failures_total', 'rate', ['to', '=~', 'm[23]'], 'To=~"bbb2|ccc3"'],
    ['etcd_network_peer_received_failures_total', 'rate', ['from', '=', 'm2'], 'From=~"bbb2"'],
    ['etcd_network_active_peers', 'last', ['to', '=', 'm2'], 'Remote=~"bbb2"'],
    ['etcd_network_active_peers', 'last', ['to', '!=', ''], 'Remote!=""'],
    ['up', 'last', ['member', '=', 'm2'], 'instance=~"10\\\\.0\\\\.0\\\\.2(:[0-9]+)?"'],
  ])(
    'matches a member by address and a peer by ID, using the labels of %s',
    (name, agg, [label, op, value], matcher) => {
      const where = [{ name: label, op, value }]
      expect(first(exported({ measure: metric({ metric: name, agg, where }) })).expr).toContain(`, ${matcher}}`)
    },
  )

  test('omits a rule about an unknown peer', () => {
    const where = [{ name: 'to', op: '=', value: 'gone\u0000' }]
    const text = exported({ measure: metric({ metric: 'etcd_network_active_peers', where }) })
    expect(text).toContain('#   X: no known member matches to="gone\\u0000"\n')
  })

  test.each([
    ['etcd_disk_wal_fsync_duration_seconds', 'p99', '{{ $value | humanizeDuration }} above 500 ms'],
    ['etcd_mvcc_db_total_size_in_bytes', 'last', '{{ $value | humanize1024 }}B above 1 B'],
    ['etcd_server_has_leader', 'avg', '{{ $value | humanizePercentage }} above 50%'],
  ])('formats values and thresholds by unit: %s', (name, agg, summary) => {
    const annotations = { summary: '{{ value }} above {{ threshold }}' }
    expect(first(exported({ measure: metric({ metric: name, agg }), annotations })).annotations).toEqual({ summary })
  })

  test('uses the etcd label names and inlines the labels of the rule', () => {
    const annotations = { summary: '{{ labels.to }} {{ labels.team }}' }
    const overrides = { labels: { team: 'a {{ b }}' }, annotations }
    const alert = first(exported({ ...overrides, measure: metric({ metric: activePeers }) }))
    expect(alert.annotations.summary).toBe('{{ $labels.Remote }} a {{ "{{" }} b }}')
  })

  test('escapes braces in a runbook URL', () => {
    const alert = first(exported({ measure: metric({}), runbookUrl: 'https://x.example/{{rule}}' }))
    expect(alert.annotations.runbook_url).toBe('https://x.example/{{ "{{" }}rule}}')
  })
})
