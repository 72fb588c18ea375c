import { crc32 } from 'node:zlib'
import { firstIndex } from '../core/firstIndex'
import type { KeyEvent } from '../etcd'
import { etcdError } from './etcdError'

/**
 * One member's MVCC keyspace: all versions of all keys since the last compaction, and the leases. It uses no clock or
 * I/O. Each transaction that writes anything takes exactly one revision.
 */

/** One version of a key. A `delete` has neither a value nor a version number. */
export type MvccVersion = KeyEvent

export interface GrantedLease {
  readonly id: bigint
  readonly ttlSeconds: number
  readonly keys: ReadonlySet<string>
}

export interface Commit {
  readonly revision: bigint
  readonly events: readonly MvccVersion[]
}

interface History {
  readonly key: Uint8Array
  /** In ascending order of revision. */
  versions: MvccVersion[]
}

interface MutableLease extends GrantedLease {
  readonly keys: Set<string>
}

const empty = new Uint8Array(0)

/** Keys are stored as latin1 strings, which map one-to-one to bytes and sort in the same order. */
export function textOfKey(key: Uint8Array): string {
  return Buffer.from(key.buffer, key.byteOffset, key.byteLength).toString('latin1')
}

export class Keyspace {
  /** An etcd that was never written to is at revision 1. */
  revision = 1n
  /** etcd reports -1 until the first compaction. */
  compactRevision = -1n
  readonly #keys = new Map<string, History>()
  /** Every key with a history, in order. */
  #order: string[] = []
  #commits: Commit[] = []
  readonly #leases = new Map<bigint, MutableLease>()
  #valueBytes = 0

  /** Rebuilds a keyspace from `retainedCommits` and later commits. `leases` maps lease IDs to TTLs in seconds. */
  static load(commits: readonly Commit[], leases: ReadonlyMap<bigint, number>, compactRevision: bigint): Keyspace {
    const keyspace = new Keyspace()
    for (const [id, ttlSeconds] of leases) keyspace.grant(id, ttlSeconds)
    for (const commit of commits) {
      for (const version of commit.events) keyspace.add(textOfKey(version.key), version)
      keyspace.#commits.push(commit)
      keyspace.revision = commit.revision
    }
    for (const { id, keys } of keyspace.leases()) if (keys.size === 0) keyspace.#leases.delete(id)
    if (compactRevision > 0n) keyspace.compact(compactRevision)
    return keyspace
  }

