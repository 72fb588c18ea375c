import { classified } from '@/lib/contract/clusters/leaderTransition'
import { groupBy } from '@/lib/core/groupBy'
import { classificationText, classificationTexts } from '@/lib/format/leaderChangeText'
import { formatCount, plural } from '@/lib/format/units'
import { mayBeSlowTransfer } from '@/lib/members/handovers'
import { type RoleReport, scrapedChanges } from '@/lib/members/scrapedChanges'
import type { ClusterRef, LeaderChangeInput, StoreReader } from '@/lib/store'
import { likelyCauseLabel, unhedgedTitle } from '../../../format/incident'
import type { Measured } from '../measured'
import type { SampleSeries } from '../view'
import type { RecordedState, StateView } from './state'

/**
 * These rule inputs count all leader changes in the window, or only the unplanned ones. `lib/members` decides which are
 * planned. Older or imported data may show neither a handover nor a failure. Such a change is not counted if the old
 * leader restarted, unless there are more such restarts than a rolling restart has.
 */

const overloadMetric = 'etcdscope_collector_overloaded'
const processStart = 'process_start_time_seconds'
/** The tolerance for clock skew. Process start times use the member's clock, but leader changes use etcdscope's. */
const clockSlackMs = 2_000
/** A leader that is shut down transfers leadership first, and is expected to exit within this time. */
const stopLagMs = 15_000
/** How long to wait for a new scrape of the old leader before a leader change counts as unplanned. */
const unknownForMs = 30_000
/** The old leader counts a `MoveLeader` call when it learns of its successor, which can be this much later than a poll. */
const counterLagMs = 3_000
/** The longest wait for that counter. It is short, because it also delays the alert for a real election. */
const counterWaitMs = 15_000
/** The longest usual scrape interval. */
const maxScrapeIntervalMs = 60_000
/** `crashLoopRestarts` restarts within this time are a crash loop. A rolling restart causes only one or two. */
const crashLoopMs = 3_600_000
const crashLoopRestarts = 3
/** Two rolling restarts are seldom closer together than this. */
const repeatedLossMs = 15 * 60_000
const failures = new Set<LeaderChangeInput['transition']>(['crash', 'unresponsive', 'isolated', 'timeout'])

export const leaderChanges = countState((changes) => changes)
export const unplannedLeaderChanges = countState((changes, view) => {
  const repeatsMs = repeatedLosses(changes, view)
  return changes.filter((change) => !isExcused(change, view, repeatsMs))
})

function countState(counted: (changes: LeaderChangeInput[], view: StateView) => LeaderChangeInput[]): RecordedState {
  return {
    kind: 'record',
    follows: 'leader',
    metrics: (windowMs) => ({
      [processStart]: windowMs + crashLoopMs,
      up: windowMs,
      [overloadMetric]: windowMs + maxScrapeIntervalMs,
      etcd_server_is_leader: windowMs,
      etcdscope_raft_term: windowMs,
    }),
    async read(reader, cluster, { fromMs, toMs, windowMs, isNow }) {
      // Live rows are reused until the next leader change, so they must include any that a fast clock dated later.
      const rows = await reader.leaderChanges(cluster, fromMs - windowMs, isNow ? Number.MAX_SAFE_INTEGER : toMs)
      const causes = await likelyCauses(reader, cluster, rows)
      return (view) => {
        const within = (atMs: number) => atMs > view.nowMs - windowMs && atMs <= view.nowMs
        const recorded = rows.filter(({ atMs }) => within(atMs))
        // A scraped leader change is both stored and inferred from samples, so drop the duplicate.
        const inferred = unstoredChanges(view).filter(
          ({ atMs, toMemberId, leaderlessMs }) =>
            within(atMs) &&
            // After a gap in the samples, the stored change can be older than the window.
            (leaderlessMs <= 2 * maxScrapeIntervalMs || within(atMs - leaderlessMs)) &&
            !rows.some(
              (one) =>
                one.toMemberId === toMemberId &&
                Math.abs(one.atMs - atMs) <= Math.max(leaderlessMs, gapBefore(view, toMemberId, atMs)),
            ),
        )
        const all = [...recorded, ...inferred]
        const found = counted(all, view)
        return [{ labels: {}, value: found.length, ...detailsOf(found, all.length, causes) }]
      }
    },
  }
}

