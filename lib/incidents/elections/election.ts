import type { IncidentFact } from '../../contract'
import { overlaps, type TimeSpan, widened } from '../../core/time/timeSpan'
import type { ClusterRef, LeaderChangeInput } from '../../store/store'
import type { AnalysisScope, Analyzer } from '../analyzer'
import { transferFact } from '../facts/factsOf'
import { listFacts } from '../facts/listFacts'
import type { DetectorFinding } from '../finding'
import { isEffect, rankCauses } from '../rankCauses'
import { membershipOf } from '../timeline/clusterChanges'
import { linesIn } from '../timeline/logLines'
import type { MemberHistory } from '../timeline/memberHistory'
import { votersAt } from '../timeline/outages'
import { SampleGrid, stepMs } from '../timeline/sampleGrid'
import { readTimeline, type Timeline } from '../timeline/timeline'

/** The facts about one leader change: what happened to each voting member, and what the detectors found. */

/** Restarts within this time of a change can belong to one rolling restart. */
export const rollingRestartWindowMs = 10 * 60_000
/** A scrape reports an event up to this long after it happened. */
const scrapeLagMs = 15_000

export interface Voter extends Pick<MemberHistory, 'memberId' | 'name' | 'down' | 'leaderless' | 'lifetimes'> {
  /** When the member was first seen responding at or after the change. Null if it was not. */
  readonly respondedMs: number | null
  /** True if the member was no longer in the member list at the time of the change. */
  readonly wasRemoved: boolean
}

export interface Election {
  readonly change: LeaderChangeInput
  /** The last time at which the old leader is known to have been the leader. */
  readonly lastLedMs: number
  readonly members: readonly Voter[]
  /** The findings around the change that are not effects of others, most likely first. */
  readonly findings: readonly DetectorFinding[]
  readonly hasMetrics: boolean
  /** The new leader's line that says that the old one asked it to take over. */
  readonly transfer: IncidentFact | undefined
  /** The old leader's line that says that it received a signal before the change. */
  readonly signal: IncidentFact | undefined
}

export function leaderOf({ members, change }: Election): Voter | null {
  return members.find((one) => one.memberId === change.fromMemberId) ?? null
}

export async function readElection(
  scope: AnalysisScope,
  cluster: ClusterRef,
  stored: LeaderChangeInput,
  analyzer: Analyzer,
): Promise<Election> {
  const lastLedMs = stored.atMs - stored.leaderlessMs
  const leaderless = { fromMs: Math.max(lastLedMs, stored.atMs - rollingRestartWindowMs), toMs: stored.atMs }
  const around = widened({ fromMs: stored.atMs, toMs: stored.atMs }, rollingRestartWindowMs + 5 * 60_000)
  const grid = new SampleGrid(around, ['processStart', 'clockOffset', 'voting', 'cpu'])
  const timeline = await readTimeline(scope.reader, cluster, grid, scope.nowMs)
  const change = timeline.withNames(stored)
  const onset = widened(leaderless, scrapeLagMs, stepMs)
  const { findings, facts } = await analyzer.analysisOf(onset, scope.nowMs)
  return {
    transfer: await loggedTransfer(scope, cluster, change, leaderless),
    signal: listFacts(
      facts.filter(
        (one) =>
          one.kind === 'signal' && one.members[0] === change.fromName && overlaps(one, widened(leaderless, stepMs, 0)),
      ),
    ).facts[0],
    change,
    lastLedMs,
    members: votersOf(timeline, change),
    findings: rankCauses(
      findings.filter((one) => overlaps(one, onset) && !isEffect(one, findings)),
      leaderless,
    ),
    hasMetrics: timeline.members.some(
      (member) => timeline.within('cpu', member, widened(leaderless, 60_000, 0)).length > 0,
    ),
  }
}

async function loggedTransfer(
  { reader }: AnalysisScope,
  cluster: ClusterRef,
  change: LeaderChangeInput,
  span: TimeSpan,
) {
  if (change.elections > 1) return undefined
  const lines = await reader.logEntries(cluster, {
    ...widened(span, stepMs),
    kinds: ['leader-transfer'],
    limit: 10,
    order: 'desc',
  })
  const line = lines.find(({ fields }) => fields.memberId === change.toMemberId && fields.peer === change.fromMemberId)
  return line && listFacts([transferFact(change, line.atMs)]).facts[0]
}

function votersOf(timeline: Timeline, { atMs, leaderlessMs, fromMemberId }: LeaderChangeInput): Voter[] {
  const names = [atMs - leaderlessMs, atMs].flatMap((ms) => votersAt(timeline, ms))
  // The stored list shows a removal up to two steps late.
  const seats = membershipOf(timeline).filter((one) => one.atMs <= atMs + (one.isListed ? 2 * stepMs : 0))
  return timeline.histories.flatMap(({ states, outages, ...history }) => {
    if (history.memberId !== fromMemberId && !names.includes(history.name)) return []
    const responded = states.find((one) => one.state !== 'down' && one.toMs > atMs)
    // A member that cannot be polled has no state while it works, but its new process can still be scraped or logged.
    const sinceMs = atMs - leaderlessMs
    const seenMs = Math.min(
      responded?.fromMs ?? Number.POSITIVE_INFINITY,
      ...history.lifetimes.flatMap(({ startMs, firstSeenMs }) =>
        startMs > sinceMs && firstSeenMs > atMs ? firstSeenMs : [],
      ),
      ...linesIn(timeline, { fromMs: atMs, toMs: timeline.span.toMs, members: [history.name] }, 'ready').map(
        (line) => line.atMs,
      ),
    )
    return {
      ...history,
      respondedMs: Number.isFinite(seenMs) ? Math.max(atMs, seenMs) : null,
      wasRemoved: seats.findLast(({ member }) => member === history.name)?.to === null,
    }
  })
}
