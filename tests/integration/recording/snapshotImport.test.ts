// @module-tag etcd

import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { gzipSync } from 'node:zlib'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { importSnapshot } from '../../../lib/archive/importSnapshot'
import { systemClock } from '../../../lib/core/clock'
import { openReader, openWriter, type StoreReader, type StoreWriter } from '../../../lib/store'
import { clusterSettings } from '../../support/collector/collectorHarness'
import { describeNewestEtcd } from '../../support/etcd/describeEachEtcd'
import type { EtcdVersion } from '../../support/etcd/etcdBinaries'
import { etcdctlState, headRevision } from '../../support/etcd/etcdOracle'
import { type EtcdCluster, startEtcd } from '../../support/etcd/etcdServer'
import { writeSeededLoad } from '../../support/etcd/seededLoad'
import { allChanges, recordedCluster, recordedState } from '../../support/history/readHistory'

/** Tests snapshot imports. Revisions in a snapshot are recorded exactly, and compacted ones become a gap. */

const name = 'archive'
let folder: string
let writer: StoreWriter
let reader: StoreReader
const started: EtcdCluster[] = []

beforeEach(async () => {
  folder = await mkdtemp(path.join(tmpdir(), 'etcdscope-import-'))
  const databaseUrl = `file:${path.join(folder, 'record.db')}`
  writer = await openWriter({ databaseUrl, clock: systemClock })
  reader = await openReader({ databaseUrl })
})

afterEach(async () => {
  await reader.close()
  await writer.close()
  for (const etcd of started.splice(0)) await etcd.stop()
  await rm(folder, { recursive: true, force: true })
})

async function start(version: EtcdVersion): Promise<EtcdCluster> {
  const etcd = await startEtcd({ version, members: 1 })
  started.push(etcd)
  return etcd
}

async function snapshotOf(etcd: EtcdCluster, title: string): Promise<string> {
  const file = path.join(folder, `${title}.db`)
  await etcd.etcdctl('snapshot', 'save', file)
  return file
}

async function importFile(file: string, cluster = name) {
  return importSnapshot({
    file,
    settings: clusterSettings([], { name: cluster }),
    writer,
    reader,
    fingerprintKey: Buffer.alloc(32, 7),
    secretKey: Buffer.alloc(32, 8),
    env: {},
    clock: systemClock,
    signal: new AbortController().signal,
    log: () => undefined,
  })
}

describeNewestEtcd('importing snapshots of etcd %s', (version) => {
  it('joins several snapshots of a cluster into one history, and records the gaps', async () => {
    const etcd = await start(version)
    await writeSeededLoad(etcd.endpoints, { seed: 1, operations: 200, leases: false })
    const compacted = await headRevision(etcd)
    await etcd.etcdctl('compaction', String(compacted))
    await writeSeededLoad(etcd.endpoints, { seed: 2, operations: 200, leases: false })
    const [firstHead, firstState] = [await headRevision(etcd), await etcdctlState(etcd, await headRevision(etcd))]
    const first = await snapshotOf(etcd, 'first')
    await writeSeededLoad(etcd.endpoints, { seed: 3, operations: 200, leases: false })
    const second = await snapshotOf(etcd, 'second')
    const secondHead = await headRevision(etcd)
    await writeSeededLoad(etcd.endpoints, { seed: 4, operations: 200, leases: false })
    const lost = await headRevision(etcd)
    await etcd.etcdctl('compaction', String(lost))
    await writeSeededLoad(etcd.endpoints, { seed: 5, operations: 100, leases: false })
    const [thirdHead, thirdState] = [await headRevision(etcd), await etcdctlState(etcd, await headRevision(etcd))]
    const third = await snapshotOf(etcd, 'third')

    expect(await importFile(first)).toEqual({ fromRevision: 1n, throughRevision: firstHead })
    expect(await importFile(second)).toEqual({ fromRevision: firstHead + 1n, throughRevision: secondHead })
    expect(await importFile(third)).toEqual({ fromRevision: secondHead + 1n, throughRevision: thirdHead })

    const cluster = await recordedCluster(reader, name)
    expect(cluster.epochs.map((epoch) => [epoch.epoch, epoch.storedRevision])).toEqual([[1, thirdHead]])
    expect(cluster.gaps.map((gap) => [gap.fromRevision, gap.toRevision])).toEqual([
      [1n, compacted],
      [secondHead + 1n, lost],
    ])
    expect(await recordedState(reader, cluster, 1, firstHead)).toEqual(firstState)
    expect(await recordedState(reader, cluster, 1, thirdHead)).toEqual(thirdState)
    expect(cluster.snapshot?.document).toMatchObject({ state: 'archived', error: null })
    expect((await reader.verify(cluster)).firstBad).toBeNull()
  })

  it("ends at the snapshot's head revision, even if leases expire during the import", async () => {
    const etcd = await start(version)
    const lease = /lease (\w+)/.exec(await etcd.etcdctl('lease', 'grant', '1'))?.[1] ?? ''
    await etcd.etcdctl('put', `--lease=${lease}`, 'short', 'lived')
    const head = await headRevision(etcd)
    const file = await snapshotOf(etcd, 'leased')
    await importFile(file)
    const cluster = await recordedCluster(reader, name)
    const changes = await allChanges(reader, cluster, 1)
    expect(changes.map(({ revision, op }) => [revision, op])).toEqual([[head, 'create']])
  })
})

