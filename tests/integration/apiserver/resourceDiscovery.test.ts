// @module-tag gate

import { readFile } from 'node:fs/promises'
import { afterEach, describe, expect, it } from 'vitest'
import { watchKinds } from '../../../lib/collector/apiserver/watchKinds'
import { systemClock } from '../../../lib/core/clock'
import { kindNames } from '../../../lib/query/common/kinds'
import type { ChangeRow } from '../../../lib/store'
import { type ApiRecording, createApiRecording, kubeconfigFor, quickLimits } from '../../support/apiserver/apiRecording'
import type { ApiserverModel } from '../../support/apiserver/apiserverModel'
import { type FakeApiserver, startApiserver } from '../../support/apiserver/fakeApiserver'
import {
  clusterUid,
  database,
  databases,
  definition,
  paths,
  pod,
  smallCluster,
} from '../../support/apiserver/smallCluster'
import { testClusterName } from '../../support/collector/collectorHarness'
import { allChanges, recordedCluster } from '../../support/history/readHistory'
import { until } from '../../support/until'

/** Tests which kinds are recorded when they are added, removed, forbidden or stored in another etcd. */

const cleanups: (() => Promise<unknown>)[] = []
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup()
})

async function startRecording(
  model: ApiserverModel,
  prepare: (server: FakeApiserver) => void = () => undefined,
): Promise<[FakeApiserver, ApiRecording]> {
  const server = await startApiserver(model)
  cleanups.push(() => server.stop())
  prepare(server)
  const recording = await createApiRecording(server.url)
  cleanups.push(() => recording.dispose())
  recording.start()
  await until('the watches to be open', () => server.openWatches.includes(paths.pods))
  return [server, recording]
}

async function readVerifiedHistory({ reader }: ApiRecording) {
  const cluster = await recordedCluster(reader, testClusterName)
  const epoch = cluster.epochs.at(-1)?.epoch ?? 1
  const rows = await allChanges(reader, cluster, epoch)
  expect((await reader.verify(cluster)).firstBad).toBeNull()
  return { cluster, rows }
}

const formatRow = ({ revision, op, key }: ChangeRow) => `${revision} ${op} ${Buffer.from(key)}`

async function waitForResourceCursor(recording: ApiRecording, resource: string, revision: bigint) {
  const { writer, cluster } = recording
  await until(`${resource} to be recorded through ${revision}`, async () => {
    const { epoch } = await writer.cursor(cluster)
    return ((await writer.resourceCursors(cluster, epoch)).get(resource)?.revision ?? -1n) >= revision
  })
}

describe.each([
  ['aggregated discovery', true],
  ['per-group discovery, as before Kubernetes 1.26', false],
])('%s', (_name, aggregated) => {
  it('records every version of a newly defined kind, also those before its first list', async () => {
    const model = smallCluster()
    const [server, recording] = await startRecording(model, (started) => {
      started.aggregated = aggregated
    })
    const { revision: definedAt } = model.write(paths.definitions, 'ADDED', definition())
    model.serve(databases)
    model.write(paths.databases, 'ADDED', database('orders', 1))
    model.write(paths.databases, 'MODIFIED', database('orders', 2))
    server.publishThrough(model.head)
    await until('the new kind to be watched', () => server.openWatches.includes(paths.databases))
    const listedAt = model.head
    model.write(paths.databases, 'MODIFIED', database('orders', 3))
    model.write(paths.databases, 'ADDED', database('users', 1))
    server.publishThrough(model.head)
    server.bookmark()
    await waitForResourceCursor(recording, 'databases.db.acme.example', model.head)
    const { cluster, rows } = await readVerifiedHistory(recording)
    const own = rows.filter(({ resource }) => resource === 'databases.db.acme.example')
    expect(own.map(formatRow)).toEqual([
      `${listedAt - 1n} create /registry/db.acme.example/databases/shop/orders`,
      `${listedAt} update /registry/db.acme.example/databases/shop/orders`,
      `${listedAt + 1n} update /registry/db.acme.example/databases/shop/orders`,
      `${listedAt + 2n} create /registry/db.acme.example/databases/shop/users`,
    ])
    const rangesOf = (gaps = []) => gaps.map(({ fromRevision, toRevision }) => [fromRevision, toRevision])
    expect(rangesOf(cluster.gaps)).toEqual([[1n, 3n]])
    expect(rangesOf(cluster.minorGaps)).toEqual([[definedAt, listedAt]])
  })
})

