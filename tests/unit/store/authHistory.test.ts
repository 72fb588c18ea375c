import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { systemClock } from '@/lib/core/clock'
import { AppError } from '@/lib/core/errors'
import { limitationsOf } from '@/lib/query/evidence/limitations'
import { type AuthState, copyDatabase, openOperatorWriter } from '@/lib/store'
import { openTables } from '../../support/history/databaseTables'
import { freshDatabase, temporaryFolder, testDatabase } from './testDatabase'

const stateAt = (readMs: number): AuthState => ({
  readMs,
  revision: 7,
  enabled: true,
  access: { users: [{ name: "o'\u0000brien", roles: [] }], roles: [] },
  deniedSinceMs: null,
})
const added = (user: string, fromMs: number, toMs: number) => ({
  fromMs,
  toMs,
  widens: user === 'b',
  edit: { kind: 'user-added', user } as const,
})
const always = { fromMs: 0, toMs: 4e12, limit: 10 }

async function recorded(given: Parameters<typeof testDatabase>[1] = {}) {
  const db = await testDatabase(systemClock, given)
  const { writer, cluster, ownership } = db
  await writer.recordAuth(cluster, ownership, stateAt(1_000), [])
  await writer.recordAuth(cluster, ownership, stateAt(3_000), [added('a', 2_000, 3_000)])
  await writer.recordAuth(cluster, ownership, stateAt(9_000), [added('b', 4_000, 9_000), added('c', 8_000, 9_000)])
  const users = async (query = {}) =>
    (await db.reader.authChanges(cluster, { ...always, ...query })).map(({ edit }) => edit.user).join('')
  return { ...db, users }
}

it('finds a change in every range in which it can have been made', async () => {
  const { users, reader, cluster } = await recorded()
  expect(await users()).toBe('cba')
  expect(await users({ fromMs: 5_000, toMs: 6_000 })).toBe('b')
  expect(await users({ fromMs: 3_100, toMs: 3_900 })).toBe('')
  expect(await users({ onlyWidening: true })).toBe('b')
  const [newest] = await reader.authChanges(cluster, always)
  expect(await users({ beforeId: newest.id, limit: 1 })).toBe('b')
  expect(await reader.authState(cluster)).toEqual({ ...stateAt(9_000), sinceMs: 1_000 })
})

it('is named by an export of a period that has a change, for a viewer who may see it', async () => {
  const { reader } = await recorded()
  const isNamed = async (own: typeof reader, fromMs: number, toMs: number) => {
    const scope = { reader: own, nowMs: 20_000, version: '' }
    const { warnings } = await limitationsOf(scope, await reader.cluster('prod'), { fromMs, toMs })
    return warnings.some((warning) => warning.includes("etcd's own users"))
  }
  const limited = { ...reader, authChanges: () => Promise.reject(new AppError('PERMISSION_DENIED', 'denied')) }
  expect(await isNamed(reader, 5_000, 6_000)).toBe(true)
  expect(await isNamed(reader, 3_100, 3_900)).toBe(false)
  expect(await isNamed(limited, 5_000, 6_000)).toBe(false)
})

it('rejects the write of a collector that has lost the cluster', async () => {
  const { writer, cluster, ownership, users } = await recorded()
  await writer.acquire(cluster, 'successor', 60_000, systemClock.nowMs(), () => true)
  await expect(writer.recordAuth(cluster, ownership, stateAt(1), [added('d', 1, 2)])).rejects.toMatchObject({
    code: 'NOT_OWNER',
  })
  expect(await users()).toBe('cba')
})

it('keeps the changes as long as configuration, and the state for ever', async () => {
  const { writer, reader, cluster, ownership, users } = await recorded()
  const retain = (configuration: number | null) =>
    writer.retain(cluster, {
      ownership: () => ownership,
      cutoffs: { heartbeats: 10_000, events: 10_000, status: 10_000, configuration },
      nowMs: () => 20_000,
      pause: async () => {},
      signal: new AbortController().signal,
    })
  await retain(null)
  expect(await users()).toBe('cba')
  await retain(5_000)
  expect([await users(), (await reader.authState(cluster)).sinceMs]).toEqual(['cb', 5_000])
  await retain(10_000)
  expect([await users(), await reader.authState(cluster)]).toEqual(['', { ...stateAt(9_000), sinceMs: 10_000 }])
})

it('erases them with their cluster, and keeps those of another', async () => {
  const { writer, cluster, ownership, databaseUrl } = await recorded()
  const other = await recorded({ name: 'other', databaseUrl })
  const operator = await openOperatorWriter({ databaseUrl, clock: systemClock })
  onTestFinished(() => operator.close())
  await writer.release(cluster, ownership)
  await operator.deleteCluster(cluster)
  await writer.eraseDeletedClusters(async () => {}, new AbortController().signal)
  const tables = openTables(databaseUrl)
  onTestFinished(tables.close)
  for (const table of ['auth_change', 'auth_state'])
    expect(tables.column(`SELECT DISTINCT cluster_id FROM ${table}`)).toEqual([other.cluster.id])
  expect(await other.users()).toBe('cba')
})

it('continues in a copy that was backed up and restored', async () => {
  const { databaseUrl, writer, cluster, ownership } = await recorded()
  await writer.release(cluster, ownership)
  const file = (name: string) => `file:${join(temporaryFolder(), name)}`
  const [backup, restored] = [
    file('backup.db'),
    databaseUrl.startsWith('file:') ? file('new.db') : await freshDatabase(),
  ]
  await copyDatabase({ databaseUrl, to: backup })
  await copyDatabase({ databaseUrl: backup, to: restored })
  const copy = await recorded({ databaseUrl: restored })
  expect(await copy.users()).toBe('cbacba')
})