  /** The copy shares the versions, which are immutable. */
  clone(): Keyspace {
    const copy = new Keyspace()
    copy.revision = this.revision
    copy.compactRevision = this.compactRevision
    for (const [text, { key, versions }] of this.#keys) copy.#keys.set(text, { key, versions: [...versions] })
    copy.#order = [...this.#order]
    copy.#commits = [...this.#commits]
    for (const [id, lease] of this.#leases) copy.#leases.set(id, { ...lease, keys: new Set(lease.keys) })
    copy.#valueBytes = this.#valueBytes
    return copy
  }

  /** The size of all versions of all keys, which is a lower bound for the database file. */
  get sizeBytes(): number {
    return this.#valueBytes
  }

  /** Runs `work` as one transaction. Returns null if it wrote nothing. */
  write(work: (transaction: Transaction) => void): Commit | null {
    const transaction = new Transaction(this, this.revision + 1n)
    work(transaction)
    if (transaction.events.length === 0) return null
    const commit = { revision: transaction.revision, events: transaction.events }
    this.revision = commit.revision
    this.#commits.push(commit)
    return commit
  }

  /** Yields the live keys in [key, rangeEnd) in order, at `revision` or else at the current revision. */
  *range(key: Uint8Array, rangeEnd: Uint8Array, revision: bigint | null = null): Generator<MvccVersion> {
    for (const text of this.#textsIn(key, rangeEnd)) {
      const version = this.#at(text, revision)
      if (version !== null && version.type === 'put') yield version
    }
  }

  /** Returns the key's current version, including the writes of a running transaction. */
  newest(text: string): MvccVersion | null {
    const version = this.#at(text, null)
    return version?.type === 'put' ? version : null
  }

  checkReadable(revision: bigint): void {
    if (revision > this.revision) throw etcdError('futureRevision')
    if (revision > 0n && revision < this.compactRevision) throw etcdError('compacted')
  }

  /** Returns at most `limit` commits from `revision` on, oldest first. */
  commitsFrom(revision: bigint, limit = Number.POSITIVE_INFINITY): readonly Commit[] {
    const first = this.#commits[0]
    if (first === undefined) return []
    // Each revision has exactly one commit, so its index can be computed.
    const from = revision <= first.revision ? 0 : Number(revision - first.revision)
    return this.#commits.slice(from, from + limit)
  }

  /** Returns all retained history, oldest first, including older versions that were live at the compaction. */
  retainedCommits(): readonly Commit[] {
    const first = this.#commits[0]?.revision ?? this.revision + 1n
    const older = new Map<bigint, MvccVersion[]>()
    for (const { versions } of this.#keys.values()) {
      for (const version of versions) {
        if (version.modRevision >= first) break
        const events = older.get(version.modRevision)
        if (events === undefined) older.set(version.modRevision, [version])
        else events.push(version)
      }
    }
    const before = [...older].map(([revision, events]) => ({ revision, events }))
    return [...before.sort((a, b) => (a.revision < b.revision ? -1 : 1)), ...this.#commits]
  }

  compact(revision: bigint): void {
    if (revision <= this.compactRevision) throw etcdError('compacted')
    if (revision > this.revision) throw etcdError('futureRevision')
    this.compactRevision = revision
    for (const [text, history] of this.#keys) {
      const { versions } = history
      let keep = versions.findIndex((version) => version.modRevision > revision)
      if (keep === -1) keep = versions.length
      const current = versions[keep - 1]
      // Keep the version that is current at the compact revision, because reads at that revision must still work.
      if (current?.type === 'put') keep--
      if (keep === 0) continue
      for (const version of versions.slice(0, keep)) this.#valueBytes -= sizeOf(version)
      history.versions = versions.slice(keep)
      if (history.versions.length === 0) this.#keys.delete(text)
    }
    this.#order = this.#order.filter((text) => this.#keys.has(text))
    const first = this.#commits.findIndex((commit) => commit.revision >= revision)
    this.#commits = first === -1 ? [] : this.#commits.slice(first)
  }

  /** Members with equal data have equal hashes. The value differs from real etcd's. */
  hash(revision: bigint): number {
    const pinned = revision === 0n ? this.revision : revision
    if (pinned > this.revision) throw etcdError('futureRevision')
    if (pinned < this.compactRevision) throw etcdError('compacted')
    let hash = 0
    for (const text of this.#order) {
      for (const version of this.#keys.get(text)?.versions ?? []) {
        if (version.modRevision > pinned) break
        const metadata = `${version.type} ${version.modRevision} ${version.createRevision} ${version.leaseId}`
        hash = crc32(version.value, crc32(metadata, crc32(version.key, hash)))
      }
    }
    return hash
  }

  grant(id: bigint, ttlSeconds: number): void {
    if (this.#leases.has(id)) throw etcdError('leaseExists')
    this.#leases.set(id, { id, ttlSeconds, keys: new Set() })
  }

  /** Deletes the lease's keys in one revision. */
  revoke(id: bigint): Commit | null {
    const lease = this.#leases.get(id)
    if (lease === undefined) throw etcdError('leaseNotFound')
    const keys = [...lease.keys].sort()
    const commit = this.write((transaction) => {
      for (const text of keys) transaction.delete(text)
    })
    this.#leases.delete(id)
    return commit
  }

  lease(id: bigint): GrantedLease | null {
    return this.#leases.get(id) ?? null
  }

  leases(): readonly GrantedLease[] {
    return [...this.#leases.values()]
  }

  /** Only for use by `Transaction` and `load`. */
  add(text: string, version: MvccVersion): void {
    const before = this.newest(text)
    if (before !== null && before.leaseId !== 0n) this.#leases.get(before.leaseId)?.keys.delete(text)
    if (version.leaseId !== 0n) this.#leases.get(version.leaseId)?.keys.add(text)
    this.#valueBytes += sizeOf(version)
    const history = this.#keys.get(text)
    if (history !== undefined) {
      history.versions.push(version)
      return
    }
    this.#keys.set(text, { key: version.key, versions: [version] })
    this.#order.splice(lowerBound(this.#order, text), 0, text)
  }

  *#textsIn(key: Uint8Array, rangeEnd: Uint8Array): Generator<string> {
    const from = textOfKey(key)
    if (rangeEnd.length === 0) {
      if (this.#keys.has(from)) yield from
      return
    }
    const toEnd = rangeEnd.length === 1 && rangeEnd[0] === 0
    const order = this.#order
    const end = toEnd ? order.length : lowerBound(order, textOfKey(rangeEnd))
    for (let i = lowerBound(order, from); i < end; i++) yield order[i] ?? ''
  }

  #at(text: string, revision: bigint | null): MvccVersion | null {
    const versions = this.#keys.get(text)?.versions
    if (versions === undefined) return null
    for (let i = versions.length - 1; i >= 0; i--) {
      const version = versions[i]
      if (version !== undefined && (revision === null || version.modRevision <= revision)) return version
    }
    return null
  }
}

export class Transaction {
  readonly revision: bigint
  readonly events: MvccVersion[] = []
  readonly #keyspace: Keyspace

  constructor(keyspace: Keyspace, revision: bigint) {
    this.#keyspace = keyspace
    this.revision = revision
  }

  /** The revision for response headers: the previous revision before the first write, and the new one after it. */
  get headerRevision(): bigint {
    return this.events.length > 0 ? this.revision : this.revision - 1n
  }

  /** Writes the key and returns its previous version. */
  put(key: Uint8Array, value: Uint8Array, leaseId: bigint): MvccVersion | null {
    if (leaseId !== 0n && this.#keyspace.lease(leaseId) === null) throw etcdError('leaseNotFound')
    const text = textOfKey(key)
    const before = this.#keyspace.newest(text)
    const created = before === null ? this.revision : before.createRevision
    const version = (before?.version ?? 0n) + 1n
    this.#add(text, { type: 'put', key, value, modRevision: this.revision, createRevision: created, version, leaseId })
    return before
  }

  /** Deletes the key and returns its previous version. For a missing key, it returns null and writes nothing. */
  delete(text: string): MvccVersion | null {
    const before = this.#keyspace.newest(text)
    if (before === null) return null
    const { key } = before
    const nothing = { value: empty, createRevision: 0n, version: 0n, leaseId: 0n }
    this.#add(text, { type: 'delete', key, modRevision: this.revision, ...nothing })
    return before
  }

  #add(text: string, version: MvccVersion): void {
    this.#keyspace.add(text, version)
    this.events.push(version)
  }
}

function sizeOf(version: MvccVersion): number {
  return version.key.length + version.value.length + 40
}

function lowerBound(sorted: readonly string[], text: string): number {
  return firstIndex(0, sorted.length, (at) => (sorted[at] ?? '') >= text)
}
