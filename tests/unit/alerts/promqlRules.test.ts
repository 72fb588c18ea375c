import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { openAlert } from '@/lib/alerts/engine/alertRows'
import { ClusterRules } from '@/lib/alerts/engine/clusterRules'
import { backtest } from '@/lib/alerts/evaluation/backtest'
import { openClusterView } from '@/lib/alerts/evaluation/clusterView'
import { TargetLabels } from '@/lib/alerts/evaluation/scrapeTarget'
import { advanceRuleState } from '@/lib/alerts/evaluation/stateMachine'
import { checkRule } from '@/lib/alerts/rules/checkRule'
import { ruleFileOf } from '@/lib/alerts/rules/ruleFile'
import { samplesBetween } from '@/lib/collector/members/metrics/counterRates'
import { memberScrape } from '@/lib/collector/members/metrics/memberScrape'
import { namedMetricsOf, noNamedMetrics } from '@/lib/collector/members/metrics/namedMetrics'
import { rulesOfFile } from '@/lib/config/alerts/prometheusRules'
import { loadSettings } from '@/lib/config/loadSettings'
import { type AlertRuleInput, alertRuleInput, labelMatcher } from '@/lib/contract'
import { parseMetricsText } from '@/lib/etcd/metrics/metricsText'
import { convertRules, withUniqueNames } from '@/lib/promql/ruleGroups'
import { checkSettingsRules } from '@/lib/runtime/checkSettingsRules'
import { atMinute, cluster, FakeHistory, memberLabels } from './fakeHistory'

/** tests/integration/prometheus/promqlComparison.test.ts compares the results with those of Prometheus. */

const ruleOf = (expr: string, overrides: object = {}) =>
  alertRuleInput.parse({
    name: 'A',
    measure: { kind: 'promql', expr },
    comparison: 'any',
    thresholds: [{ severity: 'warning', value: 0 }],
    ...overrides,
  })

function converted(text: string): AlertRuleInput[] {
  const read = convertRules(rulesOfFile('rules.yml', text), {})
  expect(read.skipped).toEqual([])
  return withUniqueNames(read?.rules ?? []).map(({ rule }) => rule)
}
const fileOf = (...rules: object[]) => JSON.stringify({ groups: [{ name: 'etcd', rules }] })

describe('checking PromQL', () => {
  it.each([
    ['up +', '1:5, the expression is incomplete'],
    ['sum(up))', '1:8, ")" is not expected here'],
    ['up\n  > node_load1', '2:5, node_load1 is not a metric of etcd'],
    ['1 + rates(up[5m])', '1:5, rates is not a known function'],
    ['timestamp(up)', '1:1, timestamp is not supported'],
    ['count_values("v", up)', '1:1, count_values is not supported'],
    ['up @ 100', '1:4, the @ modifier is not supported'],
    ['up offset -5m', '1:11, the duration must be positive'],
    ['up[5m]', '1:1, a range must be the argument of a function'],
    ['rate(up)', '1:6, a range such as metric[5m] is expected'],
    ['rate(up[5m * 2])', '1:9, a number or a single duration'],
    ['abs(1)', '1:5, series are expected here'],
    ['clamp(up, 1)', '1:1, clamp takes 3 arguments'],
    ['1 > 2', '1:3, a comparison of two numbers needs the bool modifier'],
    ['{__name__=~"etcd.*"}', '1:1, a selector must name exactly one metric'],
    ['up{instance=~"("}', '1:14, the regular expression is invalid'],
    ['up{instance=~"a\\.b"}', '1:16, \\. is not a valid escape'],
    ['up{job="etcd}', '1:14, the expression is incomplete'],
    ['up{job="node-exporter"}', '1:4, no cluster matches job="node-exporter"'],
    ['up{job="prod"} > on () up{job="staging"}', '1:27, no cluster matches job="staging"'],
    ['process_open_fds{namespace="other"}', '1:18, no cluster matches namespace="other"'],
    [
      'etcd_disk_wal_fsync_duration_seconds_sum',
      '1:1, etcd_disk_wal_fsync_duration_seconds_sum is only available in rate',
    ],
    ['rate(grpc_server_msg_sent_total[1m])', '1:6, grpc_server_msg_sent_total is only stored for streams'],
    ['max_over_time(max_over_time(up[1h:1m])[1h:1m])', '1:32, selectors would be read more than 3000 times'],
    ['max_over_time((up + up + up)[1d:])', '1:26, selectors would be read more than 3000 times'],
    [`${'('.repeat(200)}up${')'.repeat(200)}`, '1:101, the expression is nested too deeply'],
  ])('rejects %j at its position', (expr, message) => {
    const clusters = [{ name: 'prod', labels: { namespace: 'kube-system' } }, { name: 'staging' }]
    expect(() => checkRule(ruleOf(expr), new Set(), clusters)).toThrow(`measure.expr: at ${message}`)
  })

  it.each([
    ['a {{ if $value }}b{{ end }}', '1:6, if is not supported'],
    ['{{ query "up" }}', '1:4, query is not supported'],
    ['{{ $value | printf "%d" }}', '1:13, printf needs a format'],
    ['{{ humanize }}', '1:4, humanize takes 1 argument'],
    ['a\n{{ $value', '2:1, the {{ is not closed'],
  ])('rejects the template %j at its position', (summary, message) => {
    expect(() => checkRule(ruleOf('up', { annotations: { summary } }))).toThrow(`annotations.summary: at ${message}`)
  })
})

