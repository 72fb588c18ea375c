import { once } from 'node:events'
import { readdir, readFile, writeFile } from 'node:fs/promises'
import { connect, type Socket } from 'node:net'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { putKeys } from './clientFaults'
import type { Node } from './faultCluster'
import type { Run, Scenario } from './scenario'

/** Faults of a member's disk, process or network. */

const dropped = Number.POSITIVE_INFINITY

async function slowDisk({ cluster, target, pick, hold }: Run) {
  const repair = cluster.inject(target, 'fdatasync', `delay_enter=${pick('fsyncMs', 200, 1_300)}000`)
  await hold()
  await repair()
}

/** Lets a process run for only a part of each period, as a CPU limit does. */
export function throttle({ pick, repeat }: Run, signal: (name: NodeJS.Signals) => unknown, maxStopMs: number) {
  const stopMs = pick('stopMs', 500, maxStopMs)
  return repeat(0, async () => {
    signal('SIGSTOP')
    await sleep(stopMs)
    signal('SIGCONT')
    await sleep(100)
  })
}

async function takeDown({ hold }: Run, nodes: readonly Node[], signal: NodeJS.Signals) {
  await Promise.all(nodes.map(({ etcd }) => etcd.kill(signal)))
  await hold()
  for (const { etcd } of nodes) etcd.spawn()
}

async function impair({ cluster, hold }: Run, delayMs: (ends: readonly number[]) => number) {
  cluster.network.impair((a, b) => delayMs([a, b]))
  await hold()
  cluster.network.heal()
}

/** Replaces every occurrence of a text in a file with another of the same length. */
async function overwrite(file: string, text: string, replacement: string) {
  await writeFile(file, (await readFile(file, 'latin1')).replaceAll(text, replacement), 'latin1')
}

const starve = (run: Run) => throttle(run, (name) => run.target.etcd.kill(name), 1_400)

