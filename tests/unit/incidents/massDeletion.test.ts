// @module-tag slow

import { expect, it } from 'vitest'
import { downloads } from '@/lib/api/handlers'
import { IncidentRecorder } from '@/lib/incidents/record/recorder'
import { type ChangeInput, openIncidentStore } from '@/lib/store'
import { analyzedQueries } from '../../support/history/analyzedQueries'
import { testDatabase } from '../store/testDatabase'

const startMs = Date.UTC(2027, 0, 5, 12, 1)
type Write = Partial<ChangeInput> & { name: string | null }

const keys = (prefix: string, count: number): Write[] =>
  Array.from({ length: count }, (_, at) => ({ key: Buffer.from(`${prefix}${at}`), name: null }))
const objects = (resource: string, namespace: string, count: number): Write[] =>
  keys(`/registry/${resource}/${namespace}/`, count).map((one, at) => ({ ...one, resource, namespace, name: `${at}` }))

async function history() {
  const { writer, reader, databaseUrl } = await testDatabase()
  const cluster = await writer.ensureCluster('prod', 'etcd', false)
  const ownership = await writer.acquire(cluster, 'test', 600_000, Date.now())
  let revision = 1n
  const scopeAt = (seconds: number) => ({ reader, nowMs: startMs + seconds * 1000, version: '' })
  const queries = analyzedQueries({ databaseUrl })
  return {
    cluster,
    databaseUrl,
    scopeAt,
    /** The revisions so far were in etcd before the recording began. */
    endFirstRead: () => writer.beginFirstRead(cluster, ownership, revision),
    /** Writes one revision. */
    async write(seconds: number, op: 'create' | 'delete', writes: readonly Write[]) {
      revision++
      const changes = writes.map((one, ordinal) => ({
        revision,
        ordinal,
        op,
        value: op === 'create' ? Buffer.from('1') : null,
        valueBytes: op === 'create' ? 1 : 0,
        fingerprint: null,
        createRevision: op === 'create' ? revision : 0n,
        version: op === 'create' ? 1n : 0n,
        leaseId: 0n,
        atMs: startMs + seconds * 1000,
        atSource: 'observed',
        origin: 'watch',
        resource: null,
        namespace: null,
        manager: null,
        significance: 'spec',
        summary: null,
        ...one,
      }))
      await writer.append({ cluster, epoch: 1, ownership, changes, through: revision })
    },
    async listAt(seconds: number) {
      const { items } = await queries.incidents(scopeAt(seconds), { cluster: 'prod', from: '-1d', to: 'now' })
      return items.map(({ severity, title, to }) => `${severity}${to === null ? '' : ', ended'}: ${title}`)
    },
  }
}

const day = -86_400
const others = objects('roles', 'system', 300)

it.each([
  ['all keys of a small cluster', [], keys('/a/', 30), day, ['critical: Deletion of 30 keys under /a/']],
  ['a third of the keys', keys('/b/', 400), keys('/a/', 200), day, ['warning: Deletion of 200 keys under /a/']],
  ['a small share', keys('/b/', 2_000), keys('/a/', 200), day, ['info: Deletion of 200 keys under /a/']],
  ['a few keys', keys('/b/', 400), keys('/a/', 30), day, []],
  ['temporary keys', keys('/b/', 50), keys('/a/', 200), -1_200, ['info: Deletion of 200 keys under /a/']],
  ['finished Pods', others, objects('pods', 'shop', 500), day, []],
  [
    'a test namespace',
    others,
    objects('configmaps', 'e2e-41', 500),
    day,
    ['info: Deletion of 500 configmaps in namespace e2e-41'],
  ],
  [
    'one kind in all namespaces',
    others,
    [...objects('services', 'a', 100), ...objects('services', 'b', 100)],
    day,
    ['warning: Deletion of 200 services'],
  ],
])('the deletion of %s', async (_, kept, deleted, createdAt, expected) => {
  const { write, listAt } = await history()
  if (kept.length > 0) await write(day, 'create', kept)
  await write(createdAt, 'create', deleted)
  await write(0, 'delete', deleted)
  expect(await listAt(20)).toEqual(expected)
})

