import type { AlertStateName, ChangeSelector } from '../../contract'
import type { Expression } from '../../promql/expression'
import { metricEquivalents } from '../rules/metricEquivalents'

interface Window {
  readonly windowMs: number
}

/** The data that an expression reads. It is loaded in bulk before evaluation. */
export interface Dependencies {
  /** Maps a metric name to how far back its samples are needed. */
  readonly metrics: Map<string, number>
  readonly changes: (Window & { readonly where: ChangeSelector; readonly by: readonly string[] })[]
  readonly states: (Window & { readonly state: AlertStateName })[]
  /** True if the expression is PromQL, which needs the labels and member addresses of the cluster. */
  readsTarget?: true
  /** True if the expression reads more than the latest samples. Its value then changes without a new one. */
  readsPast?: true
}

/** The maximum age of a sample that still counts as the current value, as in Prometheus. */
export const lookbackMs = 300_000
export const defaultStateWindowMs = 900_000

export function ruleDependencies(expressions: readonly Expression[]): Dependencies {
  const dependencies: Dependencies = { metrics: new Map(), changes: [], states: [] }
  for (const expression of expressions) add(dependencies, expression)
  return dependencies
}

/** Offsets and subqueries evaluate a node in the past. `earlierMs` is how far in the past. */
function add(dependencies: Dependencies, node: Expression, earlierMs = 0): void {
  const metric = (name: string, windowMs: number) =>
    dependencies.metrics.set(name, Math.max(earlierMs + windowMs, dependencies.metrics.get(name) ?? 0))
  switch (node.op) {
    case 'number':
      return
    case 'latest':
      metric(node.metric, lookbackMs)
      return
    case 'window':
    case 'quantile':
      dependencies.readsPast = true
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
    case 'select':
      metric(node.metric, lookbackMs)
      // Also load `up` for the earlier time, because a member's last sample stops being valid when it goes down.
      if (earlierMs > 0) metric('up', lookbackMs)
      return
    case 'range':
      dependencies.readsPast = true
      if (node.stepMs === undefined) metric(node.of.metric, node.windowMs)
      else add(dependencies, node.of, earlierMs + node.windowMs)
      return
    case 'offset':
      dependencies.readsPast = true
      add(dependencies, node.of, earlierMs + node.offsetMs)
      return
    case 'call':
      for (const argument of node.args) add(dependencies, argument, earlierMs)
      return
    case 'promql':
      dependencies.readsTarget = true
      add(dependencies, node.of)
      return
    case 'aggregate':
      add(dependencies, node.of, earlierMs)
      return
    default:
      add(dependencies, node.left, earlierMs)
      add(dependencies, node.right, earlierMs)
  }
}
