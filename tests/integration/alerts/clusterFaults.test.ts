// @module-tag etcd

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { Etcd3 } from 'etcd3'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { causesOf } from '../../../lib/incidents/elections/causesOf'
import type { ClusterRow, LeaderChangeInput, StoreReader } from '../../../lib/store'
import { type RunningAlerts, startAlerts, testRule } from '../../support/alerts/alertEngine'
import {
  type CollectorHarness,
  createCollectorHarness,
  testClusterName,
} from '../../support/collector/collectorHarness'
import type { EtcdMember } from '../../support/etcd/etcdMember'
import { type EtcdCluster, startEtcd } from '../../support/etcd/etcdServer'
import { until } from '../../support/until'

/**
 * Injects faults into a real three-member cluster. Each fault must fire only the expected alerts and be ranked as the
 * most likely cause. The tests share one cluster and run in file order.
 */

const state = (name: string, windowMs?: number) => ({ measure: { kind: 'state', state: name, windowMs } })
/** Variants of the built-in rules with pending periods and windows that are short enough for a test. */
const rules = [
  testRule('MemberDown', {
    measure: { kind: 'metric', metric: 'up', agg: 'last' },
    comparison: '==',
    thresholds: [{ severity: 'warning', value: 0 }],
  }),
  testRule('NoLeader', {
    measure: { kind: 'metric', metric: 'etcd_server_has_leader', agg: 'last' },
    comparison: '==',
    thresholds: [{ severity: 'critical', value: 0 }],
  }),
  testRule('QuorumAtRisk', {
    ...state('failures-tolerated'),
    comparison: '<',
    thresholds: [{ severity: 'warning', value: 1 }],
  }),
  testRule('Churn', state('unplanned-leader-changes', 600_000)),
  testRule('Alarm', state('alarm')),
  testRule('SlowFsync', {
    measure: { kind: 'metric', metric: 'etcd_disk_wal_fsync_duration_seconds', agg: 'p99', windowMs: 10_000 },
    thresholds: [{ severity: 'warning', value: 0.3 }],
  }),
]
const quotaBytes = 24 * 1024 * 1024

let cluster: EtcdCluster
let client: Etcd3
let harness: CollectorHarness
let reader: StoreReader
let alerts: RunningAlerts

beforeAll(async () => {
  cluster = await startEtcd({
    version: '3.4',
    members: 3,
    failover: true,
    peerLinks: true,
    // Without pre-vote, a member that starts slowly causes a real, unplanned election.
    args: ['--quota-backend-bytes', String(quotaBytes), '--pre-vote'],
  })
  client = new Etcd3({ hosts: [...cluster.endpoints] })
  harness = await createCollectorHarness(cluster)
  await harness.start({ metricsIntervalMs: 500, hashIntervalMs: 5_000 })
  reader = await harness.reader()
  alerts = await startAlerts(harness.databaseUrl, rules)
  await waitUntilHealthy()
})

afterAll(async () => {
  client?.close()
  await alerts?.stop()
  await harness?.dispose()
  await cluster?.stop()
})

async function clusterRow(): Promise<ClusterRow> {
  return await until('the cluster to be recorded', () => reader.cluster(testClusterName))
}

/** Waits until the recorded leader is the one that etcd reports, and returns its name. */
async function leaderName(): Promise<string> {
  return await until('a leader', async () => {
    const states = await reader.memberStates(await clusterRow(), Date.now() - 2_000, Date.now())
    const leading = states.filter((one) => one.state === 'leader').sort((one, other) => other.toMs - one.toMs)
    const name = leading[0]?.name
    return name !== undefined && (await isLeader(memberOf(name))) && name
  })
}

async function isLeader({ endpoint }: EtcdMember): Promise<boolean> {
  const output = await cluster.etcdctl('endpoint', 'status', '-wjson', `--endpoints=${endpoint}`).catch(() => null)
  if (output === null) return false
  const [{ Status }] = JSON.parse(output)
  return Status.leader === Status.header.member_id
}

function memberOf(name: string): EtcdMember {
  const found = cluster.members.find((member) => member.name === name)
  if (found === undefined) throw new Error(`No member ${name}`)
  return found
}

