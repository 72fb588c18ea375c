import { isSame } from '../../kubernetes/dependencies/paths'
import type { Random } from '../random'
import { encodeObject } from './encodeObject'
import { type Actor, managedFieldsAfterWrite } from './fieldOwnership'
import { isCustom, isKind, keyOf, kinds } from './kinds'
import type { DemoKind, KindTable, KubeObject, ObjectMeta, OwnerReference } from './objects'

/** Called after etcd has committed a write. */
export type OnWritten = (written: { readonly revision: string; readonly tookMs: number }) => void

/** An ordered queue of writes to etcd. */
export interface WriteQueue {
  put(key: string, value: Buffer | string, leaseId?: string, onWritten?: OnWritten): void
  remove(key: string, onWritten?: OnWritten): void
}

export interface ObjectWrite {
  readonly verb: 'create' | 'update' | 'delete'
  readonly object: KubeObject
  readonly kind: DemoKind
  readonly actor: Actor
}

export type Draft<K extends DemoKind> = Omit<KindTable[K], 'apiVersion' | 'kind' | 'metadata'> & {
  metadata: Partial<ObjectMeta> & { name: string }
}

/**
 * The demo's API server. It keeps objects in memory and writes each change to etcd in the storage format. It sets uid,
 * creationTimestamp, generation and managedFields, and skips writes that change nothing.
 */
export class ObjectStore {
  readonly #byKind = new Map<DemoKind, Map<string, KubeObject>>()
  /**
   * The applications that changed since the last `takeChanged` call for each kind. An object's application is its `app`
   * label, or else its name.
   */
  readonly #changed = new Map<DemoKind, Set<string>>()
  readonly #queue: WriteQueue
  readonly #random: Random
  readonly #nowMs: () => number
  readonly #onWritten: (write: ObjectWrite, ...written: Parameters<OnWritten>) => void

  constructor(options: {
    queue: WriteQueue
    random: Random
    nowMs: () => number
    onWritten?: (write: ObjectWrite, ...written: Parameters<OnWritten>) => void
  }) {
    this.#queue = options.queue
    this.#random = options.random
    this.#nowMs = options.nowMs
    this.#onWritten = options.onWritten ?? (() => {})
  }

  /** Returns the objects whose application has changed since the last call, like the work queue of a controller. */
  takeChanged<K extends DemoKind>(kind: K): KindTable[K][] {
    const changed = this.#changed.get(kind)
    this.#changed.set(kind, new Set())
    return changed?.size === 0 ? [] : this.list(kind).filter((object) => changed?.has(applicationOf(object)) ?? true)
  }

  /** Formats a time as the API server does: RFC 3339 without fractional seconds. */
  time(nowMs = this.#nowMs()): string {
    return new Date(nowMs).toISOString().replace(/\.\d{3}Z$/, 'Z')
  }

