import { outdatedParts, type UnreadableResource } from '../contract'
import { AppError } from '../core/errors'
import { byteText } from '../core/text/byteText'
import { bytesOfText, prefixRange } from '../core/text/keyBytes'
import { builtInResources } from '../kubernetes/decode/builtInResources'
import { decodeStored } from '../kubernetes/decode/decodedObjectCache'
import type { JsonObject } from '../kubernetes/decode/decodeObject'
import { storagePrefix } from '../kubernetes/decode/storagePrefix'
import { readFingerprint } from '../kubernetes/redact/fingerprint'
import { entryPlaceholders } from '../kubernetes/redact/placeholder'
import type { AuditRequest, AuthorName } from '../store/interfaces/audit'
import type { ChangeFilter, ChangeRow, ClusterRow, StoreReader, ValueRow } from '../store/store'
import type { Chain, ObjectFinding } from './chain'
import { sharedRead } from './sharedReads'
import type { ObjectChange, ObjectVersion } from './version'

/** The part of a request's context that the engine needs. */
interface Scope {
  readonly reader: StoreReader
}

export interface ExplainPoint {
  readonly epoch: number
  readonly revision: bigint
  readonly atMs: number
}

/** The rules that call each other recursively. Other rules call them through the wrappers in follow.ts. */
interface RecursiveRules {
  traceChange(history: ObjectHistory, change: ObjectChange): Promise<Chain>
  backendFinding(history: ObjectHistory, namespace: string, name: string, at: bigint): Promise<ObjectFinding | null>
  podsFinding(history: ObjectHistory, workload: ObjectVersion, at: bigint): Promise<ObjectFinding | null>
}

const maxListed = 2_000
/** The estimated memory of a change without its value, and of a decoded object over its stored size. */
const [rowBytes, decodedFactor] = [600, 3]
const groupOfResource = new Map([...builtInResources.values()].map(({ resource, group }) => [resource, group]))

export const keyTextOf = ({ key }: { readonly key: Uint8Array }): string => Buffer.from(key).toString('utf8')

interface Listed {
  readonly versions: Map<string, { epoch: string; revision: bigint; version: Promise<ObjectVersion | null> }>
  /** How many objects were read for lists. */
  reads: number
}
const listedByScope = new WeakMap<Scope, Listed>()

/** Returns the cache of listed objects. All explanations of a request share it, as each can list thousands of Nodes. */
export function listedBy(scope: Scope): Listed {
  const listed = listedByScope.get(scope) ?? { versions: new Map(), reads: 0 }
  listedByScope.set(scope, listed)
  return listed
}

/** Cached, indexed reads of the objects of one epoch. One instance serves one explanation. */
export class ObjectHistory {
  /** Set if a search reached a limit, or needed history that is not recorded or not accessible. */
  isIncomplete = false
  /** The keys that rules have examined. Their recent changes are listed if no cause is found. */
  readonly examined = new Set<string>()
  /** The Services that `backendProblemOf` has already checked. */
  readonly followed = new Set<string>()
  readonly #cache = new Map<string, Promise<unknown>>()

  constructor(
    readonly scope: Scope,
    readonly cluster: ClusterRow,
    /** The point in history that is being explained. */
    readonly now: ExplainPoint,
    /** The API server's key prefix, such as `/registry/`. */
    readonly root: string,
    readonly rules: RecursiveRules,
    /** The resources that are not being recorded at present. */
    readonly unreadable: readonly UnreadableResource[],
  ) {}

  cached<T>(id: string, read: () => Promise<T>): Promise<T> {
    // The cast is safe, because each kind of ID has one type of result.
    const result = (this.#cache.get(id) as Promise<T> | undefined) ?? read()
    this.#cache.set(id, result)
    return result
  }

  #shared<T>(id: string, read: () => Promise<T>, bytesOf: (result: T) => number): Promise<T> {
    return sharedRead(this.scope, `${this.cluster.id} ${this.now.epoch} ${id}`, read, bytesOf)
  }

  /** The key of an object. With an empty name, it is the prefix of all such objects. */
  keyOf(resource: string, namespace: string | null, name = ''): string {
    const [plural = '', ...domain] = resource.split('.')
    const prefix = storagePrefix(this.root, { plural, group: groupOfResource.get(resource) ?? domain.join('.') })
    return `${prefix}${namespace ? `${namespace}/` : ''}${name}`
  }

