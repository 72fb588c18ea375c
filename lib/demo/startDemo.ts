import { once } from 'node:events'
import { existsSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { auditLogIn } from '../config/clusters/demoCluster'
import type { DemoStep } from '../contract'
import { type Clock, systemClock } from '../core/clock'
import { areFree } from '../core/system/freePorts'
import { linkedAbort } from '../core/time/linkedAbort'
import { type AuditLog, openAuditLog } from './audit/auditLog'
import { clusterFilePath, endpointsOf, readClusterFile } from './etcd/clusterFile'
import type { LocalCluster } from './etcd/localCluster'
import { commandLineOf, isAlive } from './etcd/processes'
import { startLocalCluster } from './etcd/startLocalCluster'
import { createEtcdWriter } from './etcdWriter'
import type { HistoryTarget } from './history/recordHistory'
import { createRandom } from './random'
import { readObjects } from './readObjects'
import { type ClusterSchedule, laptopSchedule, runClusterEpisodes } from './story/clusterEpisodes'
import { setupScript } from './story/script'
import { createWorkload } from './workload'

export interface Demo {
  readonly isSimulated: boolean
  readonly endpoints: readonly string[]
  stop(): Promise<void>
}

export interface DemoOptions {
  /** The demo's directory. Its contents may be deleted. */
  readonly folder: string
  readonly seed: number
  readonly signal: AbortSignal
  readonly log: (line: string) => void
  readonly env: Readonly<Record<string, string | undefined>>
  readonly clock?: Clock
  readonly schedule?: ClusterSchedule
  /** If set, the demo starts over with a new cluster, and generates its history into this database. */
  readonly history?: HistoryTarget | undefined
  /** Called when a step of recording the history begins. */
  readonly onStep?: (step: DemoStep) => void
}

/** The workload pauses above this many queued writes, which accumulate while the cluster has no leader. */
const maxBacklog = 400
const stepMs = 250

/** Returns the other demo process that runs this folder's cluster, or null if there is none. */
export async function runningDemo(folder: string): Promise<{ pid: number; endpoints: string[] } | null> {
  const content = readClusterFile(clusterFilePath(folder))
  const owner = content?.owner ?? null
  if (content === null || owner === null || owner.pid === process.pid || !isAlive(owner.pid)) return null
  // Windows provides no command lines. There the owner counts as running if its ports are still in use.
  const isOwner =
    owner.commandLine === ''
      ? !(await areFree(content.members.map(({ clientPort }) => clientPort)))
      : commandLineOf(owner.pid) === owner.commandLine
  return isOwner ? { pid: owner.pid, endpoints: endpointsOf(content) } : null
}

/** Starts the cluster and its workload. Resolves when the cluster responds and its history is recorded. */
export async function startDemo(options: DemoOptions): Promise<Demo> {
  const { clock = systemClock } = options
  const cluster = await startWithHistory({ ...options, clock })
  const shutdown = linkedAbort(options.signal)
  const { signal } = shutdown
  const audit = openAuditLog(auditLogIn(options.folder), () => clock.nowMs())
  const workload = runWorkload(cluster, audit, { ...options, clock, signal })

  let stopped: Promise<void> | null = null
  const stop = () => {
    stopped ??= (async () => {
      shutdown.abort()
      // Stop the members first, so that any pending request of the workload fails instead of hanging.
      await cluster.stop()
      await workload
    })()
    return stopped
  }
  options.signal.addEventListener('abort', () => void stop(), { once: true })
  return { isSimulated: cluster.isSimulated, endpoints: cluster.endpoints, stop }
}

async function startWithHistory(options: DemoOptions & { readonly clock: Clock }): Promise<LocalCluster> {
  const { history, signal } = options
  // This file marks a cluster that is only partly filled with its history, and therefore cannot be resumed.
  const unfinished = join(options.folder, 'unfinished')
  const starting = startLocalCluster({ ...options, startsOver: history !== undefined || existsSync(unfinished) })
  if (history === undefined) return starting
  const marked = starting.then(() => writeFileSync(unfinished, '')).then(() => starting)
  // The import is lazy, because a resumed demo needs neither the collector nor the database.
  const recorded = import('./history/recordHistory').then(({ recordHistory }) =>
    recordHistory(history, marked, options),
  )
  try {
    await Promise.race([Promise.all([marked, recorded]), once(signal, 'abort')])
    signal.throwIfAborted()
  } catch (error) {
    await (await starting).stop()
    throw error
  }
  rmSync(unfinished)
  return starting
}

async function runWorkload(
  cluster: LocalCluster,
  audit: AuditLog,
  options: Required<Pick<DemoOptions, 'clock' | 'log' | 'signal' | 'seed'>> & Pick<DemoOptions, 'schedule'>,
): Promise<void> {
  const { clock, log, signal, schedule = laptopSchedule } = options
  // Use a different seed from the generated history. The same seed would produce the same names and UIDs again.
  const seed = options.seed + 1
  const writer = createEtcdWriter({ endpoints: cluster.endpoints, clock, signal, log })
  const clusterEpisodes = runClusterEpisodes({ cluster, schedule, random: createRandom(seed), clock, signal, log })
  try {
    const existing = await readObjects(cluster.endpoints)
    const script = existing.length === 0 ? setupScript(stepMs) : []
    const workload = createWorkload({ writer, audit, script, seed, clock, signal })
    for (const object of existing) workload.world.objects.adopt(object)
    while (!signal.aborted) {
      if (writer.backlog < maxBacklog) workload.step()
      await clock.sleep(stepMs, signal)
    }
  } catch (error) {
    if (!signal.aborted) throw error
  } finally {
    await clusterEpisodes
    writer.close()
  }
}
