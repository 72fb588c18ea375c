// @module-tag slow

import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { Caller } from '@/lib/access'
import { type EndpointName, endpoints } from '@/lib/contract'
import { provideServerContext } from '@/lib/query/service/serverContext'
import { fakeOperator, noChannels, openToAll } from '../../support/fakes/fakeOperator'
import { readRecordedHistory } from '../../support/history/recordedHistory'
import { openWorkloadDatabase, recordedChanges } from '../../support/history/workloadDatabase'
import { callRoute } from './routes'

/** Compares what an unrestricted caller and a caller limited to one namespace see of a recorded cluster. */

const allowedNamespace = 'shop-staging'
const otherNamespace = 'shop-prod'
const all: Caller = { name: 'ada', via: 'session', role: 'admin', clusters: null, namespaces: null }
const limited: Caller = { ...all, name: 'bob', namespaces: [allowedNamespace] }
const allowedKeys = new Set<string>()
const cleanups: (() => Promise<void> | void)[] = []
let caller = all
let middle = 0n
let foreignKey = ''
let foreignRevision = 0n

beforeAll(async () => {
  const record = await openWorkloadDatabase()
  const changes = recordedChanges(readRecordedHistory().slice(0, 6_000))
  await record.append(changes)
  await record.derive()
  for (const { key, namespace } of changes)
    if (namespace === allowedNamespace) allowedKeys.add(Buffer.from(key).toString('utf8'))
  middle = changes[Math.floor(changes.length / 2)]?.revision ?? 0n
  const foreign = changes.find(({ namespace, resource }) => namespace === otherNamespace && resource === 'configmaps')
  foreignKey = Buffer.from(foreign?.key ?? []).toString('utf8')
  foreignRevision = foreign?.revision ?? 0n
  const dispose = provideServerContext({
    access: { ...openToAll, callerOf: async () => caller },
    notify: noChannels,
    operator: fakeOperator(),
    reader: record.reader,
    version: '1',
    startedAtMs: 0,
    settings: { databaseUrl: 'file:x', clusters: [{ name: 'prod', endpoints: [] }] },
  })
  cleanups.push(dispose, record.close)
})
afterAll(async () => {
  for (const step of cleanups) await step()
})

/** Returns all pages of a response as one text, including the decoded cursors. */
async function allPagesAs(
  user: Caller,
  name: EndpointName,
  query: Record<string, string>,
  params = {},
): Promise<string> {
  caller = user
  let text = ''
  for (let cursor: string | null = ''; cursor !== null;) {
    const response = await callRoute(name, { ...query, ...(cursor === '' ? {} : { cursor }) }, { params })
    const page = await response.text()
    expect(response.status, page.slice(0, 300)).toBe(200)
    cursor = page.startsWith('{') ? (/"nextCursor":"([^"]+)"/.exec(page)?.[1] ?? null) : null
    const [position] = cursor === null ? [''] : JSON.parse(Buffer.from(cursor, 'base64url').toString()).slice(-1)
    text += `${page}${Buffer.from(String(position), 'base64url').toString('latin1')}\n`
  }
  return text
}

/** Nodes are allowed, because Pods refer to the Node that they run on. */
const isAllowedKey = (key: string) => allowedKeys.has(key) || key.startsWith('/registry/minions/')
const keysIn = (text: string) => text.match(/\/registry\/[a-z0-9.-]+(?:\/[A-Za-z0-9.:_-]+){1,3}/g) ?? []

const range = { from: '-100y', to: 'now' }
const lists: [EndpointName, Record<string, string>, Record<string, string>?][] = [
  ['changes', { limit: '1000', prefix: '/registry/pods/' }],
  ['changes', { limit: '1000', q: 'config' }],
  ['search', { q: 'config', limit: '100' }],
  ['keys', { limit: '1000' }],
  ['keys', { limit: '7', q: 'shop' }],
  ['objects', { prefix: '/registry/pods/', limit: '3' }],
  ['compare', { from: '', to: 'now', limit: '200' }],
  ['export', { format: 'ndjson' }],
  ['export', { format: 'yaml' }],
  ['exportChanges', { format: 'ndjson', prefix: '/registry/configmaps/' }],
  ['exportChanges', { format: 'csv', prefix: '/registry/deployments/' }],
  ['coverSheet', { prefix: '/registry/deployments/' }],
  ['workloads', { limit: '1000' }],
  ['workloadSummary', { ...range, by: 'namespace' }],
  ['workloadLanes', range],
]

