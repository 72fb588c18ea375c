// @module-tag etcd

import { setTimeout as sleep } from 'node:timers/promises'
import { expect, it, onTestFinished } from 'vitest'
import { describeEachEtcd } from '../../support/etcd/describeEachEtcd'
import { type EtcdCluster, startEtcd } from '../../support/etcd/etcdServer'
import { SetupError } from '../../support/setup'
import { until } from '../../support/until'

/** Returns the term and the leader as etcdctl shows them. */
async function raftOf(etcd: EtcdCluster) {
  const rows = (await etcd.etcdctl('endpoint', 'status', '-w', 'json')).replace(/(_id|leader)":(\d+)/g, '$1":"$2"')
  const statuses = JSON.parse(rows).map(({ Status }) => Status)
  const leads = ({ leader, header }) => leader === header.member_id
  return {
    term: Math.max(...statuses.map(({ raftTerm }) => raftTerm)),
    leader: etcd.members[statuses.findIndex(leads)],
  }
}

describeEachEtcd('a test cluster of etcd %s', (version) => {
  it('keeps its leader through a stall of three seconds, and accepts a transfer', async () => {
    const etcd = await startEtcd({ version, members: 3 })
    onTestFinished(() => etcd.stop())
    const { term, leader } = await raftOf(etcd)
    // The signals bypass `kill`, like a shortage of CPU that the test did not ask for.
    process.kill(leader.pid, 'SIGSTOP')
    await sleep(3_000)
    process.kill(leader.pid, 'SIGCONT')
    expect(await raftOf(etcd)).toMatchObject({ term, leader })

    const follower = etcd.members.find((one) => one !== leader)
    await etcd.makeLeader(follower)
    expect(await raftOf(etcd)).toEqual({ term: term + 1, leader: follower })
    await expect(etcd.stop()).resolves.toBeUndefined()
  })

  it('reports an election that the test did not ask for as a failed setup', async () => {
    const etcd = await startEtcd({ version, members: 3, args: ['--election-timeout=1000'] })
    onTestFinished(() => etcd.stop())
    const { leader } = await raftOf(etcd)
    const others = etcd.endpoints.filter((one) => one !== leader.endpoint)
    process.kill(leader.pid, 'SIGSTOP')
    await until('a write under a new leader', () =>
      etcd.etcdctl(`--endpoints=${others}`, '--command-timeout=1s', 'put', 'key', 'value').catch(() => null),
    )
    const error = await etcd.stop().catch((error) => error)
    expect(error).toBeInstanceOf(SetupError)
    expect(error.message).toMatch(/^etcd held an election that the test did not ask for, in term \d/)
  })
})
