import { listText } from '../../core/text/listText'
import { shortenError } from '../../core/text/shortenError'
import { chained, hullOf, intersect, lengthOf, overlaps, type TimeSpan } from '../../core/time/timeSpan'
import { quorumSize } from '../../members/quorum'
import { memberFailure } from '../explainedInputs'
import { compareWithBaseline, type Detector, type Finder, logClue, type Step, stateClue } from '../finding'
import { refusing } from '../timeline/blindness'
import { type CrashedMajority, crashedMajorityOf } from '../timeline/crashedMajority'
import { forcersDuring } from '../timeline/forcedElections'
import { linesIn, textOf } from '../timeline/logLines'
import { bridgedMs, type MemberHistory } from '../timeline/memberHistory'
import { failedFirst, isPolled, lacksQuorum, quorumLossAt, unstartedAt, votersAt } from '../timeline/outages'
import type { Timeline } from '../timeline/timeline'
import { type Obstacle, obstaclesOf } from './obstacles'

/** An ordinary election ends well within this time. */
const minLossMs = 10_000

const recover = '`etcdscope recover`, which lists the options by what they lose.'

const silenceRivals = [
  'a firewall or another fault between etcdscope and the cluster',
  "Run `etcdctl endpoint health` on a member's host.",
] as const

export const quorumLost: Detector = {
  kind: 'quorum-lost',
  rivals: [
    'slow disks, or a fault between etcdscope and the cluster',
    "Run `etcdctl endpoint health` on a member's host.",
  ],
  slowsClients: 'indirectly',
  electionCause: null,
  explains: [memberFailure, { inputs: /^(quorum-lost|source-reachable|etcd_server_(has_leader|is_learner))$/ }],
  quietWhen: {},
  isClusterWide: true,
  effectOf: ['peer-tls', 'client-tls', 'membership-change', 'restore', 'never-formed'],
  detect: (timeline) =>
    quorumLossesOf(timeline).flatMap((span) => {
      const middleMs = clearestMs(timeline, span)
      const voters = votersAt(timeline, middleMs)
      // In a single-member cluster, the member's own failure is a better explanation than a lost quorum.
      if (voters.length < 2) return []
      const down = voters.filter((member) => timeline.stateAt(member, middleMs) === 'down')
      const leaderless = voters.filter((member) => timeline.stateAt(member, middleMs) === 'no-leader')
      const unknown = voters.filter((member) => timeline.stateAt(member, middleMs) === undefined)
      const absent = unstartedAt(timeline, middleMs)
      const size = voters.length + absent.length
      const needed = quorumSize(size)
      const isMajorityDown = down.length > 0 && voters.length - down.length < needed
      const hasRestarted = down.some((member) =>
        timeline.historyOf(member)?.outages.some((one) => one.end === 'restarted' && overlaps(one, span)),
      )
      const fsync = compareWithBaseline(timeline, 'fsync', { ...span, members: leaderless })
      const members = isMajorityDown ? down : [...down, ...leaderless].sort()
      const isCertain = quorumLossAt(timeline, middleMs) === 'lost'
      const [first, closed] = [failedFirst(timeline, middleMs), refusing(timeline, down, span)]
      // Either sign alone also fits a firewall, or a link that is lost during a repair.
      const signs = [
        ...(first.length > 0 ? [`${listText(first)} failed first, while others still responded.`] : []),
        ...(closed.length > 0 ? [`The advertised client port of ${listText(closed)} refused connections.`] : []),
      ]
      if (signs.length === 0 && down.length > 0 && down.every((member) => !isPolled(timeline, member)))
        signs.push('Their hosts, peers or logs show that they were down.')
      const obstacles = isMajorityDown ? obstaclesOf(timeline, down, span) : []
      const hasEnded = hasRestarted || obstacles.length > 0
      const isSilent = leaderless.length === 0 && !hasEnded
      const reasons = isSilent ? signs : obstacles.map(({ fact, quote }) => `${capitalized(fact)}. ${quote}`)
      return {
        ...span,
        members,
        opens: 'critical' as const,
        title: 'Quorum lost',
        summary: `${isMajorityDown ? `${listText(down)} did not respond` : `${listText(leaderless)} ${leaderless.length === 1 ? 'is' : 'are'} running but cannot elect a leader`}. A quorum needs ${needed} of ${size} voting members${absent.length > 0 ? `, and ${absent.length} of them ${absent.length === 1 ? 'was' : 'were'} never observed` : ''}.${reasons.map((one) => ` ${one}`).join('')}`,
        stepKind: isMajorityDown
          ? obstacles.map((one) => `${one.isDataFault ? 'data' : 'start'} ${one.members}`).join()
          : 'network',
        nextStep: isMajorityDown
          ? (stepAround(obstacles, down, voters.length - needed) ?? stepFor(timeline, down, span))
          : [
              'Check the peer network and the peer certificates between all members. Do not remove members.',
              peerErrorOf(timeline, leaderless, span),
            ],
        clues: [
          down.length > 0 && stateClue(isMajorityDown ? 0.45 : 0.05, `${listText(down)} did not respond.`),
          leaderless.length > 0 &&
            stateClue(isMajorityDown ? 0.54 : 0.8, `${listText(leaderless)} kept running without a leader.`),
          leaderless.length === 0 && hasEnded && stateClue(0.54, 'The processes had ended.'),
          isSilent &&
            (signs.length > 0
              ? stateClue(0.54, signs.join(' '))
              : stateClue(-0.01, 'No running member confirmed the loss. etcdscope itself may have been cut off.')),
          fsync.during >= 0.5 && fsync.clue(-0.25, 'Votes wait for the disk.'),
        ],
        ...(isSilent && signs.length > 0 && { rivals: silenceRivals }),
        ...(obstacles.length > 0 && { title: titleWith(obstacles) }),
        ...(unknown.length > 0 && !isMajorityDown && withUnknown(down, leaderless, unknown, isCertain)),
      }
    }),
}

