import { encodeObject } from '../kube/encodeObject'
import type { ObjectStore, WriteQueue } from '../kube/objectStore'
import type { KubeObject } from '../kube/objects'
import type { Random } from '../random'

/** Provides the ID of a lease that expires in about ten minutes. */
export interface EventLeases {
  current(): string | undefined
}

const maxRecentEvents = 200

interface RecorderOptions {
  objects: ObjectStore
  queue: WriteQueue
  random: Random
  leases: EventLeases
  nowMs: () => number
}

interface RecentEvent {
  readonly name: string
  readonly uid: string
  readonly firstTimestamp: string
  count: number
}

/**
 * Writes Kubernetes Events under a lease, so that etcd deletes them in batches when it expires. As in client-go, a
 * repeated event increments the count of the existing Event.
 */
export class EventRecorder {
  readonly #known = new Map<string, RecentEvent>()
  readonly #options: RecorderOptions

  constructor(options: RecorderOptions) {
    this.#options = options
  }

  record(about: KubeObject, component: string, type: 'Normal' | 'Warning', reason: string, message: string): void {
    const { objects, queue, random, leases, nowMs } = this.#options
    const namespace = about.metadata.namespace ?? 'default'
    const dedupKey = `${about.metadata.uid}/${reason}/${message}`
    const now = objects.time()
    const known: RecentEvent = this.#known.get(dedupKey) ?? {
      name: `${about.metadata.name}.${BigInt(nowMs()).toString(16)}${random.integer(0, 0xfffff).toString(16).padStart(5, '0')}`,
      uid: random.uuid(),
      firstTimestamp: now,
      count: 0,
    }
    known.count += 1
    this.#remember(dedupKey, known)
    const event = {
      apiVersion: 'v1',
      kind: 'Event',
      metadata: { name: known.name, namespace, uid: known.uid, creationTimestamp: known.firstTimestamp },
      involvedObject: {
        kind: about.kind,
        namespace: about.metadata.namespace,
        name: about.metadata.name,
        uid: about.metadata.uid,
        apiVersion: about.apiVersion,
      },
      reason,
      message,
      source: { component },
      firstTimestamp: known.firstTimestamp,
      lastTimestamp: now,
      count: known.count,
      type,
      reportingComponent: component,
    }
    queue.put(`/registry/events/${namespace}/${known.name}`, encodeObject(event), leases.current())
  }

  #remember(dedupKey: string, known: RecentEvent): void {
    this.#known.delete(dedupKey)
    this.#known.set(dedupKey, known)
    const oldest = this.#known.keys().next().value
    if (this.#known.size > maxRecentEvents && oldest !== undefined) this.#known.delete(oldest)
  }
}
