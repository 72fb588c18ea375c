import {
  storageFailureMetric,
  unobservedMembersMetric,
  unreadableResourceMetric,
  writeSilenceMetric,
} from '../../contract'
import type { StateView } from './states/state'
import type { SampleSeries } from './view'

/**
 * A gauge ends when the collector goes on without it, as a series of Prometheus ends with a scrape that lacks it. The
 * collector writes its samples in rounds with one timestamp, and each kind of round has a metric that it never omits.
 * A sample from outside those rounds, such as an imported one, ends only by its age.
 */

const pollRound = 'etcdscope_members_unhealthy'
export const statusRound = 'etcdscope_source_reachable'
export const roundMetrics = [pollRound, statusRound] as const

/** These have a sample only while something is wrong, so their end is a recovery. The values are their rounds. */
const troubles: ReadonlyMap<string, string> = new Map([
  ['etcdscope_member_connect_error', pollRound],
  ['etcdscope_foreign_endpoint', pollRound],
  ['etcdscope_only_revision_differs', pollRound],
  ['etcdscope_collector_overloaded', statusRound],
  [storageFailureMetric, statusRound],
  [unobservedMembersMetric, statusRound],
  [unreadableResourceMetric, statusRound],
  [writeSilenceMetric, statusRound],
])
/** These are omitted while they are unknown. */
const verdicts: ReadonlyMap<string, string> = new Map([
  ['etcdscope_has_quorum', pollRound],
  ['etcdscope_failures_tolerated', pollRound],
  ['etcdscope_recording_lag_seconds', statusRound],
])
/** These describe the stored data, which stays as it is while a member is not observed. */
const findings = ['etcdscope_alarm', 'etcdscope_hash_agrees']

/** A scrape can fail or be late, and behind a load balancer the members respond in turns. */
const toleratedMs = 30_000
const toleratedIntervals = 2.5

/** Whether the metric is written with the polls of the members, and so is only known while they are observed. */
export const isPolled = (metric: string) =>
  metric === 'etcdscope_raft_lag_entries' || (troubles.get(metric) ?? verdicts.get(metric)) === pollRound

/** Whether the end of a series shows that its trouble is over. Otherwise, its value is unknown from then on. */
export const endsWithTrouble = (metric: string) => troubles.has(metric)

/** Returns the time of the round with which the newest sample of a gauge ended, or null if it has not. */
export function endedMs(metric: string, series: SampleSeries, { series: seriesOf, nowMs }: StateView): number | null {
  const index = series.firstAfter(nowMs) - 1
  const newest = series.rows[index]
  if (newest === undefined || series.kind !== 'gauge' || findings.includes(metric)) return null
  const ownRound = troubles.get(metric) ?? verdicts.get(metric)
  if (ownRound === undefined && series.labels.member_id === undefined) return null
  const [rounds] = seriesOf(ownRound ?? pollRound)
  const next = rounds?.firstAfter(newest.atMs) ?? 0
  if (rounds?.rows[next - 1]?.atMs !== newest.atMs) return null
  // Every poll reports a member for as long as it is known to be down.
  const isInEveryRound = ownRound !== undefined || (metric === 'up' && newest.value === 0)
  const intervalMs = newest.atMs - (series.rows[index - 1]?.atMs ?? newest.atMs)
  const dueMs = newest.atMs + Math.max(toleratedMs, toleratedIntervals * intervalMs)
  const round = rounds.rows[isInEveryRound ? next : Math.max(next + 1, rounds.firstAfter(dueMs - 1))]
  return round !== undefined && round.atMs <= nowMs ? round.atMs : null
}