/**
 * Objects that were written over five days. `jump` comes from a clock that is two days ahead, and `winter` has a start
 * time in the future.
 */
const days: [name: string, writtenDaysAgo: number, status?: { startTime: number } | null, aheadDays?: number][] = [
  ['day-5', 5],
  ['winter', 4.5, { startTime: -30 }],
  ['day-4', 4],
  ['jump', 4, null, 2],
  ['day-3', 3],
  ['day-1', 1],
]

describeNewestEtcd('importing other formats of etcd %s', (version) => {
  it('imports gzip files and data directories with their change times, and rejects a directory in use', async () => {
    const etcd = await start(version)
    const nowMs = Date.now()
    const at = (daysAgo: number) => new Date(nowMs - daysAgo * 86_400_000).toISOString().replace(/\.\d+/, '')
    for (const [name, daysAgo, status, aheadDays = 0] of days) {
      const time = at(daysAgo - aheadDays)
      const metadata = { name, creationTimestamp: time, managedFields: [{ manager: 'kubectl', time }] }
      const object = {
        apiVersion: 'acme.example/v1',
        kind: 'Maintenance',
        metadata,
        status: status == null ? undefined : { startTime: at(status.startTime) },
      }
      await etcd.etcdctl('put', `/registry/acme.example/maintenances/ops/${name}`, JSON.stringify(object))
    }
    const packed = path.join(folder, 'saved')
    await writeFile(packed, gzipSync(await readFile(await snapshotOf(etcd, 'plain'))))
    const dataDir = etcd.members[0]?.dataDir ?? ''
    await expect(importFile(dataDir)).rejects.toThrow('is in use by a running etcd')
    await etcd.members[0]?.stop()

    for (const [cluster, file] of [
      ['packed', packed],
      ['folder', dataDir],
    ] as const) {
      await importFile(file, cluster)
      const changes = await allChanges(reader, await recordedCluster(reader, cluster), 1)
      const times = changes.map(({ atMs }) => new Date(atMs).toISOString().replace(/\.\d+/, ''))
      expect([cluster, times]).toEqual([cluster, days.map(([, daysAgo]) => at(daysAgo))])
    }
  })
})

describe('invalid imports', () => {
  it('rejects an older snapshot, another cluster, a watched cluster and a bad file, and stores nothing', async () => {
    const etcd = await start('3.5')
    await etcd.etcdctl('put', 'a', '1')
    const old = await snapshotOf(etcd, 'old')
    await etcd.etcdctl('put', 'a', '2')
    const newer = await snapshotOf(etcd, 'newer')
    const other = await start('3.5')
    for (const value of ['1', '2', '3']) await other.etcdctl('put', 'b', value)
    const foreign = await snapshotOf(other, 'foreign')
    await importFile(newer)
    const before = await recordedCluster(reader, name)

    await expect(importFile(old)).rejects.toThrow('oldest first')
    await expect(importFile(foreign)).rejects.toThrow('does not belong to the cluster recorded as archive')
    const text = path.join(folder, 'text.db')
    await writeFile(text, 'no snapshot')
    await expect(importFile(text)).rejects.toThrow(`${text} is not an etcd snapshot`)
    await expect(importFile(path.join(folder, 'none.db'))).rejects.toThrow('does not exist')
    expect(await recordedCluster(reader, name)).toEqual(before)
    expect((await reader.clusters()).map((row) => row.name)).toEqual([name])

    const watched = await writer.ensureCluster('watched', 'etcd', false)
    await writer.writeStatusDocument(watched, { state: 'live', document: { state: 'live' }, atMs: 1 })
    await expect(importFile(newer, 'watched')).rejects.toThrow('watched is a watched cluster')
  })
})
