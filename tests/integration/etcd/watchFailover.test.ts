// @module-tag etcd

import path from 'node:path'
import { afterEach, describe, expect, it } from 'vitest'
import { connectMember, linearizableRead } from '../../../lib/etcd'
import { describeNewestEtcd } from '../../support/etcd/describeEachEtcd'
import { etcdBinary } from '../../support/etcd/etcdBinaries'
import { etcdctlEvents, headRevision } from '../../support/etcd/etcdOracle'
import { type EtcdCluster, startEtcd } from '../../support/etcd/etcdServer'
import { clusterSettings } from '../../support/etcd/etcdSettings'
import { writeSeededLoad } from '../../support/etcd/seededLoad'
import { asWitnessed, firstDifference, startWatch, type WatchSession } from '../../support/etcd/watchSession'
import { startTcpProxy } from '../../support/network/tcpProxy'
import { until } from '../../support/until'

let cluster: EtcdCluster | null = null
let watch: WatchSession | null = null
const cleanups: (() => Promise<void>)[] = []
afterEach(async () => {
  await watch?.stop()
  for (const stop of cleanups.splice(0)) await stop()
  await cluster?.stop()
  watch = null
  cluster = null
})

const isOpen = (w: WatchSession) => w.items.some((item) => item.kind === 'connection' && item.state === 'open')
const putOne = (c: EtcdCluster, n: number) => c.etcdctl('put', 'failover/key', String(n))

describe('member failure', () => {
  describeNewestEtcd('etcd %s', (version) => {
    it('continues the watch on another member when the watched leader is killed', async () => {
      cluster = await startEtcd({ version, members: 3, failover: true })
      const { members } = cluster
      // The watch prefers the first endpoint, so the leader is listed first.
      const leader = await leaderOf(cluster)
      const endpoints = [leader.endpoint, ...members.filter((m) => m !== leader).map((m) => m.endpoint)]
      watch = startWatch({ settings: clusterSettings(endpoints) })
      await until('the watch to be open', () => watch && isOpen(watch))
      await writeSeededLoad(cluster.endpoints, { seed: 31, operations: 200, leases: false })
      await leader.kill('SIGKILL')
      const survivors = members.filter((m) => m !== leader).map((m) => m.endpoint)
      await until('a new leader', () => putThrough(cluster, survivors))
      await writeSeededLoad(survivors, { seed: 32, operations: 200, leases: false })
      await leader.start()
      const head = await headRevision(cluster)
      await watch.through(head)
      const witnessed = await etcdctlEvents(cluster, (await etcdBinary(version)).etcdctl, 1n, head)
      const received = asWitnessed(watch.events).filter((event) => event.revision <= head)
      expect(firstDifference(received, witnessed)).toBeNull()
    })
  })

  it('skips a member that has lost quorum, although the member still responds to Status', async () => {
    cluster = await startEtcd({ version: '3.5' })
    const noQuorumCluster = await startEtcd({ version: '3.5', members: 3, failover: true })
    cleanups.push(() => noQuorumCluster.stop())
    const [stranded, ...peers] = noQuorumCluster.members
    // With two of three members down, the third responds to Status but has no leader.
    for (const peer of peers) await peer.kill('SIGKILL')
    const connection = connectMember(stranded?.endpoint ?? '', clusterSettings(noQuorumCluster.endpoints))
    cleanups.push(async () => connection.close())
    await until('the member to lose its leader', async () => !(await hasLeader(stranded?.endpoint ?? '')))
    await expect(connection.status()).resolves.toMatchObject({ version: noQuorumCluster.version })
    await putOne(cluster, 1)
    watch = startWatch({ settings: clusterSettings([stranded?.endpoint ?? '', ...cluster.endpoints]) })
    await watch.through(await headRevision(cluster))
    const lost = watch.items.find((item) => item.kind === 'connection' && item.state === 'lost')
    expect(lost).toMatchObject({ endpoint: stranded?.endpoint, error: { code: 'UNREACHABLE' } })
  })
})

describe('a restored or replaced cluster', () => {
  describeNewestEtcd('etcd %s', (version) => {
    it('ends the watch with a `restored` item after a restore from an older snapshot', async () => {
      cluster = await startEtcd({ version })
      await putOne(cluster, 1)
      const file = path.join(cluster.folder, 'snapshot')
      await cluster.etcdctl('snapshot', 'save', file)
      for (let i = 0; i < 5; i++) await putOne(cluster, i)
      const head = await headRevision(cluster)
      watch = startWatch({ settings: clusterSettings(cluster.endpoints) })
      await watch.through(head)
      await cluster.restoreSnapshot(file)
      expect(await watch.end()).toBeNull()
      expect(watch.items.at(-1)).toMatchObject({
        kind: 'restored',
        epochKind: 'restored',
        fellTo: head - 5n,
        headRevision: head - 5n,
        reason: expect.stringMatching(/etcd is at revision \d+, but \d+ was already recorded/),
      })
    })
  })

  it('checks continuity before it watches, which detects a restore even if the head has advanced', async () => {
    cluster = await startEtcd({ version: '3.5' })
    await putOne(cluster, 1)
    const checkedRevisions: bigint[] = []
    watch = startWatch({
      settings: clusterSettings(cluster.endpoints),
      continues: async (connection, header) => {
        expect((await linearizableRead(connection)).clusterId).toBe(header.clusterId)
        checkedRevisions.push(header.revision)
        return 'revision 2 holds something else'
      },
    })
    expect(await watch.end()).toBeNull()
    // The check runs once on connect and three more times to confirm the restore.
    expect([watch.events, checkedRevisions]).toEqual([[], [2n, 2n, 2n, 2n]])
    expect(watch.items.at(-1)).toMatchObject({
      kind: 'restored',
      reason: 'restored from a backup: revision 2 holds something else',
    })
  })

  it('reports no restore if the only member that appears restored goes down before the check is repeated', async () => {
    cluster = await startEtcd({ version: '3.5' })
    const [member] = cluster.members
    const session = startWatch({
      settings: clusterSettings(cluster.endpoints),
      continues: async () => {
        await member.kill('SIGKILL')
        return 'revision 2 holds something else'
      },
    })
    watch = session
    const outcome = await until('the outcome of the check', () =>
      session.items.find((item) => item.kind === 'restored' || (item.kind === 'connection' && item.state === 'lost')),
    )
    expect(outcome).toMatchObject({ kind: 'connection', error: { code: 'UNREACHABLE' } })
  })

  it('treats a different cluster ID as a different cluster, regardless of its revision', async () => {
    cluster = await startEtcd({ version: '3.5' })
    await putOne(cluster, 1)
    watch = startWatch({ settings: clusterSettings(cluster.endpoints), clusterId: 'abc123' })
    expect(await watch.end()).toBeNull()
    expect(watch.events).toEqual([])
    expect(watch.items.at(-1)).toMatchObject({ kind: 'restored', reason: expect.stringMatching(/from abc123 to/) })
  })
})

