import { hullOf } from '../../core/time/timeSpan'
import { formatDuration } from '../../format/units'
import { quorumSize } from '../../members/quorum'
import { type Finder, logClue, stateClue } from '../finding'
import { leaderlessSpans, votersAt } from '../timeline/outages'
import type { Timeline } from '../timeline/timeline'

/** Finds the time without a leader between the addition of a voter and its start, as when a second member joins. */

/** A leader steps down within two election timeouts after it has lost its quorum. */
const stepDownMs = 20_000

export const lateVoterStep = 'late voter'

/** Returns the first line in which another member reports a connection to this one. */
const firstContact = (timeline: Timeline, id: string, fromMs: number) =>
  timeline.logLines.find(({ kind, fields, atMs }) => kind === 'peer-active' && fields.peer === id && atMs >= fromMs)

export const lateVoter: Finder = {
  kind: 'membership-change',
  quietWhen: {},
  detect: (timeline) =>
    timeline.seatChanges.flatMap(({ id, atMs, from, to }) => {
      // `membershipChange` reports a voter that has never started, or that the member list showed as unstarted.
      const contact = from === null && to === 'voter' ? firstContact(timeline, id, atMs) : undefined
      if (contact === undefined || timeline.namesOf('unstarted', 'member').includes(id)) return []
      const name = timeline.nameOf(id) ?? id
      const others = votersAt(timeline, atMs - 1).filter((one) => one !== name)
      const running = others.filter((one) => timeline.stateAt(one, atMs) !== 'down')
      const needed = quorumSize(others.length + 1)
      const spans = running
        .flatMap((one) => leaderlessSpans(timeline, one))
        .filter(({ fromMs }) => fromMs >= atMs - 1_000 && fromMs <= Math.min(atMs + stepDownMs, contact.atMs))
      if (spans.length === 0 || running.length >= needed) return []
      return {
        ...hullOf(spans),
        members: [...running, name],
        opens: null,
        title: `No quorum until the added voter ${name} joined`,
        rivals: null,
        summary: `${name} was added as a voter, and joined ${formatDuration(contact.atMs - atMs)} later. A quorum then needed ${needed} of ${others.length + 1} voting members, so the others could not keep a leader without it.`,
        stepKind: lateVoterStep,
        nextStep:
          'Add members with `--learner`, and promote them once they run. A learner does not count towards the quorum.',
        clues: [stateClue(0.5, 'The running voters were too few for the new quorum.'), logClue(0.47, contact)],
      }
    }),
}
