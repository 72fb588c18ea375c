import { type Cluster, commandTargetOf, hasPartialMemberList, type Member, quorumOf } from '../../contract'
import { asShown } from '../../core/cluster/memberName'
import { compareVersions } from '../../core/cluster/serverVersion'
import { timeOf, timeOrNull } from '../../core/time/instant'
import type { ClusterRow, EpochRow, GapRow } from '../../store/store'
import { contentsOf } from '../applications/contents'
import { changeCoverage, epochRecordedFromMs, rangeItem } from '../common/coverage'
import { freshnessOf } from '../common/freshness'
import { ifAllowed } from '../common/ifAllowed'
import { type RecordedSnapshot, snapshotOf, stalenessMessage } from '../common/recordedSnapshot'
import type { Scope } from '../common/scope'
import { backupOf } from './backup'
import { mostlyFreeOf } from './mostlyFree'
import { presentMembers } from './presentMembers'
import { liveBytesOf, quotaForecast } from './quota'

export async function clusterItem(scope: Scope, row: ClusterRow): Promise<Cluster> {
  const snapshot = snapshotOf(row, scope.nowMs)
  const silence = stalenessMessage(row, snapshot, scope.nowMs)
  const staleness = await preferWriteError(scope, silence)
  const isCollectorSilent =
    snapshot !== null &&
    !row.archivedMs &&
    !row.storageError &&
    !row.renamedFrom &&
    silence !== null &&
    staleness === silence
  const lastSnapshot = snapshot?.document ?? null
  const { members, isCutOff } = await presentMembers(scope, row)
  const epoch = row.epochs.at(-1)
  const recordedFromMs = epoch === undefined ? null : epochRecordedFromMs(row, epoch)
  const isPartial = lastSnapshot !== null && hasPartialMemberList(lastSnapshot)
  const disputed = asShown(members).flatMap(({ id, name, isDisputed }) => (isDisputed ? [{ memberId: id, name }] : []))
  const degraded = asShown(members).flatMap(({ id, name, isLearner, degraded: reason }) =>
    reason === null || isLearner ? [] : [{ memberId: id, name, reason }],
  )
  const notConfiguration = lastSnapshot?.corrections?.notConfiguration ?? []
  const unreadable = lastSnapshot?.unreadable ?? []
  const sizes = { ...sizesOf(members), ...lastSnapshot?.storage }
  // If the cluster's history cannot be read, the list must still show the other clusters.
  const isReadable = row.storageError === undefined
  const forecast = isReadable
    ? await ifAllowed(quotaForecast(scope.reader, row, sizes.quotaBytes, scope.nowMs, members))
    : null
  const isFull = isReadable && lastSnapshot?.alarms.some(({ type }) => type === 'NOSPACE')
  const liveBytes = isFull ? await ifAllowed(liveBytesOf(scope.reader, row, scope.nowMs)) : null
  const logSources = isReadable && lastSnapshot?.readsLog ? await ifAllowed(scope.reader.logSources(row)) : null
  const freshness = freshnessOf(row, scope.nowMs, logSources ?? [])
  // Until a watch is confirmed after sleep, the absence of a backlog does not mean that there is no lag.
  const isUnconfirmed = lastSnapshot?.state === 'live' && lastSnapshot.confirmed?.keys?.isOverdue
  const lagMs = isUnconfirmed && freshness.keys ? scope.nowMs - Date.parse(freshness.keys.asOf) : lastSnapshot?.lagMs
  const collector = collectorState(snapshot, staleness, epoch)
  const quorum = quorumOf(members, lastSnapshot?.healthy ?? null, isPartial)
  const mostlyFree = staleness === null && collector.state !== 'archived' && !isPartial && mostlyFreeOf(members)
  const { lostSight, servedAt } = staleness === null && collector.state !== 'archived' ? (lastSnapshot ?? {}) : {}
  return {
    ...(isCollectorSilent && { isCollectorSilent }),
    name: row.name,
    clusterId: lastSnapshot?.clusterId ?? epoch?.etcdClusterId ?? null,
    epoch: epoch?.epoch ?? 1,
    source: row.source,
    demo: row.demo,
    commandTarget: commandTargetOf(row),
    labels: lastSnapshot?.labels ?? {},
    ...(lastSnapshot?.links && { links: lastSnapshot.links }),
    ...(notConfiguration.length > 0 && { notConfiguration }),
    version: lastSnapshot?.version ?? lastKnownVersion(members),
    ...(lastSnapshot?.readsLog && { readsLog: true }),
    ...(lastSnapshot?.lastObserved && { lastObserved: lastSnapshot.lastObserved }),
    ...(lostSight && { lostSight }),
    ...collector,
    // A link that hangs causes no error of the watch at first.
    ...(isCutOff && collector.error === null && { error: 'No member responds.' }),
    ...(Object.keys(freshness).length > 0 && { freshness }),
    leader: staleness === null && !lastSnapshot?.confirmed?.members?.isOverdue ? (lastSnapshot?.leader ?? null) : null,
    raftTerm: lastSnapshot?.raftTerm ?? null,
    quorum: { ...quorum, ...(servedAt && quorum.state !== 'available' && { servedAt }) },
    revision: lastSnapshot?.revision ?? null,
    compactRevision: lastSnapshot?.compactRevision ?? null,
    storedRevision: epoch && epoch.storedRevision > 0n ? String(epoch.storedRevision) : null,
    lagMs: staleness === null ? (lagMs ?? null) : null,
    firstTime: timeOrNull(epoch?.firstMs ?? null),
    ...(recordedFromMs !== null && { recordedSince: timeOf(recordedFromMs) }),
    epochs: row.epochs.map(({ epoch, startedMs, kind, reason, scope }) => ({
      epoch,
      startedAt: timeOf(startedMs),
      kind: kind,
      reason,
      ...(scope && { scope }),
    })),
    ...(epoch?.scope && { scope: epoch.scope }),
    contents: await contentsOf(scope.reader, row, scope.nowMs),
    coverage: changeCoverage(row).map(rangeItem),
    gaps: row.gaps.map(gapItem),
    ...(row.minorGaps && { minorGaps: row.minorGaps.map(gapItem) }),
    ...(staleness === null && unreadable.length > 0 && { unreadable }),
    ...sizes,
    quota: {
      ...(liveBytes !== null && { liveBytes }),
      growthBytesPerDay: null,
      fullAt: null,
      mainPrefix: null,
      ...forecast,
      reclaimableBytes: reclaimable(members),
      ...(mostlyFree && { mostlyFree }),
    },
    alarms: lastSnapshot?.alarms ?? [],
    restrictions: lastSnapshot?.restrictions ?? [],
    alarmsKnown: lastSnapshot?.alarmsKnown ?? false,
    foreign: staleness === null ? (lastSnapshot?.foreign ?? []) : [],
    backup: members.length === 0 || !isReadable ? null : await ifAllowed(backupOf(scope.reader, row, scope.nowMs)),
    ...(!isReadable && { historyUnavailable: true }),
    ...(degraded.length > 0 && { degraded }),
    diverged: asShown(members).flatMap(({ id, name, agrees }) => (agrees === false ? [{ memberId: id, name }] : [])),
    ...(disputed.length > 0 && { disputed }),
  }
}