describe('a caller limited to one namespace', () => {
  it.each(lists)('gets nothing from outside the namespace in %s %j', async (name, query) => {
    const resolvedQuery = 'from' in query && query.from === '' ? { ...query, from: String(middle) } : query
    const everything = await allPagesAs(all, name, resolvedQuery)
    expect(everything).toContain(otherNamespace)
    const text = await allPagesAs(limited, name, resolvedQuery)
    expect(text).toContain(allowedNamespace)
    expect(keysIn(text).filter((key) => !isAllowedKey(key))).toEqual([])
    expect(text).not.toContain(`"namespace":"${otherNamespace}"`)
    expect(text).not.toContain(`"label":"${otherNamespace}"`)
  })

  it('sees only the branches of the key tree that lead to the namespace', async () => {
    const at = async (prefix: string) => JSON.parse(await allPagesAs(limited, 'keys', { prefix, delimiter: '/' })).items
    expect(await at('/registry/pods/')).toEqual([
      expect.objectContaining({ prefix: `/registry/pods/${allowedNamespace}/` }),
    ])
    const resources: { prefix: string }[] = await at('/registry/')
    expect(resources.map(({ prefix }) => prefix)).not.toContain('/registry/minions/')
  })

  it.each<[EndpointName, Record<string, string>]>([
    ['value', { at: 'now' }],
    ['history', {}],
    ['diff', { from: 'now' }],
    ['blame', { at: 'now' }],
    ['export', { format: 'ndjson' }],
  ])("gets the same response from %s for another namespace's key as for an unknown key", async (name, query) => {
    const responseFor = async (user: Caller, key: string) => {
      caller = user
      const response = await callRoute(name, { key, ...query })
      return { status: response.status, text: (await response.text()).replaceAll(key, 'KEY') }
    }
    const never = foreignKey.replace(/.$/, '-that-never-was')
    expect((await responseFor(all, foreignKey)).status).toBe(200)
    expect(await responseFor(limited, foreignKey)).toEqual(await responseFor(limited, never))
  })

  it('can open only the workloads of the namespace', async () => {
    const items: { kind: string; namespace: string; name: string }[] = JSON.parse(
      await allPagesAs(all, 'workloads', { limit: '1000' }),
    ).items
    expect(items.length).toBeGreaterThan(10)
    for (const { kind, namespace, name } of items) {
      const params = { kind, namespace: namespace ?? '-', name }
      if (namespace === allowedNamespace) {
        const text = await allPagesAs(limited, 'workload', range, params)
        expect(keysIn(text).filter((key) => !isAllowedKey(key))).toEqual([])
      } else {
        caller = limited
        expect((await callRoute('workload', range, { params })).status, `${namespace}/${name}`).toBe(404)
      }
    }
  })

  it.each([
    ['author', 'revision'],
    ['changeOperation', 'id'],
  ] as const)(
    "gets the same %s response for another namespace's change as for an unknown revision",
    async (name, parameter) => {
      const responseFor = async (user: Caller, revision: bigint) => {
        caller = user
        const response = await callRoute(name, { [parameter]: String(revision) })
        return { status: response.status, text: (await response.text()).replaceAll(String(revision), 'REVISION') }
      }
      expect((await responseFor(all, foreignRevision)).status).toBe(200)
      expect(await responseFor(limited, foreignRevision)).toEqual(await responseFor(limited, 999_999_999n))
    },
  )

  it('gets the counts of authors only for its namespace', async () => {
    const countsFor = async (user: Caller, query: Record<string, string>) => {
      caller = user
      return (await callRoute('authors', { resource: 'pods', ...query })).json()
    }
    const own = await countsFor(limited, {})
    expect(own.countedChanges).toBeGreaterThan(0)
    expect(own).toEqual(await countsFor(all, { namespace: allowedNamespace }))
    expect((await countsFor(all, {})).countedChanges).toBeGreaterThan(own.countedChanges)
  })

  it('is offered only the values and counts of its namespace', async () => {
    caller = all
    const own = []
    for (let cursor = {}; cursor !== null;) {
      const page = await (await callRoute('changes', { namespace: allowedNamespace, limit: '1000', ...cursor })).json()
      own.push(...page.items.filter(({ namespace }) => namespace === allowedNamespace))
      cursor = page.nextCursor && { cursor: page.nextCursor }
    }
    expect(own.length).toBeGreaterThan(0)
    expect((await (await callRoute('filterValues', { by: 'namespace' })).json()).items.length).toBeGreaterThan(1)
    caller = limited
    for (const by of ['namespace', 'resource', 'manager']) {
      const { items } = await (await callRoute('filterValues', { by })).json()
      const listed = Map.groupBy(
        own.filter((change) => change[by]),
        (change) => change[by],
      )
      expect(new Map(items.map(({ value, changes }) => [value, changes])), by).toEqual(
        new Map([...listed].map(([value, changes]) => [value, changes.length])),
      )
    }
  })

  it('gets the times of changes only for its namespace', async () => {
    const timesFor = async (user: Caller, query: Record<string, string>) => {
      caller = user
      return (await (await callRoute('changeTimes', { resource: 'deployments', ...query })).json()).items
    }
    const own = await timesFor(limited, {})
    expect(own.length).toBeGreaterThan(0)
    expect(own).toEqual(await timesFor(all, { namespace: allowedNamespace }))
    expect((await timesFor(all, {})).length).toBeGreaterThan(own.length)
  })

  it('follows only the changes of its namespace', async () => {
    const namespacesFor = async (user: Caller) => {
      caller = user
      const body = { resource: 'pods', from: '2000-01-01T00:00:00Z' }
      const { items } = await (await callRoute('changeFeed', {}, { body })).json()
      return [...new Set(items.map(({ namespace }) => namespace))]
    }
    expect((await namespacesFor(all)).length).toBeGreaterThan(1)
    expect(await namespacesFor(limited)).toEqual([allowedNamespace])
  })

  it('cannot read the Pod configuration of another namespace', async () => {
    caller = limited
    const of = async (namespace: string) => (await callRoute('podConfig', { namespace })).json()
    expect((await of(allowedNamespace)).items.length).toBeGreaterThan(0)
    expect(await of(otherNamespace)).toEqual(await of('never-was'))
  })

  it('is tested for every endpoint that filters keys', () => {
    const filtered = Object.entries(endpoints).flatMap(([name, { path, limited }]) =>
      path.includes('{cluster}/') && limited === 'filtered' ? [name] : [],
    )
    const here = [
      ...lists.map(([name]) => name),
      'value',
      'history',
      'diff',
      'blame',
      'workload',
      'podConfig',
      'authors',
      'filterValues',
      'changeFeed',
      'changeTimes',
      'changeOperation',
      'deletions',
      'fights',
      // This is tested in cli/asOf.test.ts.
      'apiResources',
      // This is tested in history/drift.test.ts.
      'drift',
      // The following endpoints are tested in workloads/health.test.ts.
      'releases',
      'release',
      'gitops',
      'author',
      // This is tested in query/rollback.test.ts.
      'rollback',
      // This is tested in query/situations.test.ts.
      'problems',
      // These are tested in incidents/kubernetesIncidents.test.ts.
      'incidents',
      'incident',
      'report',
      // This is tested in query/triage.test.ts.
      'triage',
      // These are tested in query/explain.test.ts.
      'explain',
      'effects',
      // These are tested in logs.test.ts.
      'logLines',
      'logRequests',
      'logStops',
      'logSources',
      // This is tested in query/longRequests.test.ts.
      'progress',
    ]
    expect(filtered.filter((name) => !here.includes(name))).toEqual([])
  })
})
