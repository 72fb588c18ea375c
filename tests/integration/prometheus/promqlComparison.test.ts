// @module-tag prometheus

import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { ruleDependencies } from '../../../lib/alerts/evaluation/dependencies'
import { evaluate } from '../../../lib/alerts/evaluation/evaluate'
import { type Labels, labelsKey } from '../../../lib/alerts/evaluation/measured'
import type { RuleState } from '../../../lib/alerts/evaluation/ruleState'
import { SampleStore } from '../../../lib/alerts/evaluation/sampleStore'
import { TargetLabels } from '../../../lib/alerts/evaluation/scrapeTarget'
import { advanceRuleState } from '../../../lib/alerts/evaluation/stateMachine'
import { namedMetricsOf } from '../../../lib/collector/members/metrics/namedMetrics'
import { AppError } from '../../../lib/core/errors'
import { compileTemplate } from '../../../lib/promql/goTemplate'
import { convertRules } from '../../../lib/promql/ruleGroups'
import { PositionedError } from '../../../lib/promql/syntax'
import { translatePromql } from '../../../lib/promql/translate'
import { randomPromql } from '../../support/generators/randomPromql'
import { seededRandom } from '../../support/generators/seededRandom'
import { shortOrLong } from '../../support/longRun'
import { freePorts } from '../../support/network/freePorts'
import { program } from '../../support/processes/programs'
import { startPrometheusProgram } from '../../support/prometheus/prometheusPrograms'
import {
  asOpenMetrics,
  asStoredSeries,
  historyMs,
  historyStartMs,
  members,
  randomScrapes,
} from '../../support/prometheus/scrapedHistory'
import { FakeHistory } from '../../unit/alerts/fakeHistory'

/** Compares etcdscope with the installed Prometheus on the same samples. */

let folder: string
beforeAll(async () => {
  folder = await mkdtemp(path.join(tmpdir(), 'etcdscope-promql-'))
})
afterAll(() => rm(folder, { recursive: true, force: true }))

/** Values by series, or 'error' if the expression is rejected or cannot be evaluated. */
type Result = Record<string, number> | 'error'

const keyOf = ({ __name__, member, member_id, ...labels }: Labels) => labelsKey(labels)

async function inEtcdscope(history: FakeHistory, expr: string, nowMs: number): Promise<Result> {
  try {
    const { expression } = translatePromql(expr)
    // As in the alert engine, only the metrics that the expression depends on are loaded.
    const samples = new SampleStore(history.reader(), { id: 1, name: 'prod' }, 0)
    samples.setRequiredMetrics(ruleDependencies([expression]).metrics)
    await samples.readThrough(nowMs)
    const target = new TargetLabels({ name: 'prod' }, members)
    const view = {
      nowMs,
      target,
      memo: new Map(),
      series: (name: string) => samples.of(name),
      changes: () => [],
      state: () => [],
    }
    return Object.fromEntries(evaluate(expression, view).map(({ labels, value }) => [keyOf(labels), value]))
  } catch (error) {
    if (error instanceof AppError || error instanceof PositionedError) return 'error'
    throw error
  }
}

async function inPrometheus(url: string, query: string, nowMs: number): Promise<Result | 'collision'> {
  const response = await fetch(`${url}/api/v1/query?${new URLSearchParams({ query, time: String(nowMs / 1000) })}`)
  const { data, error } = (await response.json()) as {
    error?: string
    data?: { result: { metric: Labels; value: [number, string] }[] }
  }
  if (data === undefined) return error?.includes('same labelset') ? 'collision' : 'error'
  return Object.fromEntries(
    data.result.map(({ metric, value }) => [keyOf(metric), Number(value[1].replace('Inf', 'Infinity'))]),
  )
}

function agree(ours: Result, theirs: Result): boolean {
  if (ours === 'error' || theirs === 'error') return ours === theirs
  const isClose = (a: number, b: number | undefined) =>
    Object.is(a, b) || (b !== undefined && Math.abs(a - b) <= 1e-9 * Math.max(1, Math.min(Math.abs(a), Math.abs(b))))
  return (
    Object.keys(ours).length === Object.keys(theirs).length &&
    Object.entries(ours).every(([key, value]) => isClose(value, theirs[key]))
  )
}

