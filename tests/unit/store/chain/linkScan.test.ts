// @module-tag slow

import { describe, expect, it, onTestFinished, vi } from 'vitest'
import type { ChangeInput } from '@/lib/store'
import { ChangePage } from '@/lib/store/sql/chain/changePage'
import { verify } from '@/lib/store/sql/chain/verify'
import { verifyPart } from '@/lib/store/sql/chain/verifyPart'
import { bytesOf, seededRandom } from '../../../support/generators/seededRandom'
import { openTables } from '../../../support/history/databaseTables'
import { allRoutine, prune } from '../../../support/history/prunedHistory'
import { shortOrLong } from '../../../support/longRun'
import { bytes, change, type TestDatabase, testDatabase, text } from '../testDatabase'
import { chainedHistory } from './chainedHistory'

const { signal } = new AbortController()

/** Checks all links. `steps` has the number of changes of each scanned link, and a 1 for each change that was read as a row. */
async function checkLinks({ path, cluster }: TestDatabase) {
  const steps: number[] = []
  const part = { path, cluster, knownHead: undefined, subject: { after: 0, through: Infinity } }
  const { finding, counts } = await verifyPart(part, { signal, advance: (changes) => void steps.push(changes) })
  return { result: { finding, counts }, steps }
}

/** The scan declines every link if its pages are irregular. */
async function checkLinksAsRows(record: TestDatabase) {
  const { load } = ChangePage.prototype
  using _ = vi.spyOn(ChangePage.prototype, 'load').mockImplementation(function (...values) {
    load.apply(this, values)
    this.isRegular = false
  })
  const { result, steps } = await checkLinks(record)
  expect(steps.filter((changes) => changes !== 1)).toEqual([])
  return result
}

function opened({ path }: TestDatabase) {
  const db = openTables(path)
  onTestFinished(db.close)
  return db
}

/** Adds the kinds of values and numbers that `chainedHistory` lacks. */
async function variedHistory(seed: number) {
  const record = await chainedHistory(seed)
  const random = seededRandom(seed)
  const { revision } = await record.writer.cursor(record.cluster)
  const wide = 2n ** 60n + 1n
  const varieties = [
    { value: bytes('') },
    { value: bytesOf(random, 600) },
    { value: bytesOf(random, 20_000) },
    { value: bytes('much of the same '.repeat(3_000)), summary: 'größer → kleiner' },
    { value: null, valueBytes: 40, fingerprint: bytesOf(random, 16) },
    { valueBytes: 400, fingerprint: bytesOf(random, 16) },
    { leaseId: -wide },
    { leaseId: 7n, version: wide },
    { revision: wide, createRevision: wide - 2n },
    { revision: wide + 1n },
  ]
  const atMs = 1_800_000_000_000
  await record.append(varieties.map((given, at) => change({ revision: revision + BigInt(at + 1), atMs, ...given })))
  if (seed % 2 === 1) await prune(record, allRoutine)
  return record
}

/** The columns that a verification reads. The first ones, before the bar, are the primary key. */
const tables = {
  change: `epoch_id revision ordinal | key_id kind at_ms age version value_bytes value_id manager_id summary_id lease_id
    fingerprint marks holders`,
  value: 'id | hash encoding base_back aid_back bytes',
  key: 'id | cluster_id key resource_id namespace_id name_tail name',
  key_before: 'key_id seq | resource_id namespace_id name_tail name',
  late_change: 'epoch_id revision ordinal | seq',
  label: 'id | text',
  summary_fresh: 'epoch_id id | text',
  summary_page: 'epoch_id through_revision | texts',
  chain_link: 'cluster_id seq | kind through_revision through_ordinal checksums',
}
const weighted = [...Object.keys(tables), ...Array(8).fill('change'), ...Array(4).fill('value')]

