// @module-tag slow

import { describe, expect, onTestFinished, test } from 'vitest'
import { builtInRules } from '@/lib/alerts/builtin'
import { problemRules } from '@/lib/alerts/builtin/problemRules'
import { backtest } from '@/lib/alerts/evaluation/backtest'
import { gapRevisions } from '@/lib/alerts/evaluation/states/historyStates'
import { unplannedLeaderChanges } from '@/lib/alerts/evaluation/states/leaderStates'
import { checkRule } from '@/lib/alerts/rules/checkRule'
import { alertRuleInput } from '@/lib/contract'
import { outsideWritePrefix } from '@/lib/kubernetes/describe/outsideWrite'
import { changeRow, clusterRow } from '../../support/fakes/fakeReader'
import { by, install, managedScript, settingsKey } from '../../support/history/managedObjects'
import { eventsOf, recordPlain } from '../../support/history/plainHistory'
import { replayedCluster } from '../../support/history/replayedCluster'
import { atMinute, cluster, FakeHistory, gib, memberLabels, minuteOf, start } from './fakeHistory'

/** The minute at which a fault starts. A gauge is affected in that sample, and a counter from the next one. */
const faultMinute = 30
const from = (value: number, before: number) => (m: number) => (m >= faultMinute ? value : before)
const during = (value: number, before: number, end: number) => (m: number) =>
  m >= faultMinute && m < end ? value : before
/** Starts a counter's fault one sample later, because the sample at `faultMinute` covers the time before the fault. */
const after = (value: number, before: number) => (m: number) => (m > faultMinute ? value : before)
const always = (value: number) => () => value
const members = ['a', 'b', 'c']
const mib = 1024 * 1024

function up(record: FakeHistory, down: Record<string, (m: number) => number>) {
  for (const member of members) record.gauge('up', memberLabels(member), down[member] ?? always(1))
}

function processStarts(record: FakeHistory, restartedAt: Record<string, number> = {}) {
  for (const member of members) {
    const at = restartedAt[member]
    // The process start time in Unix seconds. Samples after the restart report the new process.
    const value = (m: number) => (at !== undefined && m > at ? atMinute(at) / 1000 : start / 1000 - 86_400)
    record.gauge('process_start_time_seconds', memberLabels(member), value)
    record.gauge('etcdscope_raft_term', memberLabels(member), always(2))
  }
}

function database(record: FakeHistory, size: (m: number) => number, quota = 8 * gib, inUse?: (m: number) => number) {
  record.gauge('etcd_mvcc_db_total_size_in_bytes', memberLabels('a'), size)
  record.gauge('etcd_server_quota_backend_bytes', memberLabels('a'), always(quota))
  record.gauge('etcd_mvcc_db_total_size_in_use_in_bytes', memberLabels('a'), inUse ?? size)
}

const grpc = (code: string) => ({
  ...memberLabels('a'),
  grpc_service: 'etcdserverpb.KV',
  grpc_method: 'Put',
  grpc_type: 'unary',
  grpc_code: code,
})
const fsyncBounds = Array.from({ length: 14 }, (_, at) => 0.001 * 2 ** at)
const bucketOf = (seconds: number) => fsyncBounds.findIndex((bound) => seconds <= bound)

const role = (verbs: string[]) =>
  new TextEncoder().encode(
    JSON.stringify({
      kind: 'Role',
      apiVersion: 'rbac.authorization.k8s.io/v1',
      metadata: { name: 'reader', namespace: 'default', uid: 'u' },
      rules: [{ apiGroups: [''], resources: ['pods'], verbs }],
    }),
  )
function roles(record: FakeHistory, verbs: string[]) {
  const name = 'deployer'
  const key = `/registry/roles/default/${name}`
  const of = { resource: 'roles', namespace: 'default', name, manager: 'kubectl' }
  record.record.rows.push(
    changeRow(key, 1, { ...of, atMs: atMinute(1), op: 'create', value: role(['get', 'list']) }),
    changeRow(key, 2, { ...of, atMs: atMinute(faultMinute + 0.4), value: role(verbs) }),
  )
}

const running = { conn_url: 'postgres://db', state: 'running', role: 'master' }
const takeover = (at: number, to: string) => [
  [at, 'leader', null],
  [at, 'leader', to, 1],
]
const switchover = (at: number, to: string) => [[at, 'failover', { member: to }], ...takeover(at, to)]

/** Records a Patroni cluster with the leader `a`, followed by the given writes at their minutes. */
async function patroni(later) {
  const writes = [[1, 'members/a', running, 1], [1, 'members/b', running, 1], [1, 'leader', 'a', 1], ...later]
  const events = eventsOf(writes.map(([, key, ...rest]) => [`/service/db/${key}`, ...rest]))
  const timed = events.map((event, at) => ({ ...event, at: new Date(atMinute(writes[at][0])).toISOString() }))
  const recorded = await recordPlain(timed, { nowMs: atMinute(120) })
  onTestFinished(() => recorded.dispose())
  return recorded
}

/** Records a hand edit of a Helm release, which is reverted at the given minute. */
async function handEdit(revertMinute: number) {
  const script = managedScript(start + 1_000)
  install(script)
  for (const [minute, mode] of [
    [faultMinute + 0.1, 'test'],
    [revertMinute, 'live'],
  ]) {
    script.atMs = atMinute(minute)
    script.patch(settingsKey(), { data: { mode } }, by('kubectl-edit'))
  }
  const recorded = await replayedCluster({ startMs: start, writes: script.writes, rules: [], withoutProblems: true })
  await recorded.runUntil(atMinute(120), 3_600_000)
  return { scope: recorded, cluster: recorded.cluster }
}

const kubeSystem = { resource: 'configmaps', namespace: 'kube-system', name: 'coredns', manager: 'kubectl' }