it('leaves no gap for a new kind without objects, and records the creation of its first object', async () => {
  const model = smallCluster()
  const [server, recording] = await startRecording(model)
  model.write(paths.definitions, 'ADDED', definition())
  model.serve(databases)
  server.publishThrough(model.head)
  await until('the new kind to be watched', () => server.openWatches.includes(paths.databases))
  model.write(paths.databases, 'ADDED', database('orders', 1))
  server.publishThrough(model.head)
  server.bookmark()
  await waitForResourceCursor(recording, 'databases.db.acme.example', model.head)
  const { cluster, rows } = await readVerifiedHistory(recording)
  expect(rows.map(formatRow)).toContain(`${model.head} create /registry/db.acme.example/databases/shop/orders`)
  expect(cluster.gaps).toHaveLength(1)
})

it('records a gap and deletions for a CRD that was deleted while the collector was stopped', async () => {
  const model = smallCluster()
  model.write(paths.definitions, 'ADDED', definition())
  model.serve(databases)
  model.write(paths.databases, 'ADDED', database('orders', 1))
  const [server, recording] = await startRecording(model)
  server.bookmark()
  await waitForResourceCursor(recording, 'databases.db.acme.example', model.head)
  await recording.stop()
  // Otherwise, watches that are still closing would be counted as the new ones, and those would miss the bookmark.
  await until('the watches to be closed', () => server.openWatches.length === 0)
  const before = model.head
  model.write(paths.databases, 'DELETED', database('orders', 1))
  model.write(paths.definitions, 'DELETED', definition())
  model.kinds.delete(paths.databases)
  model.write(paths.pods, 'ADDED', pod('new'))
  server.publishThrough(model.head)
  recording.start()
  await until('the watches to be open', () => server.openWatches.length === model.kinds.size)
  // A real API server repeats its bookmarks too, so a watch that is opened again still gets one.
  const bookmarks = setInterval(() => server.bookmark(), 200)
  await waitForResourceCursor(recording, 'pods', model.head).finally(() => clearInterval(bookmarks))
  await until(
    'the kind to be forgotten',
    async () => !(await recording.writer.resourceCursors(recording.cluster, 1)).has('databases.db.acme.example'),
  )
  const { cluster, rows } = await readVerifiedHistory(recording)
  expect(rows.map(formatRow)).toContain(`${model.head} delete /registry/db.acme.example/databases/shop/orders`)
  expect(rows.map(formatRow)).toContain(`${model.head} create /registry/pods/shop/new`)
  expect(cluster.gaps.at(-1)).toMatchObject({ fromRevision: before + 1n, toRevision: model.head })
})

it.each([false, true])(
  'reports a CRD that stopped serving during a pause only if it has objects: %s',
  async (hasObjects) => {
    const model = smallCluster()
    model.write(paths.definitions, 'ADDED', definition())
    model.serve(databases)
    if (hasObjects) model.write(paths.databases, 'ADDED', database('orders', 1))
    const [server, recording] = await startRecording(model)
    server.bookmark()
    await waitForResourceCursor(recording, 'databases.db.acme.example', model.head)
    await recording.stop()
    model.kinds.delete(paths.databases)
    model.write(paths.pods, 'ADDED', pod('new'))
    server.publishThrough(model.head)
    recording.start()
    await recording.recorded(model.head)
    expect(/databases/.test(recording.view.view().error ?? '')).toBe(hasObjects)
    expect((await readVerifiedHistory(recording)).rows.filter(({ op }) => op === 'delete')).toEqual([])
  },
)