function replacementsOf(column: string, isSqlite: boolean): string[] {
  const otherTypes = [
    `CAST(${column} AS BLOB)`,
    `CAST(${column} AS TEXT)`,
    `${column} || ',0'`,
    `${column} + 0.5`,
    `''`,
  ]
  const any = ['NULL', ...(isSqlite ? otherTypes : [])]
  if (['text', 'name', 'holders'].includes(column)) return [...any, `'forged'`]
  if (['fingerprint', 'bytes', 'key', 'texts', 'checksums'].includes(column))
    return [...any, 'zeroblob(0)', `zeroblob(length(${column}))`, `substr(${column}, 2)`, 'zeroblob(9000)']
  const added = [1, -1, 128, 256, 2 ** 32].map((step) => `coalesce(${column}, 0) + ${step}`)
  return [...any, ...added, '0', `-${column}`, ...(column.endsWith('_back') ? ['id'] : [])]
}

describe('the scan of links', () => {
  it('finds what reading the rows finds after a bit of a value has flipped', async () => {
    const record = await variedHistory(2)
    const db = opened(record)
    const random = seededRandom(2)
    for (const { id, bytes: stored } of db.rows('SELECT id, bytes FROM value WHERE id % 8 = 0 AND length(bytes) > 0')) {
      const flipped = Buffer.from(stored)
      flipped[Math.floor(random() * flipped.length)] ^= 1
      db.run('UPDATE value SET bytes = ? WHERE id = ?', flipped, id)
      expect((await checkLinks(record)).result, `value ${id}`).toEqual(await checkLinksAsRows(record))
      db.run('UPDATE value SET bytes = ? WHERE id = ?', stored, id)
    }
  })

  it.each([2, 3])('accepts every intact link that is not late (seed %i)', async (seed) => {
    const record = await variedHistory(seed)
    const { result, steps } = await checkLinks(record)
    const sizes = opened(record).column('SELECT length(checksums) / 4 FROM chain_link ORDER BY seq')
    expect(result.finding).toBeNull()
    expect(steps.filter(Boolean)).toEqual(sizes.map(Number).filter(Boolean))
  })

  it.each(shortOrLong([2, 3], [2, 3, 4, 5, 6, 7, 8, 9]))(
    'finds what reading the rows finds after random alterations (seed %i)',
    async (seed) => {
      const record = await variedHistory(seed)
      const db = opened(record)
      const random = seededRandom(seed)
      const pick = (items) => items[Math.floor(random() * items.length)]
      let found = 0
      for (let round = 0; round < shortOrLong(100, 400); round++) {
        const table = pick(weighted)
        const [primary, others] = tables[table].split('|').map((list) => list.trim().split(/\s+/))
        const row = pick(db.rows(`SELECT ${primary.map((one) => `CAST(${one} AS TEXT) AS ${one}`)} FROM ${table}`))
        if (row === undefined) continue
        const where = `WHERE ${primary.map((one) => `${one} = ${row[one]}`).join(' AND ')}`
        const column = pick([...primary, ...others, ...others])
        const to = pick(replacementsOf(column, record.reader.engine === 'sqlite'))
        const sql = random() < 0.05 ? `DELETE FROM ${table} ${where}` : `UPDATE ${table} SET ${column} = ${to} ${where}`
        const unread = { value: ['lookup'], chain_link: ['epoch_id', 'hash', 'body'] }
        const columns = [...primary, ...others, ...(unread[table] ?? [])]
        db.exec(`CREATE TABLE saved AS SELECT ${columns} FROM ${table}`)
        try {
          db.exec(sql)
        } catch (error) {
          if (!/constraint|datatype mismatch|out of range/.test(error.message)) throw error
        }
        const outcome = (check) => check.catch((error) => ({ finding: String(error) }))
        const expected = await outcome(checkLinksAsRows(record))
        expect(await outcome(checkLinks(record).then(({ result }) => result)), sql).toEqual(expected)
        if (expected.finding !== null) found++
        db.exec(`DELETE FROM ${table}; INSERT INTO ${table} (${columns}) SELECT * FROM saved; DROP TABLE saved`)
      }
      expect(found).toBeGreaterThan(40)
      expect((await checkLinks(record)).result.finding).toBeNull()
    },
    120_000,
  )

  it('decodes values whose sources have left its buffer', async () => {
    const record = await testDatabase()
    const random = seededRandom(1)
    const bodies = [0, 1, 2].map(() => bytesOf(random, 30_000).toString('base64'))
    const changes = Array.from({ length: 2_500 }, (_, at) => {
      const which = at % 1_000 === 0 ? 2 : at % 2
      const value = bytes(`${bodies[which]} ${at}`)
      return change({ revision: BigInt(at + 2), key: bytes(`/${which}`), value })
    })
    await record.append(changes)
    expect(await checkLinks(record)).toMatchObject({ result: { finding: null }, steps: [2_000, 500] })
  })
})

