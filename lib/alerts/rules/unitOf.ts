import { describeMetric, metricCatalogue } from '../../contract'
import { alertStateCatalogue } from '../../contract/plain'
import type { Expression } from '../../promql/expression'
import { ruleDependencies } from '../evaluation/dependencies'

export function unitOf(node: Expression): string {
  switch (node.op) {
    case 'number':
    case 'changes':
      return 'count'
    case 'state':
      return alertStateCatalogue[node.state].unit
    case 'quantile':
      return describeMetric(node.metric, 'histogram').unit
    case 'latest':
      return metricUnit(node.metric)
    case 'window':
      return windowUnit(node)
    case 'aggregate':
      // A sum of 0/1 flags is a count.
      return node.fn === 'count' || (node.fn === 'sum' && unitOf(node.of) === 'ratio') ? 'count' : unitOf(node.of)
    case 'compare':
      return node.bool ? 'ratio' : unitOf(node.left.op === 'number' ? node.right : node.left)
    case 'arithmetic':
      return arithmeticUnit(node)
    case 'and':
    case 'or':
    case 'unless':
      return unitOf(node.left)
    default:
      return promqlUnit(node)
  }
}

/** Returns a unit only for operations that preserve it. Arithmetic such as `100 * a / b` gives no unit. */
function promqlUnit(node: Expression): string {
  switch (node.op) {
    case 'select':
      return /^(bytes|seconds)$/.test(metricUnit(node.metric)) && !node.metric.includes('_time_')
        ? metricUnit(node.metric)
        : ''
    case 'range':
      return ['avg', 'min', 'max', 'last', 'predict-linear'].includes(node.fn) ? promqlUnit(node.of) : ''
    case 'call': {
      const [histogram] = node.fn === 'histogram_quantile' ? ruleDependencies(node.args).metrics.keys() : []
      return histogram?.endsWith('_seconds') ? 'seconds' : ''
    }
    case 'aggregate':
      return ['count', 'group', 'stdvar'].includes(node.fn) ? '' : promqlUnit(node.of)
    case 'compare':
      return node.bool ? '' : promqlUnit(node.left)
    case 'promql':
    case 'offset':
      return promqlUnit(node.of)
    default:
      return ''
  }
}

function metricUnit(name: string): string {
  return metricCatalogue.get(name)?.unit ?? describeMetric(name, 'gauge').unit
}

function windowUnit({ fn, metric }: Extract<Expression, { op: 'window' }>): string {
  if (fn === 'count') return 'count'
  const kind = metricCatalogue.get(metric)?.kind
  if (fn === 'rate') return kind === 'histogram' ? '1/s' : describeMetric(metric, 'counter').unit
  if (fn === 'increase') return kind !== 'histogram' && /_bytes(_total)?$/.test(metric) ? 'bytes' : 'count'
  const unit = metricUnit(metric)
  return fn === 'deriv' ? (unit === 'bytes' ? 'bytes/s' : '1/s') : unit
}

function arithmeticUnit({ fn, left, right }: Extract<Expression, { op: 'arithmetic' }>): string {
  const [a, b] = [left, right].map((side) => (side.op === 'number' ? null : unitOf(side)))
  if (fn === 'divide') return a !== null && a === b ? 'ratio' : b === null ? (a ?? 'count') : 'count'
  if (fn === 'multiply') return a ?? b ?? 'count'
  return a ?? b ?? 'count'
}
