import type { CauseKind } from '../../contract'
import { isPresumed } from '../../contract/clusters/leaderTransition'
import { listText } from '../../core/text/listText'
import type { TimeSpan } from '../../core/time/timeSpan'
import { formatCount, formatDuration } from '../../format/units'
import { quorumLoss, quorumSize } from '../../members/quorum'
import { lateVoterStep } from '../detectors/lateVoter'
import { convincingScore, type DetectorFinding } from '../finding'
import { forcersOf, pollSlackMs } from '../timeline/forcedElections'
import { type Election, leaderOf, rollingRestartWindowMs, type Voter } from './election'

/**
 * A rule that infers the cause of a leader change from member events, such as a crash. `find` returns null without
 * evidence. The texts use durations instead of clock times, because the server does not know the user's time zone.
 */
interface EventRule {
  readonly kind: string
  /** If true, the rule applies only to planned leader changes. If false, it applies only to the others. */
  readonly planned: boolean
  /** Returns what would tell this cause from its alternatives. */
  readonly check: (election: Election) => string
  readonly find: (election: Election) => { readonly score: number; readonly evidence: string } | null
}

/** Members that start within this time of each other were started together. */
const togetherMs = 5_000
/** The tolerance for process start times, which come from the member's clock instead of etcdscope's. */
const clockSlackMs = 2_000

const readLog = (election: Election) =>
  `The log of ${nameOf(election)} shows whether it was stopped, crashed, paused, waited for its disk or lost its network.`

const readHandover = (election: Election) =>
  `The log of ${nameOf(election)} shows whether it received a signal, and whether it transferred its leadership.`

