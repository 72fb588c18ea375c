// @module-tag slow

import { gzipSync } from 'node:zlib'
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { systemClock } from '@/lib/core/clock'
import { type AuditRequest, openAuditStore } from '@/lib/store'
import { packRequests, unpackRequests } from '@/lib/store/audit/requestPage'
import { openTables } from '../../support/history/databaseTables'
import { readAuditRequests, readAuditText } from '../../support/history/recordedAudit'
import { testDatabase } from './testDatabase'

let requests: AuditRequest[]
beforeAll(() => {
  requests = readAuditRequests()
})

async function setup() {
  const record = await testDatabase()
  const store = await openAuditStore({ databaseUrl: record.databaseUrl, clock: systemClock })
  onTestFinished(() => store.close())
  return { ...record, store }
}

const all = { fromMs: 0, toMs: 4e12, limit: 1_000, before: null }

describe('stored audit requests', () => {
  it('round-trips requests in less space than the gzipped log', async () => {
    const { store, cluster, path } = await setup()
    expect(await store.append(cluster, requests)).toEqual({ stored: requests.length, doubles: 0 })
    const db = openTables(path)
    onTestFinished(db.close)
    const pages = db
      .rows('SELECT ids, packed, first_ms FROM audit_page')
      .flatMap(({ ids, packed, first_ms }) => unpackRequests(ids as Uint8Array, packed as Uint8Array, Number(first_ms)))
    const sorted = (list: readonly AuditRequest[]) =>
      [...list].sort((a, b) => (a.id + a.stage < b.id + b.stage ? -1 : 1))
    expect(sorted(pages)).toEqual(sorted(requests))
    // The size guarantee applies only to SQLite.
    if (process.env.ETCDSCOPE_TEST_POSTGRESQL !== undefined) return
    const sizeOf = `SELECT sum(pgsize) AS bytes FROM dbstat WHERE name LIKE 'audit%'`
    const [size] = db.rows(sizeOf)
    expect(Number(size?.bytes)).toBeLessThan(gzipSync(readAuditText('audit.log.gz')).byteLength)
  })

  it('round-trips a page whose requests are years apart or took years', () => {
    const [first] = requests
    const page = [0, 1e11].map((ms) => ({ ...first, atMs: first.atMs + ms, tookMs: ms }))
    const { ids, packed } = packRequests(page, first.atMs)
    expect(unpackRequests(ids, packed, first.atMs)).toEqual(page)
  })

  it('attributes requests to the right clients after a failed transaction', async () => {
    const [failed, usual] = [await setup(), await setup()]
    const some = requests.slice(0, 200)
    const db = openTables(failed.path)
    onTestFinished(db.close)
    // This index allows only one row in `audit_word`, so storing the second client fails.
    db.exec(`CREATE UNIQUE INDEX one_word ON audit_word ((crc * 0))`)
    await expect(failed.store.append(failed.cluster, some)).rejects.toThrow()
    db.exec('DROP INDEX one_word')
    for (const { store, cluster } of [failed, usual]) await store.append(cluster, some)
    expect(await failed.reader.clientLoads(failed.cluster, 0, 4e12)).toEqual(
      await usual.reader.clientLoads(usual.cluster, 0, 4e12),
    )
  })

  it('deduplicates requests regardless of batch order and size', async () => {
    const { store, cluster, reader } = await setup()
    let stored = 0
    for (let from = requests.length - 300; from > -300; from -= 200) {
      stored += (await store.append(cluster, requests.slice(Math.max(0, from), from + 300))).stored
    }
    expect(stored).toBe(requests.length)
    expect(await store.append(cluster, requests)).toEqual({ stored: 0, doubles: requests.length })
    expect((await reader.auditSpan(cluster))?.requests).toBe(requests.length)
  })

  it('stores every request when a client reuses an audit ID', async () => {
    const { store, cluster } = await setup()
    const [first] = requests
    const reused = [first, { ...first, verb: 'delete' }, { ...first, name: 'other' }, { ...first, user: 'other' }]
    expect(await store.append(cluster, [...reused, ...reused])).toEqual({ stored: 4, doubles: 4 })
    expect(await store.append(cluster, reused)).toEqual({ stored: 0, doubles: 4 })
  })

  it('reports the busiest clients, denied requests, sessions and Secret reads', async () => {
    const { store, cluster, reader } = await setup()
    await store.append(cluster, requests)
    const [busiest] = (await reader.clientLoads(cluster, 0, 4e12)).filter(({ everywhere }) => everywhere)
    expect(busiest).toMatchObject({
      agent: 'pod-exporter/0.3.1',
      verb: 'list',
      resource: 'pods',
      requests: 210,
      failed: 0,
    })
    expect(busiest?.minutes.reduce((sum, [, count]) => sum + count, 0)).toBe(210)
    const refused = await reader.notableRequests(cluster, { ...all, kind: 'refused' })
    expect(refused).toHaveLength(11)
    expect(refused.map(({ request }) => request.code).every((code) => code === 401 || code === 403)).toBe(true)
    const page = await reader.notableRequests(cluster, { ...all, kind: 'refused', limit: 4 })
    const rest = await reader.notableRequests(cluster, { ...all, kind: 'refused', before: page.at(-1) ?? null })
    expect([...page, ...rest]).toEqual(refused)
    const sessions = await reader.notableRequests(cluster, { ...all, kind: 'session' })
    expect(new Set(sessions.map(({ request }) => request.id)).size).toBe(sessions.length)
    expect(sessions.length).toBeGreaterThan(0)
    const secrets = await reader.notableRequests(cluster, { ...all, kind: 'secret' })
    expect(secrets.every(({ request }) => request.resource === 'secrets')).toBe(true)
  })

  it('verifies pages after retention, and detects altered or deleted pages', async () => {
    const { store, cluster, reader, path } = await setup()
    for (let from = 0; from < requests.length; from += 500)
      await store.append(cluster, requests.slice(from, from + 500))
    const whole = await reader.verifyAudit(cluster)
    expect(whole).toMatchObject({ pages: 6, firstBad: null })
    expect(await store.drop(cluster, (requests[1_200]?.atMs ?? 0) + 1)).toBe(2)
    expect(await reader.verifyAudit(cluster)).toEqual(whole)
    const db = openTables(path)
    onTestFinished(db.close)
    db.exec(`UPDATE audit_page SET packed = zeroblob(length(packed)) WHERE seq = 4`)
    expect((await reader.verifyAudit(cluster)).firstBad).toBe(4)
    db.exec('DELETE FROM audit_page WHERE seq = 2')
    expect((await reader.verifyAudit(cluster)).firstBad).toBe(2)
  })
})
