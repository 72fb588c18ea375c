import { type Cluster, healthOf, loadMetrics, type Member } from '../../contract'
import { memberName } from '../../core/cluster/memberName'
import { median } from '../../core/median'
import { prefixRange } from '../../core/text/keyBytes'
import { minuteMs } from '../../core/time/lengths'
import {
  certificateName,
  type Facts,
  type Latency,
  type MemberFacts,
  minObservations,
  type ReadObject,
} from '../../doctor/facts'
import { loadOf } from '../../doctor/load'
import { settingsOfStartLine } from '../../doctor/settings'
import { hasFailingStorage } from '../../format/clusterHealth'
import { kubernetesPrefixesOf } from '../../history/common/kubernetesPrefixes'
import { recordedObject } from '../../history/common/recordedObject'
import type { Scope } from '../../history/common/scope'
import { outdatedSinceMs } from '../../history/members/backupAge'
import { clusterItem } from '../../history/members/clusterItem'
import { presentMembers } from '../../history/members/presentMembers'
import { openIncidents } from '../../incidents/findIncidents'
import { storagePrefix } from '../../kubernetes'
import { keyPrefixes } from '../../kubernetes/decode/parseKey'
import { isTemporaryData } from '../../logs/parse/temporaryEtcd'
import { underMemberNames } from '../../members/logOwners'
import type { ClusterRef, ClusterRow, StoreReader } from '../../store/store'
import { backups } from '../members/backupChecks'
import { installationOf } from '../recovery/installation'
import { hasTrustedData } from '../recovery/roles'
import { situationOf } from '../recovery/situation'
import { readRow } from '../restore/exportTarget'
import { isFenced } from './distributionFacts'

/** Reads the facts for the checks of `doctor` from what was recorded. */

const recentMs = 60 * minuteMs
const stepMs = 10 * minuteMs
/** This is longer than any pause between compactions that the check accepts without a known retention. */
const compactionSearchMs = 48 * recentMs
const loadPeriodMs = 15 * minuteMs
const maxStartLines = 200

type Aggregation = Parameters<StoreReader['series']>[1]['agg']

/** Returns a function that reads a metric over the time before `toMs`. */
const seriesReader =
  (reader: StoreReader, row: ClusterRef, toMs: number) =>
  (metric: string, agg: Aggregation, lengthMs = recentMs, step = stepMs) =>
    reader.series(row, { metric, agg, fromMs: toMs - lengthMs, toMs, stepMs: step })
type ReadSeries = ReturnType<typeof seriesReader>

export async function recordedFacts(scope: Scope, row: ClusterRow): Promise<Facts> {
  const { reader, nowMs } = scope
  const read = seriesReader(reader, row, nowMs)
  const { members: items } = await presentMembers(scope, row)
  const [cluster, { last, lastGood }] = await Promise.all([
    clusterItem(scope, row),
    backups(scope, { cluster: row.name }),
  ])
  const { dbSizeBytes, quotaBytes, quotaAssumed, quotaGuessed, backup } = cluster
  const point = lastGood?.revision && lastGood.epoch && { epoch: lastGood.epoch, revision: BigInt(lastGood.revision) }
  const expiries = await read('etcdscope_certificate_expiry_time_seconds', 'last', stepMs)
  const isCurrent = cluster.state !== 'stopped' && cluster.state !== 'archived'
  const installation = await installationOf(scope, row, items)
  const { distribution } = installation
  const known = { row, cluster, members: items, installation }
  const situation = await situationOf(scope, known, { cluster: row.name, all: 'false' })
  const members = items.map((one) => ({ ...memberFacts(one), hasTrustedData: hasTrustedData(situation, one.id) }))
  return {
    nowMs,
    origin: row.source,
    commandTarget: cluster.commandTarget,
    members: await withMeasurements(reader, row, members, nowMs, 'in the last hour'),
    problems: [
      ...(isCurrent && hasFailingStorage(cluster) ? ['The API server reports that it cannot read from etcd.'] : []),
      ...cluster.diverged.map(({ name }) => `The data of ${name} differs from the others.`),
      ...(cluster.disputed ? ['The members have different data, and no majority shows which is right.'] : []),
    ],
    incidents: isCurrent ? await incidentFacts(scope, row) : undefined,
    areAlarmsDenied: cluster.source === 'etcd' && !cluster.alarmsKnown,
    alarms: isCurrent ? cluster.alarms.map(({ type }) => type) : undefined,
    notes: [],
    isComplete: items.length > 0 && !cluster.quorum.isPartial,
    isKubernetes: cluster.contents.kubernetes ?? undefined,
    distribution,
    isFenced: await isFenced(distribution, objectReader(scope, row)),
    isDegraded: cluster.degraded !== undefined,
    foreign: cluster.foreign.map(({ endpoint }) => endpoint),
    storage:
      dbSizeBytes === null || quotaAssumed === undefined
        ? undefined
        : { dbSizeBytes, quotaBytes, quotaAssumed, quotaGuessed },
    compaction: isCurrent ? await compactionOf(cluster, read, nowMs) : undefined,
    snapshots:
      backup === null || !isCurrent
        ? undefined
        : {
            sinceMs: Date.parse(backup.observedSince),
            wasServed: backup.lastSnapshotAt !== null,
            lastMs: backup.lastSnapshotAt === null ? undefined : Date.parse(backup.lastSnapshotAt),
          },
    goodBackup: point ? { file: lastGood.file, outdatedSinceMs: await outdatedSinceMs(reader, row, point) } : undefined,
    badBackup: last?.verdict === 'bad' ? last.file : undefined,
    certificates: expiries.map(({ labels, points }) => ({
      name: certificateName(labels.endpoint ?? ''),
      expiryMs: (points.at(-1)?.[1] ?? 0) * 1000,
    })),
    load: await recordedLoad(read),
    unreadable: cluster.unreadable ?? (row.source === 'apiserver' && cluster.state === 'live' ? [] : undefined),
  }
}