const lastKnownVersion = (members: readonly Member[]) =>
  members.flatMap(({ lastKnown }) => lastKnown?.version ?? []).sort(compareVersions)[0] ?? null

const gapItem = (gap: GapRow): Cluster['gaps'][number] => ({
  ...rangeItem(gap),
  kind: gap.kind,
  reason: gap.reason,
  ...(gap.keyPrefixes === undefined ? {} : { keyPrefixes: [...gap.keyPrefixes] }),
  at: timeOf(gap.atMs),
  from: timeOrNull(gap.beforeMs),
  to: timeOrNull(gap.afterMs),
})

/** A stale collector status can be caused by an unwritable database. In that case, returns the write error. */
async function preferWriteError({ reader }: Scope, staleness: string | null): Promise<string | null> {
  return staleness === null ? null : ((await reader.writeError()) ?? staleness)
}

function collectorState(snapshot: RecordedSnapshot | null, staleness: string | null, epoch: EpochRow | undefined) {
  if (snapshot && staleness === null) {
    const { state, error, since, backfill, prometheus, overloaded } = snapshot.document
    return {
      state,
      error,
      since,
      ...(overloaded && { overloaded }),
      ...(backfill && { backfill }),
      ...(prometheus && { prometheus }),
    }
  }
  return { state: 'stopped' as const, error: staleness, since: timeOf(snapshot?.atMs ?? epoch?.startedMs ?? 0) }
}

/** Reports the size and the quota of the fullest member. */
export function sizesOf(
  members: readonly Member[],
): Pick<Cluster, 'dbSizeBytes' | 'dbSizeInUseBytes' | 'quotaBytes' | 'noQuota'> {
  const fullest = fullestOf(members)
  const quotaBytes = fullest?.quotaBytes ?? smallestQuotaOf(members)
  return {
    dbSizeBytes: fullest?.dbSizeBytes ?? null,
    dbSizeInUseBytes: fullest?.dbSizeInUseBytes ?? null,
    quotaBytes,
    noQuota: quotaBytes === null && members.some((member) => member.noQuota),
  }
}

function smallestQuotaOf(members: readonly Member[]): number | null {
  const quotas = members.flatMap(({ quotaBytes }) => quotaBytes ?? [])
  return quotas.length === 0 ? null : Math.min(...quotas)
}

/** Returns the member that uses the largest share of its own quota. An unknown quota counts as the smallest one. */
function fullestOf(members: readonly Member[]): Member | undefined {
  const smallest = smallestQuotaOf(members) ?? Number.POSITIVE_INFINITY
  const shareOf = ({ dbSizeBytes, quotaBytes, noQuota }: Member) =>
    dbSizeBytes === null ? -1 : noQuota ? 0 : dbSizeBytes / (quotaBytes ?? smallest)
  return members.toSorted((a, b) => shareOf(b) - shareOf(a) || (b.dbSizeBytes ?? -1) - (a.dbSizeBytes ?? -1))[0]
}

/** The space that defragmentation would free on the fullest member. */
function reclaimable(members: readonly Member[]): number | null {
  const { dbSizeBytes = null, dbSizeInUseBytes = null } = fullestOf(members) ?? {}
  return dbSizeBytes === null || dbSizeInUseBytes === null ? null : Math.max(0, dbSizeBytes - dbSizeInUseBytes)
}
