import type { LeaderTransition } from '../../contract/clusters/leaderTransition'
import type { MemberLeaderView, TermLeader } from './leaderView'

/** Decides how leadership changed hands. docs/adr/0058-one-model-of-the-cluster.md explains the evidence. */

/** The end of the idle connection to the leader. */
export interface Disconnect {
  readonly atMs: number
  /**
   * `announced`: the server sent HTTP/2 GOAWAY, as it does at a graceful shutdown.
   * `abrupt`: no GOAWAY arrived, although this server would send one at a graceful shutdown.
   * `closed`: no GOAWAY arrived. That proves nothing, because etcd 3.4 without TLS never sends one.
   */
  readonly kind: 'announced' | 'abrupt' | 'closed'
}

/** What polls showed after the leader was last known to work, and before its successor appeared. */
export interface Symptoms {
  /** Start of the first poll with a stalled read or without a leader. */
  readonly sinceMs: number | null
  /** Start of the last poll that showed no successor. */
  readonly untilMs: number
  /** A linearizable read stalled while members still reported the leader. */
  readonly stalled: boolean
  /** The leader did not respond to a poll. */
  readonly missed: boolean
  /** The IDs of the members that still named the old leader after that leader had stepped down. */
  readonly deserted: readonly string[]
}

export const noSymptoms: Symptoms = { sinceMs: null, untilMs: 0, stalled: false, missed: false, deserted: [] }

interface Evidence {
  readonly from: TermLeader
  readonly to: TermLeader
  readonly lastLedMs: number
  /** When the successor was first seen. */
  readonly atMs: number
  /** True if the collector ran without a pause during the whole change. */
  readonly observed: boolean
  readonly symptoms: Symptoms
  readonly disconnect: Disconnect | null
  /** The old leader's own view, from the poll that confirmed the change. */
  readonly old: MemberLeaderView | undefined
}

/** A handover takes one round of votes. etcd's election timeout is longer: 1 s by default. */
const maxHandoverMs = 500
/** If polls are further apart than this, an election timeout can pass unnoticed between them. */
const maxPollGapMs = 2_500

export function transitionOf(evidence: Evidence): LeaderTransition {
  const { disconnect, observed } = evidence
  if (disconnect?.kind === 'announced') return afterAnnouncement(evidence, disconnect)
  if (!observed && !timedOut(evidence.symptoms)) return 'unobserved'
  return disconnect === null ? fromPolls(evidence) : afterClose(evidence, disconnect)
}

const timedOut = ({ sinceMs, untilMs }: Symptoms) => sinceMs !== null && untilMs - sinceMs > maxHandoverMs
const fitsHandover = ({ from, to }: Evidence) => to.term === from.term + 1n && to.memberId !== from.memberId

function afterAnnouncement(evidence: Evidence, disconnect: Disconnect): LeaderTransition {
  const { symptoms, atMs } = evidence
  if (timedOut(symptoms)) return 'stopped'
  // The leader may have been killed during its graceful shutdown, while it waited for other clients to disconnect.
  const mayHaveFailed = symptoms.stalled && atMs - disconnect.atMs > maxPollGapMs
  return fitsHandover(evidence) && !mayHaveFailed ? 'shutdown' : 'inconclusive'
}

function afterClose(evidence: Evidence, disconnect: Disconnect): LeaderTransition {
  const { symptoms, atMs, lastLedMs } = evidence
  if (timedOut(symptoms) || symptoms.untilMs - Math.max(lastLedMs, disconnect.atMs) > maxHandoverMs) return 'crash'
  const isPrompt = atMs - disconnect.atMs <= maxHandoverMs
  if (disconnect.kind === 'abrupt') return isPrompt ? 'inconclusive' : 'crash'
  return isPrompt && fitsHandover(evidence) && !symptoms.stalled ? 'shutdown' : 'inconclusive'
}

function fromPolls(evidence: Evidence): LeaderTransition {
  const { symptoms, old, from, to, atMs, lastLedMs } = evidence
  const hasFailed = symptoms.stalled || timedOut(symptoms)
  if (old?.reachable !== true) return hasFailed ? 'unresponsive' : 'inconclusive'
  // After it votes, the old leader briefly reports the new term without a leader. That counts as following.
  const follows = old.leader === to.memberId || (old.term === to.term && old.leader === null)
  if (hasFailed && symptoms.missed) return 'unresponsive'
  if (!follows) return 'isolated'
  // This was not a transfer if the old leader stepped down while the successor still reported it as the leader.
  if (hasFailed || symptoms.deserted.includes(to.memberId)) return 'timeout'
  if (!fitsHandover(evidence))
    return symptoms.sinceMs !== null || to.term === from.term + 1n ? 'timeout' : 'inconclusive'
  const isPrompt = atMs - lastLedMs <= maxPollGapMs && atMs - (symptoms.sinceMs ?? atMs) <= maxHandoverMs
  return isPrompt && !symptoms.missed ? 'transfer' : 'inconclusive'
}