/** A deletion says nothing about the members, and neither does an event that was harmless and is over. */
async function incidentFacts(scope: Scope, row: ClusterRow): Promise<Facts['incidents']> {
  return (await openIncidents(scope, row)).flatMap(({ id, title, severity, quietSince, causes: [cause] }) =>
    cause === undefined || cause.kind === 'mass-deletion' || (severity === 'info' && quietSince !== undefined)
      ? []
      : { id, title, isCritical: severity === 'critical', nextStep: cause.nextStep },
  )
}

const objectReader =
  (scope: Scope, cluster: ClusterRow): ReadObject =>
  async (resource) => {
    const newest = cluster.epochs.at(-1)
    if (newest === undefined) return undefined
    const { epoch, storedRevision: revision } = newest
    for (const prefix of keyPrefixes(kubernetesPrefixesOf(scope, cluster))) {
      const range = prefixRange(storagePrefix(prefix, resource))
      const [key] = await scope.reader.keysAt(cluster, epoch, revision, range, { limit: 1, afterKey: null })
      const row = key && (await readRow(scope, { cluster, point: { epoch, revision } }, key))
      if (row) return recordedObject(row) ?? undefined
    }
    return undefined
  }

function memberFacts(member: Member): MemberFacts {
  const { id, name, clientUrls, peerUrls, isLeader, isLearner, latencyMs } = member
  const health = healthOf(member)
  const problem = name === '' ? 'was added but has not started' : latencyMs === null ? 'is down' : 'has no leader'
  return {
    id,
    name: memberName(member),
    clientUrls,
    peerUrls,
    isLeader,
    isLearner,
    isUnstarted: name === '',
    isHealthy: health === 'unknown' ? undefined : health !== 'unhealthy',
    problem: health === 'unhealthy' ? problem : undefined,
    version: member.version ?? undefined,
    dbSizeBytes: member.dbSizeBytes ?? undefined,
    dbSizeInUseBytes: member.dbSizeInUseBytes ?? undefined,
    quotaBytes: member.noQuota ? -1 : (member.quotaBytes ?? undefined),
  }
}

