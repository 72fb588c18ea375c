import { describe, expect, it, onTestFinished } from 'vitest'
import { endpoints, keepAll, type ResponseOf, type RetentionPolicy } from '@/lib/contract'
import { systemClock } from '@/lib/core/clock'
import { previewRetention } from '@/lib/query/record/retention'
import { provideServerContext } from '@/lib/query/service/serverContext'
import { openOperatorWriter } from '@/lib/store'
import { noChannels, openToAll } from '../../support/fakes/fakeOperator'
import { caveatsText, kindsOf } from '../../support/history/caveats'
import { bytes, change, type TestDatabase, testDatabase } from '../store/testDatabase'
import { callRoute } from './routes'

const hourMs = 3_600_000
const asJson = { 'content-type': 'application/json' }
const heartbeatKey = '/registry/leases/kube-node-lease/a'

/** Serves a database with one configuration key, followed by two days of hourly heartbeats. */
async function serveHistory(retention?: RetentionPolicy): Promise<TestDatabase> {
  const record = await testDatabase()
  const nowMs = Date.now()
  await record.append([change({ revision: 2n, key: bytes('/app/config'), atMs: nowMs - 50 * hourMs })])
  for (let nth = 0; nth < 48; nth++) {
    const beat = {
      key: bytes(heartbeatKey),
      significance: 'heartbeat' as const,
      version: BigInt(nth) + 1n,
      createRevision: 3n,
    }
    await record.append([
      change({
        revision: BigInt(nth) + 3n,
        ...beat,
        op: nth === 0 ? 'create' : 'update',
        atMs: nowMs - (48 - nth) * hourMs,
      }),
    ])
  }
  const operator = await openOperatorWriter({ databaseUrl: record.databaseUrl, clock: systemClock })
  const clusters = [{ name: 'prod', endpoints: ['https://10.0.0.1:2379'], retention }]
  const dispose = provideServerContext({
    access: openToAll,
    notify: noChannels,
    operator,
    reader: record.reader,
    version: '1.0.0',
    startedAtMs: nowMs,
    settings: { databaseUrl: 'file:/var/lib/etcdscope.db', clusters },
  })
  onTestFinished(async () => {
    dispose()
    await operator.close()
  })
  return record
}

async function responseOf<N extends 'retention' | 'setRetention' | 'previewRetention' | 'about'>(
  name: N,
  body?: unknown,
) {
  const response = await callRoute(name, {}, body === undefined ? {} : { body, headers: asJson })
  expect(response.status).toBe(200)
  const result: unknown = await response.json()
  expect(endpoints[name].response.parse(result)).toEqual(result)
  return result as ResponseOf<N>
}

const oneDay: RetentionPolicy = { ...keepAll, heartbeatsMs: 24 * hourMs }

async function prune(record: TestDatabase): Promise<void> {
  const cutoffs = { heartbeats: Date.now() - 24 * hourMs, events: null, status: null, configuration: null }
  const { ownership, cluster, writer } = record
  const done = await writer.retain(cluster, {
    ownership: () => ownership,
    cutoffs,
    nowMs: Date.now,
    pause: async () => {},
    signal: new AbortController().signal,
  })
  expect(done.problem).toBeNull()
}

describe('the retention endpoints', () => {
  it('keep everything by default and report the size of each class', async () => {
    await serveHistory()
    const result = await responseOf('retention')
    expect(result).toMatchObject({ policy: keepAll, source: 'default', setAt: null, lastRun: null, horizons: [] })
    const changes = Object.fromEntries(result.classes.map((each) => [each.class, each.changes]))
    expect(changes).toEqual({ heartbeats: 48, events: 0, status: 0, configuration: 1 })
    expect(result.usedBytes).toBeLessThanOrEqual(result.databaseBytes)
  })

  it('preview the exact number of changes that a policy would remove, without applying it', async () => {
    const record = await serveHistory()
    const preview = await responseOf('previewRetention', oneDay)
    expect(preview.changes).toBe(24)
    expect((await responseOf('retention')).source).toBe('default')
    await prune(record)
    const left = (await responseOf('retention')).classes[0]
    expect(left?.changes).toBe(48 - preview.changes)
  })

  it('preview no removal for the size limit in a class that is kept forever', async () => {
    const record = await serveHistory()
    const { usedBytes } = await record.reader.usage()
    const scope = { reader: record.reader, nowMs: Date.now() }
    const removed = async (periods: object) => {
      const body = { ...keepAll, ...periods, maxDatabaseBytes: usedBytes - 1_000 }
      return (await previewRetention(scope, { cluster: 'prod', body })).changes
    }
    expect(await removed({})).toBe(0)
    expect(await removed({ heartbeatsMs: 1_000_000 * hourMs })).toBeGreaterThan(0)
  })

  it('store a policy from the UI with the time that it was set', async () => {
    await serveHistory()
    const result = await responseOf('setRetention', oneDay)
    expect(result).toMatchObject({ policy: oneDay, source: 'screen' })
    expect(result.setAt).not.toBeNull()
    expect((await responseOf('retention')).policy).toEqual(oneDay)
  })

  it('deny changes to a policy from the configuration file', async () => {
    await serveHistory(oneDay)
    expect(await responseOf('retention')).toMatchObject({ policy: oneDay, source: 'file' })
    const response = await callRoute('setRetention', {}, { body: keepAll, headers: asJson })
    expect(response.status).toBe(403)
    expect(await response.json()).toMatchObject({ detail: expect.stringMatching(/configuration file/) })
  })

  it.each([
    ['an age below an hour', { ...keepAll, statusMs: 1000 }, 'statusMs'],
    ['a missing class', { heartbeatsMs: null }, 'eventsMs'],
    ['a size limit below the minimum', { ...keepAll, maxDatabaseBytes: 4096 }, 'maxDatabaseBytes'],
    ['an unknown class', { ...keepAll, logsMs: hourMs }, 'logsMs'],
  ])('reject %s and name the field', async (_, body, parameter) => {
    await serveHistory()
    const response = await callRoute('setRetention', {}, { body, headers: asJson })
    expect(response.status).toBe(400)
    expect(await response.json()).toMatchObject({ parameter })
    expect((await responseOf('retention')).source).toBe('default')
  })

  it('report the version, database location and clusters in /about', async () => {
    await serveHistory()
    const result = await responseOf('about')
    expect(result).toMatchObject({
      version: '1.0.0',
      store: {
        engine: process.env.ETCDSCOPE_TEST_POSTGRESQL ? 'postgresql' : 'sqlite',
        location: 'file:/var/lib/etcdscope.db',
      },
      clusters: [{ name: 'prod', endpoints: ['https://10.0.0.1:2379'], tls: true }],
    })
  })
})

