import { type Cluster, hasLeader, isClusterProblem, storageFailureMessage } from '../contract/plain'
import { limits } from '../core/cluster/limits'
import { listText } from '../core/text/listText'
import type { StatusTone } from './statusTone'
import { formatBytes, formatRoundedDuration, formatShare, formatTimestamp, plural } from './units'

/** A cluster's health as text. It is the headline of the Overview and Members pages and of `etcdscope status`. */

export interface HealthLabel {
  readonly tone: StatusTone
  readonly label: string
  readonly detail: string
}

export interface HealthProblem extends HealthLabel {
  readonly tone: 'critical' | 'warn'
  /** Completes a sentence that starts with the cluster's name. */
  readonly predicate: string
}

export const overloadNotice = 'etcdscope is overloaded, so its data may be delayed'

/** A collector starts in the state `reconnecting`. That state counts as a problem after this time or after an error. */
const connectingMs = 30_000
const quotaWarnMs = limits.quotaHoursLeft.colour.warning * 3_600_000
const quotaCriticalMs = limits.quotaHoursLeft.colour.critical * 3_600_000

/** Returns the most severe problem, or the member count if there is no problem. */
export function clusterHealth(cluster: Cluster, nowMs: number = Date.now(), formatTime = formatTimestamp): HealthLabel {
  const health = observedHealth(cluster, nowMs, formatTime)
  if (!cluster.overloaded) return health
  const detail = `${health.detail}. ${overloadNotice}`
  return { tone: health.tone === 'ok' ? 'info' : health.tone, label: health.label, detail }
}

function observedHealth(cluster: Cluster, nowMs: number, formatTime = formatTimestamp): HealthLabel {
  const { quorum, state, error, source } = cluster
  if (state === 'archived') return { tone: 'unknown', label: 'Archived', detail: 'history only, not recorded' }
  const [worst] = clusterProblems(cluster, nowMs, formatTime)
  if (worst !== undefined) return { tone: worst.tone, label: worst.label, detail: worst.detail }
  if (source === 'apiserver' && quorum.voters === 0) {
    if (state === 'reconnecting') return { tone: 'unknown', label: 'API server not seen yet', detail: 'connecting' }
    const detail = [`Kubernetes ${cluster.version ?? 'version unknown'}`, error].filter(Boolean).join('. ')
    return { tone: error === null ? 'ok' : 'info', label: 'API server responding', detail }
  }
  if (quorum.voters === 0) return { tone: 'unknown', label: 'Members not seen yet', detail: 'connecting' }
  return { tone: quorum.isPartial ? 'unknown' : 'ok', label: memberCount(cluster), detail: tolerance(quorum) }
}

/** "3 of 3 members healthy, tolerates 1 failure", or "No quorum: ...". */
export function formatHealth({ label, detail }: HealthLabel): string {
  return `${label}${/^\d|:/.test(label) ? ',' : ':'} ${detail}`
}

/** Lists the problems of a cluster, most severe first. */
export function clusterProblems(
  cluster: Cluster,
  nowMs: number,
  formatTime = formatTimestamp,
): readonly HealthProblem[] {
  if (cluster.state === 'archived') return []
  // Without a collector, all other data is stale.
  if (cluster.state === 'stopped') return recordingProblems(cluster, nowMs, formatTime)
  const problems = [
    ...clusterIdProblems(cluster),
    ...(hasFailingStorage(cluster) && cluster.quorum.state !== 'lost'
      ? storageProblem
      : quorumProblems(cluster, nowMs, formatTime)),
    ...degradedProblems(cluster),
    ...dataProblems(cluster),
    ...(isUnreachable(cluster) || hasFailingStorage(cluster) ? [] : recordingProblems(cluster, nowMs, formatTime)),
    ...quotaProblems(cluster, nowMs),
    ...unreadableProblems(cluster),
  ]
  return problems.sort((a, b) => Number(b.tone === 'critical') - Number(a.tone === 'critical'))
}

const critical = (label: string, detail: string, predicate: string): HealthProblem[] => [
  { tone: 'critical', label, detail, predicate },
]

export const hasFailingStorage = ({ error }: Pick<Cluster, 'error'>): boolean => error === storageFailureMessage

const storageProblem = critical('Storage failure', 'the API server cannot read from etcd', 'has a storage failure')

function memberCount({ quorum: { healthy, voters, unknown, isPartial }, degraded = [] }: Cluster): string {
  return [
    `${healthy - degraded.length} of ${plural(voters, isPartial ? 'known member' : 'member')} healthy`,
    ...(degraded.length > 0 ? [`${degraded.length} degraded`] : []),
    ...(unknown > 0 ? [`${unknown} unknown`] : []),
  ].join(', ')
}

