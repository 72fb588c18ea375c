// @module-tag slow

import { expect, it, onTestFinished } from 'vitest'
import { createAttributor } from '@/lib/audit/attribution/attributor'
import { systemClock } from '@/lib/core/clock'
import { type AuditRequest, openAuditStore, openReader, upgradeDatabase } from '@/lib/store'
import { configMapRequest } from '../../support/history/auditEvents'
import { openTables } from '../../support/history/databaseTables'
import { unpackDatabase } from '../../support/history/releasedDatabase'
import { change, temporaryFolder, testDatabase } from '../store/testDatabase'

const { signal } = new AbortController()
const startMs = 1_700_000_000_000
const users = ['mira', 'otto', 'robot']

/** Three users write in rotation with the same client. Before every fifth write, the previous user sends a no-op. */
const writes = Array.from({ length: 30 }, (_, index) => {
  const atMs = startMs + index * 2_000
  const request = (userIndex: number, atMs: number) =>
    configMapRequest({ user: users[userIndex % 3], verb: index === 0 ? 'create' : 'patch', agent: 'kubectl', atMs })
  return {
    requests: [request(index, atMs), ...(index % 5 === 4 ? [request(index - 1, atMs - 50)] : [])],
    change: change({
      revision: BigInt(index + 1),
      op: index === 0 ? 'create' : 'update',
      atMs: atMs + 15,
      manager: 'kubectl',
      key: Buffer.from('/registry/configmaps/shop/menu'),
      createRevision: 1n,
      version: BigInt(index + 1),
      resource: 'configmaps',
      namespace: 'shop',
      name: 'menu',
    }),
  }
})
const changes = writes.map((write) => write.change)
const requests = writes.flatMap((write) => write.requests)
const expected = writes.map(({ requests }) => requests.map(({ user }) => user).sort())

type Step = { requests: AuditRequest[] } | { changes: typeof changes }
const oneByOne = (list: AuditRequest[]): Step[] => list.map((request) => ({ requests: [request] }))

it.each<[string, Step[], number?]>([
  ['after the changes', [{ changes }, { requests }]],
  ['after more changes than fit in memory', [{ changes }, { requests }], 12],
  ['before the changes', [{ requests }, ...changes.map((one) => ({ changes: [one] }))]],
  ['with the changes', writes.flatMap(({ requests, change }) => [{ changes: [change] }, { requests }])],
  ['newest first', [{ changes }, ...oneByOne(requests.toReversed())]],
  ['twice', [{ changes }, { requests: requests.slice(10) }, ...oneByOne(requests)]],
])('finds the same authors if requests arrive %s, with a restart after each step', async (_name, steps, maxChanges) => {
  const { reader, cluster, databaseUrl, append } = await testDatabase()
  const store = await openAuditStore({ databaseUrl, clock: systemClock })
  onTestFinished(() => store.close())
  for (const step of steps) {
    await ('changes' in step ? append(step.changes) : store.append(cluster, step.requests))
    await createAttributor({ reader, store, cluster, signal, maxChanges }).run()
  }
  const authors = await reader.authorsOf(
    cluster,
    changes.map(({ revision }) => ({ epoch: 1, revision })),
  )
  authors.sort((a, b) => Number(a.revision - b.revision))
  expect(authors.map((one) => [one.request, ...one.alternatives].map(({ user }) => user).sort())).toEqual(expected)
})

it.each([
  ['a hang of 8 seconds', 8_000],
  ['a backlog of 60 seconds', 60_000],
])('credits a change that waited in %s to its author, and not to a later no-op', async (_name, lateMs) => {
  const { reader, cluster, databaseUrl, append } = await testDatabase()
  const store = await openAuditStore({ databaseUrl, clock: systemClock })
  onTestFinished(() => store.close())
  const [writtenMs, toMs] = [startMs + 100_000, startMs + 100_000 + lateMs]
  const late = (atMs: number) => ({ atMs, atSource: 'bound', writtenBetween: { fromMs: writtenMs - 900, toMs: atMs } })
  const other = { key: Buffer.from('/registry/configmaps/shop/other'), name: 'other', version: 1n }
  await append([
    changes[0],
    { ...changes[1], ...other, ...late(toMs - 6_000) },
    { ...changes[2], version: 2n, ...late(toMs) },
    { ...changes[3], ...other, atMs: toMs + 20_000 },
  ])
  const patch = (user: string, atMs: number) => configMapRequest({ user, verb: 'patch', agent: 'kubectl', atMs })
  await store.append(cluster, [requests[0], patch('otto', writtenMs), patch('robot', toMs + 5_000)])
  await createAttributor({ reader, store, cluster, signal }).run()
  const authors = await reader.authorsOf(cluster, [{ epoch: 1, revision: 3n }])
  expect(authors.flatMap((one) => [one.request, ...one.alternatives].map(({ user }) => user))).toEqual(['otto'])
})

it('attributes changes again after an upgrade from database format 5, and keeps both hash chains intact', async () => {
  const { databaseUrl, folder } = unpackDatabase('5', temporaryFolder())
  await upgradeDatabase({ databaseUrl, clock: systemClock })
  const reader = await openReader({ databaseUrl })
  const store = await openAuditStore({ databaseUrl, clock: systemClock })
  const tables = openTables(`${folder}/etcdscope.db`)
  onTestFinished(async () => void (await Promise.all([reader.close(), store.close(), tables.close()])))
  const [cluster] = await reader.clusters()
  const count = (where: string) => Number(tables.cell(`SELECT count(*) FROM audit_match WHERE ${where}`))
  const [before, head] = [count('true'), await reader.verifyAudit(cluster)]
  expect(count('certainty = 0')).toBe(0)

  await createAttributor({ reader, store, cluster, signal }).run()
  expect(count('certainty = 0')).toBeGreaterThan(100)
  expect(count('true')).toBeGreaterThan(before * 0.95)
  expect(await reader.verifyAudit(cluster)).toEqual({ ...head, firstBad: null })
  expect((await reader.verify(cluster)).firstBad).toBeNull()
})
