import { lengthOf, widened } from '../../core/time/timeSpan'
import { formatCount, formatDuration } from '../../format/units'
import { compareWithBaseline, type Detector, metricClue } from '../finding'
import { episodesOf } from '../timeline/episodes'
import { always, below } from '../timeline/quietLimits'
import { stepMs } from '../timeline/sampleGrid'
import { highest, middle, sumOf, type Timeline } from '../timeline/timeline'

const minExpiriesPerS = 10
const minLeases = 200

/** Returns the leases per second that ended without a LeaseRevoke call. Older recordings lack the expiry counter. */
function expiryRate(timeline: Timeline, step: number): number {
  const all = (signal: 'expiredLeases' | 'endedLeases' | 'revokeCalls') =>
    timeline.members.map((member) => timeline.at(signal, member, step))
  if (!Number.isNaN(highest(all('expiredLeases'))))
    return Math.min(sumOf(all('expiredLeases')), highest(all('endedLeases')) || Number.POSITIVE_INFINITY)
  return middle(all('endedLeases')) - sumOf(all('revokeCalls'))
}

export function massExpiriesOf(timeline: Timeline) {
  const isExpiring = (step: number, sinceMs: number) => {
    const rate = expiryRate(timeline, step)
    return (
      rate >= minExpiriesPerS &&
      rate >= 5 * middle(timeline.members.map((member) => timeline.usual('endedLeases', member, sinceMs)))
    )
  }
  if (!timeline.reaches('expiredLeases', 1) && !timeline.reaches('endedLeases', 1)) return []
  return episodesOf(timeline, '', isExpiring).flatMap((episode) => {
    const span = widened(episode, stepMs)
    const revoked = sumOf(timeline.members.map((member) => timeline.total('revokeCalls', member, span)))
    const count = highest(timeline.members.map((member) => timeline.total('endedLeases', member, span))) - revoked
    const members = timeline.members.filter((member) => timeline.stateAt(member, episode.fromMs) === 'leader')
    return count >= minLeases ? { ...episode, members, count: Math.round(count), revoked } : []
  })
}

export const leaseExpiry: Detector = {
  kind: 'lease-expiry',
  rivals: null,
  slowsClients: 'often',
  electionCause: 'lease-expiry',
  explains: [],
  measuredBy: 'deletes',
  quietWhen: { expiredLeases: below(minExpiriesPerS), endedLeases: below(minExpiriesPerS), revokeCalls: always },
  isClusterWide: true,
  // These problems prevent clients from renewing their leases.
  effectOf: ['quorum-lost', 'member-isolated', 'link-cut', 'member-down', 'member-crash', 'client-tls'],
  detect: (timeline) =>
    massExpiriesOf(timeline).map(({ count, revoked, ...episode }) => {
      const keys = highest(
        timeline.members.map((member) => timeline.total('deletes', member, widened(episode, stepMs))),
      )
      const pending = compareWithBaseline(timeline, 'pendingProposals', episode)
      return {
        ...episode,
        excess: keys,
        opens: count >= 5 * minLeases ? 'warning' : 'info',
        title: 'Mass lease expiry',
        summary: `About ${formatCount(count)} leases expired within ${formatDuration(lengthOf(episode))}. etcd removed their keys, and no client deleted them.`,
        nextStep:
          'Find out why the owners stopped renewing these leases. If they are meant to expire, vary their TTLs.',
        clues: [
          metricClue(
            0.85,
            'expiredLeases',
            `About ${formatCount(count)} leases expired. Clients revoked ${revoked < 1 ? 'none' : formatCount(revoked)}.`,
          ),
          keys >= count / 2 &&
            metricClue(0.1, 'deletes', `About ${formatCount(keys)} keys were removed at the same time.`),
          pending.during >= 3 && pending.clue(0.02, 'Each expiry is a write that other requests wait for.'),
        ],
      }
    }),
}