describe('converting Prometheus rules', () => {
  const slow = (expr: string, severity: string, summary = 'slow') => ({
    alert: 'Slow',
    expr,
    for: '10m',
    labels: { severity },
    annotations: { summary, runbook_url: 'https://example.com/slow' },
  })

  it('merges the severities of one alert into thresholds', () => {
    expect(converted(fileOf(slow('go_threads\n> 2 * 50\n', 'ticket'), slow('go_threads > 500', 'page')))).toMatchObject(
      [
        {
          name: 'Slow',
          measure: { kind: 'promql', expr: 'go_threads' },
          comparison: '>',
          thresholds: [
            { severity: 'warning', value: 100, forMs: 600_000 },
            { severity: 'critical', value: 500, forMs: 600_000 },
          ],
          labels: {},
          runbookUrl: 'https://example.com/slow',
        },
      ],
    )
  })

  it.each([
    ['expressions', slow('go_goroutines > 5', 'critical')],
    ['annotations', slow('go_threads > 5', 'critical', 'very slow')],
    ['orders of threshold and severity', slow('go_threads > 0', 'critical')],
  ])('keeps alerts of one name apart if they have different %s', (_what, second) => {
    const names = converted(fileOf(slow('go_threads > 1', 'warning'), second)).map(({ name }) => name)
    expect(names).toEqual(['Slow', 'Slow (critical)'])
  })

  it.each(['up == 0 and up', 'up > bool 0', 'up != 1', '1 > up', 'up > Inf'])('fires for any result of %s', (expr) => {
    expect(converted(fileOf({ alert: 'A', expr }))).toMatchObject([{ measure: { expr }, comparison: 'any' }])
  })

  it('reads the PrometheusRules among other manifests, and locates each invalid rule', () => {
    const text = `\ufeff---
kind: Service
---
kind: List
items:
  - kind: PrometheusRule
    spec:
      groups:
        - name: etcd
          labels: { tier: 1 }
          rules:
            - { alert: Good, expr: up == 0, for: 0 }
            - { record: a:b, expr: up }
            - { alert: B, expr: up, for: 5 }
            - { alert: C, expr: up + nothing }
`.replaceAll('\n', '\r\n')
    const { skipped, ...read } = convertRules(rulesOfFile('rules.yml', text), {})
    expect({ ...read, problems: skipped.map(({ reason }) => reason) }).toMatchObject({
      notes: ['The recording rule a:b is skipped, because no alert uses it.'],
      rules: [{ rule: { name: 'Good', labels: { tier: '1' } } }],
      problems: [
        expect.stringMatching(/^rules.yml line 14 column 42, .*rules\[2\].for: it has no unit/),
        expect.stringMatching(/^rules.yml line 15 column 33, .*rules\[3\].expr: at 1:6, nothing is not a metric/),
      ],
    })
  })

  it('exports a rule so that it imports unchanged', () => {
    const rules = converted(
      fileOf(
        { ...slow('sum(go_threads) > 1', 'info', '{{ $value | printf "%.1f" }}'), keep_firing_for: '5m' },
        { alert: 'Any', expr: 'absent(up)' },
      ),
    )
    expect(converted(ruleFileOf(rules, []))).toEqual(rules)
  })

  it('reads rule files and groups from the configuration file', () => {
    const cwd = mkdtempSync(join(tmpdir(), 'etcdscope-rules-'))
    onTestFinished(() => rmSync(cwd, { recursive: true }))
    const alerts = { ruleFiles: ['rules.yml'], groups: [{ rules: [{ alert: 'Inline', expr: 'up{job="prod"}' }] }] }
    writeFileSync(
      join(cwd, 'c.yaml'),
      JSON.stringify({ clusters: [{ name: 'prod', endpoints: ['http://127.0.0.1:1'] }], alerts }),
    )
    const load = (expr: string) => {
      writeFileSync(join(cwd, 'rules.yml'), fileOf({ alert: 'InFile', expr }))
      const settings = loadSettings({ ETCDSCOPE_CONFIG: 'c.yaml' }, { cwd })
      return checkSettingsRules(settings).alerts.rules.map(({ rule }) => rule.name)
    }
    expect(load('up == 0')).toEqual(['Inline', 'InFile'])
    expect(() => load('up ==')).toThrow(/^rules.yml line 1 column \d+, groups\[0\].rules\[0\].expr: at 1:6/)
    expect(() => load('up{job="other"}')).toThrow(/^rules.yml line 1 .*at 1:4, no cluster matches/)
    const lenient = { ...alerts, skipUnsupported: true, matchers: { 'job="main"': '' } }
    writeFileSync(
      join(cwd, 'c.yaml'),
      JSON.stringify({ clusters: [{ name: 'prod', endpoints: ['http://127.0.0.1:1'] }], alerts: lenient }),
    )
    expect(['up ==', 'up{job="other"}', 'up{job="main"}'].map(load)).toEqual([
      ['Inline'],
      ['Inline'],
      ['Inline', 'InFile'],
    ])
    writeFileSync(join(cwd, 'rules.yml'), `${fileOf({ alert: 'InFile', expr: 'up' })}\n---\ngroups: [`)
    expect(() => loadSettings({ ETCDSCOPE_CONFIG: 'c.yaml' }, { cwd })).toThrow(/^rules.yml line \d+.* not valid YAML/)
  })
})