/** Waits until all three members are healthy, one is the leader, and no member alert is firing. */
async function waitUntilHealthy(): Promise<void> {
  await until('a healthy cluster without alerts about members', async () => {
    const document = (await clusterRow()).snapshot?.document as
      | { leader: unknown; healthy: boolean; members: { healthy: boolean }[] }
      | undefined
    const firing = await reader.alerts({ phases: ['firing'] }, { limit: 100, after: null })
    const aboutMembers = firing.filter(({ rule }) => ['MemberDown', 'NoLeader', 'QuorumAtRisk'].includes(rule))
    const hasHealthyLeader = document?.healthy === true && document.leader !== null
    return (
      hasHealthyLeader &&
      document.members.length === 3 &&
      document.members.every((m) => m.healthy) &&
      !aboutMembers.length
    )
  })
}

async function waitForLeaderChange(fromMs: number): Promise<LeaderChangeInput> {
  return await until('the change of leader', async () => {
    const found = await reader.leaderChanges(await clusterRow(), fromMs, Date.now())
    return found[0]
  })
}

/** Expects the given cause to rank first once the scrapes after the leader change have been stored. */
async function expectTopCause(change: LeaderChangeInput, expected: string): Promise<void> {
  let causes = await causesOf(reader, await clusterRow(), change, Date.now())
  await until(`${expected} to be ranked first, not ${causes[0]?.kind}`, async () => {
    causes = await causesOf(reader, await clusterRow(), change, Date.now())
    return causes[0]?.kind === expected
  }).catch(() => undefined)
  expect(causes.map(({ kind }) => kind)[0], JSON.stringify(causes)).toBe(expected)
}

/**
 * Waits until the Churn alert refers to the given leader change. The rule counts a change only after a few seconds,
 * when it is known whether the old leader's process exited.
 */
async function waitForChurnAlert(change: LeaderChangeInput): Promise<void> {
  const isNamed = async () => {
    const firing = await reader.alerts({ phases: ['firing'], rule: 'Churn' }, { limit: 1, after: null })
    return firing[0]?.leaderChangeTerm === change.term
  }
  await until(`churn that names term ${change.term}`, isNamed)
}

/** Returns the distinct rules that had a transition of the given kind since `fromMs`. */
async function rulesWithTransition(kind: string, fromMs: number): Promise<string[]> {
  const all = (await alerts.steps()).filter((one) => one.kind === kind && one.atMs >= fromMs)
  return [...new Set(all.map(({ alert }) => alert.rule))].sort()
}

/** Moves leadership to another member, and returns the change once it is recorded as planned. */
async function moveLeader(toName: string) {
  const fromMs = Date.now()
  const id = (await memberIdOf(toName)) ?? ''
  await cluster.etcdctl('move-leader', id, `--endpoints=${memberOf(await leaderName()).endpoint}`)
  const [{ Status }] = JSON.parse(
    await cluster.etcdctl('endpoint', 'status', '-wjson', `--endpoints=${memberOf(toName).endpoint}`),
  )
  const change = await until('the transfer to be recorded', async () => {
    const changes = await reader.leaderChanges(await clusterRow(), fromMs, Date.now())
    return changes.find(({ term }) => term >= BigInt(Status.raftTerm))
  })
  await until('the new leader to be recorded', async () => (await leaderName()) === toName)
  // If the polls were too late to see the transfer, the old leader's counter shows it at the next scrape. A restart
  // resets that counter, so the member must keep running until then.
  await until('the transfer to be planned', async () => {
    const changes = await reader.leaderChanges(await clusterRow(), fromMs, Date.now())
    return changes.some(({ term, planned }) => term === change.term && planned)
  })
  return change
}

