import { expect, it } from 'vitest'
import { histogramProblem } from '@/lib/archive/prometheus/histograms'
import { maxLagMs, readPeriod } from '@/lib/archive/prometheus/readPeriod'
import { noNamedMetrics } from '@/lib/collector/members/metrics/namedMetrics'

it('a live read gets past a period without samples, even if Prometheus scrapes every second', async () => {
  const toMs = Date.UTC(2027, 0, 5, 12)
  const samples = Array.from({ length: 20 }, (_, at) => [toMs - 19_000 + at * 1_000, 1])
  const labels = { __name__: 'etcd_server_id', server_id: 'a1', instance: 'm1:2379' }
  const query = async (promql: string, atMs: number) =>
    promql.includes('etcd_server_id') ? [{ labels, samples: samples.filter(([ms]) => ms <= atMs) }] : []
  const { copiedMs } = await readPeriod(query, {
    identity: { match: {}, members: [{ id: 'a1', name: 'm1', clientUrls: [], peerUrls: [] }] },
    named: noNamedMetrics,
    period: { fromMs: toMs - maxLagMs, toMs },
    live: { copiedMs: {}, lastScrapes: new Map() },
    baselines: new Map(),
    lacksMetrics: () => true,
    lacksStates: () => false,
    firstLeader: null,
  })
  expect(copiedMs).toEqual({ a1: toMs })
})

it.each([
  ['classic', /_bucket\{/, undefined],
  [
    'native',
    /_seconds\{/,
    expect.stringMatching(/^Prometheus has only native histograms for etcd_disk_wal_fsync.* of m1/),
  ],
])('a live read finds out that the histograms are %s', async (_kind, stored, what) => {
  const toMs = Date.UTC(2027, 0, 5, 12)
  const labels = { __name__: 'etcd_server_id', server_id: 'a1', instance: 'm1:2379' }
  const samples = [30_000, 15_000].map((agoMs) => [toMs - agoMs, 1])
  const query = async (promql: string) =>
    promql.includes('etcd_server_id') || (promql.startsWith('count(') && stored.test(promql))
      ? [{ labels, samples }]
      : []
  const { missingHistograms } = await readPeriod(query, {
    identity: { match: {}, members: [{ id: 'a1', name: 'm1', clientUrls: [], peerUrls: [] }] },
    named: noNamedMetrics,
    period: { fromMs: toMs - 20_000, toMs },
    live: { copiedMs: {}, lastScrapes: new Map() },
    baselines: new Map(),
    lacksMetrics: () => true,
    lacksStates: () => false,
    firstLeader: null,
  })
  expect(histogramProblem(missingHistograms)?.what).toEqual(what)
})
