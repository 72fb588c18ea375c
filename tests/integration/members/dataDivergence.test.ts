// @module-tag etcd

import path from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { compareVersions } from '../../../lib/core/cluster/serverVersion'
import { type MemberWatching, watchMembers } from '../../support/collector/memberWatching'
import { corruptCheckFlags } from '../../support/etcd/corruptCheckFlags'
import { etcdBinary } from '../../support/etcd/etcdBinaries'
import { type EtcdCluster, startEtcd } from '../../support/etcd/etcdServer'
import { until } from '../../support/until'

/** The members are restored from different snapshots, so they share a Raft log but have different data. */

let cluster: EtcdCluster
let watching: MemberWatching
let isBefore36: boolean

beforeAll(async () => {
  isBefore36 = compareVersions((await etcdBinary('3.5')).version, '3.6') < 0
  const flag = (await corruptCheckFlags()).interval
  cluster = await startEtcd({ version: '3.5', members: 3, args: [flag, '2s'] })
  const saved = (name: string) => path.join(cluster.folder, name)
  const save = (name: string) => cluster.etcdctl(`--endpoints=${cluster.endpoints[0]}`, 'snapshot', 'save', saved(name))
  for (let i = 0; i < 3; i++) await cluster.etcdctl('put', `k${i}`, 'old')
  await save('monday.db')
  for (let i = 0; i < 3; i++) await cluster.etcdctl('put', `k${i}`, 'new')
  await save('tuesday.db')
  // A leader that stops cleanly would wait for a transfer to members that are stopping too.
  await Promise.all(cluster.members.map((member) => member.kill('SIGKILL')))
  await cluster.restoreSnapshot(saved('tuesday.db'), { first: saved('monday.db') })
  watching = watchMembers(cluster)
  await watching.settled()
})

afterAll(async () => {
  await watching?.watch.stop()
  await cluster?.stop()
})

it("identifies the divergent member by its revision, and reports etcd's CORRUPT alarm", async () => {
  await until('the difference', () => watching.member('m1').agrees === false)
  await expect.poll(() => watching.view().members.map((member) => member.agrees)).toEqual([false, true, true])
  expect(watching.member('m1').difference).toMatch(/^After the same raft entries it is at revision 4, and m[23] at 7$/)
  // etcd compares hashes at the leader's revision. m1 must lead, because only its revision exists on all members.
  const leading = cluster.members.find(({ name }) => name === watching.view().leader?.name)
  if (leading?.name !== 'm1') {
    await cluster.etcdctl(`--endpoints=${leading?.endpoint}`, 'move-leader', watching.member('m1').id)
  }
  // etcd 3.6 names a member that differs from the leader, whereas 3.5 raises the alarm for the whole cluster.
  const named = isBefore36 ? ['0'] : ['m2', 'm3'].map((name) => watching.member(name).id)
  await until('the alarm', () => watching.view().alarms.length > 0)
  const [{ memberId }] = watching.view().alarms
  expect(named).toContain(memberId)
  await expect.poll(() => watching.view()).toMatchObject({ alarms: [{ memberId, type: 'CORRUPT' }], healthy: true })
  const newest = (metric: string, labels: Record<string, string>) =>
    watching.writer.samples
      .flatMap(({ samples }) => samples)
      .findLast(
        (sample) => sample.metric === metric && Object.entries(labels).every(([k, v]) => sample.labels[k] === v),
      )
  await until('its sample', () => newest('etcdscope_alarm', { type: 'CORRUPT', member_id: memberId })?.value === 1)
  await expect.poll(() => newest('etcdscope_hash_agrees', { member: 'm1' })?.value).toBe(0)
})