describe('durations', () => {
  const measure = (fields: object) => ({ measure: { kind: 'state', state: 'leader-changes', ...fields } })

  it('can be text, with or without the Ms suffix', () => {
    const window = { op: 'window', fn: 'predict-linear', metric: 'go_threads', window: '1h30m', aheadMs: '2d' }
    expect(ruleOf('', { measure: { kind: 'expression', expression: window } }).measure).toMatchObject({
      expression: { windowMs: 5_400_000, aheadMs: 172_800_000 },
    })
    const thresholds = [{ severity: 'info', value: 1, for: '10m', keepFiringFor: '30s' }]
    expect(ruleOf('', { ...measure({ window: '1h' }), thresholds })).toMatchObject({
      measure: { windowMs: 3_600_000 },
      thresholds: [{ forMs: 600_000, keepFiringForMs: 30_000 }],
    })
  })

  it.each([
    [{ window: 60 }, 'has no unit'],
    [{ window: '1h', windowMs: 60_000 }, 'set either window or windowMs'],
    [{ windowMs: '32d' }, 'at most 31 days'],
  ])('rejects %j', (fields, message) => {
    expect(() => ruleOf('', measure(fields))).toThrow(message)
  })
})

describe('job and instance', () => {
  const members = [
    { id: 'id-a', name: 'a', clientUrls: ['https://10.0.0.1:2379'] },
    { id: 'id-b', name: 'b', clientUrls: ['https://10.0.0.2:2379'] },
    { id: 'id-c', name: 'c', clientUrls: ['https://10.0.0.2:2479'] },
  ]

  it.each([
    ['job', '=~', '.*etcd.*', 'abc'],
    ['job', '=', 'kube-etcd', 'abc'],
    ['job', '!=', 'prod', ''],
    ['instance', '=', '10.0.0.1:2381', 'a'],
    ['instance', '!=', '10.0.0.1:2381', 'bc'],
    ['instance', '=', '10.0.0.2:2379', 'b'],
    ['instance', '=~', 'b|c', 'bc'],
  ])('%s%s"%s" selects the members "%s"', (name, op, value, expected) => {
    const target = new TargetLabels({ name: 'prod' }, members)
    const matcher = labelMatcher.parse({ name, op, value })
    expect([...'abc'].filter((one) => target.matches(matcher, 'up', memberLabels(one))).join('')).toBe(expected)
  })

  it.each([
    ['absent(go_threads{job="prod"})', 1, ['go_threads']],
    ['absent(up{job="staging"})', 0, []],
    ['up{job="etcd"} == 0', 1, []],
  ])('the expression %s fires %d times for the cluster prod', async (expr, totalFirings, metricsWithoutData) => {
    const reader = new FakeHistory(10).gauge('up', memberLabels('a'), () => 0).reader()
    const range = { fromMs: atMinute(1), toMs: atMinute(9), intervalMs: 60_000 }
    const options = { reader, cluster, ...range, series: false, thresholds: [], elapsedMs: () => 0 }
    expect(await backtest({ ...options, rule: ruleOf(expr) })).toMatchObject({ totalFirings, metricsWithoutData })
  })
})

