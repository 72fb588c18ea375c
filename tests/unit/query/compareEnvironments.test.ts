import { expect, it } from 'vitest'
import { seededRandom } from '../../support/generators/seededRandom'
import { writtenConfigMaps } from '../../support/history/writtenConfigMaps'
import { runCli } from '../../support/product/runCli'

async function environments() {
  const record = await writtenConfigMaps()
  const run = async (line: string) => {
    await record.list({ limit: 1000, key: 'none' })
    return runCli(line.split(' '), { env: { DATABASE_URL: record.databaseUrl }, columns: 200 })
  }
  const items = async (line: string) => (await run(`${line} --json`)).out.split('\n').filter(Boolean).map(JSON.parse)
  // Nothing is recording, so only a recorded revision can be known to have no differences.
  const runAtLast = async (line: string) => {
    const [{ revision }] = await items('changes --all --limit 1')
    return run(`${line} --from ${revision} --to ${revision}`)
  }
  return { ...record, run, runAtLast, items }
}

// The names sort differently, one is a prefix of the other, and each side has more keys than one batch.
it.each([
  ['namespaces', 'shop-staging', 'shop'],
  ['namespaces', 'a', 'z'],
  ['prefixes', '/app/staging/', '/app/prod/'],
])('finds exactly the planted differences between the %s %s and %s', async (kind, first, second) => {
  const { write, put, items } = await environments()
  const random = seededRandom(first.length)
  const set = (place: string, name: string, value: string) =>
    kind === 'prefixes' ? put(place + name, Buffer.from(value)) : write('tide', name, { value }, { namespace: place })
  const planted = []
  for (let at = 1000; at < 2200; at++) {
    const op = ['create', 'delete', 'update'][Math.floor(random() * 12)]
    if (op !== 'create') set(first, `k${at}`, '1')
    if (op !== 'delete') set(second, `k${at}`, op === 'update' ? '2' : '1')
    if (op) planted.push([op, `k${at}`])
  }
  set(kind === 'prefixes' ? '/app/other/' : 'other', 'k1', '1')
  const line = kind === 'prefixes' ? `${first} --with-prefix ${second}` : `-n ${first} --with-namespace ${second}`
  const found = await items(`compare ${line}`)
  expect(found.map(({ op, key }) => [op, key.split('/').at(-1)])).toEqual(planted)
  expect(found.find(({ op }) => op === 'create')).toMatchObject({
    key: expect.stringContaining(`${second}${kind === 'prefixes' ? '' : '/'}k`),
    summary: `only in ${second}`,
  })
})

it("folds Helm's records and the namespace's name, but not another difference beside them", async () => {
  const { write, put, run, runAtLast } = await environments()
  for (const namespace of ['staging', 'prod']) {
    write('tide', 'same', { mode: 'a' }, { namespace })
    write('tide', 'host', { db: `db.${namespace}.svc` }, { namespace })
    write('tide', 'pool', { db: `db.${namespace}.svc`, pool: namespace === 'prod' ? '20' : '5' }, { namespace })
  }
  const metadata = { name: 'sh.helm.release.v1.web.v7', namespace: 'prod' }
  put(
    `/registry/secrets/prod/${metadata.name}`,
    Buffer.from(JSON.stringify({ apiVersion: 'v1', kind: 'Secret', metadata })),
  )
  const line = 'compare -n staging --with-namespace prod'
  const { out, err, code } = await run(line)
  expect(out.trim().split('\n').slice(1)).toEqual([expect.stringMatching(/^cm\/staging\/pool +.*pool.*5.*20/)])
  expect(out).not.toContain('svc')
  expect([code, err]).toEqual([1, expect.stringContaining('Hidden: 2 differences')])
  expect((await run(`${line} --all`)).out).toMatch(/host .*namespace's name[\s\S]*sh\.helm.* only in prod/)
  expect((await runAtLast(`${line} /registry/configmaps/staging/same`)).code).toBe(0)

  expect((await runAtLast('diff cm/same -n staging --with-namespace prod')).code).toBe(0)
  const { out: diff } = await run('diff cm/pool -n staging --with-namespace prod')
  expect(diff).toMatch(/^--- .*staging\/pool.*\n\+\+\+ .*prod\/pool[\s\S]*\+ +pool: "20"/)
})

it.each([
  ['image', 'api:staging', 'api:prod'],
  ['PROFILE', 'staging', 'prod'],
  ['namespace', 'staging', 'prod'],
  ['url', 'https://api.staging.example.com', 'https://api.prod.example.com'],
  ['url', 'https://api.staging.svc.example.com', 'https://api.prod.svc.example.com'],
  ['url', 'https://nonstaging.example', 'https://nonprod.example'],
])('shows a difference in %s although it has the name of the namespace', async (field, staging, prod) => {
  const { write, items } = await environments()
  for (const [namespace, value] of Object.entries({ staging, prod }))
    write('tide', 'app', { [field]: value }, { namespace })
  expect(await items('compare /registry/configmaps/staging -n staging --with-namespace prod')).toMatchObject([
    { op: 'update', significance: 'spec' },
  ])
})

it('completes a missing slash, and says if a side is empty', async () => {
  const { put, run, runAtLast } = await environments()
  for (const key of ['/a/1', '/b/1']) put(key, Buffer.from('1'))
  expect(await runAtLast('compare /a --with-prefix /b/')).toMatchObject({ code: 0, out: '' })
  expect((await run('compare /a/ --with-prefix /b/')).err).not.toContain('No key')
  expect((await run('compare /a/ --with-prefix /c/')).err).toContain('No key is recorded in /c/')
  expect((await runAtLast('compare /c/ --with-prefix /d/')).code).toBe(1)
})

it.each([
  ['compare --with-namespace prod', 'first namespace'],
  ['compare --with-prefix /b/', 'first prefix'],
  ['compare /a/ -n x --with-prefix /b/ --with-namespace y', 'either'],
])('rejects %s', async (line, cause) => {
  const { put, run } = await environments()
  put('/a/1', Buffer.from('1'))
  expect(await run(line)).toMatchObject({ out: '', err: expect.stringContaining(cause) })
})
