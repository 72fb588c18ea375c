// @module-tag slow

import { expect, it } from 'vitest'
import { requestOf } from '@/lib/audit/requestOf'
import { routineReaderOf } from '@/lib/query/audit/routineReads'
import { servedTeam, teamRecording } from '../../support/history/teamRecording'
import { runCli } from '../../support/product/runCli'
import { callRoute } from '../api/routes'

/** The expected values are what the users did, which tests/fixtures/team/README.md lists. */

const reads = teamRecording().audit.filter(
  ({ objectRef, verb, responseStatus }) =>
    objectRef?.resource === 'secrets' && ['get', 'list'].includes(verb) && responseStatus.code === 200,
)
const helmReads = reads.filter(({ userAgent }) => userAgent.startsWith('Helm/'))
const ofReleases = helmReads.filter(({ objectRef }) => objectRef.name !== 'api-token')
const byPeople = [
  'carol get shop/sh.helm.release.v1.boutique.v2',
  'carol list shop/',
  'ben get shop/db-password',
  'ben list /',
  'controller get shop/db-password',
]

const described = ({ user, verb, namespace, name }) =>
  `${/(\w+)(@.*)?$/.exec(user)[1]} ${verb} ${namespace ?? ''}/${name ?? ''}`
const list = async (query: object) => (await callRoute('requests', { kind: 'secret', ...query })).json()
const csv = async (query: object) => (await callRoute('exportRequests', { kind: 'secret', ...query })).text()
const rowsOf = (text: string, type: string) => text.split('\r\n').filter((row) => row.startsWith(`${type},`))

it("hides and counts Helm's reads of its releases and a controller's reads, and no others", async () => {
  const { range } = await servedTeam()
  const { items, hidden, nextCursor } = await list({ ...range, routine: 'false' })
  const ofChartSecret = Array(helmReads.length - ofReleases.length).fill('ada get shop/api-token')
  expect([ofChartSecret.length, ofReleases.length]).toEqual([1, 5])
  expect(items.map(described).reverse()).toEqual([...ofChartSecret, ...byPeople])
  expect({ hidden, nextCursor }).toEqual({ hidden: { helm: ofReleases.length, automation: 3 }, nextCursor: null })

  const all = await list(range)
  expect([all.items.length, all.hidden]).toEqual([reads.length, { helm: 0, automation: 0 }])
  expect(all.items.filter(({ program }) => program !== null)).toEqual([])
})

const helmList = ofReleases.find(({ verb }) => verb === 'list')
const account = { username: 'system:serviceaccount:certs:controller' }
const ofAll = { requestURI: '/api/v1/namespaces/shop/secrets' }
it.each([
  ['a list of releases by Helm', {}, 'helm'],
  ['a list of all Secrets by a client that calls itself Helm', ofAll, null],
  ['a list that only mentions the label', { requestURI: `${ofAll.requestURI}?labelSelector=owner!%3Dhelm` }, null],
  [
    'a second selector, which is ignored',
    { requestURI: `${ofAll.requestURI}?labelSelector=&labelSelector=owner%3Dhelm` },
    null,
  ],
  ['a person with the client of a controller', { ...ofAll, userAgent: 'cert-manager/v1' }, null],
  ['a controller', { ...ofAll, user: account, userAgent: 'cert-manager/v1' }, 'automation'],
  ['a person who impersonates it', { ...ofAll, impersonatedUser: account, userAgent: 'cert-manager/v1' }, null],
  ['its token with curl', { ...ofAll, user: account, userAgent: 'curl/8.5.0' }, null],
  ['its token with kubectl', { ...ofAll, user: account, userAgent: 'kubectl.exe/v1.36.4' }, null],
  ['its token without a client', { ...ofAll, user: account, userAgent: '' }, null],
  ['an anonymous user', { ...ofAll, user: { username: 'system:anonymous' }, userAgent: 'scanner/1' }, null],
])('classifies %s', (_, changed, expected) => {
  expect(routineReaderOf({ automation: ['kubectl*'] })(requestOf({ ...helmList, ...changed }))).toBe(expected)
})

it('filters as users type, and finds a Secret in the lists that returned it', async () => {
  const { range } = await servedTeam()
  const [release, ownList, password, everything, byToken] = byPeople
  const ofPassword = [ownList, password, everything, byToken]
  for (const [filter, expected] of [
    [{ user: ' BEN ' }, [password, everything]],
    [{ user: 'certs/controller' }, [byToken]],
    [{ user: 'c*@example.com' }, [release, ownList]],
    [{ namespace: 'bank' }, [everything]],
    [{ namespace: 'other, Shop', user: 'carol' }, [release, ownList]],
    [{ name: 'password' }, ofPassword],
    [{ name: 'secret/db-*' }, ofPassword],
    [{ name: 'shop/db-password' }, ofPassword],
    [{ name: 'bank/db-password' }, [everything]],
    [{ user: 'nobody' }, []],
  ]) {
    const query = { ...range, routine: 'false', ...filter }
    expect((await list(query)).items.map(described).reverse(), JSON.stringify(filter)).toEqual(expected)
    expect(rowsOf(await csv(query), 'request')).toHaveLength(expected.length)
  }
  expect((await list({ ...range, routine: 'false', namespace: 'bank' })).hidden).toEqual({ helm: 0, automation: 3 })
  for (const name of ['requests', 'exportRequests'])
    for (const filter of [{ name: 'a/b/c' }, { namespace: 'sh*' }])
      expect((await callRoute(name, { kind: 'secret', ...filter })).status).toBe(400)
})