/** Returns the title of the incident behind each change, by its time, if both have a known cause. */
async function likelyCauses(reader: StoreReader, cluster: ClusterRef, changes: readonly LeaderChangeInput[]) {
  const causes = new Map<number, string>()
  const timesMs = changes.flatMap(({ planned, atMs }) => (planned ? [] : atMs))
  if (timesMs.length === 0) return causes
  const span = { fromMs: timesMs[0] ?? 0, toMs: timesMs.at(-1) ?? 0 }
  const incidents = await reader.incidents(cluster, span, timesMs.length)
  for (const { kind, atMs, document } of await reader.analysisResults(cluster, 'election', span, changes.length)) {
    const { diagnosis } =
      incidents.find(({ diagnosis }) => diagnosis.leaderChanges.some(({ at }) => Date.parse(at) === atMs)) ?? {}
    const isKnown =
      kind === 'election' && [document[0], diagnosis?.causes[0]].every((one) => one && one.kind !== 'unknown')
    if (isKnown && diagnosis && timesMs.includes(atMs)) causes.set(atMs, unhedgedTitle(diagnosis))
  }
  return causes
}

/** Builds the alert's text. A leader change of unknown type is labelled "unknown", as on the Members screen. */
function detailsOf(
  found: readonly LeaderChangeInput[],
  total: number,
  causes: ReadonlyMap<number, string>,
): Pick<Measured, 'details'> {
  const newest = found.at(-1)
  if (newest === undefined) return {}
  const { term, fromName, toName } = newest
  const typeOf = (change: LeaderChangeInput) => classificationText(classified(change))
  const types = classificationTexts.flatMap((type) => {
    const count = found.filter((change) => typeOf(change) === type).length
    return count === 0 ? [] : [`${formatCount(count)} ${type}`]
  })
  const changes = found.every((change) => typeOf(change) === 'unplanned')
    ? plural(found.length, 'unplanned leader change')
    : `${plural(found.length, 'leader change')} (${types.join(', ')})`
  const cause = causes.get(newest.atMs)
  const caused = found.filter(({ atMs }) => causes.get(atMs) === cause).length
  const share = caused === 1 ? 'the latest change' : `${formatCount(caused)} of these changes`
  return {
    details: {
      ...(cause && {
        cause: `. ${likelyCauseLabel}${caused < found.length ? ` of ${share}` : ''}: ${cause}`,
      }),
      ...(term > 0n ? { term: String(term) } : {}),
      from: fromName ?? 'unknown',
      to: toName,
      changes,
      latest: typeOf(newest) === 'unknown' ? 'leader change (type unknown)' : `${typeOf(newest)} leader change`,
      ...(total > found.length && { excluded: `, ${formatCount(total - found.length)} more not counted` }),
    },
  }
}

/** Returns the times at which a leader restarted for the second time. In a rolling restart, each does so only once. */
function repeatedLosses(changes: readonly LeaderChangeInput[], view: StateView): number[] {
  const losses = changes.filter((change) => !change.planned && !wasMissed(change, view))
  return [...groupBy(losses, ({ fromMemberId }) => fromMemberId)].flatMap(([memberId, own]) => {
    if (memberId === null || restartsBefore(rowsOf(view, processStart, memberId), view.nowMs) < 2) return []
    const timesMs = own.map(({ atMs }) => atMs).sort((a, b) => a - b)
    return timesMs.filter((atMs, at) => atMs - (timesMs[at - 1] ?? Number.NEGATIVE_INFINITY) <= repeatedLossMs)
  })
}

/** Whether a change is planned, or of unknown type for a harmless reason. */
function isExcused(change: LeaderChangeInput, view: StateView, repeatsMs: readonly number[]): boolean {
  if (change.planned || change.transition === 'possible-transfer') return true
  if (failures.has(change.transition)) return awaitsCounter(change, view)
  if (wasMissed(change, view)) return true
  const memberId = change.fromMemberId
  if (memberId === null || repeatsMs.some((atMs) => Math.abs(atMs - change.atMs) <= repeatedLossMs)) return false
  const lastLedMs = change.atMs - change.leaderlessMs - clockSlackMs
  const exitedByMs = change.atMs + stopLagMs
  const starts = rowsOf(view, processStart, memberId)
  if (restartsBefore(starts, view.nowMs) >= crashLoopRestarts) return false
  const ups = rowsOf(view, 'up', memberId)
  const next = starts.find(({ value }) => value * 1000 >= lastLedMs)
  if (next !== undefined) {
    const wasDown = ups.some(({ atMs, value }) => value === 0 && atMs >= lastLedMs && atMs <= exitedByMs)
    return wasDown || next.value * 1000 <= exitedByMs
  }
  // The same process was still running well after the change, so no restart explains it.
  if (starts.some(({ atMs }) => atMs > exitedByMs)) return false
  return view.nowMs - change.atMs < unknownForMs || ups.at(-1)?.value === 0
}