/** Adds what the metrics of the hour before `toMs` and the last start line show about each member. */
export async function withMeasurements(
  reader: StoreReader,
  row: ClusterRef,
  members: readonly MemberFacts[],
  toMs: number,
  period: string,
): Promise<MemberFacts[]> {
  const read = seriesReader(reader, row, toMs)
  const [syncRates, fsync, commit, roundTrips, starts, lines] = await Promise.all([
    read('etcd_disk_wal_fsync_duration_seconds', 'rate', recentMs, minuteMs),
    read('etcd_disk_wal_fsync_duration_seconds', 'p99'),
    read('etcd_disk_backend_commit_duration_seconds', 'p99'),
    read('etcd_network_peer_round_trip_time_seconds', 'avg', recentMs, minuteMs),
    read('process_start_time_seconds', 'last'),
    reader.logEntries(row, { fromMs: 0, toMs, kinds: ['starting'], order: 'desc', limit: maxStartLines }),
  ])
  const named = underMemberNames(
    lines,
    members.map(({ name, id = name }) => ({ id, name })),
  )
  return members.map((member) => {
    const pointsOf = (all: typeof starts) =>
      all
        .filter(({ labels }) => (member.id ? labels.member_id === member.id : labels.member === member.name))
        .map(({ points }) => points)
    const valuesOf = (all: typeof starts) => pointsOf(all).flatMap((points) => points.map(([, value]) => value))
    // The median of the steps describes the disk as it usually is. A single stall is an incident.
    const latencyOf = (p99: typeof fsync): Latency | undefined => {
      const p99Seconds = median(valuesOf(p99))
      const count = valuesOf(syncRates).reduce((sum, perSecond) => sum + 60 * perSecond, 0)
      if (p99Seconds === null || count < minObservations) return undefined
      return { p99Seconds, peakSeconds: Math.max(...valuesOf(p99)), period }
    }
    const usual = pointsOf(roundTrips).flatMap((points) => median(points.map(([, value]) => value)) ?? [])
    const startedMs = Math.max(0, ...pointsOf(starts).map((points) => (points.at(-1)?.[1] ?? 0) * 1000)) || undefined
    // Earlier releases stored the start of a temporary etcd too.
    const line = named.find((one) => one.member === member.name && !isTemporaryData(one.fields.details?.['data-dir']))
    const details = line !== undefined && line.atMs >= (startedMs ?? 0) - minuteMs ? line.fields.details : undefined
    return {
      ...member,
      startedMs,
      fsync: latencyOf(fsync),
      commit: latencyOf(commit),
      roundTripSeconds: usual.length > 0 ? Math.max(...usual) : undefined,
      settings: { ...member.settings, ...(details && settingsOfStartLine(details)) },
    }
  })
}

async function compactionOf(
  { revision, compactRevision }: Cluster,
  read: ReadSeries,
  nowMs: number,
): Promise<Facts['compaction']> {
  if (revision === null || compactRevision === null) return undefined
  const points = (await read('etcd_debugging_mvcc_compact_revision', 'min', compactionSearchMs)).flatMap(
    (one) => one.points,
  )
  const idle = points
    .filter(([, value]) => Math.max(0, value) === Number(compactRevision))
    .map(([atMs]) => atMs + stepMs)
  const idleSinceMs = idle.length > 0 ? Math.min(...idle) : points.length > 0 ? nowMs : undefined
  return { revision: Number(revision), compactRevision: Number(compactRevision), idleSinceMs }
}

async function recordedLoad(read: ReadSeries): Promise<Facts['load']> {
  const within = (metric: string, agg: Aggregation) => read(metric, agg, loadPeriodMs, minuteMs)
  const totalOf = (all: Awaited<ReturnType<ReadSeries>>) =>
    all.map(({ labels, points }) => ({ labels, value: points.reduce((sum, [, value]) => sum + value, 0) }))
  // A resource has samples only while it is among the largest, so the longest series gives the observed time.
  const [counts, rates] = await Promise.all([within(loadMetrics.time, 'sum'), within(loadMetrics.time, 'rate')])
  const periodMs = Math.max(
    0,
    ...counts.map(({ points }, at) =>
      points.reduce(
        (sum, [, count], step) => sum + (count > 0 ? (1000 * count) / (rates[at]?.points[step]?.[1] ?? count) : 0),
        0,
      ),
    ),
  )
  if (periodMs === 0) return undefined
  const { bytes, ...counters } = loadMetrics
  const sizes = (await within(bytes, 'last')).map(({ labels, points }) => ({ labels, value: points.at(-1)?.[1] ?? 0 }))
  const measured = new Map([[bytes as string, sizes]])
  for (const metric of Object.values(counters)) measured.set(metric, totalOf(await within(metric, 'sum')))
  return loadOf(periodMs, (metric) => measured.get(metric) ?? [])
}
