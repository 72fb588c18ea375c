import { type Facts, type Latency, type MemberFacts, minObservations } from '../../doctor/facts'
import type { MetricSeries } from '../../etcd'
import { quantileOf } from '../../store/samples/histogram'
import type { ScrapedFamily } from '../members/memberTransport'
import { scrapedMemberId } from '../members/metrics/memberScrape'
import { vitalFamilies, vitalsOf } from '../members/polling/vitals'

/** Turns one scrape of each member into facts. Its counters cover the time since the member started. */

export type Scrape = readonly ScrapedFamily[]

const names = {
  fsync: 'etcd_disk_wal_fsync_duration_seconds',
  commit: 'etcd_disk_backend_commit_duration_seconds',
  roundTrip: 'etcd_network_peer_round_trip_time_seconds',
  sentBytes: 'etcd_network_peer_sent_bytes_total',
  sendFailures: 'etcd_network_peer_sent_failures_total',
  hasLeader: 'etcd_server_has_leader',
  quota: 'etcd_server_quota_backend_bytes',
  start: 'process_start_time_seconds',
  clusterVersion: 'etcd_cluster_version',
  revision: 'etcd_debugging_mvcc_current_revision',
  compactRevision: 'etcd_debugging_mvcc_compact_revision',
  compacted: 'etcd_debugging_mvcc_db_compaction_last',
  calls: 'grpc_server_handled_total',
  alarms: 'etcd_debugging_server_alarms',
} as const

export const surveyedFamilies: ReadonlySet<string> = new Set([
  ...Object.values(names),
  ...vitalFamilies,
  'etcd_server_is_leader',
  'etcd_server_is_learner',
  'etcd_mvcc_db_total_size_in_bytes',
  'etcd_mvcc_db_total_size_in_use_in_bytes',
])

export const seriesIn = (scrape: Scrape, name: keyof typeof names): readonly MetricSeries[] =>
  scrape.find((family) => family.name === names[name])?.series ?? []
const numberIn = (scrape: Scrape, name: keyof typeof names) => seriesIn(scrape, name)[0]?.value
const timeIn = (scrape: Scrape, name: keyof typeof names) => (numberIn(scrape, name) ?? 0) * 1000 || undefined

export function scrapedFacts(scrape: Scrape): Partial<MemberFacts> {
  const { isLeader, isLearner, version, dbSizeBytes, dbSizeInUseBytes, peers } = vitalsOf(scrape, 0)
  const leaderGauge = numberIn(scrape, 'hasLeader')
  const hasLeader = leaderGauge === undefined ? undefined : leaderGauge === 1
  // The series of a removed peer stays until the member restarts.
  const roundTrips = seriesIn(scrape, 'roundTrip').flatMap(({ labels, value, histogram }) =>
    value > 0 && histogram && peers.get(labels.To ?? '') ? percentileOf(0.5, histogram) : [],
  )
  return {
    id: scrapedMemberId(scrape) ?? undefined,
    isLeader,
    isLearner: isLearner ?? undefined,
    isHealthy: hasLeader,
    problem: hasLeader === false ? 'has no leader' : undefined,
    version: version ?? undefined,
    clusterVersion: seriesIn(scrape, 'clusterVersion').find(({ value }) => value === 1)?.labels.cluster_version,
    startedMs: timeIn(scrape, 'start'),
    dbSizeBytes: dbSizeBytes ?? undefined,
    dbSizeInUseBytes: dbSizeInUseBytes ?? undefined,
    quotaBytes: numberIn(scrape, 'quota') || undefined,
    fsyncCount: numberIn(scrape, 'fsync'),
    fsync: latencyOf(seriesIn(scrape, 'fsync')[0]),
    commit: latencyOf(seriesIn(scrape, 'commit')[0]),
    roundTripSeconds: roundTrips.length > 0 ? Math.max(...roundTrips) : undefined,
  }
}

function latencyOf(series: MetricSeries | undefined): Latency | undefined {
  if (series?.histogram === undefined || series.value < minObservations) return undefined
  return { p99Seconds: percentileOf(0.99, series.histogram), period: 'since it started' }
}

function percentileOf(quantile: number, { bounds, cumulative }: NonNullable<MetricSeries['histogram']>): number {
  const counts = cumulative.map((count, at) => count - (cumulative[at - 1] ?? 0))
  return quantileOf(quantile, bounds, counts) ?? 0
}

/** A snapshot can come from any member, so nothing is known about snapshots unless `hasAll` is true. */
export function scrapedClusterFacts(
  scrapes: readonly Scrape[],
  hasAll: boolean,
): Pick<Facts, 'compaction' | 'snapshots'> {
  const all = (read: (scrape: Scrape) => number | undefined) => scrapes.flatMap((scrape) => read(scrape) ?? [])
  const starts = all((scrape) => timeIn(scrape, 'start'))
  const compactions = all((scrape) => timeIn(scrape, 'compacted'))
  const revisions = all((scrape) => numberIn(scrape, 'revision'))
  const wasServed = scrapes
    .flatMap((scrape) => seriesIn(scrape, 'calls'))
    .some(({ labels, value }) => labels.grpc_method === 'Snapshot' && labels.grpc_code === 'OK' && value > 0)
  const firstStartMs = starts.length > 0 ? Math.min(...starts) : undefined
  const compaction = {
    revision: Math.max(...revisions),
    // etcd reports -1 until the first compaction.
    compactRevision: Math.max(0, ...all((scrape) => numberIn(scrape, 'compactRevision'))),
    idleSinceMs: compactions.length > 0 ? Math.max(...compactions) : firstStartMs,
  }
  return {
    compaction: revisions.length > 0 ? compaction : undefined,
    snapshots: starts.length > 0 && (hasAll || wasServed) ? { sinceMs: Math.max(...starts), wasServed } : undefined,
  }
}