it('continues to record a kind whose API version changes, without deleting its objects', async () => {
  const model = smallCluster()
  model.serve(databases)
  model.write(paths.databases, 'ADDED', database('orders', 1))
  const [server, recording] = await startRecording(model)
  await until('the kind to be watched', () => server.openWatches.includes(paths.databases))
  const moved = '/apis/db.acme.example/v2/databases'
  model.kinds.delete(paths.databases)
  model.serve({ ...databases, path: moved })
  for (const change of model.changes) if (change.path === paths.databases) Object.assign(change, { path: moved })
  server.cut()
  await until('the new version to be watched', () => server.openWatches.includes(moved))
  model.write(moved, 'MODIFIED', { ...database('orders', 2), apiVersion: 'db.acme.example/v2' })
  server.publishThrough(model.head)
  await recording.recorded(model.head)
  const { cluster, rows } = await readVerifiedHistory(recording)
  expect(rows.filter(({ resource }) => resource?.startsWith('databases')).map(formatRow)).toEqual([
    `${model.head - 1n} update /registry/db.acme.example/databases/shop/orders`,
    `${model.head} update /registry/db.acme.example/databases/shop/orders`,
  ])
  expect(cluster.gaps).toHaveLength(1)
})

it('reports resources that are forbidden or stored in another etcd, and records the others', async () => {
  const model = smallCluster()
  model.serve({
    path: '/apis/metrics.acme.example/v1/readings',
    kind: 'Reading',
    namespaced: true,
    ownRevision: 7_777_777n,
  })
  const [server, recording] = await startRecording(model, (started) =>
    started.refuse({ status: 403, times: Number.POSITIVE_INFINITY, match: ({ path }) => path === paths.secrets }),
  )
  await until('four watches', () => server.openWatches.length === 4)
  await expect
    .poll(() => recording.view.view()?.error)
    .toBe('Not recorded: secrets (not permitted), readings.metrics.acme.example (stored in a different etcd)')
  model.write(paths.pods, 'ADDED', pod('new'))
  server.publishThrough(model.head)
  await recording.recorded(model.head)
  expect((await readVerifiedHistory(recording)).rows.map(formatRow)).toContain(
    `${model.head} create /registry/pods/shop/new`,
  )
})

it('does not record Events from another etcd whose revision overtakes the head, until they move back', async () => {
  const model = smallCluster()
  const events = { path: '/api/v1/events', kind: 'Event', namespaced: true }
  model.serve({ ...events, ownRevision: 1n })
  const [server, recording] = await startRecording(model)
  const unreadable = () => recording.view.view().unreadable ?? []
  const requests = () => server.requests.filter((url) => url.startsWith(events.path)).length
  for (const lead of [-3n, -1n, 0n, 2n]) {
    for (let i = 0; i < 5; i++) model.write(paths.pods, 'ADDED', pod(`p${model.head}`))
    model.serve({ ...events, ownRevision: model.head + lead })
    server.publishThrough(model.head)
    const before = requests()
    await until('more probes', () => requests() > before + 4 || server.openWatches.includes(events.path))
    expect(server.openWatches).not.toContain(events.path)
    expect(unreadable()).toMatchObject([{ resource: 'events', reason: 'other-etcd' }])
  }
  model.serve(events)
  await until('Events to be recorded', () => {
    server.publishThrough(model.write(paths.pods, 'ADDED', pod(`p${model.head}`)).revision)
    return unreadable().length === 0
  })
  expect((await readVerifiedHistory(recording)).cluster.epochs).toHaveLength(1)
})

describe('a cluster that does not continue the recorded history', () => {
  it.each([
    ['a different cluster responds', 'ffffffff-0000-4000-8000-000000000000', 9, 'cluster id changed'],
    ['the cluster was rolled back', clusterUid, 0, 'the newest revision fell'],
  ])('starts a new epoch when %s', async (_name, uid, pods, reason) => {
    const model = smallCluster()
    for (let i = 0; i < 5; i++) model.write(paths.pods, 'ADDED', pod(`p${i}`))
    const [server, recording] = await startRecording(model)
    await recording.recorded(model.head)
    await recording.stop()
    const other = smallCluster(uid)
    for (let i = 0; i < pods; i++) other.write(paths.pods, 'ADDED', pod(`q${i}`))
    model.changes.splice(0, model.changes.length, ...other.changes)
    model.head = other.head
    server.publishThrough(other.head)
    recording.start()
    await until('a second epoch', async () => {
      const cluster = await recording.reader.cluster(testClusterName)
      return (cluster?.epochs.at(-1)?.storedRevision ?? 0n) === other.head && cluster?.epochs.length === 2
    })
    const { cluster } = await readVerifiedHistory(recording)
    expect(cluster.epochs.at(-1)?.reason).toContain(reason)
    expect(cluster.epochs.at(-1)).toMatchObject(
      uid === clusterUid ? { kind: 'restored', fellTo: other.head } : { kind: 'replaced' },
    )
  })
})

