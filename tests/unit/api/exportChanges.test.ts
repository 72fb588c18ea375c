import { afterAll, beforeAll, expect, it } from 'vitest'
import { createAttributor } from '@/lib/audit/attribution/attributor'
import { systemClock } from '@/lib/core/clock'
import { provideServerContext } from '@/lib/query/service/serverContext'
import { openAuditStore } from '@/lib/store'
import { fakeOperator, noChannels, openToAll } from '../../support/fakes/fakeOperator'
import { configMapRequest } from '../../support/history/auditEvents'
import { runCli } from '../../support/product/runCli'
import { openTemporaryStore, put, scenario, startMs } from './recordedStore'
import { callRoute } from './routes'

const canary = 'c4n4ry-s3cr3t'
const long = 'x'.repeat(100_000)
const menu = (data: string) =>
  `{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"menu","namespace":"shop"},"data":${data}}`
const identity = { resource: 'configmaps', namespace: 'shop', name: 'menu', manager: 'kubectl' }
const update = { ...identity, op: 'update', createRevision: 13n } as const
const key = '/registry/configmaps/shop/menu'
const changes = [
  ...scenario,
  put(13, key, menu('{"n":1234567890123456789}'), identity),
  put(14, key, menu(`{"n":1234567890123456790,"long":"${long}"}`), { ...update, version: 2n }),
  put(15, '/registry/roles/shop/a', '{}', { resource: 'roles', name: '=cmd|"a",\nb', atSource: 'bound' }),
  put(16, '/other/secret', JSON.stringify({ apiVersion: 'v1', kind: 'Secret', metadata: {}, data: { canary } })),
  ...Array.from({ length: 1_100 }, (_, ordinal) => put(17, `bulk/${1000 + ordinal}`, 'v', { ordinal })),
]
const cleanups: (() => unknown)[] = []
let databaseUrl = ''
let chainHead: string | null = null

beforeAll(async () => {
  const { writer, reader, ...record } = await openTemporaryStore()
  databaseUrl = record.databaseUrl
  const cluster = await writer.ensureCluster('prod', 'etcd', false)
  const ownership = await writer.acquire(cluster, 'test', 600_000, Date.now())
  await writer.append({ cluster, epoch: 1, ownership, changes, through: 17n })
  const store = await openAuditStore({ databaseUrl, clock: systemClock })
  const request = (user: string, verb: string, atMs: number) =>
    configMapRequest({ user, verb, agent: 'kubectl', atMs: startMs + atMs })
  await store.append(cluster, [
    request('mira', 'create', 12_980),
    request('mira', 'patch', 13_980),
    request('otto', 'patch', 13_981),
  ])
  await createAttributor({ reader, store, cluster, signal: new AbortController().signal }).run()
  await store.close()
  chainHead = (await reader.verify(cluster)).chain.head
  const settings = { databaseUrl, clusters: [{ name: 'prod', endpoints: [] }] }
  const context = { access: openToAll, notify: noChannels, operator: fakeOperator(), reader, settings }
  cleanups.push(provideServerContext({ ...context, version: '9.8.7', startedAtMs: 0 }), record.close)
})
afterAll(async () => {
  for (const step of cleanups) await step()
})

const download = async (query: Record<string, string>) => (await callRoute('exportChanges', query)).text()
const lines = async (query: Record<string, string>) =>
  (await download({ format: 'ndjson', ...query }))
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line))

it('has every change once, between a header and the totals', async () => {
  const [header, ...rest] = await lines({})
  expect(header).toMatchObject({ type: 'export', cluster: 'prod', chainHead, gaps: [] })
  expect(rest.pop()).toEqual({
    type: 'end',
    changes: changes.length,
    estimatedTimes: 1,
    withoutAuthor: changes.length - 1,
  })
  expect(rest.map(({ revision }) => BigInt(revision))).toEqual(changes.map(({ revision }) => revision))
  expect(new Set(rest.map(({ revision, key }) => revision + key)).size).toBe(changes.length)
})

it('has the full values of changed fields, with every digit', async () => {
  const text = await download({ format: 'ndjson', fromRevision: '14', toRevision: '14' })
  expect(text).toContain('"before":1234567890123456789,"after":1234567890123456790')
  expect(text).toContain(long)
})

it('warns if the history does not cover the range', async () => {
  const [{ warnings, filters }, ...rest] = await lines({ preset: 'rbac', from: '-7d' })
  expect(warnings).toContain(`The recording began at ${new Date(startMs + 1_000).toISOString()}.`)
  expect(filters.resource).toContain('clusterrolebindings')
  expect(rest.map(({ type, revision }) => revision ?? type)).toEqual(['15', 'end'])
})

it.each([
  ['2099-01-01', true],
  ['now', false],
])('warns that a period up to %s has not ended: %s', async (to, isOpen) => {
  const [{ warnings }] = await lines({ preset: 'rbac', from: '-7d', to })
  expect(warnings.join().includes('The period has not ended')).toBe(isOpen)
})

it.each([
  [{ significance: 'spec,metadata' }, true],
  [{ significance: 'spec,metadata,status' }, false],
  [{}, false],
])("warns that %j can leave out a person's deletion of a Pod: %s", async (query, isLeftOut) => {
  const [{ warnings }] = await lines({ ...query, toRevision: '16' })
  expect(warnings.join().includes('deletion of a Pod')).toBe(isLeftOut)
})

it.each(['csv', 'ndjson'])('has no Secret value as %s, even if one was stored', async (format) => {
  const text = await download({ format, toRevision: '16' })
  expect(text).toContain('/other/secret')
  expect(text).not.toContain(canary)
})

it('names no single user in a CSV row that has several candidates', async () => {
  const csv = await download({ resource: 'configmaps' })
  expect(csv).toContain(',mira,,kubectl v1,exact,,')
  expect(csv).toMatch(/,,,,oneOf,(mira; otto|otto; mira),/)
})

it('keeps a formula, a quote and a line break as text in one CSV cell', async () => {
  expect(await download({ preset: 'rbac' })).toContain(`,"'=cmd|""a"",\nb",`)
})

it('rejects a preset together with a resource', async () => {
  expect((await callRoute('exportChanges', { preset: 'rbac', resource: 'pods' })).status).toBe(400)
})

it('is available from the CLI, which also shows users in its tables', async () => {
  const run = async (...args: string[]) => (await runCli(args, { env: { DATABASE_URL: databaseUrl } })).out
  const [, ...rest] = (await run('export-changes', '--all', '--format', 'ndjson')).trimEnd().split('\n')
  // The CLI masks the Secret that this database stores in clear text, but the test's API reader does not.
  const comparable = (all) => all.filter(({ key }) => key !== '/other/secret')
  expect(comparable(rest.map((line) => JSON.parse(line)))).toEqual(comparable((await lines({})).slice(1)))
  expect(rest.join()).not.toContain(canary)
  expect(await run('history', key)).toMatch(/ mira \(exact\)/)
  expect(await run('changes', '--user', 'otto')).toMatch(/either (mira or otto|otto or mira)/)
})
