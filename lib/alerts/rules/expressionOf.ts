import type { AlertExpression, AlertMeasure } from '../../contract'
import type { Expression } from '../../promql/expression'
import { translatePromql } from '../../promql/translate'

const translated = new WeakMap<AlertMeasure, Expression>()

/** Converts any measure to the tree that the evaluator runs. PromQL must have passed `checkRule`. */
export function expressionOf(measure: AlertMeasure): Expression {
  if (measure.kind !== 'promql') return jsonExpressionOf(measure)
  const expression = translated.get(measure) ?? translatePromql(measure.expr).expression
  translated.set(measure, expression)
  return expression
}

/** Converts a metric, changes or state measure to a JSON expression. An expression measure is only unwrapped. */
export function jsonExpressionOf(measure: Exclude<AlertMeasure, { kind: 'promql' }>): AlertExpression {
  if (measure.kind === 'expression') return measure.expression
  if (measure.kind === 'changes') {
    return { op: 'changes', where: measure.where, by: measure.by, windowMs: measure.windowMs }
  }
  if (measure.kind === 'state') return { op: 'state', state: measure.state, windowMs: measure.windowMs }
  return metricExpression(measure)
}

const quantiles = { p50: 0.5, p90: 0.9, p99: 0.99 } as const

function metricExpression(measure: Extract<AlertMeasure, { kind: 'metric' }>): AlertExpression {
  const { metric, where, agg, windowMs, across, by } = measure
  if (agg === 'p50' || agg === 'p90' || agg === 'p99') {
    const leaf = { op: 'quantile' as const, quantile: quantiles[agg], metric, where, windowMs }
    // Quantiles cannot be summed, so the histograms are summed instead.
    if (across === 'sum') return { ...leaf, by: by ?? [] }
    return across === 'each' ? leaf : { op: 'aggregate', fn: across, by: by ?? [], of: leaf }
  }
  const leaf: AlertExpression =
    agg === 'last' ? { op: 'latest', metric, where } : { op: 'window', fn: agg, metric, where, windowMs }
  return across === 'each' ? leaf : { op: 'aggregate', fn: across, by: by ?? [], of: leaf }
}
