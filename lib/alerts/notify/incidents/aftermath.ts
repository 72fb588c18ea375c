import type { AlertExpression, AlertMeasure } from '../../../contract'
import { jsonExpressionOf } from '../../rules/expressionOf'

/** How long a rule's rates and quantiles keep showing a fault that has ended. It is 0 if the rule has none. */
export const aftermathMsOf = (measure: AlertMeasure): number =>
  measure.kind === 'promql' ? 0 : longestWindowMs(jsonExpressionOf(measure))

function longestWindowMs(node: AlertExpression): number {
  if (node.op === 'window' || node.op === 'quantile') return node.windowMs
  if (node.op === 'aggregate') return longestWindowMs(node.of)
  return 'left' in node ? Math.max(longestWindowMs(node.left), longestWindowMs(node.right)) : 0
}