  /** Newest first, unless `order` is set. Routine work counts as an edit, because it can be a cause too. */
  async changes(filter: ChangeFilter, limit: number, order: 'asc' | 'desc' = 'desc'): Promise<ChangeRow[]> {
    const within: ChangeFilter = { epoch: this.now.epoch, toRevision: this.now.revision, routine: 'all', ...filter }
    const read = () => this.scope.reader.changes(this.cluster, within, { order, limit, after: null })
    const id = `changes ${order} ${limit} ${textOfFilter(within)}`
    return [...(await this.#shared(id, read, (rows) => rows.length * rowBytes))]
  }

  /** The key's newest change at or below the revision. If retention pruned it, the newest one that remains. */
  rowAt(key: string, revision: bigint): Promise<ValueRow | null> {
    const read = (at: bigint) =>
      this.#shared(
        `row ${at} ${key}`,
        () => this.scope.reader.valueAt(this.cluster, this.now.epoch, bytesOfText(key), at),
        (row) => rowBytes + (row?.value?.length ?? 0),
      )
    return this.cached(`row ${revision} ${key}`, () =>
      read(revision).catch(async (error: unknown) => {
        if (!(error instanceof AppError) || error.code !== 'NOT_COVERED') throw error
        this.isIncomplete = true
        const [kept] = await this.changes({ key: bytesOfText(key), toRevision: revision }, 1)
        return kept === undefined ? null : read(kept.revision)
      }),
    )
  }

  /** Null if the object did not exist at the revision. */
  at(key: string, revision: bigint): Promise<ObjectVersion | null> {
    return this.cached(`version ${revision} ${key}`, async () => {
      const row = await this.rowAt(key, revision)
      if (row === null || row.op === 'delete') return null
      const bytes = rowBytes + decodedFactor * (row.value?.length ?? 0)
      return this.#shared(
        `version ${row.revision} ${key}`,
        async () => versionOf(row),
        () => bytes,
      )
    })
  }

  /** Like `at`, but returns the last version of a deleted object. */
  async lastAt(key: string, revision: bigint): Promise<ObjectVersion | null> {
    const row = await this.rowAt(key, revision)
    return row && this.at(key, row.op === 'delete' ? row.revision - 1n : revision)
  }

  get(resource: string, namespace: string | null, name: string, revision: bigint): Promise<ObjectVersion | null> {
    return this.at(this.keyOf(resource, namespace, name), revision)
  }

  /** The objects under a prefix at the revision. Returns null if there are too many. */
  list(prefix: string, revision: bigint): Promise<ObjectVersion[] | null> {
    return this.cached(`list ${revision} ${prefix}`, async () => {
      const page = { limit: maxListed + 1, afterKey: null }
      const keys = await this.scope.reader.keysAt(this.cluster, this.now.epoch, revision, prefixRange(prefix), page)
      if (keys.length > maxListed) {
        this.isIncomplete = true
        return null
      }
      const listed = listedBy(this.scope)
      const versions = await Promise.all(
        keys.map((one) => {
          const [key, epoch] = [keyTextOf(one), `${this.cluster.id} ${this.now.epoch}`]
          const known = listed.versions.get(key)
          if (known?.epoch === epoch && known.revision === one.modRevision) return known.version
          const version = this.at(key, one.modRevision)
          listed.versions.set(key, { epoch, revision: one.modRevision, version })
          listed.reads++
          return version
        }),
      )
      return versions.filter((one) => one !== null)
    })
  }

  async all(resource: string, namespace: string | null, revision: bigint): Promise<ObjectVersion[]> {
    return (await this.list(this.keyOf(resource, namespace), revision)) ?? []
  }

  /** The Events about an object, newest first, including expired ones. */
  events({ namespace, name, object }: ObjectVersion, revision: bigint): Promise<ObjectVersion[]> {
    const prefix = this.keyOf('events', namespace ?? 'default', `${name}.`)
    return this.cached(`events ${revision} ${prefix} ${object.kind}`, async () => {
      const range = { from: 0n, to: revision, limit: 50 }
      const rows = await this.scope.reader.lastVersions(this.cluster, this.now.epoch, prefixRange(prefix), range)
      return rows.map(versionOf).filter((event) => {
        const about = (event.object.involvedObject ?? event.object.regarding) as JsonObject | undefined
        return about?.kind === object.kind && about?.name === name
      })
    })
  }

  /**
   * Whether a missing key proves that the object did not exist. A missing key proves nothing if the resource is hidden
   * from the caller or is not recorded.
   */
  async canSee(resource: string, namespace: string | null): Promise<boolean> {
    const hasAny = (prefix: string) =>
      this.cached(`any ${prefix}`, async () => {
        const { epoch, revision } = this.now
        const page = { limit: 1, afterKey: null }
        return (await this.scope.reader.keysAt(this.cluster, epoch, revision, prefixRange(prefix), page)).length > 0
      })
    const isScoped = this.cluster.epochs.some(({ epoch, scope }) => epoch === this.now.epoch && scope !== undefined)
    // Many installations deny etcdscope access to Secrets.
    const mayBeOmitted = isScoped || (resource === 'secrets' && this.cluster.source === 'apiserver')
    const isAccessible =
      (await hasAny(this.keyOf('namespaces', null))) ||
      (namespace !== null && (await this.changes({ namespaces: [namespace] }, 1)).length > 0) ||
      (await hasAny(this.keyOf(resource, namespace)))
    const isVisible =
      isAccessible &&
      !this.#isUnread(resource, namespace) &&
      (!mayBeOmitted ||
        (await hasAny(this.keyOf(resource, null))) ||
        (await this.changes({ resources: [resource] }, 1)).length > 0)
    if (!isVisible) this.isIncomplete = true
    return isVisible
  }

