import type { HealthStatus } from '../../core/cluster/healthRule'
import { worstHealthFirst } from '../../core/cluster/workloadOrder'
import { groupBy } from '../../core/groupBy'
import type { TimeSpan } from '../../core/time/timeSpan'
import type { OwnedRow } from '../../store/interfaces/workloads'
import { endedBy } from '../../workloads/descendants'

/** Reduces the responses about workloads to what their pages show first. */

export const briefLimits = { pods: 16, rollouts: 50, events: 50, groups: 50 }
/** The number of intervals of a chart, and of the sparkline in a row. */
export const briefIntervals = { chart: 80, row: 20 }

interface Step {
  readonly atMs: number
  readonly status: string
  readonly health: HealthStatus
  readonly ready: number | null
}

const isUnknown = ({ status }: Step) => status === 'gone' || status === 'unrecorded'
/** A failure outranks a time without data, and that outranks any other state. */
const rankOf = (step: Step) => (isUnknown(step) ? 0.5 : worstHealthFirst.indexOf(step.health))
const worstFirst = (a: Step, b: Step) => rankOf(a) - rankOf(b) || (a.ready ?? 0) - (b.ready ?? 0)

export const intervalMsOf = ({ fromMs, toMs }: TimeSpan, intervals: number): number =>
  Math.ceil(Math.max(1, toMs - fromMs) / intervals)

/**
 * Keeps of each interval the period of its worst health with the fewest ready replicas, a step without data, and its
 * last step. No failure disappears or gets shorter. A list that is short enough is unchanged.
 */
export function thinnedSteps<T extends Step>(steps: readonly T[], span: TimeSpan, intervals: number): readonly T[] {
  if (steps.length <= 3 * intervals) return steps
  const intervalMs = intervalMsOf(span, intervals)
  // The first step is the state at the start, and can be much older.
  const groups = groupBy(steps, (step) => (step === steps[0] ? null : Math.floor(step.atMs / intervalMs)))
  return [...groups.values()].flatMap((group) => {
    const [worst] = group.toSorted(worstFirst)
    const isAsBad = (step: T) => worst !== undefined && rankOf(step) === rankOf(worst)
    const period = [group.find(isAsBad), worst, group[group.findLastIndex(isAsBad) + 1]]
    const kept = [...period, group.find(isUnknown), group.at(-1)]
    return group.filter((step) => kept.includes(step))
  })
}

/** Selects the oldest existing Pods, and then the most recently deleted. `pods` and the result are oldest first. */
export function firstPods(pods: readonly OwnedRow[], to: bigint): OwnedRow[] {
  const existing = pods.filter((pod) => !endedBy(pod, to))
  const deleted = pods.filter((pod) => endedBy(pod, to)).sort((a, b) => (b.toMs ?? 0) - (a.toMs ?? 0))
  const shown = new Set([...existing, ...deleted].slice(0, briefLimits.pods))
  return pods.filter((pod) => shown.has(pod))
}
