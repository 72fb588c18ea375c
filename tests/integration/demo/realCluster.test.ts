// @module-tag etcd

import { spawn } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { build } from 'esbuild'
import { Etcd3 } from 'etcd3'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { clusterFilePath, readClusterFile } from '../../../lib/demo/etcd/clusterFile'
import { commandLineOf } from '../../../lib/demo/etcd/processes'
import { type Demo, runningDemo, startDemo } from '../../../lib/demo/startDemo'
import { until } from '../../support/until'

const seed = 4711
let root = ''
beforeAll(() => {
  root = mkdtempSync(join(tmpdir(), 'etcdscope-demo-'))
})
afterAll(() => rmSync(root, { recursive: true, force: true }))

/** Runs the scripted events within seconds instead of minutes. */
const fastSchedule = { firstLeaderMoveMs: 2_000, firstMemberStopMs: 5_000, everyMs: 600_000, awayMs: 2_000 }

const lines: string[] = []

function start(folder: string): Promise<Demo> {
  const signal = new AbortController().signal
  return startDemo({ folder, seed, signal, log: (line) => lines.push(line), env: process.env, schedule: fastSchedule })
}

async function withClient<T>(endpoints: readonly string[], use: (client: Etcd3) => Promise<T>): Promise<T> {
  const client = new Etcd3({ hosts: [...endpoints], defaultCallOptions: () => ({ deadline: Date.now() + 5000 }) })
  try {
    return await use(client)
  } finally {
    client.close()
  }
}

const statusOf = (endpoint: string | undefined) =>
  withClient([endpoint ?? ''], (client) => client.maintenance.status()).catch(() => null)

function memberPids(folder: string): number[] {
  return readClusterFile(clusterFilePath(folder))?.members.flatMap(({ pid }) => (pid === null ? [] : [pid])) ?? []
}

describe(`the demo cluster (seed ${seed})`, () => {
  it('writes data, transfers leadership, restarts a member, leaves no processes on stop, and resumes', async () => {
    const folder = join(root, 'story')
    const demo = await start(folder)
    const pids = memberPids(folder)
    expect(pids).toHaveLength(3)
    const first = await statusOf(demo.endpoints[0])
    const clusterId = first?.header.cluster_id

    await until('300 revisions', async () => Number((await statusOf(demo.endpoints[0]))?.header.revision ?? 0) > 300)
    await withClient(demo.endpoints, async (client) => {
      for (const prefix of [
        '/registry/deployments/shop/',
        '/registry/pods/',
        '/registry/events/',
        '/registry/roles/',
      ]) {
        const keys = () =>
          client
            .getAll()
            .prefix(prefix)
            .keys()
            .catch(() => [])
        await until(`a key under ${prefix}`, async () => (await keys()).length > 0)
      }
    })

    const term = Number(first?.raftTerm)
    await until('a planned leader move', () => lines.some((line) => line.includes('leadership moves')))
    await until('a later term', async () => Number((await statusOf(demo.endpoints[0]))?.raftTerm ?? 0) > term)
    await until('a member to stop', () => lines.some((line) => line.includes('is stopped for 2 s')))
    const isBack = () =>
      memberPids(folder).length === 3 && memberPids(folder).filter((pid) => !pids.includes(pid)).length === 1
    await until('the member to come back', isBack)
    const allRespond = async () => (await Promise.all(demo.endpoints.map(statusOf))).every((status) => status !== null)
    await until('every member to respond', allRespond)

    const last = memberPids(folder)
    await demo.stop()
    for (const pid of [...pids, ...last]) expect(commandLineOf(pid)).toBeNull()

    const again = await start(folder)
    try {
      expect(again.endpoints).toEqual(demo.endpoints)
      expect((await statusOf(again.endpoints[0]))?.header.cluster_id).toBe(clusterId)
      const resumed = Number((await statusOf(again.endpoints[0]))?.header.revision)
      await until(
        'new revisions',
        async () => Number((await statusOf(again.endpoints[0]))?.header.revision ?? 0) > resumed,
      )
    } finally {
      await again.stop()
    }
  })

  it('keeps a second process on standby, and stops orphaned members at the next start after SIGKILL', async () => {
    const folder = join(root, 'killed')
    await build({
      entryPoints: ['lib/demo/main.ts'],
      bundle: true,
      packages: 'external',
      platform: 'node',
      format: 'esm',
      // The bundle is written inside the repository so that its imports resolve to node_modules.
      outfile: join(process.cwd(), '.cache/test-demo.mjs'),
    })
    const run = () =>
      spawn(process.execPath, ['.cache/test-demo.mjs'], {
        env: { ...process.env, ETCDSCOPE_DEMO_DIR: folder },
        stdio: ['ignore', 'pipe', 'inherit'],
      })
    const firstRun = run()
    await until('three members', () => memberPids(folder).length === 3)
    expect((await runningDemo(folder))?.pid).toBe(firstRun.pid)

    const standby = run()
    let output = ''
    standby.stdout.on('data', (chunk) => {
      output += chunk
    })
    await until('the second process to stand by', () => output.includes(`already running in process ${firstRun.pid}`))
    const orphans = memberPids(folder)
    const standbyExited = new Promise((resolve) => standby.once('exit', resolve))
    standby.kill('SIGTERM')
    await standbyExited
    expect(orphans.every((pid) => commandLineOf(pid) !== null)).toBe(true)

    const exited = new Promise((resolve) => firstRun.once('exit', resolve))
    firstRun.kill('SIGKILL')
    await exited
    expect(await runningDemo(folder)).toBeNull()
    const next = await start(folder)
    for (const pid of orphans) expect(commandLineOf(pid)).toBeNull()
    await next.stop()
    expect(readFileSync(clusterFilePath(folder), 'utf8')).toContain('"owner": null')
  })

  it('rejects an ETCD_BIN that is not executable', async () => {
    const signal = new AbortController().signal
    const wrong = startDemo({ folder: join(root, 'none'), seed, signal, log: () => {}, env: { ETCD_BIN: '/no/etcd' } })
    await expect(wrong).rejects.toThrow('ETCD_BIN is set to /no/etcd, which is not an executable file.')
  })
})
