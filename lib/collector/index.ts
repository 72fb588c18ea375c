import { setMaxListeners } from 'node:events'
import { fleetFactor } from '../config/clusters/clusterDefaults'
import type { ClusterSettings } from '../config/settings'
import type { Clock } from '../core/clock'
import { AppError, errorMessage } from '../core/errors'
import { FailureLog } from '../core/failureLog'
import type { Log } from '../core/log'
import { ownerName } from '../core/system/ownerName'
import { linkedAbort } from '../core/time/linkedAbort'
import { every } from '../core/time/scheduler'
import type { AsyncReader, StoreWriter } from '../store'
import { type AuditOptions, superviseAudit } from './audit/superviseAudit'
import { collectCluster } from './clusterCollector'
import { deriveUnwatched } from './deriveUnwatched'
import { createIngest, type Ingest } from './ingest/ingest'
import { clusterListOf, createLifecycle } from './lifecycle'
import { superviseLogs } from './logs/superviseLogs'
import { followNamedMetrics } from './members/metrics/namedMetrics'
import { detectOverload } from './overload'
import type { StartPrometheus } from './prometheusSource'
import { recordingFailed } from './recording/superviseRecording'
import { superviseRetention } from './retention'
import { createShares } from './shares'

export { snapshotOf } from './clusterCollector'
export { createCollectorStatus } from './collectorStatus'
export { compareState } from './compareState'
export { createChangeWriter } from './ingest/changeWriter'
export type { PrometheusContext, PrometheusSource } from './prometheusSource'
export { superviseRecording } from './recording/superviseRecording'

/** How often raw samples are rolled up and old ones dropped. */
const maintainIntervalMs = 60_000

export interface CollectorOptions {
  readonly clusters: readonly ClusterSettings[]
  readonly writer: StoreWriter
  /** If omitted, etcd's log is not used to describe members and leader changes. */
  readonly reader?: AsyncReader
  /** Processes changes in the database writer's thread. If omitted, they are processed in this thread. */
  readonly ingest?: Ingest
  /** The key for the fingerprints that replace secret values. It is stored outside the database. */
  readonly fingerprintKey: Buffer
  /** The key under which guessed credentials are sealed. */
  readonly secretKey: Uint8Array
  readonly clock: Clock
  readonly log: Log
  /** If omitted, this collector reads neither audit logs nor etcd's log, and does not attribute changes. */
  readonly audit?: (clusters: readonly ClusterSettings[]) => Pick<AuditOptions, 'store' | 'reader'>
  /** If omitted, the clusters' Prometheus settings are ignored. */
  readonly startPrometheus?: StartPrometheus
  /** If true, the collector archives clusters that are removed from `clusters`, and erases deleted clusters. */
  readonly managesLifecycle?: boolean
}

export interface Collector {
  /** Stops, restarts and starts clusters. A cluster whose settings are the same object is not interrupted. */
  configure(clusters: readonly ClusterSettings[]): void
  /** Stops recording, writes each cluster's final status document and releases the leases. Idempotent. */
  stop(): Promise<void>
}

const logSettingsText = ({ name, audit, logs, keepLogsMs, scope, kubernetesPrefixes, kubernetes }: ClusterSettings) =>
  JSON.stringify([name, audit, keepLogsMs, logs && [logs, scope, kubernetesPrefixes, kubernetes]])