/** The member count, for places where another problem takes the label. Null if it is unknown or `label` has it. */
export function memberCountBeside(label: string, cluster: Cluster): string | null {
  const { state, quorum } = cluster
  const isObserved = state !== 'stopped' && state !== 'archived' && quorum.unknown < quorum.voters
  return isObserved && !isUnreachable(cluster) && label !== memberCount(cluster) ? memberCount(cluster) : null
}

/** The member count, unless one of the labels that are shown has it. A lost quorum has its own count. */
export function memberCountMissingFrom(shown: readonly HealthLabel[], cluster: Cluster): string | null {
  const count = cluster.quorum.state === 'lost' ? null : memberCountBeside('', cluster)
  return count === null || shown.some((health) => formatHealth(health).includes(count)) ? null : count
}

/** The count comes first, because a long detail is cut. */
export function detailWithMemberCount(health: HealthLabel, cluster: Cluster): string {
  const count = memberCountMissingFrom([health], cluster)
  return count === null ? health.detail : `${count}, ${health.detail}`
}

/** The health for places that have only one line. */
export function formatHealthWithCount(cluster: Cluster, nowMs: number): string {
  const health = clusterHealth(cluster, nowMs)
  return [formatHealth(health), memberCountMissingFrom([health], cluster)].filter(Boolean).join('. ')
}

function tolerance({ healthy, needed, unknown, tolerates, isPartial }: Cluster['quorum']): string {
  if (isPartial) return 'the number of members is unknown'
  if (healthy < needed) return 'quorum confirmed by a read'
  if (unknown === 0) return `tolerates ${plural(tolerates, 'failure')}`
  return tolerates === 0 ? 'may not tolerate a failure' : `tolerates at least ${plural(tolerates, 'failure')}`
}

/** While an API server is recorded, its error is about a resource, and says nothing about etcd's members. */
const memberError = ({ source, state, error }: Cluster) =>
  source === 'apiserver' && state !== 'reconnecting' ? null : error
/** If the health of every voter is unknown, the cluster counts as unreachable only if it also has an error. */
export function isUnreachable(cluster: Cluster): boolean {
  const { voters, responding, healthy, unknown } = cluster.quorum
  return voters > 0 && responding === 0 && healthy === 0 && (unknown < voters || memberError(cluster) !== null)
}

/** No member responds to a direct connection, and nothing shows whether the fault is theirs or the link's. */
export const isCutOff = (cluster: Cluster) =>
  cluster.source === 'etcd' &&
  cluster.state !== 'stopped' &&
  cluster.quorum.state === 'unknown' &&
  isUnreachable(cluster)

const causeOf = ({ error }: Cluster, fallback: string) => error?.replace(/[.\s]+$/, '') ?? fallback

function clusterIdProblems({ foreign, clusterId }: Cluster): HealthProblem[] {
  if (foreign.length === 0) return []
  const found = foreign.map((one) => `${one.endpoint} belongs to cluster ${one.clusterId}`).join(' and ')
  const detail = `${found}, expected ${clusterId}`
  return critical('Cluster ID mismatch', detail, `has a cluster ID mismatch (${detail})`)
}

function quorumProblems(cluster: Cluster, nowMs: number, formatTime = formatTimestamp): HealthProblem[] {
  const { quorum } = cluster
  const { voters, healthy, responding, needed, state } = quorum
  if (voters === 0) return []
  const { lastObserved: last } = cluster
  const lastSeen = last ? `. Last seen ${formatTime(Date.parse(last.at), nowMs)}: ${last.summary}` : ''
  if (quorum.servedAt !== undefined && state === 'unknown' && quorum.unknown > 0) {
    const cause = cluster.lostSight ? `. ${cluster.lostSight.cause.replace(/\.$/, '')}` : ''
    const detail = `quorum confirmed by a request${cause}`
    const predicate = `has members that are not observed (${detail})`
    return [{ tone: 'warn', label: `${plural(quorum.unknown, 'member')} not observed`, detail, predicate }]
  }
  if (isUnreachable(cluster)) {
    const cause = causeOf(cluster, 'no member responds') + lastSeen
    return critical('Not reachable', cause, `is not reachable (${cause})`)
  }
  const count = memberCount(cluster)
  if (state === 'lost') {
    const responses = `${responding} of ${plural(voters, 'member')} responding`
    if (responding >= needed && healthy === 0) return critical('No leader', responses, 'has no leader')
    return critical('No quorum', `${responding < needed ? responses : count}, ${needed} needed`, 'has no quorum')
  }
  if (hasLeader(cluster) === false) return critical('No leader', count, 'has no leader')
  if (state === 'unknown') {
    const detail =
      (last ? 'no member can be observed' : causeOf({ ...cluster, error: memberError(cluster) }, count)) + lastSeen
    return [{ tone: 'warn', label: 'Quorum not confirmed', detail, predicate: `has no confirmed quorum (${detail})` }]
  }
  // Report a cluster of two voters even if both are healthy, because a failure of either one stops the cluster.
  if (healthy === voters && (voters !== 2 || quorum.isPartial)) return []
  const predicate =
    healthy === needed && !quorum.isPartial && quorum.unknown === 0 ? 'tolerates no further failure' : `has ${count}`
  return [{ tone: 'warn', label: count, detail: tolerance(quorum), predicate }]
}

