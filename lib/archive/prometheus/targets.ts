import { AppError } from '../../core/errors'
import { median } from '../../core/median'
import { ClusterDetector } from '../metrics/clusterDetector'
import { defaultReadOptions, importedSeries, serverIdMetric } from '../metrics/importedSeries'
import { type InstantQuery, type Labels, literal, type Period, rangeOf, selector } from './client'

/**
 * Finds the scrape targets of a cluster's members. Targets are matched by the member ID that they report, so their
 * port, their job name and the other clusters in Prometheus do not matter.
 */

interface KnownMember {
  readonly id: string
  readonly name: string
  readonly clientUrls: readonly string[]
  readonly peerUrls: readonly string[]
}

export interface PrometheusTarget extends KnownMember {
  readonly instance: string
  /** The labels that Prometheus adds to every series of the target. */
  readonly labels: Labels
  /** The times of the successful scrapes, oldest first. */
  readonly scrapesMs: readonly number[]
}

export interface ClusterIdentity {
  readonly match: Labels
  /** Null if the cluster has no etcd endpoints. Every target with the labels in `match` is then a member. */
  readonly members: readonly KnownMember[] | null
}

export const peersMetric = 'etcd_network_active_peers'
const maxTargets = 50
const usualIntervalMs = 30_000

/** Rejects with BAD_SETTING if the matching targets belong to several clusters. */
export async function findTargets(
  query: InstantQuery,
  { match, members }: ClusterIdentity,
  period: Period,
): Promise<PrometheusTarget[]> {
  const range = rangeOf(period)
  const withIds = (label: string, ids: readonly string[]) =>
    members === null ? match : { ...match, [label]: [...new Set(ids)].map(literal) }
  const currentIds = members?.map(({ id }) => id) ?? []
  // Query the peers of the current members, to also find members that have since been replaced.
  const links = await query(
    `last_over_time(${peersMetric}${selector(withIds('Local', currentIds))}${range})`,
    period.toMs,
  )
  const ids = [...currentIds, ...links.flatMap(({ labels }) => labels.Remote ?? [])]
  const reported = await query(`${serverIdMetric}${selector(withIds('server_id', ids))}${range}`, period.toMs)

  const detector = new ClusterDetector()
  for (const {
    labels: { __name__: name = peersMetric, ...labels },
    samples,
  } of [...reported, ...links]) {
    const series = importedSeries(
      { name, labels },
      { ...defaultReadOptions, instance: labels.server_id ?? labels.Local ?? '?' },
    )
    if (series !== null) for (const [atMs, value] of samples) detector.note(series, atMs, value)
  }
  // Also look for a member without peers. The detector compares groups of peers, so it misses a one-member cluster.
  const linked = new Set(links.flatMap(({ labels }) => [labels.Local, labels.Remote]))
  const alone = members === null && linked.size > 0 && reported.find(({ labels }) => !linked.has(labels.server_id))
  const several =
    detector.found() ??
    (alone ? { by: `${alone.labels.instance} is not a peer of the others`, match: 'job=kube-etcd' } : null)
  if (several !== null || reported.length > maxTargets) {
    const found = several === null ? `${reported.length} matching targets` : `several matching clusters: ${several.by}`
    const advice = `Select one cluster with the match setting${several === null ? '' : `, such as ${several.match}`}`
    throw new AppError('BAD_SETTING', `Prometheus has ${found}. ${advice}.`)
  }

  return withoutDuplicates(
    reported.flatMap(({ labels: { __name__, server_id: id = '', ...labels }, samples }) => {
      if (!/^[0-9a-f]{1,16}$/.test(id) || samples.length === 0) return []
      const instance = labels.instance ?? id
      const { name = instance, clientUrls = [], peerUrls = [] } = members?.find((member) => member.id === id) ?? {}
      return { id, name, clientUrls, peerUrls, instance, labels, scrapesMs: samples.map(([atMs]) => atMs) }
    }),
  )
}

/**
 * Keeps one target per member at any time. Two jobs or two Prometheus replicas can scrape the same member, and using
 * both would count every increase twice.
 */
function withoutDuplicates(targets: readonly PrometheusTarget[]): PrometheusTarget[] {
  const startsAfter = (one: PrometheusTarget, other: PrometheusTarget) =>
    (one.scrapesMs[0] ?? 0) > (other.scrapesMs.at(-1) ?? 0)
  const kept: PrometheusTarget[] = []
  // Prefer the target with more scrapes. A difference of one scrape is ignored, so that consecutive periods are read
  // from the same Prometheus replica.
  const lead = (a: PrometheusTarget, b: PrometheusTarget) => Math.trunc((b.scrapesMs.length - a.scrapesMs.length) / 2)
  for (const target of targets.toSorted((a, b) => lead(a, b) || selector(a.labels).localeCompare(selector(b.labels)))) {
    const others = kept.filter(({ id }) => id === target.id)
    if (others.every((other) => startsAfter(target, other) || startsAfter(other, target))) kept.push(target)
  }
  return kept
}

/** The typical scrape interval of each target. */
export function intervalsOf(targets: readonly PrometheusTarget[]): number[] {
  const found = targets.flatMap(
    ({ scrapesMs }) => median(scrapesMs.slice(1).map((atMs, index) => atMs - (scrapesMs[index] ?? 0))) ?? [],
  )
  return found.length > 0 ? found : [usualIntervalMs]
}

/** Samples of two replicas that are at most this far apart count as one scrape. */
export const sameScrapeMs = (target: PrometheusTarget) => Math.min(...intervalsOf([target])) / 2

/** The time of the newest successful scrape, or 0. */
export const newestScrapeMs = (targets: readonly PrometheusTarget[]) =>
  Math.max(0, ...targets.map(({ scrapesMs }) => scrapesMs.at(-1) ?? 0))

export function noTargetsMessage({ match }: ClusterIdentity): string {
  const labels = Object.keys(match).length === 0 ? '' : selector(match)
  return `Prometheus has no recent ${serverIdMetric}${labels} samples of this cluster's members. Check that it scrapes them and keeps that metric.`
}
