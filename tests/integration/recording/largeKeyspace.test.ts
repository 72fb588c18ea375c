// @module-tag etcd

import { Etcd3 } from 'etcd3'
import { expect, it, onTestFinished } from 'vitest'
import { clusterSnapshot } from '@/lib/contract'
import { createCollectorHarness, testClusterName } from '../../support/collector/collectorHarness'
import { describeNewestEtcd } from '../../support/etcd/describeEachEtcd'
import type { EtcdVersion } from '../../support/etcd/etcdBinaries'
import { headRevision } from '../../support/etcd/etcdOracle'
import { startEtcd } from '../../support/etcd/etcdServer'
import { clusterSettings } from '../../support/etcd/etcdSettings'
import { startWatch } from '../../support/etcd/watchSession'
import { startLatencyProxy } from '../../support/network/tcpProxy'
import { until } from '../../support/until'

/** Starts an etcd with `thousands` × 1,000 keys under `many/`. */
async function startFilledEtcd(version: EtcdVersion, thousands: number, valueBytes: number) {
  const etcd = await startEtcd({ version, args: ['--max-txn-ops=1000', '--max-request-bytes=4000000'] })
  const client = new Etcd3({ hosts: [...etcd.endpoints] })
  onTestFinished(() => etcd.stop())
  const value = Buffer.alloc(valueBytes, 'v')
  for (let batch = 0; batch < thousands; batch++) {
    const keys = Array.from({ length: 1_000 }, (_, i) => Buffer.from(`many/of/one/kind/and/namespace/${batch}/${i}`))
    await client.kv.txn({ success: keys.map((key) => ({ request_put: { key, value } })) })
  }
  client.close()
  return { etcd, head: await headRevision(etcd), settings: clusterSettings(etcd.endpoints) }
}

describeNewestEtcd('a large keyspace on etcd %s', (version) => {
  it('delivers one deletion of 100,000 keys without reconnecting', async () => {
    const { etcd, head, settings } = await startFilledEtcd(version, 100, 0)
    // A watch asks etcd for fragmented responses only if it starts far enough behind the head revision, as this one
    // does.
    const watch = startWatch({ settings, after: head - 40n })
    onTestFinished(watch.stop)
    await watch.through(head)
    // On a busy machine, the deletion can outlast the request timeouts of etcdctl and etcd. etcd still applies it.
    await etcd.etcdctl('del', 'many/', '--prefix').catch((error) => {
      expect(error.message).toMatch(/context deadline exceeded|request timed out/)
    })
    await watch.through(head + 1n)
    expect(watch.events.filter(({ type }) => type === 'delete')).toHaveLength(100_000)
    expect(watch.items.filter((item) => item.kind === 'connection' && item.state === 'lost')).toEqual([])
  })

  it('backfills large transactions in unfragmented batches, with each event once', async () => {
    const { head, settings } = await startFilledEtcd(version, 40, 200)
    const watch = startWatch({ settings })
    onTestFinished(watch.stop)
    await watch.through(head)
    expect(watch.events).toHaveLength(40_000)
    expect(new Set(watch.events.map(({ key }) => Buffer.from(key).toString())).size).toBe(40_000)
    const states = watch.items.flatMap((item) => (item.kind === 'connection' ? item.state : []))
    expect(states).toEqual(['connecting', 'open', 'connecting', 'open'])
  })

  it('falls back to fragments for a response that is too large', async () => {
    const { head, settings } = await startFilledEtcd(version, 20, 3_500)
    const watch = startWatch({ settings })
    onTestFinished(watch.stop)
    await watch.through(head)
    expect(watch.events).toHaveLength(20_000)
    expect(watch.items).toContainEqual(expect.objectContaining({ state: 'lost' }))
  })
})

it('throttles the initial keyspace read while etcd is slow, reports its progress, and completes', async () => {
  const { etcd, head } = await startFilledEtcd('3.5', 30, 2_000)
  await etcd.etcdctl('compact', String(head))
  const proxy = await startLatencyProxy(Number(new URL(etcd.endpoints[0] ?? '').port), 0)
  const harness = await createCollectorHarness({ endpoints: [`http://127.0.0.1:${proxy.port}`] })
  onTestFinished(() => proxy.stop())
  onTestFinished(harness.dispose)
  await harness.start()
  const reader = await harness.reader()
  const snapshot = async () =>
    clusterSnapshot.safeParse((await reader.cluster(testClusterName))?.snapshot?.document).data
  await until('a prompt read', async () => (await snapshot())?.healthy)
  proxy.move(1_500)
  const { backfill } = await until('the backfill to be throttled', async () => {
    const now = await snapshot()
    return now?.backfill?.heldBack && now
  })
  proxy.move(0)
  expect(backfill?.keys?.total).toBe(30_000)
  expect(harness.log.join()).toMatch(/throttling the backfill: etcd read latency is \d+ ms/)
  await harness.recorded(head)
  await until('it to be live', async () => (await snapshot())?.state === 'live')
  await expect.poll(async () => (await snapshot())?.backfill).toBeUndefined()
})