function degradedProblems(cluster: Cluster): HealthProblem[] {
  const { degraded = [] } = cluster
  if (degraded.length === 0) return []
  const detail = degraded
    .map(({ memberId, name, reason }) => `${name || memberId}: ${reason.charAt(0).toLowerCase()}${reason.slice(1)}`)
    .join('; ')
  const predicate = `has ${plural(degraded.length, 'degraded member')} (${detail})`
  return [{ tone: 'warn', label: memberCount(cluster), detail, predicate }]
}

function dataProblems(cluster: Cluster): HealthProblem[] {
  const { diverged, disputed = [], alarms } = cluster
  const isMostlyHistory = 2 * (cluster.quota.liveBytes ?? 0) <= (cluster.dbSizeInUseBytes ?? 0)
  const names = diverged.map(({ memberId, name }) => name || memberId).join(' and ')
  const outvoted = diverged.length === 1 ? `${names} differs from the others` : `${names} differ`
  const sides = disputed.length > 1 ? listText(disputed.map(({ memberId, name }) => name || memberId)) : 'the members'
  const difference = disputed.length > 0 ? `${sides} differ, and no majority shows which is right` : outvoted
  const alarm = (type: Cluster['alarms'][number]['type'], detail: string) =>
    alarms.some((one) => one.type === type)
      ? critical(`${type} alarm`, detail, `has an active ${type} alarm (${detail})`)
      : []
  return [
    ...(diverged.length + disputed.length === 0
      ? []
      : critical('Members have diverged', difference, 'has members with different data')),
    ...alarm('CORRUPT', 'etcd rejects writes because members have different data'),
    ...alarm(
      'NOSPACE',
      hasFreeSpace(cluster)
        ? 'space is available, but etcd rejects writes until you disarm the alarm'
        : isFullOfLiveKeys(cluster)
          ? 'etcd rejects writes, and live keys fill most of the database'
          : `etcd rejects writes${wasNeverCompacted(cluster) && isMostlyHistory ? ', and its history has never been compacted' : ''}`,
    ),
    ...alarm('UNKNOWN', 'run etcdctl alarm list for details'),
  ]
}

export function hasFreeSpace({ dbSizeBytes, quotaBytes, noQuota }: Cluster): boolean {
  return noQuota || (dbSizeBytes !== null && quotaBytes !== null && dbSizeBytes < quotaBytes * limits.quotaShare.disarm)
}

/** Half of the quota is enough, because keys and partly filled pages also take space. */
export const isFullOfLiveKeys = ({ quota, quotaBytes }: Cluster): boolean =>
  quotaBytes !== null && (quota.liveBytes ?? 0) >= quotaBytes / 2

export function wasNeverCompacted({ compactRevision }: Cluster): boolean {
  return compactRevision !== null && BigInt(compactRevision) <= 0n
}

/** True while a cluster that has no history is waiting for its first successful connection. */
export const hasNeverConnected = ({ state, coverage, storedRevision, demo }: Cluster): boolean =>
  state === 'reconnecting' && coverage.length === 0 && storedRevision === null && !demo

export const sourceName = ({ source }: Pick<Cluster, 'source'>) => (source === 'etcd' ? 'etcd' : 'the API server')

/** Says when the collector last sent data. Returns null unless the collector stopped reporting. */
export function noDataSince(
  { isCollectorSilent, since }: Pick<Cluster, 'isCollectorSilent' | 'since'>,
  nowMs: number,
  formatTime = formatTimestamp,
): string | null {
  return isCollectorSilent ? `No data since ${formatTime(Date.parse(since), nowMs)}` : null
}

