import type { ChartSeries } from '@/app/_charts/prepareSeries'
import { formatCount, formatDuration, plural } from '@/app/_client/format'
import type { RolloutOutcome, WorkloadGroup } from '@/lib/contract'
import { outcomeLabels } from './workloadLabels'

/** Worst first, as in the workload list. */
export const outcomeOrder: readonly RolloutOutcome[] = [
  'failed',
  'rolled-back',
  'in-progress',
  'superseded',
  'deleted',
  'converged',
]

export interface OutcomePart {
  readonly outcome: RolloutOutcome
  readonly count: number
  readonly label: string
}

export function outcomeParts(outcomes: WorkloadGroup['outcomes']): readonly OutcomePart[] {
  return outcomeOrder.flatMap((outcome) => {
    const count = outcomes[outcome]
    return count === 0 ? [] : [{ outcome, count, label: `${formatCount(count)} ${outcomeLabels[outcome].label}` }]
  })
}

/** Formats "41 completed rollouts, median 48 s". Scaling is not counted, because its duration is not comparable. */
export function describeConvergeTimes({ count, p50Ms, p90Ms }: WorkloadGroup['converge']): string {
  if (count === 0 || p50Ms === null) return 'No completed rollouts in this range'
  if (count === 1) return `1 completed rollout, in ${formatDuration(p50Ms)}`
  const p90Text = p90Ms === null || count < 10 ? '' : `, p90 ${formatDuration(p90Ms)}`
  return `${plural(count, 'completed rollout')}, median ${formatDuration(p50Ms)}${p90Text}`
}

export function notCurrentSeries(points: WorkloadGroup['notCurrent']): readonly ChartSeries[] {
  return [{ id: 'notCurrent', name: 'not converged', points, color: 'var(--chart-1)', holds: true }]
}

/** Many short rollouts would look like one lasting failure, so they are drawn as their share of the time. */
export const denseSeries = ({ mean, degraded }: NonNullable<WorkloadGroup['dense']>): readonly ChartSeries[] => [
  ...notCurrentSeries(mean).map((one) => ({ ...one, name: 'not converged, on average' })),
  { id: 'degraded', name: 'degraded', color: 'var(--critical-mark)', points: degraded },
]
