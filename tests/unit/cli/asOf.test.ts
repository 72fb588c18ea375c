// @module-tag slow

import { once } from 'node:events'
import { existsSync, statSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import path from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { humanDuration } from '@/lib/asOf/tables/cells'
import { provideServerContext } from '@/lib/query/service/serverContext'
import { fakeOperator, noChannels, openToAll } from '../../support/fakes/fakeOperator'
import { seededRandom } from '../../support/generators/seededRandom'
import { liveStatus } from '../../support/history/liveStatus'
import { objectWriter } from '../../support/history/objectChanges'
import { allRoutine, prune } from '../../support/history/prunedHistory'
import { readRecordedLists } from '../../support/history/recordedHistory'
import { runCli } from '../../support/product/runCli'
import { servedPast } from '../../support/product/servedPast'
import { callRoute } from '../api/routes'
import { temporaryFolder, testDatabase } from '../store/testDatabase'

/** tests/systems/asOf.long.test.ts compares kubectl's output with that against a real API server. */

const asTable = { headers: { accept: 'application/json;as=Table;v=v1;g=meta.k8s.io,application/json' } }
const namesOf = ({ body }) => body.items.map(({ metadata }) => metadata.name)
const review = (resourceAttributes: object) =>
  [
    '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews',
    { method: 'POST', body: { spec: { resourceAttributes } } },
  ] as const

describe('a snapshot of a real cluster', () => {
  const lists = readRecordedLists()
  const [pod] = lists['/api/v1/pods'].items
  const podPath = `/api/v1/namespaces/${pod.metadata.namespace}/pods/${pod.metadata.name}`
  let past: Awaited<ReturnType<typeof servedPast>>
  beforeAll(async () => {
    past = await servedPast([
      '--snapshot',
      path.resolve(import.meta.dirname, '../../fixtures/kubernetes/snapshot.db.gz'),
    ])
  })
  afterAll(() => past?.end())

  it('has the lists that its API server returned, in pages of any size', async () => {
    const random = seededRandom(173)
    // Leases were renewed between the lists and the snapshot.
    const compared = Object.entries(lists).filter(
      ([route, { items }]) => items.length > 0 && !/componentstatuses|leases|secrets/.test(route),
    )
    expect(compared.length).toBeGreaterThan(25)
    let equal = 0
    for (const [route, { items }] of compared) {
      const served = []
      for (let next = ''; next !== undefined;) {
        const limit = 1 + Math.floor(random() * items.length)
        const { body } = await past.ask(`${route}?limit=${limit}&continue=${next}`)
        expect(body.items?.length, route).toBeLessThanOrEqual(limit)
        served.push(...body.items)
        next = body.metadata.continue
      }
      expect(
        served.map(({ metadata }) => metadata.uid),
        route,
      ).toEqual(items.map(({ metadata }) => metadata.uid))
      for (const [at, { kind, apiVersion, ...object }] of served.entries()) {
        if (JSON.stringify(object).includes('do not apply')) continue
        expect({ kind, apiVersion, ...object }, route).toEqual({ kind, apiVersion, ...items[at] })
        equal++
      }
    }
    expect(equal).toBeGreaterThan(1_000)
  })

  it('fills a page with the objects that the selectors match', async () => {
    const matching = lists['/api/v1/pods'].items.filter(
      ({ metadata, status }) => metadata.labels?.['job-name'] && status.phase !== 'Succeeded',
    )
    const selected = '/api/v1/pods?labelSelector=job-name&fieldSelector=status.phase!=Succeeded'
    expect(matching.length).toBeGreaterThan(2)
    expect(namesOf(await past.ask(selected))).toEqual(matching.map(({ metadata }) => metadata.name))
    expect(namesOf(await past.ask(`${selected}&limit=2`))).toHaveLength(2)
  })

  it('shows no value of a Secret, and marks it so that no cluster accepts it', async () => {
    const { body, warnings } = await past.ask('/api/v1/secrets')
    const real = lists['/api/v1/secrets'].items
    const outline = ({ metadata, type, data = {} }) => [metadata.name, type, Object.keys(data).sort()]
    expect(body.items.map(outline)).toEqual(real.map(outline))
    for (const { metadata, data = {} } of body.items) {
      expect(Object.values(data).filter((one) => !atob(one).startsWith('redacted, '))).toEqual([])
      expect(metadata.annotations).toHaveProperty(['etcdscope: incomplete copy, do not apply'])
    }
    expect(warnings).toContain('redacted')
    expect(warnings).toContain('A copied part of an object is not protected')
    expect((await past.ask(podPath)).warnings).not.toContain('redacted')
  })

  it.each([
    ['DELETE', podPath, 405, 'Nothing can be changed'],
    ['PATCH', podPath, 405, 'Nothing can be changed'],
    ['POST', '/api/v1/namespaces', 405, 'Nothing can be changed'],
    ['GET', `${podPath}/log`, 405, 'no logs'],
    ['GET', `${podPath}/exec?command=ls`, 405, 'no running containers'],
    ['POST', `${podPath}/portforward`, 405, 'no running containers'],
    ['GET', `${podPath}-gone`, 404, `pods "${pod.metadata.name}-gone" not found`],
    ['GET', '/apis/metrics.k8s.io/v1beta1/pods', 404, 'does not have'],
    ['GET', '/api/v1/pods?fieldSelector=spec.color=red', 400, 'field label not supported: spec.color'],
    ['GET', '/api/v1/pods?labelSelector=a%20b', 400, 'not a label requirement'],
    ['GET', '/api/v1/pods?continue=x', 400, 'cursor is not valid'],
    ['GET', '/api/v1/pods?resourceVersion=5&resourceVersionMatch=Exact', 410, 'Only revision'],
  ])('refuses %s %s', async (method, route, code, reason) => {
    const body = { kind: 'Status', code, message: expect.stringContaining(reason) }
    expect(await past.ask(route, { method })).toMatchObject({ status: code, body })
  })

  it('allows only reads, and only as oneself', async () => {
    const isAllowed = async (asked: object) => (await past.ask(...review(asked))).body.status.allowed
    expect(await isAllowed({ verb: 'list', resource: 'pods' })).toBe(true)
    expect(await isAllowed({ verb: 'delete', resource: 'pods' })).toBe(false)
    expect(await isAllowed({ verb: 'get', resource: 'pods', subresource: 'log' })).toBe(false)
    expect((await past.ask(podPath, { headers: { 'impersonate-user': 'ada' } })).status).toBe(403)
  })

  it.each(['', 'Bearer ', `Bearer ${'x'.repeat(43)}`])(
    'tells nothing to the authorization %j',
    async (authorization) => {
      for (const route of ['/version', podPath])
        expect(await past.ask(route, { headers: { authorization } })).toEqual({
          status: 401,
          warnings: '',
          body: expect.objectContaining({ message: 'Unauthorized' }),
        })
    },
  )

  it('starts a watch with the state unless the client has it, and then stays quiet', async () => {
    const eventsOf = async (query: string) => {
      const response = await past.open(
        `/api/v1/namespaces?watch=true&fieldSelector=metadata.name=default&timeoutSeconds=0.01&${query}`,
      )
      return (await response.toArray())
        .join('')
        .split('\n')
        .filter(Boolean)
        .map((line) => JSON.parse(line).type)
    }
    expect(await eventsOf('resourceVersion=0')).toEqual(['ADDED'])
    expect(await eventsOf('resourceVersion=12000')).toEqual([])
    expect(await eventsOf('resourceVersion=12000&sendInitialEvents=true')).toEqual(['ADDED', 'BOOKMARK'])
  })

  it('keeps its files private, and leaves neither them nor the server behind', async () => {
    const folder = path.dirname(past.file)
    expect([folder, past.file].map((one) => statSync(one).mode & 0o777)).toEqual([0o700, 0o600])
    const watch = await past.open('/api/v1/pods?watch=true&resourceVersion=1')
    const closed = once(watch.resume(), 'error')
    expect((await past.end()).code).toBe(0)
    await closed
    expect(existsSync(folder)).toBe(false)
    await expect(past.ask('/version')).rejects.toThrow(/ECONNREFUSED|ECONNRESET|hang up/)
  })
})

describe('a recorded cluster', () => {
  const startMs = Date.parse('2026-03-01T03:00:00Z')
  const timeAt = (minutes: number) => new Date(startMs + minutes * 60_000).toISOString()
  const pods = '/api/v1/namespaces/shop/pods'
  const object = (apiVersion: string, kind: string, folder: string, namespace: string, name: string, rest = {}) =>
    [
      `/registry/${folder}/${namespace}/${name}`,
      { apiVersion, kind, metadata: { name, namespace, creationTimestamp: timeAt(0) }, ...rest },
    ] as const
  const pod = (namespace: string, phase: string) =>
    object('v1', 'Pod', 'pods', namespace, `${namespace}-1`, { status: { phase } })

  /** Revision N is written at minute 10 N. */
  async function recorded(scope?: object) {
    const record = await testDatabase()
    const none = { include: [], exclude: [], namespaces: [], excludeNamespaces: [] }
    if (scope)
      await record.writer.changeScope(record.cluster, record.ownership, {
        scope: { ...none, ...scope },
        reason: '',
        atMs: startMs,
      })
    const write = objectWriter()
    const objects = [
      object('v1', 'ConfigMap', 'configmaps', 'shop', 'menu', { data: { dish: 'canary-soup' } }),
      object('vault.example/v1', 'Safe', 'vault.example/safes', 'bank', 'main'),
      object('till.example/v2', 'Till', 'till.example/tills', 'shop', 'front'),
      pod('bank', 'Running'),
      pod('shop', 'Pending'),
      pod('shop', 'Running'),
      pod('shop', 'Failed'),
    ]
    await record.append(objects.map(([key, one], at) => write(key, one, Date.parse(timeAt(10 * (at + 1))))))
    return { ...record, write, env: { DATABASE_URL: record.databaseUrl, PATH: process.env.PATH } }
  }

  async function served(...given: Parameters<typeof servedPast>) {
    const past = await servedPast(...given)
    onTestFinished(past.end)
    return past
  }

  it.each([
    [timeAt(65), '2026-03-01T04:05:00Z', 'Running', '65m'],
    ['5', '2026-03-01T03:50:00Z', 'Pending', '50m'],
  ])('at %s has that time in its context, and counts ages from it', async (at, time, status, age) => {
    const past = await served([at], (await recorded()).env)
    expect(past.kubeconfig['current-context']).toBe(`prod-as-of-${time}`)
    const { body, warnings } = await past.ask(pods, asTable)
    expect(body.rows.map(({ cells }) => cells.slice(0, 5))).toEqual([['shop-1', '0/0', status, '0', age]])
    expect(warnings).toBe('')
  })

  it('stays at its revision while more is recorded, and has a secret for each run', async () => {
    const { env, append, write } = await recorded()
    const first = await served(['now'], env)
    await append([write(...object('v1', 'Pod', 'pods', 'shop', 'later'), startMs + 9e6)])
    const second = await served(['now'], env)
    expect(namesOf(await first.ask(pods))).toEqual(['shop-1'])
    expect(namesOf(await second.ask(pods))).toEqual(['later', 'shop-1'])
    const authorization = `Bearer ${first.kubeconfig.users[0].user.token}`
    expect((await second.ask(pods, { headers: { authorization } })).status).toBe(401)
  })

  it('applies a redaction rule that was added after the recording', async () => {
    const { env } = await recorded()
    const config = path.join(temporaryFolder(), 'config.yaml')
    const clusters = [{ name: 'prod', endpoints: ['http://127.0.0.1:1'], redact: { resources: ['configmaps'] } }]
    writeFileSync(config, JSON.stringify({ clusters }))
    const menuIn = async (more: object) =>
      JSON.stringify((await (await served(['7'], { ...env, ...more })).ask('/api/v1/configmaps')).body)
    expect(await menuIn({})).toMatch(/^(?!.*do not apply).*canary-soup/)
    expect(await menuIn({ ETCDSCOPE_CONFIG: config })).toMatch(/^(?!.*canary).*"menu".*do not apply/)
  })

  /** Returns the address of a server whose caller may read only the namespace `shop`. */
  async function limitedServer({ reader, databaseUrl }) {
    const caller = { name: 'bob', via: 'token', role: 'viewer', clusters: null, namespaces: ['shop'] }
    const settings = { databaseUrl, clusters: [{ name: 'prod', endpoints: [] }] }
    const context = {
      access: { ...openToAll, callerOf: async () => caller },
      notify: noChannels,
      operator: fakeOperator(),
    }
    onTestFinished(provideServerContext({ ...context, reader, settings, version: '1', startedAtMs: 0 }))
    const server = createServer(async (request, response) => {
      const { pathname, search } = new URL(request.url, 'http://localhost')
      const answer = await callRoute(path.basename(pathname).replace('-r', 'R'), search.slice(1))
      response.writeHead(answer.status).end(await answer.text())
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    onTestFinished(() => void server.close())
    return `127.0.0.1:${server.address().port}`
  }

  it('finds the root of a viewer who sees only core objects', async () => {
    const record = await testDatabase()
    const [key, one] = pod('shop', 'Running')
    await record.append([objectWriter()(key.replace('/registry/', '/kubernetes.io/'), one, startMs)])
    const limited = await served(['1', '--server', await limitedServer(record)])
    expect(namesOf(await limited.ask(pods))).toEqual(['shop-1'])
  })

  it('shows a viewer only the permitted namespaces, and only their custom resources', async () => {
    const { env, ...record } = await recorded()
    const limited = await served(['7', '--server', await limitedServer(record)], env)
    const groupsOf = async (past) =>
      (await past.ask('/apis')).body.groups.map(({ name }) => name).filter((name) => name.endsWith('.example'))

    expect(await groupsOf(await served(['7'], env))).toEqual(['till.example', 'vault.example'])
    expect(await groupsOf(limited)).toEqual(['till.example'])
    expect(namesOf(await limited.ask('/apis/till.example/v2/tills'))).toEqual(['front'])
    const all = await limited.ask('/api/v1/pods')
    expect([namesOf(all), all.warnings]).toEqual([
      ['shop-1'],
      expect.stringContaining('limited to these namespaces: shop'),
    ])
    for (const route of ['namespaces/bank/pods', 'namespaces/bank/pods/bank-1', 'namespaces/none/pods', 'nodes'])
      expect((await limited.ask(`/api/v1/${route}`)).status, route).toBe(403)
    expect((await limited.ask(...review({ verb: 'list', resource: 'nodes' }))).body.status.allowed).toBe(false)
    expect(limited.kubeconfig.contexts[0].context.namespace).toBe('shop')
  })

  it.each([
    [{ exclude: ['/registry/events/'] }, 'namespaces/shop/events'],
    [{ excludeNamespaces: ['lab'] }, 'namespaces/lab/pods'],
    [{ namespaces: ['shop', 'bank'] }, 'namespaces/lab/pods/one'],
    [{ namespaces: ['shop', 'bank'] }, 'nodes'],
  ])('with the scope %j refuses %s', async (scope, route) => {
    const past = await served(['7'], (await recorded(scope)).env)
    const body = { message: expect.stringContaining('outside the recorded scope') }
    expect(await past.ask(`/api/v1/${route}`)).toMatchObject({ status: 503, body })
    expect(await past.ask('/api/v1/namespaces/shop/services')).toMatchObject({
      status: 200,
      warnings: '',
      body: { items: [] },
    })
    expect((await past.ask('/api/v1/pods')).warnings.includes('Only part of the cluster')).toBe(!('exclude' in scope))
  })

  it('repeats as a warning that Events are not recorded, because kubectl describe drops that error', async () => {
    const past = await served(['7'], (await recorded({ exclude: ['/registry/events/'] })).env)
    expect((await past.ask('/api/v1/namespaces/shop/events')).warnings).toContain('outside the recorded scope')
    expect(await past.ask(`${pods}/gone`)).toMatchObject({ status: 404, warnings: '' })
  })

  async function historyOf(...objects: (readonly [string, object])[]) {
    const { append, databaseUrl } = await testDatabase()
    const write = objectWriter()
    await append(objects.map(([key, one]) => write(key, one, startMs)))
    return { DATABASE_URL: databaseUrl, PATH: process.env.PATH }
  }

  it.each(['/registry/', '/kubernetes.io/'])('serves a history that has only core objects under %s', async (root) => {
    const [key, one] = pod('shop', 'Running')
    const past = await served(['1'], await historyOf([key.replace('/registry/', root), one]))
    expect(namesOf(await past.ask(pods))).toEqual(['shop-1'])
  })

  it('refuses a history without Kubernetes objects', async () => {
    const env = await historyOf(['/registry/images/web', { tag: 'v1' }])
    expect((await runCli(['as-of', '1', '--', 'true'], { env })).err).toContain('No Kubernetes objects')
  })

  it.each([
    [true, 'v1'],
    [false, 'v2'],
  ])('with served: %s for the stored version v1 offers %s', async (isServed, version) => {
    const versions = [
      { name: 'v1', served: isServed, storage: false },
      { name: 'v2', served: true, storage: true },
    ]
    const spec = { group: 'till.example', names: { plural: 'tills', kind: 'Till' }, scope: 'Namespaced', versions }
    const name = 'tills.till.example'
    const definition = {
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: { name },
      spec,
    }
    const env = await historyOf(
      [`/registry/apiextensions.k8s.io/customresourcedefinitions/${name}`, definition],
      object('till.example/v1', 'Till', 'till.example/tills', 'shop', 'front'),
    )
    const past = await served(['2'], env)
    expect((await past.ask('/apis/till.example')).body.preferredVersion.version).toBe(version)
    expect(namesOf(await past.ask(`/apis/till.example/${version}/tills`))).toEqual(['front'])
  })

  it('refuses a resource that could not be read', async () => {
    const { env, writer, cluster } = await recorded()
    const unreadable = ['secrets', 'bank/jobs.batch'].map((resource) => ({
      resource,
      reason: 'forbidden',
      since: timeAt(0),
    }))
    await writer.writeStatusDocument(cluster, liveStatus(Date.now(), { unreadable }))
    const past = await served(['7'], env)
    expect((await past.ask('/api/v1/secrets')).body.message).toContain(
      'secrets is not recorded: the list or watch permission',
    )
    expect((await past.ask('/apis/batch/v1/namespaces/bank/jobs')).status).toBe(503)
    expect((await past.ask('/apis/batch/v1/namespaces/shop/jobs')).status).toBe(200)
    expect((await past.end()).err).toContain('Warning: Not recorded: secrets')
  })

  it('warns that retention removed the status of that time', async () => {
    const record = await recorded()
    await prune(record, allRoutine)
    const { body, warnings } = await (await served(['6'], record.env)).ask(`${pods}/shop-1`)
    expect([body.status.phase, warnings]).toEqual(['Pending', expect.stringContaining('last kept version')])
  })

  it('refuses a time that was not observed, and names the revisions', async () => {
    const { env, append, write } = await recorded()
    const unseen = {
      ...write(...pod('shop', 'Running'), Date.parse(timeAt(90))),
      atSource: 'bound',
      writtenBetween: { fromMs: Date.parse(timeAt(70)), toMs: Date.parse(timeAt(100)) },
    }
    await append([unseen, write(...pod('bank', 'Failed'), Date.parse(timeAt(100)))])
    const at = (time: string) => runCli(['as-of', time, '--', 'true'], { env })
    expect(await at(timeAt(80))).toMatchObject({ code: 3, err: expect.stringContaining('instead of the time: 7, 8.') })
    expect(await at(timeAt(-60))).toMatchObject({
      code: 3,
      err: expect.stringContaining('nearest recorded revisions are 1 to 9'),
    })
    expect(await at('8')).toMatchObject({ code: 0 })
  })

  it.each([
    [['7', '--', 'sh', '-c', 'exit 7'], 7, ''],
    [['7', '--', 'sh', '-c', 'kill -TERM $$'], 143, ''],
    [['7', '--', 'sh', '-c', 'test -z "$HELM_KUBEAPISERVER" -a "$KUBECONFIG" != /real', '--help'], 0, ''],
    [['7', '--', 'no-such-program'], 127, 'Cannot run no-such-program: command not found'],
    [['7', 'kubectl'], 2, 'unexpected argument "kubectl". Usage: etcdscope as-of [REV|TIME] [-- COMMAND...]'],
    [['--', 'kubectl'], 2, 'Name a time, a revision or --snapshot'],
    [['-100y', '--', 'true'], 3, 'does not cover 19'],
    [['2099-01-01T00:00:00Z', '--', 'true'], 3, 'in the future'],
    [['soon'], 2, 'REV|TIME must be a time'],
    [['--snapshot', 'a.db', '-c', 'prod'], 2, '--cluster cannot be combined with --snapshot'],
  ])('as-of %j ends with %i', async (args, code, message) => {
    const env = { ...(await recorded()).env, KUBECONFIG: '/real', HELM_KUBEAPISERVER: 'https://127.0.0.1:1' }
    expect(await runCli(['as-of', ...args], { env })).toMatchObject({ code, err: expect.stringContaining(message) })
  })
})

/** The values are from `TestHumanDurationBoundaries` of k8s.io/apimachinery. */
it.each([
  [119, '119s'],
  [120, '2m'],
  [599, '9m59s'],
  [600, '10m'],
  [3 * 3600 - 1, '179m'],
  [8 * 3600 - 1, '7h59m'],
  [48 * 3600 - 1, '47h'],
  [8 * 86_400 - 1, '7d23h'],
  [730 * 86_400 - 1, '729d'],
  [8 * 365 * 86_400 - 1, '7y364d'],
  [8 * 365 * 86_400, '8y'],
])('prints an age of %i s as %s', (seconds, text) => {
  expect(humanDuration(seconds * 1000)).toBe(text)
})
