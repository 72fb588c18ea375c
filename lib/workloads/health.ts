import { assessment, degradingInsights, type HealthAssessment, healthy } from '../kubernetes/kinds/health/assessment'
import { countHealth } from '../kubernetes/kinds/health/conventions'
import { noStatus } from '../kubernetes/kinds/health/customHealth'
import type { PodCounts } from '../kubernetes/kinds/kind'
import type { StoredInsight, WorkloadStepRow } from '../store'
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

/** What the present objects do not show. */
interface Past {
  readonly last: WorkloadStepRow | null
  /** Whether a Job of the workload was seen to complete. */
  readonly hasSucceeded: boolean
}

export function healthOf(
  entry: Entry,
  counts: PodCounts | null,
  insights: readonly StoredInsight[],
  past: Past,
): HealthAssessment {
  const found = reportedHealthOf(entry, counts, insights, past)
  const passed = passedDeadline({ ...found, status: entry.facts.status.status }, insights)
  return passed === undefined ? found : assessment(passed.health, [passed.kind])
}

function reportedHealthOf(
  entry: Entry,
  counts: PodCounts | null,
  insights: readonly StoredInsight[],
  { last, hasSucceeded }: Past,
): HealthAssessment {
  const { health: own, integers, cron, job, run } = entry.facts
  if (own.health === 'Suspended' || own.health === 'Degraded' || own.reason === 'Terminating') return own
  if (own.isScripted && own.health === 'Unknown') return own
  const has = (kind: StoredInsight['kind']) => insights.some((one) => one.kind === kind)
  // A container that cannot be created needs a repair, and a run has no progress deadline that would say so.
  const isBlocked = insights.some(
    ({ kind, detail }) => kind === 'PodsNotReady' && /^(CreateContainer|ContainerCreating)/.test(detail),
  )
  const isRunning = cron !== null || (run !== null && run.phase !== 'finished')
  if (isBlocked && isRunning) return assessment('Degraded', ['PodsNotReady'])
  const lostPodFailure = failureOfLostPod(entry, last)
  if (cron !== null) {
    const stall = (['CronJobFailing', ...degradingInsights] as const).find(has) ?? lostPodFailure
    if (stall !== undefined) return assessment('Degraded', [stall])
    return hasSucceeded || showsSuccess(entry) ? own : assessment('Unknown', ['NoSuccessYet'])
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
  const failure = trustsStatus ? undefined : (degradingInsights.find(has) ?? lostPodFailure)
  if (failure !== undefined) return assessment('Degraded', [failure])
  if (isBlocked && stated.health === 'Progressing') return assessment('Degraded', ['PodsNotReady'])
  if (isHeldByTermination(entry, stated, insights)) return assessment('Degraded', ['PodsTerminating'])

  if (stated.health === 'Healthy' && job?.outcome === 'running') return assessment('Progressing', ['Running'])
  if (stated.health !== 'Unknown' || stated.reason !== noStatus) return stated
  const phases = [...podsUnder(entry)].map((pod) => pod.facts.pod?.state.phase).filter((phase) => phase !== 'succeeded')
  if (phases.length === 0) return stated
  const ready = phases.filter((phase) => phase === 'ready').length
  return ready >= (counts?.desired ?? phases.length) ? healthy : assessment('Progressing', ['PodsNotReady'])
}

const showsSuccess = ({ facts: { cron }, children }: Entry) =>
  cron?.lastSuccessMs != null || [...(children ?? [])].some(({ facts }) => facts.job?.outcome === 'complete')

/** The controller deletes a Job's failing Pods before it replaces them or fails the Job. Their failure lasts until a Pod runs. */
function failureOfLostPod(entry: Entry, last: WorkloadStepRow | null) {
  if (last?.health !== 'Degraded' || (entry.facts.cron === null && entry.facts.job === null)) return undefined
  const isIdle = ({ facts }: Entry) => !['ready', 'notReady'].includes(facts.pod?.state.phase ?? '')
  const isBetweenPods = (job: Entry) => job.facts.job?.outcome === 'running' && [...podsUnder(job)].every(isIdle)
  if (![entry, ...(entry.children ?? [])].some(isBetweenPods)) return undefined
  return [...degradingInsights, 'PodsNotReady'].find((kind) => kind === last.healthReason)
}

/** A Pod within a long grace period may be draining. It counts only if an unhealthy workload waits for nothing else. */
function isHeldByTermination(entry: Entry, { health }: HealthAssessment, insights: readonly StoredInsight[]): boolean {
  const termination = insights.find(({ kind }) => kind === 'PodsTerminating')
  if (termination === undefined) return false
  if (termination.detail.startsWith('Stuck')) return true
  const isStarting = ({ facts }: Entry) => ['pending', 'waiting', 'notReady'].includes(facts.pod?.state.phase ?? '')
  return health === 'Progressing' && ![...podsUnder(entry)].some(isStarting)
}
