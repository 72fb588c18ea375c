import { expect, it } from 'vitest'
import { stringify } from 'yaml'
import { withoutGrafanaVariables } from '@/app/_screens/metrics/grafanaVariables'
import { unmatchedMatchers } from '@/lib/alerts/rules/checkPromql'
import { rulesOfFile } from '@/lib/config/alerts/prometheusRules'
import { parseMetricsText } from '@/lib/etcd/metrics/metricsText'
import { compileTemplate } from '@/lib/promql/goTemplate'
import { convertRules } from '@/lib/promql/ruleGroups'
import { translatePromql } from '@/lib/promql/translate'
import { checkSettingsRules } from '@/lib/runtime/checkSettingsRules'

const read = (document: unknown, options = {}) => convertRules(rulesOfFile('f', stringify(document)), options)
const rule = { alert: 'Down', expr: 'up == 0', annotations: { summary: null } }
const groups = [{ name: 'etcd', rules: [rule] }]

it.each(
  [
    { kind: 'VMRule', metadata: { annotations: { applied: JSON.stringify({ groups }) } }, spec: { groups } },
    { kind: 'ConfigMap', data: { 'etcd.rules': stringify({ groups }), other: 'a: [' } },
    { rbac: { groups: ['admins'], rules: [{ verbs: ['get'] }] }, additionalPrometheusRulesMap: { etcd: { groups } } },
    { metrics: { prometheusRule: { enabled: true, rules: [rule] } } },
    { alerts: { down: rule } },
    groups,
    [rule],
  ].map((one) => [one]),
)('finds the rule in %j', (document) => {
  expect(read(document)).toMatchObject({ rules: [{ rule: { name: 'Down' } }], skipped: [] })
})

it.each([
  [{ groups: [{ name: 'a', rule: [rule] }] }, 'has no rules key'],
  [[rule, { alert: 'B', exp: 'up' }], '[1].expr'],
  [
    [
      { record: 'a:b', expr: 'a:b + a:b' },
      { alert: 'A', expr: 'a:b' },
    ],
    'circular',
  ],
  [
    [
      { record: 'a:b', expr: 'topk(1, up)' },
      { alert: 'A', expr: 'a:b{instance="a"}' },
    ],
    'cannot be expanded',
  ],
])('gives the reason for skipping %j', (document, reason) => {
  expect(read(document).skipped).toMatchObject([{ reason: expect.stringContaining(reason) }])
})

it.each([
  ['2 * a:sum', '2 * (go_threads + up)'],
  ['a:sum{job="main", instance="a"}', '(go_threads{instance="a"} + up{instance="a"})'],
  ['max_over_time(a:sum[5m])', 'max_over_time((go_threads + up)[5m:])'],
  ['a:scaled{factor="3"}', '(label_replace(3 * (go_threads + up), "factor", "3", "", ""))'],
  ["up{job = 'main', site=~'a|b'} or up{job='other'}", `up{cluster="prod"} or up{job='other'}`],
])('rewrites %s', (expr, expected) => {
  const scaled = [2, 3].map((factor) => ({ record: 'a:scaled', expr: `${factor} * a:sum`, labels: { factor } }))
  const rules = [{ alert: 'A', expr }, { record: 'a:sum', expr: 'go_threads + up' }, ...scaled]
  expect(read(rules, { matchers: { 'job="main"': '', site: 'cluster="prod"' } })).toMatchObject({
    skipped: [],
    rules: [{ rule: { measure: { expr: expected } } }],
  })
})

it('accepts any severity, and states the mapping', () => {
  const { rules, notes } = read(
    ['notify', 'P1', 'fyi'].map((severity) => ({ ...rule, labels: { severity } })),
    { severities: { fyi: 'info' } },
  )
  expect(rules.map((one) => one.rule.thresholds[0].severity)).toEqual(['warning', 'critical', 'info'])
  expect(notes).toContain('The severity "notify" becomes warning.')
})

it('keeps members apart when grouping by node, and names them in templates', () => {
  expect(translatePromql('sum by (node) (up)').expression.of.by).toContain('instance')
  const data = { labels: { member: 'cp1' }, externalLabels: {} }
  expect(compileTemplate('{{ $labels.pod }} on {{ $labels.node }}', [])(data)).toBe('cp1 on cp1')
})

