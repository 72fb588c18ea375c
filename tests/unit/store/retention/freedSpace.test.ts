import { describe, expect, it, onTestFinished } from 'vitest'
import { systemClock } from '@/lib/core/clock'
import { openAuditStore } from '@/lib/store'
import { seededRandom } from '../../../support/generators/seededRandom'
import { configMapRequest } from '../../../support/history/auditEvents'
import { openTables } from '../../../support/history/databaseTables'
import { farFutureMs, prune } from '../../../support/history/prunedHistory'
import { writtenConfigMaps } from '../../../support/history/writtenConfigMaps'
import { bytes, change, testDatabase } from '../testDatabase'

describe('merging empty audit pages', () => {
  async function expiredPages() {
    const record = await writtenConfigMaps()
    record.write('kubectl-edit', 'menu', { a: '1' }, { user: 'ada' })
    await record.list()
    await record.deliverAudit()
    const store = await openAuditStore({ databaseUrl: record.databaseUrl, clock: systemClock })
    // There is an hour without events in the middle.
    const timeOf = (at: number) => 1_700_000_010_000 + at * 20_000 + (at >= 30 ? 3_600_000 : 0)
    for (let at = 0; at < 60; at++)
      await store.append(record.cluster, [configMapRequest({ user: 'bot', verb: 'get', atMs: timeOf(at) })])
    await store.drop(record.cluster, timeOf(55))
    await store.close()
    const tables = openTables(record.path)
    onTestFinished(tables.close)
    return { ...record, tables, count: () => Number(tables.cell('SELECT count(*) FROM audit_page')) }
  }

  it('changes no author, request, coverage or result of verification', async () => {
    const record = await expiredPages()
    const { reader, cluster } = record
    const read = async () => ({
      authors: (await record.list()).map(({ by }) => by.user),
      span: await reader.auditSpan(cluster),
      coverage: await reader.auditCoverage(cluster, { fromMs: 0, toMs: farFutureMs }),
      verified: await reader.verifyAudit(cluster),
    })
    const before = await read()
    expect(before).toMatchObject({ authors: ['ada'], coverage: [{}, {}], verified: { pages: 61, firstBad: null } })
    for (const _ of [1, 2]) await prune(record, { derived: farFutureMs })
    expect(record.count()).toBeLessThan(15)
    expect(await read()).toEqual(before)

    record.tables.run('DELETE FROM audit_page WHERE seq = (SELECT min(seq) FROM audit_page WHERE seq > 1)')
    expect((await reader.verifyAudit(cluster)).firstBad).toBe(2)
  })

  it('does not hide a deleted page', async () => {
    const record = await expiredPages()
    record.tables.run('DELETE FROM audit_page WHERE seq = 10')
    await prune(record, { derived: farFutureMs })
    expect((await record.reader.verifyAudit(record.cluster)).firstBad).toBe(10)
  })
})

const noise = (seed: number) => {
  const random = seededRandom(seed + 1)
  return Buffer.from(Array.from({ length: 10_000 }, () => Math.floor(random() * 256)))
}

it.each([
  ['different values', (at) => noise(at), 190_000, 200_000],
  ['two alternating values', (at) => noise(at % 2), 10_000, 15_000],
  ['small edits of one value', (at) => Buffer.concat([noise(0), Buffer.of(at)]), 1_000, 5_000],
])('estimates the removable size of twenty versions with %s', async (_, valueAt, min, max) => {
  const record = await testDatabase()
  for (let at = 0; at < 20; at++) {
    const identity = {
      key: bytes('/a'),
      op: at === 0 ? 'create' : 'update',
      version: BigInt(at + 1),
      createRevision: 2n,
    }
    await record.append([change({ ...identity, revision: BigInt(at + 2), value: valueAt(at) })])
  }
  const estimate = await record.writer.removableBytes([record.cluster], farFutureMs, 'configuration')
  expect(estimate).toBeGreaterThan(min)
  expect(estimate).toBeLessThan(max)
})
