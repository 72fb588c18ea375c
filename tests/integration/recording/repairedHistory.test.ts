// @module-tag etcd

import { expect, it, onTestFinished } from 'vitest'
import { createCollectorHarness, testClusterName } from '../../support/collector/collectorHarness'
import { etcdBinary } from '../../support/etcd/etcdBinaries'
import { etcdctlEvents, etcdctlState } from '../../support/etcd/etcdOracle'
import { etcdWithClient } from '../../support/etcd/etcdWithClient'
import { transactionsOf, unpackDamaged } from '../../support/failingStore/damagedDatabase'
import { writeToEtcd } from '../../support/failingStore/writeToEtcd'
import { recordedCluster, recordedEvents, recordedState } from '../../support/history/readHistory'
import { runCli } from '../../support/product/runCli'
import { temporaryFolder } from '../../unit/store/testDatabase'

it.each([
  ['stopped', 'nothing', /were discarded so that recording could resume/],
  ['lost', 'nothing', /fetched from etcd again/],
  ['lost', 'the damage', /what they lack is a gap/],
  ['lost', 'the cursor', /what they lack is a gap/],
])('repairs the fixture "%s" from an etcd that has compacted %s', async (name, compacted, outcome) => {
  const { etcd, client } = await etcdWithClient()
  let head = 0n
  for (const writes of transactionsOf(name)) head = await writeToEtcd(client, writes)
  const written = await etcdctlEvents(etcd, (await etcdBinary('3.4')).etcdctl, 1n, head)
  const { databaseUrl, cursor, heads } = unpackDamaged(name, temporaryFolder())
  if (compacted !== 'nothing') await etcd.etcdctl('compact', String(compacted === 'the damage' ? cursor : cursor + 9n))

  const harness = await createCollectorHarness(etcd, databaseUrl)
  onTestFinished(harness.dispose)
  await harness.start()
  await harness.recorded(head)
  const reader = await harness.reader()
  const cluster = await recordedCluster(reader, testClusterName)
  expect(cluster.epochs).toHaveLength(1)
  expect(cluster.gaps.length === 0).toBe(compacted === 'nothing')
  const isRecorded = ({ revision }) =>
    revision <= head && !cluster.gaps.some((gap) => gap.fromRevision <= revision && revision <= gap.toRevision)
  expect((await recordedEvents(reader, cluster, 1)).filter(isRecorded)).toEqual(written.filter(isRecorded))
  expect(await recordedState(reader, cluster, 1, head)).toEqual(await etcdctlState(etcd, head))
  const { code, out } = await runCli(['verify', `--head=${heads.at(-1)}`], { env: { DATABASE_URL: databaseUrl } })
  expect([code, out]).toEqual([0, expect.stringMatching(outcome)])
})
