import { chained, hullOf, lengthOf, overlaps, type TimeSpan } from '../../core/time/timeSpan'
import { formatCount, formatDuration } from '../../format/units'
import { without } from '../../members/stateSpans'
import { appliedLag, lostLeader, memberFailure } from '../explainedInputs'
import { type Detector, logClue, type Suspicion, stateClue } from '../finding'
import { forcersDuring, forcersOf, type Return, voterHistoriesAt } from '../timeline/forcedElections'
import { linesIn } from '../timeline/logLines'
import { leaderlessSpans } from '../timeline/outages'
import type { Timeline } from '../timeline/timeline'
import { exclusionsOf } from './memberIsolated'
import { leaderlessPeriodsOf, quorumLossesOf } from './quorumLost'

/** Elections that are further apart are no repetition. It is less than the time that an analysis looks back. */
const maxIntervalMs = 6 * 60_000
const minOverdueMs = 60_000

/** The span begins when the member lost its leader. */
type Forced = Return & TimeSpan

const enablePreVote =
  'Enable `--pre-vote` on all members, one at a time, so that a returning member forces no election.'
const repairStep = (member: string) =>
  `Repair the link between ${member} and the peer port of the other members. ${enablePreVote}`

export const memberRejoin: Detector = {
  kind: 'member-rejoin',
  rivals: [
    'a fault of the leader at the same time',
    "The old leader's log names the member that sent it a higher term.",
  ],
  slowsClients: 'indirectly',
  electionCause: null,
  explains: [memberFailure, lostLeader, appliedLag],
  quietWhen: {},
  isRecurrent: true,
  isPreventive: true,
  effectOf: ['peer-tls', 'cpu-starvation', 'slow-disk', 'defragmentation', 'fd-exhaustion', 'restart-loop'],
  detect(timeline) {
    const all = forcedElectionsOf(timeline)
    if (all.length === 0) return []
    const losses = quorumLossesOf(timeline)
    const forced = all.filter((one) => !losses.some((loss) => overlaps(loss, one)))
    return timeline.members.flatMap((member) => {
      const own = forced.filter((one) => one.member === member)
      // Restarts are often maintenance, and too many of them are a restart loop.
      const chains = [
        ...own.filter(({ cut }) => cut === undefined).map((one) => [one]),
        ...chained(
          own.filter(({ cut }) => cut !== undefined),
          maxIntervalMs,
        ),
      ]
      return chains.flatMap((chain) =>
        chain.length > 1 ? repeated(timeline, member, chain, losses) : chain.map((one) => single(timeline, one)),
      )
    })
  },
}

function forcedElectionsOf(timeline: Timeline): Forced[] {
  const spanned = (election: TimeSpan) => (one: Return) => ({
    ...one,
    fromMs: (one.cut ?? election).fromMs,
    toMs: election.toMs,
  })
  const ended = timeline.leaderChanges.flatMap((change) => {
    const election = { fromMs: change.atMs - change.leaderlessMs, toMs: change.atMs }
    return forcersOf(change, voterHistoriesAt(timeline, election.fromMs)).map(spanned(election))
  })
  const last = leaderlessPeriodsOf(timeline, 0).at(-1)
  const isRunning =
    last !== undefined &&
    last.toMs >= timeline.span.toMs - timeline.intervalMs &&
    timeline.leaderChanges.every(({ atMs }) => atMs < last.fromMs)
  return isRunning ? [...ended, ...forcersDuring(timeline, last).map(spanned(last))] : ended
}

/** One election is a consequence of the member's absence. It ranks below the cause of that, and pages no more than it. */
function single(timeline: Timeline, { member, cut, fromMs, toMs }: Forced): Suspicion {
  const span = { fromMs, toMs }
  const fact = `${member} ${cut ? 'lost contact with the leader' : 'restarted'}, and an election began when it returned.`
  return {
    ...span,
    members: [member],
    opens:
      exclusionsOf(timeline).find((one) => one.member === member && one.opens && overlaps(one, span))?.opens ?? null,
    title: `${member} forced an election`,
    summary: `${fact} Without pre-vote, a returning member deposes the leader.`,
    nextStep: cut ? repairStep(member) : enablePreVote,
    clues: [stateClue(0.55, fact), logClue(0, higherTermFrom(timeline, member, span))],
  }
}

function repeated(
  timeline: Timeline,
  member: string,
  chain: readonly Forced[],
  losses: readonly TimeSpan[],
): Suspicion[] {
  const span = hullOf(chain)
  const intervalMs = (span.toMs - (chain[0]?.toMs ?? 0)) / (chain.length - 1)
  const holdMs = 1.5 * intervalMs
  // The next cut is the same fault before it has ended in an election, unless it lasts far longer than the others.
  const overdueMs = Math.max(minOverdueMs, 2 * Math.max(...chain.map(lengthOf)))
  const cuts = without(leaderlessSpans(timeline, member), losses).filter(
    (one) => one.fromMs >= span.toMs && one.fromMs <= span.toMs + holdMs && lengthOf(one) < overdueMs,
  )
  const every = formatDuration(Math.round(intervalMs / 1000) * 1000)
  const fact = `${member} lost contact with the leader ${formatCount(chain.length)} times, about every ${every}, and an election began each time it returned.`
  // It does not explain a lost quorum, which has to rank first.
  return without([hullOf([span, ...cuts])], losses).map((part) => ({
    ...part,
    members: [member],
    opens: 'warning',
    holdMs,
    title: `${member} keeps losing its peers and forcing elections`,
    summary: `${fact} Without pre-vote, a returning member deposes the leader, and all writes pause until the election ends.`,
    nextStep: repairStep(member),
    clues: [
      stateClue(0.8, `${fact} Pre-vote prevents these elections.`),
      logClue(0, higherTermFrom(timeline, member, span)),
    ],
  }))
}

const higherTermFrom = (timeline: Timeline, member: string, span: TimeSpan) =>
  linesIn(timeline, span, 'higher-term').find(({ fields }) => timeline.nameOf(fields.peer ?? '') === member)