function foreignUntil(record: FakeHistory, end: number) {
  const labels = { endpoint: 'http://c:2379', cluster_id: 'c2', expected_cluster_id: 'c1' }
  record.gauge('etcdscope_members', {}, always(3))
  record.gauge('etcdscope_foreign_endpoint', labels, (m) => (m >= faultMinute && m < end ? 1 : null))
}

function snapshotsAt(record: FakeHistory, minutes: readonly number[]) {
  record.gauge('etcd_server_has_leader', memberLabels('a'), always(1))
  record.counter('grpc_server_handled_total', grpc('OK'), always(1))
  record.series.push({
    id: record.series.length + 1,
    metric: 'grpc_server_handled_total',
    labels: { ...grpc('OK'), grpc_method: 'Snapshot' },
    kind: 'counter',
    bounds: [],
    samples: minutes.map((m) => ({ atMs: atMinute(m), value: 1, spanMs: 15_000 })),
  })
}

/** The API server sends 100 requests to etcd every 15 seconds. */
function storageErrors(record: FakeHistory, perSecond: (m: number) => number) {
  record.histogram('etcd_request_duration_seconds', { operation: 'update' }, [1], always(0))
  record.counter('etcd_request_errors_total', { operation: 'update' }, perSecond)
}

interface Case {
  readonly fires: (record: FakeHistory) => void
  /** The expected firings as `severity minute`, in chronological order. */
  readonly at: readonly string[]
  readonly silent: (record: FakeHistory) => void
}

const outdatedFrom = (minute: number) => ({ epoch: 1, outdatedAt: new Date(atMinute(minute)).toISOString() })

