import type { AlertExpression, AlertStateName, ChangeSelector } from '../../contract'
import { metricEquivalents } from '../rules/metricEquivalents'

/** The data that an expression reads. It is loaded in bulk before evaluation. */
export interface Dependencies {
  /** Maps a metric name to how far back its samples are needed. */
  readonly metrics: Map<string, number>
  readonly changes: { readonly where: ChangeSelector; readonly by: readonly string[]; readonly windowMs: number }[]
  readonly states: { readonly state: AlertStateName; readonly windowMs: number }[]
}

/** The maximum age of a sample that still counts as the current value, as in Prometheus. */
export const lookbackMs = 300_000
export const defaultStateWindowMs = 900_000

export function ruleDependencies(expressions: readonly AlertExpression[]): Dependencies {
  const dependencies: Dependencies = { metrics: new Map(), changes: [], states: [] }
  for (const expression of expressions) add(dependencies, expression)
  return dependencies
}

function add(dependencies: Dependencies, node: AlertExpression): void {
  const metric = (name: string, windowMs: number) =>
    dependencies.metrics.set(name, Math.max(windowMs, dependencies.metrics.get(name) ?? 0))
  switch (node.op) {
    case 'number':
      return
    case 'latest':
      metric(node.metric, lookbackMs)
      return
    case 'window':
    case 'quantile':
      metric(node.metric, node.windowMs)
      return
    case 'changes':
      dependencies.changes.push({ where: node.where, by: node.by, windowMs: node.windowMs })
      return
    case 'state': {
      dependencies.states.push({ state: node.state, windowMs: node.windowMs ?? defaultStateWindowMs })
      const equivalent = metricEquivalents[node.state]
      if (equivalent !== undefined) add(dependencies, equivalent)
      return
    }
    case 'aggregate':
      add(dependencies, node.of)
      return
    default:
      add(dependencies, node.left)
      add(dependencies, node.right)
  }
}
