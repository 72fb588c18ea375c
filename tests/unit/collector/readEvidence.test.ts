import { expect, it, onTestFinished } from 'vitest'
import { StatusError } from '@/lib/apiserver/callFailure'
import { ReadEvidence } from '@/lib/collector/apiserver/readEvidence'
import { createCollectorStatus } from '@/lib/collector/collectorStatus'
import { HeadTimeline } from '@/lib/collector/recording/headTimeline'
import { recordingSamples } from '@/lib/collector/recordingSamples'
import { storageFailureMessage, storageFailureMetric } from '@/lib/contract'
import { AppError } from '@/lib/core/errors'
import { FakeClock } from '../../support/fakes/fakeClock'

type Server = (path: string, signal: AbortSignal) => Promise<string>

const failWith = (path: string, status: number, body = '') => Promise.reject(new StatusError(path, status, body))
/** The start of the response of kube-apiserver 1.34 without etcd. */
const failedChecks =
  '[+]ping ok\n[+]log ok\n[-]etcd failed: reason withheld\n[-]etcd-readiness failed: reason withheld\n'

const list = '{"metadata":{"resourceVersion":"10"}}'
const healthy: Server = async (path) => (path === '/readyz' ? 'ok' : list)
const withoutEtcd: Server = (path) => (path === '/readyz' ? failWith(path, 500, failedChecks) : failWith(path, 504))
const refusing: Server = () => Promise.reject(new AppError('UNREACHABLE', 'The apiserver cannot be reached.'))
const frozen: Server = (_path, signal) => new Promise((_, reject) => signal.addEventListener('abort', reject))
const renewal = { kind: 'events', catchingUp: false }
const resource = (plural: string) => ({ group: '', version: 'v1', plural })

/** `serverOf` returns the server that a client reaches. Client 0 is that of the watches. */
async function recording({ hasConnected = true } = {}) {
  const clock = new FakeClock()
  const network = { serverOf: (_client: number) => healthy, requests: 0 }
  let clients = 0
  const newClient = () => {
    const index = clients++
    const text = (path: string, _query: object, signal: AbortSignal) => {
      network.requests++
      return network
        .serverOf(index)(path, signal)
        .then((body) => body.replace('10', String(through)))
    }
    return { text }
  }
  const heads = new HeadTimeline(clock)
  let through = 10n
  const evidence = new ReadEvidence({ newClient, heads, clock, log: () => undefined })
  const status = createCollectorStatus(clock.nowMs, () => undefined, undefined, [], evidence)
  const stop = new AbortController()
  onTestFinished(() => stop.abort())
  void evidence.run(stop.signal)
  if (hasConnected) {
    evidence.headWasRead(['namespaces', 'pods', 'deployments'].map(resource))
    evidence.noteHead(10n, clock.nowMs())
    status.reached(10n, 10n)
    status.connection({ kind: 'connection', state: 'open', endpoint: 'apiserver', error: null, etcdClusterId: null })
  }
  return {
    clock,
    network,
    lastSeenMs: () => status.lastSeen().get(1)?.atMs,
    /** Lets time pass while the status is written every two seconds. Each time, the watches deliver `item`. */
    async after(seconds: number, item?: object) {
      for (let passed = 0; passed < seconds; passed += 2) {
        await clock.advance(2_000)
        if (item === renewal) {
          const value = Buffer.from(JSON.stringify({ spec: { renewTime: new Date(clock.nowMs()) } }))
          evidence.noteLease(
            { type: 'put', key: Buffer.from('scheduler'), value, modRevision: ++through },
            clock.nowMs(),
          )
        }
        const watch = () => (item ? [{ ...item, through, receivedAtMs: clock.nowMs() }] : [])
        const contact = await evidence.observe({ contact: async () => ({ watch }) }).contact(stop.signal)
        for await (const _ of contact.watch());
        status.view(10n)
      }
      return status.view(10n)
    },
  }
}

it('sends no probe while a Lease is renewed, once the clock of its holder is known', async () => {
  const { after, network, lastSeenMs, clock } = await recording()
  await after(30, renewal)
  network.requests = 0
  expect(await after(120, renewal)).toMatchObject({ state: 'live' })
  expect([network.requests, lastSeenMs()]).toEqual([0, clock.nowMs()])
})

