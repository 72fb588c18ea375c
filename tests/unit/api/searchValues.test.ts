// @module-tag slow

import { expect, it, onTestFinished } from 'vitest'
import { limitedReader } from '@/lib/access/limitedReader'
import { handlers } from '@/lib/api/handlers'
import { firstKeys } from '@/lib/cli/keyPages'
import { reportingCaveats } from '@/lib/cli/source/reportCaveats'
import { endpoints } from '@/lib/contract'
import { seededRandom } from '../../support/generators/seededRandom'
import { kindsOf } from '../../support/history/caveats'
import { eventsOf, recordPlain } from '../../support/history/plainHistory'
import { readRecordedLists } from '../../support/history/recordedHistory'
import { openWorkloadDatabase, recordedChanges } from '../../support/history/workloadDatabase'
import { deployment, deploymentKey, sealedHistory } from '../store/sealedHistory'

const ask = async (scope, cluster: string, query: object) =>
  (await handlers.keys())(scope, { ...endpoints.keys.query.parse(query), cluster })

async function allPages(scope, cluster: string, query: object) {
  const pages = [await ask(scope, cluster, query)]
  for (let cursor = pages[0].nextCursor; cursor !== null; cursor = pages.at(-1).nextCursor)
    pages.push(await ask(scope, cluster, { ...query, cursor }))
  return pages
}

const keysOf = (pages) => pages.flatMap(({ items }) => items.map(({ key }) => key))

async function recorded(writes: Parameters<typeof eventsOf>[0]) {
  const { scope, dispose } = await recordPlain(eventsOf(writes))
  onTestFinished(dispose)
  return scope
}

it('finds what a scan of the written values finds, at any revision and with any page size', async () => {
  const random = seededRandom(172)
  const pick = <T>(items: readonly T[]) => items[Math.floor(random() * items.length)]
  const hosts = ['10.0.4.17', '10.0.4.18', 'DB.example', 'größe.example']
  const formats = [(host) => host, (host) => JSON.stringify({ db: [{ host }] }), (host) => `[db]\nhost = "${host}"\n`]
  const live = new Set<string>()
  const writes = Array.from({ length: 400 }, (): [string, string | null] => {
    const key = `/${pick(['a', 'b'])}/${Math.floor(random() * 60)}`
    if (random() < 0.2 && live.delete(key)) return [key, null]
    live.add(key)
    return [key, pick(formats)(pick(hosts))]
  })
  const scope = await recorded(writes)
  for (let round = 0; round < 40; round++) {
    const count = 1 + Math.floor(random() * writes.length)
    const host = pick(hosts)
    const prefix = pick(['', '/a/', '/b/1'])
    const query = { q: host.replace('example', 'EXAMPLE'), prefix, at: `${count + 1}`, limit: pick([1, 4, 100]) }
    const state = [...new Map(writes.slice(0, count))].filter(([key, value]) => value && key.startsWith(prefix))
    const pages = await allPages(scope, 'plain', query)
    const expected = state.filter(([, value]) => value.includes(host)).map(([key]) => key)
    expect(keysOf(pages), JSON.stringify(query)).toEqual(expected.sort())
    expect(pages.reduce((sum, { searched }) => sum + searched, 0)).toBe(state.length)
    expect(pages.flatMap(({ items }) => items).filter(({ match }) => !match.includes(host))).toEqual([])
    expect(pages.flatMap(kindsOf)).toEqual([])
  }
})

it('finds the objects in which the API server shows a text, although etcd stores them as protobuf', async () => {
  const record = await openWorkloadDatabase()
  onTestFinished(record.close)
  await record.append(recordedChanges())
  const scope = { reader: record.reader, nowMs: Date.now(), version: 'test' }
  const pods = Object.values(readRecordedLists()).find(({ kind }) => kind === 'PodList').items
  const { nodeName } = pods.find(({ spec }) => spec.nodeName).spec
  const onNode = pods.filter(({ spec }) => spec.nodeName?.startsWith(nodeName))
  const keysOfPods = (some) =>
    some.map(({ metadata }) => `/registry/pods/${metadata.namespace}/${metadata.name}`).sort()
  const query = { prefix: '/registry/pods/', q: `"nodeName": "${nodeName}"`, limit: 3 }
  const pages = await allPages(scope, 'prod', query)
  expect(keysOf(pages)).toEqual(keysOfPods(onNode))
  expect(pages[0].items[0].match).toContain(`spec.nodeName: ${nodeName}`)

  const { namespace } = onNode[0].metadata
  const reader = limitedReader(record.reader, { clusters: null, namespaces: [namespace] })
  const own = await allPages({ ...scope, reader }, 'prod', query)
  const isOwn = ({ metadata }) => metadata.namespace === namespace
  expect(onNode.every(isOwn)).toBe(false)
  expect(keysOf(own)).toEqual(keysOfPods(onNode.filter(isOwn)))
  expect(own.reduce((sum, { searched }) => sum + searched, 0)).toBe(pods.filter(isOwn).length)
})

it.each([
  ['many keys', 2_100, 'small'],
  ['large values', 40, 'large '.repeat(80_000)],
])('stops after %s with a caveat, and the CLI continues without one', async (_, count, filler) => {
  const others = Array.from({ length: count }, (_, at): [string, string] => [`/app/${at}`, filler])
  const scope = await recorded([...others, ['/app/last', 'needle'], ['/beyond', 'needle']])
  // The slash is corrected although the first page has no match.
  const query = { prefix: 'app/', q: 'needle' }
  const pages = await allPages(scope, 'plain', query)
  expect(pages.map((page) => [page.meant, keysOf([page]), kindsOf(page)])).toEqual([
    ['/app/', [], ['limit']],
    ['/app/', ['/app/last'], []],
  ])
  const lines = []
  const source = reportingCaveats({ request: (_, input) => ask(scope, 'plain', input) }, (line) => lines.push(line))
  const found = await firstKeys(source, { ...query, cluster: 'plain' }, 5)
  expect(found).toMatchObject({ items: [{ key: '/app/last' }], nextCursor: null, searched: count + 1, caveats: [] })
  expect(lines).toEqual([])
})

it('answers a right guess of a hidden value like a wrong one, and says what it could not search', async () => {
  const history = await sealedHistory()
  await history.put('/app/license', { owner: 'ada', license: 'pear-canary' })
  const search = (q: string, prefix = '') => history.request('keys', { q, prefix })
  const omitted = async (prefix: string) =>
    (await search('zzyzx', prefix)).caveats.flatMap(({ kind, text }) => (kind === 'scope' ? text : []))
  expect((await search('pear-canary')).items).toMatchObject([{ match: 'license: pear-canary' }])
  expect(await omitted('')).toEqual([])

  await history.put(deploymentKey, deployment())
  await history.put('/binary', Uint8Array.of(0, 255, 1, 254))
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'db' }, stringData: { url: 'plum-canary' } }
  await history.put('/registry/secrets/shop/db', secret)
  await history.restart({ redact: { paths: [{ keyPrefix: '/app/', path: 'license' }] } })
  const wrong = await search('zzyzx')
  for (const guess of ['pear-canary', 'plum-canary', 'hunter2', 'abracadabra'])
    expect(await search(guess)).toEqual(wrong)
  expect((await search('owner')).items).toMatchObject([{ match: 'owner: ada' }])
  for (const prefix of ['/app/', deploymentKey, '/registry/secrets/'])
    expect(await omitted(prefix)).toEqual([expect.stringContaining('Redacted')])
  expect(await omitted('/binary')).toEqual([expect.stringContaining('Binary')])
})