/** Whether the old leader's next scrapes can still show that an apparent failure was a slow transfer. */
function awaitsCounter(change: LeaderChangeInput, view: StateView): boolean {
  const { atMs, leaderlessMs, fromMemberId } = change
  if (fromMemberId === null || !mayBeSlowTransfer(change) || view.nowMs - atMs >= counterWaitMs) return false
  const wasDown = rowsOf(view, 'up', fromMemberId).some((row) => row.value === 0 && row.atMs >= atMs - leaderlessMs)
  const scrapes = rowsOf(view, processStart, fromMemberId)
  if (wasDown || scrapes.length === 0) return false
  // A change is corrected just after the scrape with the counter is stored, so only the following scrape is safe.
  return scrapes.filter((row) => row.atMs >= atMs + counterLagMs).length < 2
}

/** Whether the type of a change is unknown only because etcdscope was stopped, stalled or overloaded. */
function wasMissed({ transition, atMs }: LeaderChangeInput, view: StateView): boolean {
  const isNear = (row: { atMs: number }) =>
    Math.abs(row.atMs - atMs) <= maxScrapeIntervalMs / 2 && row.atMs <= view.nowMs
  return (
    transition === 'unobserved' ||
    (transition === 'inconclusive' && view.series(overloadMetric).some(({ rows }) => rows.some(isNear)))
  )
}

/** Counts the restarts within the last hour. The first process that was seen is not a restart. */
function restartsBefore(starts: readonly { atMs: number; value: number }[], nowMs: number): number {
  const startTimes: number[] = []
  for (const { value } of starts) {
    const startMs = value * 1000
    // The reported start time of one process can vary slightly.
    if (!startTimes.some((one) => Math.abs(one - startMs) < clockSlackMs)) startTimes.push(startMs)
  }
  return startTimes.slice(1).filter((startMs) => startMs > nowMs - crashLoopMs).length
}

function rowsOf(view: StateView, metric: string, memberId: string): { atMs: number; value: number }[] {
  return view
    .series(metric)
    .filter(({ labels }) => labels.member_id === memberId)
    .flatMap((series) => series.rows.slice(0, series.firstAfter(view.nowMs)))
    .sort((a, b) => a.atMs - b.atMs)
}

/** Earlier releases stored no leader changes for imported metrics, so those are derived when they are read. */
function unstoredChanges(view: StateView): LeaderChangeInput[] {
  if (view.series('etcdscope_raft_term').some((series) => series.firstAfter(view.nowMs) > 0)) return []
  const members = view.series('etcd_server_is_leader').map((series) => rolesOf(series, view.nowMs))
  // A member that was already the leader in its first sample was not elected within the window.
  const isFirstSample = ({ toMemberId, atMs }: LeaderChangeInput) =>
    members.some(([first]) => first?.member.id === toMemberId && first.atMs === atMs)
  return scrapedChanges(members.flat(), 'prometheus').changes.filter(
    (change) => change.fromMemberId !== null && !isFirstSample(change),
  )
}

/** A change that the log dates can be as old as the member's previous scrape. */
function gapBefore(view: StateView, memberId: string, atMs: number): number {
  return atMs - (rowsOf(view, 'etcd_server_is_leader', memberId).findLast((one) => one.atMs < atMs)?.atMs ?? atMs)
}

/** Returns the samples on both sides of each change of a member's role. */
function rolesOf(series: SampleSeries, nowMs: number): RoleReport[] {
  const member = { id: series.labels.member_id ?? '', name: series.labels.member ?? '' }
  return series.rows
    .slice(0, series.firstAfter(nowMs))
    .filter(({ value }, index, rows) => rows[index - 1]?.value !== value || rows[index + 1]?.value !== value)
    .map(({ atMs, value }) => ({ member, atMs, state: value === 1 ? 'leader' : 'follower', changesSeen: Number.NaN }))
}
