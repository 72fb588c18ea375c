import { setMaxListeners } from 'node:events'
import { createDescriber } from '../applications'
import type { ClusterSettings } from '../config/settings'
import type { Clock } from '../core/clock'
import { sentenceOf } from '../core/errors'
import type { Log } from '../core/log'
import { ownerName } from '../core/ownerName'
import { Troubles } from '../core/troubles'
import type { RecordWriter } from '../store'
import { type AuditOptions, superviseAudit } from './audit/superviseAudit'
import { collectCluster } from './clusterCollector'
import { deriveOthers } from './deriveOthers'
import { superviseRetention } from './retention'
import { createShares } from './shares'
import { notRecorded } from './superviseRecording'

export { snapshotOf } from './clusterCollector'
export { createCollectorStatus } from './collectorStatus'
export { compareState } from './compareState'
export { createEtcdSource } from './etcd/etcdSource'
export { otherPast } from './etcd/otherPast'
export { superviseRecording } from './superviseRecording'

/** How often raw samples are rolled up and old ones dropped. */
const maintainIntervalMs = 60_000

export interface CollectorOptions {
  readonly clusters: readonly ClusterSettings[]
  readonly writer: RecordWriter
  /** Keys the fingerprints that stand in place of secret values; kept outside the database. */
  readonly fingerprintKey: Buffer
  readonly clock: Clock
  readonly log: Log
  /** Absent: audit events are neither followed nor joined here. */
  readonly audit?: Pick<AuditOptions, 'store' | 'reader'>
}

export interface Collector {
  /** Ends every session, writes the last snapshots, gives the leases back. Idempotent. */
  stop(): Promise<void>
}

/** Starts recording every cluster; one that fails does not disturb the others. */
export function startCollector(options: CollectorOptions): Collector {
  const { writer, clock, log } = options
  const abort = new AbortController()
  // Each cluster waits on it several times over: Node would warn of a leak.
  setMaxListeners(0, abort.signal)
  const owner = ownerName()

  const upkeep = new Troubles(log)
  const shares = createShares({ clusters: options.clusters.length, writer, owner, clock, troubles: upkeep })
  const present = shares.keepPresent(abort.signal)
  const collections = options.clusters.map(async (settings) => {
    const describer = createDescriber({
      prefixes: settings.kubernetesPrefixes,
      redact: settings.redact,
      profiles: settings.profiles,
      fingerprintKey: options.fingerprintKey,
    })
    const troubles = new Troubles((message, level) => log(`${settings.name}: ${message}`, level))
    while (!abort.signal.aborted) {
      try {
        await collectCluster({ settings, writer, describer, owner, clock, log, shares, troubles, signal: abort.signal })
      } catch (error) {
        // The store failed (disk full, file gone): nothing can be recorded until it is back.
        troubles.failed(notRecorded, error)
        await clock.sleep(2_000, abort.signal)
      }
    }
  })
  const maintenance = (async () => {
    while (!abort.signal.aborted) {
      await clock.sleep(maintainIntervalMs, abort.signal)
      if (abort.signal.aborted) return
      await upkeep.during('failed to roll up metric samples', () => writer.maintainSamples(clock.nowMs()))
      await upkeep.during('failed to index older change summaries', () => writer.maintainSummaries())
    }
  })()

  const others = deriveOthers({ clusters: options.clusters, writer, owner, clock, log, signal: abort.signal }).catch(
    (error: unknown) => log(`failed to derive the workloads of unwatched clusters: ${sentenceOf(error)}`, 'warn'),
  )
  const retention = superviseRetention({ clusters: options.clusters, writer, owner, clock, log, signal: abort.signal })

  const audit =
    options.audit && superviseAudit({ ...options.audit, clusters: options.clusters, clock, log, signal: abort.signal })

  let stopped: Promise<void> | null = null
  return {
    stop() {
      stopped ??= (async () => {
        abort.abort()
        await Promise.all([...collections, present, maintenance, others, retention, audit])
      })()
      return stopped
    },
  }
}
