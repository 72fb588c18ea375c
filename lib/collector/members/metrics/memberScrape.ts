import type { NamedMember } from '../../../core/cluster/memberName'
import { alarmGauges } from '../alarms'
import type { IndexReading } from '../consistency/revisionCheck'
import type { ScrapedFamily, ScrapedPoint } from '../memberTransport'
import type { AlarmReading } from './alarmTracker'
import { derivedSeries } from './derivedSeries'
import { namedTotalOf, noNamedMetrics } from './namedMetrics'
import { type Scrape, type ScrapedSeries, seriesKey, sortedLabels } from './scrape'
import { alarmsMetric, processStartMetric, serverIdMetric, type WantedMetric, wantedMetric } from './wantedMetrics'

/** Selects and relabels the series to store from one member's parsed metrics. */

/** A member of a three-member etcd 3.6 has about 200 series, or 500 with extensive metrics and authentication. */
export const seriesPerMemberLimit = 1_000

type Labels = ScrapedSeries['labels']

export type ScrapedMember = NamedMember

export interface MemberScrape extends Scrape {
  /** The number of series that were dropped because of the limit. */
  readonly overLimit: number
  /** Negative if the quota is disabled. */
  readonly quotaBytes: number | null
  readonly compactRevision: bigint | null
  /** Null if the member has no leader, or has applied nothing since it started. */
  readonly indexReading: IndexReading | null
  readonly alarmReading: AlarmReading
  /** The stored labels for each set of parsed labels. The next scrape reuses them, unless a name has changed. */
  readonly relabelled: { readonly names: string; readonly labels: WeakMap<Labels, Labels> }
}

/** Returns the ID of the member that served the metrics. Null before etcd 3.4, which does not expose it. */
export function scrapedMemberId(families: readonly ScrapedFamily[]): string | null {
  return familyNamed(families, serverIdMetric)?.series[0]?.labels.server_id ?? null
}

/** Returns the process start time in Unix seconds, or null if the platform does not expose it. */
function processStartOf(families: readonly ScrapedFamily[]): number | null {
  return singleValue(families, processStartMetric)
}

export function memberScrape(
  families: readonly ScrapedFamily[],
  member: ScrapedMember,
  names: ReadonlyMap<string, string>,
  atMs: number,
  named = noNamedMetrics,
  previous?: MemberScrape,
): MemberScrape {
  const allNames = JSON.stringify([member.name, ...names])
  const relabelled =
    previous?.relabelled.names === allNames
      ? previous.relabelled
      : { names: allNames, labels: new WeakMap<Labels, Labels>() }
  const relabel = (parsed: Labels) => {
    const labels =
      relabelled.labels.get(parsed) ??
      sortedLabels({ ...renamePeerLabels(parsed, names), member: member.name, member_id: member.id })
    relabelled.labels.set(parsed, labels)
    return labels
  }
  const series = new Map<string, ScrapedSeries>()
  for (const derived of derivedSeries(families)) {
    const labels = sortedLabels({ ...derived.labels, member: member.name, member_id: member.id })
    series.set(seriesKey(derived.metric, labels), { ...derived, labels })
  }
  let overLimit = 0
  for (const family of families) {
    const wanted = wantedMetric(family.name) ?? named.families.get(family.name)
    if (wanted === undefined) continue
    for (const point of family.series) {
      const kept = keep(family.name, wanted, point, relabel)
      if (kept === null) continue
      for (const one of [kept, ...namedTotalOf(kept, named)]) {
        if (series.size >= seriesPerMemberLimit) overLimit++
        else series.set(seriesKey(one.metric, one.labels), one)
      }
    }
  }
  const quota = singleValue(families, 'etcd_server_quota_backend_bytes')
  const compacted = singleValue(families, 'etcd_debugging_mvcc_compact_revision')
  return {
    atMs,
    processStart: processStartOf(families),
    series,
    overLimit,
    relabelled,
    quotaBytes: quota === 0 ? null : quota,
    // etcd reports -1 until the first compaction.
    compactRevision: compacted === null ? null : BigInt(Math.max(0, Math.round(compacted))),
    indexReading: indexReadingOf(families),
    alarmReading: alarmReadingOf(families),
  }
}

function alarmReadingOf(families: readonly ScrapedFamily[]): AlarmReading {
  const role = singleValue(families, 'etcd_server_is_leader') === 1 ? 'leader' : 'follower'
  return {
    gauges: alarmGauges(familyNamed(families, alarmsMetric)?.series ?? []),
    puts: singleValue(families, 'etcd_mvcc_put_total'),
    role: singleValue(families, 'etcd_server_has_leader') === 1 ? role : null,
  }
}

function indexReadingOf(families: readonly ScrapedFamily[]): IndexReading | null {
  const revision = singleValue(families, 'etcd_debugging_mvcc_current_revision')
  const applied = singleValue(families, 'etcd_server_proposals_applied_total')
  const committed = singleValue(families, 'etcd_server_proposals_committed_total')
  if (!revision || !applied || !committed || singleValue(families, 'etcd_server_has_leader') !== 1) return null
  return { revision: BigInt(revision), appliedIndex: BigInt(applied), committedIndex: BigInt(committed) }
}

function keep(
  metric: string,
  wanted: WantedMetric,
  point: ScrapedPoint,
  relabel: (parsed: Labels) => Labels,
): ScrapedSeries | null {
  // A sparse series is omitted while it is 0. No increase is lost, because a new series counts from 0.
  if (wanted.sparse === true && point.value === 0) return null
  if (wanted.streamsOnly === true && point.labels.grpc_type === 'unary') return null
  if (wanted.kind === 'histogram' && point.histogram === undefined) return null
  // The parser returns this summary's count as a series without a quantile. It is not stored.
  if (metric === 'go_gc_duration_seconds' && point.labels.quantile === undefined) return null
  return {
    metric,
    kind: wanted.kind,
    labels: relabel(point.labels),
    value: point.value,
    ...(wanted.kind === 'histogram' && point.histogram !== undefined ? { histogram: point.histogram } : {}),
    ...(wanted.zeroIsUnset === true ? { zeroIsUnset: true } : {}),
    ...(wantedMetric(metric) === undefined ? { isOnDemand: true } : {}),
  }
}

/**
 * Maps etcd's peer labels to the stored label names. Null drops the label. The values are hex member IDs, which
 * `renamePeerLabels` replaces with member names where those are unique.
 */
const peerLabels: Readonly<Record<string, string | null>> = { To: 'to', From: 'from', Remote: 'to', Local: null }

export function renamePeerLabels(labels: Readonly<Record<string, string>>, names: ReadonlyMap<string, string>) {
  const own: Record<string, string> = {}
  for (const [label, value] of Object.entries(labels)) {
    const renamed = peerLabels[label]
    if (renamed === null) continue
    if (renamed === undefined) own[label] = value
    else own[renamed] = names.get(value) || value
  }
  return own
}

function familyNamed(families: readonly ScrapedFamily[], name: string): ScrapedFamily | undefined {
  return families.find((f) => f.name === name)
}

function singleValue(families: readonly ScrapedFamily[], name: string): number | null {
  const value = familyNamed(families, name)?.series[0]?.value
  return value === undefined || !Number.isFinite(value) ? null : value
}