/** Returns the loss that only the crashes show. One that the states show too has a length, and is `quorumLost`'s. */
export function crashLossesOf(timeline: Timeline): CrashedMajority[] {
  const loss = crashedMajorityOf(timeline)
  return loss === undefined || quorumLossesOf(timeline).some((one) => overlaps(one, loss, minLossMs)) ? [] : [loss]
}

export const quorumLostInCrashes: Finder = {
  ...quorumLost,
  detect: (timeline) =>
    crashLossesOf(timeline).map(({ crashes, voterCount, ...span }) => {
      const members = crashes.map(({ member }) => member).sort()
      const needed = quorumSize(voterCount)
      const obstacles = obstaclesOf(timeline, members, { ...span, fromMs: crashes[0]?.atMs ?? span.fromMs })
      const exited = `${listText(members)} exited with an error, and no later start was logged.`
      return {
        ...span,
        members,
        opens: 'critical',
        title: obstacles.length > 0 ? titleWith(obstacles) : 'Quorum lost',
        summary: `${exited} A quorum needs ${needed} of ${voterCount} voting members.${obstacles.map(({ fact }) => ` ${capitalized(fact)}.`).join('')}`,
        rivals: ['a quick restart whose log is missing', 'Look for later logs of these members.'],
        nextStep: stepAround(obstacles, members, voterCount - needed) ?? stepFor(timeline, members, span),
        clues: [{ weight: 0.99, source: 'log', text: exited }, ...crashes.map((line) => logClue(0, line))],
      }
    }),
}

const capitalized = (text: string) => text.replace(/^the /, 'The ')

const titleWith = ([first]: readonly Obstacle[]) => `Quorum lost: ${first?.fact}`

/** Returns the step if some members cannot simply be started. `spare` is how many voters the quorum can do without. */
function stepAround(obstacles: readonly Obstacle[], down: readonly string[], spare: number): Step | null {
  if (obstacles.length === 0) return null
  const unusable = obstacles.flatMap(({ members, isDataFault }) => (isDataFault ? members : []))
  if (unusable.length > spare)
    return [
      `Restarting ${listText(unusable)} does not help. Keep the data directories of all members as they are, and check that the volumes are mounted.`,
      `Then run ${recover}`,
    ]
  const failing = obstacles.flatMap(({ members, isDataFault }) => (isDataFault ? [] : members))
  const startable = down.filter((member) => !unusable.includes(member))
  return `${failing.length > 0 ? `Fix the logged error on ${listText(failing)}. ` : ''}Start ${listText(startable)}, and remove no member. If that fails, run ${recover}`
}

