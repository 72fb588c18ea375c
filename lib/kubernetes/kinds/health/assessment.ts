import type { InsightKind } from '../../../contract'
import type { HealthStatus } from '../../../core/cluster/healthRule'

export interface HealthAssessment {
  readonly health: HealthStatus
  /** A single word, which limits the number of distinct reasons to store. Null if the object is healthy. */
  readonly reason: string | null
  readonly message: string | null
  /** Set if an Argo CD health script gave this result. Its message is stored, because queries do not rerun scripts. */
  readonly isScripted?: true
}

export const healthy: HealthAssessment = { health: 'Healthy', reason: null, message: null }

/** Uses the first of `reasons` that is a single word. */
export function assessment(
  health: HealthStatus,
  reasons: readonly (string | null | undefined)[],
  message: string | null = null,
): HealthAssessment {
  if (health === 'Healthy') return healthy
  const reason = reasons.find((word) => /^[\w./-]{1,80}$/.test(word ?? '')) ?? health
  return { health, reason, message: message || null }
}

/** The kinds of Pod problem that do not resolve by themselves. The first that applies becomes the health reason. */
export const degradingInsights: readonly InsightKind[] = [
  'PodsRefused',
  'PodsImage',
  'PodsCrashing',
  'NodeNotReady',
  'PodsUnschedulable',
]
