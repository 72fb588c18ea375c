// @module-tag slow

import { describe, expect, it, onTestFinished } from 'vitest'
import { createAttributor } from '@/lib/audit/attribution/attributor'
import { systemClock } from '@/lib/core/clock'
import { parseKey } from '@/lib/kubernetes/decode/parseKey'
import { verify } from '@/lib/query/record/verify'
import { openAuditStore } from '@/lib/store'
import { seededRandom } from '../../../support/generators/seededRandom'
import { configMapRequest } from '../../../support/history/auditEvents'
import { openTables } from '../../../support/history/databaseTables'
import { buildBlocks } from '../../../support/history/indexHistory'
import { readAuditRequests, readAuditRevisions, readAuditTruth } from '../../../support/history/recordedAudit'
import { change, testDatabase } from '../testDatabase'

const { signal } = new AbortController()
const startMs = 1_700_000_000_000
const minuteMs = 60_000

async function audited(changes, requests) {
  const database = await testDatabase()
  const { reader, writer, cluster, ownership, databaseUrl } = database
  const store = await openAuditStore({ databaseUrl, clock: systemClock })
  const tables = openTables(database.path)
  onTestFinished(async () => void (await Promise.all([store.close(), tables.close()])))
  // A later change lets the attributor close all pages.
  const last = changes.at(-1)
  await database.append([...changes, change({ revision: last.revision + 1n, atMs: last.atMs + 10 * minuteMs })])
  await store.append(cluster, requests)
  await createAttributor({ reader, store, cluster, signal }).run()
  await writer.takeCensus(cluster, ownership, async () => {}, signal)
  return {
    ...database,
    store,
    tables,
    verified: () => verify({ reader, nowMs: startMs, version: '' }, { cluster: 'prod' }),
  }
}

/** Each write has a page of its own. The user of the last one is not in the audit log. */
function smallHistory() {
  const writes = [
    ['ada', 'create', 'menu'],
    ['ben', 'patch', 'menu'],
    ['ada', 'patch', 'menu'],
    ['ben', 'create', 'old'],
    ['ada', 'delete', 'old'],
    ['ben', 'patch', 'menu', 'status'],
    [null, 'patch', 'menu'],
  ].map(([user, verb, name, significance = 'spec'], at) => ({ user, verb, name, significance, at }))
  const changes = writes.map(({ verb, name, significance, at }) =>
    change({
      revision: BigInt(at + 1),
      op: verb === 'patch' ? 'update' : verb,
      atMs: startMs + at * 10 * minuteMs + 15,
      key: Buffer.from(`/registry/configmaps/shop/${name}`),
      ...{ resource: 'configmaps', namespace: 'shop', name, significance, manager: 'kubectl' },
      ...(verb !== 'create' && { version: 0n, createRevision: 0n }),
      ...(verb === 'delete' && { value: null, manager: null }),
    }),
  )
  const requests = writes.flatMap(({ user, verb, name, at }) =>
    user === null ? [] : configMapRequest({ user, verb, name, agent: 'kubectl', atMs: startMs + at * 10 * minuteMs }),
  )
  return audited(changes, requests)
}

const of = (column: string, revision: number) => `(SELECT ${column} FROM audit_match WHERE revision = ${revision})`
const copyOf = (revision: number) =>
  ['page_id', 'place', 'who_id'].map((column) => `${column} = ${of(column, revision)}`).join(', ')
const addedFrom = (revision: number) => `INSERT INTO audit_match (epoch_id, revision, page_id, place, certainty, who_id)
  SELECT epoch_id, 7, page_id, place, 1, who_id FROM audit_match WHERE revision = ${revision}`

