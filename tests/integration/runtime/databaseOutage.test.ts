// @module-tag etcd
// @module-tag postgresql

import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Etcd3 } from 'etcd3'
import postgres from 'postgres'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { startHttpReceiver } from '../../support/alerts/httpReceiver'
import { startEtcd } from '../../support/etcd/etcdServer'
import { isLongRun } from '../../support/longRun'
import { startTcpProxy } from '../../support/network/tcpProxy'
import { startPostgres } from '../../support/postgresql/postgresServer'
import { startProduct } from '../../support/product/product'
import { until } from '../../support/until'

/** Tests the built product with a PostgreSQL server that is locked, refuses connections or stops responding. */

const cleanups: (() => unknown)[] = []
let [etcd, server, proxy, receiver, product] = []

const get = (route: string) => fetch(`${product.address}${route}`)
const changes = async () => (await (await get('/api/v1/clusters/prod/changes?limit=100')).json()).items ?? []
const leaderChanges = async () =>
  (await (await get(`/api/v1/clusters/prod/leader-changes?from=${Date.now() - 3_600_000}`)).json()).items
const notified = () =>
  receiver.requests.map(({ body }) => body).filter((body) => body.includes('etcdscopeStorageFailing'))

const isResolved = (body: string) => JSON.parse(body).status === 'resolved'

async function moveLeader() {
  const statuses = JSON.parse((await etcd.etcdctl('endpoint', 'status', '-w', 'json')).replace(/:(\d{16,})/g, ':"$1"'))
  const follower = statuses.find(({ Status }) => Status.leader !== Status.header.member_id)
  await etcd.etcdctl('move-leader', BigInt(follower.Status.header.member_id).toString(16))
}

/** Waits until etcd has served the reads of several polls. A poll reads at most twice from a member. */
async function untilPolled() {
  const reads = async () => {
    const texts = await Promise.all(etcd.endpoints.map(async (url) => (await fetch(`${url}/metrics`)).text()))
    return texts.reduce((sum, text) => sum + Number(/started_total\{grpc_method="Range".*} (\d+)/.exec(text)[1]), 0)
  }
  const before = await reads()
  await until('polls of the members', async () => (await reads()) >= before + 18)
}

beforeAll(async () => {
  ;[etcd, server] = await Promise.all([startEtcd({ version: '3.5', members: 3 }), startPostgres('fsync=off')])
  proxy = await startTcpProxy(server.port)
  receiver = await startHttpReceiver(undefined, (stop) => cleanups.push(stop))
  cleanups.push(etcd.stop, server.dispose, proxy.stop)
  const file = path.join(etcd.folder, 'etcdscope.yaml')
  const alerts = {
    allowPrivateTargets: true,
    channels: [{ name: 'hook', target: { kind: 'webhook', url: receiver.url } }],
  }
  writeFileSync(file, JSON.stringify({ clusters: [{ name: 'prod', endpoints: etcd.endpoints }], alerts }))
  const url = `postgresql://postgres@127.0.0.1:${proxy.port}/postgres?schema=scope&connection_limit=5`
  product = await startProduct({ ETCDSCOPE_CONFIG: file, DATABASE_URL: url })
  cleanups.push(product.dispose)
  await etcd.etcdctl('put', '/first', 'x')
  await until('the first change', async () => (await changes()).length > 0)
})
afterAll(async () => {
  for (const cleanup of cleanups.reverse()) await cleanup()
})

it('applies the recommended retention to a new database', async () => {
  const { policy } = await (await get('/api/v1/clusters/prod/retention')).json()
  expect(policy).toMatchObject({ heartbeatsMs: 7 * 86_400_000, configurationMs: null })
})

it('keeps the individual times of changes that are committed together', async () => {
  const client = new Etcd3({ hosts: etcd.endpoints[0] })
  const sql = postgres(server.url, { max: 1 })
  onTestFinished(async () => {
    client.close()
    await sql.end()
  })
  const commits = async () => (await sql`SELECT FROM scope.chain_link`).length
  const before = await commits()
  let written = 0
  await until('more times than commits', async () => {
    await client.put(`/timed/${written++}`).value('x')
    const timed = (await changes()).filter(({ key }) => key.startsWith('/timed/'))
    return new Set(timed.map(({ at }) => at)).size > (await commits()) - before
  })
})

it('serves other requests while one waits for a lock', async () => {
  const sql = postgres(server.url, { max: 1 })
  await sql.unsafe('BEGIN; LOCK TABLE scope.silence').simple()
  let isWaiting = true
  const blocked = get('/api/v1/silences').finally(() => {
    isWaiting = false
  })
  await until('the query to wait', async () => (await sql`SELECT FROM pg_locks WHERE NOT granted`).length > 0)
  expect([(await get('/livez')).status, (await changes()).length > 0, isWaiting]).toEqual([200, true, true])
  await sql.unsafe('ROLLBACK')
  await sql.end()
  expect((await blocked).status).toBe(200)
})

it('responds with 503 while the database refuses connections, and resumes recording afterwards', async () => {
  const before = (await leaderChanges()).length
  proxy.refuse(true)
  onTestFinished(() => proxy.refuse(false))
  proxy.cut()
  for (const route of ['clusters', 'silences', 'clusters/prod/changes']) {
    const response = await until(`${route} to respond with 503`, async () => {
      const response = await get(`/api/v1/${route}`)
      return response.status === 503 && response
    })
    expect(response.headers.get('retry-after'), route).toBe('5')
  }
  await moveLeader()
  await etcd.etcdctl('put', '/refused', 'x')
  // In the long run, the outage outlasts the collector's lease.
  if (isLongRun) await sleep(8_000)
  expect((await get('/livez')).status).toBe(200)
  proxy.refuse(false)
  await until('the change', async () => (await changes()).some(({ key }) => key === '/refused'))
  await until('the leader change', async () => (await leaderChanges())?.length === before + 1)
})

it('reports a frozen database, and afterwards records what happened during the freeze', async () => {
  // The previous test's outage may have lasted long enough to fire an alert, which must resolve first.
  await until('earlier alerts to resolve', () => notified().length === 0 || isResolved(notified().at(-1)))
  receiver.requests.length = 0
  const before = (await leaderChanges()).length
  proxy.stall(true)
  const frozenMs = Date.now()
  const response = await get('/api/v1/clusters')
  expect([response.status, response.headers.get('retry-after')]).toEqual([503, '5'])
  expect((await response.json()).detail).toBe('The database is not responding.')
  expect([(await get('/livez')).status, (await get('/readyz')).status]).toEqual([200, 503])

  await moveLeader()
  await etcd.etcdctl('put', '/during', 'x')
  // The notification may already have arrived, if the previous test's outage counted toward it.
  await untilPolled()
  await until('a notification', () => notified().length > 0)
  expect(notified()[0]).toContain('The database is not responding.')

  // In the long run, the freeze outlasts the timeouts of the database connections.
  if (isLongRun) await sleep(frozenMs + 120_000 - Date.now())
  expect((await get('/livez')).status).toBe(200)
  const thawedMs = Date.now()
  proxy.stall(false)
  await until('the change', async () => (await changes()).some(({ key }) => key === '/during'))
  await until('a leader change that was seen during the freeze', async () => {
    const items = (await leaderChanges()) ?? []
    return items.filter(({ at }) => Date.parse(at) < thawedMs).length > before
  })
  await until('the resolution', () => notified().some(isResolved))
})
