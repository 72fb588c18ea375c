// @module-tag etcd

import { afterAll, beforeAll, expect, it } from 'vitest'
import { clusterSnapshot } from '../../../lib/contract'
import type { ClusterRow, StoreReader } from '../../../lib/store'
import { type CollectorHarness, createCollectorHarness } from '../../support/collector/collectorHarness'
import { type EtcdCluster, startEtcd } from '../../support/etcd/etcdServer'
import { until } from '../../support/until'

/** Tests the member data that the complete collector writes, by reading it back from the store. */

let cluster: EtcdCluster
let harness: CollectorHarness
let reader: StoreReader

beforeAll(async () => {
  cluster = await startEtcd({ version: '3.4', members: 3, failover: true })
  harness = await createCollectorHarness(cluster)
  await harness.start()
  reader = await harness.reader()
})
afterAll(async () => {
  await harness?.dispose()
  await cluster?.stop()
})

async function clusterRow(): Promise<ClusterRow> {
  return await until('the cluster', async () => (await reader.clusters())[0] ?? null)
}

async function snapshot() {
  const parsed = clusterSnapshot.safeParse((await clusterRow()).snapshot?.document)
  return parsed.success ? parsed.data : null
}

it('stores a snapshot that matches the schema and lists the members and the leader', async () => {
  const known = await until('all members', async () => {
    const now = await snapshot()
    const complete = now?.members.length === 3 && now.members.every((m) => m.healthy) && now.leader !== null
    return complete && now.healthy === true ? now : null
  })
  expect(known).toMatchObject({ healthy: true, error: null, alarms: [] })
})

it('stores the leader change, member states, `up` samples and non-negative rates after a leader is killed', async () => {
  const fromMs = Date.now() - 60_000
  const ref = await clusterRow()
  const before = await until('a leader', async () => (await snapshot())?.leader ?? null)
  const process = cluster.members.find((m) => m.name === before.name)
  await process?.kill('SIGKILL')
  const changes = await until('the change', async () => {
    const found = await reader.leaderChanges(ref, fromMs, Date.now())
    return found.length > 0 ? found : null
  })
  expect(changes).toMatchObject([{ fromName: before.name, planned: false }])
  await process?.start()
  const states = await until('the member to be a follower again', async () => {
    const allStates = await reader.memberStates(ref, fromMs, Date.now())
    const own = allStates.filter((s) => s.name === before.name).map((s) => s.state)
    return own.includes('down') && own.at(-1) === 'follower' ? own : null
  })
  expect(states[0]).toBe('leader')
  const series = (metric: string, agg: 'min' | 'rate' | 'p99') =>
    reader.series(ref, { metric, fromMs, toMs: Date.now(), stepMs: 1_000, agg })
  // `up` may be 0 or 1 in the query steps around the kill and the restart. It must be 1 in the last step.
  const up = async () => (await series('up', 'min')).find((s) => s.labels.member === before.name)?.points ?? []
  await expect.poll(async () => (await up()).map(([, value]) => value).join('')).toMatch(/^1*0[01]*1$/)
  for (const metric of ['etcd_mvcc_put_total', 'etcd_server_proposals_committed_total']) {
    const rates = await until(`${metric} of all three`, async () => {
      const found = await series(metric, 'rate')
      return found.length === 3 ? found : null
    })
    for (const { points } of rates) {
      for (const [, value] of points) {
        expect(value).toBeGreaterThanOrEqual(0)
        expect(value).toBeLessThan(1_000)
      }
    }
  }
  await until('fsync quantiles', async () => (await series('etcd_disk_wal_fsync_duration_seconds', 'p99')).length >= 2)
})

it('records no leader change when the collector restarts', async () => {
  const ref = await clusterRow()
  const count = async () => (await reader.leaderChanges(ref, 0, Date.now())).length
  const before = await count()
  await harness.stop()
  await harness.start()
  // A leader change is recorded only once two polls agree on it, so the test waits for two polls.
  for (let poll = 0; poll < 2; poll++) {
    const fromMs = Date.now()
    await until('a poll of the new collector', async () => {
      const now = await snapshot()
      return now?.leader != null && now.members.every((m) => Date.parse(m.seenAt ?? '') > fromMs)
    })
  }
  expect(await count()).toBe(before)
})