const cases: Readonly<Record<string, Case>> = {
  etcdMembersDown: {
    fires: (r) => up(r, { c: from(0, 1) }),
    at: ['warning 50'],
    silent: (r) => up(r, { c: during(0, 1, faultMinute + 20) }),
  },
  etcdInsufficientMembers: {
    fires: (r) => up(r, { b: from(0, 1), c: from(0, 1) }),
    at: ['critical 33'],
    silent: (r) => up(r, { c: from(0, 1) }),
  },
  etcdClusterIdMismatch: {
    fires: (r) => foreignUntil(r, Number.POSITIVE_INFINITY),
    at: ['critical 31'],
    silent: (r) => foreignUntil(r, faultMinute + 0.5),
  },
  etcdBackupTooOld: {
    fires: (r) => snapshotsAt(r, [faultMinute - 0.5 - 26 * 60]),
    at: ['warning 40'],
    silent: (r) => snapshotsAt(r, [faultMinute - 0.5 - 26 * 60, faultMinute + 5]),
  },
  etcdBackupCheckFailed: {
    fires: (r) => r.backupCheck('good', 10).backupCheck('bad', faultMinute).backupCheck('good', 60),
    at: ['warning 30'],
    silent: (r) => r.backupCheck('bad', -20).backupCheck('good', -10),
  },
  etcdscopeSizeLimitReached: {
    fires: (r) => r.sizeLimit('announced', faultMinute),
    at: ['warning 30'],
    silent: (r) => r.sizeLimit('met', faultMinute),
  },
  etcdBackupDataTooOld: {
    fires: (r) => r.backupCheck('good', -20, outdatedFrom(faultMinute - 0.5 - 26 * 60)),
    at: ['warning 40'],
    silent: (r) =>
      r.backupCheck('good', -20, outdatedFrom(faultMinute - 26 * 60)).backupCheck('good', faultMinute, outdatedFrom(0)),
  },
  etcdNoLeader: {
    fires: (r) => r.gauge('etcd_server_has_leader', memberLabels('c'), from(0, 1)),
    at: ['critical 31'],
    silent: (r) => r.gauge('etcd_server_has_leader', memberLabels('c'), during(0, 1, faultMinute + 0.75)),
  },
  etcdHighNumberOfLeaderChanges: {
    fires: (r) =>
      r.counter('etcd_server_leader_changes_seen_total', memberLabels('a'), (m) =>
        m > faultMinute && m <= faultMinute + 1 ? 1 / 15 : 0,
      ),
    at: ['warning 36'],
    silent: (r) =>
      r.counter('etcd_server_leader_changes_seen_total', memberLabels('a'), (m) =>
        m > faultMinute && m < faultMinute + 1 ? 1 / 15 : 0,
      ),
  },
  etcdHighNumberOfFailedGRPCRequests: {
    fires: (r) => {
      r.counter('grpc_server_handled_total', grpc('OK'), always(10))
      r.counter('grpc_server_handled_total', grpc('Unavailable'), (m) => (m > faultMinute ? 1 : null))
    },
    at: ['critical 38', 'warning 41'],
    silent: (r) => {
      r.counter('grpc_server_handled_total', grpc('OK'), always(10))
      r.counter('grpc_server_handled_total', grpc('Unavailable'), (m) => (m > faultMinute ? 0.05 : null))
      // Client errors do not count as server failures.
      r.counter('grpc_server_handled_total', grpc('InvalidArgument'), after(5, 0))
    },
  },
  etcdHighNumberOfFailedGRPCRequestsOpenShift: {
    fires: (r) => {
      r.counter('grpc_server_handled_total', grpc('OK'), always(10))
      r.counter('grpc_server_handled_total', grpc('Unavailable'), (m) => (m > faultMinute ? 1 : null))
    },
    at: ['critical 38', 'warning 41'],
    silent: (r) => {
      r.counter('grpc_server_handled_total', grpc('OK'), always(1))
      r.counter('grpc_server_handled_total', grpc('Unavailable'), after(0.5, 0))
    },
  },
  etcdGRPCRequestsSlow: {
    fires: (r) => r.histogram('grpc_server_handling_seconds', grpcTimes('unary'), [0.1, 0.2, 0.5], after(2, 0)),
    at: ['critical 41'],
    silent: (r) => r.histogram('grpc_server_handling_seconds', grpcTimes('bidi_stream'), [0.1, 0.2, 0.5], after(2, 0)),
  },
  etcdMemberCommunicationSlow: {
    fires: (r) => r.histogram('etcd_network_peer_round_trip_time_seconds', peer, [0.1, 0.2, 0.4], after(2, 0)),
    at: ['warning 41'],
    silent: (r) => r.histogram('etcd_network_peer_round_trip_time_seconds', peer, [0.05, 0.1, 0.15], after(2, 0)),
  },
  etcdHighNumberOfFailedProposals: {
    fires: (r) => r.counter('etcd_server_proposals_failed_total', memberLabels('a'), after(10, 0)),
    at: ['warning 53'],
    silent: (r) => r.counter('etcd_server_proposals_failed_total', memberLabels('a'), after(5, 0)),
  },
  etcdHighFsyncDurations: {
    fires: (r) =>
      r.histogram(
        'etcd_disk_wal_fsync_duration_seconds',
        memberLabels('a'),
        fsyncBounds,
        after(bucketOf(1), bucketOf(0.002)),
      ),
    at: ['warning 41', 'critical 42'],
    silent: (r) =>
      r.histogram(
        'etcd_disk_wal_fsync_duration_seconds',
        memberLabels('a'),
        fsyncBounds,
        after(bucketOf(0.2), bucketOf(0.002)),
      ),
  },
  etcdHighCommitDurations: {
    fires: (r) =>
      r.histogram(
        'etcd_disk_backend_commit_duration_seconds',
        memberLabels('a'),
        fsyncBounds,
        after(bucketOf(0.3), bucketOf(0.002)),
      ),
    at: ['warning 41'],
    silent: (r) =>
      r.histogram(
        'etcd_disk_backend_commit_duration_seconds',
        memberLabels('a'),
        fsyncBounds,
        after(bucketOf(0.1), bucketOf(0.002)),
      ),
  },
  etcdDatabaseQuotaLowSpace: {
    fires: (r) => database(r, from(0.96 * 8 * gib, gib)),
    at: ['critical 40'],
    silent: (r) => database(r, from(0.94 * 8 * gib, gib)),
  },
  etcdDatabaseQuotaLowSpaceOpenShift: {
    fires: (r) => database(r, from(0.8 * 8 * gib, gib)),
    at: ['warning 40', 'info 40'],
    silent: (r) => database(r, from(0.64 * 8 * gib, gib)),
  },
  // Growth is linear, so the four-hour forecast exceeds 8 GiB from minute 41 on.
  etcdExcessiveDatabaseGrowth: {
    fires: (r) => database(r, (m) => 0.99 * gib + 0.025 * gib * m),
    at: ['warning 51'],
    silent: (r) => database(r, (m) => gib + 0.02 * gib * m),
  },
  etcdDatabaseHighFragmentationRatio: {
    fires: (r) => database(r, always(400 * mib), 8 * gib, from(150 * mib, 300 * mib)),
    at: ['warning 40'],
    silent: (r) => database(r, always(400 * mib), 8 * gib, from(90 * mib, 300 * mib)),
  },
  etcdUnexplainedLeaderChurn: {
    fires: (r) => {
      processStarts(r)
      for (const at of [0.2, 1.2, 2.2]) r.leaderChange(faultMinute + at)
    },
    at: ['warning 34'],
    // A rolling restart of all three members. Each leader change is explained by a restart of the old leader.
    silent: (r) => {
      processStarts(r, { a: faultMinute + 0.3, b: faultMinute + 2.3, c: faultMinute + 4.3 })
      r.leaderChange(faultMinute + 0.2, { fromMemberId: 'id-a', toMemberId: 'id-b' })
      r.leaderChange(faultMinute + 2.2, { fromMemberId: 'id-b', toMemberId: 'id-c' })
      r.leaderChange(faultMinute + 4.2, { fromMemberId: 'id-c', toMemberId: 'id-a' })
    },
  },
  etcdUnplannedLeaderChange: {
    fires: (r) => {
      processStarts(r)
      r.leaderChange(faultMinute + 0.2)
    },
    at: ['info 31'],
    silent: (r) => {
      processStarts(r)
      r.leaderChange(faultMinute + 0.2, { planned: true })
    },
  },
  etcdQuorumAtRisk: {
    fires: (r) => {
      up(r, { c: from(0, 1) })
      r.gauge('etcdscope_failures_tolerated', {}, from(0, 1))
    },
    at: ['warning 33'],
    // A single-member cluster never tolerates a failure, so it is not reported.
    silent: (r) => {
      r.gauge('up', memberLabels('a'), always(1))
      r.gauge('etcdscope_failures_tolerated', {}, always(0))
    },
  },
  etcdMemberLagging: {
    fires: (r) => r.gauge('etcdscope_raft_lag_entries', memberLabels('b'), from(6_000, 2)),
    at: ['warning 32'],
    silent: (r) => r.gauge('etcdscope_raft_lag_entries', memberLabels('b'), from(5_000, 2)),
  },
  etcdAlarm: {
    fires: (r) => r.gauge('etcdscope_alarm', { ...memberLabels('a'), type: 'NOSPACE' }, from(1, 0)),
    at: ['critical 30'],
    silent: (r) => r.gauge('etcdscope_alarm', { ...memberLabels('a'), type: 'NOSPACE' }, always(0)),
  },
  etcdHashDivergence: {
    fires: (r) => r.gauge('etcdscope_hash_agrees', memberLabels('a'), from(0, 1)),
    at: ['critical 30'],
    silent: (r) => r.gauge('etcdscope_hash_agrees', memberLabels('a'), always(1)),
  },
  // 25 GiB are free at minute 0 and 1 GiB is written per hour, so less than 24 hours are left from minute 61 on.
  etcdQuotaFullSoon: {
    fires: (r) => database(r, (m) => gib + (gib * m) / 60, 26 * gib),
    at: ['warning 91'],
    silent: (r) => database(r, (m) => gib + (gib * m) / 120, 26 * gib),
  },
  etcdCertificateExpiring: {
    fires: (r) =>
      r.gauge(
        'etcdscope_certificate_expiry_time_seconds',
        endpoint,
        always(start / 1000 + 14 * 86_400 + faultMinute * 60),
      ),
    at: ['warning 41'],
    silent: (r) => r.gauge('etcdscope_certificate_expiry_time_seconds', endpoint, always(start / 1000 + 15 * 86_400)),
  },
  etcdSlowWatchers: {
    fires: (r) => r.gauge('etcd_debugging_mvcc_slow_watcher_total', memberLabels('a'), from(2, 0)),
    at: ['warning 37'],
    silent: (r) => r.gauge('etcd_debugging_mvcc_slow_watcher_total', memberLabels('a'), during(2, 0, faultMinute + 6)),
  },
  etcdLeaseStorm: {
    fires: (r) => r.counter('etcd_debugging_lease_granted_total', memberLabels('a'), after(60, 1)),
    at: ['warning 39'],
    silent: (r) => r.counter('etcd_debugging_lease_granted_total', memberLabels('a'), after(45, 1)),
  },
  etcdWriterDominates: {
    fires: (r) => {
      r.counter('etcd_mvcc_put_total', memberLabels('a'), after(30, 0))
      writeActivity(r, { hot: 90, calm: 10 })
    },
    at: ['info 55'],
    silent: (r) => {
      r.counter('etcd_mvcc_put_total', memberLabels('a'), after(30, 0))
      writeActivity(r, { hot: 70, calm: 30 })
    },
  },
  etcdscopeRecordingBehind: {
    fires: (r) => r.gauge('etcdscope_recording_lag_seconds', {}, from(90, 0)),
    at: ['warning 32'],
    silent: (r) => r.gauge('etcdscope_recording_lag_seconds', {}, from(59, 0)),
  },
  etcdscopeRecordingGap: {
    fires: (r) => gap(r, faultMinute + 0.4),
    at: ['warning 31'],
    // One gap is old, and the other covers revisions that were compacted before recording started.
    silent: (r) => gap(r, -20, faultMinute + 0.4),
  },
  ResourceUnreadable: {
    fires: (r) => unreadable(r, (m) => m >= faultMinute),
    at: ['warning 32'],
    // The last sample is still within the lookback, but the collector's later status no longer has it.
    silent: (r) => unreadable(r, (m) => m >= faultMinute && m < faultMinute + 1),
  },
  KubernetesWritesStopped: {
    fires: (r) => r.gauge('etcdscope_kubernetes_silence_seconds', {}, (m) => (m >= faultMinute ? 45 : null)),
    at: ['warning 31'],
    // The API server restarts, and the collector's next status no longer has the sample.
    silent: (r) => {
      r.gauge('etcdscope_source_reachable', {}, always(1))
      r.gauge('etcdscope_kubernetes_silence_seconds', {}, (m) =>
        m >= faultMinute && m < faultMinute + 0.5 ? 45 : null,
      )
    },
  },
  etcdscopeMembersUnobserved: {
    // A second member and another cause continue the alert.
    fires: (r) => {
      r.gauge('etcdscope_source_reachable', {}, always(1))
      r.gauge('etcdscope_members_unobserved', { cause: 'reset' }, (m) => (m >= faultMinute && m < 35 ? 1 : null))
      r.gauge('etcdscope_members_unobserved', { cause: 'denied' }, (m) => (m >= 35 ? 2 : null))
    },
    at: ['warning 31'],
    silent: (r) => {
      r.gauge('etcdscope_source_reachable', {}, always(1))
      r.gauge('etcdscope_members_unobserved', {}, (m) => (m >= faultMinute && m < faultMinute + 0.5 ? 3 : null))
    },
  },
  etcdscopeSourceUnreachable: {
    fires: (r) => r.gauge('etcdscope_source_reachable', {}, from(0, 1)),
    at: ['critical 32'],
    silent: (r) => r.gauge('etcdscope_source_reachable', {}, during(0, 1, faultMinute + 2)),
  },
  WorkloadNotConverged: {
    fires: (r) =>
      r.lane('Deployment', 'web', [
        [0, 'Current'],
        [faultMinute, 'InProgress'],
      ]),
    at: ['warning 47'],
    silent: (r) =>
      r.lane('Deployment', 'web', [
        [0, 'Current'],
        [faultMinute, 'InProgress'],
        [faultMinute + 15, 'Current'],
        [faultMinute + 16, 'InProgress'],
        [faultMinute + 20, 'gone'],
      ]),
  },
  WorkloadRolloutFailed: {
    fires: (r) =>
      r
        .lane('Deployment', 'web', [
          [0, 'Current'],
          [faultMinute - 5, 'InProgress'],
          [faultMinute + 0.4, 'Failed'],
        ])
        .failedRollout(faultMinute + 0.4),
    at: ['warning 32'],
    silent: (r) =>
      r.lane('Deployment', 'web', [
        [0, 'Current'],
        [faultMinute, 'InProgress'],
        [faultMinute + 1, 'Current'],
      ]),
  },
  DeletionHangs: {
    fires: (r) => deletion(r, null),
    at: ['warning 47'],
    silent: (r) => deletion(r, faultMinute + 10),
  },
  ConfigurationDrift: {
    fires: () => handEdit(60),
    at: ['warning 46'],
    silent: () => handEdit(faultMinute + 10),
  },
  WritersFight: {
    fires: (r) => replicas(r, ['keda-operator', 'argocd-controller']),
    at: ['warning 42'],
    // One Deployment has a single autoscaler. The other has two managers that write different fields.
    silent: (r) => {
      replicas(r, ['kube-controller-manager'])
      replicas(r, ['keda-operator', 'argocd-controller'], 'apart')
    },
  },
  StorageRequestsSlow: {
    fires: (r) => r.histogram('etcd_request_duration_seconds', { operation: 'update' }, [0.1, 1, 2], after(2, 0)),
    at: ['warning 41'],
    silent: (r) => r.histogram('etcd_request_duration_seconds', { operation: 'list' }, [0.1, 1, 2], after(2, 0)),
  },
  StorageRequestsFailing: {
    fires: (r) => storageErrors(r, after(3, 0)),
    at: ['critical 36'],
    silent: (r) => storageErrors(r, during(6, 0, faultMinute + 1)),
  },
  TooManyObjects: {
    fires: (r) => r.gauge('apiserver_storage_objects', { resource: 'jobs.batch' }, from(250_000, 10)),
    at: ['warning 45'],
    silent: (r) => r.gauge('apiserver_storage_objects', { resource: 'pods' }, from(150_000, 10)),
  },
  NodeNotReady: {
    fires: (r) =>
      r.lane('Node', 'worker-1', [
        [0, 'Current'],
        [faultMinute, 'InProgress'],
      ]),
    at: ['warning 35'],
    silent: (r) =>
      r.lane('Node', 'worker-1', [
        [0, 'Current'],
        [faultMinute, 'InProgress'],
        [faultMinute + 5, 'Current'],
        [faultMinute + 6, 'gone'],
      ]),
  },
  ApplicationLeaderChurn: {
    fires: () => patroni([30.1, 31.1, 32.1, 33.1].flatMap((at, index) => takeover(at, index % 2 ? 'a' : 'b'))),
    at: ['warning 34'],
    silent: () => patroni([30.1, 31.1, 32.1, 33.1].flatMap((at, index) => switchover(at, index % 2 ? 'a' : 'b'))),
  },
  ApplicationFailover: {
    fires: () => patroni(takeover(30.1, 'b')),
    at: ['warning 31'],
    silent: () => patroni(switchover(30.1, 'b')),
  },
  ApplicationNoPrimary: {
    fires: () => patroni([[30.1, 'leader', null]]),
    at: ['critical 32'],
    silent: () =>
      patroni([
        [30.9, 'leader', null],
        [31.5, 'leader', 'b', 1],
      ]),
  },
  ApplicationNotConverged: {
    fires: () => patroni([[30.1, 'members/b', { ...running, pending_restart: true }, 1]]),
    at: ['warning 47'],
    silent: () =>
      patroni([
        [30.1, 'members/b', { ...running, pending_restart: true }, 1],
        [40, 'members/b', running, 1],
      ]),
  },
  ConfigurationChanged: {
    fires: (r) =>
      r.record.rows.push(
        changeRow('/registry/configmaps/kube-system/coredns', 1, { ...kubeSystem, atMs: atMinute(faultMinute + 0.4) }),
      ),
    at: ['info 31'],
    silent: (r) =>
      r.record.rows.push(
        changeRow('/registry/configmaps/default/x', 1, {
          ...kubeSystem,
          namespace: 'default',
          atMs: atMinute(faultMinute + 0.4),
        }),
        // A ConfigMap that the API server maintains itself.
        changeRow('/registry/configmaps/kube-system/extension-apiserver-authentication', 2, {
          ...kubeSystem,
          manager: 'kube-apiserver',
          atMs: atMinute(faultMinute + 0.4),
        }),
        changeRow('/registry/configmaps/kube-system/x', 2, {
          ...kubeSystem,
          significance: 'heartbeat',
          atMs: atMinute(faultMinute + 0.5),
        }),
      ),
  },
  SecretNotRotated: {
    fires: (r) => secret(r, start - 365 * 86_400_000 + faultMinute * 60_000, 'database'),
    at: ['info 91'],
    silent: (r) => {
      secret(r, start - 300 * 86_400_000, 'database')
      secret(r, start - 700 * 86_400_000, 'sh.helm.release.v1.app.v1')
    },
  },
  AuditLogStopped: {
    fires: (r) => writesAfterLastAuditEvent(r, 'configmaps'),
    at: ['warning 41'],
    silent: (r) => writesAfterLastAuditEvent(r, 'leases'),
  },
  WriteOutsideApiserver: {
    fires: (r) =>
      r.record.rows.push(
        changeRow('/registry/pods/default/p', 1, {
          summary: `${outsideWritePrefix}: image`,
          atMs: atMinute(faultMinute + 0.4),
        }),
      ),
    at: ['warning 31'],
    silent: (r) =>
      r.record.rows.push(
        changeRow('/registry/pods/default/p', 1, { summary: 'image changed', atMs: atMinute(faultMinute + 0.4) }),
      ),
  },
  RBACWidened: {
    fires: (r) => roles(r, ['get', 'list', 'delete']),
    at: ['warning 31'],
    silent: (r) => roles(r, ['get']),
  },
  etcdAccessWidened: {
    fires: (r) => rootRole(r, 'role-granted'),
    at: ['warning 31'],
    silent: (r) => rootRole(r, 'role-revoked'),
  },
}

