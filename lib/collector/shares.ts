import { performance } from 'node:perf_hooks'
import { fleetFactor } from '../config/clusters/clusterDefaults'
import type { Clock } from '../core/clock'
import type { FailureLog } from '../core/failureLog'
import { nextTick } from '../core/time/scheduler'
import type { ClusterList, StoreWriter } from '../store'

/**
 * Divides the clusters evenly among the collectors that share a database. A collector below its share takes free
 * clusters, and one above its share releases some. A single collector takes all of them.
 */
export interface Shares {
  /** Calls `acquire` if this collector is below its share, and counts the cluster unless the result is null. */
  take<Lease>(cluster: string, acquire: () => Promise<Lease | null>): Promise<Lease | null>
  /** Returns true once for each cluster above the share. The caller must then release that cluster. */
  shouldRelease(cluster: string): boolean
  ended(cluster: string): void
  /** Writes this collector's heartbeat until the signal aborts. */
  runHeartbeat(signal: AbortSignal): Promise<void>
}

/** This is shorter than the lease TTL, so the others have raised their shares when a dead collector's leases expire. */
const heartbeatTtlMs = 5_500
const heartbeatEveryMs = 2_000
/** The clusters of a fleet start this far apart. Together, their handshakes and first reads would miss their deadlines. */
const startSpacingMs = 300
/** A busy collector waits up to this many spacings. With more, the last of 100 clusters would be reported as stopped. */
const maxSpacings = 3
/** A cluster costs several times as much in its first 30 seconds, so the next one starts only below this utilization. */
const busyUtilization = 0.5

export function createShares(options: {
  /** The clusters are divided among the collectors that have the same list. */
  readonly list: () => ClusterList
  readonly writer: Pick<StoreWriter, 'heartbeatCollector'>
  readonly owner: string
  readonly clock: Clock
  readonly failureLog: FailureLog
  /** Replaced in tests. */
  readonly utilization?: typeof performance.eventLoopUtilization
}): Shares {
  const { list, writer, owner, clock, failureLog, utilization = performance.eventLoopUtilization } = options
  const held = new Set<string>()
  let collectors = 1
  const share = () => Math.ceil(list().names.length / Math.max(1, collectors))
  // Attempts run one at a time. Concurrent ones would all pass the share check, and their leases could expire.
  let previous: Promise<unknown> = Promise.resolve()
  async function untilNextStart(): Promise<void> {
    for (let spacings = 0; spacings < maxSpacings; spacings++) {
      const before = utilization()
      await clock.sleep(startSpacingMs)
      if (utilization(before).utilization < busyUtilization) return
    }
  }
  return {
    take(cluster, acquire) {
      const taken = previous.then(async () => {
        const lease = held.size < share() ? await acquire() : null
        if (lease !== null) held.add(cluster)
        return lease
      })
      const isFleet = fleetFactor(list().names.length) > 1
      previous = taken.then(
        (lease) => (isFleet && lease !== null ? untilNextStart() : undefined),
        () => undefined,
      )
      return taken
    },
    shouldRelease(cluster) {
      // After a reload, a removed cluster is held until its collection stops. It does not count towards the share.
      const { names } = list()
      return (
        held.size > share() && [...held].filter((name) => names.includes(name)).length > share() && held.delete(cluster)
      )
    },
    ended: (cluster) => void held.delete(cluster),
    async runHeartbeat(signal) {
      while (!signal.aborted) {
        await failureLog.run('failed to list the other collectors', async () => {
          collectors = await writer.heartbeatCollector(owner, heartbeatTtlMs, clock.nowMs(), list().id)
        })
        await nextTick(clock, heartbeatEveryMs, signal)
      }
      await failureLog.run('failed to deregister this collector', () =>
        writer.heartbeatCollector(owner, 0, clock.nowMs(), list().id),
      )
    },
  }
}