describe('queries for a pruned period', () => {
  const statusOf = async (name: Parameters<typeof callRoute>[0], query: Record<string, string>) =>
    (await callRoute(name, query)).status
  const json = async (name: Parameters<typeof callRoute>[0], query: Record<string, string>) =>
    (await callRoute(name, query)).json()

  it('return NOT_COVERED for a removed version instead of an older one', async () => {
    const record = await serveHistory()
    await prune(record)
    const response = await callRoute('value', { key: heartbeatKey, at: '10' })
    expect(response.status).toBe(409)
    expect(await response.json()).toMatchObject({
      code: 'NOT_COVERED',
      detail: expect.stringMatching(/changes to this key from revision 3 to \d+ were removed by retention/),
    })
    for (const name of ['diff', 'blame', 'export'] as const) {
      const query = name === 'diff' ? { key: heartbeatKey, from: '10', to: '40' } : { key: heartbeatKey, at: '10' }
      expect(await statusOf(name, query)).toBe(409)
    }
    expect(await statusOf('value', { key: heartbeatKey, at: '45' })).toBe(200)
  })

  it('still return the retained configuration, by revision and by time', async () => {
    const record = await serveHistory()
    await prune(record)
    expect(await json('value', { key: '/app/config', at: '10' })).toMatchObject({ modRevision: '2' })
    expect(await json('value', { key: '/app/config', at: '-40h' })).toMatchObject({ modRevision: '2' })
    expect(await statusOf('value', { key: heartbeatKey, at: '-40h' })).toBe(409)
  })

  it('say that a search of values lacks a removed version', async () => {
    const record = await serveHistory()
    const search = (at: string) => json('keys', { at, prefix: '/registry/', q: 'zzyzx' })
    expect(kindsOf(await search('10'))).not.toContain('retention')
    await prune(record)
    expect(caveatsText(await search('10'), 'retention')).toContain('so they were not searched')
    expect(kindsOf(await search('45'))).not.toContain('retention')
  })

  it('list the retention classes that may be incomplete', async () => {
    const record = await serveHistory()
    const before = await json('keys', { at: '10' })
    expect(kindsOf(before)).not.toContain('retention')
    await prune(record)
    const after = await json('keys', { at: '10' })
    expect(caveatsText(after, 'retention')).toContain('heartbeats')
    expect(after.items.map((item: { key: string }) => item.key)).toEqual(['/app/config'])
    expect(kindsOf(await json('keys', { at: '45' }))).not.toContain('retention')
    expect(kindsOf(await json('changes', {}))).toContain('retention')
    expect(kindsOf(await json('changes', { significance: 'spec' }))).not.toContain('retention')
    expect(kindsOf(await json('compare', { from: '10', to: '45' }))).toContain('retention')
    const exported = await (await callRoute('export', { at: '10' })).text()
    expect(exported).toMatch(/# keys may be missing because retention removed changes: heartbeats up to revision \d+/)
  })

  it('list the removed changes in the history of a key', async () => {
    const record = await serveHistory()
    await prune(record)
    const { items, removed } = await json('history', { key: heartbeatKey })
    expect(removed).toMatchObject([{ fromRevision: '3', changes: 24 }])
    expect(items.at(-1).revision).toBe(removed[0].beforeRevision)
    const compared = await json('compare', { from: '10', to: '50' })
    expect(compared.items).toMatchObject([
      { key: heartbeatKey, op: 'update', approximate: true, significance: 'heartbeat' },
    ])
  })
})
