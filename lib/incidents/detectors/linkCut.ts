import { listText } from '../../core/text/listText'
import { formatDuration } from '../../format/units'
import { lostLeader } from '../explainedInputs'
import { type Detector, logClue, metricClue, type Suspicion, stateClue } from '../finding'
import { episodesOf, sustainedMs } from '../timeline/episodes'
import { type IsQuiet, neverPauses } from '../timeline/quietLimits'
import { raftTrafficBytes } from '../timeline/sampleGrid'
import type { Timeline } from '../timeline/timeline'
import { exclusionsOf, networkErrorOf } from './memberIsolated'

const keepsItsRole: IsQuiet = (rate) =>
  neverPauses(rate) && (rate.min >= raftTrafficBytes || rate.max < raftTrafficBytes)

export const linkCut: Detector = {
  kind: 'link-cut',
  rivals: [
    'a rejected peer certificate or a wrong peer URL',
    "The connection errors in the members' logs tell them apart.",
  ],
  slowsClients: 'indirectly',
  electionCause: 'partition',
  explains: [lostLeader],
  quietWhen: { peerBytes: keepsItsRole, peerBytesOut: keepsItsRole },
  effectOf: ['peer-tls', 'cpu-starvation', 'member-isolated', 'member-rejoin', 'quorum-lost', 'fd-exhaustion'],
  detect: (timeline) =>
    [...cutsFromLeader(timeline), ...oneWayCuts(timeline), ...cutsBetweenFollowers(timeline)].map((cut) => {
      const line = networkErrorOf(timeline, cut, cut.members)
      return { ...cut, clues: [...cut.clues, logClue(0.02, line)] }
    }),
}

const textsOf = (a: string, b: string) => ({
  members: [a, b].sort(),
  title: `Link between ${listText([a, b].sort())} is cut`,
  nextStep: `Check the firewall and routes between ${a} and ${b} on the peer port, in both directions. Restarting a member does not repair the link.`,
})

/** A wrong address or a rejected certificate also fails in only one direction. */
const oneWay = (from: string, to: string) => ({
  suspectedTitle: `${from} possibly cannot reach ${to}`,
  nextStep: `Compare the peer URL of ${to} with \`etcdctl member list\`. Then check the firewall and routes from ${from} to the peer port of ${to}.`,
})

function cutsFromLeader(timeline: Timeline): Suspicion[] {
  return exclusionsOf(timeline)
    .filter(({ receivers, leader }) => receivers.length > 0 && !receivers.includes(leader))
    .map(({ member, leader, receivers, fromMs, toMs, opens }) => ({
      fromMs,
      toMs,
      opens,
      ...textsOf(member, leader),
      summary: `${member} cannot reach the leader ${leader}, but still reaches ${listText(receivers)}. ${member} fails writes and linearizable reads, and serves stale watches. The quorum holds.`,
      clues: [
        stateClue(0.6, `${member} had no leader for ${formatDuration(toMs - fromMs)} while ${leader} was the leader.`),
        metricClue(
          0.3,
          'peerBytes',
          `${leader} received no Raft messages from ${member}, but ${listText(receivers)} did.`,
        ),
      ],
    }))
}

/** Finds followers whose messages do not reach the leader. They still hear the leader, so they notice nothing. */
function oneWayCuts(timeline: Timeline): Suspicion[] {
  return timeline.members.flatMap((member) =>
    timeline.othersThan(member).flatMap((leader) => {
      const isUnheard = (step: number) =>
        timeline.at('peerBytes', leader, step, member) === 0 &&
        (timeline.at('peerBytesOut', member, step, leader) >= raftTrafficBytes ||
          timeline.at('sendFailures', member, step, leader) > 0) &&
        timeline.stateAt(member, timeline.timeOf(step)) === 'follower' &&
        timeline.leaderAt(timeline.timeOf(step)) === leader
      return episodesOf(timeline, member, isUnheard, 0)
        .filter(({ activeMs }) => activeMs >= sustainedMs)
        .map(({ fromMs, toMs }) => ({
          fromMs,
          toMs,
          opens: 'warning' as const,
          ...textsOf(member, leader),
          ...oneWay(member, leader),
          summary: `${member} hears the leader ${leader}, but its own messages do not arrive. It fails writes and linearizable reads.`,
          clues: [
            metricClue(0.85, 'peerBytes', `${member} sent Raft messages to ${leader}, which received none of them.`),
          ],
        }))
    }),
  )
}

/** Finds cut links between followers from the `activePeers` gauge, because followers exchange no Raft messages. */
function cutsBetweenFollowers(timeline: Timeline): Suspicion[] {
  const pairs = timeline.members.flatMap((a) => timeline.members.flatMap((b) => (a < b ? [[a, b] as const] : [])))
  return pairs.flatMap(([a, b]) => {
    const follows = (member: string, step: number) =>
      /^(leader|follower)$/.test(timeline.stateAt(member, timeline.timeOf(step)) ?? '') &&
      !timeline.isRestarting(member, step)
    const isCut = (step: number) =>
      (timeline.at('activePeers', a, step, b) === 0 || timeline.at('activePeers', b, step, a) === 0) &&
      follows(a, step) &&
      follows(b, step)
    return episodesOf(timeline, a, isCut)
      .filter(({ activeMs }) => activeMs >= sustainedMs)
      .map(({ fromMs, toMs }) => {
        const isActive = (from: string, to: string) => timeline.mean('activePeers', from, { fromMs, toMs }, to) > 0.5
        const [from, to] = isActive(a, b) ? [b, a] : [a, b]
        const isOneWay = isActive(to, from)
        const fact = isOneWay
          ? `${from} has no connection to ${to}, but ${to} has one to ${from}.`
          : `${a} and ${b} have no connection to each other.`
        return {
          fromMs,
          toMs,
          opens: 'warning' as const,
          ...textsOf(a, b),
          ...(isOneWay && oneWay(from, to)),
          summary: `${fact} The cluster still has a leader, but it may lose its quorum if another member fails.`,
          clues: [metricClue(0.8, 'activePeers', `${fact} Both were running.`)],
        }
      })
  })
}
