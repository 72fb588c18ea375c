// @module-tag mount
// @module-tag slow

import { randomBytes } from 'node:crypto'
import { utimesSync, writeFileSync } from 'node:fs'
import { expect, it, onTestFinished } from 'vitest'
import { systemClock as clock } from '@/lib/core/clock'
import { openReader, openWriter, reserveDiskSpace } from '@/lib/store'
import { unpackDatabase } from '../../../support/history/releasedDatabase'
import { smallDisk } from '../../../support/smallDisk'
import { change } from '../testDatabase'

async function verified(databaseUrl: string) {
  const reader = await openReader({ databaseUrl })
  const [cluster] = await reader.clusters()
  const { firstBad, checkedChanges } = await reader.verify(cluster, new AbortController().signal).finally(reader.close)
  expect(firstBad).toBeNull()
  return checkedChanges
}

it('opens twice on a disk that another program keeps full, and records again when it has room', async () => {
  const { databaseUrl, fill, free } = smallDisk(16)
  await (await openWriter({ databaseUrl, clock })).close()
  await reserveDiskSpace(databaseUrl)
  fill()
  await (await openWriter({ databaseUrl, clock })).close()
  fill()
  const [writer, reader] = [await openWriter({ databaseUrl, clock }), await openReader({ databaseUrl })]
  onTestFinished(() => reader.close().then(writer.close))
  const cluster = await writer.ensureCluster('prod', 'etcd', false)
  const ownership = await writer.acquire(cluster, 'test', 600_000, clock.nowMs())
  const changes = [change({ revision: 1n, value: randomBytes(200_000) })]
  const append = () => writer.append({ cluster, epoch: 1, ownership, changes, through: 1n })
  await expect(append()).rejects.toThrow(/is full/)
  expect(await reader.writeError()).toMatch(
    /is full. Free up space or enlarge the volume until at least 8 MiB are free.$/,
  )
  free()
  await reserveDiskSpace(databaseUrl)
  await append()
  expect(await reader.writeError()).toBeNull()
  expect(await verified(databaseUrl)).toBe(1)
})

it('upgrades a database on a full disk with its reserve', async () => {
  const disk = smallDisk(32)
  const { databaseUrl } = unpackDatabase('11', disk.folder)
  await reserveDiskSpace(databaseUrl)
  disk.fill()
  await (await openWriter({ databaseUrl, clock })).close()
  expect(await verified(databaseUrl)).toBeGreaterThan(0)
})

it('names the full disk if a database without a reserve cannot be upgraded, and leaves it intact', async () => {
  const disk = smallDisk(32)
  const { databaseUrl } = unpackDatabase('11', disk.folder)
  disk.fill()
  await expect(openWriter({ databaseUrl, clock })).rejects.toThrow(/is full.* Free up space(?!.*retention)/)
  disk.free()
  await (await openWriter({ databaseUrl, clock })).close()
  expect(await verified(databaseUrl)).toBeGreaterThan(0)
})

it('frees space on a volume that was already tight, and stays full for a write that still does not fit', async () => {
  const { databaseUrl, folder } = smallDisk(12)
  const [writer, reader] = [await openWriter({ databaseUrl, clock }), await openReader({ databaseUrl })]
  onTestFinished(() => reader.close().then(writer.close))
  const cluster = await writer.ensureCluster('prod', 'etcd', false)
  const ownership = await writer.acquire(cluster, 'test', 600_000, clock.nowMs())
  let revision = 1n
  async function append(bytes: number) {
    const version = { op: revision === 1n ? 'create' : 'update', createRevision: 1n, version: revision } as const
    const changes = [change({ ...version, revision, key: Buffer.from('/large'), value: randomBytes(bytes) })]
    await writer.append({ cluster, epoch: 1, ownership, changes, through: revision })
    revision++
  }
  writeFileSync(`${folder}/other`, Buffer.alloc(6 * 2 ** 20))
  await reserveDiskSpace(databaseUrl)
  writeFileSync(`${folder}/other`, Buffer.alloc(5 * 2 ** 20))
  await expect(async () => {
    for (;;) await append(200_000)
  }).rejects.toThrow(/is full.*retention/)

  const cutoffs = { heartbeats: null, events: null, status: null, configuration: clock.nowMs() }
  const run = {
    ownership: () => ownership,
    cutoffs,
    nowMs: clock.nowMs,
    pause: async () => {},
    signal: new AbortController().signal,
  }
  await writer.retain(cluster, run)
  // A run after a restart must learn that the values are still there.
  expect(await writer.retain(cluster, run)).toMatchObject({ removedChanges: 0, hasUnsweptValues: true })
  await writer.sweepValues(run)
  expect(await writer.retain(cluster, run)).not.toHaveProperty('hasUnsweptValues')

  utimesSync(`${folder}/etcdscope.db-reserve`, 0, 0)
  expect(await reader.writeError()).toBeNull()
  await expect(append(4_000_000)).rejects.toThrow(/is full/)
  expect(await reader.writeError()).toMatch(/is full/)
})