function peerErrorOf(timeline: Timeline, members: readonly string[], span: TimeSpan): string {
  const line = linesIn(timeline, span, 'peer-unhealthy').findLast(({ member }) => members.includes(member))
  return line === undefined ? '' : `${line.member} logged: ${shortenError(textOf(line))}. `
}

/** A member that has started serves no client until it has joined a quorum, so it only appears to be down. */
function stepFor(timeline: Timeline, down: readonly string[], { fromMs, toMs }: TimeSpan): Step {
  const waiting = down.filter((member) => {
    const where = { fromMs: 0, toMs, members: [member] }
    const last = linesIn(timeline, where, 'starting', 'ready', 'signal', 'fatal', 'panic').at(-1)
    return last?.kind === 'starting' && toMs - last.atMs >= 2 * minLossMs
  })
  const error = peerErrorOf(timeline, waiting, { fromMs, toMs })
  const stopped = down.filter((member) => !waiting.includes(member))
  // A peer that refuses the connection is not running, so the network is not at fault.
  if (error === '' || (stopped.length > 0 && error.includes('connection refused')))
    return `Start ${listText(error === '' ? down : stopped)} again, and remove no member. If that fails, run ${recover}`
  return [
    `${listText(waiting)} started, but could not join the others. ${error}Check DNS, the firewall and the peer certificates.${stopped.length > 0 ? ` Check that etcd runs on ${listText(stopped)}.` : ''} Do not remove members.`,
    `If a majority cannot be brought back, run ${recover}`,
  ]
}

/** Returns the middle of a loss, or a time at which more members were observed. A silence takes a while to judge. */
function clearestMs(timeline: Timeline, span: TimeSpan): number {
  const knownAt = (atMs: number) => timeline.members.filter((member) => timeline.stateAt(member, atMs)).length
  const timesMs = [0.5, 0.25, 0.75, 0.9].map((share) => span.fromMs + share * lengthOf(span))
  return timesMs.reduce((best, atMs) => (knownAt(atMs) > knownAt(best) ? atMs : best))
}

/** An unobserved member may be down or only cut off, so neither is claimed. */
const withUnknown = (down: string[], leaderless: string[], unknown: string[], isCertain: boolean) => ({
  members: [...down, ...unknown].sort(),
  summary: `${listText(leaderless)} had no leader${down.length > 0 ? `, and ${listText(down)} did not respond` : ''}. The state of ${listText(unknown)} is unknown.`,
  nextStep: [
    `Check that ${listText([...down, ...unknown].sort())} ${down.length + unknown.length > 1 ? 'are' : 'is'} running and reachable from ${listText(leaderless)}. Do not remove members.`,
    `If a majority cannot be brought back, run ${recover}`,
  ] as const,
  ...(!isCertain && {
    rivals: [
      `a network fault that cuts off only ${listText(leaderless)}`,
      "Run `etcdctl endpoint health` on another member's host.",
    ] as const,
  }),
})

export const quorumLossesOf = (timeline: Timeline): TimeSpan[] =>
  leaderlessPeriodsOf(timeline).filter((span) => forcersDuring(timeline, span).length === 0)

/** Returns the periods in which the cluster had no leader. By default, ordinary elections are left out. */
export function leaderlessPeriodsOf(timeline: Timeline, minMs = minLossMs): TimeSpan[] {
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
  // A short gap in observation does not end a loss.
  const gaps = parts.flatMap(({ toMs: fromMs }, index) => {
    const gap = { fromMs, toMs: parts[index + 1]?.fromMs ?? fromMs }
    const isLed = ({ states }: MemberHistory) =>
      states.some((one) => /^(leader|follower)$/.test(one.state) && lengthOf(intersect(one, gap)) > 0)
    return lengthOf(gap) > 0 && lengthOf(gap) <= bridgedMs && !timeline.histories.some(isLed) ? gap : []
  })
  return chained([...parts, ...gaps], 2_000)
    .map(hullOf)
    .filter((span) => lengthOf(span) >= minMs)
}
