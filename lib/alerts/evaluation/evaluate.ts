import { compileMatchers, type LabelMatch } from '../../contract/alerts/labelMatch'
import { badRequest } from '../../core/errors'
import type { Expression, RangeCall } from '../../promql/expression'
import { metricEquivalents } from '../rules/metricEquivalents'
import { call } from './calls'
import { latestPollMs } from './currentMembers'
import { defaultStateWindowMs } from './dependencies'
import { latestOf } from './latestValue'
import { labelsKey, type Measured } from './measured'
import { quantiles } from './quantile'
import { rangeValue } from './rangeFunctions'
import { clusterMatchers } from './scrapeTarget'
import { selectLatest, selectRange } from './selectors'
import { aggregate, asVector, binaryOperation, type Operand, pick } from './vectors'
import { type MetricView, SampleSeries } from './view'
import { windowValue } from './windowFunctions'

/**
 * Evaluates an expression at one point in time, using only the data in the view. Leaf results are memoized per view, so
 * rules with the same leaf share the work.
 */

/** More series than this indicate a mistake in the rule, and each one would become an alert. */
export const seriesLimit = 1_000
/** A state (a computed rule input) can have one series per failing workload, so thousands of series are plausible. */
const stateSeriesLimit = 20_000

/** Throws BAD_REQUEST if vector matching is ambiguous or there are too many series. */
export function evaluate(expression: Expression, view: MetricView): readonly Measured[] {
  const values = vectorOf(expression, view)
  const limit = expression.op === 'state' ? stateSeriesLimit : seriesLimit
  if (values.length > limit) {
    throw badRequest('measure', `The measure returns ${values.length} series, but the limit is ${limit}.`)
  }
  return values
}

function operandOf(node: Expression, view: MetricView): Operand {
  switch (node.op) {
    case 'number':
      return { scalar: node.value }
    case 'latest':
    case 'window':
    case 'quantile':
    case 'changes':
    case 'state':
      return { vector: readMemoized(node, view) }
    case 'aggregate':
      return { vector: aggregate(node, vectorOf(node.of, view)) }
    case 'select':
      return { vector: selectLatest(node, view) }
    case 'range':
      return { vector: node.stepMs === undefined ? selectRange(node, view) : subquery(node, node.stepMs, view) }
    case 'offset':
      return operandOf(node.of, viewAt(view, view.nowMs - node.offsetMs))
    case 'call':
      return call(
        node,
        node.args.map((one) => operandOf(one, view)),
        view.nowMs,
      )
    case 'promql':
      return { vector: promqlResult(node, view) }
    default:
      return binaryOperation(node, operandOf(node.left, view), operandOf(node.right, view))
  }
}

const vectorOf = (node: Expression, view: MetricView) => asVector(operandOf(node, view))

const viewAt = (view: MetricView, nowMs: number): MetricView => ({ ...view, nowMs, memo: new Map() })

/** Returns nothing if a selector excludes this cluster, so that `absent(up{job="prod"})` does not fire for staging. */
function promqlResult({ of, selectors }: Extract<Expression, { op: 'promql' }>, view: MetricView): Measured[] {
  const { target } = view
  const isSelected = selectors.every((selector) =>
    clusterMatchers(selector).every((matcher) => target.matches(matcher, selector.metric, {})),
  )
  if (!isSelected) return []
  const details = target.clusterLabels
  return vectorOf(of, view).map(({ labels, value }) => ({ labels: target.withMember(labels), value, details }))
}

/** Evaluates the inner expression at the multiples of the step, and applies the range function to the results. */
function subquery(node: RangeCall, stepMs: number, view: MetricView): Measured[] {
  const results = new Map<string, SampleSeries>()
  for (
    let atMs = (Math.floor((view.nowMs - node.windowMs) / stepMs) + 1) * stepMs;
    atMs <= view.nowMs;
    atMs += stepMs
  ) {
    for (const { labels, value } of vectorOf(node.of, viewAt(view, atMs))) {
      const series = results.get(labelsKey(labels)) ?? new SampleSeries(labels, 'gauge')
      results.set(labelsKey(labels), series)
      series.push({ atMs, value, spanMs: 0 })
    }
  }
  return [...results.values()].flatMap((series) => {
    const value = rangeValue(node, series, view.nowMs)
    return value === null ? [] : [{ labels: series.labels, value }]
  })
}

type Leaf = Extract<Expression, { op: 'latest' | 'window' | 'quantile' | 'changes' | 'state' }>

const memoKeys = new WeakMap<Leaf, string>()

function readMemoized(leaf: Leaf, view: MetricView): readonly Measured[] {
  const key = memoKeys.get(leaf) ?? JSON.stringify(leaf)
  memoKeys.set(leaf, key)
  const cached = view.memo.get(key)
  if (cached !== undefined) return cached
  const values = readLeaf(leaf, view)
  view.memo.set(key, values)
  return values
}

function readLeaf(leaf: Leaf, view: MetricView): readonly Measured[] {
  const { nowMs } = view
  switch (leaf.op) {
    case 'latest':
      return measuredBy(view, leaf, (series) => latestOf(leaf.metric, series, view))
    case 'window':
      return measuredBy(view, leaf, (series) => windowValue(leaf.fn, series, { ...leaf, nowMs }))
    case 'quantile': {
      const { by } = leaf
      const matches = matcherOf(leaf)
      const found = view.series(leaf.metric).filter((one) => one.kind === 'histogram' && matches(one.labels))
      return quantiles(leaf.quantile, found, (labels) => (by === undefined ? labels : pick(labels, by, true)), {
        nowMs,
        windowMs: leaf.windowMs,
      })
    }
    case 'changes':
      return view.changes(leaf.where, leaf.by, leaf.windowMs)
    case 'state': {
      const equivalent = metricEquivalents[leaf.state]
      if (equivalent !== undefined && latestPollMs(view) === null) return vectorOf(equivalent, view)
      return view.state(leaf.state, leaf.windowMs ?? defaultStateWindowMs)
    }
  }
}

type MetricLeaf = Extract<Leaf, { op: 'latest' | 'window' | 'quantile' }>
const matchers = new WeakMap<MetricLeaf, LabelMatch>()

function matcherOf(leaf: MetricLeaf): LabelMatch {
  const match = matchers.get(leaf) ?? compileMatchers(leaf.where)
  matchers.set(leaf, match)
  return match
}

/**
 * Measures each matching series. If a histogram's buckets have changed, two series have the same labels. The series
 * that has data is used.
 */
function measuredBy(
  view: MetricView,
  leaf: MetricLeaf,
  valueOfSeries: (series: SampleSeries) => number | null,
): Measured[] {
  const values = new Map<string, Measured>()
  const matches = matcherOf(leaf)
  for (const series of view.series(leaf.metric)) {
    if (!matches(series.labels)) continue
    const value = valueOfSeries(series)
    if (value !== null) values.set(labelsKey(series.labels), { labels: series.labels, value })
  }
  return [...values.values()]
}
