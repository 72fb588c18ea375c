// @module-tag slow

import { describe, expect, it, onTestFinished } from 'vitest'
import { decodeValue, encodeValue, hashOf } from '@/lib/store/value/encoding'
import { seededRandom } from '../../../support/generators/seededRandom'
import { openTables } from '../../../support/history/databaseTables'
import { readRecordedHistory } from '../../../support/history/recordedHistory'
import { bytes, change, testDatabase } from '../testDatabase'

const random = seededRandom(7)
const noise = (length: number) => Uint8Array.from({ length }, () => Math.floor(random() * 256))
const prose = (length: number) =>
  bytes('the quick brown fox jumps over the lazy dog. '.repeat(length / 45 + 1).slice(0, length))

const shapes: [string, Uint8Array][] = [
  ['empty', bytes('')],
  ['one byte', noise(1)],
  ['tiny', bytes('on')],
  ['text', prose(1024)],
  ['incompressible', noise(4096)],
  ['not UTF-8', Uint8Array.of(0xff, 0xfe, 0, 0x80, ...noise(300))],
  ['larger than the window', prose(100_000)],
  ['1.5 MiB', prose(1_572_864)],
  ['1.5 MiB incompressible', noise(1_572_864)],
]

describe('encoding', () => {
  it.each(shapes)('round-trips a value with any sources: %s', (_, value) => {
    const sources = [null, bytes(''), prose(500), value, noise(2000), prose(70_000)]
    for (const base of sources) {
      for (const aid of base === null ? [null] : sources) {
        const { encoding, bytes: stored, ...uses } = encodeValue(value, { base, aid })
        expect(stored.byteLength).toBeLessThanOrEqual(value.byteLength)
        const used = { base: uses.usesBase ? base : null, aid: uses.usesAid ? aid : null }
        expect(Buffer.compare(decodeValue(encoding, Buffer.from(stored), value.byteLength, used), value)).toBe(0)
      }
    }
  })
})

describe('stored values', () => {
  it('decodes a value with a chain of thousands of sources', async () => {
    const { append, reader, cluster, path } = await testDatabase()
    const version = (id: number) => Buffer.concat([prose(300), bytes(String(id))])
    const last = 3_000
    const stored = change({ revision: 2n, value: version(last) })
    await append([stored])
    const db = openTables(path)
    onTestFinished(db.close)
    db.exec('BEGIN; DELETE FROM value')
    for (let id = 1; id <= last; id++) {
      const encoded = encodeValue(version(id), { base: id === 1 ? null : version(id - 1), aid: null })
      expect(encoded.usesBase).toBe(id > 1)
      const cells = [id, hashOf(version(id)), encoded.encoding, encoded.usesBase ? 1 : null, encoded.bytes]
      db.run('INSERT INTO value (id, hash, encoding, base_back, bytes, lookup) VALUES (?, ?, ?, ?, ?, 0)', ...cells)
    }
    db.exec(`UPDATE change SET value_id = ${last}; COMMIT`)
    expect(Buffer.from((await reader.valueAt(cluster, 1, stored.key, 2n))?.value ?? [])).toEqual(version(last))
    expect((await reader.verify(cluster)).firstBad).toBeNull()
  })

  it('round-trips every shape as a first, later and recurring version', async () => {
    const { append, reader, cluster } = await testDatabase()
    const order = [...shapes, ...shapes.toReversed(), ...shapes]
    for (const [index, [, value]] of order.entries()) {
      const revision = BigInt(index) + 2n
      await append([change({ revision, key: bytes('k'), version: BigInt(index) + 1n, createRevision: 2n, value })])
    }
    for (const [index, [name, value]] of order.entries()) {
      const found = await reader.valueAt(cluster, 1, bytes('k'), BigInt(index) + 2n)
      expect(Buffer.compare(found?.value ?? noise(9), value), name).toBe(0)
    }
    expect((await reader.verify(cluster)).firstBad).toBeNull()
  })

  it('needs at most 97 rows to decode a value, even if its key changes hundreds of times', async () => {
    const { append, path } = await testDatabase()
    const versions = Array.from({ length: 300 }, (_, n) =>
      change({
        revision: BigInt(n) + 2n,
        key: bytes('k'),
        version: BigInt(n) + 1n,
        createRevision: 2n,
        value: bytes(`${'a value that hardly changes '.repeat(20)}${n}`),
      }),
    )
    await append(versions)
    const db = openTables(path)
    onTestFinished(db.close)
    const read = new Set<number>()
    const readAll = (id: unknown): void => {
      if (typeof id !== 'number' || read.has(id)) return
      read.add(id)
      const [row] = db.rows('SELECT base_id, aid_id FROM value WHERE id = ?', id)
      readAll(row?.base_id)
      readAll(row?.aid_id)
    }
    let maxRows = 0
    for (const id of db.column('SELECT id FROM value')) {
      read.clear()
      readAll(id)
      maxRows = Math.max(maxRows, read.size)
    }
    expect(maxRows).toBe(97)
    const stored = db.cell('SELECT sum(length(bytes)) / count(*) FROM value')
    expect(stored).toBeLessThan(40)
  })

  it('reports a corrupt value with its revision, both on read and in verification', async () => {
    const { append, reader, cluster, path } = await testDatabase()
    await append([change({ revision: 2n, key: bytes('k'), value: prose(400) })])
    const db = openTables(path)
    onTestFinished(db.close)
    db.run('UPDATE value SET bytes = zeroblob(length(bytes))')
    await expect(reader.valueAt(cluster, 1, bytes('k'), 2n)).rejects.toThrow(/revision 2 cannot be read/)
    expect((await reader.verify(cluster)).firstBad).toMatchObject({ epoch: 1, revision: 2n })
  })

  it('stores only the fingerprint and length of a redacted value', async () => {
    const { append, reader, writer, cluster } = await testDatabase()
    const fingerprint = Buffer.from('0123456789abcdef')
    await append([change({ revision: 2n, key: bytes('s'), value: null, fingerprint, valueBytes: 77 })])
    expect(await reader.valueAt(cluster, 1, bytes('s'), 2n)).toMatchObject({ value: null, fingerprint, valueBytes: 77 })
    expect(await writer.newest(cluster, 1, [bytes('s')])).toMatchObject([{ value: null, fingerprint, modRevision: 2n }])
  })

  it('stores a recorded Kubernetes history in less than a tenth of its size, and decodes all of it', async () => {
    const { append, reader, cluster, path } = await testDatabase()
    const events = readRecordedHistory().slice(0, 4000)
    let ordinal = 0
    const changes = events.map((event, at) => {
      ordinal = events[at - 1]?.modRevision === event.modRevision ? ordinal + 1 : 0
      return change({
        revision: event.modRevision,
        ordinal,
        key: event.key,
        op: event.op === 'delete' ? 'delete' : event.version === 1n ? 'create' : 'update',
        value: event.op === 'delete' ? null : event.value,
        createRevision: event.createRevision,
        version: event.version,
        resource: event.key.toString().split('/')[2] ?? null,
      })
    })
    await append(changes)
    const verified = await reader.verify(cluster)
    expect(verified.firstBad).toBeNull()
    expect(verified.checkedValues).toBe(changes.filter((one) => one.value !== null).length)
    const db = openTables(path)
    onTestFinished(db.close)
    const stored = Number(db.cell('SELECT sum(length(bytes)) FROM value'))
    const raw = events.reduce((sum, event) => sum + event.value.byteLength, 0)
    expect(stored * 10).toBeLessThan(raw)
  })
})
