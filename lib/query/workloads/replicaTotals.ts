import type { ResponseOf } from '../../contract'
import type { StatusLane } from '../../store/interfaces/workloads'
import type { Span } from './span'
import { type Delta, steppedPoints } from './steppedPoints'

/** Other kinds are not summed. They either run to completion, or own one of these kinds and would be counted twice. */
const replicatedKinds = ['Deployment', 'StatefulSet', 'DaemonSet']

/**
 * Sums replicas over time. Each workload's available count is capped at its desired count, so that a surplus in one
 * workload cannot hide a shortage in another.
 */
export function replicaTotals(
  lanes: readonly StatusLane[],
  span: Pick<Span, 'fromMs' | 'toMs'>,
): ResponseOf<'workloadSummary'>['replicas'] {
  const [desired, available]: [Delta[], Delta[]] = [[], []]
  for (const { kind, replicas } of lanes) {
    if (!replicatedKinds.includes(kind)) continue
    let [wanted, ready] = [0, 0]
    for (const step of replicas) {
      const atMs = Math.max(span.fromMs, step.atMs)
      const [nowWanted, nowReady] = [step.desired ?? 0, Math.min(step.desired ?? 0, step.available ?? 0)]
      desired.push([atMs, nowWanted - wanted])
      available.push([atMs, nowReady - ready])
      ;[wanted, ready] = [nowWanted, nowReady]
    }
  }
  if (desired.length === 0) return { desired: [], available: [] }
  return { desired: steppedPoints(desired, span, Math.max), available: steppedPoints(available, span, Math.min) }
}
