import type { WorkloadStatus } from '../contract'
import { needsAttention } from '../core/cluster/healthRule'
import { isTroubled, type Run } from '../core/cluster/runs'
import type { ObjectFacts } from '../kubernetes/kinds/facts'
import type { PodStepRow, StepStatus, StoredInsight, TrackedRole, WorkloadStepRow } from '../store'
import { insightsAt, stepAt } from '../store/interfaces/workloads'
import { effectiveReplicaCounts, healthOf } from './health'
import type { Entry, WorkloadModel } from './model'
import type { RevisionTime } from './rollouts'

/** Builds and compares steps. A step is the stored status, health and replica counts of an object at a revision. */

const noCounts = { desired: null, current: null, updated: null, ready: null, available: null }

export function stepOf(
  entry: Entry,
  role: TrackedRole,
  model: WorkloadModel,
  insights: readonly StoredInsight[],
  stored: WorkloadStepRow | null,
  { revision, atMs }: RevisionTime,
  succeededMs: number | null = null,
): WorkloadStepRow {
  const last = stored && stepAt(stored, atMs)
  const { status, generation, observedGeneration } = entry.facts
  const counts = effectiveReplicaCounts(entry, model)
  const current = insightsAt(insights, atMs)
  const { health, reason } = healthOf(entry, counts, current, { last, hasSucceeded: succeededMs !== null })
  // Progressing is the normal state of a run, so its failure starts a new period.
  const staysUnhealthy = last !== null && isTroubled(last, atMs) && needsAttention(health)
  const sinceMs = last !== null && (last.health === health || staysUnhealthy) ? last.healthSinceMs : atMs
  const relapseMs = reason === 'PodsCrashing' ? current.find(({ kind }) => kind === reason)?.fromMs : null
  return {
    keyId: entry.keyId,
    revision,
    atMs,
    sinceMs: last?.status === status.status ? last.sinceMs : atMs,
    status: status.status,
    reason: status.reason,
    health,
    healthReason: reason,
    healthSinceMs: Math.min(sinceMs, relapseMs ?? sinceMs),
    run: null,
    generation,
    observedGeneration,
    ...(role === 'service' ? endpointCounts(entry, model) : (counts ?? noCounts)),
    insights,
  }
}

function endpointCounts(service: Entry, model: WorkloadModel) {
  const endpoints = model.endpointsOf(service)
  if (endpoints === null) return noCounts
  return { ...noCounts, current: endpoints.ready + endpoints.notReady, ready: endpoints.ready }
}

export function emptyStep(keyId: number, status: 'gone' | 'unrecorded', at: RevisionTime): WorkloadStepRow {
  const { revision, atMs } = at
  const emptyFields = { reason: null, generation: null, observedGeneration: null, ...noCounts, insights: [] }
  return {
    keyId,
    revision,
    atMs,
    sinceMs: atMs,
    status,
    health: 'Unknown',
    healthReason: null,
    healthSinceMs: atMs,
    run: null,
    ...emptyFields,
  }
}

/** Ignores insights, which are stored separately. */
export function sameStep(a: WorkloadStepRow, b: WorkloadStepRow): boolean {
  return (
    a.status === b.status &&
    a.reason === b.reason &&
    a.health === b.health &&
    a.healthReason === b.healthReason &&
    sameRun(a.run, b.run) &&
    a.generation === b.generation &&
    a.observedGeneration === b.observedGeneration &&
    a.desired === b.desired &&
    a.current === b.current &&
    a.updated === b.updated &&
    a.ready === b.ready &&
    a.available === b.available
  )
}

const sameRun = (a: Run | null, b: Run | null): boolean =>
  a?.state === b?.state &&
  a?.result?.endedMs === b?.result?.endedMs &&
  a?.series === b?.series &&
  a?.partOf?.name === b?.partOf?.name

export function sameInsights(a: readonly StoredInsight[], b: readonly StoredInsight[]): boolean {
  if (a.length !== b.length) return false
  return a.length === 0 || JSON.stringify(a.map(listOf)) === JSON.stringify(b.map(listOf))
}

function listOf({ kind, fromMs, untilMs, count, detail, keyIds, isForecast, healthChanges }: StoredInsight) {
  return [kind, fromMs, untilMs, count, detail, keyIds, isForecast, healthChanges]
}

/** Checks for a transition from Current to a worse status. Deletion is intentional and does not count. */
export function leavesCurrent(last: Pick<WorkloadStepRow, 'status'>, status: StepStatus | WorkloadStatus): boolean {
  return last.status === 'Current' && (status === 'InProgress' || status === 'Failed' || status === 'Unknown')
}

/** Returns the times at which the workload left Current during the generation of the last step. */
export function departuresIn(steps: readonly WorkloadStepRow[]): number[] {
  let departures: number[] = []
  for (const [index, step] of steps.entries()) {
    const before = steps[index - 1]
    if (before === undefined || before.generation !== step.generation) departures = []
    else if (leavesCurrent(before, step.status)) departures.push(step.atMs)
  }
  return departures
}

export function podStepOf(keyId: number, { status, pod }: ObjectFacts, { revision, atMs }: RevisionTime): PodStepRow {
  return {
    keyId,
    revision,
    atMs,
    phase: pod?.state.phase ?? 'unknown',
    reason: pod?.state.reason ?? null,
    status: status.status,
    restarts: pod?.state.restarts ?? 0,
  }
}

export function samePodStep(a: PodStepRow, b: PodStepRow): boolean {
  return a.phase === b.phase && a.reason === b.reason && a.status === b.status && a.restarts === b.restarts
}