/** The change was made during a stop that was longer than the rule's window. */
function rootRole({ record }: FakeHistory, kind: string) {
  const span = { fromMs: atMinute(1), toMs: atMinute(faultMinute + 0.4) }
  record.authChanges.push({
    id: 1,
    ...span,
    widens: kind === 'role-granted',
    edit: { kind, user: 'shop', role: 'root' },
  })
}

function deletion(r: FakeHistory, goneAt: number | null) {
  const key = '/registry/persistentvolumeclaims/default/data'
  r.record.rows.push(changeRow(key, 1, { op: 'update', summary: 'deletion requested', atMs: atMinute(faultMinute) }))
  if (goneAt !== null) r.record.rows.push(changeRow(key, 2, { op: 'delete', atMs: atMinute(goneAt) }))
}

/** Writes a Deployment once a minute, alternating between the managers and between two replica counts. */
function replicas(r: FakeHistory, managers: readonly string[], name = 'api') {
  const of = { resource: 'deployments', namespace: 'default', name, op: 'update' } as const
  for (let i = 0; i <= 12; i++) {
    const object = {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name },
      spec: name === 'apart' ? { replicas: (i + 1) >> 1, minReadySeconds: i >> 1 } : { replicas: 2 + (i % 2) },
    }
    const manager = managers[i % managers.length] ?? null
    const value = Buffer.from(JSON.stringify(object))
    r.record.rows.push(
      changeRow(`/registry/deployments/default/${name}`, i + 1, {
        ...of,
        manager,
        value,
        atMs: atMinute(faultMinute + i),
      }),
    )
  }
}

