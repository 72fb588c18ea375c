import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { Etcd3 } from 'etcd3'
import type { Clock } from '../../core/clock'
import { AppError } from '../../core/errors'
import { areFree, freePorts } from '../../core/system/freePorts'
import { type ClusterFile, clusterFilePath, endpointsOf, readClusterFile, writeClusterFile } from './clusterFile'
import { type LocalCluster, type LocalClusterOptions, memberNames } from './localCluster'
import { type MemberProcess, startMember } from './memberProcess'
import { commandLineOf } from './processes'
import { replay } from './replay'

interface Options extends LocalClusterOptions {
  readonly etcd: string
}

const bootTimeoutMs = 30_000
/**
 * The delay between SIGTERM and SIGKILL. Without SIGKILL, a leader can spend seconds trying to transfer leadership to
 * members that are stopping too.
 */
const killAfterMs = 1500

/** Starts real etcd members. It reuses the data of an earlier run if that cluster comes up again. */
export async function startEtcdCluster(options: Options): Promise<LocalCluster> {
  const { folder, log } = options
  const earlier = readClusterFile(clusterFilePath(folder))
  if (earlier !== null) await stopLeftOvers(earlier, options)
  if (earlier !== null && !options.startsOver) {
    if (
      earlier.simulated === null &&
      (await areFree(earlier.members.flatMap((member) => [member.clientPort, member.peerPort])))
    ) {
      const cluster = await boot(options, earlier)
      if (cluster !== null) return cluster
    }
    log('Cannot reuse the demo cluster from the last run. Creating a new one.')
  }
  rmSync(folder, { recursive: true, force: true })
  const ports = await freePorts(memberNames.length * 2)
  const members = memberNames.map((name, i) => ({
    name,
    clientPort: ports[2 * i] ?? 0,
    peerPort: ports[2 * i + 1] ?? 0,
    pid: null,
  }))
  const cluster = await boot(options, { version: 1, seed: options.seed, simulated: null, owner: null, members })
  if (cluster !== null) return cluster
  throw new AppError('UNREACHABLE', `The demo cluster did not start. See the member logs in ${folder}.`)
}

/** Starts the members in `plan`. If the cluster does not respond in time, stops them and returns null. */
async function boot(options: Options, plan: ClusterFile): Promise<LocalCluster | null> {
  const { etcd, folder, clock, signal, log } = options
  const running = new Map<number, MemberProcess>()
  const shutdown = new AbortController()
  const write = () => {
    const owner = { pid: process.pid, commandLine: commandLineOf(process.pid) ?? '' }
    const members = plan.members.map((member, i) => ({ ...member, pid: running.get(i)?.pid ?? null }))
    writeClusterFile(clusterFilePath(folder), { ...plan, owner, members })
  }
  /** Members that were stopped on purpose. Any other member is restarted when it exits. */
  const stoppedOnPurpose = new Set<number>()
  const start = (index: number) => {
    const member = plan.members[index]
    if (member === undefined || shutdown.signal.aborted) return
    stoppedOnPurpose.delete(index)
    const child = startMember(etcd, folder, member, plan.members)
    running.set(index, child)
    void child.exited.then(async () => {
      if (running.get(index) === child) running.delete(index)
      if (stoppedOnPurpose.has(index) || shutdown.signal.aborted) return
      log(`The demo member ${member.name} exited unexpectedly. Restarting it. Its log is in ${folder}.`)
      await clock.sleep(2000, shutdown.signal)
      start(index)
    })
    write()
  }
  const stop = async () => {
    shutdown.abort()
    await Promise.all([...running.values()].map((child) => child.stop(killAfterMs)))
    writeClusterFile(clusterFilePath(folder), {
      ...plan,
      owner: null,
      members: plan.members.map((member) => ({ ...member, pid: null })),
    })
  }
  write()
  for (const index of plan.members.keys()) start(index)
  if (!(await waitUntilReady(endpointsOf(plan), clock, signal))) {
    await stop()
    return null
  }
  return {
    isSimulated: false,
    endpoints: endpointsOf(plan),
    names: plan.members.map((member) => member.name),
    seed: plan.seed,
    load: (keyspace, commits) => replay(endpointsOf(plan), keyspace, commits),
    async restartMember(index, how, downtimeMs) {
      const child = running.get(index)
      if (child === undefined) return
      stoppedOnPurpose.add(index)
      await (how === 'stopped' ? child.stop(10_000) : child.kill())
      await clock.sleep(downtimeMs, shutdown.signal)
      start(index)
    },
    stop,
  }
}

/** Waits for a linearizable read to succeed, which requires a quorum and a leader. */
async function waitUntilReady(endpoints: readonly string[], clock: Clock, signal: AbortSignal): Promise<boolean> {
  const deadlineMs = clock.nowMs() + bootTimeoutMs
  const client = new Etcd3({ hosts: [...endpoints], defaultCallOptions: () => ({ deadline: Date.now() + 2000 }) })
  try {
    while (clock.nowMs() < deadlineMs && !signal.aborted) {
      const succeeded = await client.kv.range({ key: Buffer.from('\0'), limit: 1 }).then(
        () => true,
        () => false, // The cluster is not up yet.
      )
      if (succeeded) return true
      await clock.sleep(150, signal)
    }
    return false
  } finally {
    client.close()
  }
}

/** Kills the members that a killed demo left behind. A process must match a member's PID and its data directory. */
async function stopLeftOvers(earlier: ClusterFile, options: Options): Promise<void> {
  const { folder, clock, log } = options
  const leftOvers = earlier.members.flatMap(({ name, pid }) =>
    pid !== null && commandLineOf(pid)?.includes(`--data-dir=${join(folder, name)} `) ? [pid] : [],
  )
  if (leftOvers.length === 0) return
  log(`Stopping ${leftOvers.length} demo members that an earlier run left behind.`)
  for (const pid of leftOvers) process.kill(pid, 'SIGKILL')
  const deadlineMs = clock.nowMs() + 5000
  while (leftOvers.some((pid) => commandLineOf(pid) !== null) && clock.nowMs() < deadlineMs) await clock.sleep(50)
}