it('gives the results of Prometheus for random expressions', { timeout: shortOrLong(60_000, 600_000) }, async () => {
  const scrapes = randomScrapes(1)
  const expressions = Array.from({ length: shortOrLong(300, 5_000) }, randomPromql(2))
  const history = new FakeHistory()
  const named = namedMetricsOf(expressions.map((expr) => ({ measure: { kind: 'promql', expr } })))
  history.series.push(...asStoredSeries(scrapes, named))
  const input = path.join(folder, 'samples.txt')
  await writeFile(input, asOpenMetrics(scrapes, 'prod'))
  execFileSync(program('promtool'), [
    'tsdb',
    'create-blocks-from',
    'openmetrics',
    input,
    path.join(folder, 'prometheus-data'),
  ])
  const [port = 0] = await freePorts(1)
  const prometheus = await startPrometheusProgram('prometheus', port, folder, {})
  const random = seededRandom(3)
  const differences: object[] = []
  let withSeries = 0
  try {
    for (const expr of expressions) {
      const nowMs = historyStartMs + 1000 * Math.floor((random() * historyMs) / 1000)
      const [ours, theirs] = await Promise.all([
        inEtcdscope(history, expr, nowMs),
        inPrometheus(prometheus.url, expr, nowMs),
      ])
      // Skips a difference that docs/guides/promql.md lists. Prometheus rejects `(a or b)[5m:]` if both metrics have
      // equal labels. etcdscope's series have no metric name, so it treats the two as one series.
      const isNameCollision = theirs === 'collision' && / or .*:\w*\]/.test(expr)
      if (!isNameCollision && !agree(ours, theirs === 'collision' ? 'error' : theirs))
        differences.push({ expr, nowMs, ours, theirs })
      if (typeof theirs === 'object' && Object.keys(theirs).length > 0) withSeries++
    }
  } finally {
    await prometheus.stop()
  }
  expect(differences.slice(0, 5), `${differences.length} differences`).toEqual([])
  expect(withSeries).toBeGreaterThan(expressions.length / 2)
})

/** Runs `promtool test rules`, which fails if an alert of Prometheus differs from the expected one. */
async function expectInPromtool(rules: object[], series: object[], alerts: object[]): Promise<void> {
  await writeFile(path.join(folder, 'rules.yml'), JSON.stringify({ groups: [{ name: 'test', rules }] }))
  const tests = [{ interval: '1m', input_series: series, alert_rule_test: alerts }]
  await writeFile(
    path.join(folder, 'test.yml'),
    JSON.stringify({ rule_files: ['rules.yml'], evaluation_interval: '1m', tests }),
  )
  const { stdout, stderr, status } = spawnSync(program('promtool'), ['test', 'rules', 'test.yml'], {
    cwd: folder,
    encoding: 'utf8',
  })
  expect(status, stdout + stderr).toBe(0)
}

it('fills templates as Prometheus does', async () => {
  const random = seededRandom(4)
  const values = [0, 1, 0.125, 2.5, 59.99, 1000, 1024, 86_400, 104_857_600, 1.5e9 + 0.25]
  while (values.length < shortOrLong(30, 300)) values.push((random() - 0.3) * 10 ** Math.floor(random() * 20 - 9))
  const actions = [
    ...['$value', '.Value', '$labels', '.Labels.instance', '$labels.absent', 'index $labels "instance"', '/* note */'],
    ...['humanize', 'humanize1024', 'humanizePercentage', 'humanizeDuration'].map((name) => `$value | ${name}`),
    ...['%.0f', '%.2f%%', '%f', '%.3g', '%g', '%.1e', '%v', '%0.2f', '%+08.1f', '%-9.f|', '%12v'].map(
      (format) => `printf "${format}" $value`,
    ),
    ...['toUpper', 'title', 'stripPort', 'reReplaceAll "(\\\\w+)-(\\\\d*)" "$2:$1."'].map(
      (call) => `$labels.instance | ${call}`,
    ),
    ...['printf "%s}}%s" $labels.instance (humanize $value)', '- "x" -', '86400.25 | humanizeTimestamp'],
  ]
  const annotations = Object.fromEntries(actions.map((action, at) => [`a${at}`, `< {{${action}}} >`]))
  const labelsOf = (at: number) => ({ instance: `etcd-${at}.local:2379` })
  const expected = values.map((value, at) => {
    const data = { value, labels: labelsOf(at), externalLabels: {}, placeholder: () => '' }
    const filled = Object.entries(annotations).map(([name, text]) => [name, compileTemplate(text, [])(data)])
    return { exp_labels: labelsOf(at), exp_annotations: Object.fromEntries(filled) }
  })
  await expectInPromtool(
    [{ alert: 'Texts', expr: 'x * 1', annotations }],
    values.map((value, at) => ({ series: `x{instance="${labelsOf(at).instance}"}`, values: String(value) })),
    [{ alertname: 'Texts', eval_time: '0m', exp_alerts: expected }],
  )
})

it('applies for and keep_firing_for as Prometheus does', async () => {
  const random = seededRandom(5)
  const values = Array.from({ length: shortOrLong(60, 600) }, () => Number(random() < 0.55))
  const rules = [
    ['0s', '2m'],
    ['2m', '0s'],
    ['1m', '3m'],
  ].map(([pending, kept], at) => {
    return { alert: `Rule${at}`, expr: 'up > 0', for: pending, keep_firing_for: kept }
  })
  const expected = convertRules(
    rules.map((raw) => ({ raw, where: String })),
    {},
  ).rules.flatMap(({ rule }) => {
    let state: RuleState | null = null
    return values.map((value, minute) => {
      state = advanceRuleState(rule, [{ labels: {}, value }], state, minute * 60_000, { maxStepMs: 60_000 }).state
      const firing = state.alerts.filter(({ phase }) => phase === 'firing')
      return { alertname: rule.name, eval_time: `${minute}m`, exp_alerts: firing.map(() => ({})) }
    })
  })
  expect(expected).toHaveLength(rules.length * values.length)
  await expectInPromtool(rules, [{ series: 'up', values: values.join(' ') }], expected)
})
