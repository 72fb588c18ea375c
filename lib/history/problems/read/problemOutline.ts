import { groupBy } from '../../../core/groupBy'
import { contains, overlaps, type TimeSpan } from '../../../core/time/timeSpan'
import { problemTitle } from '../../../format/problem'
import type { AcknowledgeableAlert } from '../../../store'
import { type Episode, isOpenEpisode, type ProblemRecord, spanOfEpisodes } from '../../../store/interfaces/problems'
import { blamedStep, subjectOf } from '../record/joinEpisodes'

/** What every screen says about a Kubernetes incident. It needs no read beyond the record. */

/** A symptom that others follow from has the longest chain of causes, so it comes first. */
const ranks: readonly Episode['type'][] = [
  ...(['webhook', 'drain', 'release', 'runaway', 'client', 'service', 'route'] as const),
  ...(['autoscaler', 'volume', 'deletion', 'workload', 'node', 'controller'] as const),
]
/** A title names what has failed, and not what suffers from that. */
const titleRanks: readonly Episode['type'][] = ['controller', 'node', 'webhook', 'runaway', 'workload']

const byRank = (a: Episode, b: Episode) =>
  ranks.indexOf(a.type) - ranks.indexOf(b.type) || (a.availableShare ?? 1) - (b.availableShare ?? 1)
const titleRank = ({ type }: Episode) => (titleRanks.includes(type) ? titleRanks.indexOf(type) : titleRanks.length)
const certaintyOf = ({ blame }: Episode) => (blame.causes.length > 0 ? 2 : Math.min(1, blame.suspects.length))

/** Returns the episodes of each symptom, oldest first. */
export const symptomsOf = (episodes: readonly Episode[]): Episode[][] =>
  [...groupBy(episodes, subjectOf).values()].sort(([a], [b]) => (a && b ? byRank(a, b) : 0))

/** Returns the episodes that last at a time, or the open ones. */
export const episodesAt = ({ episodes }: ProblemRecord, atMs?: number): Episode[] =>
  episodes
    .filter((one) => (atMs === undefined ? isOpenEpisode(one) : contains(spanOfEpisodes([one]), atMs)))
    .sort(byRank)

export function outlineOf({ id, episodes }: ProblemRecord) {
  const [first, ...others] = episodes
  if (first === undefined) throw new TypeError(`The incident ${id} has no episode.`)
  const best = (compare: (a: Episode, b: Episode) => number) =>
    others.reduce((kept, other) => (compare(other, kept) < 0 ? other : kept), first)
  const span = spanOfEpisodes(episodes)
  const isOpen = episodes.some(isOpenEpisode)
  /** Its blame is that of the incident. */
  const lead = best((a, b) => certaintyOf(b) - certaintyOf(a) || byRank(a, b))
  const subject = best((a, b) => titleRank(a) - titleRank(b) || byRank(a, b))
  const fixes = episodes.flatMap(({ fix }) => fix ?? []).sort((a, b) => a.atMs - b.atMs)
  const objects = new Set(episodes.map(({ series, kind, namespace, name }) => series ?? `${kind} ${namespace} ${name}`))
  // The repair of an earlier period did not end the incident.
  const lastStartMs = Math.max(...episodes.map(({ fromMs }) => fromMs))
  const lasting = fixes.filter(({ atMs }) => atMs >= lastStartMs)
  return {
    id,
    title: problemTitle(subject, objects.size - 1),
    severity: episodes.some(({ isOutage }) => isOutage) ? ('critical' as const) : ('warning' as const),
    fromMs: span.fromMs,
    toMs: isOpen ? null : span.toMs,
    isStartUnseen: episodes.some(({ fromMs, isStartUnseen }) => isStartUnseen && fromMs === span.fromMs),
    isEndUnseen: episodes.some(({ toMs, isEndUnseen }) => isEndUnseen && toMs === span.toMs),
    isReplaced: episodes.some(({ toMs, isReplaced }) => isReplaced && toMs === span.toMs),
    lead,
    cause: blamedStep(lead),
    isProven: lead.blame.causes.length > 0,
    fix: isOpen ? undefined : (lasting.findLast(({ isProven }) => isProven) ?? lasting.at(-1)),
  }
}

export type ProblemOutline = ReturnType<typeof outlineOf>

type AlertSubject = Pick<AcknowledgeableAlert, 'labels' | 'annotations'> & { readonly changeId?: string | undefined }

/** Returns the last episode during `span` of the object that an alert is about. This is how an alert belongs to an incident. */
export function episodeOfAlert({ episodes }: ProblemRecord, alert: AlertSubject, span: TimeSpan): Episode | undefined {
  if (alert.changeId !== undefined) return undefined
  const { object_kind: objectKind, kind = objectKind, namespace = null, name, resource, component } = alert.labels
  const isSubject = (episode: Episode) => {
    if (episode.type === 'controller') return episode.name === component
    const hasName = [name, alert.annotations.run].includes(episode.name) || episode.series?.endsWith(` ${name}`)
    const hasKind = episode.series !== undefined || episode.kind === kind
    const isOfType = kind === undefined ? episode.type === (resource === undefined ? 'node' : 'deletion') : hasKind
    return hasName && isOfType && episode.namespace === namespace
  }
  return episodes.findLast((one) => isSubject(one) && overlaps(spanOfEpisodes([one]), span))
}
