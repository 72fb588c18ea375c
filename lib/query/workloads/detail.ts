import type { InputOf, ResponseOf } from '../../contract'
import { AppError } from '../../core/errors'
import { timeOf } from '../../core/time/instant'
import type { StoredKeyName, TrackedRow, WorkloadStepRow } from '../../store/interfaces/workloads'
import type { ClusterRow } from '../../store/store'
import { descendantsOf } from '../../workloads/descendants'
import { clusterOf, type Scope } from '../common/scope'
import { workloadCauseOf } from './cause'
import { staleConfig, workloadConfig } from './config'
import { eventsAbout } from './events'
import { identityOf, shownStatus, stepReplicaCounts, textOrNull, workloadItems } from './items'
import { podLanes } from './podLanes'
import { withPodRejections } from './podRejections'
import { relatedObjectsOf } from './relatedObjects'
import { rolloutItems } from './rolloutItems'
import { convergedBy, percentilesOf, rolloutsAsOf } from './rolloutSpans'
import { workloadServices } from './services'
import { type EpochSpan, removalsIn, spanOf } from './span'

const maxSteps = 20_000

export async function workload(scope: Scope, input: InputOf<'workload'>): Promise<ResponseOf<'workload'>> {
  const cluster = await clusterOf(scope, input.cluster)
  const span = await spanOf(scope, cluster, input)
  const { reader } = scope
  const source = { reader, cluster, span }
  const { epoch, to } = span
  // This is read first, because the derivation can commit between the following reads.
  const derivedThrough = String((await reader.derivedThrough(cluster, epoch)) ?? 0n)
  const found = await findWorkload(scope, cluster, span, input)
  const read = await reader.workloadSteps(cluster, epoch, found.keyId, { from: span.from, to, limit: maxSteps + 1 })
  const steps = read.slice(-maxSteps)
  const last = steps.at(-1)
  const exists = last !== undefined && last.status !== 'gone' && last.status !== 'unrecorded'
  const current = exists ? await stateAt(scope, cluster, span, found) : null
  const rollouts = rolloutsAsOf(await reader.rollouts(cluster, epoch, [found.keyId], to, 'run'), to)
  const lastRollout = rollouts.at(-1)
  const descendants = await descendantsOf(source, found.keyId)
  const pods = await podLanes(source, descendants)
  const config = await workloadConfig(scope, cluster, span, pods)
  const services = await workloadServices(source, found)
  return {
    ...identityOf(found),
    epoch,
    revision: String(to),
    derivedThrough,
    ...(await removalsIn(source)),
    current: current && { ...current, insights: [...current.insights, ...staleConfig(config)] },
    cause: exists ? await workloadCauseOf(scope, cluster, span, { ...found, step: last }) : null,
    deletedAt: last?.status === 'gone' ? timeOf(last.atMs) : null,
    timeline: steps.map(timelineStep),
    truncated: read.length > maxSteps,
    rollouts: await rolloutItems(scope, cluster, span, found.key, rollouts),
    lastRolloutAt: lastRollout === undefined ? null : timeOf(lastRollout.startedMs),
    converge: percentilesOf(convergedBy(rollouts, to)),
    pods,
    podsTotal: descendants.podsTotal,
    ...(await eventsAbout(source, found, descendants)),
    config,
    services,
    ...(await relatedObjectsOf(source, found, descendants, services)),
  }
}

/** Rejects with NOT_FOUND if the workload was never recorded in this epoch. */
async function findWorkload(
  { reader }: Scope,
  cluster: ClusterRow,
  { epoch }: EpochSpan,
  input: Pick<InputOf<'workload'>, 'kind' | 'namespace' | 'name'>,
): Promise<StoredKeyName & { kind: string; group: string }> {
  const dot = input.kind.indexOf('.')
  const [kind, group] = dot === -1 ? [input.kind, null] : [input.kind.slice(0, dot), input.kind.slice(dot + 1)]
  const namespace = input.namespace === '-' ? null : input.namespace
  const found = await reader.findTracked(cluster, epoch, { kind, group, namespace, name: input.name })
  if (found !== null) return found
  const location = namespace === null ? '' : ` in namespace ${JSON.stringify(namespace)}`
  throw new AppError(
    'NOT_FOUND',
    `Workload ${JSON.stringify(`${input.kind} ${input.name}`)} was not found${location}.`,
    { subject: 'name' },
  )
}

async function stateAt(scope: Scope, cluster: ClusterRow, span: EpochSpan, found: Omit<TrackedRow, 'step'>) {
  const point = { epoch: span.epoch, revision: span.to, atMs: span.toMs, uncovered: null }
  const step = await scope.reader.trackedStep(cluster, span.epoch, found.keyId, span.to)
  if (step === null) return null
  const rows = await withPodRejections(scope.reader, cluster, point, [{ ...found, step }])
  const [item] = await workloadItems(scope, cluster, point, rows, null)
  return item ?? null
}

/** The entry for a deletion or a recording gap has no replica counts, and its reason is `Deleted` or `NotRecorded`. */
function timelineStep(step: WorkloadStepRow): ResponseOf<'workload'>['timeline'][number] {
  const reason = step.status === 'gone' ? 'Deleted' : step.status === 'unrecorded' ? 'NotRecorded' : step.reason
  return {
    revision: String(step.revision),
    at: timeOf(step.atMs),
    ...stepReplicaCounts(step),
    status: step.status === 'gone' ? 'Terminating' : shownStatus(step.status),
    health: step.health,
    reason,
    generation: textOrNull(step.generation),
    observedGeneration: textOrNull(step.observedGeneration),
  }
}