describe('the check of versions', () => {
  /** A history as etcd numbers it, over several pages. Some keys are written rarely. */
  function numbered(random: () => number): ChangeInput[] {
    const existing = new Map<number, ChangeInput>()
    return Array.from({ length: 5_000 }, (_, at) => {
      const id = Math.floor(random() ** 3 * 900)
      const last = existing.get(id)
      const given = { revision: BigInt(at + 2), key: bytes(`/${id}`) }
      if (last !== undefined && random() < 0.1) {
        existing.delete(id)
        return change({ ...given, op: 'delete', value: null, version: 0n, createRevision: 0n })
      }
      const update = last && { op: 'update', createRevision: last.createRevision, version: last.version + 1n }
      existing.set(id, change({ ...given, ...update }))
      return existing.get(id)
    })
  }

  it.each(shortOrLong([1, 2], [1, 2, 3, 4, 5, 6]))('finds a lost update, in any share (seed %i)', async (seed) => {
    const random = seededRandom(seed)
    const changes = numbered(random)
    const sameKey = (one) => (other) => text(other.key) === text(one.key)
    const nextOf = (one) => changes.slice(Number(one.revision) - 1).find(sameKey(one))
    // Its neighbours are far apart, so that they are in different pages and shares.
    const lost = changes.find(
      (one) => one.op === 'update' && nextOf(one)?.op === 'update' && nextOf(one).revision > one.revision + 2_500n,
    )
    const { revision, version, key } = nextOf(lost)
    const reason = `version ${version} of a key follows version ${version - 2n}`
    for (const [stored, expected] of [
      [changes, null],
      [changes.filter((one) => one !== lost), { epoch: 1, revision, toRevision: revision, key, reason }],
    ]) {
      const record = await testDatabase()
      for (let at = 0; at < stored.length; at += 500) await record.append(stored.slice(at, at + 500))
      for (const shares of [0, 2, 7]) {
        const options = { sharesOf: () => shares, inThread: verifyPart }
        expect((await verify(record.path, [record.cluster], options)).firstBad, `${shares} shares`).toEqual(expected)
      }
    }
  })

  it.each([
    ['an update (version 2) follows a delete', { op: 'update', createRevision: 2n, version: 2n }],
    ['a newly created key has version 2 instead of 1', { version: 2n }],
  ])('reports that %s, unless a link was altered', async (reason, given) => {
    const record = await testDatabase()
    const key = bytes('/one')
    await record.append([change({ revision: 2n, key }), change({ revision: 3n, key, op: 'delete', value: null })])
    await record.append([change({ revision: 4n, key, ...given })])
    await record.append([change({ revision: 5n })])
    expect((await record.reader.verify(record.cluster)).firstBad).toMatchObject({ revision: 4n, reason })
    opened(record).exec('UPDATE change SET age = 1 WHERE revision = 5')
    expect((await record.reader.verify(record.cluster)).firstBad).toMatchObject({ revision: 5n })
  })
})
