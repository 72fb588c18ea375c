// @module-tag etcd

import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { member as memberContract } from '../../../lib/contract'
import { type MemberWatching, watchMembers } from '../../support/collector/memberWatching'
import { type EtcdCluster, startEtcd } from '../../support/etcd/etcdServer'
import { freePorts } from '../../support/network/freePorts'
import { until } from '../../support/until'

/** Tests what member polling reports for a real three-member cluster. */

let cluster: EtcdCluster
let watching: MemberWatching

beforeAll(async () => {
  cluster = await startEtcd({ version: '3.4', members: 3 })
})
afterAll(async () => {
  await cluster?.stop()
})
beforeEach(async () => {
  watching = watchMembers(cluster)
  await watching.settled()
})
afterEach(async () => {
  await watching?.watch.stop()
})

const seenAfter = (name: string, ms: number) => Date.parse(watching.member(name).seenAt ?? '') > ms
const samples = () => watching.writer.samples.flatMap((s) => s.samples)
const samplesOf = (metric: string, member?: string) =>
  samples().filter((s) => s.metric === metric && (member === undefined || s.labels.member === member))

describe('members of a real cluster', () => {
  it('reports the name, version, sizes, Raft state and quota of each member', async () => {
    const fromMs = Date.now()
    await until('a new poll and the quota of all', () =>
      watching.view().members.every((m) => m.healthy && m.quotaBytes !== null && seenAfter(m.name, fromMs)),
    )
    const view = watching.view()
    expect(view.members.map((m) => m.name)).toEqual(['m1', 'm2', 'm3'])
    expect(view.version).toBe(cluster.version)
    expect(view.error).toBeNull()
    expect(view.members.filter((m) => m.isLeader).map((m) => m.name)).toEqual([view.leader?.name])
    for (const member of view.members) {
      expect(member).toMatchObject({
        healthy: true,
        error: null,
        isLearner: false,
        raftTerm: view.raftTerm?.toString(),
      })
      expect(member.latencyMs).toBeGreaterThan(0)
      expect(member.dbSizeBytes).toBeGreaterThan(0)
      expect(member.quotaBytes).toBe(2 * 1024 ** 3)
      if (cluster.version.startsWith('3.4.')) expect(member.knownBugs.length).toBeGreaterThan(0)
    }
    expect(watching.watch.headRevision()).toBeGreaterThan(0n)
  })

  it('reports equal hashes at one revision', async () => {
    await cluster.etcdctl('put', 'a', '1')
    await cluster.etcdctl('put', 'a', '2')
    await until('the hashes', () => watching.view().members.every((m) => m.hash?.agrees === true))
    for (const member of watching.view().members) memberContract.parse(member)
    const hashes = watching.view().members.map((m) => m.hash)
    expect(new Set(hashes.map((h) => h?.revision)).size).toBe(1)
    expect(new Set(hashes.map((h) => h?.value)).size).toBe(1)
  })

  it('stores counters and histograms as increases, and labels peers by name', async () => {
    await until('a first scrape of all', () =>
      cluster.members.every(({ name }) => samplesOf('etcd_mvcc_db_total_size_in_bytes', name).length > 0),
    )
    for (let i = 0; i < 20; i++) await cluster.etcdctl('put', `k${i}`, 'v')
    const total = (member: string) => samplesOf('etcd_mvcc_put_total', member).reduce((n, s) => n + s.value, 0)
    for (const member of ['m1', 'm2', 'm3']) {
      await until(`20 puts on ${member}`, () => total(member) >= 20)
      expect(total(member)).toBe(20)
    }
    const fsyncs = samplesOf('etcd_disk_wal_fsync_duration_seconds', 'm1').filter((s) => s.value > 0)
    expect(fsyncs.length).toBeGreaterThan(0)
    for (const { value, histogram, spanMs } of fsyncs) {
      expect(histogram?.counts.reduce((a, b) => a + b, 0)).toBe(value)
      expect(histogram?.bounds.at(-1)).toBe(Number.POSITIVE_INFINITY)
      expect(spanMs).toBeGreaterThan(0)
    }
    // Only one sample has to cover more than 500 ms (`spanMs`). After a slow scrape, the next sample covers less than a
    // full interval.
    await until('a span of a full interval', () =>
      samplesOf('etcd_disk_wal_fsync_duration_seconds', 'm1').some(({ spanMs }) => spanMs > 500),
    )
    const peers = samplesOf('etcd_network_peer_round_trip_time_seconds', 'm1').map((s) => s.labels.to)
    for (const peer of peers) expect(['m2', 'm3']).toContain(peer)
    await expect.poll(() => cluster.members.map(({ name }) => samplesOf('up', name).at(-1)?.value)).toEqual([1, 1, 1])
  })

  it('reports a frozen follower as unhealthy, while the cluster stays healthy', async () => {
    const name = watching.view().members.find((m) => !m.isLeader)?.name ?? ''
    const process = cluster.members.find((m) => m.name === name)
    await process?.kill('SIGSTOP')
    try {
      await until('unhealthy', () => !watching.member(name).healthy)
      expect(watching.member(name).error).toMatch(/respon/)
      await until('up is 0', () => samplesOf('up', name).some((s) => s.value === 0))
      await expect.poll(() => watching.view()).toMatchObject({ healthy: true, error: null })
      expect(watching.writer.changes).toEqual([])
    } finally {
      await process?.kill('SIGCONT')
    }
    await until('healthy again', () => watching.member(name).healthy)
  })

  it('handles the counter reset of a restarted member without negative or inflated increases', async () => {
    const name = watching.view().members.find((m) => !m.isLeader)?.name ?? ''
    const process = cluster.members.find((m) => m.name === name)
    await until('a first scrape', () => samplesOf('etcd_mvcc_db_total_size_in_bytes', name).length > 0)
    for (let i = 0; i < 30; i++) await cluster.etcdctl('put', `r${i}`, 'v')
    await until('all puts', () => samplesOf('etcd_mvcc_put_total', name).reduce((n, s) => n + s.value, 0) >= 30)
    const before = watching.writer.samples.length
    await process?.restart()
    const restartedMs = Date.now()
    await until('healthy again', () => watching.member(name).healthy && seenAfter(name, restartedMs))
    const measured = samplesOf('etcd_mvcc_put_total', name).length
    await until('measured again', () => samplesOf('etcd_mvcc_put_total', name).length >= measured + 2)
    const after = watching.writer.samples.slice(before + 1).flatMap((s) => s.samples)
    const increases = after.filter((s) => s.kind !== 'gauge' && s.labels.member === name)
    expect(increases.length).toBeGreaterThan(0)
    for (const sample of increases) expect(sample.value).toBeGreaterThanOrEqual(0)
    const index = increases.filter((s) => s.metric === 'etcd_server_proposals_committed_total')
    for (const sample of index) expect(sample.value).toBeLessThan(30)
    const puts = increases.filter((s) => s.metric === 'etcd_mvcc_put_total')
    expect(puts.reduce((n, s) => n + s.value, 0)).toBe(0)
  })

  it('detects an alarm from the Status response, which needs no Raft request', async () => {
    const small = await startEtcd({ version: '3.4', members: 1, args: ['--quota-backend-bytes', '65536'] })
    const own = watchMembers(small)
    try {
      await own.settled()
      const value = 'x'.repeat(30_000)
      await until('NOSPACE', async () => {
        await small.etcdctl('put', `f${Math.floor(performance.now())}`, value).catch(() => undefined)
        return own.view().alarms.length > 0
      })
      expect(own.view().alarms).toEqual([{ memberId: own.member('m1').id, type: 'NOSPACE' }])
    } finally {
      await own.watch.stop()
      await small.stop()
    }
  })
})

