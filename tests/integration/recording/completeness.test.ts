// @module-tag gate
// @module-tag etcd

import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { StoreReader } from '../../../lib/store'
import {
  type CollectorHarness,
  createCollectorHarness,
  testClusterName,
} from '../../support/collector/collectorHarness'
import { describeNewestEtcd } from '../../support/etcd/describeEachEtcd'
import { etcdBinary } from '../../support/etcd/etcdBinaries'
import { etcdctlEvents, etcdctlState, headRevision } from '../../support/etcd/etcdOracle'
import { type EtcdCluster, startEtcd } from '../../support/etcd/etcdServer'
import { writeSeededLoad } from '../../support/etcd/seededLoad'
import { recordedCluster, recordedEvents, recordedState } from '../../support/history/readHistory'
import { shortOrLong } from '../../support/longRun'
import { until } from '../../support/until'

/** Every event that etcdctl receives must be stored exactly once, in order and in complete revisions. */

describeNewestEtcd('the history of etcd %s', (version) => {
  describe.each(shortOrLong<(1 | 3)[]>([3], [1, 3]))('with %i member(s)', (members) => {
    const seed = 20_261_122 + members
    let etcd: EtcdCluster
    let harness: CollectorHarness
    let reader: StoreReader
    let head: bigint

    beforeAll(async () => {
      // etcd extends a lease to one and a half election timeouts, and the leases of the load must expire soon.
      etcd = await startEtcd({ version, members, failover: true })
      harness = await createCollectorHarness(etcd)
      // These writes precede the first start, so they must be backfilled.
      await writeSeededLoad(etcd.endpoints, { seed, operations: 1_500 })
      await harness.start()
      // These writes happen during the backfill and the live watch.
      await writeSeededLoad(etcd.endpoints, { seed: seed + 1, operations: 1_500 })
      await harness.stop()
      // These writes happen while the collector is stopped, so they must be caught up.
      await writeSeededLoad(etcd.endpoints, { seed: seed + 2, operations: 500 })
      await until('the leases to expire', async () => (await etcd.etcdctl('lease', 'list')).startsWith('found 0 '))
      await etcd.etcdctl('put', 'last', 'one')
      await harness.start()
      head = await headRevision(etcd)
      await harness.recorded(head)
      await harness.stop()
      reader = await harness.reader()
    })

    afterAll(async () => {
      await harness?.dispose()
      await etcd?.stop()
    })

    it(`contains every event exactly once and in order (seed ${seed})`, async () => {
      const { etcdctl } = await etcdBinary(version)
      const cluster = await recordedCluster(reader, testClusterName)
      const witness = await etcdctlEvents(etcd, etcdctl, 1n, head)
      const recorded = (await recordedEvents(reader, cluster, 1)).filter((e) => e.revision <= head)
      expect(witness.length).toBeGreaterThan(3_000)
      expect(recorded).toEqual(witness)
      expect(cluster.gaps).toEqual([])
    })

    it('returns the same state as etcd at any revision', async () => {
      const cluster = await recordedCluster(reader, testClusterName)
      for (const revision of [2n, head / 3n, head / 2n, head - 1n, head]) {
        expect(await recordedState(reader, cluster, 1, revision)).toEqual(await etcdctlState(etcd, revision))
      }
    })

    it('has an intact hash chain', async () => {
      const cluster = await recordedCluster(reader, testClusterName)
      expect((await reader.verify(cluster)).firstBad).toBeNull()
    })
  })
})
