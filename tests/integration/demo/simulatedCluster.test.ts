import { type ChildProcess, spawn } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { build } from 'esbuild'
import { Etcd3 } from 'etcd3'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { clusterFilePath, readClusterFile } from '@/lib/demo/etcd/clusterFile'
import { runningDemo, startDemo } from '@/lib/demo/startDemo'
import type { StoreReader } from '@/lib/store'
import {
  type CollectorHarness,
  createCollectorHarness,
  testClusterName,
} from '../../support/collector/collectorHarness'
import { recordedCluster, recordedState } from '../../support/history/readHistory'
import { until } from '../../support/until'

/** Tests the demo on a machine where etcd is not on the PATH and cannot be installed. */

const env = { PATH: '/nowhere' }
const seed = 4711
let folder = ''
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'etcdscope-simulated-'))
})
afterAll(() => rmSync(folder, { recursive: true, force: true }))

const everythingFrom = { key: Buffer.from([0]), range_end: Buffer.from([0]) }

async function withClient<T>(endpoints: readonly string[], use: (client: Etcd3) => Promise<T>): Promise<T> {
  const client = new Etcd3({ hosts: [...endpoints], defaultCallOptions: () => ({ deadline: Date.now() + 120_000 }) })
  try {
    return await use(client)
  } finally {
    client.close()
  }
}

/** Reads the cluster's keyspace in the format of `recordedState`. Secret values are blank, as they are not recorded. */
function readKeyspace(endpoints: readonly string[]) {
  return withClient(endpoints, async (client) => {
    const { kvs, header } = await client.kv.range(everythingFrom)
    const recorded = ({ key, value }: (typeof kvs)[number]) =>
      key.toString().startsWith('/registry/secrets/') ? '' : value.toString('base64')
    const state = new Map(kvs.map((kv) => [kv.key.toString('base64'), [recorded(kv), BigInt(kv.mod_revision)]]))
    return { revision: BigInt(header.revision), state }
  })
}

async function expectSameState(harness: CollectorHarness, reader: StoreReader, endpoints: readonly string[]) {
  // The demo writes its first objects over several seconds.
  const { revision, state } = await until('more than 100 keys', async () => {
    const keyspace = await readKeyspace(endpoints)
    return keyspace.state.size > 100 && keyspace
  })
  await harness.recorded(revision)
  const cluster = await recordedCluster(reader, testClusterName)
  expect(cluster.epochs).toHaveLength(1)
  expect(cluster.gaps).toEqual([])
  expect(await recordedState(reader, cluster, 1, revision)).toEqual(state)
}

describe(`the demo without an etcd (seed ${seed})`, () => {
  it('is recorded like a real cluster through elections, a member outage and a restart', async () => {
    const start = () => {
      const schedule = { firstLeaderMoveMs: 1_500, firstMemberStopMs: 3_000, everyMs: 2_000, awayMs: 1_000 }
      const signal = new AbortController().signal
      return startDemo({ folder: join(folder, 'story'), seed, signal, log: () => {}, env, schedule })
    }
    const first = await start()
    expect(first.isSimulated).toBe(true)
    const harness = await createCollectorHarness(first)
    try {
      await harness.start()
      const reader = await harness.reader()
      const changes = async () => {
        const cluster = await reader.cluster(testClusterName)
        return cluster === null ? [] : await reader.leaderChanges(cluster, 0, Date.now())
      }
      // The first leader change is a planned transfer. The second happens when the demo stops the leader.
      await until('two recorded leader changes', async () => (await changes()).length >= 2)
      await expectSameState(harness, reader, first.endpoints)
      await first.stop()

      const again = await start()
      try {
        expect(again.endpoints).toEqual(first.endpoints)
        const before = (await recordedCluster(reader, testClusterName)).epochs.at(-1)?.storedRevision ?? 0n
        await harness.recorded(before + 2n)
        await expectSameState(harness, reader, again.endpoints)
      } finally {
        await again.stop()
      }
    } finally {
      await harness.dispose()
    }
  })

  it('lets a standby process take over with the same data after the owner is killed', async () => {
    const demoFolder = join(folder, 'killed')
    // The bundle is written inside the repository so that its imports resolve to node_modules.
    const outfile = join(process.cwd(), '.cache/test-simulated-demo.mjs')
    const bundled = { bundle: true, packages: 'external', platform: 'node', format: 'esm' } as const
    await build({ entryPoints: ['lib/demo/main.ts'], outfile, ...bundled })
    const children: ChildProcess[] = []
    const run = () => {
      const child = spawn(process.execPath, [outfile], {
        env: { ...env, NODE_ENV: 'test', ETCDSCOPE_DEMO_DIR: demoFolder },
        stdio: ['ignore', 'pipe', 'inherit'],
      })
      children.push(child)
      const started = { child, output: '', exited: new Promise((resolve) => child.once('exit', resolve)) }
      child.stdout.on('data', (chunk) => {
        started.output += chunk
      })
      return started
    }
    const first = run()
    await until('the startup message', () => first.output.includes('a simulated etcd of three members'))
    const endpoints = (await runningDemo(demoFolder))?.endpoints ?? []
    const harness = await createCollectorHarness({ endpoints })
    try {
      await harness.start()
      await harness.recorded(200n)
      const standby = run()
      await until('the second process to stand by', () =>
        standby.output.includes(`already running in process ${first.child.pid}`),
      )
      first.child.kill('SIGKILL')
      await first.exited
      // The standby takes over the cluster with every write that was acknowledged.
      await until('the standby to take over', () => standby.output.includes('a simulated etcd'))
      const reader = await harness.reader()
      const { storedRevision = 0n } = (await recordedCluster(reader, testClusterName)).epochs.at(-1) ?? {}
      await harness.recorded(storedRevision + 2n)
      await expectSameState(harness, reader, endpoints)
      standby.child.kill('SIGTERM')
      await standby.exited
      expect(readClusterFile(clusterFilePath(demoFolder))?.owner).toBeNull()
    } finally {
      await harness.dispose()
      for (const child of children) child.kill('SIGKILL')
    }
  })
})