const peer = { ...memberLabels('a'), to: 'b' }
const endpoint = { ...memberLabels('a'), endpoint: 'etcd-a:2379' }
const grpcTimes = (type: string) => ({ ...memberLabels('a'), grpc_service: 's', grpc_method: 'Range', grpc_type: type })

function writeActivity(record: FakeHistory, bytes: Record<string, number>) {
  const points = Array.from({ length: 121 * 6 }, (_, at) => start + at * 10_000)
  record.record.activity = {
    series: Object.entries(bytes).map(([label, each]) => ({
      label,
      points: points.map((t): [number, number] => [t, each]),
    })),
    labels: 2,
  }
}

function writesAfterLastAuditEvent(r, resource: string) {
  r.lastAuditMs = atMinute(faultMinute)
  const write = (of: string, minute: number) =>
    changeRow(`/registry/${of}/shop/a`, minute, { resource: of, atMs: atMinute(minute) })
  r.record.rows.push(write('configmaps', faultMinute - 1), ...[3, 4, 5].map((at) => write(resource, faultMinute + at)))
}

function unreadable(record: FakeHistory, isFailing: (minute: number) => boolean) {
  record.gauge('etcdscope_source_reachable', {}, always(1))
  record.gauge('etcdscope_resource_unreadable', { resource: 'secrets' }, (m) => (isFailing(m) ? 1 : null))
}