describe('an endpoint that conflicts with the recorded history', () => {
  it('is skipped if another endpoint continues the history', async () => {
    cluster = await startEtcd({ version: '3.5' })
    const other = await startEtcd({ version: '3.5' })
    cleanups.push(() => other.stop())
    await putOne(cluster, 1)
    const connection = connectMember(cluster.endpoints[0] ?? '', clusterSettings(cluster.endpoints))
    const { clusterId, revision } = await linearizableRead(connection)
    connection.close()
    watch = startWatch({ settings: clusterSettings([...other.endpoints, ...cluster.endpoints]), clusterId })
    await watch.through(revision)
    expect(watch.items.filter((item) => item.kind === 'restored')).toEqual([])
    expect(watch.items.find((item) => item.kind === 'connection' && item.state === 'lost')).toMatchObject({
      endpoint: other.endpoints[0],
      error: {
        message: expect.stringMatching(
          / was skipped because its data conflicts with the recorded history and the other members: /,
        ),
      },
    })
  })
})

describe('a slow consumer', () => {
  it('applies backpressure, so that buffers stay bounded and no event is lost', async () => {
    cluster = await startEtcd({ version: '3.5', args: ['--unsafe-no-fsync'] })
    const value = 'x'.repeat(100_000)
    const keys = 1_200
    const writer = await import('etcd3').then(({ Etcd3 }) => new Etcd3({ hosts: [...(cluster?.endpoints ?? [])] }))
    for (let i = 0; i < keys; i += 20) {
      await Promise.all(
        Array.from({ length: 20 }, (_, n) =>
          writer
            .put(`slow/${i + n}`)
            .value(value)
            .exec(),
        ),
      )
    }
    writer.close()
    const head = await headRevision(cluster)
    const proxy = await startTcpProxy(Number(new URL(cluster.endpoints[0] ?? '').port))
    cleanups.push(() => proxy.stop())
    let release: () => void = () => undefined
    const released = new Promise<void>((resolve) => {
      release = resolve
    })
    watch = startWatch({
      settings: clusterSettings([proxy.endpoint]),
      limits: { queueBytes: 2_000_000, reorderBytes: 4_000_000 },
      consume: (item) => (item.kind === 'events' ? released : Promise.resolve()),
    })
    await until('the first events', () => (watch?.events.length ?? 0) > 0)
    let settledAt = { bytes: proxy.bytesDown, sinceMs: Date.now() }
    await until('the member to stop sending', () => {
      if (proxy.bytesDown !== settledAt.bytes) settledAt = { bytes: proxy.bytesDown, sinceMs: Date.now() }
      return Date.now() - settledAt.sinceMs > 1_500
    })
    // The member has 120 MB to send, but must stop once the buffers are full. The limit leaves room for the watch's
    // queue, the one 2 MiB message that gRPC buffers, and two 8 MiB flow control windows.
    expect(proxy.bytesDown).toBeLessThan(32_000_000)
    release()
    await watch.through(head)
    expect(watch.events).toHaveLength(keys)
    expect(watch.events.map((event) => event.modRevision)).toEqual(
      Array.from({ length: keys }, (_, i) => BigInt(i + 2)),
    )
  })
})

async function hasLeader(endpoint: string): Promise<boolean> {
  const metrics = await (await fetch(`${endpoint}/metrics`)).text()
  return /^etcd_server_has_leader 1$/m.test(metrics)
}

async function leaderOf(c: EtcdCluster) {
  for (const member of c.members) {
    const connection = connectMember(member.endpoint, clusterSettings(c.endpoints))
    try {
      const status = await connection.status()
      if (status.leaderId === status.header.memberId) return member
    } finally {
      connection.close()
    }
  }
  throw new Error('no member leads')
}

async function putThrough(c: EtcdCluster | null, endpoints: readonly string[]): Promise<boolean> {
  const output = await c?.etcdctl(`--endpoints=${endpoints.join(',')}`, 'put', 'failover/key', 'x').catch(() => null)
  return typeof output === 'string'
}