/** Starts recording all clusters. A failure in one cluster does not affect the others. */
export function startCollector(options: CollectorOptions): Collector {
  const { writer, clock, log, fingerprintKey, secretKey, ingest = createIngest(writer, clock) } = options
  const abort = new AbortController()
  const { signal } = abort
  // Each background job listens to this signal, which Node would report as a leak.
  setMaxListeners(0, signal)
  const owner = ownerName()
  const namedMetrics = followNamedMetrics(writer, clock, signal, log)
  const { startPrometheus, reader } = options
  const shared = { namedMetrics, writer, reader, ingest, owner, clock, log, signal, startPrometheus }
  let list = clusterListOf(options.clusters)
  const running = new Map<ClusterSettings, AbortController>()
  /** The latest collection task per cluster name. A new task waits for the old one, because they share a lease. */
  const newest = new Map<string, Promise<unknown>>()

  const maintenanceFailures = new FailureLog(log)
  const shares = createShares({ list: () => list, writer, owner, clock, failureLog: maintenanceFailures })
  const heartbeat = shares.runHeartbeat(signal)
  const overload = detectOverload(clock, log, () => fleetFactor(running.size))
  const lifecycle = options.managesLifecycle ? createLifecycle({ writer, clock, log, signal }) : null

  let audit = { settings: '', stop: linkedAbort(), stopped: Promise.resolve() }
  /** Restarts the readers of audit and etcd logs if their settings changed. They resume after the last stored event. */
  function configureAudit(): void {
    const clusters = [...running.keys()]
    const settings = JSON.stringify(clusters.map(logSettingsText).sort())
    if (options.audit === undefined || settings === audit.settings) return
    audit.stop.abort()
    const stop = linkedAbort(signal)
    const parts = { ...options.audit(clusters), clusters, clock, log, signal: stop.signal }
    setMaxListeners(0, parts.signal)
    audit = {
      settings,
      stop,
      stopped: audit.stopped.then(async () => void (await Promise.all([superviseAudit(parts), superviseLogs(parts)]))),
    }
  }

  async function collect(settings: ClusterSettings, stop: AbortController): Promise<void> {
    const failureLog = new FailureLog((message, level) => log(`${settings.name}: ${message}`, level))
    while (!stop.signal.aborted) {
      try {
        await collectCluster({
          ...shared,
          settings,
          fingerprintKey,
          secretKey,
          shares,
          overload,
          failureLog,
          signal: stop.signal,
        })
      } catch (error) {
        const code = error instanceof AppError ? error.code : null
        if (code !== 'NOT_OWNER') failureLog.failed(recordingFailed, error)
        // The cluster was renamed. Stop until the configuration is reloaded, to avoid a new history under the old name.
        if (code === 'NOT_FOUND' && running.get(settings) === stop) {
          running.delete(settings)
          stop.abort()
          configureAudit()
        }
        // Any other error means that the database failed. Nothing can be recorded until it is back.
        await clock.sleep(2_000, stop.signal)
      }
    }
  }

  function start(settings: ClusterSettings, listed: Promise<void> | undefined): void {
    const stop = new AbortController()
    // A cluster adds many listeners to this signal, which Node would report as a leak.
    setMaxListeners(0, stop.signal)
    const stopped = Promise.all([newest.get(settings.name), listed]).then(() => collect(settings, stop))
    running.set(settings, stop)
    newest.set(settings.name, stopped)
  }

  function configure(clusters: readonly ClusterSettings[]): void {
    if (signal.aborted) return
    list = clusterListOf(clusters)
    const listed = lifecycle?.apply(list)
    for (const [settings, stop] of running) {
      if (!clusters.includes(settings) && running.delete(settings)) stop.abort()
    }
    for (const settings of clusters) if (!running.has(settings)) start(settings, listed)
    configureAudit()
  }
  configure(options.clusters)

  const maintenance = every(clock, maintainIntervalMs, signal, () =>
    maintenanceFailures.run('failed to roll up metric samples', () => writer.maintainSamples(clock.nowMs())),
  )

  const derivingUnwatched = deriveUnwatched({ ...shared, fingerprintKey, clusters: options.clusters }).catch(
    (error: unknown) => log(`failed to derive the workloads of unwatched clusters: ${errorMessage(error)}`, 'warn'),
  )
  const retention = superviseRetention({
    ...shared,
    get clusters() {
      return [...running.keys()]
    },
  })
  const background = [heartbeat, maintenance, derivingUnwatched, retention, lifecycle?.run(), overload.run(signal)]

  let stopped: Promise<void> | null = null
  return {
    configure,
    stop() {
      stopped ??= (async () => {
        abort.abort()
        for (const stop of running.values()) stop.abort()
        await Promise.all([...newest.values(), audit.stopped, ...background])
      })()
      return stopped
    },
  }
}
