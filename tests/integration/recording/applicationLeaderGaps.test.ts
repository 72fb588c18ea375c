// @module-tag etcd

import { afterAll, beforeAll, expect, it } from 'vitest'
import { applications } from '@/lib/query/applications/applications'
import {
  type CollectorHarness,
  createCollectorHarness,
  testClusterName,
} from '../../support/collector/collectorHarness'
import { headRevision } from '../../support/etcd/etcdOracle'
import { type EtcdCluster, startEtcd } from '../../support/etcd/etcdServer'
import { until } from '../../support/until'

let etcd: EtcdCluster
let harness: CollectorHarness
let lease: string

beforeAll(async () => {
  etcd = await startEtcd({ version: '3.5' })
  harness = await createCollectorHarness(etcd)
  lease = /lease (\w+)/.exec(String(await etcd.etcdctl('lease', 'grant', '3600')))[1]
})
afterAll(async () => {
  await harness?.dispose()
  await etcd?.stop()
})

async function elect(...holders: string[]) {
  for (const holder of holders) {
    await etcd.etcdctl('del', '/app/leader')
    await etcd.etcdctl('put', '/app/leader', holder, '--lease', lease)
  }
}

async function recordLive() {
  await harness.start()
  // The backfill is over once a write is recorded with an observed time instead of an estimated time.
  await until('a live change', async () => {
    await etcd.etcdctl('put', 'tick', '1')
    await harness.recorded(await headRevision(etcd))
    const reader = await harness.reader()
    const [row] = await reader.changes(
      await reader.cluster(testClusterName),
      {},
      { order: 'desc', limit: 1, after: null },
    )
    return row?.atSource === 'observed'
  })
}

async function leadership() {
  await harness.recorded(await headRevision(etcd))
  const scope = { reader: await harness.reader(), nowMs: Date.now(), version: 'test' }
  const [item] = (await applications(scope, { cluster: testClusterName, from: '-1h', to: 'now' })).items
  return item.leadership
}

async function electDuringGap(...holders: string[]) {
  await harness.stop()
  await elect(...holders)
  for (const value of ['2', '3']) await etcd.etcdctl('put', 'tick', value)
  await etcd.etcdctl('compaction', String(await headRevision(etcd)))
  await recordLive()
}

it('keeps the observed term of an application leader that is replaced while the collector is stopped', async () => {
  await recordLive()
  await elect('a')
  await etcd.etcdctl('put', 'tick', '2')
  await harness.recorded(await headRevision(etcd))
  await harness.stop()
  const stoppedMs = Date.now()
  await elect('b')
  await recordLive()
  const { terms } = await leadership()
  expect(terms.map(({ holder }) => holder)).toEqual(['a', 'b'])
  expect(Date.parse(terms[0].to)).toBeLessThanOrEqual(stoppedMs)
  expect(Date.parse(terms[1].from)).toBeGreaterThan(stoppedMs)
})

it('reports no leader change if the application has the same leader before and after a gap', async () => {
  const before = await leadership()
  await electDuringGap('c', 'b')
  const { changes, terms } = await leadership()
  expect(changes).toEqual(before.changes)
  expect(terms.map(({ holder }) => holder)).toEqual(['a', 'b', 'b'])
  expect(Date.parse(terms[1].to)).toBeLessThan(Date.parse(terms[2].from))
})

it('reports another leader after a gap as one change of unknown type and time', async () => {
  await electDuringGap('c', 'd')
  const { changes, holder } = await leadership()
  expect(holder).toBe('d')
  expect(changes[0]).toMatchObject({ from: 'b', to: 'd', classification: 'unknown', estimated: true })
})
