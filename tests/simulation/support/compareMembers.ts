import { hexOfId } from '@/lib/core/int64'
import type { StoreReader } from '@/lib/store'
import { recordedCluster } from '../../support/history/readHistory'
import type { GroundTruth } from './groundTruth'

/**
 * Compares the recorded member states and leader changes with the ground truth. A responding member must never be
 * recorded as down, and a long outage must be recorded. Each recorded leader change must have happened. The last
 * recorded leader must be the actual one.
 */

/** A poll that started during an outage may end this much later. */
const maxPollMs = 4_000
/** An outage of this length must be recorded as down. */
const mustDetectOutageMs = 12_000

export async function compareMembers(
  reader: StoreReader,
  name: string,
  { outages: absences, elections, incarnations: lives }: GroundTruth,
): Promise<string[]> {
  const cluster = await recordedCluster(reader, name)
  const violations: string[] = []
  const recorded = await reader.memberStates(cluster, 0, Number.MAX_SAFE_INTEGER)
  const down = recorded.filter(({ state }) => state === 'down')
  for (const interval of down) {
    // Outages with no poll between them count as one.
    let reachedMs = interval.fromMs
    for (const one of absences) {
      const continues = one.memberId === interval.memberId && one.fromMs <= reachedMs
      if (continues) reachedMs = Math.max(reachedMs, one.toMs + maxPollMs)
    }
    if (interval.toMs > reachedMs || reachedMs === interval.fromMs)
      violations.push(`${interval.name} is shown as down from ${textOf(interval.fromMs)} to ${textOf(interval.toMs)}`)
  }
  for (const { memberId, fromMs, toMs, mustBeDetected: isPlain } of absences) {
    if (!isPlain || toMs - fromMs < mustDetectOutageMs) continue
    // Skips a member that has never responded. Its address may be unreachable, so it is shown as unknown, not down.
    const earlier = recorded.filter((one) => one.memberId === memberId && one.fromMs <= fromMs)
    if (!earlier.some(({ state }) => state === 'leader' || state === 'follower')) continue
    const isRecorded = down.some((one) => one.memberId === memberId && one.fromMs < toMs && one.toMs > fromMs)
    if (!isRecorded)
      violations.push(`${memberId} was down from ${textOf(fromMs)} to ${textOf(toMs)}, but that is not recorded`)
  }

  const changes = await reader.leaderChanges(cluster, 0, Number.MAX_SAFE_INTEGER)
  for (const change of changes) {
    const election = elections.find((one) => one.term === change.term && hexOfId(one.leaderId) === change.toMemberId)
    const what = `the change to ${change.toName} in term ${change.term}`
    if (election === undefined) violations.push(`${what} never happened`)
    else if (change.atMs < election.atMs) violations.push(`${what} is dated before it happened`)
    else if (change.planned && !election.wasTransfer)
      violations.push(`${what} was not a transfer, but is marked as planned`)
  }
  const newest = elections.at(-1)
  const leading = recorded.filter(({ state }) => state === 'leader').sort((a, b) => a.toMs - b.toMs)
  if (newest !== undefined && lives.length === 1 && leading.at(-1)?.memberId !== hexOfId(newest.leaderId)) {
    violations.push(`the newest leader is ${hexOfId(newest.leaderId)}, but ${leading.at(-1)?.memberId} is recorded`)
  }
  return violations
}

function textOf(ms: number): string {
  return new Date(ms).toISOString().slice(14, 23)
}
