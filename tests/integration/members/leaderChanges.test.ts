// @module-tag etcd

import { afterEach, beforeEach, expect, it } from 'vitest'
import { type MemberWatching, watchMembers } from '../../support/collector/memberWatching'
import { describeEachEtcd } from '../../support/etcd/describeEachEtcd'
import { type EtcdCluster, startEtcd } from '../../support/etcd/etcdServer'
import { until } from '../../support/until'

/** Tests how leader changes of a real three-member cluster are recorded. */

let cluster: EtcdCluster
let watching: MemberWatching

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

describeEachEtcd('leader changes on a real cluster of etcd %s', (version) => {
  beforeEach(async () => {
    cluster = await startEtcd({ version, members: 3 })
    watching = watchMembers(cluster)
    await watching.settled()
    // The idle connection to the leader is opened after the first poll.
    const polls = watching.views.length
    await until('another poll', () => watching.views.length > polls)
  })

  it('records a killed leader as down, with one unplanned change and its leaderless time', async () => {
    const old = leaderName()
    const termBefore = watching.view().raftTerm
    await processOf(old).kill('SIGKILL')
    await until('the change', () => watching.writer.changes.length > 0, 15_000)
    await until('reads to go through again', () => watching.view().healthy === true && watching.view().leader !== null)

    expect(watching.writer.changes).toHaveLength(1)
    const change = watching.writer.changes[0]
    expect(change).toMatchObject({ fromName: old, toName: leaderName(), planned: false })
    expect(change?.leaderlessMs).toBeGreaterThan(500)
    expect(change?.leaderlessMs).toBeLessThan(5_000)
    expect(BigInt(change?.elections ?? 0)).toBe((change?.term ?? 0n) - BigInt(termBefore ?? '0'))
    expect(statesOf(old).at(-1)).toBe('down')
    expect(watching.member(old)).toMatchObject({ healthy: false, isLeader: false })
    expect(watching.member(old).error).toMatch(/\w+/)
    expect(watching.view().healthy).toBe(true)
  })

  it('records a requested leadership transfer as one planned change', async () => {
    const old = leaderName()
    const target = watching.view().members.find((m) => m.name !== old)
    await cluster.etcdctl('move-leader', target?.id ?? '', `--endpoints=${processOf(old).endpoint}`)
    await until('the change', () => watching.writer.changes.length > 0)
    expect(watching.writer.changes).toMatchObject([
      { fromName: old, toName: target?.name, toMemberId: target?.id, planned: true, elections: 1 },
    ])
    expect(watching.view().leader?.sinceMs).not.toBeNull()
    expect(statesOf(old)).not.toContain('down')
  })

  it('records an unplanned change if the leader is killed and restarted between two polls', async () => {
    const old = leaderName()
    await until('a scrape', () => watching.writer.samples.length > 1)
    await processOf(old).kill('SIGKILL')
    await processOf(old).start()
    await until('the change', () => watching.writer.changes.length > 0, 15_000)
    expect(watching.writer.changes).toMatchObject([{ fromName: old, planned: false }])
  })

  it('records a planned change if the leader shuts down gracefully', async () => {
    const old = leaderName()
    await processOf(old).stop()
    await until('the change', () => watching.writer.changes.length > 0)
    expect(watching.writer.changes).toMatchObject([{ fromName: old, planned: true, transition: 'shutdown' }])
  })

  it('records an unplanned change if the leader freezes', async () => {
    const old = leaderName()
    await processOf(old).kill('SIGSTOP')
    try {
      await until('the change', () => watching.writer.changes.length > 0, 15_000)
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
    watching.writer.newest = {
      term: BigInt(now.raftTerm ?? 0n),
      memberId: now.leader?.memberId ?? '',
      lastSeenMs: Date.now(),
    }
    const old = now.leader?.name ?? ''
    await processOf(old).kill('SIGKILL')
    await processOf(old).start()
    watching = watchMembers(cluster, {}, watching.writer)
    await until('the change', () => watching.writer.changes.length > 0, 15_000)
    await watching.settled()
    expect(watching.writer.changes).toMatchObject([{ fromName: old, planned: false }])
    expect(watching.writer.changes[0]?.leaderlessMs).toBeLessThan(30_000)
  })
})