export const memberFaults: readonly Scenario[] = [
  { name: 'slow-follower-disk', kinds: ['slow-disk'], role: 'follower', inject: slowDisk },
  { name: 'slow-leader-disk', kinds: ['slow-disk'], role: 'leader', inject: slowDisk },
  { name: 'starved-leader', kinds: ['cpu-starvation'], role: 'leader', inject: starve },
  { name: 'starved-follower', kinds: ['cpu-starvation'], role: 'follower', inject: starve },
  {
    name: 'frozen-member',
    kinds: ['cpu-starvation'],
    vagueKinds: ['member-down'],
    async inject({ target, pick }) {
      await target.etcd.kill('SIGSTOP')
      await sleep(pick('stopMs', 15_000, 30_000))
      await target.etcd.kill('SIGCONT')
    },
  },
  {
    name: 'slow-network',
    kinds: ['peer-latency'],
    cluster: { isProxied: true },
    inject(run) {
      const delayMs = run.pick('oneWayMs', 150, 400)
      return impair(run, (ends) => (ends.includes(run.target.index) ? delayMs : 0))
    },
  },
  {
    name: 'cut-link',
    kinds: ['link-cut'],
    role: 'follower',
    members: ({ target, others }) => [target, others[0]],
    cluster: { isProxied: true },
    inject: (run) => impair(run, (ends) => (ends.includes(run.others[1].index) ? 0 : dropped)),
  },
  {
    name: 'isolated-member',
    kinds: ['member-isolated'],
    cluster: { isProxied: true },
    inject: (run) => impair(run, (ends) => (ends.includes(run.target.index) ? dropped : 0)),
  },
  {
    name: 'two-members-killed',
    kinds: ['quorum-lost', 'member-crash'],
    vagueKinds: ['member-down'],
    members: ({ others }) => others,
    inject: (run) => takeDown(run, run.others, 'SIGKILL'),
  },
  {
    name: 'killed-member',
    kinds: ['member-crash'],
    vagueKinds: ['member-down'],
    inject: (run) => takeDown(run, [run.target], 'SIGKILL'),
  },
  {
    name: 'stopped-member',
    kinds: ['member-stopped'],
    vagueKinds: ['member-down'],
    inject: (run) => takeDown(run, [run.target], 'SIGTERM'),
  },
  {
    name: 'restart-loop',
    kinds: ['restart-loop'],
    vagueKinds: ['member-down', 'member-stopped', 'member-crash'],
    inject({ target, pick, repeat }) {
      const signal = pick('isKilled', 0, 1) === 1 ? 'SIGKILL' : 'SIGTERM'
      return repeat(pick('periodMs', 11_000, 14_000), async () => {
        await target.etcd.kill(signal)
        await sleep(3_000)
        await target.etcd.start()
      })
    },
  },
  {
    name: 'damaged-wal',
    kinds: ['failed-start', 'corruption'],
    vagueKinds: ['member-down', 'member-crash'],
    prepare: ({ target }) => putKeys(target, '/config/', 20, 'original'),
    async inject({ target: { etcd }, repeat }) {
      await etcd.kill('SIGKILL')
      const folder = path.join(etcd.dataDir, 'member/wal')
      const file = path.join(folder, (await readdir(folder)).find((name) => name.endsWith('.wal')) ?? '')
      await overwrite(file, 'original', 'tampered')
      await repeat(8_000, () => etcd.spawn())
      await etcd.kill('SIGKILL')
      await overwrite(file, 'tampered', 'original')
      etcd.spawn()
    },
  },
  {
    name: 'full-disk',
    kinds: ['disk-full'],
    vagueKinds: ['member-down', 'member-crash'],
    async inject({ cluster, target, hold }) {
      const repair = cluster.inject(target, 'pwrite64', 'error=ENOSPC')
      await hold()
      await repair()
      await target.etcd.kill('SIGKILL')
      target.etcd.spawn()
    },
  },
  {
    name: 'corrupted-value',
    kinds: ['corruption'],
    role: 'follower',
    hashIntervalMs: 10_000,
    prepare: ({ target }) => putKeys(target, '/config/', 20, 'original'),
    async inject({ target: { etcd }, hold }) {
      await etcd.stop()
      await overwrite(path.join(etcd.dataDir, 'member/snap/db'), 'original', 'tampered')
      await etcd.start()
      await hold()
    },
  },
  {
    name: 'slow-defragmentation',
    kinds: ['defragmentation'],
    prepare: ({ target }) => putKeys(target, '/app/blobs/', 600, 'x'.repeat(8_000)),
    async inject({ cluster, target, pick }) {
      // Only the backend uses pwrite64, so the WAL stays fast.
      const repair = cluster.inject(target, 'pwrite64', `delay_enter=${pick('writeMs', 40, 70)}000`)
      await once(cluster.etcdctl(target, ['defrag']), 'exit')
      await repair()
    },
  },
  {
    name: 'untrusted-peer-certificate',
    kinds: ['peer-tls'],
    vagueKinds: ['member-isolated', 'member-down'],
    cluster: { hasPeerTls: true },
    async inject({ cluster, target, hold }) {
      const restartWithCa = async (generation: number) => {
        await cluster.pki.issue(target.name, generation)
        await target.etcd.stop()
        target.etcd.spawn()
      }
      await restartWithCa(2)
      await hold()
      await restartWithCa(1)
    },
  },
  {
    name: 'connection-leak',
    kinds: ['fd-exhaustion'],
    vagueKinds: ['member-down', 'member-crash'],
    prepare: ({ cluster, target, pick }) =>
      once(cluster.spawn('prlimit', [`--pid=${target.etcd.pid}`, `--nofile=${pick('limit', 200, 300)}`]), 'exit'),
    async inject({ target: { etcd }, repeat }) {
      const sockets: Socket[] = []
      const port = Number(new URL(etcd.endpoint).port)
      await repeat(80, () => sockets.push(connect(port, '127.0.0.1').on('error', () => undefined)))
      for (const socket of sockets) socket.destroy()
      // Restarts etcd if it exited, which it does when the limit keeps it from opening one of its own files.
      if (etcd.pid === null) etcd.spawn()
    },
  },
]
