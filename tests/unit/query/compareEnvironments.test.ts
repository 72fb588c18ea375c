import { expect, it } from 'vitest'
import { seededRandom } from '../../support/generators/seededRandom'
import { writtenConfigMaps } from '../../support/history/writtenConfigMaps'
import { runCli } from '../../support/product/runCli'

async function environments(describerOptions = {}) {
  const record = await writtenConfigMaps(describerOptions)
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

const lease = 0x694d7a1b2c3d4e5fn
const member = (host: string) => JSON.stringify({ conn_url: `postgres://${host}/postgres`, role: 'primary' })

it.each([
  [1, 'primary', 'db-1', 'db-2'],
  [1, 'primary', 'db-1:5432', 'db-2:5432'],
  [1, 'maintenance', null, 'on'],
  [1, 'flags/oauth2', null, 'on'],
  [1, 'tenants/0b1f6c1e-52a7-4d0e-9c55-3f1f0a7d2b11/maintenance', null, 'on'],
  [1, 'tenants/0b1f6c1e-52a7-4d0e-9c55-3f1f0a7d2b11', 'on', 'off'],
  [0, 'leader', 'db-1', 'db-2'],
  [0, 'members/db-1', member('10.0.0.1'), member('10.1.0.1')],
  [0, `lock/${lease.toString(16)}`, null, ''],
  [0, 'services/web/node-a', null, '10.0.0.1:80'],
  [0, 'sessions/0b1f6c1e-52a7-4d0e-9c55-3f1f0a7d2b11', 'ada', null],
  [0, 'workers/web-5d8f7c9b6d-x7k2p', null, 'idle'],
])('exits with %i for the leased key %s with %j and %j', async (code, name, staging, prod) => {
  const { put, runAtLast } = await environments()
  for (const [place, value] of Object.entries({ staging, prod })) {
    put(`/app/${place}/same`, Buffer.from('1'))
    if (value !== null) put(`/app/${place}/${name}`, Buffer.from(value), {}, true, lease)
  }
  const result = await runAtLast('compare /app/staging/ --with-prefix /app/prod/')
  expect([result.code, result.out !== '', result.err.includes('Hidden: 1')]).toEqual([code, code === 1, code === 0])
})

/** Writes the object `db` to two namespaces. `partsOf` returns what it has beside its name. */
async function twoCopies(kind: string, partsOf: (namespace: string) => object, describerOptions = {}) {
  const { put, runAtLast } = await environments(describerOptions)
  for (const namespace of ['staging', 'prod']) {
    const { data = { password: 'aG9yc2U=' }, ...rest } = partsOf(namespace)
    const object = { apiVersion: 'v1', kind, metadata: { name: 'db', namespace, uid: namespace, ...rest }, data }
    put(`/registry/${kind.toLowerCase()}s/${namespace}/db`, Buffer.from(JSON.stringify(object)))
  }
  const sides = '-n staging --with-namespace prod'
  return {
    compare: (more = '') => runAtLast(`compare ${sides}${more}`),
    diff: (more = '') => runAtLast(`diff ${kind.toLowerCase()}/db ${sides}${more}`),
  }
}

it('says which parts of redacted objects it could not compare', async () => {
  const secret = await twoCopies('Secret', (namespace) => ({ annotations: { team: namespace } }))
  const rule = { typed: '/registry/configmaps/', resource: null, keyPrefix: 'registry/configmaps/', path: null }
  const labelled = (namespace: string) => ({ labels: { team: namespace } })
  const redacted = await twoCopies('ConfigMap', labelled, { redact: { rules: [rule], credentialConfigMaps: false } })
  const readable = await twoCopies('ConfigMap', () => ({}))
  for (const command of ['compare', 'diff'] as const) {
    const noted = (text: RegExp) => ({ code: 0, out: '', err: expect.stringMatching(text) })
    expect(await secret[command]()).toMatchObject(noted(/Not compared: .*annotations of Secrets/))
    expect(await secret[command](' --json')).toMatchObject({ err: expect.stringContaining('Not compared') })
    expect(await redacted[command]()).toMatchObject(noted(/Not compared: .*labels and annotations/))
    expect((await readable[command]()).err).not.toContain('Not compared')
  }
})

const owners = {
  'Argo CD': (namespace: string) => ({
    annotations: { 'argocd.argoproj.io/tracking-id': `shop-${namespace}:/ConfigMap:${namespace}/db` },
    labels: { 'argocd.argoproj.io/instance': `shop-${namespace}` },
  }),
  Helm: (namespace: string) => ({
    annotations: { 'meta.helm.sh/release-name': `shop-${namespace}`, 'meta.helm.sh/release-namespace': namespace },
  }),
  Flux: (namespace: string) => ({
    labels: {
      'kustomize.toolkit.fluxcd.io/name': `shop-${namespace}`,
      'kustomize.toolkit.fluxcd.io/namespace': namespace,
      'helm.toolkit.fluxcd.io/name': `shop-${namespace}`,
      'helm.toolkit.fluxcd.io/namespace': namespace,
    },
  }),
}

it.each(Object.entries(owners))(
  'hides the name under which %s deploys each side, but not its absence',
  async (_, marks) => {
    for (const kind of ['ConfigMap', 'Secret']) {
      const both = await twoCopies(kind, marks)
      expect(await both.compare()).toMatchObject({ code: 0, out: '' })
      expect(await both.compare(' --all')).toMatchObject({ code: 1, out: expect.stringContaining('deploys it') })
      if (kind === 'Secret') expect(await both.diff()).toMatchObject({ code: 0, out: '' })
      const one = await twoCopies(kind, (namespace) => (namespace === 'prod' ? marks(namespace) : {}))
      expect(await one.compare()).toMatchObject({ code: 1, out: expect.stringContaining('added') })
    }
  },
)

it.each([
  ['nothing', () => ({}), /^$/],
  ['a label', (namespace: string) => ({ labels: { team: namespace } }), /^-.*team: staging\n\+.*team: prod$/m],
  ['an entry', (namespace: string) => ({ data: { password: btoa(namespace) } }), /^\+password: 4 B/m],
])('agrees with compare in the diff of Secrets that differ in %s', async (what, partsOf, printed) => {
  const { compare, diff } = await twoCopies('Secret', partsOf)
  const code = what === 'nothing' ? 0 : 1
  expect(await diff()).toMatchObject({ code, out: expect.stringMatching(printed) })
  expect([(await compare()).code, (await diff(' --json')).code]).toEqual([code, code])
})

it("names only the label of a Secret that has an owner's marks beside it", async () => {
  const { compare } = await twoCopies('Secret', (namespace) => ({
    ...owners.Helm(namespace),
    ...(namespace === 'prod' && { labels: { rotate: 'true' } }),
  }))
  expect(JSON.parse((await compare(' --json')).out).summary).toBe('label rotate=true added')
})
