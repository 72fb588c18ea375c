import type { ClusterSettings } from '../config/settings'
import type { Clock } from '../core/clock'
import { errorMessage } from '../core/errors'
import type { Log } from '../core/log'
import { withLease } from '../core/time/withLease'
import type { ClusterRef, Ownership, StoreWriter } from '../store'
import type { Ingest } from './ingest/ingest'

/**
 * Computes the missing workload history of clusters that an older release recorded and that are not configured now.
 * This runs once at startup, one cluster at a time, and holds each cluster's lease to exclude other collectors.
 */

export interface DeriveUnwatchedOptions {
  /** The watched clusters. They are skipped, because their collection derives their workloads. */
  readonly clusters: readonly Pick<ClusterSettings, 'name'>[]
  readonly writer: StoreWriter
  readonly ingest: Ingest
  readonly fingerprintKey: Uint8Array
  readonly owner: string
  readonly clock: Clock
  readonly log: Log
  readonly signal: AbortSignal
}

/** Resolves when all clusters are done or the signal aborts. A failure in one cluster does not affect the others. */
export async function deriveUnwatched(options: DeriveUnwatchedOptions): Promise<void> {
  const watched = new Set(options.clusters.map(({ name }) => name))
  const underived = await options.writer.underived()
  for (const cluster of underived.filter(({ name }) => !watched.has(name))) {
    if (options.signal.aborted) return
    try {
      await deriveOne(cluster, options)
    } catch (error) {
      options.log(`failed to derive the workloads of ${cluster.name}: ${errorMessage(error)}`)
    }
  }
}

/** Does nothing if another collector holds the lease, because that collector derives the workloads. */
async function deriveOne(cluster: ClusterRef, options: DeriveUnwatchedOptions) {
  const { writer, ingest, fingerprintKey, owner, clock, signal } = options
  const acquire = (ttlMs: number) => writer.acquire(cluster, owner, ttlMs, clock.nowMs())
  const release = (ownership: Ownership) => writer.release(cluster, ownership)
  await withLease({ clock, signal, acquire, release }, (ownership, whileHeld) =>
    ingest.deriveStored({ cluster, ownership: ownership() }, fingerprintKey, whileHeld),
  )
}
