// @module-tag slow

import { createHash } from 'node:crypto'
import { expect, it, onTestFinished } from 'vitest'
import { systemClock } from '@/lib/core/clock'
import { openReader, upgradeDatabase } from '@/lib/store'
import { openTables } from '../../../support/history/databaseTables'
import { unpackDatabase } from '../../../support/history/releasedDatabase'
import { temporaryFolder } from '../testDatabase'

const all = { order: 'asc', limit: 20_000, after: null }

/** What `meaningOf` returned for each format with the readers of release 1.6.0, which converted on every read. */
const readByRelease = {
  1: 'd1bd534841d3088c',
  2: 'cc27ad81dc448c2f',
  3: 'd5564a00df22820d',
  4: 'd5564a00df22820d',
  5: 'd5564a00df22820d',
  6: 'b278bc0e6cf5070f',
  7: '2fedfb2b7fb80a6b',
  8: '2fedfb2b7fb80a6b',
  9: 'b9c1e32fd421d15e',
  10: 'b9c1e32fd421d15e',
  11: 'b9c1e32fd421d15e',
  12: 'bbbc9f017f1fb06e',
  13: '7d12f498b4191614',
  14: 'cb88f8c3bcb300a4',
  15: 'cb88f8c3bcb300a4',
  16: '425a25cd7acbcd2d',
}

/** A digest of all marks, holders, kinds and authors. Authors from before format 6 are attributed again after the upgrade. */
async function meaningOf(databaseUrl: string, format: string): Promise<string> {
  const reader = await openReader({ databaseUrl, waitMs: 0 })
  onTestFinished(() => reader.close())
  const lines = []
  for (const cluster of await reader.clusters()) {
    const rows = await reader.changes(cluster, {}, all)
    for (const { epoch, revision, ordinal, marks, holders } of rows)
      if (marks.length > 0) lines.push([epoch, revision, ordinal, marks, holders])
    for (const mark of ['deletion-requested', 'holder-changed', 'cordon-changed', 'target-port-changed'])
      lines.push((await reader.changes(cluster, { mark }, all)).map(({ revision }) => revision))
    for (const { kind, fellTo } of cluster.epochs) lines.push([kind, fellTo])
    for (const { kind } of [...cluster.gaps, ...(cluster.minorGaps ?? [])]) lines.push(kind)
    if (Number(format) >= 6) lines.push((await reader.authorNames(cluster, rows)).map(({ candidates }) => candidates))
  }
  const text = JSON.stringify(lines, (_, value) => (typeof value === 'bigint' ? String(value) : value))
  return createHash('sha256').update(text).digest('hex').slice(0, 16)
}

/** Each reading is ten seconds later, so every step of a conversion is reported. */
function fastClock() {
  let nowMs = systemClock.nowMs()
  return { ...systemClock, nowMs: () => (nowMs += 10_000) }
}

it.each(Object.entries(readByRelease))('gives format %s the meaning that it had in 1.6', async (format, expected) => {
  const { databaseUrl } = unpackDatabase(format, temporaryFolder())
  await upgradeDatabase({ databaseUrl, clock: systemClock })
  expect(await meaningOf(databaseUrl, format)).toBe(expected)
})

it('resumes after each step, and serves no read until it is complete', async () => {
  const { databaseUrl } = unpackDatabase('1', temporaryFolder())
  const reported = []
  for (let isDone = false; !isDone;) {
    await expect(openReader({ databaseUrl, waitMs: 0 })).rejects.toThrow('has pending migrations')
    // These have one step, which finds nothing to do when it is repeated.
    const log = (line: string) => {
      if (/the database|alert rules|gaps and epochs|incidents/.test(line)) return
      reported.push(line.replace(/\d+%$/, 'N%'))
      throw new Error('killed')
    }
    isDone = await upgradeDatabase({ databaseUrl, clock: fastClock(), log }).then(
      () => true,
      (error) => expect(error.message).toBe('killed') && false,
    )
  }
  // The fixture has 14 pages and some changes after them. A step covers 8 pages, 5,000 changes or a block.
  expect(reported).toEqual(
    [
      'the oldest changes',
      'the oldest changes',
      'the alerts',
      ...Array(3).fill('the check for damage from a full disk'),
      'the index of changes',
    ].map((one) => `Upgrading ${one}: N%`),
  )
  expect(await meaningOf(databaseUrl, '1')).toBe(readByRelease[1])
})

it('gives the same result if three instances upgrade at once', async () => {
  const { databaseUrl } = unpackDatabase('1', temporaryFolder())
  const working = new Set()
  const logOf = (instance: number) => (line: string) => line.includes('oldest changes') && working.add(instance)
  await Promise.all([1, 2, 3].map((one) => upgradeDatabase({ databaseUrl, clock: fastClock(), log: logOf(one) })))
  expect(working.size).toBeGreaterThan(1)
  expect(await meaningOf(databaseUrl, '1')).toBe(readByRelease[1])
})

it('upgrades the rest of a database that has a corrupt page, and leaves that to verify', async () => {
  const { databaseUrl } = unpackDatabase('1', temporaryFolder())
  const tables = openTables(databaseUrl)
  onTestFinished(tables.close)
  const [first] = tables.column('SELECT through_revision FROM summary_page ORDER BY 1')
  tables.run("UPDATE summary_page SET texts = x'00ff' WHERE through_revision = ?", first)
  await upgradeDatabase({ databaseUrl, clock: systemClock })
  expect(tables.cell('SELECT count(*) FROM change WHERE marks <> 0 AND revision > ?', first)).toBeGreaterThan(0)
  const reader = await openReader({ databaseUrl, waitMs: 0 })
  onTestFinished(() => reader.close())
  expect((await reader.verify((await reader.clusters())[0])).firstBad).not.toBeNull()
})
