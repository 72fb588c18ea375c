import { EventRecorder } from '../../../lib/demo/controllers/eventRecorder'
import { Timers } from '../../../lib/demo/controllers/timers'
import type { World } from '../../../lib/demo/controllers/world'
import { ObjectStore, type ObjectWrite, type OnWritten, type WriteQueue } from '../../../lib/demo/kube/objectStore'
import { createRandom } from '../../../lib/demo/random'

export interface RecordedWrite {
  readonly key: string
  /** Null for a deletion. */
  readonly value: Buffer | null
  readonly leaseId: string | undefined
  readonly atMs: number
}

/** Creates the `World` that the demo workload acts on, without etcd. Time is manual, and writes stay in memory. */
export function createDemoWorld(
  seed: number,
  onWritten: (write: ObjectWrite, ...written: Parameters<OnWritten>) => void = () => {},
) {
  const writes: RecordedWrite[] = []
  let atMs = Date.UTC(2026, 0, 15, 12, 0, 0)
  const nowMs = () => atMs
  const queue: WriteQueue = {
    put(key, value, leaseId, onDone) {
      writes.push({ key, value: Buffer.from(value), leaseId, atMs })
      onDone?.({ revision: String(writes.length), tookMs: 1 })
    },
    remove(key, onDone) {
      writes.push({ key, value: null, leaseId: undefined, atMs })
      onDone?.({ revision: String(writes.length), tookMs: 1 })
    },
  }
  const random = createRandom(seed)
  const objects = new ObjectStore({ queue, random, nowMs, onWritten })
  const timers = new Timers(nowMs)
  const events = new EventRecorder({ objects, queue, random, nowMs, leases: { current: () => '77' } })
  const world: World = { objects, random, timers, events, queue, nowMs }
  return {
    world,
    writes,
    pass(ms: number) {
      atMs += ms
    },
  }
}
