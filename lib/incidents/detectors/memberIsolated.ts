import { listText } from '../../core/text/listText'
import { lengthOf, type TimeSpan, widened } from '../../core/time/timeSpan'
import { formatDuration } from '../../format/units'
import { isOwnMismatch } from '../../members/readLine'
import { without } from '../../members/stateSpans'
import { appliedLag, lostLeader, memberFailure } from '../explainedInputs'
import { compareWithBaseline, type Detector, logClue, metricClue, type SharedFault, stateClue } from '../finding'
import { sustainedMs } from '../timeline/episodes'
import { linesIn, textOf } from '../timeline/logLines'
import { leaderlessSpans, receivingPeers } from '../timeline/outages'
import { raftTrafficBytes, stepMs } from '../timeline/sampleGrid'
import { middle, type Timeline } from '../timeline/timeline'
import { leaderlessPeriodsOf } from './quorumLost'

const minLeaderlessMs = 8_000

/** Returns the periods in which a running member had no leader while the others had one. */
export function exclusionsOf(timeline: Timeline) {
  return timeline.members.flatMap((member) =>
    without(leaderlessSpans(timeline, member), leaderlessPeriodsOf(timeline)).flatMap((span) => {
      const middleMs = (span.fromMs + span.toMs) / 2
      const leader = timeline.leaderAt(middleMs)
      if (leader === undefined || lengthOf(span) < minLeaderlessMs) return []
      const isMeasured = !Number.isNaN(timeline.mean('peerBytes', leader, span))
      // A member that has just started may still be loading its data.
      const opens =
        lengthOf(span) >= (timeline.wasAbsent(member, span) ? 2 : 1) * sustainedMs ? ('warning' as const) : null
      return { ...span, member, leader, isMeasured, opens, receivers: receivingPeers(timeline, member, span) }
    }),
  )
}

const networkError = /timeout|refused|reset by peer|no route|unreachable|no such host/

/** Returns a line that blames the network for a failed connection. With two members, it must be about their link. */
export function networkErrorOf(timeline: Timeline, span: TimeSpan, ends: readonly string[]) {
  return linesIn(timeline, span, 'peer-unhealthy', 'peer-inactive').findLast(
    (line) =>
      networkError.test(textOf(line)) &&
      ends.every((end) => line.member === end || line.fields.peer === timeline.historyOf(end)?.memberId),
  )
}

const sharedIsolation: SharedFault = {
  fault: 'no leader',
  describe: (names) => ({
    title: `${names} are cut off from the majority`,
    suspectedTitle: `${names} have no leader, possibly because of their peer network`,
    summary: `${names} are running but have no leader. They fail writes and linearizable reads, and serve stale watches. The others keep the quorum.`,
    nextStep: `Check the firewall, routes, DNS and peer certificates between ${names} and the peer port of the other members.`,
  }),
}

export const memberIsolated: Detector = {
  kind: 'member-isolated',
  rivals: [
    'a rejected peer certificate or a wrong peer URL',
    "The connection errors in the members' logs tell them apart.",
  ],
  slowsClients: 'indirectly',
  electionCause: 'partition',
  explains: [memberFailure, lostLeader, appliedLag],
  quietWhen: {},
  effectOf: [
    'peer-tls',
    'cpu-starvation',
    'defragmentation',
    'failed-start',
    'fd-exhaustion',
    'restart-loop',
    'member-rejoin',
    'cluster-mismatch',
  ],
  detect: (timeline) =>
    exclusionsOf(timeline)
      .filter(({ receivers, leader }) => receivers.length === 0 || receivers.includes(leader))
      .map(({ member, leader, receivers, isMeasured, ...exclusion }) => {
        const where = { ...exclusion, members: [member] }
        const fsync = compareWithBaseline(timeline, 'fsync', where)
        const received = middle(timeline.within('peerBytes', member, widened(exclusion, -stepMs), leader))
        const mismatch = linesIn(timeline, exclusion, 'cluster-mismatch').find(
          (one) =>
            isOwnMismatch(one) && (one.member === member || one.fields.peer === timeline.historyOf(member)?.memberId),
        )
        const line = mismatch ?? networkErrorOf(timeline, exclusion, [member])
        const isCutOff = line !== undefined && isMeasured && (receivers.length === 0 || mismatch !== undefined)
        return {
          ...where,
          suspectedTitle: isCutOff ? undefined : `${member} has no leader, possibly because of its peer network`,
          title: `${member} is cut off from its peers`,
          summary: `${member} is running but ${receivers.length === 0 ? 'cannot reach' : 'receives nothing from'} the other members. It fails writes and linearizable reads, and serves stale watches. The others keep the quorum.`,
          stepKind: mismatch ? 'other cluster' : undefined,
          nextStep: mismatch
            ? [
                `${member} belongs to another cluster. Check that it uses the right data directory and peer URLs.`,
                `Only if its own data is gone, run \`etcdscope recover\` for the steps to replace it.`,
              ]
            : `Check the firewall, routes, DNS and peer certificates between ${member} and the peer port of the other members.`,
          ...(mismatch && { rivals: null }),
          shared: mismatch ? undefined : sharedIsolation,
          clues: [
            stateClue(
              0.7,
              `${member} had no leader for ${formatDuration(lengthOf(exclusion))} while ${leader} was the leader.`,
            ),
            isMeasured &&
              metricClue(
                0.2,
                'peerBytes',
                receivers.length === 0
                  ? `No member received Raft messages from ${member}.`
                  : `${listText(receivers)} received Raft messages from ${member}, so only one direction is blocked.`,
              ),
            logClue(0.05, line ?? linesIn(timeline, where, 'peer-unhealthy')[0]),
            received >= raftTrafficBytes &&
              metricClue(
                -0.5,
                'peerBytes',
                `${member} still received messages from ${leader}, but did not process them.`,
              ),
            fsync.during >= 0.5 && fsync.clue(-0.5, 'A member that waits for its disk also loses its leader.'),
          ],
        }
      }),
}