function gap(record: FakeHistory, minutes: number, beforeRecord: number | null = null) {
  const times = { beforeMs: null, afterMs: null }
  record.record.clusters = [
    clusterRow({
      gaps: [
        {
          epoch: 1,
          fromRevision: 5n,
          toRevision: 9n,
          reason: 'compacted',
          atMs: atMinute(minutes),
          ...times,
        },
        ...(beforeRecord === null
          ? []
          : [{ epoch: 1, fromRevision: 1n, toRevision: 4n, reason: 'before', atMs: atMinute(beforeRecord), ...times }]),
      ],
    }),
  ]
}

function secret(record: FakeHistory, atMs: number, name: string) {
  const revision = record.record.rows.length + 1
  const of = { resource: 'secrets', namespace: 'default', name, op: 'create' as const, atMs }
  record.record.rows.push(changeRow(`/registry/secrets/default/${name}`, revision, of))
}

/** With `noPendingPeriod`, the rule fires as soon as its condition is true. */
async function firingsOf(name: string, fill: (record: FakeHistory) => void, noPendingPeriod = false) {
  const found = builtInRules.find((one) => one.name === name)
  if (found === undefined) throw new Error(`no rule ${name}`)
  const thresholds = found.thresholds.map((threshold) => ({ ...threshold, forMs: 0 }))
  const rule = noPendingPeriod ? { ...found, thresholds } : found
  const record = new FakeHistory()
  const recorded = await fill(record)
  const result = await backtest({
    reader: recorded?.scope?.reader ?? record.reader(),
    cluster: recorded?.cluster ?? cluster,
    rule,
    fromMs: start,
    toMs: atMinute(120),
    intervalMs: 60_000,
    series: false,
    thresholds: [],
    elapsedMs: () => performance.now(),
  })
  return result.firings.map((firing) => `${firing.severity} ${minuteOf(firing.from)}`)
}

