import { contains, hullOf, overlaps, type TimeSpan, widened } from '../../core/time/timeSpan'
import { quorumSize } from '../../members/quorum'
import { lifecycle, linesIn } from './logLines'
import { type MemberOutage, votersAt } from './outages'
import { stepMs } from './sampleGrid'
import { sumOf, type Timeline } from './timeline'

/** Tells repeated rolling restarts from a member that keeps failing. */

/** A member that restarts this often while another does not restart at all is not taking turns. */
export const minRestarts = 3
/** A single health check can fail during an election. */
const minFailedChecks = 2
const checks = ['healthFailures', 'livenessFailures'] as const

/** Returns what the log and the peers show about the end of the process before an outage. */
export function exitOf(timeline: Timeline, outage: MemberOutage) {
  const { member, members } = outage
  const around = { ...widened(outage, 10_000), members }
  const [fatalLine] = linesIn(timeline, around, 'panic', 'fatal', 'process-exited')
  const [start] = linesIn(timeline, { ...around, fromMs: outage.fromMs - stepMs }, 'starting')
  const before = timeline.logLines.filter((line) => line.member === member && line.atMs < (start?.atMs ?? 0))
  const last = before.findLast(({ kind }) => lifecycle.includes(kind)) ?? before.at(-1)
  // etcd logs its shutdown at the level info, so a process that logged only warnings would not have shown one.
  const { lifetimes = [] } = timeline.historyOf(member) ?? {}
  const process = lifetimes.findLast(({ startMs }) => startMs < Math.min(outage.fromMs, start?.atMs ?? 0) - stepMs)
  const logsInfo = before.some(({ level, atMs }) => level === 'info' && atMs >= (process?.startMs ?? 0) - 2 * stepMs)
  const isUnannounced = logsInfo && last !== undefined && last.kind !== 'signal' && last.kind !== 'stopped'
  const isAbrupt =
    !outage.isClean && ((fatalLine ?? outage.podExit) !== undefined || isUnannounced || outage.transition === 'crash')
  return { fatalLine, isUnannounced, isAbrupt }
}

/** Returns the signs that a liveness probe may react to. A member that is stopping or starting fails its checks anyway. */
export function illHealthIn(timeline: Timeline, span: TimeSpan) {
  const { members } = timeline
  const where = { fromMs: span.fromMs - 60_000, toMs: span.toMs }
  const first = Math.max(0, timeline.stepAt(where.fromMs))
  const steps = Array.from({ length: timeline.stepAt(where.toMs) + 1 - first }, (_, index) => first + index)
  const rates = members.flatMap((member) => {
    // One scrape fills several steps if scrapes are far apart.
    const isExcused = (step: number) =>
      timeline.isRestarting(member, step) || timeline.isRestarting(member, step + 1 - timeline.scrapeMs / stepMs)
    return steps.flatMap((step) => (isExcused(step) ? [] : checks.map((signal) => timeline.at(signal, member, step))))
  })
  const failedChecks = Math.round((sumOf(rates) * stepMs) / 1000)
  const isRaised = (member: string) =>
    timeline.peak('noSpaceAlarm', member, where) > 0 || timeline.peak('corruptAlarm', member, where) > 0
  return {
    failedChecks: failedChecks >= minFailedChecks ? failedChecks : 0,
    hasAlarm: members.some(isRaised) || linesIn(timeline, where, 'alarm', 'quota-exceeded').length > 0,
  }
}

/**
 * Whether the restarts of one member are its turns in rolling restarts. `all` has the outages of every member. Some
 * sources show only how a leader stops, so one clean stop is enough unless another exit was abrupt.
 */
export function areTurns(timeline: Timeline, own: readonly MemberOutage[], all: readonly MemberOutage[]): boolean {
  const span = hullOf(own)
  const rounds = all.filter((one) => one.end !== 'resumed' && overlaps(one, span))
  const takesTurns = own.slice(minRestarts - 1).every((last, index) => {
    const between = { fromMs: own[index]?.toMs ?? 0, toMs: last.fromMs }
    const others = votersAt(timeline, last.fromMs).filter((member) => member !== last.member)
    const hasRestarted = (member: string) =>
      rounds.some((one) => one.member === member && one.end === 'restarted' && overlaps(one, between))
    return others.length > 0 && others.every(hasRestarted)
  })
  const keepsQuorum = ({ fromMs, toMs }: MemberOutage) => {
    const voters = votersAt(timeline, fromMs)
    const isAway = (one: MemberOutage) => contains(one, (fromMs + toMs) / 2) || Math.abs(one.fromMs - fromMs) < 1_000
    const present = voters.filter((member) => !all.some((one) => one.member === member && isAway(one)))
    return present.length >= quorumSize(voters.length)
  }
  if (!takesTurns || !rounds.every(keepsQuorum) || !rounds.some(({ isClean }) => isClean)) return false
  if (rounds.some((one) => exitOf(timeline, one).isAbrupt)) return false
  const { failedChecks, hasAlarm } = illHealthIn(timeline, span)
  return failedChecks === 0 && !hasAlarm
}
