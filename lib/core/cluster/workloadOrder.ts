import { type HealthStatus, needsAttention } from './healthRule'

/** How the workload list is grouped and sorted. The server pages by this order, and the UI shows it. */

export const workloadSections = ['notConverged', 'other', 'withInsight', 'converged', 'runs'] as const
export type WorkloadSection = (typeof workloadSections)[number]

export function sectionOf(health: HealthStatus, hasInsight: boolean): WorkloadSection {
  if (health !== 'Healthy') return needsAttention(health) ? 'notConverged' : 'other'
  return hasInsight ? 'withInsight' : 'converged'
}

export const worstHealthFirst: readonly HealthStatus[] = ['Degraded', 'Progressing', 'Unknown', 'Suspended', 'Healthy']

export const workloadSorts = [
  'health',
  'name',
  'namespace',
  'missingReplicas',
  'reason',
  'insights',
  'healthAge',
  'usualDuration',
  'rolloutAge',
  'revision',
] as const
export type WorkloadSort = (typeof workloadSorts)[number]

type Availability = { health: HealthStatus; desired: number | null; available: number | null }

/** Whether an unhealthy workload has no available replica. For a Job, `available` counts completions instead. */
export const hasNoneAvailable = (kind: string, { health, desired, available }: Availability): boolean =>
  needsAttention(health) && kind !== 'Job' && available === 0 && (desired ?? 0) > 0