function recordingProblems(cluster: Cluster, nowMs: number, formatTime = formatTimestamp): HealthProblem[] {
  const { state, quorum } = cluster
  if (state !== 'stopped' && state !== 'reconnecting') return []
  if (state === 'reconnecting' && cluster.error === null && nowMs - Date.parse(cluster.since) < connectingMs) return []
  const noData = noDataSince(cluster, nowMs, formatTime)
  if (noData !== null) {
    return critical(noData, 'the collector is not reporting', `has ${noData.replace('No', 'no')}`)
  }
  const detail = causeOf(cluster, state === 'stopped' ? 'the collector is not running' : 'reconnecting')
  const tone = state === 'stopped' || quorum.voters === 0 ? 'critical' : 'warn'
  if (hasNeverConnected(cluster)) {
    const source = sourceName(cluster)
    return [
      { tone, label: `Cannot connect to ${source}`, detail, predicate: `has no connection to ${source} (${detail})` },
    ]
  }
  return [{ tone, label: 'Not recorded', detail, predicate: `is not recorded (${detail})` }]
}

function unreadableProblems({ unreadable = [] }: Cluster): HealthProblem[] {
  const names = unreadable.filter(isClusterProblem).map(({ resource }) => resource)
  if (names.length === 0) return []
  const count = plural(names.length, 'unreadable resource')
  const detail = `${names.slice(0, 3).join(', ')}${names.length > 3 ? ' and others' : ''}`
  return [{ tone: 'warn', label: count, detail, predicate: `has ${count}` }]
}

/** Returns the time until the database reaches its quota and the urgency, or null without a forecast. */
export function timeToQuota({ quota, quotaGuessed }: Cluster, nowMs: number) {
  if (quota.fullAt === null) return null
  const leftMs = Math.max(0, Date.parse(quota.fullAt) - nowMs)
  const tone = leftMs < quotaCriticalMs && !quotaGuessed ? 'critical' : leftMs < quotaWarnMs ? 'warn' : 'neutral'
  const left = leftMs < 60_000 ? 'less than a minute' : `about ${formatRoundedDuration(leftMs)}`
  return { leftMs, left, tone } as const
}

/** "1.5 GiB of 2 GiB used, /jobs/ is growing fastest, never compacted". Null if the size or quota is unknown. */
export function formatQuotaUsage(cluster: Cluster): string | null {
  const { dbSizeBytes, quotaBytes, quota } = cluster
  if (dbSizeBytes === null || quotaBytes === null) return null
  return [
    `${formatBytes(dbSizeBytes)} of ${formatBytes(quotaBytes)} used${cluster.quotaAssumed ? ' (quota assumed)' : ''}`,
    ...(quota.mainPrefix === null ? [] : [`${quota.mainPrefix} is growing fastest`]),
    ...(wasNeverCompacted(cluster) ? ['never compacted'] : []),
  ].join(', ')
}

/** "Defragment m0: 94% of its file is free", after what must be done first. Null unless a file is mostly free. */
export function defragmentAdvice({ quota: { mostlyFree } }: Cluster): string | null {
  if (mostlyFree === undefined) return null
  const { member, share, caution } = mostlyFree
  return `${caution === null ? '' : `${caution} `}Defragment ${member}: ${formatShare(share)} of its file is free`
}

/** A member that missed a defragmentation has such a file. It does not grow, so it has no forecast. */
function isFullOfFreePages({ dbSizeBytes: size, dbSizeInUseBytes: inUse, quotaBytes }: Cluster): boolean {
  if (!size || inUse === null || !quotaBytes) return false
  return size / quotaBytes >= limits.quotaShare.warning && 1 - inUse / size > limits.freeShare.warning
}

export function quotaProblems(cluster: Cluster, nowMs: number): HealthProblem[] {
  if (cluster.alarms.some(({ type }) => type === 'NOSPACE')) return []
  const forecast = timeToQuota(cluster, nowMs)
  const detail = formatQuotaUsage(cluster)
  if (detail === null) return []
  const tone = forecast === null || forecast.tone === 'neutral' ? null : forecast.tone
  // Free pages are filled before a file grows, so the time of the forecast would be too early.
  const advice = defragmentAdvice(cluster)
  if (advice !== null && (tone !== null || isFullOfFreePages(cluster))) {
    const label = `Database of ${cluster.quota.mostlyFree?.member} needs defragmenting`
    return [{ tone: tone ?? 'warn', label, detail: advice, predicate: `has a large file (${advice})` }]
  }
  if (forecast === null || tone === null) return []
  const { left } = forecast
  return [{ tone, label: `Database full in ${left}`, detail, predicate: `reaches its quota in ${left} (${detail})` }]
}
