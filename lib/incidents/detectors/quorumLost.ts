import { chained, hullOf, lengthOf, overlaps, type TimeSpan } from '../../core/time/timeSpan'
import { formatDuration } from '../../format/units'
import { compareWithBaseline, type Detector, listText, stateClue } from '../finding'
import { lacksQuorum, unstartedAt, votersAt } from '../timeline/outages'
import type { Timeline } from '../timeline/timeline'

/** An ordinary election ends well within this time. */
const minLossMs = 10_000

export const quorumLost: Detector = {
  kind: 'quorum-lost',
  isClusterWide: true,
  effectOf: ['peer-tls', 'client-tls', 'membership-change'],
  detect: (timeline) =>
    quorumLossesOf(timeline).flatMap((span) => {
      const middleMs = (span.fromMs + span.toMs) / 2
      const voters = votersAt(timeline, middleMs)
      // In a single-member cluster, the member's own failure is a better explanation than a lost quorum.
      if (voters.length < 2) return []
      const down = voters.filter((member) => timeline.stateAt(member, middleMs) === 'down')
      const leaderless = voters.filter((member) => timeline.stateAt(member, middleMs) === 'no-leader')
      const size = voters.length + unstartedAt(timeline, middleMs).length
      const needed = Math.floor(size / 2) + 1
      const isMajorityDown = down.length > 0 && voters.length - down.length < needed
      const hasRestarted = down.some((member) =>
        timeline.historyOf(member)?.outages.some((one) => one.end === 'restarted' && overlaps(one, span)),
      )
      const fsync = compareWithBaseline(timeline, 'fsync', { ...span, members: leaderless })
      const members = isMajorityDown ? down : [...down, ...leaderless].sort()
      return {
        ...span,
        members,
        opens: 'critical' as const,
        isConfirmed: leaderless.length > 0 || hasRestarted,
        title: 'Quorum lost',
        summary: `${isMajorityDown ? `${listText(down)} did not respond` : `${listText(leaderless)} ${leaderless.length === 1 ? 'is' : 'are'} running but cannot elect a leader`}. A quorum needs ${needed} of ${size} voting members.`,
        nextStep: isMajorityDown
          ? `Start ${listText(down)} again. Restore from a snapshot only if the data of a majority is lost.`
          : 'Check the peer network and the peer certificates between all members. Do not remove members.',
        clues: [
          down.length > 0 && stateClue(isMajorityDown ? 0.45 : 0.05, `${listText(down)} did not respond.`),
          leaderless.length > 0 &&
            stateClue(
              isMajorityDown ? 0.54 : 0.8,
              `${listText(leaderless)} had no leader for ${formatDuration(lengthOf(span))}.`,
            ),
          leaderless.length === 0 &&
            (hasRestarted
              ? stateClue(0.54, 'The processes had ended.')
              : stateClue(-0.01, 'No running member confirmed the loss. etcdscope itself may have been cut off.')),
          fsync.during >= 0.5 && fsync.clue(-0.25, 'Votes wait for the disk.'),
        ],
      }
    }),
}

export function quorumLossesOf(timeline: Timeline): TimeSpan[] {
  // The quorum can be lost or regained only when a member's state changes.
  const edges = [
    ...new Set(timeline.histories.flatMap(({ states }) => states.flatMap((one) => [one.fromMs, one.toMs]))),
  ]
  const hasTrouble = timeline.histories.some(({ down, leaderless }) => down.length + leaderless.length > 0)
  const parts = (hasTrouble ? edges.sort((a, b) => a - b) : []).flatMap((toMs, index) => {
    const fromMs = edges[index - 1] ?? toMs
    const middleMs = (fromMs + toMs) / 2
    const hasLeader = timeline.members.some((member) => timeline.stateAt(member, middleMs) === 'leader')
    return !hasLeader && lacksQuorum(timeline, middleMs) ? [{ fromMs, toMs }] : []
  })
  return chained(parts, 2_000)
    .map(hullOf)
    .filter((span) => lengthOf(span) >= minLossMs)
}
