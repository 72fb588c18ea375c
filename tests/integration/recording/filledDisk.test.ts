// @module-tag etcd
// @module-tag mount

import { setTimeout as sleep } from 'node:timers/promises'
import { expect, it, onTestFinished } from 'vitest'
import { reserveDiskSpace } from '@/lib/store/sql/engine/openDatabase'
import { createCollectorHarness, testClusterName } from '../../support/collector/collectorHarness'
import { etcdBinary } from '../../support/etcd/etcdBinaries'
import { etcdctlEvents } from '../../support/etcd/etcdOracle'
import { etcdWithClient } from '../../support/etcd/etcdWithClient'
import { scriptedTransactions } from '../../support/failingStore/scriptedCluster'
import { writeToEtcd } from '../../support/failingStore/writeToEtcd'
import { recordedCluster, recordedEvents } from '../../support/history/readHistory'
import { report, shortOrLong } from '../../support/longRun'
import { smallDisk } from '../../support/smallDisk'
import { until } from '../../support/until'

const fillings = shortOrLong(2, 20)

it.each([80, 300])(
  'records every change at %i writes a second, although the disk fills',
  { timeout: 1_800_000 },
  async (rate) => {
    const disk = smallDisk(96)
    const { etcd, client } = await etcdWithClient()
    const harness = await createCollectorHarness(etcd, disk.databaseUrl)
    onTestFinished(harness.dispose)
    const start = () => harness.start({ commitIntervalMs: 500 })
    const script = scriptedTransactions(200_000, 60).values()
    let [head, isWriting] = [1n, true]
    const load = (async () => {
      for (let dueMs = performance.now(); isWriting; dueMs += 1_000 / rate) {
        head = await writeToEtcd(client, script.next().value)
        const waitMs = dueMs - performance.now()
        if (waitMs > 0) await sleep(waitMs)
      }
    })()
    onTestFinished(async () => {
      isWriting = false
      await load
    })
    await start()
    await reserveDiskSpace(disk.databaseUrl)
    const reader = await harness.reader()

    for (let filling = 0; filling < fillings; filling++) {
      await harness.recorded(head + BigInt(rate))
      // A new writer has cold caches.
      if (filling % 2 === 1) await harness.stop().then(start)
      disk.fill()
      const logged = harness.log.length
      await until('a failed write', () => harness.log.slice(logged).some((line) => line.includes('is full')))
      // The collector tries again after five seconds, and its failed transaction has cleared the caches.
      const failedAt = head
      await until('more writes', () => head > failedAt + BigInt(6 * rate))
      disk.free()
      await reserveDiskSpace(disk.databaseUrl)
    }
    isWriting = false
    await load
    await harness.recorded(head)

    const cluster = await recordedCluster(reader, testClusterName)
    const expected = await etcdctlEvents(etcd, (await etcdBinary('3.4')).etcdctl, 1n, head)
    const recorded = (await recordedEvents(reader, cluster, 1)).filter(({ revision }) => revision <= head)
    report(`${rate} writes a second: ${recorded.length} of ${expected.length} changes after ${fillings} fillings`)
    expect(recorded.length).toBe(expected.length)
    expect(recorded).toEqual(expected)
    expect([cluster.epochs.length, cluster.gaps]).toEqual([1, []])
    expect((await reader.verify(cluster)).firstBad).toBeNull()
  },
)
