// @module-tag prometheus

import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { expect, it } from 'vitest'
import { ruleFileOf } from '../../../lib/alerts/rules/ruleFile'
import type { AlertRuleInput } from '../../../lib/contract'
import { testRule } from '../../support/alerts/alertEngine'
import { seededRandom } from '../../support/generators/seededRandom'
import { program } from '../../support/processes/programs'
import { temporaryFolder } from '../../unit/store/testDatabase'

/** Checks and evaluates the exported rules with promtool, using series in etcd's format. */

const metric = (name: string, given: object = {}) => ({ kind: 'metric', metric: name, agg: 'last', ...given })
const members = [
  { id: 'aaa1', name: 'm1', clientUrls: ['http://10.0.0.1:2379'] },
  { id: 'bbb2', name: 'm2', clientUrls: ['http://10.0.0.2:2379'] },
]

it('exports a file that promtool accepts for arbitrary labels and annotations', () => {
  const random = seededRandom(14)
  const pick = <T>(of: readonly T[]): T => of[Math.floor(random() * of.length)] as T
  const pieces = ['{{', '}}', '{{ value }}', '{{ $labels.x }}', '{{ .Nope | html }}', '{{ if }}', '"', "'", '\\', '`']
  const more = ['\n', '%', '$', '{', ' # x', ': ', '- ', '\u0000', '\u2028', 'ä', '{{/*', '*/}}']
  const all = [...pieces, ...more, '{{ printf "%s" $value }}', '{{ labels.to }}', '{{ labels.team }}', 'word ']
  const text = () => Array.from({ length: 6 }, () => pick(all)).join('')
  const written = Array.from({ length: 300 }, (_, i) =>
    testRule(`Rule${i}`, {
      measure: metric(pick(['up', 'etcd_network_active_peers', 'etcd_mvcc_db_total_size_in_bytes']), {
        where: [{ name: 'zone', op: pick(['=', '!=']), value: text() }],
      }),
      labels: { team: text(), __name__: 'x' },
      annotations: { summary: text(), description: text() },
      runbookUrl: `https://x.example/${pick(['{{rule}}', '{{', '?a={{ if }}#{{/*'])}`,
      missingData: pick(['keep', 'resolve', 'fire']),
      clusters: pick([[], ['a', 'b']]),
    }),
  )
  const unknown = testRule('Unknown', {
    measure: metric('up', { where: [{ name: 'member', op: '=', value: '\u0001\u007f\n' }] }),
  })
  const file = path.join(temporaryFolder(), 'written.yml')
  writeFileSync(file, ruleFileOf([...written, unknown], members))
  expect(execFileSync(program('promtool'), ['check', 'rules', file], { encoding: 'utf8' })).toContain('300 rules found')
})

interface RuleCase {
  readonly rule: Partial<AlertRuleInput> | object
  readonly series: Readonly<Record<string, string>>
  readonly labels: Readonly<Record<string, string>>
  readonly summary: string
}

const target = 'job="etcd",instance="10.0.0.1:2379"'
const targetLabels = { job: 'etcd', instance: '10.0.0.1:2379' }
const to = (value: string) => ({ where: [{ name: 'to', op: '=', value }] })
const size = 'etcd_mvcc_db_total_size_in_bytes'
const quota = 'etcd_server_quota_backend_bytes'

it.each<[string, RuleCase]>([
  [
    'the round trip to one peer',
    {
      rule: { measure: metric('etcd_network_peer_round_trip_time_seconds', { agg: 'p99', ...to('m2') }) },
      series: Object.fromEntries(
        ['aaa9', 'bbb2'].flatMap((peer) => [
          [`etcd_network_peer_round_trip_time_seconds_bucket{${target},To="${peer}",le="0.5"}`, '0+99x20'],
          [`etcd_network_peer_round_trip_time_seconds_bucket{${target},To="${peer}",le="+Inf"}`, '0+100x20'],
        ]),
      ),
      labels: { ...targetLabels, To: 'bbb2' },
      summary: '500ms to bbb2, above 100 ms',
    },
  ],
  [
    'the connections to one peer',
    {
      rule: { measure: metric('etcd_network_active_peers', to('m2')) },
      series: {
        [`etcd_network_active_peers{${target},Local="aaa1",Remote="bbb2"}`]: '1x20',
        [`etcd_network_active_peers{${target},Local="aaa1",Remote="ccc3"}`]: '1x20',
      },
      labels: { ...targetLabels, Local: 'aaa1', Remote: 'bbb2' },
      summary: '1 to bbb2, above 0.1',
    },
  ],
  [
    'receive failures from one peer',
    {
      rule: {
        measure: metric('etcd_network_peer_received_failures_total', {
          agg: 'rate',
          where: [{ name: 'from', op: '=', value: 'm2' }],
        }),
      },
      series: { [`etcd_network_peer_received_failures_total{${target},From="bbb2"}`]: '0+30x20' },
      labels: { ...targetLabels, From: 'bbb2' },
      summary: '0.5/s to , above 0.1/s',
    },
  ],
  [
    'a ratio',
    {
      rule: {
        measure: {
          kind: 'expression',
          expression: {
            op: 'arithmetic',
            fn: 'divide',
            left: { op: 'latest', metric: size, where: [] },
            right: { op: 'latest', metric: quota, where: [] },
          },
        },
      },
      series: { [`${size}{${target}}`]: '77x20', [`${quota}{${target}}`]: '100x20' },
      labels: targetLabels,
      summary: '77% to , above 10%',
    },
  ],
  [
    'bytes',
    {
      rule: { measure: metric(size) },
      series: { [`${size}{${target}}`]: '1610612736x20' },
      labels: targetLabels,
      summary: '1.5GiB to , above 0 B',
    },
  ],
])('fires with the expected labels and summary for %s', (_what, { rule, series, labels, summary }) => {
  const folder = temporaryFolder()
  const given = {
    comparison: '>',
    thresholds: [{ severity: 'warning', value: 0.1 }],
    annotations: { summary: '{{ value }} to {{ labels.to }}, above {{ threshold }}' },
  }
  writeFileSync(path.join(folder, 'rules.yml'), ruleFileOf([testRule('Ours', { ...given, ...rule })], members))
  const expected = { exp_labels: { ...labels, severity: 'warning' }, exp_annotations: { summary } }
  const test = {
    interval: '1m',
    input_series: Object.entries(series).map(([name, values]) => ({ series: name, values })),
    alert_rule_test: [{ eval_time: '15m', alertname: 'Ours', exp_alerts: [expected] }],
  }
  const file = path.join(folder, 'test.yml')
  writeFileSync(file, JSON.stringify({ rule_files: ['rules.yml'], evaluation_interval: '1m', tests: [test] }))
  expect(execFileSync(program('promtool'), ['test', 'rules', file], { encoding: 'utf8' })).toContain('SUCCESS')
})
