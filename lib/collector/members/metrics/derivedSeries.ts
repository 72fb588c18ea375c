import { activeStreamsMetric, clockOffsetMetric, revisionsMetric } from '../../../contract'
import type { ScrapedFamily } from '../memberTransport'
import type { ScrapedSeries } from './scrape'

const streamServices = ['etcdserverpb.Watch', 'etcdserverpb.Lease']

/** Derives the revision counter and open stream counts. This needs raw totals, and the store keeps only increases. */
export function derivedSeries(families: readonly ScrapedFamily[]): ScrapedSeries[] {
  const pointsOf = (metric: string) => families.find(({ name }) => name === metric)?.series ?? []
  const derived: ScrapedSeries[] = []
  const revision = pointsOf('etcd_debugging_mvcc_current_revision')[0]?.value
  if (revision !== undefined) {
    derived.push({ metric: revisionsMetric, kind: 'counter', labels: {}, value: revision, zeroIsUnset: true })
  }
  if (pointsOf('grpc_server_started_total').length === 0) return derived
  for (const service of streamServices) {
    const total = (metric: string) =>
      pointsOf(metric)
        .filter(({ labels }) => labels.grpc_service === service && labels.grpc_type === 'bidi_stream')
        .reduce((sum, { value }) => sum + value, 0)
    const value = Math.max(0, total('grpc_server_started_total') - total('grpc_server_handled_total'))
    derived.push({ metric: activeStreamsMetric, kind: 'gauge', labels: { grpc_service: service }, value })
  }
  return derived
}

/**
 * Returns the smallest clock offset that is consistent with a Date header. The member wrote the header between `sentMs`
 * and `receivedMs`, and rounded the time down to a second. A header within that range gives an offset of 0, so a slow
 * response is never mistaken for clock skew.
 */
export function clockOffset(dateMs: number, sentMs: number, receivedMs: number): ScrapedFamily {
  const offsetMs = Math.max(0, dateMs - receivedMs) + Math.min(0, dateMs + 1_000 - sentMs)
  return { name: clockOffsetMetric, series: [{ labels: {}, value: offsetMs / 1_000 }] }
}