it('counts each read once across pages, also behind more routine reads than a page examines', async () => {
  const { range, auditStore, cluster, recording } = await servedTeam()
  const routine = requestOf(reads.at(-1))
  const flood = Array.from({ length: 20_500 }, (_, at) => ({
    ...routine,
    id: `r${at}`,
    atMs: recording.startMs + 59_000,
  }))
  await auditStore.append(cluster, flood)
  const pages = []
  for (let cursor = ''; cursor !== null; cursor = pages.at(-1).nextCursor)
    pages.push(await list({ ...range, routine: 'false', limit: '2', ...(cursor && { cursor }) }))
  expect(pages[0]).toMatchObject({ items: [], hidden: { automation: 20_000 }, searchedTo: expect.any(String) })
  expect(pages.slice(1).filter(({ searchedTo }) => searchedTo)).toEqual([])
  const sum = (kind: string) => pages.reduce((total, { hidden }) => total + hidden[kind], 0)
  expect([sum('helm'), sum('automation')]).toEqual([ofReleases.length, 20_503])
  expect(
    pages
      .flatMap(({ items }) => items.map(described))
      .slice(0, 5)
      .reverse(),
  ).toEqual(byPeople)
  expect(rowsOf(await csv({ ...range, routine: 'false' }), 'end')[0]).toContain(
    `left out: ${20_503 + ofReleases.length}.`,
  )
})

it('exports the reads with what it left out, and keeps a formula as text', async () => {
  const { audit } = teamRecording()
  const formula = { ...reads.at(-1), auditID: 'f', user: { username: '=cmd|"a"' }, userAgent: '@SUM(A1)' }
  const { range } = await servedTeam({ audit: [...audit, formula] })
  const text = await csv({ ...range, routine: 'false' })
  const read = reads.find(({ user, objectRef }) => user.username === 'ben@example.com' && objectRef.name)
  expect(rowsOf(text, 'request')).toContain(
    `request,${new Date(read.requestReceivedTimestamp).toISOString()},ben@example.com,,${read.user.groups.join('; ')},get,secrets,shop,db-password,200,127.0.0.1,,${read.userAgent},,${read.auditID},`,
  )
  expect(text).toMatch(/,"'=cmd\|""a""",.*,'@SUM\(A1\),/)
  expect(rowsOf(text, 'excluded').map((row) => row.replace(/,+/g, ' '))).toEqual([
    `excluded ada@example.com helm Requests: ${ofReleases.length}.`,
    `excluded ${account.username} automation Requests: 3.`,
  ])
  expect(text.trimEnd().split('\r\n').at(-1)).toMatch(/^end,/)
  expect(rowsOf(await csv(range), 'request')).toHaveLength(reads.length + 1)
})

it('says that the requests of a period have expired', async () => {
  const { range, auditStore, cluster } = await servedTeam()
  expect(await csv(range)).not.toContain('Retention removed')
  await auditStore.drop(cluster, Date.parse(range.to))
  expect(await list(range)).toMatchObject({
    items: [],
    caveats: expect.arrayContaining([expect.objectContaining({ kind: 'expired' })]),
  })
  expect(rowsOf(await csv(range), 'warning').join()).toContain('Retention removed the requests before')
})

it('lists and exports them in the CLI', async () => {
  const { range, databaseUrl } = await servedTeam()
  const run = (...args: string[]) =>
    runCli(['secret-reads', '--from', range.from, '--to', range.to, ...args], { env: { DATABASE_URL: databaseUrl } })
  const { out, err } = await run('-n', 'bank')
  expect(out).toMatch(/ben@example.com +list in all namespaces +kubectl/)
  expect(out).not.toContain('bank/tls')
  expect(err).toContain('3 routine reads are hidden: 3 by automation. Use --all')
  expect((await run('-n', 'bank', '--all')).out).toContain('get bank/tls')
  expect(JSON.parse((await run('db-password', '--user', 'ben', '--json')).out).items).toHaveLength(2)
  expect(rowsOf((await run('--csv')).out, 'request')).toEqual(
    rowsOf(await csv({ ...range, routine: 'false' }), 'request'),
  )
  expect((await run('--csv', '--limit', '5')).err).toContain('cannot be combined with --limit')
})
