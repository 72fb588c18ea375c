import { activeStreamsMetric, revisionsMetric } from '../../../contract'
import type { ScrapedFamily } from '../memberTransport'
import type { ScrapedSeries } from './scrape'

const streamServices = ['etcdserverpb.Watch', 'etcdserverpb.Lease']

/** Series that cannot be computed later, because counters are stored as increases and gauges without their interval. */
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