describe('authors', () => {
  it.each([
    ['another name', 2, `UPDATE audit_match SET who_id = ${of('who_id', 1)} WHERE revision = 2`],
    ['an edited name', 2, `UPDATE audit_word SET text = replace(text, 'ben', 'eve') WHERE id = ${of('who_id', 2)}`],
    ['a missing name', 2, 'UPDATE audit_match SET who_id = 999 WHERE revision = 2'],
    ['the request for another object', 3, `UPDATE audit_match SET ${copyOf(4)} WHERE revision = 3`],
    ['the request of an earlier edit', 3, `UPDATE audit_match SET ${copyOf(2)} WHERE revision = 3`],
    ['a page that does not exist', 2, 'UPDATE audit_match SET page_id = 999 WHERE revision = 2'],
    ['a higher confidence', 2, 'UPDATE audit_match SET certainty = 0 WHERE revision = 2'],
    ['a made-up candidate', 2, `UPDATE audit_match SET certainty = 2, alternatives = '[[999,0]]' WHERE revision = 2`],
    ['a deleted author of an edit', 2, 'DELETE FROM audit_match WHERE revision = 2'],
    ['a deleted author of a creation', 4, 'DELETE FROM audit_match WHERE revision = 4'],
    ['a deleted author of a deletion', 5, 'DELETE FROM audit_match WHERE revision = 5'],
    ['an added author of another object', 7, addedFrom(4)],
    ['an added author of another change', 7, addedFrom(3)],
  ])('fail with %s', async (_name, revision, sql) => {
    const { tables, verified } = await smallHistory()
    expect(await verified()).toMatchObject({ ok: true, checkedAuthors: 6, uncheckedAuthors: 0 })
    expect(tables.run(sql)).toBe(1)
    expect(await verified()).toMatchObject({ ok: false, firstBad: { revision: String(revision) } })
  })

  it.each([
    ['some requests', 25, undefined, 3],
    ['all requests', 100, undefined, 6],
    ['some names', 0, 25, 3],
    ['all names', 0, 100, 6],
    ['all requests and names', 100, 100, 1],
  ])('pass, and are counted as not checked, once %s have expired', async (_name, requests, names, unchecked) => {
    const { store, cluster, verified } = await smallHistory()
    await store.drop(cluster, startMs + requests * minuteMs, names && startMs + names * minuteMs)
    const result = await verified()
    expect(result).toMatchObject({ ok: true, uncheckedAuthors: unchecked })
    expect(result.notChecked).toMatch(new RegExp(`^${unchecked} authors? whose`))
  })

  it('pass if the only logged request of an edit without an author changed nothing', async () => {
    const menu = {
      key: Buffer.from('/registry/configmaps/shop/menu'),
      resource: 'configmaps',
      namespace: 'shop',
      name: 'menu',
    }
    const laterMs = startMs + minuteMs
    const { verified } = await audited(
      [
        change({ ...menu, revision: 1n, manager: 'ada-cli', atMs: startMs + 15 }),
        change({
          ...menu,
          revision: 2n,
          manager: 'ben-cli',
          atMs: laterMs + 15,
          op: 'update',
          version: 2n,
          createRevision: 1n,
        }),
      ],
      [
        configMapRequest({ user: 'ada', verb: 'create', atMs: startMs }),
        configMapRequest({ user: 'ben', verb: 'update', atMs: laterMs, returns: 1 }),
      ],
    )
    expect(await verified()).toMatchObject({ ok: true, checkedAuthors: 1, uncheckedAuthors: 0 })
  })

  it('are checked in a revision that also has the change of another key', async () => {
    const created = (revision: bigint, ordinal: number, name: string) => {
      const object = { resource: 'configmaps', namespace: 'shop', name }
      return change({
        ...object,
        revision,
        ordinal,
        key: Buffer.from(`/registry/configmaps/shop/${name}`),
        atMs: startMs + 15,
      })
    }
    const { tables, verified, writer, cluster, ownership } = await audited(
      [created(1n, 0, 'ada'), created(2n, 0, 'ben')],
      ['ada', 'ben'].map((user) => configMapRequest({ user, name: user, verb: 'create', atMs: startMs })),
    )
    const changes = [{ ...created(2n, 1, 'other'), origin: 'resync', atSource: 'bound' }]
    await writer.appendResync({ cluster, epoch: 1, ownership, changes })
    const gap = { kind: 'lost', fromRevision: 4n, toRevision: 5n, reason: 'compacted', atMs: startMs + 20 * minuteMs }
    await writer.finishResync(cluster, 1, ownership, { through: 5n, gap })
    expect(await verified()).toMatchObject({ ok: true, checkedAuthors: 2, checkedChanges: 4 })
    tables.run(`UPDATE audit_match SET who_id = ${of('who_id', 1)} WHERE revision = 2`)
    expect(await verified()).toMatchObject({ ok: false, firstBad: { revision: '2' } })
  })

  it('fail if the author of an edit is made anonymous, which retention never does', async () => {
    const { store, cluster, tables, verified } = await smallHistory()
    await store.drop(cluster, 0, startMs + 100 * minuteMs)
    tables.run(addedFrom(6))
    expect((await verified()).firstBad.revision).toBe('7')
  })

  it.each<[string, number, (atMs: number) => number]>([
    ['promptly, and a fifth of the log is lost', 0.2, (atMs) => atMs],
    ['by a clock that is 30 s behind, and a tenth of the log is lost', 0.1, (atMs) => atMs - 30_000],
  ])('pass for a real control plane that was recorded %s', async (_name, lostShare, recordedAt) => {
    const random = seededRandom(3)
    const requests = readAuditRequests()
    const truth = readAuditTruth()
    const managers = new Map(
      requests.flatMap(({ id, manager }) => [...(truth.get(id) ?? [])].map((at) => [at, manager])),
    )
    const alive = new Set<string>()
    const changes = readAuditRevisions().map(({ revision, atMs, op, key, isMark }) => {
      const isNew = op === 'put' && !alive.has(key)
      alive[op === 'put' ? 'add' : 'delete'](key)
      const { resource = null, namespace = null, name = null } = parseKey(Buffer.from(key), ['/registry']) ?? {}
      return change({
        ...{ revision, resource, namespace, name, key: Buffer.from(key), atMs: recordedAt(atMs) },
        ...(!isNew && { op: 'update', version: 0n, createRevision: 0n }),
        ...(op === 'delete' ? { op, value: null } : { manager: (!isMark && managers.get(revision)) || null }),
        marks: isMark ? ['deletion-requested'] : [],
      })
    })
    const { tables, verified } = await audited(
      changes,
      requests.filter(() => random() >= lostShare),
    )
    const result = await verified()
    expect(result.firstBad).toBeNull()
    expect(result.checkedAuthors).toBe(Number(tables.cell('SELECT count(*) FROM audit_match')))
    expect(result.checkedAuthors).toBeGreaterThan(500)
  })
})