describe('built-in rules', () => {
  test('a difference that no majority decides fires once, for the cluster', async () => {
    const fill = (r: FakeHistory) => {
      r.gauge('etcdscope_members', {}, always(3))
      for (const member of members)
        r.gauge('etcdscope_hash_agrees', memberLabels(member), (m) => (m < faultMinute ? 1 : null))
      r.gauge('etcdscope_hash_agrees', {}, (m) => (m < faultMinute ? null : 0))
    }
    expect(await firingsOf('etcdHashDivergence', fill)).toEqual(['critical 30'])
  })

  test('are valid, uniquely named and all covered by a test case', () => {
    for (const rule of builtInRules) {
      expect(alertRuleInput.parse(rule)).toEqual(rule)
      expect(() => checkRule(rule)).not.toThrow()
      expect(Object.keys(rule.annotations)).toEqual(['summary', 'description', 'runbook'])
    }
    expect(new Set(builtInRules.map((rule) => rule.name)).size).toBe(builtInRules.length)
    // These rules are tested in query/situations.test.ts, query/incidents/incidents.test.ts and stoppedComponent.test.ts.
    const elsewhere = [...problemRules.map(({ rule }) => rule.name), 'etcdIncident', 'ControlPlaneComponentStopped']
    expect([...Object.keys(cases), ...elsewhere, 'etcdscopeWatchdog'].sort()).toEqual(
      builtInRules.map((rule) => rule.name).sort(),
    )
  })

  test.each(Object.entries(cases))('%s fires at the expected minute', async (name, { fires, at }) => {
    expect(await firingsOf(name, fires)).toEqual(at)
  })

  test.each(Object.entries(cases))('%s does not fire for a near miss', async (name, { silent }) => {
    expect(await firingsOf(name, silent)).toEqual([])
  })

  test.each([0, 1, null])('the watchdog fires once while the source reports %s', async (value) => {
    const fill = (r: FakeHistory) => r.gauge('etcdscope_source_reachable', {}, () => value)
    expect(await firingsOf('etcdscopeWatchdog', fill)).toEqual([expect.stringMatching(/^info /)])
  })

  test('etcdscopeSourceUnreachable fires when the collector stops reporting', async () => {
    const fill = (r: FakeHistory) => r.gauge('etcdscope_source_reachable', {}, (m) => (m < faultMinute ? 1 : null))
    // The last sample is at 29:45. The collector counts as down three intervals later.
    expect(await firingsOf('etcdscopeSourceUnreachable', fill)).toEqual(['critical 33'])
  })

  test.each([
    { calls: 1, firings: [] },
    { calls: 2, firings: [] },
    { calls: 6, firings: ['critical 31', 'warning 31'] },
  ])('a method with $calls calls in 5 minutes, all failed, fires $firings', async ({ calls, firings }) => {
    // This is how etcd counts a HashKV request that it denies to a non-root user.
    const labels = { ...grpc('Unknown'), grpc_service: 'etcdserverpb.Maintenance', grpc_method: 'HashKV' }
    const denied = (r: FakeHistory) =>
      r.counter('grpc_server_handled_total', labels, (m) => (m === faultMinute + 0.5 ? calls / 15 : 0))
    expect(await firingsOf('etcdHighNumberOfFailedGRPCRequests', denied, true)).toEqual(firings)
  })

  test('one burst of failed requests on a quiet cluster does not page', async () => {
    const fill = (r: FakeHistory) => {
      r.counter('grpc_server_handled_total', grpc('OK'), always(0.07))
      r.counter('grpc_server_handled_total', grpc('Unavailable'), (m) =>
        m >= faultMinute && m <= faultMinute + 0.5 ? 0.2 : 0,
      )
    }
    expect(await firingsOf('etcdHighNumberOfFailedGRPCRequests', fill)).toEqual([])
  })

  test.each([
    { role: 'voter', fires: true },
    { role: 'learner', fires: false },
    { role: 'removed member', fires: false },
  ])('a lagging $role without a leader fires alerts: $fires', async ({ role, fires }) => {
    const fill = (r: FakeHistory) => {
      const ofC = (metric: string, value: (m: number) => number) =>
        r.gauge(metric, memberLabels('c'), (m) => (role === 'removed member' && m > faultMinute ? null : value(m)))
      r.gauge('etcdscope_members', {}, always(2)).gauge('etcdscope_member_voting', memberLabels('a'), always(1))
      ofC('etcdscope_member_voting', always(Number(role !== 'learner')))
      ofC('etcd_server_is_learner', always(Number(role === 'learner')))
      ofC('etcd_server_has_leader', from(0, 1))
      ofC('etcdscope_raft_lag_entries', from(9_000, 0))
    }
    expect(await firingsOf('etcdNoLeader', fill)).toEqual(fires ? ['critical 31'] : [])
    expect(await firingsOf('etcdMemberLagging', fill)).toEqual(fires ? ['warning 32'] : [])
  })

  test('etcdMembersDown does not count the survivor of a lost quorum', async () => {
    const record = new FakeHistory()
    up(record, { b: from(0, 1), c: from(0, 1) })
    record.gauge('etcdscope_members', {}, always(3))
    record.gauge('etcdscope_members_unhealthy', {}, from(3, 0))
    const rule = builtInRules.find(({ name }) => name === 'etcdMembersDown')
    const range = { fromMs: start, toMs: atMinute(60), intervalMs: 60_000 }
    const { firings } = await backtest({
      reader: record.reader(),
      cluster,
      rule,
      ...range,
      thresholds: [],
      elapsedMs: () => 0,
    })
    expect(firings).toMatchObject([{ peak: 2 }])
  })

  test('etcdAlarm fires for a cluster-wide alarm without a member', async () => {
    const corrupt = (r: FakeHistory) => r.gauge('etcdscope_alarm', { member_id: '0', type: 'CORRUPT' }, from(1, 0))
    expect(await firingsOf('etcdAlarm', corrupt)).toEqual(['critical 30'])
  })

  test('etcdExcessiveDatabaseGrowth does not fire once the file has shrunk', async () => {
    const burst = (after: number) => (r) => database(r, (m) => (m < 30 ? 0.1 * gib : m < 39 ? 8 * gib : after))
    expect(await firingsOf('etcdExcessiveDatabaseGrowth', burst(0.1 * gib))).toEqual([])
    expect(await firingsOf('etcdExcessiveDatabaseGrowth', burst(8 * gib))).toHaveLength(1)
  })

  test('etcdExcessiveDatabaseGrowth goes on if the growth continues after a defragmentation', async () => {
    const defragmentedAt = (minute: number) => (r) => database(r, (m) => (1 + 0.05 * m - (m >= minute ? 0.7 : 0)) * gib)
    expect(await firingsOf('etcdExcessiveDatabaseGrowth', defragmentedAt(60))).toHaveLength(1)
  })

  test.each(['etcdDatabaseQuotaLowSpace', 'etcdExcessiveDatabaseGrowth', 'etcdQuotaFullSoon'])(
    '%s does not fire if the quota is disabled',
    async (name) => {
      expect(await firingsOf(name, (r) => database(r, (m) => gib + gib * m, -1))).toEqual([])
    },
  )

  test.each(['etcdDatabaseQuotaLowSpace', 'etcdDatabaseQuotaLowSpaceOpenShift', 'etcdQuotaFullSoon'])(
    '%s is only a warning if the quota is guessed',
    async (name) => {
      const severities = async (guessed: number) => {
        const firings = await firingsOf(name, (r) => {
          database(r, (m) => 1.9 * gib + (m * gib) / 1000, 2 * gib)
          r.gauge('etcdscope_quota_guessed', { member: 'etcd' }, always(guessed))
        })
        return firings.map((one) => one.split(' ')[0])
      }
      expect(await severities(0)).toContain('critical')
      expect((await severities(1)).filter((one) => one !== 'info')).toEqual(['warning'])
    },
  )

  test('etcdQuotaFullSoon uses only the growth since the last defragmentation', async () => {
    const size = (m: number) => (m < faultMinute ? 7 * gib : gib + ((m - faultMinute) * gib) / 20)
    expect(await firingsOf('etcdQuotaFullSoon', (r) => database(r, size))).toEqual(['critical 48', 'warning 68'])
  })

  test('a leader change of unknown type counts, but is not called unplanned', async () => {
    const record = new FakeHistory().leaderChange(30, { transition: 'crash' })
    record.leaderChange(31, { transition: 'inconclusive' }).leaderChange(32, { transition: 'transfer', planned: true })
    const [nowMs, windowMs] = [atMinute(40), 900_000]
    const measure = await unplannedLeaderChanges.read(record.reader(), cluster, {
      fromMs: nowMs,
      toMs: nowMs,
      windowMs,
    })
    const details = {
      changes: '2 leader changes (1 unplanned, 1 unknown)',
      latest: 'leader change (type unknown)',
      excluded: ', 1 more not counted',
    }
    expect(measure({ nowMs, series: () => [] })).toMatchObject([{ value: 2, details }])
  })

  test.each([
    ['each leader restarts once', 'abc', 2, 0],
    ['the first leader restarts again', 'aba', 2, 1],
    ['a fourth leader restarts', 'abca', 2, 1],
    ['a second rolling restart follows much later', 'abcabc', 6, 0],
  ])('tells restarts of unknown type from a rolling restart if %s', async (_, leaders, minutesApart, alerts) => {
    const restarts = [...leaders].map((member, turn) => ({ member, minute: 30.3 + turn * minutesApart }))
    const fill = (record: FakeHistory) => {
      for (const member of members) {
        const lastRestart = (now: number) =>
          restarts.findLast((restart) => restart.member === member && now > restart.minute)
        record.gauge(
          'process_start_time_seconds',
          memberLabels(member),
          (now) => atMinute(lastRestart(now)?.minute ?? -1_440) / 1000,
        )
        record.gauge('etcdscope_raft_term', memberLabels(member), always(2))
      }
      for (const { member, minute } of restarts)
        record.leaderChange(minute - 0.1, { fromMemberId: `id-${member}`, transition: 'metrics' })
    }
    expect(await firingsOf('etcdUnexplainedLeaderChurn', fill)).toHaveLength(alerts)
  })

  test('a crash-looping leader counts as churn, although a restart explains each change', async () => {
    const fires = (r: FakeHistory) => {
      const restarts = [30.3, 32.3, 34.3, 36.3]
      const value = (m: number) => {
        const last = restarts.findLast((at) => m > at)
        return last === undefined ? start / 1000 - 86_400 : atMinute(last) / 1000
      }
      r.gauge('process_start_time_seconds', memberLabels('a'), value)
      r.gauge('etcdscope_raft_term', memberLabels('a'), always(2))
      for (const at of restarts) r.leaderChange(at - 0.1)
    }
    expect(await firingsOf('etcdUnexplainedLeaderChurn', fires)).toEqual(['warning 36'])
  })

  test.each([
    ['shutdown', [], []],
    ['transfer', [], []],
    ['crash', ['warning 36'], ['warning 32']],
  ] as const)(
    'four leader changes by %s during restarts fire only if they are unplanned',
    async (transition, upstream, churn) => {
      const fill = (r: FakeHistory) => {
        cases.etcdHighNumberOfLeaderChanges?.fires(r)
        r.gauge('etcdscope_members', {}, always(3))
        processStarts(r, { a: faultMinute + 0.3, b: faultMinute + 0.5, c: faultMinute + 0.7 })
        for (const [at, member] of [...members, 'a'].entries()) {
          r.leaderChange(faultMinute + 0.2 * (at + 1), {
            fromMemberId: `id-${member}`,
            transition,
            planned: transition !== 'crash',
          })
        }
      }
      expect(await firingsOf('etcdHighNumberOfLeaderChanges', fill)).toEqual(upstream)
      expect(await firingsOf('etcdUnexplainedLeaderChurn', fill)).toEqual(churn)
    },
  )

  test('a leader change is unplanned if the frozen leader returns without a restart', async () => {
    const fires = (r: FakeHistory) => {
      const process = (m: number) => (m >= faultMinute && m < faultMinute + 2 ? null : start / 1000 - 86_400)
      r.gauge('process_start_time_seconds', memberLabels('a'), process)
      r.gauge('etcdscope_raft_term', memberLabels('b'), always(2))
      up(r, { a: during(0, 1, faultMinute + 2) })
      r.leaderChange(faultMinute + 0.2)
    }
    // The alert waits while the member could be restarting. At minute 32, its unchanged start time rules that out.
    expect(await firingsOf('etcdUnplannedLeaderChange', fires)).toEqual(['info 32'])
  })
})

