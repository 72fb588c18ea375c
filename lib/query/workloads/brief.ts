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

/** Consecutive steps with the same health. `end` is the step that follows them. */
interface Period<T> {
  readonly start: T
  end?: T
}

function periodsOf<T extends Step>(steps: readonly T[]): Map<T, Period<T>> {
  const periods = new Map<T, Period<T>>()
  let period: Period<T> | undefined
  for (const step of steps) {
    if (period === undefined || rankOf(period.start) !== rankOf(step)) {
      if (period !== undefined) period.end = step
      period = { start: step }
    }
    periods.set(step, period)
  }
  return periods
}

/**
 * Keeps of each interval the time from its first failure to the end of its last one. Without a failure, it keeps the
 * longest period that is not healthy and the one with the fewest ready replicas, each with its own length. A step without
 * data and the last step stay too. A list that is short enough is unchanged.
 */
export function thinnedSteps<T extends Step>(steps: readonly T[], span: TimeSpan, intervals: number): readonly T[] {
  if (steps.length <= 3 * intervals) return steps
  const intervalMs = intervalMsOf(span, intervals)
  const periods = periodsOf(steps)
  const endOf = (step: T) => periods.get(step)?.end
  const lengthOf = (step: T) => (endOf(step)?.atMs ?? span.toMs) - step.atMs
  const isHealthy = (step: T) => step.health === 'Healthy' && !isUnknown(step)
  const wholePeriod = (step: T | undefined) =>
    step === undefined || isHealthy(step) ? [step] : [periods.get(step)?.start, step, endOf(step)]

  function keptOf(group: readonly T[]) {
    const [worst] = group.toSorted(worstFirst)
    const gap = group.find(isUnknown)
    const failures = group.filter((step) => step.health === 'Degraded' && !isUnknown(step))
    const lastFailure = failures.at(-1)
    if (lastFailure !== undefined) {
      const afterGap = gap && failures.find(({ atMs }) => atMs >= gap.atMs)
      return [failures[0], worst, endOf(lastFailure), gap, afterGap]
    }
    const unhealthy = group.filter((step) => !isHealthy(step) && !isUnknown(step))
    const [longest] = unhealthy.toSorted((a, b) => lengthOf(b) - lengthOf(a))
    const [lowest = worst] = unhealthy.toSorted(worstFirst)
    return [longest, lowest, gap].flatMap(wholePeriod)
  }

  // The first step is the state at the start, and can be much older.
  const groups = groupBy(steps, (step) => (step === steps[0] ? null : Math.floor(step.atMs / intervalMs)))
  const kept = new Set([...groups.values()].flatMap((group) => [...keptOf(group), ...wholePeriod(group.at(-1))]))
  // The step that ends a period can begin another one, which must not last until the next kept step.
  for (const step of kept) if (step && step.health !== 'Degraded' && !isHealthy(step)) kept.add(endOf(step))
  return steps.filter((step) => kept.has(step))
}

/** Selects the oldest existing Pods, and then the most recently deleted. `pods` and the result are oldest first. */
export function firstPods(pods: readonly OwnedRow[], to: bigint): OwnedRow[] {
  const existing = pods.filter((pod) => !endedBy(pod, to))
  const deleted = pods.filter((pod) => endedBy(pod, to)).sort((a, b) => (b.toMs ?? 0) - (a.toMs ?? 0))
  const shown = new Set([...existing, ...deleted].slice(0, briefLimits.pods))
  return pods.filter((pod) => shown.has(pod))
}
