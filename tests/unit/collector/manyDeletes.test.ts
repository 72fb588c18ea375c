import { expect, it } from 'vitest'
import { createDescriber } from '@/lib/applications'
import { describeEvents } from '@/lib/collector/recording/describeEvents'
import type { KeyEvent } from '@/lib/etcd'
import { bytes, change, testDatabase } from '../store/testDatabase'

it('loads the previous values of a mass delete in chunks, and classifies every key', async () => {
  const { append, writer, cluster } = await testDatabase()
  const keys = Array.from({ length: 1_001 }, (_, at) => bytes(`many/${at}`))
  await append(keys.map((key, ordinal) => change({ revision: 2n, ordinal, key, leaseId: BigInt(ordinal % 2) })))
  const chunkSizes: number[] = []
  const newest: typeof writer.newest = (...args) => {
    chunkSizes.push(args[2].length)
    return writer.newest(...args)
  }
  const gone = { value: bytes(''), modRevision: 3n, createRevision: 0n, version: 0n, leaseId: 0n }
  const changes = await describeEvents(
    keys.map((key): KeyEvent => ({ type: 'delete', key, ...gone })),
    { receivedAtMs: 1, lastAtMs: null, catchingUp: false },
    {
      describer: createDescriber({ prefixes: [], fingerprintKey: Buffer.alloc(32) }),
      writer: { ...writer, newest },
      cluster,
      epoch: 1,
    },
  )
  expect(chunkSizes).toEqual([200, 200, 200, 200, 200, 1])
  // Every second key is leased. After 20 of those, their prefix counts as busy and the rest are heartbeats.
  expect(changes.map(({ ordinal, significance }) => [ordinal, significance])).toEqual(
    keys.map((_, at) => [at, at % 2 === 0 ? 'spec' : at < 40 ? 'metadata' : 'heartbeat']),
  )
})
