import { samplesBetween } from '../../../lib/collector/members/metrics/counterRates'
import { memberScrape } from '../../../lib/collector/members/metrics/memberScrape'
import type { NamedMetrics } from '../../../lib/collector/members/metrics/namedMetrics'
import { type Scrape, seriesKey } from '../../../lib/collector/members/metrics/scrape'
import { parseMetricsText } from '../../../lib/etcd/metrics/metricsText'
import type { SampleInput, StoredSample, StoredSeries } from '../../../lib/store'
import { seededRandom } from '../generators/seededRandom'

/** Generates random scrapes of three members, and converts them for Prometheus and for etcdscope. */

export const members = ['a1', 'b2', 'c3'].map((id, at) => ({
  id,
  name: `m${at + 1}`,
  clientUrls: [`http://10.0.0.${at + 1}:2379`],
}))
export const historyStartMs = Date.UTC(2026, 0, 5, 0, 10)
export const historyMs = 40 * 60_000
const bounds = ['0.001', '0.004', '0.016', '0.064', '0.256', '1', '+Inf']

interface Exposure {
  readonly member: (typeof members)[number]
  readonly atMs: number
  readonly text: string
}

/** Counters start high and never reset. Otherwise `rate` would differ from Prometheus (docs/guides/promql.md). */
export function randomScrapes(seed: number): Exposure[] {
  const random = seededRandom(seed)
  const below = (limit: number) => Math.floor(random() * limit)
  return members.flatMap((member, index) => {
    const totals = new Map<string, number>()
    const counter = (series: string, step: number) => {
      totals.set(series, (totals.get(series) ?? 1e5 + below(1e5)) + step)
      return totals.get(series) ?? 0
    }
    const line = (series: string, step: number) => `${series} ${counter(series, step)}`
    const histogram = (name: string, labels: string) => {
      const isIdle = random() < 0.3
      let count = 0
      const buckets = bounds.map((le) => {
        count += counter(`${name} ${labels} ${le}`, isIdle ? 0 : below(20))
        return `${name}_bucket{${labels === '' ? '' : `${labels},`}le="${le}"} ${count}`
      })
      const braces = labels === '' ? '' : `{${labels}}`
      return [...buckets, line(`${name}_sum${braces}`, isIdle ? 0 : below(64) / 8), `${name}_count${braces} ${count}`]
    }
    const peers = members.filter((one) => one !== member).map(({ id }) => id)
    const calls = ['Put', 'Range'].flatMap((method) => ['OK', 'Unavailable'].map((code) => ({ method, code })))
    const scrapes: Exposure[] = []
    // The last member joins late. Scrape times have milliseconds, so that no sample is exactly on a window's edge.
    for (let offsetMs = index === 2 ? 17 * 60_000 : 0; offsetMs < historyMs; offsetMs += 15_000) {
      const text = [
        `etcd_server_has_leader ${Number(random() < 0.8)}`,
        `etcd_server_proposals_pending ${below(6)}`,
        `etcd_mvcc_db_total_size_in_bytes ${1e8 + offsetMs * 10 + below(1e7)}`,
        `go_memstats_heap_objects ${below(1e6)}`,
        ...peers.map(
          (id) => `etcd_network_active_peers{Local="${member.id}",Remote="${id}"} ${Number(random() < 0.9)}`,
        ),
        line('etcd_server_leader_changes_seen_total', Number(random() < 0.1)),
        line('go_memstats_frees_total', below(500)),
        ...peers.map((id) => line(`etcd_network_peer_sent_failures_total{To="${id}"}`, below(4))),
        ...calls.map(({ method, code }) =>
          line(`grpc_server_handled_total{grpc_code="${code}",grpc_method="${method}"}`, below(100)),
        ),
        '# TYPE etcd_disk_wal_fsync_duration_seconds histogram',
        ...histogram('etcd_disk_wal_fsync_duration_seconds', ''),
        '# TYPE etcd_network_peer_round_trip_time_seconds histogram',
        ...peers.flatMap((id) => histogram('etcd_network_peer_round_trip_time_seconds', `To="${id}"`)),
      ].join('\n')
      if (random() > 0.05)
        scrapes.push({ member, text, atMs: historyStartMs + offsetMs + 1_000 * index + 1 + below(998) })
    }
    return scrapes
  })
}

/** Returns the scrapes in the format of `promtool tsdb create-blocks-from openmetrics`. */
export function asOpenMetrics(scrapes: readonly Exposure[], job: string): string {
  const lines = scrapes.flatMap(({ member, atMs, text }) =>
    [...text.matchAll(/^(\w+)(?:\{(.*)\})? (\S+)$/gm)].map(([, name, labels, value]) => {
      const target = `job="${job}",instance="${new URL(member.clientUrls[0] ?? '').host}"`
      // Prometheus truncates timestamps to milliseconds. Without the extra 0.5 ms, a rounding error could make a sample
      // 1 ms early.
      return `${name}{${labels === undefined ? '' : `${labels},`}${target}} ${value} ${(atMs + 0.5) / 1000}\n`
    }),
  )
  return `${lines.join('')}# EOF\n`
}

/** Converts the scrapes with the collector's own code. */
export function asStoredSeries(scrapes: readonly Exposure[], named: NamedMetrics): StoredSeries[] {
  const names = new Map(members.map(({ id, name }) => [id, name]))
  const previous = new Map<string, Scrape>()
  const stored = new Map<string, StoredSeries & { samples: StoredSample[] }>()
  const add = (atMs: number, { metric, labels, kind, value, spanMs, histogram }: SampleInput) => {
    const key = seriesKey(metric, labels)
    const series = stored.get(key) ?? {
      id: stored.size,
      metric,
      labels,
      kind,
      bounds: histogram?.bounds ?? [],
      samples: [],
    }
    stored.set(key, series)
    series.samples.push({ atMs, value, spanMs, ...(histogram && { counts: histogram.counts, sum: histogram.sum }) })
  }
  for (const { member, atMs, text } of scrapes) {
    const scrape = memberScrape(parseMetricsText(text, null), member, names, atMs, named)
    for (const sample of samplesBetween(previous.get(member.id) ?? null, scrape)) add(atMs, sample)
    previous.set(member.id, scrape)
  }
  return [...stored.values()]
}