it('keeps Secret data out of the database and the log', async () => {
  const canary = 'c4n4ry-7f1d'
  const model = smallCluster()
  const secret = (name: string, value: string, annotations: object = {}) => ({
    kind: 'Secret',
    apiVersion: 'v1',
    metadata: { name, namespace: 'shop', annotations },
    data: {
      password: Buffer.from(value).toString('base64'),
      [`${name}.release`]: Buffer.from(`H4sI${value}`).toString('base64'),
    },
    type: 'helm.sh/release.v1',
  })
  const applied = { 'kubectl.kubernetes.io/last-applied-configuration': JSON.stringify({ data: { password: canary } }) }
  model.write(paths.secrets, 'ADDED', secret('listed', `${canary}-1`, applied))
  model.write(paths.configmaps, 'ADDED', {
    kind: 'ConfigMap',
    apiVersion: 'v1',
    metadata: { name: 'sh.helm.release.v1.web.v1', namespace: 'shop' },
    data: { release: `${canary}-2` },
  })
  const [server, recording] = await startRecording(model)
  model.write(paths.secrets, 'ADDED', secret('watched', `${canary}-3`, applied))
  model.write(paths.secrets, 'MODIFIED', secret('listed', `${canary}-4`, applied))
  model.write(paths.secrets, 'DELETED', secret('watched', `${canary}-3`, applied))
  server.publishThrough(model.head)
  await recording.recorded(model.head)
  const { rows } = await readVerifiedHistory(recording)
  const secrets = rows.filter(({ resource }) => resource === 'secrets')
  expect(secrets.map(({ op, fingerprint }) => [op, fingerprint !== null])).toEqual([
    ['update', true],
    ['create', true],
    ['update', true],
    ['delete', false],
  ])
  expect(secrets[2]?.summary).toContain('Secret key "listed.release" changed')
  await recording.stop()
  const file = recording.databaseUrl.slice('file:'.length)
  const bytes = Buffer.concat(
    await Promise.all([file, `${file}-wal`].map((path) => readFile(path).catch(() => Buffer.alloc(0)))),
  )
  expect(bytes.length).toBeGreaterThan(1_000)
  for (const form of [
    canary,
    Buffer.from(canary).toString('base64').slice(0, 12),
    Buffer.from(`H4sI${canary}`).toString('base64').slice(0, 12),
  ]) {
    expect(bytes.includes(form)).toBe(false)
    expect(recording.log.join('\n')).not.toContain(form)
  }
})

it('resolves the kinds of custom resources through discovery when the source is etcd', async () => {
  const model = smallCluster()
  model.serve(databases)
  const server = await startApiserver(model)
  cleanups.push(() => server.stop())
  const recording = await createApiRecording(server.url)
  cleanups.push(() => recording.dispose())
  const { writer, reader } = recording
  const cluster = await writer.ensureCluster('through-etcd', 'etcd', false)
  const ownership = await writer.acquire(cluster, 'test', 3_600_000, Date.now())
  if (ownership === null) throw new Error('the fresh lease was refused')
  const abort = new AbortController()
  const watching = watchKinds({
    kubernetes: await kubeconfigFor(recording.folder, server.url),
    cluster,
    ownership: () => ownership,
    writer,
    clock: systemClock,
    signal: abort.signal,
    log: () => undefined,
    limits: { ...quickLimits, discoverEveryMs: 10 },
  })
  cleanups.push(async () => {
    abort.abort()
    await watching
  })
  await until('the kinds to be known', async () => (await reader.apiResources(cluster)).length === model.kinds.size)
  expect((await reader.apiResources(cluster)).slice(1, 3)).toEqual([
    {
      resource: 'customresourcedefinitions',
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      namespaced: false,
      shortNames: [],
    },
    {
      resource: 'databases.db.acme.example',
      apiVersion: 'db.acme.example/v1',
      kind: 'Database',
      namespaced: true,
      shortNames: [],
    },
  ])
  const row = await recordedCluster(reader, 'through-etcd')
  const names = await kindNames({ reader }, row)
  expect([...names]).toEqual([['databases.db.acme.example', 'Database']])
})
