import { formatDuration, formatNumber, plural } from '@/app/_client/format'
import type { StatusTone } from '@/app/_ui/StatusMark'
import type { Rollout, WorkloadResponse } from '@/lib/contract'
import { isOverdue, outcomeLabels } from '../workloadLabels'

/** A bar that compares the duration of a rollout with that of earlier ones. */
export interface RolloutBar {
  /** The filled fraction of the bar, from 0 to 1. */
  readonly share: number
  /** The position of the usual duration, or null if it is unknown. */
  readonly usual: number | null
  /** True if the rollout took longer than the bar can show. */
  readonly over: boolean
  readonly tone: 'neutral' | 'warn'
}

/** The usual duration is at 40% of the bar, so that a rollout that takes twice as long still fits. */
const USUAL_POSITION = 0.4

/** Returns the duration of a rollout, up to `endMs` if it is still running. */
export function rolloutDurationMs(
  rollout: Pick<Rollout, 'startedAt' | 'endedAt' | 'convergedMs'>,
  endMs: number,
): number {
  if (rollout.convergedMs !== null) return rollout.convergedMs
  const end = rollout.endedAt === null ? endMs : Date.parse(rollout.endedAt)
  return Math.max(0, end - Date.parse(rollout.startedAt))
}

export function rolloutBar(rollout: Rollout, longestMs: number, endMs: number): RolloutBar {
  const took = rolloutDurationMs(rollout, endMs)
  const { usualMs } = rollout
  const slow = usualMs !== null && isOverdue(took, usualMs) && rollout.outcome !== 'superseded'
  if (usualMs === null || usualMs === 0)
    return { share: longestMs === 0 ? 0 : took / longestMs, usual: null, over: false, tone: 'neutral' }
  const whole = usualMs / USUAL_POSITION
  const tone = slow ? 'warn' : 'neutral'
  return { share: Math.min(1, took / whole), usual: USUAL_POSITION, over: took > whole, tone }
}

/** Compares a rollout with those that converged before it, for example "15 times the usual 48 s". */
export function compareWithUsual({
  ratio,
  usualMs,
  outcome,
  cause,
}: Pick<Rollout, 'ratio' | 'usualMs' | 'outcome' | 'cause'>): string | null {
  if (usualMs === null || ratio === null) return null
  // Scaling is compared only with scaling, which does not count among the completed rollouts.
  const usual = `${formatDuration(usualMs)}${cause === 'scale' ? ' for scaling' : ''}`
  if (outcome !== 'converged' && outcome !== 'in-progress' && ratio < 1.5) return `usually ${usual}`
  if (ratio >= 1.5) return `${formatNumber(Number(ratio.toPrecision(2)))} times the usual ${usual}`
  if (ratio <= 0.67) return `faster than the usual ${usual}`
  return `as usual, ${usual}`
}

/** Summarizes all rollouts that converged by the end of the range, except those that only changed the replica count. */
export function describeConvergeHistory({ count, p50Ms }: WorkloadResponse['converge']): string {
  if (count === 0 || p50Ms === null) return 'no completed rollouts'
  if (count === 1) return `1 completed rollout, in ${formatDuration(p50Ms)}`
  return `${plural(count, 'completed rollout')}, median ${formatDuration(p50Ms)}`
}

export function rolloutTone(rollout: Rollout, endMs: number): StatusTone {
  if (rollout.outcome !== 'in-progress') return outcomeLabels[rollout.outcome].tone
  return isOverdue(rolloutDurationMs(rollout, endMs), rollout.usualMs) ? 'warn' : 'progress'
}

/** Formats "OOMKilled and 3 more", or returns null if nothing failed. */
export function summarizeFailures({ failures }: Pick<Rollout, 'failures'>): string | null {
  const reasons = [...new Set(failures.map(({ reason }) => reason))]
  const [first] = reasons
  if (first === undefined) return null
  const others = reasons.length - 1
  return others === 0
    ? `${first}${failures.length === 1 ? '' : `, ${failures.length} times`}`
    : `${first} and ${others} more`
}

export interface FailureGroup {
  readonly reason: string
  readonly message: string | null
  /** The unique objects, in the order of their first failure. */
  readonly objects: readonly string[]
  readonly count: number
  readonly firstAt: string
}

export function failureGroups({ failures }: Pick<Rollout, 'failures'>): readonly FailureGroup[] {
  const groups = new Map<string, FailureGroup>()
  for (const { reason, message, object, at } of failures) {
    const id = `${reason}\n${message ?? ''}`
    const existing = groups.get(id)
    const objects = existing === undefined ? [object] : existing.objects
    groups.set(id, {
      reason,
      message,
      objects: objects.includes(object) ? objects : [...objects, object],
      count: (existing?.count ?? 0) + 1,
      firstAt: existing?.firstAt ?? at,
    })
  }
  return [...groups.values()]
}