it.each([
  ['were seen to be created two minutes ago', -120, {}, 'info'],
  ['were created half an hour ago', -1_800, {}, 'critical'],
  ['came with the first read', -120, { origin: 'resync' }, 'critical'],
  ['came with the first backfill', -120, { atSource: 'bound' }, 'critical'],
])('in the first hour, deleting all keys that %s gets the right severity', async (_, createdAt, how, severity) => {
  const { write, listAt } = await history()
  const all = keys('/a/', 200)
  await write(
    createdAt,
    'create',
    all.map((one) => ({ ...one, ...how })),
  )
  await write(0, 'delete', all)
  expect(await listAt(20)).toEqual([`${severity}: Deletion of 200 keys under /a/`])
})

const lateAt = (seconds: number) => (one: Write) => ({
  ...one,
  atSource: 'bound',
  writtenBetween: { fromMs: startMs + (seconds - 8) * 1000, toMs: startMs + seconds * 1000, isPolled: true },
})

it.each([
  ['deletion', (one) => one, -1_800, lateAt(0), 'critical'],
  ['creation', lateAt(-120), -120, (one) => one, 'info'],
])('in the first hour, a %s that waited in a backlog counts', async (_, created, createdAt, deleted, severity) => {
  const { write, listAt, endFirstRead } = await history()
  const all = keys('/a/', 200)
  await endFirstRead()
  await write(createdAt, 'create', all.map(created))
  await write(0, 'delete', all.map(deleted))
  expect(await listAt(20)).toEqual([`${severity}: Deletion of 200 keys under /a/`])
})

it('keys that are replaced one by one are not lost', async () => {
  const { write, listAt } = await history()
  const all = keys('/a/', 40)
  await write(day, 'create', all)
  for (const one of all) for (const op of ['delete', 'create'] as const) await write(0, op, [one])
  expect(await listAt(20)).toEqual([])
})

it('an unrelated deletion at the same time does not widen the prefix that is rolled back', async () => {
  const { write, listAt } = await history()
  const [routes, other] = [keys('/a/routes/', 200), keys('/b/', 1)]
  await write(day, 'create', [...routes, ...other])
  await write(0, 'delete', other)
  await write(1, 'delete', routes)
  expect(await listAt(20)).toEqual(['critical: Deletion of 200 keys under /a/routes/'])
})

it('a running recorder follows a slow deletion as one incident, which ends after five minutes', async () => {
  const { write, scopeAt, cluster, databaseUrl } = await history()
  const all = keys('/a/', 300)
  await write(day, 'create', all)
  const { reader } = scopeAt(0)
  const store = await openIncidentStore({ databaseUrl, clock: { nowMs: () => startMs } })
  const recorder = new IncidentRecorder(reader, store, cluster)
  const states = new Set<string>()
  for (let seconds = -30; seconds <= 1_500; seconds += 10) {
    if (seconds >= 0 && seconds < 150) await write(seconds, 'delete', all.slice(2 * seconds, 2 * seconds + 20))
    await recorder.recordPresent(scopeAt(seconds).nowMs)
    const found = await reader.incidents(cluster, { fromMs: 0, toMs: scopeAt(seconds).nowMs }, 10)
    states.add(
      found.map(({ diagnosis, isOpen }) => `${diagnosis.severity} ${isOpen ? 'open' : diagnosis.title}`).join(),
    )
  }
  await store.close()
  expect([...states]).toEqual(['', 'warning open', 'critical open', 'critical Deletion of 300 keys under /a/'])
})

it('a masked report names neither the namespace nor the cluster', async () => {
  const { write, listAt, scopeAt } = await history()
  await write(day, 'create', objects('configmaps', 'payroll', 200))
  await write(0, 'delete', objects('configmaps', 'payroll', 200))
  await listAt(20)
  const { pieces } = await downloads.report(scopeAt(20), { cluster: 'prod', from: '-1h', to: 'now', mask: 'true' })
  const { value } = await pieces.next()
  expect(value).toContain('200 configmaps in namespace namespace-1')
  expect(value).not.toMatch(/payroll|prod\b/)
})
