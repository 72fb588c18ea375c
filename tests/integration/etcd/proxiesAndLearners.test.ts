// @module-tag etcd

import { afterEach, describe, expect, it } from 'vitest'
import { etcdTransport } from '@/lib/collector/members/etcdTransport'
import { systemClock } from '@/lib/core/clock'
import { connectMember, scrapeMetrics } from '@/lib/etcd'
import { createLiveEtcd } from '@/lib/runtime/liveEtcd'
import { describeNewestEtcd } from '../../support/etcd/describeEachEtcd'
import { type EtcdVersion, etcdBinary } from '../../support/etcd/etcdBinaries'
import { EtcdMember } from '../../support/etcd/etcdMember'
import { etcdctlEvents, headRevision } from '../../support/etcd/etcdOracle'
import { type EtcdCluster, type StartEtcdOptions, startEtcd } from '../../support/etcd/etcdServer'
import { clientTls, clusterSettings } from '../../support/etcd/etcdSettings'
import { startGrpcProxy } from '../../support/etcd/grpcProxy'
import { writeSeededLoad } from '../../support/etcd/seededLoad'
import { asWitnessed, firstDifference, startWatch, type WatchSession } from '../../support/etcd/watchSession'
import { freePorts } from '../../support/network/freePorts'
import { startTcpProxy } from '../../support/network/tcpProxy'
import { until } from '../../support/until'

/** Tests that proxies, load balancers and learner endpoints do not affect the recorded history. */

const cleanups: (() => Promise<void>)[] = []
afterEach(async () => {
  for (const stop of cleanups.splice(0).reverse()) await stop()
})

async function start(options: StartEtcdOptions): Promise<EtcdCluster> {
  const cluster = await startEtcd(options)
  cleanups.push(() => cluster.stop())
  return cluster
}

function watch(options: Parameters<typeof startWatch>[0]): WatchSession {
  const session = startWatch(options)
  cleanups.push(() => session.stop())
  return session
}

async function expectComplete(session: WatchSession, cluster: EtcdCluster, version: EtcdVersion, after = 0n) {
  const head = await headRevision(cluster)
  await session.through(head)
  const witnessed = await etcdctlEvents(cluster, (await etcdBinary(version)).etcdctl, after + 1n, head)
  const received = asWitnessed(session.events).filter((event) => event.revision <= head)
  expect(firstDifference(received, witnessed)).toBeNull()
}

const connectionErrors = (session: WatchSession) =>
  session.items.flatMap((item) => (item.kind === 'connection' && item.state === 'lost' ? [item.error?.message] : []))

describeNewestEtcd('through etcd grpc-proxy %s', (version) => {
  it('reads response headers from a member instead of the proxy cache, and fails once etcd is stopped', async () => {
    const cluster = await start({ version, args: ['--unsafe-no-fsync'] })
    const { endpoint, stop } = await startGrpcProxy((await etcdBinary(version)).etcd, cluster)
    cleanups.push(stop)
    const source = etcdTransport(clusterSettings([endpoint]), systemClock).connect(endpoint)
    cleanups.push(async () => source.close())
    for (let n = 0; n < 3; n++) {
      await cluster.etcdctl('put', 'key', `${n}`)
      expect((await source.header(120_000)).revision).toBe(await headRevision(cluster))
    }
    await cluster.stop()
    await expect(source.header(2_000)).rejects.toThrow()
  })

  it('delivers every event during backfill, live and across reconnects, and reports compaction', async () => {
    const cluster = await start({ version, args: ['--unsafe-no-fsync'] })
    const { endpoint, stop } = await startGrpcProxy((await etcdBinary(version)).etcd, cluster)
    cleanups.push(stop)
    const tcpProxy = await startTcpProxy(Number(new URL(endpoint).port))
    cleanups.push(() => tcpProxy.stop())
    await writeSeededLoad(cluster.endpoints, { seed: 51, operations: 3_000, leases: false })
    const settings = clusterSettings([tcpProxy.endpoint])
    const first = watch({ settings })
    await first.through(await headRevision(cluster))
    for (let cut = 0; cut < 3; cut++) {
      tcpProxy.cut()
      await writeSeededLoad(cluster.endpoints, { seed: 60 + cut, operations: 150, leases: false })
    }
    await expectComplete(first, cluster, version)
    const head = await headRevision(cluster)
    await cluster.etcdctl('compact', String(head))
    // A busy proxy can fail to report that etcd canceled a watch, even twice in a row. With the short idle timeout, the
    // watch detects the silence quickly.
    const late = watch({ settings, limits: { idleMs: 2_000 } })
    expect(await late.end()).toBeNull()
    expect([late.events, late.items.at(-1)]).toEqual([[], { kind: 'compacted', compactRevision: head }])
  })
})

