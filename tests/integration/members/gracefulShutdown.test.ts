// @module-tag etcd

import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { Client, credentials, Metadata } from '@grpc/grpc-js'
import { Etcd3 } from 'etcd3'
import { expect, it, onTestFinished, vi } from 'vitest'
import { wholeKeyspace } from '@/lib/etcd/reads/keyRanges'
import { openWatchStream } from '@/lib/etcd/watch/watchStream'
import { watchMembers } from '../../support/collector/memberWatching'
import { describeEachEtcd } from '../../support/etcd/describeEachEtcd'
import type { EtcdVersion } from '../../support/etcd/etcdBinaries'
import { startEtcd } from '../../support/etcd/etcdServer'
import { clusterSettings } from '../../support/etcd/etcdSettings'
import { startWatch } from '../../support/etcd/watchSession'
import { until } from '../../support/until'

async function watchedCluster(version: EtcdVersion) {
  const cluster = await startEtcd({ version, members: 3, failover: true })
  onTestFinished(() => cluster.stop())
  const members = watchMembers(cluster)
  onTestFinished(() => members.watch.stop())
  await members.settled()
  const leader = await until('a leader', () => cluster.members.find(({ name }) => name === members.view().leader?.name))
  return { cluster, members, leader }
}

describeEachEtcd('shutdown of an etcd %s member', (version) => {
  it('is not delayed by an open watch stream', async () => {
    const { cluster, leader } = await watchedCluster(version)
    const [follower] = cluster.members.filter((member) => member !== leader)
    // At shutdown, etcd waits for open streams for 5 s plus two election timeouts. With the longest election timeout
    // that etcd allows, a stream that stays open outlasts the wait for the exit below.
    await follower.stop()
    await follower.start(['--election-timeout=50000'])
    // This client has no keepalive, because a failed keepalive would also end the stream.
    const client = new Client(new URL(follower.endpoint).host, credentials.createInsecure())
    onTestFinished(() => client.close())
    const onResponse = vi.fn()
    const stream = openWatchStream(client, new Metadata(), { onResponse, onEnd: vi.fn(), explain: async () => null })
    stream.send({
      create: { ...wholeKeyspace, startRevision: 0n, progressNotify: false, fragment: false, watchId: 1n },
    })
    await expect.poll(() => onResponse).toHaveBeenCalled()
    const onExit = vi.fn()
    void follower.stop().then(onExit)
    await expect.poll(() => onExit).toHaveBeenCalled()
  })

  it('moves the watch to another member without losing a change', async () => {
    const { cluster, leader } = await watchedCluster(version)
    const others = cluster.endpoints.filter((endpoint) => endpoint !== leader.endpoint)
    const watch = startWatch({ settings: clusterSettings([leader.endpoint, ...others]) })
    onTestFinished(() => watch.stop())
    await cluster.etcdctl('put', 'before', '1')
    await watch.through(2n)
    await leader.stop()
    await cluster.etcdctl('put', 'after', '1', `--endpoints=${others.join(',')}`)
    await watch.through(3n)
    expect(watch.events.map(({ modRevision }) => modRevision)).toEqual([2n, 3n])
  })
})

it('reports a planned handover when another client delays the shutdown', { tags: ['etcd-3-5'] }, async () => {
  const { cluster, members, leader: first } = await watchedCluster('3.5')
  const [leader] = cluster.members.filter((member) => member !== first)
  // With this election timeout, the member waits 105 s for open streams, so the test decides when the delay ends.
  await leader.stop()
  await leader.start(['--election-timeout=50000'])
  await cluster.etcdctl('move-leader', members.member(leader.name).id, `--endpoints=${first.endpoint}`)
  await until('the transfer', () => members.writer.changes.at(-1)?.toName === leader.name)
  await members.settled()
  async function waitForPolls(count: number) {
    const total = members.views.length + count
    await until(`${count} more polls`, () => members.views.length >= total)
  }
  // The connection that detects a shutdown is opened after a poll has found the leader.
  await waitForPolls(2)
  const earlier = members.writer.changes.length
  const logStart = (await readFile(leader.logFile, 'utf8')).length
  const log = async () => (await readFile(leader.logFile, 'utf8')).slice(logStart)

  const client = new Etcd3({ hosts: leader.endpoint })
  onTestFinished(() => client.close())
  const call = await client.watchClient.watch()
  call.on('error', () => undefined)
  call.write({ create_request: { key: Buffer.from('held') } })
  await once(call, 'data')
  const stopped = leader.stop()
  await expect.poll(log).toContain('received signal; shutting down')
  // Even at the fastest rate, these polls last longer than an election would.
  await waitForPolls(20)
  expect(await log()).not.toContain('leadership transfer starting')
  expect(members.writer.changes).toHaveLength(earlier)

  call.cancel()
  await stopped
  expect(await log()).toContain('leadership transfer starting')
  const change = await until('the leader change', () => members.writer.changes[earlier])
  expect(change).toMatchObject({ fromName: leader.name, planned: true, transition: 'shutdown' })
})
