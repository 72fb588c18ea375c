import { auditLogIn } from '../config/clusters/demoCluster'
import { type Clock, systemClock } from '../core/clock'
import { areFree } from '../core/system/freePorts'
import { adoptObjects } from './adoptObjects'
import { type AuditLog, openAuditLog } from './audit/auditLog'
import { createReaders } from './audit/readers'
import { requestForWrite } from './audit/requestForWrite'
import { EventRecorder } from './controllers/eventRecorder'
import { Timers } from './controllers/timers'
import type { World } from './controllers/world'
import { clusterFilePath, endpointsOf, readClusterFile } from './etcd/clusterFile'
import type { LocalCluster } from './etcd/localCluster'
import { commandLineOf, isAlive } from './etcd/processes'
import { startLocalCluster } from './etcd/startLocalCluster'
import { createEtcdWriter } from './etcdWriter'
import { ObjectStore } from './kube/objectStore'
import { keepLease } from './leases'
import { createRandom } from './random'
import { createApplicationKeys } from './story/applicationKeys'
import { type ClusterSchedule, laptopSchedule, runClusterEpisodes } from './story/clusterEpisodes'
import { createDirector } from './story/director'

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

/** Starts the cluster and its workload. Resolves when the cluster responds, while seeding continues. */
export async function startDemo(options: DemoOptions): Promise<Demo> {
  const { clock = systemClock } = options
  const cluster = await startLocalCluster({ ...options, clock })
  const shutdown = new AbortController()
  const signal = AbortSignal.any([options.signal, shutdown.signal])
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

async function runWorkload(
  cluster: LocalCluster,
  audit: AuditLog,
  options: Required<Pick<DemoOptions, 'clock' | 'log' | 'signal' | 'seed'>> & Pick<DemoOptions, 'schedule'>,
): Promise<void> {
  const { clock, log, signal, schedule = laptopSchedule } = options
  const random = createRandom(options.seed)
  const nowMs = () => clock.nowMs()
  const writer = createEtcdWriter({ endpoints: cluster.endpoints, clock, signal, log })
  const objects = new ObjectStore({
    queue: writer,
    random,
    nowMs,
    // Typical audit policies exclude Lease renewals.
    onWritten(write, written) {
      if (write.kind !== 'Lease') audit.add(requestForWrite(write, written))
    },
  })
  const readers = createReaders(audit, objects, nowMs)
  const timers = new Timers(nowMs)
  const leases = keepLease({ calls: writer, ttlSeconds: 600, renewMs: 60_000, clock, signal })
  const events = new EventRecorder({ objects, queue: writer, random, leases, nowMs })
  const world: World = { objects, random, timers, events, queue: writer, nowMs }
  const clusterEpisodes = runClusterEpisodes({ cluster, schedule, random, clock, signal, log })
  try {
    const director = createDirector(world)
    const adopted = cluster.resumed ? await adoptObjects(cluster.endpoints, objects) : 0
    const application = createApplicationKeys({ writer, random, timers, nowMs })
    if (adopted === 0) await director.seedCluster((ms) => clock.sleep(ms, signal))
    while (!signal.aborted) {
      if (writer.backlog < maxBacklog) {
        director.step()
        application.step()
        readers.step()
      }
      await clock.sleep(stepMs, signal)
    }
  } catch (error) {
    if (!signal.aborted) throw error
  } finally {
    await clusterEpisodes
    writer.close()
  }
}
