import { randomBytes } from 'node:crypto'
import { groupBy } from '../../../core/groupBy'
import { hourMs } from '../../../core/time/lengths'
import { chained, overlaps } from '../../../core/time/timeSpan'
import { idAt } from '../../../incidents/incidentIds'
import { type Episode, type ProblemRecord, spanOfEpisodes } from '../../../store/interfaces/problems'
import { joined, startsAnew, subjectOf } from './joinEpisodes'

/**
 * Divides episodes into incidents. The result does not depend on the order in which times were analyzed, and analyzing
 * a time again adds nothing.
 */

/** A cause that returns within this time continues its incident. */
export const recurrenceMs = hourMs
/** These bound the size of a record. The closest episodes of a symptom are joined, and further objects start an incident. */
const [maxPerSymptom, maxEpisodes] = [20, 1_000]

interface Member {
  readonly episode: Episode
  /** The incidents that it was a part of. */
  readonly ids: readonly string[]
}

const spanOf = ({ episode }: Member) => spanOfEpisodes([episode])
const byStart = (a: Member, b: Member) => a.episode.fromMs - b.episode.fromMs
const union = (a: Member, b: Member): Member => ({ episode: joined(a.episode, b.episode), ids: [...a.ids, ...b.ids] })

/** Returns the incidents for the episodes of `records` and the `added` ones, with those that were merged into others. */
export function regroup(records: readonly ProblemRecord[], added: readonly Episode[]): ProblemRecord[] {
  const all = [
    ...records.flatMap(({ id, episodes }) => episodes.map((episode) => ({ episode, ids: [id] }))),
    ...added.map((episode) => ({ episode, ids: [] })),
  ].sort(byStart)
  const distinct = [...groupBy(all, ({ episode }) => subjectOf(episode)).values()].flatMap(withoutRepeats)
  const incidents = [...groupBy(distinct, ({ episode }) => `${episode.epoch} ${episode.blame.group}`).values()]
    .flatMap((own) =>
      chained(
        own.map((member) => ({ ...spanOf(member), member })),
        recurrenceMs,
      ),
    )
    .map((chain) => chain.map(({ member }) => member))
    .map((own) => [...groupBy(own, ({ episode }) => subjectOf(episode)).values()].flatMap(withFewFlaps).sort(byStart))
    .flatMap((own) => [...groupBy([...own.entries()], ([at]) => Math.floor(at / maxEpisodes)).values()])
    .map((entries) => entries.map(([, member]) => member))
  const taken = new Set<string>()
  const successors = new Map<string, string>()
  // If an incident is divided, the part that began first keeps its link and its notes.
  const kept = incidents
    .sort(([a], [b]) => (a && b ? byStart(a, b) : 0))
    .map((members): ProblemRecord => {
      const episodes = members.map(({ episode }) => episode)
      const ids = members.flatMap(({ ids }) => ids).sort()
      const id = ids.find((one) => !taken.has(one)) ?? newId(spanOfEpisodes(episodes).fromMs)
      taken.add(id)
      for (const one of ids) successors.getOrInsert(one, id)
      return { id, episodes, mergedInto: null }
    })
  const merged = records
    .filter(({ id }) => !taken.has(id))
    .map((record) => ({ ...record, mergedInto: successors.get(record.id) ?? null }))
  const absorbedBy = (id: string) =>
    [...records.filter((one) => one.id === id), ...merged.filter(({ mergedInto }) => mergedInto === id)]
      .flatMap((one) => [one.id, ...(one.absorbed ?? [])])
      .filter((one) => one !== id)
  const withAbsorbed = (record: ProblemRecord, absorbed = absorbedBy(record.id)) =>
    absorbed.length === 0 ? record : { ...record, absorbed }
  return [...kept.map((record) => withAbsorbed(record)), ...merged]
}

/** Many incidents can begin in one second, and a number would show a limited viewer how many. */
const newId = (fromMs: number) => `${idAt(fromMs)}-${randomBytes(4).toString('hex')}`

/** Joins the episodes of one symptom that were seen by several searches. They must be sorted by their start. */
function withoutRepeats(members: readonly Member[]): Member[] {
  const distinct: Member[] = []
  for (const member of members) {
    const at = distinct.findLastIndex(
      (other) => overlaps(spanOf(other), spanOf(member)) && !startsAnew(other.episode, member.episode),
    )
    const same = distinct[at]
    if (same === undefined) distinct.push(member)
    else distinct[at] = union(same, member)
  }
  return distinct
}

function withFewFlaps(members: readonly Member[]): readonly Member[] {
  if (members.length <= maxPerSymptom) return members
  // A rule measures the age of an open episode, so that one keeps its start.
  const pauses = members
    .slice(1)
    .map(({ episode }, at) => (episode.toMs === null ? Infinity : episode.fromMs - (members[at]?.episode.toMs ?? 0)))
  const at = pauses.indexOf(Math.min(...pauses))
  return withFewFlaps(members.toSpliced(at, 2, members.slice(at, at + 2).reduce(union)))
}
