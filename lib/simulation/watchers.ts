import type { Clock } from '../core/clock'
import { contains } from './keyRequests'
import { textOfKey, type Version } from './keyspace'
import type { Member } from './member'

/**
 * The watchers of one member. Synced watchers receive each revision as it is applied. As in etcd, unsynced watchers
 * catch up in batches of limited size, with the head revision in the header.
 */

export interface Watcher {
  readonly key: Uint8Array
  readonly rangeEnd: Uint8Array
  /** 0n starts after the current revision. */
  readonly startRevision: bigint
  /** `revision` is for the header. While catching up, it is the head and not the revision of the last event. */
  tell(events: readonly Version[], revision: bigint): void
  compacted(compactRevision: bigint, revision: bigint): void
}

const roundMs = 100
const revisionsPerRound = 1_000

export class Watchers {
  readonly #member: Member
  readonly #clock: Clock
  readonly #ended: AbortSignal
  /** The next revision that each watcher needs. */
  readonly #synced = new Map<Watcher, bigint>()
  readonly #behind = new Map<Watcher, bigint>()
  #catchingUp = false

  constructor(member: Member, clock: Clock, ended: AbortSignal) {
    this.#member = member
    this.#clock = clock
    this.#ended = ended
    member.onCommit = ({ revision, events }) => {
      for (const [watcher, next] of this.#synced) {
        if (revision < next) continue
        this.#synced.set(watcher, revision + 1n)
        this.#tell(watcher, events, revision)
      }
    }
    member.onReplaced = () => {
      for (const [watcher, next] of this.#synced) this.#behind.set(watcher, next)
      this.#synced.clear()
      void this.#catchUp()
    }
  }

  get count(): number {
    return this.#synced.size + this.#behind.size
  }

  get slowCount(): number {
    return this.#behind.size
  }

  add(watcher: Watcher): void {
    const { revision } = this.#member.state.keyspace
    const { startRevision } = watcher
    if (startRevision === 0n || startRevision > revision) {
      this.#synced.set(watcher, startRevision > revision ? startRevision : revision + 1n)
      return
    }
    this.#behind.set(watcher, startRevision)
    void this.#catchUp()
  }

  /** Returns false if it was already removed. */
  remove(watcher: Watcher): boolean {
    return this.#synced.delete(watcher) || this.#behind.delete(watcher)
  }

  isSynced(watcher: Watcher): boolean {
    return this.#synced.has(watcher)
  }

  async #catchUp(): Promise<void> {
    if (this.#catchingUp) return
    this.#catchingUp = true
    // The first batch follows the store's ticker, not the request.
    await this.#clock.sleep(roundMs / 2, this.#ended)
    while (this.#behind.size > 0 && !this.#ended.aborted) {
      for (const [watcher, next] of this.#behind) this.#round(watcher, next)
      if (this.#behind.size > 0) await this.#clock.sleep(roundMs, this.#ended)
    }
    this.#catchingUp = false
  }

  #round(watcher: Watcher, next: bigint): void {
    const { keyspace } = this.#member.state
    const { revision, compactRevision } = keyspace
    if (next < compactRevision) {
      this.#behind.delete(watcher)
      watcher.compacted(compactRevision, revision)
      return
    }
    const events: Version[] = []
    let revisions = 0
    let reached = revision
    for (const commit of keyspace.commitsFrom(next)) {
      const wanted = commit.events.filter((event) => contains(watcher, textOfKey(event.key)))
      if (wanted.length === 0) continue
      if (revisions === revisionsPerRound) {
        reached = commit.revision - 1n
        break
      }
      revisions++
      events.push(...wanted)
    }
    const isDone = reached === revision
    const following = reached + 1n > next ? reached + 1n : next
    this.#behind.delete(watcher)
    if (isDone) this.#synced.set(watcher, following)
    else this.#behind.set(watcher, following)
    if (events.length > 0) watcher.tell(events, revision)
  }

  #tell(watcher: Watcher, events: readonly Version[], revision: bigint): void {
    const wanted = events.filter((event) => contains(watcher, textOfKey(event.key)))
    if (wanted.length > 0) watcher.tell(wanted, revision)
  }
}
