import { samplesBetween } from '../../collector/members/metrics/counterRates'
import { memberScrape } from '../../collector/members/metrics/memberScrape'
import { gauge, type Scrape } from '../../collector/members/metrics/scrape'
import { readLatencyMetric } from '../../contract'
import type { SampleInput } from '../../store'
import { quotaBytes } from '../etcd/localCluster'
import { MetricModel, normalFsyncSeconds, unaryCall } from '../etcd/metricModel'
import { type HistoryContext, readingAt } from './past'

/** This is longer than the collector's interval, because more samples would make the demo slower to start. */
const scrapeEveryMs = 30_000
const slowFsyncSeconds = 0.42

/** Converts generated scrapes to samples as the collector does, and stores them. */
export async function recordMetrics(past: HistoryContext): Promise<void> {
  const { writer, cluster, story, members, fromMs, toMs } = past
  const names = new Map(members.map(({ id, name }) => [id, name]))
  const processes = new Map<number, { readonly model: MetricModel; readonly scrape: Scrape }>()
  const scrapes: { atMs: number; samples: SampleInput[] }[] = []
  for (let atMs = fromMs + ((toMs - fromMs) % scrapeEveryMs); atMs <= toMs; atMs += scrapeEveryMs) {
    const down = members.filter((_, index) => story.isDown(index, atMs)).length
    const samples = [
      gauge('etcdscope_members', members.length),
      gauge('etcdscope_members_unhealthy', down),
      gauge('etcdscope_has_quorum', true),
      gauge('etcdscope_source_reachable', true),
      gauge('etcdscope_recording_lag_seconds', 0),
      gauge('etcdscope_failures_tolerated', 1 - down),
    ]
    for (const [index, member] of members.entries()) {
      const labels = { member: member.name, member_id: member.id }
      samples.push(gauge('up', !story.isDown(index, atMs), labels), gauge('etcdscope_member_voting', true, labels))
      if (story.isDown(index, atMs)) {
        processes.delete(index)
        continue
      }
      const { model = new MetricModel(past.random), scrape: previous = null } = processes.get(index) ?? {}
      const readSeconds = advance(model, index, atMs, past)
      const scrape = memberScrape(model.families(), member, names, atMs)
      processes.set(index, { model, scrape })
      samples.push(
        ...samplesBetween(previous, scrape),
        gauge(readLatencyMetric, readSeconds, labels),
        gauge('etcdscope_status_latency_seconds', 0.001 + past.random() * 0.001, labels),
        gauge('etcdscope_raft_term', Number(story.leaderAt(atMs).term), labels),
        gauge('etcdscope_revision', Number(readingAt(past, atMs).revision), labels),
      )
    }
    scrapes.push({ atMs, samples })
  }
  await writer.importSamples(cluster, scrapes)
  await writer.finishMetricImport(cluster, { fromMs, toMs })
}

/** Updates a member's metrics to `atMs`, and returns the latency of a read through it. */
function advance(model: MetricModel, index: number, atMs: number, past: HistoryContext): number {
  const { story, members, random } = past
  const { id = '', dbSizeBytes = 0 } = members[index] ?? {}
  const { revision, compactRevision, sizeBytes } = readingAt(past, atMs)
  const leader = story.leaderAt(atMs).index
  const isSlow = story.hasSlowDisk(index, atMs)
  const fsync = isSlow ? slowFsyncSeconds : normalFsyncSeconds
  const { seconds, writes } = model.advance(
    {
      atMs,
      id,
      sizeBytes,
      revision: Number(revision),
      isWatched: index === 0,
      leaderId: members[leader ?? -1]?.id ?? null,
      peers: members.flatMap((peer, i) => (i === index ? [] : { id: peer.id, isUp: !story.isDown(i, atMs) })),
    },
    fsync,
  )
  const isSinceLastScrape = (ms: number) => atMs - seconds * 1_000 < ms && ms <= atMs
  const elections = story.elections.filter((one) => isSinceLastScrape(one.atMs))
  const failures = elections.filter(({ kind }) => kind !== 'transfer').length
  const scaledBytes = Math.round((sizeBytes * dbSizeBytes) / readingAt(past, past.toMs).sizeBytes)
  const gauges = {
    process_max_fds: past.maxFiles,
    etcd_server_has_leader: Number(leader !== null),
    etcd_server_is_leader: Number(leader === index),
    etcd_server_proposals_pending: isSlow ? Math.round(2 + 6 * random()) : 0,
    etcd_server_quota_backend_bytes: quotaBytes,
    etcd_mvcc_db_total_size_in_bytes: scaledBytes,
    etcd_mvcc_db_total_size_in_use_in_bytes: scaledBytes,
    etcd_debugging_mvcc_current_revision: Number(revision),
    etcd_debugging_mvcc_compact_revision: Number(compactRevision),
    etcd_debugging_mvcc_watcher_total: Number(index === 0),
  }
  const increases = {
    etcd_server_leader_changes_seen_total: elections.length,
    etcd_server_proposals_committed_total: writes,
    etcd_server_proposals_applied_total: writes,
    etcd_server_proposals_failed_total: failures,
    etcd_server_heartbeat_send_failures_total: isSlow && leader === index ? Math.round(writes / 2) : 0,
  }
  for (const [name, value] of Object.entries(gauges)) model.set(name, value)
  for (const [name, value] of Object.entries(increases)) model.add(name, value)
  model.add('grpc_server_handled_total', isSlow ? failures : 0, { ...unaryCall('KV', 'Put'), grpc_code: 'Unavailable' })
  if (index === 2 && story.backupsMs.some(isSinceLastScrape)) {
    const backup = { ...unaryCall('Maintenance', 'Snapshot'), grpc_type: 'server_stream', grpc_code: 'OK' }
    model.add('grpc_server_handled_total', 1, backup)
  }
  return (0.0015 + (isSlow ? fsync / 2 : 0)) * (0.8 + 0.4 * random())
}