test.each([
  ['/registry/csidrivers/', 0],
  ['/registry/events/', 0],
  ['/registry/pods/', 5],
])('a gap of %s counts %i revisions, if only a Pod and an Event changed in it', async (prefix, value) => {
  const gaps = [{ epoch: 1, fromRevision: 5n, toRevision: 9n, reason: 'dropped', atMs: start, keyPrefixes: [prefix] }]
  const reader = {
    cluster: async () => clusterRow({ gaps }),
    changes: async (_, { keyRange }) =>
      /pods|events/.test(Buffer.from(keyRange.from).toString()) ? [changeRow('key', 6)] : [],
  }
  const at = await gapRevisions.read(reader, cluster, { fromMs: start, toMs: start, windowMs: 60_000 })
  expect(at({ nowMs: start })).toMatchObject([{ value }])
})

test('a second gap has its own alert, and the first list of a resource has none', async () => {
  const gapAt = (toRevision: bigint, kind: string, atMs: number) => {
    return {
      epoch: 1,
      fromRevision: toRevision - 4n,
      toRevision,
      kind,
      reason: '',
      atMs,
      beforeMs: null,
      afterMs: null,
    }
  }
  const gaps = [
    gapAt(9n, 'lost', atMinute(10)),
    gapAt(19n, 'first-list', atMinute(12)),
    gapAt(29n, 'lost', atMinute(14)),
  ]
  const fill = (r: FakeHistory) => {
    r.record.clusters = [clusterRow({ gaps })]
  }
  expect((await firingsOf('etcdscopeRecordingGap', fill)).sort()).toEqual(['warning 10', 'warning 14'])
})
