// @module-tag slow

import { expect, it } from 'vitest'
import { builtInRules } from '@/lib/alerts/builtin'
import { AppError } from '@/lib/core/errors'
import { readLeaseChanges } from '@/lib/history/applications/leaseLeaders'
import { replayedCluster } from '../../support/history/replayedCluster'
import { isoOf, timeOf } from '../workloads/testObjects'

/** The writes are those of client-go: a release empties the holder, and sets the duration to one second. */

function write(second: number, holderIdentity: string, leaseDurationSeconds: number, renewedAt = second) {
  const spec = { holderIdentity, leaseDurationSeconds, leaseTransitions: 1, renewTime: isoOf(renewedAt) }
  const metadata = { namespace: 'kube-system', name: 'kube-scheduler' }
  const value = Buffer.from(JSON.stringify({ apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata, spec }))
  return { atMs: timeOf(second), key: '/registry/leases/kube-system/kube-scheduler', value }
}

it.each([
  ['after missed renewals is churn', 15, 13, 'reacquired', 1],
  ['right after a renewal is planned', 15, 2, 'switchover', 0],
  ['within the long renewal period of a long Lease is planned', 137, 26, 'switchover', 0],
])('a release %s', async (_case, duration, silentSeconds, classification, alerts) => {
  const holder = (run: number) => `vm_00000000-0000-0000-0000-00000000000${run}`
  // A stalled etcd stores the last renewal only just before the release.
  const writes = [1, 2, 3, 4].flatMap((run) => [
    write(60 * run - 40, holder(run), duration),
    write(60 * run, holder(run), duration, 60 * run - silentSeconds),
    write(60 * run, '', 1),
    write(60 * run + 1, holder(run + 1), duration),
  ])
  const rules = builtInRules.filter(({ name }) => name === 'ApplicationLeaderChurn')
  const cluster = await replayedCluster({ startMs: timeOf(0), writes, rules })
  await cluster.runUntil(timeOf(320))
  const [{ leadership }] = (await cluster.request('applications', { from: isoOf(0), to: 'now' })).items
  expect(leadership.changes.map((change) => change.classification)).toEqual(Array(4).fill(classification))
  expect(await cluster.fired()).toHaveLength(alerts)
})

it.each([
  [13, true, 'reacquired'],
  [2, true, 'switchover'],
  [2, false, 'unknown'],
])('judges a release that version 1 stored: after %i s, with the renewal kept: %s', async (silent, isKept, type) => {
  const writes = [write(60 - silent, 'vm', 15), write(60, '', 1), write(61, 'vm', 15)]
  const holders = [undefined, { from: 'vm', to: null }, { from: null, to: 'vm' }]
  const rows = writes.map(({ key, ...rest }, at) => ({
    ...{ ...rest, key: Buffer.from(key), holders: holders[at], epoch: 1, revision: BigInt(at) },
    ...{ resource: 'leases', namespace: 'kube-system', name: 'kube-scheduler', origin: 'watch' },
  }))
  const reader = {
    changes: async () => rows.slice(1).reverse(),
    async valueAt(_cluster, _epoch, _key, revision: bigint) {
      if (revision === 0n && !isKept) throw new AppError('NOT_COVERED', 'pruned')
      return rows[Number(revision)]
    },
  }
  const { leases } = await readLeaseChanges(reader, { id: 1, name: 'prod' }, { fromMs: 0, toMs: timeOf(100) })
  expect([...leases.values()]).toMatchObject([{ changes: [{ classification: type }] }])
})
