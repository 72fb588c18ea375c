import { hasMark } from '../../contract/history/kinds'
import { isTroubled, seriesId } from '../../core/cluster/runs'
import { hasNoneAvailable } from '../../core/cluster/workloadOrder'
import { groupBy } from '../../core/groupBy'
import { dayMs } from '../../core/time/lengths'
import { releasePrefix } from '../../explain/rules/release'
import type { FailedRun, TrackedRow } from '../../store/interfaces/workloads'
import { historyFor } from '../common/historyFor'
import { overdueWorkloads } from '../workloads/deadlines'
import { releaseStatusOf } from '../workloads/releaseStatusOf'
import { failedRunsUntil, rememberedAt, seriesIdOf } from '../workloads/seriesFailures'
import { type CandidateSource, objectCandidate, type ProblemCandidate, type Search } from './candidate'
import type { Tail } from './changeTails'
import { isIdleService } from './idleService'

/** Selects the objects that may have a problem. The cost of these reads does not grow with the number of Pods. */

/** A workload that has been progressing for less than this is assumed to be in a normal rollout. */
const rolloutMs = 30_000
/** A Service that has had no endpoints for longer than this is assumed to be unused. */
const unusedServiceMs = 7 * dayMs
/** How many recent transitions of an empty Service are searched to see whether it once had a ready endpoint. */
const stepsPerService = 50
/** Far more unhealthy workloads are read than a search examines, because those in a normal rollout are dropped. */
const maxUnhealthy = 2_000
const maxWebhookConfigurations = 100

const newestFirst = (a: TrackedRow, b: TrackedRow) => Number(b.step.revision - a.step.revision)

export const workloadCandidates: CandidateSource = async (search) => {
  const { epoch, revision, atMs } = search.point
  const stored = await search.scope.reader.trackedAt(search.cluster, epoch, revision, 'workload', {
    that: 'needAttention',
    newest: maxUnhealthy,
  })
  const overdue = await overdueWorkloads(search.scope.reader, search.cluster, search.point)
  const rows = [...new Map([...stored, ...overdue].map((row) => [row.keyId, row])).values()]
  const isSuspect = ({ step }: TrackedRow) =>
    isTroubled(step, atMs) && (step.health === 'Degraded' || atMs - step.healthSinceMs >= rolloutMs)
  const isDown = ({ kind, step }: TrackedRow) => hasNoneAvailable(kind, step)
  // Outages come first, because a search may not reach the end of the list.
  const suspects = rows.filter(isSuspect).sort((a, b) => Number(isDown(b)) - Number(isDown(a)) || newestFirst(a, b))
  const bySeries = groupBy(suspects, (row) => (row.step.run ? seriesId(row.kind, row.namespace, row.step.run) : row))
  const present = [...bySeries.values()].flatMap(([row]): ProblemCandidate | [] => {
    if (row === undefined) return []
    const { health, healthSinceMs, reason, available, desired, run } = row.step
    const state = { unavailable: isDown(row), rolloutFailed: reason === 'ProgressDeadlineExceeded' }
    const availableShare = desired ? (available ?? 0) / desired : 1
    const marker = `${health} ${row.step.healthReason} ${row.step.generation} ${healthSinceMs} ${state.unavailable} ${state.rolloutFailed}`
    const candidate = objectCandidate(search, row.key, marker, 'workload')
    const series = run && { series: seriesId(row.kind, row.namespace, run) }
    const examine = () =>
      candidate
        .examine()
        .then((found) => found && { ...found, ...series, availableShare, symptom: { ...found.symptom, ...state } })
    return { ...candidate, examine }
  })
  const failures = rememberedAt(await failedRunsUntil(search.scope.reader, search.cluster, search.point), atMs)
  const remembered = failures.filter((failure) => !bySeries.has(seriesIdOf(failure))).reverse()
  return [...present, ...(await rememberedCandidates(search, remembered))]
}