  /** Whether the resource could not be read at the point, or was still waiting for its first list. */
  #isUnread(resource: string, namespace: string | null): boolean {
    const { cluster, now } = this
    const prefix = this.keyOf(resource, namespace)
    const isListedLater = cluster.gaps.some(
      ({ epoch, kind, toRevision, keyPrefixes = [] }) =>
        epoch === now.epoch &&
        kind === 'first-list' &&
        now.revision < toRevision &&
        keyPrefixes.some((own) => prefix.startsWith(own)),
    )
    const resources = this.unreadable
      .filter(({ since }) => Date.parse(since) <= now.atMs)
      .map(({ resource: name, since }) => ({ resource: name, asOf: since, reason: 'unreadable' as const }))
    return isListedLater || outdatedParts({ resources }, { resources: [resource], namespace }).length > 0
  }

  /**
   * Whether a version was found by listing all objects again. If so, it may combine several changes by unknown authors.
   * The origin `resync` alone does not show this. A single change from a lagging API server watch has that origin too,
   * but is outside any gap in the history.
   */
  isRelisted(row: ChangeRow): boolean {
    if (row.origin !== 'resync') return false
    if (this.cluster.source === 'etcd' || (row.op === 'create' && row.createRevision === 0n)) return true
    return this.cluster.gaps.some(
      ({ epoch, fromRevision, toRevision, keyPrefixes = [''] }) =>
        epoch === row.epoch &&
        fromRevision <= row.revision &&
        row.revision <= toRevision &&
        keyPrefixes.some((prefix) => keyTextOf(row).startsWith(prefix)),
    )
  }

  /** Returns the revision that was current `ms` milliseconds before a version. */
  async revisionBefore({ atMs }: { readonly atMs: number }, ms: number): Promise<bigint> {
    return (await this.scope.reader.revisionAt(this.cluster, this.now.epoch, atMs - ms)) ?? 0n
  }

  /** The request that wrote a revision. Null if it is unknown, or if several users could have made it. */
  requestOf(revision: bigint) {
    return this.cached(`request ${revision}`, async () => {
      const [found] = await this.scope.reader.authorsOf(this.cluster, [{ epoch: this.now.epoch, revision }])
      return found === undefined || found.certainty === 'oneOf' ? null : found.request
    })
  }

  /** Like {@link requestOf}, but the name of the author is still known after the request has expired. */
  async authorOf(revision: bigint): Promise<(AuthorName & Partial<AuditRequest>) | null> {
    const request = await this.requestOf(revision)
    if (request !== null) return request
    return this.cached(`author ${revision}`, async () => {
      const [found] = await this.scope.reader.authorNames(this.cluster, [{ epoch: this.now.epoch, revision }])
      return found === undefined || found.certainty === 'oneOf' ? null : found.candidates[0]
    })
  }
}

const textOfFilter = ({ key, keyRange, ...others }: ChangeFilter) =>
  JSON.stringify([[key, keyRange?.from, keyRange?.to].map((bytes) => bytes && byteText(bytes)), others], (_, value) =>
    typeof value === 'bigint' ? String(value) : value,
  )

type StoredVersion = Pick<ValueRow, 'key' | 'resource' | 'namespace' | 'name' | 'revision' | 'atMs' | 'value'> &
  Partial<Pick<ValueRow, 'fingerprint'>>

function versionOf(row: StoredVersion): ObjectVersion {
  const { namespace, revision, atMs } = row
  const [key, resource] = [keyTextOf(row), row.resource ?? '']
  const name = row.name ?? key
  const object = (row.value && decodeStored(row.value).object) ?? secretOf(row) ?? { metadata: { name } }
  return { key, resource, namespace, name, revision, atMs, object }
}

/** Rebuilds a Secret with fingerprints in place of its values, so that rules can compare its entries. */
function secretOf({ resource, name, fingerprint }: StoredVersion): JsonObject | null {
  if (resource !== 'secrets' || !fingerprint) return null
  const parsed = readFingerprint(fingerprint)
  const metadata = { ...parsed.secret?.metadata, name }
  const data = entryPlaceholders(parsed)
  return data === null ? { metadata } : { kind: 'Secret', metadata, data }
}
