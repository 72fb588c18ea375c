// @module-tag mount

import { randomBytes } from 'node:crypto'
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