describe('alerts on a real cluster', () => {
  it('reports no leader churn for a rolling restart that transfers leadership first', async () => {
    const moves: LeaderChangeInput[] = []
    for (const member of cluster.members) {
      const [other] = cluster.members.filter((one) => one !== member)
      if ((await leaderName()) === member.name) moves.push(await moveLeader(other.name))
      await member.stop()
      await until('the member to be recorded as down', async () => (await upOf(member.name)) === 0)
      await member.start()
      await waitUntilHealthy()
    }
    // Only the terms of the transfers are checked, because an overloaded machine can also cause a real election.
    const reportedTerms = (await alerts.steps()).map(({ alert }) => alert.leaderChangeTerm)
    expect(moves).not.toEqual([])
    for (const { term } of moves) expect(reportedTerms).not.toContain(term)
  })

  it('reports a killed leader as down with quorum at risk, and ranks a crash as the cause', async () => {
    const fromMs = Date.now()
    const name = await leaderName()
    await memberOf(name).kill('SIGKILL')
    await alerts.step('MemberDown', 'firing', fromMs, (alert) => alert.labels.member === name)
    await alerts.step('QuorumAtRisk', 'firing', fromMs)
    const change = await waitForLeaderChange(fromMs)
    expect(change).toMatchObject({ fromName: name, planned: false })
    await memberOf(name).start()
    await alerts.step('MemberDown', 'resolved', fromMs)
    await expectTopCause(change, 'crash')
    await waitForChurnAlert(change)
    await waitUntilHealthy()
  })

  it('reports a frozen leader as down, reports churn for its term, and ranks a freeze as the cause', async () => {
    const fromMs = Date.now()
    const name = await leaderName()
    await memberOf(name).kill('SIGSTOP')
    let change: LeaderChangeInput
    try {
      change = await waitForLeaderChange(fromMs)
      // Keeps the member frozen until the alert fires. If it resumed before its scrape timed out, etcdscope would
      // classify it as slow instead of frozen.
      await alerts.step('MemberDown', 'firing', fromMs, (alert) => alert.labels.member === name)
    } finally {
      memberOf(name).kill('SIGCONT')
    }
    await waitForChurnAlert(change)
    await expectTopCause(change, 'freeze')
    await waitUntilHealthy()
  })

  it('reports an isolated leader as having no leader, reports churn, and ranks a partition as the cause', async () => {
    const fromMs = Date.now()
    const name = await leaderName()
    const id = (await memberIdOf(name)) ?? ''
    cluster.links?.isolate({ index: cluster.members.findIndex((member) => member.name === name), id })
    try {
      // The other members also have no leader until the election ends. Only the isolated member stays without one.
      await alerts.step('NoLeader', 'firing', fromMs, (alert) => alert.labels.member === name)
      const change = await waitForLeaderChange(fromMs)
      await waitForChurnAlert(change)
      await expectTopCause(change, 'partition')
    } finally {
      cluster.links?.isolate(null)
    }
    await waitUntilHealthy()
    expect(await rulesWithTransition('firing', fromMs)).not.toContain('MemberDown')
  })

  it('fires an alert for the member whose fsync is slow', { tags: ['strace'] }, async () => {
    const [member] = cluster.members
    const load = new AbortController()
    const writing = writeUntil(load.signal)
    try {
      // This machine's own disk may already have fired the alert, which must resolve before it can fire again.
      await until('fsync to be fast', async () => !(await isFiring('SlowFsync')))
      const fromMs = Date.now()
      const inject = ['-e', 'trace=fdatasync', '-e', 'inject=fdatasync:delay_enter=500000']
      const strace = spawn('strace', ['-f', '-q', '-p', String(member?.pid), ...inject], { stdio: 'ignore' })
      try {
        await alerts.step('SlowFsync', 'firing', fromMs, (alert) => alert.labels.member === member?.name)
      } finally {
        strace.kill('SIGINT')
        if (strace.exitCode === null) await once(strace, 'exit')
      }
    } finally {
      load.abort()
      await writing
    }
    await waitUntilHealthy()
  })

  it('fires the NOSPACE alarm alert when the quota is exceeded', async () => {
    const fromMs = Date.now()
    const value = 'x'.repeat(1024 * 1024)
    for (let i = 0; i < 40; i++) {
      const full = await client
        .put(`fill/${i}`)
        .value(value)
        .exec()
        .then(
          () => false,
          (error: unknown) => /database space exceeded/.test(String(error)),
        )
      if (full) break
    }
    const alarm = await alerts.step('Alarm', 'firing', fromMs)
    expect(alarm.alert.labels.type).toBe('NOSPACE')
    await alerts.step('etcdDatabaseQuotaLowSpace', 'pending', fromMs)
  })
})

async function isFiring(rule: string): Promise<boolean> {
  return (await reader.alerts({ phases: ['firing'], rule }, { limit: 1, after: null })).length > 0
}

async function memberIdOf(name: string): Promise<string | undefined> {
  const document = (await clusterRow()).snapshot?.document as { members: { id: string; name: string }[] } | undefined
  return document?.members.find((member) => member.name === name)?.id
}

async function writeUntil(signal: AbortSignal): Promise<void> {
  for (let i = 0; !signal.aborted; i++) await client.put(`slow/${i}`).value('x').exec()
}

async function upOf(name: string): Promise<number | undefined> {
  const series = await reader.samples(await clusterRow(), {
    metrics: ['up'],
    afterMs: Date.now() - 5_000,
    toMs: Date.now(),
  })
  return series.find(({ labels }) => labels.member === name)?.samples.at(-1)?.value
}
