import { mkdtempSync, rmSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import timers from 'node:timers/promises'
import { expect, it, onTestFinished, vi } from 'vitest'
import { RetentionRun } from '@/lib/collector/retentionRun'
import { AppError } from '@/lib/core/errors'
import { openAccessStore, openWriter } from '@/lib/store'
import { injectFaults } from '../../support/failingStore/statementFaults'
import { FakeClock } from '../../support/fakes/fakeClock'
import { emptyDatabase } from '../../support/history/emptyDatabase'
import { waitLimitMs } from '../../support/until'

/** Work that goes on without the database must not hide a bug in the same way. */

function newDatabase(): Promise<string> {
  const folder = mkdtempSync(path.join(tmpdir(), 'etcdscope-errors-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  return emptyDatabase(folder)
}

it('skips the last use of a token if the database is full or locked, and passes on a bug', async () => {
  const databaseUrl = await newDatabase()
  const store = await openAccessStore({ databaseUrl })
  onTestFinished(store.close)
  // A request waits only briefly for the write, and a slow machine would let it miss the error.
  const { setTimeout: sleep } = timers
  const patient = vi
    .spyOn(timers, 'setTimeout')
    .mockImplementation((ms, value, options) => sleep(options?.ref === false ? waitLimitMs : ms, value, options))
  syncBuiltinESMExports()
  onTestFinished(() => {
    patient.mockRestore()
    syncBuiltinESMExports()
  })
  await store.users()
  // The update, and the commit.
  for (const at of [0, 1]) {
    const faults = injectFaults({ at, isLasting: true, rollsBack: false })
    await store.touchToken('id', 1).finally(faults.stop)
    expect(faults.failures).toBeGreaterThan(0)
  }
  await expect(store.touchToken('id', 'no time')).rejects.toThrow('usedMs')
  using other = new DatabaseSync(databaseUrl.slice('file:'.length))
  other.exec('BEGIN IMMEDIATE')
  await store.touchToken('id', 1)
})

it.each([
  ['logs a bug', new TypeError('broken'), ['prod: failed to store the error of retention: broken']],
  ['expects a full disk', new AppError('STORE_UNWRITABLE', 'The disk is full.'), []],
])('%s when it stores the error of a retention run', async (_, error, expected) => {
  const clock = new FakeClock()
  const writer = await openWriter({ databaseUrl: await newDatabase(), clock })
  onTestFinished(writer.close)
  const cluster = await writer.ensureCluster('prod', 'etcd', false)
  const lines: string[] = []
  const run = new RetentionRun(
    { cluster, policy: { maxDatabaseBytes: 2 ** 30 } },
    {
      writer: { ...writer, usage: () => Promise.reject(error), writeRetentionState: () => Promise.reject(error) },
      clusters: [],
      owner: 'test',
      clock,
      log: (line) => lines.push(line),
      signal: new AbortController().signal,
    },
  )
  await run.applyAges().catch((thrown) => run.fail(thrown))
  expect(lines).toEqual(expected)
})