it.each([
  ['one resource', 'deployments', 'live'],
  ['nothing', 'nothing', 'reconnecting'],
])('judges an idle cluster whose narrowed role allows %s', async (_, allowed, state) => {
  const { after, network } = await recording()
  network.serverOf = () => async (path) => (path === '/readyz' || path.endsWith(allowed) ? list : failWith(path, 403))
  expect(await after(64)).toMatchObject({ state })
  if (state === 'live') expect(network.requests).toBe(2 + 6)
})

it('keeps an idle cluster live with one read every ten seconds', async () => {
  const { after, network, lastSeenMs, clock } = await recording()
  expect(await after(64)).toMatchObject({ state: 'live', error: null })
  expect([network.requests, lastSeenMs()]).toEqual([6, clock.nowMs() - 4_000])
})

it.each([
  ['nothing', undefined],
  ['bookmarks', { kind: 'progress' }],
  ['a backlog', { kind: 'events', catchingUp: true }],
])('reports the loss of etcd while the watches deliver %s, until a read succeeds', async (_name, item) => {
  const { after, network, lastSeenMs, clock } = await recording()
  const diedMs = clock.nowMs()
  network.serverOf = () => withoutEtcd
  const failing = await after(30, item)
  expect(failing).toMatchObject({ state: 'reconnecting', error: storageFailureMessage, lagMs: null })
  expect(recordingSamples(failing)).toContainEqual(expect.objectContaining({ metric: storageFailureMetric, value: 20 }))
  expect(lastSeenMs()).toBe(diedMs)

  network.serverOf = () => refusing
  expect(await after(60)).toMatchObject({ error: storageFailureMessage, storageFailureMs: 80_000 })
  network.serverOf = () => healthy
  const recovered = await after(10)
  expect(recovered).toMatchObject({ state: 'live', error: null })
  expect(recovered).not.toHaveProperty('storageFailureMs')
})

it('reports an outage that began before the recording', async () => {
  const { after, network } = await recording({ hasConnected: false })
  network.serverOf = () => withoutEtcd
  expect(await after(12)).toMatchObject({ error: storageFailureMessage })
})

it('reports an outage behind a balancer that accepts no new connection', async () => {
  const { after, network } = await recording()
  network.serverOf = (client) => (client === 0 ? withoutEtcd : refusing)
  expect(await after(12)).toMatchObject({ error: storageFailureMessage })
})

it.each<[string, (client: number) => Server]>([
  ['a closed tunnel', () => refusing],
  ['a silent link', () => frozen],
  ['a proxy without a server', () => (path) => failWith(path, 503, 'No server is available')],
  ['flow control', () => (path) => (path === '/readyz' ? Promise.resolve('ok') : failWith(path, 429))],
  [
    'another failed check',
    () => (path) => failWith(path, 500, '[+]etcd ok\n[-]etcd-override-0 failed: reason withheld'),
  ],
  ['one failing API server of several', (client) => (client % 8 === 7 ? healthy : withoutEtcd)],
])('is not live after %s, but does not blame etcd', async (_name, serverOf) => {
  const { after, network, lastSeenMs, clock } = await recording()
  const lostMs = clock.nowMs()
  network.serverOf = serverOf
  const view = await after(120)
  expect(view).toMatchObject({ state: 'reconnecting', error: expect.stringMatching(/^No read has succeeded/) })
  expect(view).not.toHaveProperty('storageFailureMs')
  expect(lastSeenMs()).toBe(lostMs)
})

it('stays live if only the probed resource is broken', async () => {
  const { after, network } = await recording()
  network.serverOf = () => (path, signal) =>
    path.endsWith('/namespaces') ? failWith(path, 500) : healthy(path, signal)
  expect(await after(120)).toMatchObject({ state: 'live', error: null })
})

it('stays live if this process was paused during a probe', async () => {
  const { after, network, clock } = await recording()
  network.serverOf = () => frozen
  await after(10)
  network.serverOf = () => healthy
  clock.skipTime(600_000)
  expect(await after(2)).toMatchObject({ state: 'live', sinceMs: 1_000_000 })
})