/** The run may be deleted, so it is examined as it was when it failed. */
async function rememberedCandidates(search: Search, failures: readonly FailedRun[]): Promise<ProblemCandidate[]> {
  if (failures.length === 0) return []
  const names = await search.scope.reader.keyNames(
    search.cluster,
    failures.map(({ keyId }) => keyId),
  )
  return failures.flatMap((failure) => {
    const { keyId, revision, seenMs } = failure
    const key = names.get(keyId)?.key
    const point = { epoch: search.point.epoch, revision, atMs: seenMs }
    if (key === undefined) return []
    const candidate = objectCandidate({ ...search, point }, key, `failed ${revision}`, 'workload')
    const examine = () => candidate.examine().then((found) => found && { ...found, series: seriesIdOf(failure) })
    return { ...candidate, examine }
  })
}

/** A Node is also briefly not ready while it joins or leaves the cluster. */
export const nodeCandidates: CandidateSource = async (search) => {
  const { epoch, revision, atMs } = search.point
  const rows = await search.scope.reader.trackedAt(search.cluster, epoch, revision, 'node', { that: 'needAttention' })
  return rows
    .filter(({ step }) => atMs - step.healthSinceMs >= rolloutMs)
    .sort(newestFirst)
    .map(({ key, step }) => {
      const candidate = objectCandidate(search, key, String(step.revision), 'node')
      const examine = () => candidate.examine().then((found) => (found?.reason === 'NodeNotReady' ? found : null))
      // A cordoned Node is also a candidate for a blocked drain, which must keep its own result.
      return { ...candidate, id: `node ${candidate.id}`, examine }
    })
}

/** Finds the Services that lost their endpoints, and the webhook configurations, which depend on Services. */
export const serviceCandidates: CandidateSource = async (search) => {
  const { scope, cluster, point } = search
  const { reader } = scope
  const { epoch, revision, atMs } = point
  const empty = (await reader.trackedAt(cluster, epoch, revision, 'service', { that: 'haveNoneReady' })).sort(
    newestFirst,
  )
  const { counts } = await reader.trackedPage(cluster, epoch, revision, 'service', { atMs, offset: 0, limit: 0 })
  const recent = empty.filter(({ step }) => atMs - step.atMs < unusedServiceMs)
  const range = { from: 0n, to: revision, limit: stepsPerService }
  const steps = await Promise.all(recent.map(({ keyId }) => reader.workloadSteps(cluster, epoch, keyId, range)))
  const lost = recent.filter((_, index) => steps[index]?.some(({ ready }) => (ready ?? 0) > 0))

  const resources = ['validatingwebhookconfigurations', 'mutatingwebhookconfigurations']
  const webhooks = await reader.namedKeys(cluster, resources, { limit: maxWebhookConfigurations, liveAt: point })
  const servicesMarker = `${counts.total} ${empty.map(({ keyId }) => keyId).sort()}`
  return [
    ...lost.map(({ key, step }) => {
      const candidate = objectCandidate(search, key, String(step.revision))
      const isIdle = () => isIdleService(historyFor(scope, cluster, point, candidate.id), candidate.id)
      return { ...candidate, examine: async () => ((await isIdle()) ? null : candidate.examine()) }
    }),
    // For a user who may see only some namespaces, these cluster-wide objects have empty keys. Skip them.
    ...webhooks.filter(({ key }) => key.length > 0).map(({ key }) => objectCandidate(search, key, servicesMarker)),
  ]
}

const cordons: Tail = { filter: { resources: ['nodes'], mark: 'cordon-changed' }, windowMs: 7 * dayMs }

export const drainCandidates: CandidateSource = async (search) =>
  (await search.tails.at(cordons, search.point))
    .filter((change) => !hasMark(change, 'uncordoned'))
    .map(({ key, revision }) => objectCandidate(search, key, String(revision)))

const releases: Tail = { filter: { resources: ['secrets'], text: releasePrefix }, windowMs: 90 * dayMs }

export const releaseCandidates: CandidateSource = async (search) =>
  (await search.tails.at(releases, search.point))
    .filter((row) => releaseStatusOf(row)?.startsWith('pending'))
    .map(({ key, revision }) => objectCandidate(search, key, String(revision)))
