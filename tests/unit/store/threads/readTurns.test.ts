// @module-tag slow

import { expect, it, onTestFinished, vi } from 'vitest'
import { openServerStores } from '@/lib/store'
import { openForReading } from '@/lib/store/sql/engine/openDatabase'
import {
  cancelReadsThrough,
  createTurnFlags,
  firstTurn,
  nextTurn,
  throwIfCancelled,
} from '@/lib/store/sql/engine/readTurns'
import { createStatements } from '@/lib/store/sql/engine/statements'
import { createExistingWorkloads } from '@/lib/store/sql/workloads/existingWorkloads'
import { createKeptRows } from '@/lib/store/sql/workloads/keptRows'
import { change, testDatabase } from '../testDatabase'

it('responds to a quick read before a scan that started earlier', async () => {
  const { databaseUrl, append, cluster } = await testDatabase()
  await append(Array.from({ length: 4_100 }, (_, at) => change({ revision: BigInt(at + 1) })))
  const { reader, close } = await openServerStores({ databaseUrl })
  onTestFinished(close)
  const order: string[] = []
  await Promise.all([
    reader.growth(cluster, { by: 'resource', epoch: 1, from: 0n, to: 4_100n }).then(() => order.push('scan')),
    reader.cluster('prod').then(() => order.push('quick')),
  ])
  expect(order).toEqual(['quick', 'scan'])
})

it('gives each call of a batch its own result or error', async () => {
  const { databaseUrl, append, cluster } = await testDatabase()
  await append([change({ revision: 1n })])
  const { reader, close } = await openServerStores({ databaseUrl })
  onTestFinished(close)
  const results = await Promise.allSettled(
    [cluster, null, { id: 99 }].map((one) => reader.revisionAt(one, 1, Date.now())),
  )
  expect(results).toMatchObject([{ value: 1n }, { reason: { name: 'TypeError' } }, { value: null }])
})

/** Returns a function that runs a read whose batches each take 100 ms of virtual time. */
function readsInTurns() {
  let nowMs = 0
  const now = vi.spyOn(performance, 'now').mockImplementation(() => nowMs)
  onTestFinished(() => now.mockRestore())
  return async (seat: number, batches: number, onBatch = () => {}) => {
    for (let batch = 0; batch < batches; batch++) {
      await (batch === 0 ? firstTurn(seat) : nextTurn())
      throwIfCancelled()
      nowMs += 100
      onBatch()
    }
  }
}

it('prefers quick reads, but does not let them starve a scan', async () => {
  const read = readsInTurns()
  let order = ''
  const scan = read(1, 2, () => (order += 'S'))
  for (let count = 0; count < 13; count++) await read(2, 1, () => (order += 'q'))
  await scan
  expect(order).toBe('SqqqqqqqqqqqSqq')
})

it('cancels one scan without the other one in its thread', async () => {
  const read = readsInTurns()
  const flags = createTurnFlags()
  cancelReadsThrough(flags)
  const results = await Promise.allSettled([read(1, 4, () => flags.set([1], 1)), read(2, 4)])
  expect(results.map(({ status }) => status)).toEqual(['rejected', 'fulfilled'])
})

it('scans a list once for concurrent reads, also after the first of them is cancelled', async () => {
  const db = openForReading((await testDatabase()).path)
  onTestFinished(db.close)
  const statements = createStatements(db)
  const keptRows = createKeptRows(statements, createExistingWorkloads(statements))
  const flags = createTurnFlags()
  cancelReadsThrough(flags)
  let scans = 0
  async function* scan() {
    scans++
    flags[1] = 1
    await nextTurn()
    throwIfCancelled()
    yield [{ keyId: 1 }]
  }
  const list = { epochId: 1, role: 0, revision: 1n, name: 'all' }
  const results = await Promise.allSettled([1, 2, 3].map((seat) => firstTurn(seat).then(() => keptRows(list, scan))))
  expect(results).toMatchObject([{ status: 'rejected' }, { value: [{ keyId: 1 }] }, { value: [{ keyId: 1 }] }])
  expect(scans).toBe(2)
})
