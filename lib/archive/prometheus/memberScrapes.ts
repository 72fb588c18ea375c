import { derivedSeries } from '../../collector/members/metrics/derivedSeries'
import { type NamedMetrics, namedTotalOf, noNamedMetrics } from '../../collector/members/metrics/namedMetrics'
import { type Scrape, seriesKey, sortedLabels } from '../../collector/members/metrics/scrape'
import { wantedFamilies } from '../../collector/members/metrics/wantedMetrics'
import { groupBy } from '../../core/groupBy'
import { metricKind } from '../../promql/exposedMetrics'
import { defaultReadOptions, importedSeries, serverIdMetric } from '../metrics/importedSeries'
import { SampleBuffer } from '../metrics/sampleBuffer'
import { scrapesOf } from '../metrics/targetScrapes'
import { type InstantQuery, literal, type Period, type RemoteSeries, rangeOf, selector } from './client'
import { type PrometheusTarget, sameScrapeMs } from './targets'

/** Reads a target's raw samples and regroups them into scrapes, as the import of a file does. */

const callsMetric = 'grpc_server_handled_total'
/**
 * These streaming methods are read even if `callsMetric` shows no calls to them. That metric counts a call only when it
 * ends, and a stream can stay open for days.
 */
const streamMethods = ['Watch', 'LeaseKeepAlive', 'Snapshot']

const patternsOf = (families: readonly string[]) =>
  families.map((name) => (metricKind(name) === 'histogram' ? `${name}_(bucket|sum)` : name))

export function readMetrics(query: InstantQuery, target: PrometheusTarget, metrics: readonly string[], period: Period) {
  const names = patternsOf([...metrics, serverIdMetric])
  return query(selector({ ...target.labels, __name__: names }) + rangeOf(period), period.toMs)
}

/** Reads every metric that the collector stores. */
export async function readAllMetrics(
  query: InstantQuery,
  target: PrometheusTarget,
  period: Period,
  named: NamedMetrics,
): Promise<RemoteSeries[]> {
  const isGrpc = (name: string) => name.startsWith('grpc_')
  const families = [...wantedFamilies, ...named.families.keys(), 'up']
  const range = rangeOf(period)
  // This query comes first, so that the later ones cover every scrape that it returns.
  const others = await readMetrics(
    query,
    target,
    families.filter((name) => !isGrpc(name)),
    period,
  )
  // etcd exposes about 900 gRPC series, most of which stay 0. Only the methods and codes in use are read.
  const used = await query(`max_over_time(${callsMetric}${selector(target.labels)}${range}) > 0`, period.toMs)
  const valuesOf = (label: string) => [...new Set(used.map(({ labels }) => literal(labels[label] ?? '')))]
  const calls = selector({
    ...target.labels,
    __name__: patternsOf(families.filter(isGrpc)),
    grpc_method: [...valuesOf('grpc_method'), ...streamMethods],
    grpc_code: [...valuesOf('grpc_code'), ''],
  })
  return [...others, ...(await query(calls + range, period.toMs))]
}

/** Returns the target's scrapes, oldest first. A failed scrape contains only `up`. */
export function* scrapesFrom(
  found: readonly RemoteSeries[],
  target: PrometheusTarget,
  names: ReadonlyMap<string, string>,
  named = noNamedMetrics,
): Generator<Scrape> {
  const buffer = new SampleBuffer()
  // Thanos chooses a replica for each query and series, and replicas scrape at different times. The scrape times are
  // therefore taken from this result, and a sample of another replica joins the scrape that is close to it.
  const isOwnId = ({ labels }: RemoteSeries) => labels.__name__ === serverIdMetric && labels.server_id === target.id
  const scrapesMs = found.find(isOwnId)?.samples.map(([atMs]) => atMs) ?? []
  const [successful, toleranceMs] = [new Set(scrapesMs), sameScrapeMs(target)]
  const scrapeAt = (atMs: number) =>
    successful.has(atMs) ? atMs : scrapesMs.find((one) => Math.abs(one - atMs) <= toleranceMs)
  for (const {
    labels: { __name__: name = '', ...labels },
    samples,
  } of found) {
    if (name === serverIdMetric) continue
    const series = importedSeries(
      { name, labels: { ...labels, instance: target.instance } },
      defaultReadOptions,
      named.families,
    )
    if (series === null || (series.wanted.streamsOnly && labels.grpc_type === 'unary')) continue
    if (series.wanted.sparse && series.part === 'value' && samples.every(([, value]) => value === 0)) continue
    for (const [atMs, value] of samples) {
      // Keep this member's scrapes and failed scrapes. Other samples are from another member at the same address.
      const scrapeMs = name === 'up' && value === 0 ? atMs : scrapeAt(atMs)
      if (scrapeMs !== undefined) buffer.push(series, scrapeMs, value)
    }
  }
  for (const scrape of scrapesOf(buffer.of(target.instance), target, names))
    yield withDerivedSeries(scrape, target, named)
}

function withDerivedSeries(scrape: Scrape, { id, name }: PrometheusTarget, named: NamedMetrics): Scrape {
  const families = [...groupBy(scrape.series.values(), ({ metric }) => metric)]
  const series = new Map(scrape.series)
  for (const derived of derivedSeries(families.map(([metric, points]) => ({ name: metric, series: points })))) {
    const labels = sortedLabels({ ...derived.labels, member: name, member_id: id })
    series.set(seriesKey(derived.metric, labels), { ...derived, labels })
  }
  for (const total of [...scrape.series.values()].flatMap((one) => namedTotalOf(one, named))) {
    series.set(seriesKey(total.metric, total.labels), total)
  }
  return { ...scrape, series }
}
