import type { Member } from '../../../contract'
import type { KnownMember } from './knownMembers'
import type { ProbedRead } from './readProbes'

/** Decides whether a member is degraded: it responds and has a leader, but serves its clients badly. */

/** An election (at most one failed read) and a rolling upgrade (one restart per member) stay below these limits. */
const failedReadsLimit = 2
const badReadsLimit = 4
const restartsLimit = 3
const outagesLimit = 3
export const outageWindowMs = 2 * 60_000
export const restartWindowMs = 15 * 60_000

export function degradationOf(
  member: KnownMember,
  reads: readonly ProbedRead[],
  restarts: number,
): Pick<Member, 'degraded' | 'readLatencyMs'> {
  // A member that rejects etcdscope's credentials may serve its other clients well.
  if (member.healthy !== true || member.isLockedOut) return { degraded: null, readLatencyMs: null }
  const latenciesMs = reads.flatMap(({ latencyMs }) => latencyMs ?? []).sort((a, b) => a - b)
  const medianMs = latenciesMs[latenciesMs.length >> 1]
  const readLatencyMs = medianMs === undefined ? null : Math.round(medianMs * 100) / 100
  // A null latency with a known status means that the member is running but has stopped responding to Status.
  if (member.latencyMs !== null || member.status === null) return { degraded: reason(), readLatencyMs }
  const silence = member.error?.replace(/ to Status requests$/, '') ?? 'Running, but not responding'
  const degraded = member.isDefragmenting ? 'Busy with defragmentation' : (reason() ?? silence)
  return { degraded, readLatencyMs: null }

  function reason(): string | null {
    const failed = reads.filter(({ result }) => result === 'failed').length
    const bad = reads.filter(({ result }) => result !== 'fast').length
    if (failed >= failedReadsLimit) return `${failed} of the last ${reads.length} reads failed`
    if (bad >= badReadsLimit && readLatencyMs !== null) return `Reads take ${(readLatencyMs / 1000).toFixed(1)} s`
    if (restarts >= restartsLimit) return `Restarted ${restarts} times in ${restartWindowMs / 60_000} minutes`
    const { recentOutages = 0 } = member
    return recentOutages >= outagesLimit
      ? `Stopped responding ${recentOutages} times in ${outageWindowMs / 60_000} minutes`
      : null
  }
}
