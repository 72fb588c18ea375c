import { failureMemoryMs } from '../../../core/cluster/runs'
import { contains } from '../../../core/time/timeSpan'
import type { ExplainPoint } from '../../../explain/objectHistory'
import { currentStepOf, healthStepsOf } from '../../../explain/ownership'
import { denialWindowMs, type Episode, isStateless } from '../../../store/interfaces/problems'
import type { WorkloadStepRow } from '../../../store/interfaces/workloads'
import { historyFor } from '../../common/historyFor'
import { failedRunsUntil, seriesIdOf } from '../../workloads/seriesFailures'
import type { Look } from '../candidate'
import { hasSymptom } from '../hasSymptom'
import { fixOf } from './fixOf'

/** Dates the end of an episode from the history, whenever that end is noticed. */

const precisionMs = 250

export const lastsAt = ({ scope, cluster, point }: Look, episode: Episode): Promise<boolean> =>
  hasSymptom(historyFor(scope, cluster, point, episode.key ?? ''), episode)

export const endedUnseen = (episode: Episode, atMs: number): Episode => ({
  ...episode,
  toMs: Math.max(episode.fromMs, atMs),
  isEndUnseen: true,
})

/** The symptoms of Services and of what uses them are read from EndpointSlices. Without those, they only seem to end. */
export function isBlindSince({ scope, cluster, point }: Look, { type, point: known }: Episode): boolean {
  const { unreadable } = historyFor(scope, cluster, point, '')
  const isLost = ({ resource, since }: (typeof unreadable)[number]) =>
    /endpointslices|^\*\.discovery\./.test(resource) &&
    contains({ fromMs: known.atMs, toMs: point.atMs }, Date.parse(since))
  return ['service', 'route', 'webhook'].includes(type) && unreadable.some(isLost)
}

/** Returns the episode with its end if it was over before `next` began, and null if they are one. */
export async function endBefore(
  look: Look,
  episode: Episode,
  next: Episode,
  beforeMs: number,
): Promise<Episode | null> {
  if (episode.series === undefined) return (await lastsAt(look, episode)) ? null : ended(look, episode, beforeMs)
  const end = await endOfFailedRun(look, episode)
  return end !== null && !end.isEndUnseen && (end.toMs ?? Infinity) < next.fromMs ? end : null
}

/** Ends an episode whose symptom is gone at the point of the look. It probably still lasted at `beforeMs`. */
export async function ended(look: Look, episode: Episode, beforeMs: number): Promise<Episode> {
  const { scope, cluster } = look
  if (isStateless(episode)) {
    const fix = episode.type === 'client' ? await fixOf(historyFor(scope, cluster, look.point, ''), episode) : undefined
    const isRestored = fix?.isProven && fix.atMs < episode.point.atMs + denialWindowMs
    return {
      ...episode,
      toMs: Math.max(episode.fromMs, episode.point.atMs, isRestored ? fix.atMs : 0),
      ...(isRestored && { fix }),
    }
  }
  const failedRun = await endOfFailedRun(look, episode)
  if (failedRun !== null) return failedRun
  const end = await firstPointWithout(look, episode, beforeMs)
  const history = historyFor(scope, cluster, end, episode.key ?? '')
  const version = await history.at(episode.key ?? '', end.revision)
  const step = episode.type === 'workload' && version ? await currentStepOf(history, version, end.revision) : null
  const isInGap = cluster.gaps.some(
    ({ epoch, fromRevision, toRevision, keyPrefixes = [''] }) =>
      epoch === end.epoch &&
      fromRevision <= end.revision &&
      end.revision <= toRevision &&
      keyPrefixes.some((prefix) => episode.key?.startsWith(prefix)),
  )
  // A run that works again is Progressing. A paused or unreadable workload shows neither a failure nor its end.
  if (isInGap || history.isIncomplete || step?.health === 'Unknown' || step?.health === 'Suspended')
    return endedUnseen(episode, end.atMs)
  const fix = await fixOf(history, episode)
  const steps =
    step && version && episode.reason === 'PodsCrashing' ? await healthStepsOf(history, version, end.revision) : []
  const toMs =
    recoveredMs(steps, episode) ?? (step?.health === 'Healthy' ? Math.min(step.healthSinceMs, end.atMs) : end.atMs)
  return { ...episode, toMs: Math.max(episode.fromMs, toMs), ...(fix && { fix }) }
}

/** A workload whose Pods have crashed stays Degraded until they have run for a while. It has worked since they started. */
function recoveredMs(steps: readonly WorkloadStepRow[], { fromMs }: Episode): number | undefined {
  const lastShortfall = steps.findLastIndex(
    ({ status, desired, available }) => status !== 'Current' || (available ?? 0) < (desired ?? 0),
  )
  const atMs = lastShortfall < 0 ? undefined : steps[lastShortfall + 1]?.atMs
  return atMs !== undefined && atMs > fromMs ? atMs : undefined
}

async function firstPointWithout(look: Look, episode: Episode, beforeMs: number): Promise<ExplainPoint> {
  const { scope, cluster, point } = look
  let [knownMs, end] = [episode.point.atMs, point]
  while (end.atMs - knownMs > precisionMs) {
    const atMs = knownMs < beforeMs && beforeMs < end.atMs ? beforeMs : Math.round((knownMs + end.atMs) / 2)
    const revision = (await scope.reader.revisionAt(cluster, point.epoch, atMs)) ?? BigInt(episode.point.revision)
    const middle = { epoch: point.epoch, revision: revision < end.revision ? revision : end.revision, atMs }
    if (await lastsAt({ ...look, point: middle }, episode)) knownMs = atMs
    else end = middle
  }
  // Without a write in between, time alone has ended it.
  const writtenMs = (await scope.reader.timeOf(cluster, point.epoch, end.revision)) ?? 0
  return writtenMs > knownMs && writtenMs < end.atMs ? { ...end, atMs: writtenMs } : end
}

/** A series remembers a failure after its run is gone, until the same work succeeds. */
async function endOfFailedRun({ scope, cluster, point }: Look, episode: Episode): Promise<Episode | null> {
  if (episode.series === undefined) return null
  const failure = (await failedRunsUntil(scope.reader, cluster, point, episode.point.atMs))
    .filter(
      (one) =>
        seriesIdOf(one) === episode.series &&
        contains({ fromMs: episode.fromMs, toMs: episode.point.atMs }, one.seenMs),
    )
    .toSorted((a, b) => a.seenMs - b.seenMs)
    .at(-1)
  if (failure === undefined) return null
  const { repairedMs, namespaceDeletedMs, leftMs, endedMs } = failure
  const toMs = namespaceDeletedMs ?? repairedMs
  if (toMs !== null) return { ...episode, toMs: Math.max(episode.fromMs, toMs) }
  return endedUnseen(episode, Math.min(point.atMs, Math.max(leftMs ?? 0, endedMs + failureMemoryMs)))
}