describe('the marks of deleted keys', () => {
  const live = 'id = (SELECT key_id FROM change WHERE revision = 1)'
  const deleted = 'ended_epoch_id IS NOT NULL'

  it.each([
    ['a live key is marked', live, 'ended_epoch_id = 1, began_revision = 1, ended_revision = 1'],
    ['a live key is marked at its last change', live, 'ended_epoch_id = 1, began_revision = 1, ended_revision = 7'],
    ['a live key is marked in an unknown epoch', live, 'ended_epoch_id = 9, began_revision = 1, ended_revision = 7'],
    ['a live key is marked without revisions', live, 'ended_epoch_id = 1'],
    ['a deletion is moved earlier', deleted, 'ended_revision = 4'],
    ['a creation is moved later', deleted, 'began_revision = 5'],
  ])('fail if %s', async (_name, where, marks) => {
    const { tables, verified } = await smallHistory()
    expect(tables.run(`UPDATE key SET ${marks} WHERE ${where}`)).toBe(1)
    const key = `/registry/configmaps/shop/${where === live ? 'menu' : 'old'}`
    expect(await verified()).toMatchObject({ ok: false, firstBad: { key } })
  })

  it('pass before the census has set them, and after the key is created again', async () => {
    const { tables, append, verified } = await smallHistory()
    const key = Buffer.from('/registry/configmaps/shop/old')
    const atMs = startMs + 200 * minuteMs
    await append([change({ revision: 9n, key, atMs })])
    expect((await verified()).ok).toBe(true)
    await append([change({ revision: 10n, key, atMs, op: 'delete', value: null })])
    expect(Number(tables.cell('SELECT count(ended_epoch_id) FROM key'))).toBe(0)
    expect((await verified()).ok).toBe(true)
  })
})

describe('the blocks by which filters find changes', () => {
  const ofOther = (column: string) =>
    `UPDATE change_block SET ${column} = (SELECT ${column} FROM change_block WHERE through = 2) WHERE through = 5`
  it.each([
    ...['kinds', 'kind_of_row', 'key_ids', 'key_of_row', 'offsets', 'ordinals', 'times', 'sizes'].map(ofOther),
    'UPDATE change_block SET offsets = zeroblob(9)',
    'UPDATE change_block SET through = 4 WHERE through = 5',
    'UPDATE change_block SET after_revision = 3 WHERE through = 5',
    'UPDATE change_block SET last_ms = first_ms WHERE through = 5',
    'UPDATE change_block SET changes = 0 WHERE through = 5',
  ])('finds %s', async (sql) => {
    const history = await smallHistory()
    buildBlocks(history, 3n)
    expect((await history.verified()).firstBad).toBeNull()
    expect(history.tables.run(sql)).toBeGreaterThan(0)
    expect((await history.verified()).firstBad?.reason).toContain('change_block')
  })

  it('pass if one is missing', async () => {
    const history = await smallHistory()
    buildBlocks(history, 3n)
    expect(history.tables.run('DELETE FROM change_block WHERE through = 5')).toBe(1)
    expect((await history.verified()).firstBad).toBeNull()
  })
})