describe('unreachable endpoints', () => {
  it('reports the unreachable endpoint and polls the other members', async () => {
    const one = cluster.endpoints[0] ?? ''
    const [port] = await freePorts(1)
    const own = watchMembers(cluster, { endpoints: [`http://127.0.0.1:${port}`, one] })
    try {
      await until(
        'all members by their advertised addresses',
        () => own.watch.view()?.members.filter((m) => m.healthy).length === 3,
      )
      await expect.poll(() => own.view().error).toContain(`127.0.0.1:${port}`)
    } finally {
      await own.watch.stop()
    }
  })

  it('reports an error and stops cleanly if no endpoint is reachable', async () => {
    const [port] = await freePorts(1)
    const own = watchMembers(cluster, { endpoints: [`http://127.0.0.1:${port}`] })
    try {
      await until('a view', () => own.watch.view() !== null)
      expect(own.view()).toMatchObject({ clusterId: null, leader: null, healthy: null, revision: null })
      await expect.poll(() => own.view().error).toMatch(new RegExp(`No member responds: .*127\\.0\\.0\\.1:${port}`))
    } finally {
      await own.watch.stop()
    }
  })
})

describe('a read-only user, to whom some versions of etcd deny Status', () => {
  it('reports members, the leader and leader changes, and does not retry Status', async () => {
    const restricted = await startEtcd({ version: '3.5', members: 3, failover: true, auth: { password: 'secret' } })
    await restricted.etcdctl('role', 'add', 'reader')
    await restricted.etcdctl('role', 'grant-permission', 'reader', 'read', '', '--from-key')
    await restricted.etcdctl('user', 'add', 'watcher:watching')
    await restricted.etcdctl('user', 'grant-role', 'watcher', 'reader')
    const own = watchMembers(restricted, { auth: { user: 'watcher', password: 'watching' } })
    try {
      await own.settled()
      await until('a scrape of every member', () =>
        own.view().members.every((m) => m.version !== null && m.dbSizeBytes !== null),
      )
      const before = own.view()
      expect(before).toMatchObject({ healthy: true, error: null })
      for (const member of before.members) {
        expect(member).toMatchObject({ healthy: true, raftTerm: before.raftTerm?.toString() })
        expect(member.dbSizeBytes).toBeGreaterThan(0)
        expect(Number(member.raftIndex)).toBeGreaterThan(0)
      }
      const old = restricted.members.find((m) => m.name === before.leader?.name)
      const others = restricted.members.filter((m) => m !== old)
      await old?.kill('SIGKILL')
      await until('the change', () => own.writer.changes.length > 0)
      await until('the new leader', () => own.view().leader !== null)
      expect(own.writer.changes).toMatchObject([
        { fromName: before.leader?.name, toName: own.view().leader?.name, planned: false },
      ])
      expect(own.writer.changes[0]?.term).toBeGreaterThan(before.raftTerm ?? 0n)
      for (const { endpoint } of others) {
        const text = await (await fetch(`${endpoint}/metrics`)).text()
        const calls = (method: string) =>
          [...text.matchAll(new RegExp(`^grpc_server_handled_total.*"${method}".* (\\d+)$`, 'gm'))].map(
            (found) => found[0],
          )
        const denied = calls('Status').filter((line) => line.includes('PermissionDenied'))
        expect(denied.map((line) => Number(line.split(' ').at(-1))).reduce((a, b) => a + b, 0)).toBeLessThanOrEqual(1)
      }
      // This call comes last, because etcd counts its denial too.
      const isDenied = await restricted
        .etcdctl(`--endpoints=${others[0].endpoint}`, '--user=watcher:watching', 'endpoint', 'status')
        .then(
          () => false,
          () => true,
        )
      expect(before.alarmsKnown).toBe(!isDenied)
      if (isDenied)
        expect(before.restrictions.map(({ remedy }) => remedy)).toContainEqual(
          expect.stringMatching(/^env -u ETCDCTL_ENDPOINTS etcdctl --endpoints=http\S+ user grant-role watcher root$/),
        )
    } finally {
      await own.watch.stop()
      await restricted.stop()
    }
  })
})
