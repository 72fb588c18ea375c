// @module-tag slow

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { describe, expect, it, onTestFinished } from 'vitest'
import { createDescriber } from '@/lib/applications'
import { describeEvents } from '@/lib/collector/recording/describeEvents'
import { systemClock } from '@/lib/core/clock'
import { openReader, openWriter } from '@/lib/store'
import { type DatabaseTables, openTables } from '../../support/history/databaseTables'
import { readRecordedHistory } from '../../support/history/recordedHistory'
import { temporaryFolder } from './testDatabase'

/** The fixture has the first 600 changes of the recorded history, as stored before the "size" migration. */
const stored = 600
const all = 1_500

describe('a database from before spliced values and summary pages', () => {
  it('returns the same data after the migration, accepts new changes and verifies', async () => {
    const path = join(temporaryFolder(), 'record.db')
    const file = new URL('../../fixtures/store/record-before-size.db.gz', import.meta.url)
    writeFileSync(path, gunzipSync(readFileSync(file)))
    const databaseUrl = `file:${path}`
    const head = (db: DatabaseTables) => db.rows('SELECT max(seq), hash FROM chain_link')
    const before = openTables(path)
    const headBefore = head(before)
    before.close()

    const writer = await openWriter({ databaseUrl, clock: systemClock })
    const reader = await openReader({ databaseUrl })
    onTestFinished(async () => {
      await reader.close()
      await writer.close()
    })
    const cluster = await writer.ensureCluster('bench', 'etcd', false)
    const db = openTables(path)
    onTestFinished(db.close)
    expect(head(db)).toEqual(headBefore)
    expect((await reader.verify(cluster)).firstBad).toBeNull()

    const events = readRecordedHistory().slice(0, all)
    const describer = createDescriber({ prefixes: ['/registry'], fingerprintKey: Buffer.alloc(32, 7) })
    const context = { describer, writer, cluster, epoch: 1 }
    const later = events.slice(stored).map(({ op, ...event }) => ({ type: op, ...event }))
    const ownership = await writer.acquire(cluster, 'test', 60_000, systemClock.nowMs())
    if (ownership === null) throw new Error('the lease was refused')
    for (let start = 0; start < later.length; start += 300) {
      const { lastAtMs } = await writer.cursor(cluster)
      const timing = { receivedAtMs: systemClock.nowMs(), lastAtMs, catchingUp: true }
      const changes = await describeEvents(later.slice(start, start + 300), timing, context)
      const through = changes.at(-1)?.revision ?? 0n
      await writer.append({ cluster, epoch: 1, ownership, changes, through })
    }
    expect(Number(db.cell('SELECT count(*) FROM summary_page'))).toBeGreaterThan(0)

    const rows = await reader.changes(cluster, {}, { order: 'asc', limit: all, after: null })
    expect(rows).toHaveLength(all)
    for (const [at, row] of rows.entries()) {
      const event = events[at]
      if (event === undefined) throw new Error('more rows than events')
      expect(row).toMatchObject({ revision: event.modRevision, version: event.version, leaseId: event.leaseId })
      expect(Buffer.compare(row.key, event.key)).toBe(0)
      const value = event.op === 'put' && row.fingerprint === null ? event.value : null
      const read = (await reader.valueAt(cluster, 1, row.key, row.revision))?.value ?? null
      expect(read === null ? null : Buffer.compare(read, value ?? Buffer.of(0))).toBe(value === null ? null : 0)
    }
    const described = (await expectedSummaries(events)).map((summary, at) => {
      if (at < stored) return summary && inOldWording(summary)
      // The fixture's fingerprints have no labels, so the previous status of a Helm release is unknown.
      const followsOld = () =>
        events.findLastIndex(({ key }, i) => i < at && Buffer.compare(key, events[at].key) === 0) < stored
      return summary?.startsWith('Helm release') && followsOld() ? 'Secret key "release" changed' : summary
    })
    // Stored summaries never change. The fixture predates the wording for RBAC, and compared taints by their index.
    const isCurrent = (_: unknown, at: number) =>
      at >= stored || !(/role/.test(rows[at].resource) || rows[at].summary?.startsWith('taints[0].effect'))
    expect(rows.map((row) => row.summary).filter(isCurrent)).toEqual(described.filter(isCurrent))
    expect((await reader.verify(cluster)).firstBad).toBeNull()
  })
})

/** The summaries that a describer produces from the complete history. */
async function expectedSummaries(events: ReturnType<typeof readRecordedHistory>): Promise<(string | null)[]> {
  const describer = createDescriber({ prefixes: ['/registry'], fingerprintKey: Buffer.alloc(32, 7) })
  const previous = new Map<string, ReturnType<typeof describer.describe>>()
  return events.map(({ op, key, value, version, leaseId }) => {
    const id = key.toString('latin1')
    const before = previous.get(id)
    const created = version === 1n
    const sources = { previous: before?.value ?? null, previousFingerprint: before?.fingerprint ?? null }
    const described = describer.describe({ op, key, value, created, leaseId, ...sources })
    if (op === 'put') previous.set(id, described)
    else previous.delete(id)
    return described.summary
  })
}

function inOldWording(summary: string): string {
  return summary
    .replace(/(label [^\s=]+)=\S* added/g, '$1 added')
    .replace(/\d keys? \((.*)\)/, 'keys $1')
    .replace(/^Helm release status .*/, 'Secret entry release replaced')
}
