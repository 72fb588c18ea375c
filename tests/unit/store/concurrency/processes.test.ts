// @module-tag slow

import { type ChildProcessByStdio, spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'
import { fileURLToPath } from 'node:url'
import { describe, expect, it, onTestFinished } from 'vitest'
import { systemClock } from '@/lib/core/clock'
import { openReader, openWriter, type StoreReader } from '@/lib/store'
import { seededRandom } from '../../../support/generators/seededRandom'
import { shortOrLong } from '../../../support/longRun'
import { until } from '../../../support/until'
import { bytes, temporaryFolder, text } from '../testDatabase'
import { changesOfRevision } from './crashModel'

const kills = shortOrLong(2, 6)

interface Child {
  readonly process: ChildProcessByStdio<null, Readable, null>
  /** The last cursor that the child reported as committed, or 0n before the first. */
  acknowledged(): bigint
}

function startWriter(databaseUrl: string, seed: number): Child {
  const script = fileURLToPath(new URL('./crashingWriter.ts', import.meta.url))
  const args = ['--import', '@oxc-node/core/register', script, databaseUrl, String(seed), `child-${seed}`]
  const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] })
  onTestFinished(() => void child.kill('SIGKILL'))
  let acknowledged = 0n
  createInterface({ input: child.stdout }).on('line', (line) => {
    acknowledged = BigInt(line)
  })
  return { process: child, acknowledged: () => acknowledged }
}

describe('a writer in a separate process', () => {
  it(`loses no committed change and leaves no partial revision when killed ${kills} times at random`, async () => {
    const seed = 41
    const random = seededRandom(seed)
    const databaseUrl = `file:${join(temporaryFolder(), 'record.db')}`
    let reader: StoreReader | null = null
    onTestFinished(() => reader?.close())
    for (let kill = 0; kill < kills; kill++) {
      const child = startWriter(databaseUrl, seed + kill)
      await until('the first acknowledged batch', () => child.acknowledged() > 0n)
      // The delay only varies the point of the crash.
      await systemClock.sleep(random() * 120)
      child.process.kill('SIGKILL')
      await once(child.process, 'close')
      reader ??= await openReader({ databaseUrl })
      await expectCompleteHistory(databaseUrl, reader, child.acknowledged())
    }
  })

  it('notifies a reader in another process through the change counters', async () => {
    const databaseUrl = `file:${join(temporaryFolder(), 'record.db')}`
    const opening = openReader({ databaseUrl, waitMs: 120_000 })
    const child = startWriter(databaseUrl, 99)
    const reader = await opening
    onTestFinished(() => reader.close())
    await until('a change counter', async () => (await reader.changeCounters()).some((one) => one.topic === 'changes'))
    for (let attempt = 0; attempt < 5; attempt++) {
      const seen = async () => (await reader.changeCounters()).find((one) => one.topic === 'changes')
      const before = await seen()
      const after = await until('a greater sequence', async () => {
        const now = await seen()
        return now !== undefined && now.seq > (before?.seq ?? 0) ? now : null
      })
      const [epoch, revision] = after.cursor.split(':')
      const cluster = await reader.cluster('prod')
      if (cluster === null) throw new Error('the cluster is not there')
      const stored = await reader.valueAt(cluster, Number(epoch), bytes(`/crash/${revision}/0`), BigInt(revision ?? 0))
      expect(stored?.revision).toBe(BigInt(revision ?? 0))
    }
    child.process.kill('SIGKILL')
  })
})

async function expectCompleteHistory(databaseUrl: string, reader: StoreReader, acknowledged: bigint): Promise<void> {
  const writer = await openWriter({ databaseUrl, clock: systemClock })
  try {
    const cluster = await writer.ensureCluster('prod', 'etcd', false)
    const { revision: cursor } = await writer.cursor(cluster)
    expect(cursor).toBeGreaterThanOrEqual(acknowledged)
    const expected: string[] = []
    for (let revision = 1n; revision <= cursor; revision++) {
      expected.push(...changesOfRevision(revision).map((one) => text(one.key)))
    }
    const found: string[] = []
    for (;;) {
      const after = found.length === 0 ? null : positionOf(found.at(-1) ?? '')
      const page = await reader.changes(cluster, {}, { order: 'asc', limit: 1000, after })
      found.push(...page.map((one) => text(one.key)))
      if (page.length < 1000) break
    }
    expect(found).toEqual(expected)
    expect(await reader.verify(cluster)).toMatchObject({ checkedChanges: expected.length, firstBad: null })
  } finally {
    await writer.close()
  }
}

function positionOf(key: string) {
  const [, , revision, ordinal] = key.split('/')
  return { epoch: 1, revision: BigInt(revision ?? 0), ordinal: Number(ordinal) }
}
