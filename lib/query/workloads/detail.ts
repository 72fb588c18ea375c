import type { AnswerOf, InputOf } from '../../contract'
import { needsAttention } from '../../core/cluster/healthRule'
import { AppError } from '../../core/errors'
import { durationSince } from '../../core/time/fittedRange'
import { timeOf } from '../../core/time/instant'
import { clusterOf, type Scope } from '../../history/common/scope'
import { withAddedInsights } from '../../history/workloads/addedInsights'
import { knownUntil, withDeadlineSteps } from '../../history/workloads/deadlines'
import { eventsAbout } from '../../history/workloads/events'
import { type EpochSpan, spanOf, startingAt } from '../../history/workloads/span'
import {
  type RolloutRow,
  type StoredKeyName,
  stepAt,
  type TrackedRow,
  type WorkloadStepRow,
} from '../../store/interfaces/workloads'
import type { ClusterRow } from '../../store/store'
import { descendantsOf, endedBy, textOfKey } from '../../workloads/descendants'
import { readsState } from '../caveats/reads'
import { readsWorkloads, workloadKeys } from '../caveats/readsWorkloads'
import { briefIntervals, briefLimits, firstPods, intervalMsOf, thinnedSteps } from './brief'
import { workloadCauseOf } from './cause'
import { staleConfig, workloadConfig } from './config'
import { identityOf, shownStatus, stepReplicaCounts, textOrNull, workloadItems } from './items'
import { podLanes } from './podLanes'
import { relatedObjectsOf } from './relatedObjects'
import { maxRollouts, rolloutItems, rolloutsIn } from './rolloutItems'
import { convergedBy, percentilesOf, rolloutsAsOf } from './rolloutSpans'
import { workloadServices } from './services'

const maxSteps = 20_000

export async function workload(scope: Scope, input: InputOf<'workload'>): Promise<AnswerOf<'workload'>> {
  const cluster = await clusterOf(scope, input.cluster)
  const requested = await spanOf(scope, cluster, input)
  const { reader } = scope
  const { epoch, to } = requested
  // This is read first, because the derivation can commit between the following reads.
  const derivedThrough = String((await reader.derivedThrough(cluster, epoch)) ?? 0n)
  // These caveats also go with the error for a workload that is not recorded.
  const point = { at: input.to === 'now' ? 'now' : timeOf(requested.toMs), epoch, revision: to }
  await readsState(scope, cluster, workloadKeys([input.namespace]), { point, input: 'health' })
  const found = await findWorkload(scope, cluster, requested, input)
  const rollouts = rolloutsAsOf(await reader.rollouts(cluster, epoch, [found.keyId], to, 'run'), to)
  const lastRollout = rollouts.at(-1)
  const step = await reader.trackedStep(cluster, epoch, found.keyId, to)
  const knownMs = await knownUntil(reader, cluster, { epoch, revision: to, atMs: requested.toMs })
  const present = step && stepAt(step, knownMs)
  const cause = present && (await workloadCauseOf(scope, cluster, requested, { ...found, step: present }))
  const beganMs = lastRollout && (await beginningOf(scope, cluster, epoch, lastRollout))
  const timesMs = [beganMs, cause && present?.healthSinceMs].filter((ms) => ms != null)
  const fitted = input.fit === 'true' ? durationSince(timesMs, scope.nowMs) : null
  const span = fitted === null ? requested : await startingAt(scope, cluster, requested, `-${fitted}`)
  const source = { reader, cluster, span }
  await readsWorkloads(scope, cluster, { span, derivedThrough, to: input.to, namespace: found.namespace })
  const read = await reader.workloadSteps(cluster, epoch, found.keyId, {
    from: span.from,
    to,
    limit: maxSteps + 1,
    withEarlierInsights: true,
  })
  const end = { epoch, atMs: knownMs, insights: step?.insights ?? [] }
  const steps = withDeadlineSteps(cluster, read.slice(-maxSteps), end)
  const last = steps.at(-1)
  const current = step && (await stateAt(scope, cluster, span, { ...found, step }))
  const isBrief = input.detail === 'brief'
  const descendants = await descendantsOf(source, found.keyId)
  const existingPods = descendants.pods.filter((pod) => !endedBy(pod, to))
  const podKeys = existingPods.map(({ keyId }) => ({ key: textOfKey(descendants.names.get(keyId)) }))
  const config = await workloadConfig(scope, cluster, span, podKeys)
  let intervalMs: number | null = null
  const shownSteps = (all: readonly WorkloadStepRow[]) => {
    const shown = isBrief ? thinnedSteps(all, span, briefIntervals.chart) : all
    if (shown.length < all.length) intervalMs = intervalMsOf(span, briefIntervals.chart)
    return shown
  }
  const timeline = shownSteps(steps).map(timelineStep)
  const services = await workloadServices(source, found, shownSteps)
  const { events, eventsCluster } = await eventsAbout(
    source,
    found,
    descendants,
    isBrief ? briefLimits.events + 1 : undefined,
  )
  const rolloutsTotal = rolloutsIn(rollouts, span).length
  const brief = {
    pods: descendants.pods.length,
    existingPods: existingPods.length,
    rollouts: Math.min(rolloutsTotal, maxRollouts),
    hasMoreEvents: events.length > briefLimits.events,
    intervalMs,
  }
  return {
    ...identityOf(found),
    epoch,
    revision: String(to),
    derivedThrough,
    current: current && { ...current, insights: [...current.insights, ...staleConfig(config)] },
    cause,
    deletedAt: last?.status === 'gone' ? timeOf(last.atMs) : null,
    timeline,
    truncated: read.length > maxSteps,
    rollouts: await rolloutItems(scope, cluster, span, found.key, rollouts, isBrief ? briefLimits.rollouts : undefined),
    rolloutsTotal,
    lastRolloutAt: lastRollout === undefined ? null : timeOf(lastRollout.startedMs),
    ...(beganMs !== undefined && beganMs !== lastRollout?.startedMs && { lastRolloutFollows: timeOf(beganMs) }),
    converge: percentilesOf(convergedBy(rollouts, to)),
    pods: await podLanes(source, isBrief ? { ...descendants, pods: firstPods(descendants.pods, to) } : descendants),
    podsTotal: descendants.podsTotal,
    ...(isBrief && { brief }),
    events: isBrief ? events.slice(0, briefLimits.events) : events,
    eventsCluster,
    config,
    services,
    ...(await relatedObjectsOf(source, found, descendants, isBrief ? null : services)),
  }
}

/** A rollout that answers a problem belongs to it, so a fitted range begins with the problem. */
async function beginningOf({ reader }: Scope, cluster: ClusterRow, epoch: number, rollout: RolloutRow) {
  const stored = await reader.trackedStep(cluster, epoch, rollout.keyId, rollout.fromRevision - 1n)
  const before = stored && stepAt(stored, rollout.startedMs)
  return before !== null && needsAttention(before.health) ? before.healthSinceMs : rollout.startedMs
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

async function stateAt(scope: Scope, cluster: ClusterRow, span: EpochSpan, row: TrackedRow) {
  const point = { epoch: span.epoch, revision: span.to, atMs: span.toMs, uncovered: null }
  const rows = await withAddedInsights(scope.reader, cluster, point, [row])
  const [item] = await workloadItems(scope, cluster, point, rows, null)
  return item ?? null
}

/** The entry for a deletion or a recording gap has no replica counts, and its reason is `Deleted` or `NotRecorded`. */
function timelineStep(step: WorkloadStepRow): AnswerOf<'workload'>['timeline'][number] {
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
