import type { Band } from '@/app/_charts/Overlays'
import type { ChartMark } from '@/app/_charts/prepareMarks'
import type { ChartSeries } from '@/app/_charts/prepareSeries'
import { formatClock, formatDuration } from '@/app/_client/format'
import type { Rollout, WorkloadResponse, WorkloadService } from '@/lib/contract'
import { unhealthyIntervals } from '../prepareItemSteps'
import { outcomeLabels } from '../workloadLabels'

const replicaCounts = [
  { id: 'desired', color: 'var(--text)', style: 'dashed' },
  { id: 'updated', color: 'var(--chart-3)', style: 'dotted' },
  { id: 'ready', color: 'var(--chart-2)', style: 'dashed' },
  { id: 'available', color: 'var(--chart-1)', style: 'solid' },
] as const

/**
 * The style of the count that best shows the actual state. That count is `available` if the workload reports it, or
 * else `ready`, or else `updated`.
 */
const actualStyle = { color: 'var(--chart-1)', style: 'solid' } as const

/** A Job counts completions, so its series have different names. */
const jobSeriesNames: Readonly<Record<string, string>> = {
  desired: 'to complete',
  ready: 'ready',
  available: 'succeeded',
}

/** Builds one series for each replica count that the kind reports. The first is drawn on top. */
export function replicaSeries({
  timeline,
  kind,
  deletedAt,
}: Pick<WorkloadResponse, 'timeline' | 'kind' | 'deletedAt'>): readonly ChartSeries[] {
  const steps = timeline.map((step) => ({ ...step, ms: Date.parse(step.at) }))
  const endMs = deletedAt === null ? null : Date.parse(deletedAt)
  const reported = replicaCounts.filter(({ id }) => steps.some((step) => step[id] !== null))
  return reported.map(({ id, color, style }) => ({
    id,
    name: (kind === 'Job' ? jobSeriesNames[id] : undefined) ?? id,
    ...(id !== 'desired' && id === reported.at(-1)?.id ? actualStyle : { color, style }),
    holds: true,
    points: [...steps.map((step) => [step.ms, step[id]] as const), ...(endMs === null ? [] : [[endMs, null] as const])],
  }))
}

const bandLabel = (statuses: readonly string[]): string =>
  statuses.length === 1 && statuses[0] !== 'Progressing' ? (statuses[0] ?? '') : 'not converged'

export function statusBands(timeline: WorkloadResponse['timeline'], endMs: number): readonly Band[] {
  const steps = timeline.map(({ at, health, reason }) => ({
    ms: Date.parse(at),
    status: reason === 'Deleted' || reason === 'NotRecorded' ? null : health,
  }))
  return unhealthyIntervals(steps, endMs).map(({ fromMs, toMs, tone, statuses }) => ({
    fromMs,
    toMs,
    tone: tone === 'unknown' ? 'selected' : tone,
    label: bandLabel(statuses),
  }))
}

export const ROLLOUT_MARK = 'rollout-'

export function rolloutMarks(rollouts: readonly Rollout[]): readonly ChartMark[] {
  return rollouts.map((rollout) => {
    const ms = Date.parse(rollout.startedAt)
    const { label } = outcomeLabels[rollout.outcome]
    const took = rollout.convergedMs === null ? label : `${label} in ${formatDuration(rollout.convergedMs)}`
    return {
      id: `${ROLLOUT_MARK}${rollout.generation}`,
      ms,
      kind: 'rollout',
      label: `Rollout of generation ${rollout.generation}, ${formatClock(ms)}: ${rollout.summary}, ${took}`,
    }
  })
}

/** Returns the generation of a rollout mark, or null for other marks. */
export const generationOf = (mark: Pick<ChartMark, 'id'>): string | null =>
  mark.id.startsWith(ROLLOUT_MARK) ? mark.id.slice(ROLLOUT_MARK.length) : null

export function endpointSeries(service: WorkloadService): readonly ChartSeries[] {
  const series = [
    {
      id: `${service.key} ready`,
      name: 'ready',
      color: 'var(--chart-1)',
      style: 'solid',
      holds: true,
      points: service.steps.map(({ t, ready }) => [t, ready] as const),
    },
    {
      id: `${service.key} notReady`,
      name: 'not ready',
      color: 'var(--chart-2)',
      style: 'dashed',
      holds: true,
      points: service.steps.map(({ t, notReady }) => [t, notReady] as const),
    },
  ] as const
  return service.steps.some(({ notReady }) => notReady > 0) ? series : series.slice(0, 1)
}

/** Returns the intervals in which a Service had no ready endpoint. */
export function emptyBands(service: WorkloadService, endMs: number): readonly Band[] {
  return service.emptied.map(({ at, until }) => ({
    fromMs: Date.parse(at),
    toMs: until === null ? endMs : Date.parse(until),
    tone: 'critical',
    label: 'none ready',
  }))
}