  microTime(): string {
    return new Date(this.#nowMs()).toISOString().replace(/Z$/, '000Z')
  }

  get<K extends DemoKind>(kind: K, namespace: string | undefined, name: string): KindTable[K] | null {
    const object = this.#objectsOf(kind).get(keyOf(kind, namespace, name))
    return object === undefined ? null : narrow<K>(object)
  }

  list<K extends DemoKind>(kind: K, namespace?: string): KindTable[K][] {
    const found: KindTable[K][] = []
    for (const object of this.#objectsOf(kind).values()) {
      if (namespace === undefined || object.metadata.namespace === namespace) found.push(narrow<K>(object))
    }
    return found
  }

  ownedBy<K extends DemoKind>(kind: K, owner: KubeObject): KindTable[K][] {
    return this.list(kind, owner.metadata.namespace).filter((object) =>
      object.metadata.ownerReferences?.some((reference) => reference.uid === owner.metadata.uid),
    )
  }

  create<K extends DemoKind>(kind: K, draft: Draft<K>, actor: Actor): KindTable[K] {
    const { apiVersion, generation } = kinds[kind]
    const metadata: ObjectMeta = {
      ...draft.metadata,
      uid: this.#random.uuid(),
      creationTimestamp: this.time(),
      ...(generation ? { generation: 1 } : {}),
    }
    const object = { ...draft, apiVersion, kind, metadata }
    this.#write(null, object, actor)
    return narrow<K>(object)
  }

  /** Applies `change` to a copy and stores it if it differs. Returns the resulting object. */
  update<K extends DemoKind>(object: KindTable[K], actor: Actor, change: (draft: KindTable[K]) => void): KindTable[K] {
    const before = this.#objectsOf(narrowKind(object)).get(keyOfObject(object))
    if (before === undefined) return object
    // managedFields is not copied: it is half of the object's size, and `#write` recomputes it.
    const text = JSON.stringify({ ...before, metadata: { ...before.metadata, managedFields: undefined } })
    const after: KindTable[K] = JSON.parse(text)
    change(after)
    if (JSON.stringify(after) === text) return narrow<K>(before)
    if (kinds[narrowKind(after)].generation && partText(after, 'spec') !== partText(before, 'spec')) {
      after.metadata.generation = (before.metadata.generation ?? 1) + 1
    }
    this.#write(before, after, actor)
    return after
  }

  /** Replaces a top-level field. It is cheap if the value is unchanged, as it is for most status reports. */
  replace<K extends DemoKind, P extends keyof KindTable[K]>(
    object: KindTable[K],
    actor: Actor,
    part: P,
    value: KindTable[K][P],
  ): KindTable[K] {
    if (isSame(object[part], value)) return object
    return this.update<K>(object, actor, (draft) => {
      draft[part] = value
    })
  }

  /** Sets the deletion timestamp and grace period, unless the object is already terminating. */
  markDeleted<K extends DemoKind>(object: KindTable[K], graceSeconds: number): void {
    if (object.metadata.deletionTimestamp !== undefined) return
    this.update(object, { manager: 'kube-apiserver' }, (draft) => {
      draft.metadata.deletionTimestamp = this.time(this.#nowMs() + graceSeconds * 1000)
      draft.metadata.deletionGracePeriodSeconds = graceSeconds
    })
  }

  remove(object: KubeObject, actor: Actor = { manager: 'kube-controller-manager' }): void {
    const key = keyOfObject(object)
    const kind = narrowKind(object)
    if (!this.#objectsOf(kind).delete(key)) return
    this.#noteChange(object)
    this.#queue.remove(key, (written) => this.#onWritten({ verb: 'delete', object, kind, actor }, written))
  }

  /** Adds an object that an earlier run stored in etcd, without writing it. */
  adopt(object: KubeObject): void {
    if (isKind(object.kind)) this.#keep(object)
  }

  #write(before: KubeObject | null, object: KubeObject, actor: Actor): void {
    const managedFields = managedFieldsAfterWrite(before, object, actor, this.time())
    if (managedFields.length > 0) object.metadata.managedFields = managedFields
    this.#keep(object)
    const write = { verb: before === null ? 'create' : 'update', object, kind: narrowKind(object), actor } as const
    const value = isCustom(write.kind) ? Buffer.from(JSON.stringify(object)) : encodeObject(object)
    this.#queue.put(keyOfObject(object), value, undefined, (written) => this.#onWritten(write, written))
  }

  #keep(object: KubeObject): void {
    const kind = narrowKind(object)
    this.#objectsOf(kind).set(keyOfObject(object), object)
    this.#noteChange(object)
  }

  #noteChange(object: KubeObject): void {
    for (const changed of this.#changed.values()) changed.add(applicationOf(object))
  }

  #objectsOf(kind: DemoKind): Map<string, KubeObject> {
    const present = this.#byKind.get(kind)
    if (present !== undefined) return present
    const created = new Map<string, KubeObject>()
    this.#byKind.set(kind, created)
    return created
  }
}

export function ownerReference(owner: KubeObject): OwnerReference {
  const { apiVersion, kind, metadata } = owner
  return { apiVersion, kind, name: metadata.name, uid: metadata.uid, controller: true, blockOwnerDeletion: true }
}

const applicationOf = ({ metadata }: KubeObject) => metadata.labels?.app ?? metadata.name

function partText(object: KubeObject, part: string): string {
  return JSON.stringify(Object.entries(object).find(([name]) => name === part)?.[1] ?? null)
}

function keyOfObject(object: KubeObject): string {
  return keyOf(narrowKind(object), object.metadata.namespace, object.metadata.name)
}

function narrowKind(object: KubeObject): DemoKind {
  if (!isKind(object.kind)) throw new TypeError(`the demo does not support the kind ${object.kind}`)
  return object.kind
}

/** The cast is safe because objects are stored by kind. */
function narrow<K extends DemoKind>(object: KubeObject): KindTable[K] {
  return object as KindTable[K]
}
