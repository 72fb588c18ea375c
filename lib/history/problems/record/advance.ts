import { groupBy } from '../../../core/groupBy'
import { type Episode, isStateless } from '../../../store/interfaces/problems'
import type { Look } from '../candidate'
import { mayBeOrdinary } from '../ordinaryWork'
import type { FoundSymptoms } from '../problemFinder'
import { endBefore, ended, endedUnseen, isBlindSince, lastsAt } from './episodeEnd'
import { episodeOf } from './episodesOf'
import { joined, startsAnew, subjectOf } from './joinEpisodes'

export interface Advanced {
  /** What has become of each open episode, in the same order. */
  readonly continued: Episode[]
  readonly begun: Episode[]
}

/** Applies one search to the episodes that were open at the search before it, at `beforeMs`. */
export async function advance(
  look: Look,
  open: readonly Episode[],
  { findings, isTruncated, isUnfinished }: FoundSymptoms,
  beforeMs: number,
): Promise<Advanced> {
  const { point, cluster } = look
  const sightings = findings.map((finding) => ({ finding, episode: episodeOf(finding, findings) }))
  const unmatched = groupBy(sightings, ({ episode }) => subjectOf(episode))

  async function follow(episode: Episode): Promise<Episode> {
    // After a restore, the objects are those of another history.
    if (episode.epoch !== point.epoch)
      return endedUnseen(episode, cluster.epochs.find(({ epoch }) => epoch === episode.epoch)?.lastMs ?? beforeMs)
    const [sighting] = unmatched.get(subjectOf(episode)) ?? []
    if (sighting === undefined) {
      if (isStateless(episode)) return isUnfinished ? episode : ended(look, episode, beforeMs)
      if (!(await lastsAt(look, episode))) return isBlindSince(look, episode) ? episode : ended(look, episode, beforeMs)
      // Other symptoms stop being listed while they last, such as that of a Service which is no longer used.
      const mayLast = episode.type === 'workload' || isTruncated || isUnfinished
      return mayLast ? episode : endedUnseen(episode, point.atMs)
    }
    const seen = sighting.episode
    const end = seen.fromMs > episode.point.atMs && (await endBefore(look, episode, seen, beforeMs))
    if (end) return end
    if (!sighting.finding.waitsForPods && startsAnew(episode, seen))
      return { ...episode, toMs: Math.max(seen.fromMs, Math.min(beforeMs, episode.point.atMs)), isReplaced: true }
    unmatched.delete(subjectOf(episode))
    // While a repair starts new Pods, the explanation would blame that repair.
    return sighting.finding.waitsForPods ? episode : joined(episode, seen)
  }

  const continued: Episode[] = []
  for (const episode of open) {
    const next = await follow(episode)
    continued.push(next)
    // An end costs many reads, which do not yield to the alert rules of this thread.
    if (next.toMs !== null) await new Promise(setImmediate)
  }
  const begun = [...unmatched.values()].flatMap(([first]) =>
    first === undefined || mayBeOrdinary(first.finding, point.atMs) ? [] : first.episode,
  )
  return { continued, begun }
}
