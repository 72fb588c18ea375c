// @module-tag gate
// @module-tag etcd

import { type ChildProcess, spawn } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { openReader } from '../../../lib/store'
import { bundleCollector } from '../../support/collector/collectorBundle'
import { testClusterName } from '../../support/collector/collectorHarness'
import { etcdBinary } from '../../support/etcd/etcdBinaries'
import { etcdctlEvents, headRevision } from '../../support/etcd/etcdOracle'
import { type EtcdCluster, startEtcd } from '../../support/etcd/etcdServer'
import { writeSeededLoad } from '../../support/etcd/seededLoad'
import { seededRandom } from '../../support/generators/seededRandom'
import { recordedCluster, recordedEvents } from '../../support/history/readHistory'
import { shortOrLong } from '../../support/longRun'
import { until } from '../../support/until'

/** A collector that is repeatedly killed with SIGKILL must neither lose nor duplicate changes. */

const seed = 1_122
const kills = shortOrLong(4, 20)

describe('a collector that is killed', () => {
  let etcd: EtcdCluster
  let folder: string
  let bundle: Awaited<ReturnType<typeof bundleCollector>>
  let child: ChildProcess | null = null

  beforeAll(async () => {
    etcd = await startEtcd({ version: '3.5', members: 1 })
    folder = await mkdtemp(path.join(tmpdir(), 'etcdscope-crash-'))
    bundle = await bundleCollector()
  })

  afterAll(async () => {
    child?.kill('SIGKILL')
    await etcd?.stop()
    await rm(folder, { recursive: true, force: true })
    await bundle?.remove()
  })

  it(`stores the complete history after ${kills} kills at random times (seed ${seed})`, async () => {
    const random = seededRandom(seed)
    const databaseUrl = `file:${path.join(folder, 'etcdscope.db')}`
    const start = () =>
      spawn(process.execPath, [bundle.file, databaseUrl, etcd.endpoints.join(',')], {
        stdio: ['ignore', 'ignore', 'pipe'],
      })
    let writing = true
    const load = (async () => {
      for (let round = 0; writing; round++) {
        await writeSeededLoad(etcd.endpoints, { seed: seed + round, operations: 200, leases: false })
        // An unthrottled load would take the CPU that the collector needs.
        await new Promise((resolve) => setTimeout(resolve, 100))
      }
    })()
    child = start()
    const reader = await openReader({ databaseUrl, waitMs: 120_000 })
    const stored = async () => (await reader.cluster(testClusterName))?.epochs.at(-1)?.storedRevision ?? 0n
    for (let kill = 0; kill < kills; kill++) {
      const exited = new Promise((resolve) => child?.once('exit', resolve))
      // Every third kill is aimed at startup. The others first wait until the collector records, however slow it is.
      if (kill % 3 !== 2) {
        const before = await stored()
        await until('the collector to record', async () => (await stored()) > before)
      }
      await new Promise((resolve) => setTimeout(resolve, random() * 400))
      child.kill('SIGKILL')
      await exited
      child = start()
    }
    writing = false
    await load
    const head = await headRevision(etcd)
    await until('the history to reach the head', async () => (await stored()) >= head)
    const { etcdctl } = await etcdBinary('3.5')
    const witness = await etcdctlEvents(etcd, etcdctl, 1n, head)
    const cluster = await recordedCluster(reader, testClusterName)
    const recorded = (await recordedEvents(reader, cluster, 1)).filter((e) => e.revision <= head)
    expect(recorded).toEqual(witness)
    expect(cluster.gaps).toEqual([])
    expect((await reader.verify(cluster)).firstBad).toBeNull()
    await reader.close()
  })
})
