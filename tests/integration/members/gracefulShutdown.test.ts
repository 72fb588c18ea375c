// @module-tag etcd

import { readFile } from 'node:fs/promises'
import { Etcd3 } from 'etcd3'
import { expect, it, onTestFinished } from 'vitest'
import { watchMembers } from '../../support/collector/memberWatching'
import { describeEachEtcd } from '../../support/etcd/describeEachEtcd'
import type { EtcdVersion } from '../../support/etcd/etcdBinaries'
import { startEtcd } from '../../support/etcd/etcdServer'
import { clusterSettings } from '../../support/etcd/etcdSettings'
import { startWatch } from '../../support/etcd/watchSession'
import { until } from '../../support/until'

/** How long etcd waits for open streams at shutdown, with the default election timeout. */
const drainMs = 7_000

async function watchedCluster(version: EtcdVersion) {
  const cluster = await startEtcd({ version, members: 3 })
  onTestFinished(() => cluster.stop())
  const members = watchMembers(cluster)
  onTestFinished(() => members.watch.stop())
  await members.settled()
  const leader = await until('a leader', () => cluster.members.find(({ name }) => name === members.view().leader?.name))
  /** Stops the leader, and returns the time from the signal to the leadership transfer in etcd's log. */
  async function stopLeader(): Promise<number> {
    const fromMs = Date.now()
    await leader.stop()
    const handover = /"ts":"([^"]+)".*leadership transfer starting/.exec(await readFile(leader.logFile, 'utf8'))
    return Date.parse(handover?.[1] ?? '') - fromMs
  }
  return { cluster, members, leader, stopLeader }
}

describeEachEtcd('shutdown of an etcd %s member', (version) => {
  it('is not delayed by the watch, which continues on another member', async () => {
    const { cluster, leader, stopLeader } = await watchedCluster(version)
    const others = cluster.endpoints.filter((endpoint) => endpoint !== leader.endpoint)
    const watch = startWatch({ settings: clusterSettings([leader.endpoint, ...others]) })
    onTestFinished(() => watch.stop())
    await cluster.etcdctl('put', 'before', '1')
    await watch.through(2n)
    // An open stream would delay the handover by `drainMs`. etcd does not log that wait, so the test measures it.
    expect(await stopLeader()).toBeLessThan(drainMs)
    await cluster.etcdctl('put', 'after', '1', `--endpoints=${others.join(',')}`)
    await watch.through(3n)
    expect(watch.events.map(({ modRevision }) => modRevision)).toEqual([2n, 3n])
  })
})

it('reports a planned handover when another client delays the shutdown', { tags: ['etcd-3-5'] }, async () => {
  const { members, leader, stopLeader } = await watchedCluster('3.5')
  const client = new Etcd3({ hosts: leader.endpoint })
  onTestFinished(() => client.close())
  const watcher = await client.watch().key('held').create()
  watcher.on('error', () => undefined)
  expect(await stopLeader()).toBeGreaterThan(drainMs / 2)
  const change = await until('the leader change', () => members.writer.changes[0])
  expect(change).toMatchObject({ fromName: leader.name, planned: true, transition: 'shutdown' })
})
