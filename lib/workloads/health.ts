import { assessment, degradingInsights, type HealthAssessment, healthy } from '../kubernetes/kinds/health/assessment'
import { countHealth } from '../kubernetes/kinds/health/conventions'
import { noStatus } from '../kubernetes/kinds/health/customHealth'
import type { PodCounts } from '../kubernetes/kinds/kind'
import type { StoredInsight } from '../store'
import { passedDeadline } from '../store/interfaces/workloads'
import { type Entry, podsUnder, type WorkloadModel } from './model'

/** Assesses a workload's health from its own status, its Pods and, for a custom resource, its definition. */

/** Returns the replica counts. For a custom resource, reads them from the fields that its scale subresource names. */
export function effectiveReplicaCounts({ resource, facts }: Entry, model: WorkloadModel): PodCounts | null {
  const { replicaCounts, integers } = facts
  const scale = integers && model.scaleOf(resource)
  if (!scale || replicaCounts === null) return replicaCounts
  return {
    ...replicaCounts,
    desired: integers[scale.desiredPath] ?? replicaCounts.desired,
    current: integers[scale.currentPath] ?? replicaCounts.current,
  }
}

export function healthOf(entry: Entry, counts: PodCounts | null, insights: readonly StoredInsight[]): HealthAssessment {
  const found = reportedHealthOf(entry, counts, insights)
  const passed = passedDeadline({ ...found, status: entry.facts.status.status }, insights)
  return passed === undefined ? found : assessment('Degraded', [passed.kind])
}

function reportedHealthOf(
  entry: Entry,
  counts: PodCounts | null,
  insights: readonly StoredInsight[],
): HealthAssessment {
  const { health: own, integers, cron, job, run } = entry.facts
  if (own.health === 'Suspended' || own.health === 'Degraded' || own.reason === 'Terminating') return own
  if (own.isScripted && own.health === 'Unknown') return own
  const has = (kind: StoredInsight['kind']) => insights.some((one) => one.kind === kind)
  // A run has no progress deadline, so a container that cannot be created blocks it forever.
  const isBlocked = insights.some(
    ({ kind, detail }) => kind === 'PodsNotReady' && /^(CreateContainer|ContainerCreating)/.test(detail),
  )
  if (isBlocked && (cron !== null || (run !== null && run.phase !== 'finished')))
    return assessment('Degraded', ['PodsNotReady'])
  if (cron !== null) {
    const stall = (['CronJobFailing', ...degradingInsights] as const).find(has)
    if (stall !== undefined) return assessment('Degraded', [stall])
    return awaitsFirstSuccess(entry) ? assessment('Unknown', ['NoSuccessYet']) : own
  }

  const isCustom = integers !== null
  const replicaHealth =
    isCustom && !own.isScripted && own.health !== 'Progressing' && counts !== null
      ? countHealth({ ...counts, updated: null })
      : null
  const stated = replicaHealth?.health === 'Progressing' ? replicaHealth : own
  if (insights.some(({ kind, count }) => kind === 'PodsEvicted' && count > 1))
    return assessment('Degraded', [degradingInsights.find(has) ?? 'PodsEvicted'])
  // A running Job or a custom resource without replica counts can look healthy while its Pods fail.
  const trustsStatus =
    stated.health === 'Healthy' &&
    !has('PodsCrashing') &&
    job?.outcome !== 'running' &&
    (!isCustom || (counts?.available ?? counts?.ready) != null)
  const failure = trustsStatus ? undefined : degradingInsights.find(has)
  if (failure !== undefined) return assessment('Degraded', [failure])
  if (isHeldByTermination(entry, stated, insights)) return assessment('Degraded', ['PodsTerminating'])

  if (stated.health === 'Healthy' && job?.outcome === 'running') return assessment('Progressing', ['Running'])
  if (stated.health !== 'Unknown' || stated.reason !== noStatus) return stated
  const phases = [...podsUnder(entry)].map((pod) => pod.facts.pod?.state.phase).filter((phase) => phase !== 'succeeded')
  if (phases.length === 0) return stated
  const ready = phases.filter((phase) => phase === 'ready').length
  return ready >= (counts?.desired ?? phases.length) ? healthy : assessment('Progressing', ['PodsNotReady'])
}

function awaitsFirstSuccess({ facts: { cron }, children }: Entry): boolean {
  if (!cron?.recordsSuccess || cron.lastSuccessMs !== null) return false
  const outcomes = [...(children ?? [])].map(({ facts }) => facts.job?.outcome)
  return outcomes.length > 0 && !outcomes.includes('complete')
}

/** A Pod within a long grace period may be draining. It counts only if an unhealthy workload waits for nothing else. */
function isHeldByTermination(entry: Entry, { health }: HealthAssessment, insights: readonly StoredInsight[]): boolean {
  const termination = insights.find(({ kind }) => kind === 'PodsTerminating')
  if (termination === undefined) return false
  if (termination.detail.startsWith('Stuck')) return true
  const isStarting = ({ facts }: Entry) => ['pending', 'waiting', 'notReady'].includes(facts.pod?.state.phase ?? '')
  return health === 'Progressing' && ![...podsUnder(entry)].some(isStarting)
}