it('reports a matcher that fits no member, unless the members are unknown', () => {
  const [{ rule }] = read([{ alert: 'A', expr: 'up{instance=~"master-.*"} or up{instance="cp1"}' }]).rules
  const members = [{ id: 'a', name: 'cp1', clientUrls: [] }]
  expect(unmatchedMatchers(rule, [{ name: 'prod', members }])).toEqual(['instance=~"master-.*"'])
  expect(unmatchedMatchers(rule, [{ name: 'prod' }])).toEqual([])
})

it.each(['gc', 'other'])("collects a summary's sum next to %s", (name) => {
  const families = parseMetricsText(
    '# TYPE gc summary\ngc{quantile="1"} 1\ngc_sum 2.5\ngc_count 4\n',
    new Set([name, 'gc_sum']),
  )
  expect(families.at(-1)).toMatchObject({ name: 'gc_sum', series: [{ value: 2.5 }] })
})

it.each([
  ['rate(up{job="$cluster", a="b$", instance=~"[[host]]:.*"}[$__rate_interval])', 'rate(up{a="b$", }[120s])'],
  ['increase(up[$__range]) / $__range_s', 'increase(up[3600s]) / 3600'],
  [
    'label_replace(rate(up[$window]), "a", "$__range", "b", "")',
    'label_replace(rate(up[120s]), "a", "$__range", "b", "")',
  ],
])("replaces Grafana's variables in %s", (text, expected) => {
  expect(withoutGrafanaVariables(text, 3_600_000, 10_000).expr).toBe(expected)
  expect(translatePromql(expected).selectors).toHaveLength(1)
})

it("reads Salt's map of alerts", () => {
  const { rules, skipped } = read({
    server: { alert: { Busy: { if: 'etcd_server_proposals_pending > 7', for: '2m' }, Empty: null } },
  })
  expect(rules).toMatchObject([{ rule: { name: 'Busy', thresholds: [{ value: 7, forMs: 120_000 }] } }])
  expect(skipped).toMatchObject([{ name: 'Empty' }])
})

const grafana = {
  groups: [{ rules: [{ title: 'Lost', condition: 'A', data: [{ datasourceUid: 'p', model: { expr: 'up' } }] }] }],
}
it.each([
  ['Grafana', 'Lost', grafana],
  ['Grafana', 'Lost', stringify(grafana)],
  ['Nightingale', 'Lost', [{ name: 'Lost', prom_ql: 'up == 0' }]],
  ['Prometheus 1', null, 'ALERT Lost\n  IF up == 0\n'],
])('reports a rule of %s next to a valid rule', (format, name, other) => {
  const { rules, skipped } = read({ own: [{ alert: 'Down', expr: 'up == 0' }], other })
  expect(rules).toHaveLength(1)
  expect(skipped).toEqual([{ name, reason: expect.stringContaining(`format of ${format} is not supported`) }])
})

it('notes a template label that no result has, for a rule in the configuration file', () => {
  const alerts = read([{ alert: 'Down', expr: 'up == 0', annotations: { summary: '{{ $labels.rack }}' } }])
  const notesFor = (labels: object) => checkSettingsRules({ alerts, clusters: [{ name: 'a', labels }] }).alerts.notes
  expect(notesFor({})).toEqual(['$labels.rack is empty unless the cluster has that label.'])
  expect(notesFor({ rack: 'r1' })).toEqual([])
})

it.each([
  [3, `# Managed by Ansible\n\n{% raw %}\n${stringify({ groups })}{% endraw %}\n`],
  [2, 'groups:\n{%- if etcd %}\n  - name: etcd\n{% endif %}\n'],
  [2, 'alert: Down\nexpr: {% raw %}up == 0{% endraw %}\n'],
])('names the Jinja tag in line %i', (line, text) => {
  expect(rulesOfFile('f', text)[0].problem).toMatch(new RegExp(`line ${line} .*Jinja tag.*remove`))
})

it('accepts a quoted Jinja tag as text', () => {
  expect(read([{ ...rule, annotations: { summary: '{% raw %}' } }]).rules).toHaveLength(1)
})

it('notes the rules that read metrics of the v2 API, and no others', () => {
  const { rules, notes } = read([
    rule,
    { alert: 'Failed', expr: 'sum(rate(etcd_http_failed_total[5m])) > 0' },
    { alert: 'Slow', expr: 'histogram_quantile(0.99, rate(etcd_http_successful_duration_seconds_bucket[5m])) > 1' },
  ])
  expect(rules).toHaveLength(3)
  expect(notes).toEqual(['Failed', 'Slow'].map((name) => expect.stringMatching(`${name} reads etcd_http_.*v2 API`)))
})
