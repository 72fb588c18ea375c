// @module-tag gate
// @module-tag etcd

import { afterEach, beforeEach, expect, it } from 'vitest'
import { type MemberWatching, watchMembers } from '../../support/collector/memberWatching'
import { describeEachEtcd, describeNewestEtcd } from '../../support/etcd/describeEachEtcd'
import type { EtcdVersion } from '../../support/etcd/etcdBinaries'
import { type EtcdCluster, startEtcd } from '../../support/etcd/etcdServer'
import { until } from '../../support/until'

/** Tests how leader changes of a real three-member cluster are recorded. */

let cluster: EtcdCluster
let watching: MemberWatching
let watchedFromMs: number

afterEach(async () => {
  await watching?.watch.stop()
  await cluster?.stop()
})

const leaderName = () => watching.view().leader?.name ?? ''
const processOf = (name: string) => {
  const found = cluster.members.find((m) => m.name === name)
  if (found === undefined) throw new Error(`No process ${name}`)
  return found
}
const statesOf = (name: string) =>
  watching.writer.polls.map((poll) => poll.states.find((s) => s.name === name)?.state ?? 'none')

async function startWatchedCluster(version: EtcdVersion) {
  cluster = await startEtcd({ version, members: 3, failover: true })
  watchedFromMs = Date.now()
  watching = watchMembers(cluster)
  await watching.settled()
  // A shutdown is detected through an idle connection to the leader, which is only opened after the first poll.
  const polls = watching.views.length
  await until('another poll', () => watching.views.length > polls)
}

// These tests run on each etcd version, because the versions close a stopping leader's connections differently.
describeEachEtcd('a stopped leader of etcd %s', (version) => {
  beforeEach(() => startWatchedCluster(version))

  it('records a killed leader as down, with one unplanned change and its leaderless time', async () => {
    const old = leaderName()
    const termBefore = watching.view().raftTerm
    await processOf(old).kill('SIGKILL')
    await until('the change', () => watching.writer.changes.length > 0)
    await until('reads to go through again', () => watching.view().healthy === true && watching.view().leader !== null)

    expect(watching.writer.changes).toHaveLength(1)
    const change = watching.writer.changes[0]
    expect(change).toMatchObject({ fromName: old, toName: leaderName(), planned: false })
    expect(change?.leaderlessMs).toBeGreaterThan(500)
    // The leaderless time starts at a poll that saw the old leader, so it cannot exceed the time spent polling.
    expect(change?.leaderlessMs).toBeLessThanOrEqual((change?.atMs ?? 0) - watchedFromMs)
    expect(BigInt(change?.elections ?? 0)).toBe((change?.term ?? 0n) - BigInt(termBefore ?? '0'))
    await expect.poll(() => statesOf(old).at(-1)).toBe('down')
    expect(watching.member(old)).toMatchObject({ healthy: false, isLeader: false })
    expect(watching.member(old).error).toMatch(/\w+/)
    await expect.poll(() => watching.view().healthy).toBe(true)
  })

  it('records a planned change if the leader shuts down gracefully', async () => {
    const old = leaderName()
    await processOf(old).stop()
    await until('the change', () => watching.writer.changes.length > 0)
    expect(watching.writer.changes).toMatchObject([{ fromName: old, planned: true, transition: 'shutdown' }])
  })
})

describeNewestEtcd('leader changes on a real cluster of etcd %s', (version) => {
  beforeEach(() => startWatchedCluster(version))

  it('records a requested leadership transfer as one planned change', async () => {
    const old = leaderName()
    const target = watching.view().members.find((m) => m.name !== old)
    await cluster.etcdctl('move-leader', target?.id ?? '', `--endpoints=${processOf(old).endpoint}`)
    await until('the change', () => watching.writer.changes.length > 0)
    expect(watching.writer.changes).toMatchObject([
      { fromName: old, toName: target?.name, toMemberId: target?.id, planned: true, elections: 1 },
    ])
    await expect.poll(() => watching.view().leader?.sinceMs).toBeTypeOf('number')
    expect(statesOf(old)).not.toContain('down')
  })

  it('records an unplanned change if the leader is killed and restarted between two polls', async () => {
    const old = leaderName()
    await until('a scrape', () => watching.writer.samples.length > 1)
    await processOf(old).kill('SIGKILL')
    await processOf(old).start()
    await until('the change', () => watching.writer.changes.length > 0)
    expect(watching.writer.changes).toMatchObject([{ fromName: old, planned: false }])
  })

  it('records an unplanned change if the leader freezes', async () => {
    const old = leaderName()
    await processOf(old).kill('SIGSTOP')
    try {
      await until('the change', () => watching.writer.changes.length > 0)
    } finally {
      await processOf(old).kill('SIGCONT')
    }
    expect(watching.writer.changes).toMatchObject([{ fromName: old, planned: false }])
    await watching.settled()
    expect(watching.writer.changes).toHaveLength(1)
  })

  it('records a change once at startup if it happened while the collector was stopped', async () => {
    const now = watching.view()
    await watching.watch.stop()
    const lastSeenMs = Date.now()
    watching.writer.newest = {
      term: BigInt(now.raftTerm ?? 0n),
      memberId: now.leader?.memberId ?? '',
      lastSeenMs,
    }
    const old = now.leader?.name ?? ''
    await processOf(old).kill('SIGKILL')
    await processOf(old).start()
    watching = watchMembers(cluster, {}, watching.writer)
    await until('the change', () => watching.writer.changes.length > 0)
    await watching.settled()
    expect(watching.writer.changes).toMatchObject([{ fromName: old, planned: false }])
    const [change] = watching.writer.changes
    expect(change?.leaderlessMs).toBeLessThanOrEqual((change?.atMs ?? 0) - lastSeenMs)
  })
})
