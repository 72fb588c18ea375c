import { contains, intersect, lengthOf, overlaps, widened } from '../../core/time/timeSpan'
import {
  campaignsDuring,
  lacksQuorum,
  listedAfterMs,
  type MemberOutage,
  outagesOf,
  replicatingIn,
  unservedAfterStart,
  votersAt,
} from './outages'
import type { Timeline } from './timeline'

/** Decides how long a member may be away before that is a warning (ADR 0059). */

const notifiedAfterMs = 40_000
/** The allowance for a reboot. */
const rebootMs = 2 * 60_000
/** The kubelet waits up to five minutes before it starts a container again. */
export const maxRestartIntervalMs = 6 * 60_000

export function severityOfOutage(timeline: Timeline, outage: MemberOutage) {
  // The allowance is for the time until etcd runs again, and not for a process that runs and serves nobody.
  const running = [unservedAfterStart(timeline, outage), replicatingIn(timeline, outage)]
  if (isOverdue(timeline, outage) || running.some((one) => one && lengthOf(one) >= notifiedAfterMs)) return 'warning'
  return lengthOf(outage) >= listedAfterMs ? 'info' : null
}

function isOverdue(timeline: Timeline, outage: MemberOutage): boolean {
  if (lengthOf(outage) < notifiedAfterMs) return false
  const all = outagesOf(timeline)
  if (!outage.isClean && !mayBeReboot(timeline, outage, all)) return true
  return usedMs(timeline, outage, all) >= rebootMs
}

/** Whether the source could not have shown a clean stop, and the outage looks like a turn in a rolling reboot. */
function mayBeReboot(timeline: Timeline, outage: MemberOutage, all: readonly MemberOutage[]): boolean {
  if (!outage.isExitHidden || campaignsDuring(timeline, outage.member, outage).length > 0) return false
  // A return is seen up to one interval late, so two turns can seem to overlap.
  const isConcurrent = (other: MemberOutage) =>
    other.member !== outage.member &&
    overlaps(other, outage) &&
    lengthOf(intersect(other, outage)) > timeline.intervalMs
  const before = { fromMs: outage.fromMs - maxRestartIntervalMs, toMs: outage.fromMs }
  const isRecentFailure = (other: MemberOutage) =>
    !other.isClean && !other.isExitHidden && lengthOf(other) >= notifiedAfterMs && overlaps(other, before)
  return !all.some(isConcurrent) && !all.some(isRecentFailure) && !lacksQuorum(timeline, outage.toMs - 1)
}

/** The outages of a member share one allowance, until it has run for a while or all others have had their turn. */
function usedMs(timeline: Timeline, outage: MemberOutage, all: readonly MemberOutage[]): number {
  const previous = all.findLast(({ member, fromMs }) => member === outage.member && fromMs < outage.fromMs)
  if (previous === undefined || outage.fromMs - previous.toMs > maxRestartIntervalMs) return lengthOf(outage)
  const between = widened({ fromMs: previous.toMs, toMs: outage.fromMs }, timeline.intervalMs)
  const others = votersAt(timeline, outage.fromMs).filter((member) => member !== outage.member)
  const hadTurn = (member: string) =>
    all.some((one) => one.member === member && one.end !== 'resumed' && contains(between, one.toMs))
  return lengthOf(outage) + (others.length > 0 && others.every(hadTurn) ? 0 : usedMs(timeline, previous, all))
}