export const eventRules: readonly EventRule[] = [
  {
    kind: 'rolling-restart',
    check: () => 'Check whether a rollout or an upgrade was in progress.',
    planned: true,
    find: (election) => {
      const { change, members } = election
      if (change.transition !== 'shutdown' || restartOf(election) === null) return null
      const restarts = restartsNear(election)
      const tookMs = (restarts.at(-1)?.atMs ?? 0) - (restarts[0]?.atMs ?? 0)
      const isOnceEach = members.every((one) => restarts.filter(({ name }) => name === one.name).length === 1)
      if (!isOnceEach || tookMs < togetherMs) return null
      const names = listText(restarts.map(({ name }) => name))
      return { score: 0.98, evidence: `${names} restarted one after another within ${durationText(tookMs)}` }
    },
  },
  {
    kind: 'graceful-stop',
    check: readHandover,
    planned: true,
    find: (election) => {
      const { transition, toName } = election.change
      if (transition !== 'shutdown') return null
      const evidence = `${nameOf(election)} transferred leadership to ${toName} while shutting down${restartText(election)}`
      return { score: 0.97, evidence }
    },
  },
  {
    kind: 'planned-move',
    check: readHandover,
    planned: true,
    find: (election) => {
      const { transition, toName } = election.change
      if (transition === 'shutdown') return null
      if (isPresumed(election.change) && !election.transfer) {
        const evidence = `${nameOf(election)} counted a MoveLeader call, so it possibly transferred leadership to ${toName}`
        return { score: 0.9, evidence }
      }
      return {
        score: 1,
        evidence: `${nameOf(election)} transferred leadership to ${toName}${transition === 'transfer' ? ' and became a follower' : ''}`,
      }
    },
  },
  {
    kind: 'planned-move',
    check: readHandover,
    planned: false,
    find: (election) => {
      if (election.change.transition === 'possible-transfer') {
        const evidence = `${nameOf(election)} counted a MoveLeader call, but also seemed to fail. The call may have named ${nameOf(election)} itself`
        return { score: 0.5, evidence }
      }
      const evidence = `etcd's log shows that ${nameOf(election)} transferred leadership to ${election.change.toName}`
      // Earlier releases did not mark a change from metrics as planned, even if the log showed a handover.
      return election.transfer && election.change.term === 0n ? { score: 1, evidence } : null
    },
  },
  {
    kind: 'quorum-lost',
    check: () => "The members' logs show whether they were down, or only unreachable for etcdscope.",
    planned: false,
    find: ({ members, lastLedMs, change, findings }) => {
      const times = [lastLedMs, ...members.flatMap(({ down }) => down.map(({ fromMs }) => fromMs))]
      const downAt = (ms: number) =>
        members.filter((one) => one.down.some((span) => span.fromMs <= ms && ms < span.toMs))
      const down = times
        .filter((ms) => ms >= lastLedMs && ms < change.atMs)
        .map(downAt)
        .find((some) => quorumLoss(members.map((one) => (some.includes(one) ? 'down' : undefined))) === 'lost')
      // In a single-member cluster, the member's own failure is a better explanation than a lost quorum.
      if (members.length === 1) return null
      const found = findings.find(({ kind, fromMs }) => kind === 'quorum-lost' && fromMs < change.atMs)
      if (down === undefined) return found ? { score: 0.94, evidence: found.summary.replace(/\.$/, '') } : null
      const names = listText(down.map(({ name }) => name))
      const needed = quorumSize(members.length)
      return {
        score: 0.99,
        evidence: `${names} did not respond. A quorum needs ${needed} of ${members.length} voting members`,
      }
    },
  },
  {
    kind: 'member-removed',
    check: readLog,
    planned: false,
    find: (election) => {
      if (!leaderOf(election)?.wasRemoved || election.change.transition === 'unobserved') return null
      // A removed leader exits as abruptly as one that crashes, so only its log can show that a crash came first.
      const score = isFoundInLog(election, 'member-crash') ? 0.9 : 0.98
      return { score, evidence: `${nameOf(election)} was removed from the cluster at the time of the change` }
    },
  },
  {
    kind: 'voter-added',
    check: () => "The old leader's log shows whether it stepped down because its quorum was not active.",
    planned: false,
    find: ({ findings, change }) => {
      const found = findings.find(({ stepKind, fromMs }) => stepKind === lateVoterStep && fromMs < change.atMs)
      return found ? { score: 0.99, evidence: found.summary.replace(/\.$/, '') } : null
    },
  },
  {
    kind: 'crash',
    check: readLog,
    planned: false,
    find: (election) => {
      if (!hasCrashed(election) || isFoundInLog(election, 'membership-change')) return null
      const evidence = `${nameOf(election)} dropped its connections without transferring leadership${restartText(election)}`
      return { score: 0.97, evidence }
    },
  },
  {
    kind: 'shutdown-without-handover',
    check: (election) => `The log of ${nameOf(election)} shows whether the signal came before the election.`,
    planned: false,
    find: (election) => {
      if (election.change.transition !== 'stopped') return null
      const evidence = `${nameOf(election)} began a graceful shutdown but did not transfer leadership${restartText(election)}`
      return { score: 0.97, evidence }
    },
  },
  {
    kind: 'member-restart',
    check: readLog,
    planned: false,
    find: (election) => {
      const { transition } = election.change
      if (restartOf(election) === null || transition === 'crash' || transition === 'stopped') return null
      return { score: 0.96, evidence: `The etcd process on ${nameOf(election)} ended${restartText(election)}` }
    },
  },
  {
    kind: 'freeze',
    check: readLog,
    planned: false,
    find: (election) => {
      if (
        !wasUnresponsive(election) ||
        !hasSameProcess(election) ||
        isFound(election, 'defragmentation') ||
        isFoundInLog(election, 'member-isolated')
      )
        return null
      const evidence = `${nameOf(election)} stopped responding and returned without a restart. ${isFound(election, 'cpu-starvation', ({ suspectedTitle }) => !suspectedTitle) ? 'Its process was paused or short of CPU' : 'Its process or host was paused, overloaded or disconnected'}`
      return { score: 0.95, evidence }
    },
  },
  {
    kind: 'member-down',
    check: readLog,
    planned: false,
    find: (election) => {
      if (
        !wasUnresponsive(election) ||
        hasCrashed(election) ||
        hasSameProcess(election) ||
        restartOf(election) !== null
      )
        return null
      const backMs = leaderOf(election)?.respondedMs ?? null
      // This text is stored, so it must stay true if the member returns later or unobserved.
      const outcome = backMs === null ? '' : `. It was next seen ${offsetText(backMs, election)}`
      return { score: 0.9, evidence: `${nameOf(election)} stopped responding${outcome}` }
    },
  },
  {
    kind: 'partition',
    check: readLog,
    planned: false,
    find: (election) => {
      const { change } = election
      if (wasUnresponsive(election) && isFoundInLog(election, 'member-isolated'))
        return { score: 0.98, evidence: `${nameOf(election)} kept running but could not reach its peers` }
      if (wasUnresponsive(election) || restartOf(election) !== null) return null
      const isCut = isFound(election, 'member-isolated') || isFound(election, 'link-cut')
      const wasAlone = leaderOf(election)?.leaderless.some(
        ({ fromMs, toMs }) => fromMs <= change.atMs + pollSlackMs && toMs > change.atMs + pollSlackMs,
      )
      // Ignore the `isolated` transition if the leader's disk was slow. Waiting for a disk looks like isolation.
      const hasSlowDisk = isFound(election, 'slow-disk')
      const isIsolated = change.transition === 'isolated' && !hasSlowDisk
      if (!isIsolated && !(wasAlone && isCut)) return null
      const evidence = `${nameOf(election)} kept responding to etcdscope but did not learn that ${change.toName} had been elected`
      return { score: 0.93, evidence }
    },
  },
  {
    kind: 'member-rejoin',
    check: () => "The old leader's log names the member that sent it a higher term.",
    planned: false,
    find: ({ members, change }) => {
      const names = listText(forcersOf(change, members).map(({ member }) => member))
      if (names === '') return null
      const sign =
        change.term === 0n ? 'came back at this election' : `the term then rose by ${formatCount(change.elections)}`
      const evidence = `${names} had restarted or lost contact with the leader, and ${sign}. Without --pre-vote, a returning member forces an election`
      return { score: 0.85, evidence }
    },
  },
]

