import { lengthOf, type TimeSpan } from '../../core/time/timeSpan'
import { type Episode, episodesOf } from './episodes'
import { linesIn, type TimelineLogLine } from './logLines'
import type { Timeline } from './timeline'

/** Finds members that were added and have never started. The member list shows that, and so do the peers' logs. */

/** The peers log their first failure to reach a new member within this time. Until then, it is assumed to be up. */
const firstProbeMs = 15_000

/** Returns the logged additions of members that have not been seen running. */
export function silentAdditions(timeline: Timeline) {
  return timeline.seatChanges.filter(({ id, from }) => {
    if (from !== null) return false
    const states = timeline.histories.flatMap((one) => one.states).filter(({ memberId }) => memberId === id)
    const wasUp = states.some((one) => one.state !== 'down' && (one.term !== null || lengthOf(one) > firstProbeMs))
    const wasHeard = timeline.logLines.some(
      ({ kind, fields }) => fields.memberId === id || (kind === 'peer-active' && fields.peer === id),
    )
    return states.some(({ state }) => state === 'down') && !wasUp && !wasHeard
  })
}

export function unstartedOf(timeline: Timeline, seat: 'voter' | 'learner'): (Episode & { readonly id: string })[] {
  const ids = timeline.namesOf('unstarted', 'member')
  const listed = ids.flatMap((id) =>
    episodesOf(timeline, id, (step) => {
      const voting = timeline.at('unstarted', id, step)
      return seat === 'voter' ? voting > 0 : voting === 0
    }).map((episode) => ({ ...episode, id })),
  )
  const logged = silentAdditions(timeline)
    .filter(({ id, to }) => to === seat && !ids.includes(id))
    .flatMap(({ id, atMs }) => {
      const name = timeline.nameOf(id) ?? id
      const absences = timeline.historyOf(name)?.down.filter(({ toMs }) => toMs > atMs) ?? []
      return absences.map((span) => ({ ...span, id, members: [name], activeMs: lengthOf(span) }))
    })
  return [...listed, ...logged]
}

/** Returns the fatal lines of processes that are no member yet. A member that has never joined has no outage. */
export function failedJoinsOf(timeline: Timeline, { fromMs, toMs }: TimeSpan): TimelineLogLine[] {
  const unstarted = [...timeline.namesOf('unstarted', 'member'), ...silentAdditions(timeline).map(({ id }) => id)]
  const lines = linesIn(timeline, { fromMs, toMs }, 'starting', 'member-removed', 'fatal', 'panic')
  return lines.filter(({ kind, member, atMs }, index) => {
    if (kind !== 'fatal' && kind !== 'panic') return false
    const isMember = timeline.stateAt(member, atMs) && !unstarted.includes(timeline.idsAt([member], atMs)[0] ?? '')
    // The process of a removed member also exits at every start.
    const before = lines.slice(0, index).findLast((one) => one.member === member && !/^(fatal|panic)$/.test(one.kind))
    return !isMember && before?.kind !== 'member-removed'
  })
}
