import { groupBy } from '../../../core/groupBy'
import { type Episode, isStateless } from '../../../store/interfaces/problems'
import type { Look } from '../candidate'
import { mayBeOrdinary } from '../ordinaryWork'
import type { FoundSymptoms } from '../problemFinder'
import { ended, endedUnseen, lastsAt } from './episodeEnd'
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
      if (isStateless(episode)) return isUnfinished ? episode : ended(look, episode)
      if (!(await lastsAt(look, episode))) return ended(look, episode)
      // Other symptoms stop being listed while they last, such as that of a Service which is no longer used.
      const mayLast = episode.type === 'workload' || isTruncated || isUnfinished
      return mayLast ? episode : endedUnseen(episode, point.atMs)
    }
    const seen = sighting.episode
    const isUnbroken = seen.fromMs <= episode.point.atMs || seen.series !== undefined || (await lastsAt(look, episode))
    if (!isUnbroken) return ended(look, episode)
    if (!sighting.finding.waitsForPods && startsAnew(episode, seen))
      return { ...episode, toMs: Math.max(seen.fromMs, Math.min(beforeMs, episode.point.atMs)) }
    unmatched.delete(subjectOf(episode))
    // While a repair starts new Pods, the explanation would blame that repair.
    return sighting.finding.waitsForPods ? episode : joined(episode, seen)
  }

  const continued: Episode[] = []
  for (const episode of open) continued.push(await follow(episode))
  const begun = [...unmatched.values()].flatMap(([first]) =>
    first === undefined || mayBeOrdinary(first.finding, point.atMs) ? [] : first.episode,
  )
  return { continued, begun }
}
