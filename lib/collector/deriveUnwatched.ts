import type { ClusterSettings } from '../config/settings'
import type { Clock } from '../core/clock'
import { errorMessage } from '../core/errors'
import type { Log } from '../core/log'
import type { ClusterRef, Ownership, StoreWriter } from '../store'
import { createDeriver } from '../workloads/deriver'

/**
 * Derives the workloads of unwatched clusters that an older etcdscope release recorded or imported without workloads.
 * It runs once at startup, one cluster at a time, and holds each cluster's lease to exclude other collectors.
 */

const leaseTtlMs = 10_000
const leaseRenewMs = 3_000

export interface DeriveUnwatchedOptions {
  /** The watched clusters. They are skipped, because their collection derives their workloads. */
  readonly clusters: readonly Pick<ClusterSettings, 'name'>[]
  readonly writer: StoreWriter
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

async function deriveOne(cluster: ClusterRef, { writer, owner, clock, log, signal }: DeriveUnwatchedOptions) {
  const acquire = () => writer.acquire(cluster, owner, leaseTtlMs, clock.nowMs())
  const first = await acquire()
  // Another collector holds the lease and derives the workloads.
  if (first === null) return
  let ownership: Ownership = first
  const done = new AbortController()
  const renewal = (async () => {
    const until = AbortSignal.any([signal, done.signal])
    while (!until.aborted) {
      await clock.sleep(leaseRenewMs, until)
      if (!until.aborted) ownership = (await acquire()) ?? ownership
    }
  })()
  try {
    await createDeriver({ cluster, writer, clock, signal, log, ownership: () => ownership }).catchUp()
  } finally {
    done.abort()
    await renewal
    await writer.release(cluster, ownership)
  }
}
