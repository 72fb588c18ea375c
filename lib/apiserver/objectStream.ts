import { maxBigInt } from '../core/int64'
import type { ApiResource, KnownObject, ObjectEvent } from './apiEvent'
import type { ListedObject } from './listResource'
import { type ServedObject, storedValueOf, type WatchLine } from './parseObject'

type Change = Extract<WatchLine, { type: 'ADDED' | 'MODIFIED' | 'DELETED' }>

/** A revision, and a time at which no later revision was known. */
export interface Position {
  readonly revision: bigint
  readonly atMs: number
}

/**
 * How a listed version relates to the key's known state:
 * - `first`: it created the object.
 * - `next`: it directly follows the known version.
 * - `created`: the object is new, but earlier versions of it may be missing.
 * - `unknown`: versions may be missing.
 */
export type Succession = 'first' | 'next' | 'created' | 'unknown'

/**
 * The state of one resource's watch, without I/O. Its frontier is the revision up to which it is complete. It also
 * remembers each object's last change, to drop duplicate events and to count the writes since an object's creation.
 */
export class ObjectStream {
  #resource: ApiResource
  /** The prefix of the resource's etcd keys, such as `/registry/deployments/`. */
  readonly keyPrefix: string
  /** The last known version of each object, keyed by the part of its etcd key after the prefix. */
  readonly #known: Map<string, KnownObject>
  /** While the frontier is 0, the resource's changes after this revision are missing. */
  missingAfter = 0n
  /** Every known object was created before this time. */
  knownAtMs = Number.POSITIVE_INFINITY
  /** Set while the API of the resource is removed. That deletes no object, so their state is unknown. */
  isApiRemoved = false
  #frontier: bigint
  /** A watch was quiet up to this revision, but no bookmark has confirmed that. */
  #assumed = 0n
  /** The newest revision received. More events with that revision may follow. */
  #newest: bigint
  #lastChange = 0n
  readonly #seenInNewest = new Set<string>()
  readonly #isRecorded: (key: Uint8Array) => boolean

