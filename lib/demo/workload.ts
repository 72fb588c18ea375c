import type { Clock } from '../core/clock'
import type { AuditLog } from './audit/auditLog'
import { createReaders } from './audit/readers'
import { requestForWrite } from './audit/requestForWrite'
import { EventRecorder } from './controllers/eventRecorder'
import { Timers } from './controllers/timers'
import type { World } from './controllers/world'
import { ObjectStore, type WriteQueue } from './kube/objectStore'
import { keepLease, type LeaseCalls } from './leases'
import { createRandom } from './random'
import { createApplicationKeys } from './story/applicationKeys'
import { createDirector } from './story/director'
import type { Scene } from './story/script'

export interface Workload {
  readonly world: World
  /** Runs the controllers once, and everything else that is due. */
  step(): void
}

interface WorkloadOptions {
  readonly writer: WriteQueue & LeaseCalls
  readonly audit: AuditLog
  /** The one-time scenes. They run in addition to the recurring episodes. */
  readonly script: readonly Scene[]
  readonly seed: number
  readonly clock: Clock
  readonly signal: AbortSignal
}

/** Creates all clients of the demo's etcd. The history generator and the live demo each pass a clock and a writer. */
export function createWorkload({ writer, audit, script, seed, clock, signal }: WorkloadOptions): Workload {
  const random = createRandom(seed)
  const nowMs = () => clock.nowMs()
  const objects = new ObjectStore({
    queue: writer,
    random,
    nowMs,
    // Typical audit policies exclude Lease renewals.
    onWritten(write, written) {
      if (write.kind !== 'Lease') audit.add(requestForWrite(write, written))
    },
  })
  const timers = new Timers(nowMs)
  const leases = keepLease({ calls: writer, ttlSeconds: 600, renewMs: 60_000, clock, signal })
  const events = new EventRecorder({ objects, queue: writer, random, leases, nowMs })
  const world: World = { objects, random, timers, events, queue: writer, nowMs }
  const parts = [
    createDirector(world, script),
    createApplicationKeys({ writer, random, timers, nowMs }),
    createReaders(audit, objects, nowMs),
  ]
  return {
    world,
    step() {
      for (const part of parts) part.step()
    },
  }
}