/** Returns when the old leader restarted, or null. A restart is unrelated if the leader had already responded again. */
function restartOf(election: Election): number | null {
  const leader = leaderOf(election)
  if (leader === null || leader.respondedMs === null) return null
  const { lastLedMs, change } = election
  if (change.transition === 'isolated') return null
  // Allow for clock skew only if the old leader's process is known to have ended.
  const hasEnded = change.transition !== 'unresponsive' && change.transition !== 'timeout'
  const slackMs = hasEnded ? clockSlackMs : 0
  const latestMs = leader.respondedMs + slackMs
  return (
    leader.lifetimes.findLast(({ startMs }) => startMs >= lastLedMs - slackMs && startMs <= latestMs)?.startMs ?? null
  )
}

/** Whether the old leader kept running: a scrape after the change found the same process as before it. */
function hasSameProcess(election: Election): boolean {
  const { lastLedMs, change } = election
  const lifetimes = leaderOf(election)?.lifetimes ?? []
  return (
    restartOf(election) === null && lifetimes.some((life) => life.startMs < lastLedMs && life.lastSeenMs > change.atMs)
  )
}

const hasCrashed = (election: Election) => election.change.transition === 'crash' && !hasSameProcess(election)

function wasUnresponsive(election: Election): boolean {
  const { transition, atMs } = election.change
  if (transition === 'unresponsive' || transition === 'crash') return true
  if (transition === 'isolated' || transition === 'stopped') return false
  return isDownDuring(leaderOf(election), { fromMs: election.lastLedMs, toMs: atMs })
}

function isDownDuring(member: Voter | null, { fromMs, toMs }: TimeSpan): boolean {
  return member?.down.some((span) => span.fromMs <= toMs && span.toMs > fromMs) ?? false
}

function restartsNear({ members, change }: Election): { name: string; atMs: number }[] {
  return members
    .flatMap(({ name, lifetimes }) => lifetimes.slice(1).map(({ startMs: atMs }) => ({ name, atMs })))
    .filter(({ atMs }) => Math.abs(atMs - change.atMs) <= rollingRestartWindowMs)
    .sort((a, b) => a.atMs - b.atMs)
}

/** Whether a detector found this cause on the old leader. */
function isFound({ change, findings }: Election, kind: CauseKind, fits = (_: DetectorFinding) => true): boolean {
  return findings.some(
    (one) =>
      one.kind === kind && one.score >= convincingScore && one.members.includes(change.fromName ?? '') && fits(one),
  )
}

const isFoundInLog = (election: Election, kind: CauseKind) =>
  isFound(election, kind, ({ evidence }) => evidence.some(({ source, supports }) => source === 'log' && supports))

const nameOf = ({ change }: Election) => change.fromName ?? `Member ${change.fromMemberId ?? 'unknown'}`

function restartText(election: Election): string {
  const startMs = restartOf(election)
  return startMs === null ? '' : `. It restarted ${offsetText(startMs, election)}`
}

function offsetText(ms: number, { change }: Election): string {
  const afterMs = ms - change.atMs
  if (Math.abs(afterMs) < clockSlackMs) return 'at about the time of the change'
  return `${durationText(Math.abs(afterMs))} ${afterMs > 0 ? 'after the change' : 'before the change was seen'}`
}

function durationText(ms: number): string {
  return ms < 120_000 ? formatDuration(Math.round(ms / 1000) * 1000) : `${Math.round(ms / 60_000)} min`
}