  constructor(
    resource: ApiResource,
    keyPrefix: string,
    after: bigint,
    known: Iterable<readonly [string, KnownObject]> = [],
    isRecorded: (key: Uint8Array) => boolean = () => true,
  ) {
    this.#isRecorded = isRecorded
    this.#resource = resource
    this.keyPrefix = keyPrefix
    this.#frontier = after
    this.#newest = after
    this.#known = new Map(known)
    for (const { modRevision } of this.#known.values()) this.#lastChange = maxBigInt(this.#lastChange, modRevision)
  }

  get resource(): ApiResource {
    return this.#resource
  }

  /** Updates the API version, which can change in a cluster upgrade. Objects and revisions are unaffected. */
  updateResource(resource: ApiResource): void {
    this.#resource = resource
  }

  /** The revision up to which the stream is complete. */
  get frontier(): bigint {
    return maxBigInt(this.#frontier, this.#assumed)
  }

  /**
   * A watch that resumes here repeats at most one revision. A server whose cache has stalled still ends its watches on
   * time, and delivers the changes later, so only what it has sent counts.
   */
  get resumeAfter(): bigint {
    return this.#frontier
  }

  assumeQuiet(through: bigint): void {
    this.#assumed = maxBigInt(this.#assumed, through)
  }

  get hasObjects(): boolean {
    return this.#known.size > 0
  }

  /** The revision of the newest change that is known to be recorded. */
  get lastChange(): bigint {
    return this.#lastChange
  }

  /** Null if the object does not exist or its creation was not seen. */
  createRevisionOf(name: string): bigint | null {
    return this.#known.get(name)?.createRevision || null
  }

  /** The revision of the object's last known version. Null if it is deleted or was never seen. */
  modRevisionOf(name: string): bigint | null {
    return this.#known.get(name)?.modRevision ?? null
  }

  /** False for an object that the scope excludes. */
  isRecorded(name: string): boolean {
    return this.#isRecorded(Buffer.from(this.keyPrefix + name))
  }

  /** Converts a watch event. Returns null for a duplicate from this or an earlier watch. */
  accept({ type, object, text }: Change): ObjectEvent | null {
    const { revision } = object
    const name = keyTail(object)
    this.#reach(revision)
    const known = this.#known.get(name)
    if (this.#seenInNewest.has(name) && revision === this.#newest) return null
    if (known !== undefined && known.modRevision >= revision) return null
    if (revision === this.#newest) this.#seenInNewest.add(name)
    this.#lastChange = maxBigInt(this.#lastChange, revision)
    if (type === 'DELETED') {
      this.#known.delete(name)
      return deletion(this.keyPrefix + name, revision)
    }
    const version = versionOf(type, revision, type === 'ADDED' ? undefined : known)
    this.#known.set(name, { modRevision: revision, ...version })
    const key = Buffer.from(this.keyPrefix + name)
    return { type: 'put', key, value: storedValueOf(text), modRevision: revision, ...version, leaseId: 0n }
  }

  knows(object: ServedObject): boolean {
    return this.#known.has(keyTail(object))
  }

  /** Whether the object's own timestamp shows that it is newer than every known object. */
  isCreatedLater({ createdAt }: ListedObject): boolean {
    return createdAt !== null && Date.parse(createdAt) > this.knownAtMs
  }

  /** Adds a listed object's name to `alive`. Returns false if this version is already known. */
  isChanged(object: ServedObject, alive: Set<string>): boolean {
    const name = keyTail(object)
    alive.add(name)
    // An object that is excluded from recording is never stored, so it must not count as a missed change.
    return (this.#known.get(name)?.modRevision ?? -1n) < object.revision && this.isRecorded(name)
  }

  /** Converts a version that a list returned. */
  acceptListed(object: ListedObject, succession: Succession): ObjectEvent {
    const name = keyTail(object)
    const version =
      succession === 'first' || succession === 'next'
        ? versionOf('ADDED', object.revision, succession === 'next' ? this.#known.get(name) : undefined)
        : { createRevision: 0n, version: succession === 'created' ? 1n : 0n }
    const known = { modRevision: object.revision, ...version }
    this.#known.set(name, known)
    return { type: 'put', key: Buffer.from(this.keyPrefix + name), value: object.value, ...known, leaseId: 0n }
  }

  /** Yields deletes for the known objects that are missing from the list at `revision`. */
  *deleteUnlisted(alive: ReadonlySet<string>, revision: bigint): Generator<ObjectEvent> {
    for (const name of [...this.#known.keys()]) {
      if (alive.has(name)) continue
      this.#known.delete(name)
      const event = deletion(this.keyPrefix + name, revision)
      if (this.#isRecorded(event.key)) yield event
    }
  }

  /** Marks the stream as complete up to `revision`, after a bookmark or a list. */
  bookmark(revision: bigint): void {
    if (revision > this.#frontier) this.#frontier = revision
    this.#reach(revision)
  }

  /** Notes an event's revision. More events may share it, so the stream is complete only up to the revision before. */
  #reach(revision: bigint): void {
    if (revision <= this.#newest) return
    this.#newest = revision
    this.#seenInNewest.clear()
    if (revision - 1n > this.#frontier) this.#frontier = revision - 1n
  }
}

const none = new Uint8Array(0)

function deletion(key: string, revision: bigint): ObjectEvent {
  const unknown = { createRevision: 0n, version: 0n, leaseId: 0n }
  return { type: 'delete', key: Buffer.from(key), value: none, modRevision: revision, ...unknown }
}

export function keyTail({ namespace, name }: Pick<ServedObject, 'namespace' | 'name'>): string {
  return namespace === null ? name : `${namespace}/${name}`
}

function versionOf(type: 'ADDED' | 'MODIFIED', revision: bigint, known: KnownObject | undefined) {
  // ADDED for an unknown object is its creation. An object whose creation was not seen gets version 0 (unknown).
  if (known === undefined) {
    return type === 'ADDED' ? { createRevision: revision, version: 1n } : { createRevision: 0n, version: 0n }
  }
  const { createRevision, version } = known
  return { createRevision, version: createRevision === 0n ? 0n : version + 1n }
}