describe('a rule that detects missing series', () => {
  /** Evaluates the expression every 15 s from minute 1 to 3. Returns the minutes at which it has an open alert. */
  async function firingMinutes(exprAt: (minutes: number) => string, firstSampleMinute: number) {
    const history = new FakeHistory(4)
      .gauge('up', memberLabels('a'), () => 1)
      .gauge('go_threads', memberLabels('a'), (minutes) => (minutes < firstSampleMinute ? null : 9))
    const rules = new ClusterRules(cluster, openClusterView(history.reader(), cluster), [])
    const firing: number[] = []
    for (let minutes = 1; minutes <= 3; minutes += 0.25) {
      const rule = ruleOf(exprAt(minutes))
      rules.setRules([{ id: 'a', source: 'database', modified: false, rule, updatedMs: null, unused: null }])
      const options = { nowMs: atMinute(minutes), maxStepMs: 60_000, signal: new AbortController().signal }
      const cycle = await rules.evaluateCycle(options, 0)
      cycle.commit()
      if (cycle.alerts.some(({ phase }) => phase === 'firing')) firing.push(minutes)
    }
    return firing
  }

  it.each(['absent(go_threads)', 'up unless go_threads', '(sum(go_threads) or vector(0)) < 1'])(
    '%s waits up to a minute for the first samples',
    async (expr) => {
      expect(await firingMinutes(() => expr, 1.5)).toEqual([])
      expect(await firingMinutes(() => expr, Infinity)).toEqual([2, 2.25, 2.5, 2.75, 3])
    },
  )

  it('waits again after its expression is edited', async () => {
    expect(await firingMinutes((minutes) => (minutes < 2.25 ? 'absent(up)' : 'absent(go_threads)'), 2.75)).toEqual([])
  })

  it('does not wait if its metrics have samples', async () => {
    expect(await firingMinutes(() => 'absent(go_threads > 10)', 0)).toContain(1)
  })
})

it('fills the labels and annotations of an alert', () => {
  const rule = ruleOf('up', {
    labels: { host: '{{ $labels.instance | stripPort }}' },
    annotations: { description: '{{ rule }} in {{ $externalLabels.region }}: {{ $value }} {{ $labels.constructor }}' },
  })
  const measured = [{ labels: { instance: '{{ value }}:2379' }, value: 0.25, details: { region: 'eu' } }]
  const { alerts } = advanceRuleState(rule, measured, null, 0, { maxStepMs: 1 }).state
  const effective = { id: 'a', source: 'database' as const, modified: false, rule, updatedMs: null, unused: null }
  expect(alerts.map((state) => openAlert({ cluster, effective, unit: '' }, state, alerts, 0))).toMatchObject([
    { labels: { host: '{{ value }}' }, annotations: { description: 'A in eu: 0.25 ' } },
  ])
})

it('collects a metric from the time when an enabled rule names it', () => {
  const named = namedMetricsOf([
    ruleOf('rate(go_memstats_frees_total[1m]) + etcd_server_leader_changes_seen_total'),
    ruleOf('os_fd_used', { enabled: false }),
    { measure: 'from another release' },
  ])
  const scrapes = [noNamedMetrics, named, named].map((metrics, at) => {
    const text = `go_memstats_frees_total ${900 + at}\netcd_server_leader_changes_seen_total 7\nos_fd_used 5\nprocess_start_time_seconds 1`
    return memberScrape(parseMetricsText(text, null), { id: 'a', name: 'a' }, new Map(), at * 5_000, metrics)
  })
  const stored = scrapes.map((scrape, at) =>
    samplesBetween(scrapes[at - 1] ?? null, scrape)
      .filter(({ metric }) => /^go_|^os_|:/.test(metric))
      .map(({ metric, value }) => `${metric} ${value}`),
  )
  const total = 'etcd_server_leader_changes_seen_total:total 7'
  expect(stored).toEqual([[], [total], ['go_memstats_frees_total 1', total]])
})
