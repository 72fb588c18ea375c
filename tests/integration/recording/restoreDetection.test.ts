// @module-tag gate
// @module-tag etcd

import path from 'node:path'
import { afterEach, describe, expect, it } from 'vitest'
import type { StoreReader } from '@/lib/store'
import {
  type CollectorHarness,
  createCollectorHarness,
  testClusterName,
} from '../../support/collector/collectorHarness'
import { etcdctlState, headRevision } from '../../support/etcd/etcdOracle'
import { type EtcdCluster, startEtcd } from '../../support/etcd/etcdServer'
import { recordedCluster, recordedState } from '../../support/history/readHistory'
import { until } from '../../support/until'

/**
 * A restore must start a new epoch, but a restart or a compaction must not. A restore can be hard to detect. The
 * cluster ID stays the same if the member names, addresses and cluster token do. New writes can also take etcd past the
 * last stored revision before the collector reconnects.
 */

let etcd: EtcdCluster | null = null
let harness: CollectorHarness | null = null

afterEach(async () => {
  await harness?.dispose()
  await etcd?.stop()
  harness = null
  etcd = null
})

/** Writes `count` values to three fixed keys. `label` tells the values before and after a restore apart. */
async function write(cluster: EtcdCluster, label: string, count: number) {
  for (let i = 0; i < count; i++) await cluster.etcdctl('put', `app/${i % 3}`, `${label} ${i}`)
}

async function secondEpoch(reader: StoreReader, head: bigint) {
  return until('a second epoch that reached the head', async () => {
    const row = await recordedCluster(reader, testClusterName)
    const newest = row.epochs.at(-1)
    return newest?.epoch === 2 && newest.storedRevision >= head ? row : null
  })
}

describe('a snapshot restore with the same cluster ID while the collector is stopped', () => {
  it.each([
    { version: '3.4', situation: 'writes pass the last stored revision', writes: 9, compacted: false },
    { version: '3.5', situation: 'writes reach the last stored revision', writes: 5, compacted: false },
    { version: '3.5', situation: 'the new writes are compacted', writes: 9, compacted: true },
  ] as const)('starts a new epoch on etcd $version when $situation', async ({ version, writes, compacted }) => {
    etcd = await startEtcd({ version })
    harness = await createCollectorHarness(etcd)
    await write(etcd, 'shared', 4)
    await etcd.etcdctl('put', 'app/quiet', 'shared')
    const file = path.join(etcd.folder, 'snapshot.db')
    await etcd.etcdctl('snapshot', 'save', file)
    await etcd.etcdctl('put', 'app/quiet', 'old past')
    await write(etcd, 'old past', 4)
    const end = await headRevision(etcd)
    await harness.start()
    await harness.recorded(end)
    await harness.stop()

    await etcd.restoreSnapshot(file)
    await write(etcd, 'new past', writes)
    const head = await headRevision(etcd)
    expect(head >= end).toBe(true)
    if (compacted) await etcd.etcdctl('compaction', String(head))
    await harness.start()
    const reader = await harness.reader()
    const cluster = await secondEpoch(reader, head)

    const [first, second] = cluster.epochs
    expect(first).toMatchObject({ epoch: 1, storedRevision: end })
    expect(second?.etcdClusterId).toBe(first?.etcdClusterId)
    expect(second?.reason).toMatch(/^restored from a backup: app\/\S+ was recorded with version \d+ at revision \d+/)
    expect(await recordedState(reader, cluster, 2, head)).toEqual(await etcdctlState(etcd, head))
    expect(Buffer.from((await reader.valueAt(cluster, 1, Buffer.from('app/quiet'), end))?.value ?? []).toString()).toBe(
      'old past',
    )
    expect((await reader.verify(cluster)).firstBad).toBeNull()
  })
})

it('starts no epoch for restarts, a member failure, or compactions at or past the last stored revision', async () => {
  etcd = await startEtcd({ version: '3.5', members: 3, failover: true })
  harness = await createCollectorHarness(etcd)
  await write(etcd, 'first', 5)
  await harness.start()
  await harness.recorded(await headRevision(etcd))

  const [member] = etcd.members
  await member?.kill('SIGKILL')
  const survivors = etcd
  await until('a leader among the others', () => headRevision(survivors).catch(() => null))
  await write(etcd, 'one is away', 5)
  await harness.recorded(await headRevision(etcd))
  await member?.start()
  await harness.stop()

  // The next revision contains only a delete. A watch that starts there misses it once that revision is compacted.
  const end = await headRevision(etcd)
  await etcd.etcdctl('del', 'app/0')
  await etcd.etcdctl('compaction', String(end + 1n))
  await write(etcd, 'unwatched', 2)
  await harness.start()
  await harness.recorded(await headRevision(etcd))
  await harness.stop()

  const before = await headRevision(etcd)
  await write(etcd, 'unwatched, too', 5)
  await etcd.etcdctl('compaction', String(before + 3n))
  await harness.start()
  const head = await headRevision(etcd)
  await harness.recorded(head)

  const reader = await harness.reader()
  const cluster = await recordedCluster(reader, testClusterName)
  expect(cluster.epochs.map(({ reason }) => reason)).toEqual([null])
  expect(cluster.gaps.map((gap) => [gap.fromRevision, gap.toRevision])).toEqual([[before + 1n, before + 3n]])
  expect(await recordedState(reader, cluster, 1, head)).toEqual(await etcdctlState(etcd, head))
  expect((await recordedState(reader, cluster, 1, end + 1n)).has(Buffer.from('app/0').toString('base64'))).toBe(false)
})
