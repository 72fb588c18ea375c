import type { StepPoint } from '@/app/_charts/prepareSeries'
import type { WorkloadHealth, WorkloadItem } from '@/lib/contract'

/** A shaded chart interval in which a workload was not healthy. */
export interface UnhealthyInterval {
  readonly fromMs: number
  readonly toMs: number
  readonly tone: 'info' | 'critical' | 'unknown'
  readonly statuses: readonly WorkloadHealth[]
}

const tones = { Progressing: 'info', Degraded: 'critical', Suspended: 'unknown', Unknown: 'unknown' } as const

interface StatusStep {
  readonly ms: number
  /** Null if the workload did not exist or was not recorded. */
  readonly status: WorkloadHealth | null
}

/** Returns the intervals in which a workload was not healthy, merging neighbours of the same tone. */
export function unhealthyIntervals(steps: readonly StatusStep[], endMs: number): readonly UnhealthyInterval[] {
  const intervals: UnhealthyInterval[] = []
  steps.forEach(({ ms, status }, index) => {
    const toMs = Math.min(endMs, steps[index + 1]?.ms ?? endMs)
    if (status === null || status === 'Healthy' || toMs <= ms) return
    const tone = tones[status]
    const last = intervals[intervals.length - 1]
    if (last !== undefined && last.toMs === ms && last.tone === tone) {
      const isListed = last.statuses.includes(status)
      intervals[intervals.length - 1] = {
        ...last,
        toMs,
        statuses: isListed ? last.statuses : [...last.statuses, status],
      }
    } else intervals.push({ fromMs: ms, toMs, tone, statuses: [status] })
  })
  return intervals
}

export interface ItemLines {
  readonly desired: readonly StepPoint[]
  readonly actual: readonly StepPoint[]
  readonly washes: readonly UnhealthyInterval[]
}

export function itemLines(item: Pick<WorkloadItem, 'steps'>, endMs: number): ItemLines | null {
  if (item.steps === null) return null
  return {
    desired: item.steps.map(({ t, desired }) => [t, desired] as const),
    actual: item.steps.map(({ t, available }) => [t, available] as const),
    washes: unhealthyIntervals(
      item.steps.map(({ t, health }) => ({ ms: t, status: health })),
      endMs,
    ),
  }
}