describe('a load balancer in front of several members', () => {
  it('continues without reporting a restore when each connection reaches a different member', async () => {
    const cluster = await start({ version: '3.5', members: 3 })
    const balancer = await startTcpProxy(cluster.endpoints.map((url) => Number(new URL(url).port)))
    cleanups.push(() => balancer.stop())
    const session = watch({ settings: clusterSettings([balancer.endpoint]) })
    for (let cut = 0; cut < 8; cut++) {
      const opened = () => session.items.filter((item) => item.kind === 'connection' && item.state === 'open').length
      await until('the watch to be open again', () => opened() > cut)
      await writeSeededLoad(cluster.endpoints, { seed: 70 + cut, operations: 60, leases: false })
      balancer.cut()
    }
    await expectComplete(session, cluster, '3.5')
    expect(session.items.some((item) => item.kind === 'restored')).toBe(false)
  })
})

describe('endpoints that serve only some requests', () => {
  it('skips a learner with one error, and uses another member for the watch, leases and users', async () => {
    const cluster = await start({ version: '3.5' })
    const learner = await startLearner(cluster)
    const session = watch({ settings: clusterSettings([learner, ...cluster.endpoints]) })
    await cluster.etcdctl('put', 'a', '1')
    await expectComplete(session, cluster, '3.5')
    expect(connectionErrors(session)).toEqual([expect.stringMatching(/is a learner and cannot serve a watch/)])

    await cluster.etcdctl('lease', 'grant', '300')
    await cluster.etcdctl('role', 'add', 'reader')
    const settings = { ...clusterSettings([learner, ...cluster.endpoints]), name: 'prod' }
    const etcd = createLiveEtcd(() => [settings], systemClock)
    expect(await etcd.leases('prod')).toMatchObject({ problem: null, total: 1 })
    expect(await etcd.users('prod')).toMatchObject({ problem: null, roles: [{ name: 'reader' }] })
  })

  it.each([undefined, 'server'] as const)(
    'names the setting to change when --listen-client-http-urls moves the metrics (TLS: %s)',
    async (tls) => {
      const [port] = await freePorts(1)
      const httpUrl = `http://127.0.0.1:${port}`
      const cluster = await start({ version: '3.5', httpUrl, ...(tls ? { tls } : {}) })
      const given = tls ? clientTls(cluster) : null
      await expect(scrapeMetrics(cluster.endpoints[0] ?? '', given)).rejects.toThrow(
        /serves only gRPC\. Set metricsUrls of a configuration file to the URL in etcd's --listen-client-http-urls /,
      )
      expect((await scrapeMetrics(httpUrl, given)).length).toBeGreaterThan(50)
      await expect(scrapeMetrics(httpUrl.replace('http:', 'https:'), given)).rejects.toThrow(
        /does not use TLS\. Use http:\/\/ in metricsUrls of a configuration file\.$/,
      )
    },
  )
})

/** Adds a learner, and returns its client URL once it serves Status. */
async function startLearner(cluster: EtcdCluster): Promise<string> {
  const [clientPort, peerPort] = await freePorts(2)
  const peerUrl = `http://127.0.0.1:${peerPort}`
  await cluster.etcdctl('member', 'add', 'learner', '--learner', `--peer-urls=${peerUrl}`)
  const voters = cluster.members.map((member) => `${member.name}=${member.peerUrlForOthers}`)
  const member = new EtcdMember({
    name: 'learner',
    endpoint: `http://127.0.0.1:${clientPort}`,
    peerUrl,
    peerUrlForOthers: peerUrl,
    binary: (await etcdBinary('3.5')).etcd,
    folder: cluster.folder,
    args: ['--initial-cluster-state', 'existing', '--initial-cluster', [...voters, `learner=${peerUrl}`].join(',')],
    certificates: null,
  })
  member.spawn()
  cleanups.push(() => member.kill('SIGKILL'))
  const connection = connectMember(member.endpoint, clusterSettings([member.endpoint]))
  cleanups.push(async () => connection.close())
  await until('the learner to respond', () =>
    connection.status().then(
      ({ isLearner }) => isLearner,
      () => false,
    ),
  )
  return member.endpoint
}
