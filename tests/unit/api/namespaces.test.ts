import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { Caller } from '@/lib/access'
import { type EndpointName, endpoints } from '@/lib/contract'
import { provideServerContext } from '@/lib/query/service/serving'
import { fakeOperator, noChannels, openToAll } from '../../support/fakeOperator'
import { readRecordedHistory } from '../../support/recordedHistory'
import { openWorkloadRecord, recordedChanges } from '../../support/workloadRecord'
import { ask } from './routes'

/** Compares what an unrestricted caller and a caller limited to one namespace see of a recorded cluster. */

const theirs = 'shop-staging'
const others = 'shop-prod'
const all: Caller = { name: 'ada', via: 'session', role: 'admin', clusters: null, namespaces: null }
const limited: Caller = { ...all, name: 'bob', namespaces: [theirs] }
const theirKeys = new Set<string>()
const undo: (() => Promise<void> | void)[] = []
let caller = all
let middle = 0n
let foreignKey = ''
let foreignRevision = 0n

beforeAll(async () => {
  const record = await openWorkloadRecord()
  const changes = recordedChanges(readRecordedHistory().slice(0, 6_000))
  await record.append(changes)
  await record.derive()
  for (const { key, namespace } of changes) if (namespace === theirs) theirKeys.add(Buffer.from(key).toString('utf8'))
  middle = changes[Math.floor(changes.length / 2)]?.revision ?? 0n
  const foreign = changes.find(({ namespace, resource }) => namespace === others && resource === 'configmaps')
  foreignKey = Buffer.from(foreign?.key ?? []).toString('utf8')
  foreignRevision = foreign?.revision ?? 0n
  const withdraw = provideServerContext({
    access: { ...openToAll, callerOf: async () => caller },
    notify: noChannels,
    operator: fakeOperator(),
    reader: record.reader,
    version: '1',
    startedAtMs: 0,
    settings: { databaseUrl: 'file:x', clusters: [{ name: 'prod', endpoints: [] }] },
  })
  undo.push(withdraw, record.close)
})
afterAll(async () => {
  for (const step of undo) await step()
})

/** Returns all pages of a response as one text, including the decoded cursors. */
async function told(who: Caller, name: EndpointName, query: Record<string, string>, params = {}): Promise<string> {
  caller = who
  let text = ''
  for (let cursor: string | null = ''; cursor !== null; ) {
    const response = await ask(name, { ...query, ...(cursor === '' ? {} : { cursor }) }, { params })
    const page = await response.text()
    expect(response.status, page.slice(0, 300)).toBe(200)
    cursor = page.startsWith('{') ? (/"nextCursor":"([^"]+)"/.exec(page)?.[1] ?? null) : null
    const [position] = cursor === null ? [''] : JSON.parse(Buffer.from(cursor, 'base64url').toString()).slice(-1)
    text += `${page}${Buffer.from(String(position), 'base64url').toString('latin1')}\n`
  }
  return text
}

/** Nodes are allowed, because Pods refer to the Node that they run on. */
const isTheirs = (key: string) => theirKeys.has(key) || key.startsWith('/registry/minions/')
const keysIn = (text: string) => text.match(/\/registry\/[a-z0-9.-]+(?:\/[A-Za-z0-9.:_-]+){1,3}/g) ?? []

const range = { from: '-100y', to: 'now' }
const lists: [EndpointName, Record<string, string>, Record<string, string>?][] = [
  ['changes', { limit: '1000', prefix: '/registry/pods/' }],
  ['changes', { limit: '1000', q: 'config' }],
  ['search', { q: 'config', limit: '100' }],
  ['keys', { limit: '1000' }],
  ['compare', { from: '', to: 'now', limit: '200' }],
  ['export', { format: 'ndjson' }],
  ['export', { format: 'yaml' }],
  ['exportChanges', { format: 'ndjson', prefix: '/registry/configmaps/' }],
  ['exportChanges', { format: 'csv', prefix: '/registry/deployments/' }],
  ['workloads', { limit: '1000' }],
  ['workloadSummary', { ...range, by: 'namespace' }],
]

describe('a caller limited to one namespace', () => {
  it.each(lists)('gets nothing from outside the namespace in %s %j', async (name, query) => {
    const asked = 'from' in query && query.from === '' ? { ...query, from: String(middle) } : query
    const everything = await told(all, name, asked)
    expect(everything).toContain(others)
    const text = await told(limited, name, asked)
    expect(text).toContain(theirs)
    expect(keysIn(text).filter((key) => !isTheirs(key))).toEqual([])
    expect(text).not.toContain(`"namespace":"${others}"`)
    expect(text).not.toContain(`"label":"${others}"`)
  })

  it('sees only the branches of the key tree that lead to the namespace', async () => {
    const at = async (prefix: string) => JSON.parse(await told(limited, 'keys', { prefix, delimiter: '/' })).items
    expect(await at('/registry/pods/')).toEqual([expect.objectContaining({ prefix: `/registry/pods/${theirs}/` })])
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
    const answerTo = async (who: Caller, key: string) => {
      caller = who
      const response = await ask(name, { key, ...query })
      return { status: response.status, text: (await response.text()).replaceAll(key, 'KEY') }
    }
    const never = foreignKey.replace(/.$/, '-that-never-was')
    expect((await answerTo(all, foreignKey)).status).toBe(200)
    expect(await answerTo(limited, foreignKey)).toEqual(await answerTo(limited, never))
  })

  it('can open only the workloads of the namespace', async () => {
    const items: { kind: string; namespace: string; name: string }[] = JSON.parse(
      await told(all, 'workloads', { limit: '1000' }),
    ).items
    expect(items.length).toBeGreaterThan(10)
    for (const { kind, namespace, name } of items) {
      const params = { kind, namespace: namespace ?? '-', name }
      if (namespace === theirs) {
        const text = await told(limited, 'workload', range, params)
        expect(keysIn(text).filter((key) => !isTheirs(key))).toEqual([])
      } else {
        caller = limited
        expect((await ask('workload', range, { params })).status, `${namespace}/${name}`).toBe(404)
      }
    }
  })

  it("gets the same author response for another namespace's change as for an unknown revision", async () => {
    const answerTo = async (who: Caller, revision: bigint) => {
      caller = who
      const response = await ask('author', { revision: String(revision) })
      return { status: response.status, text: (await response.text()).replaceAll(String(revision), 'REVISION') }
    }
    expect((await answerTo(all, foreignRevision)).status).toBe(200)
    expect(await answerTo(limited, foreignRevision)).toEqual(await answerTo(limited, 999_999_999n))
  })

  it('cannot read the Pod configuration of another namespace', async () => {
    caller = limited
    const of = async (namespace: string) => (await ask('podConfig', { namespace })).json()
    expect((await of(theirs)).items.length).toBeGreaterThan(0)
    expect(await of(others)).toEqual(await of('never-was'))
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
      'deletions',
      'fights',
      // Tested in workloads/health.test.ts.
      'releases',
      'release',
      'gitops',
      'author',
    ]
    expect(filtered.filter((name) => !here.includes(name))).toEqual([])
  })
})
