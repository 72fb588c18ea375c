import type { Clock } from '../core/clock'
import { contains } from './keyRequests'
import { type MvccVersion, textOfKey } from './keyspace'
import type { Member } from './member'

/**
 * The watchers of one member. A watcher that has caught up is synced, and receives each revision as it is applied. As
 * in etcd, unsynced watchers catch up in batches of limited size.
 */

export interface Watcher {
  readonly key: Uint8Array
  readonly rangeEnd: Uint8Array
  /** 0n starts after the current revision. */
  readonly startRevision: bigint
  /** `revision` goes into the response header. During a catch-up, it is the member's revision, not the last event's. */
  send(events: readonly MvccVersion[], revision: bigint): void
  compacted(compactRevision: bigint, revision: bigint): void
}

const batchIntervalMs = 100
const revisionsPerBatch = 1_000

export class Watchers {
  readonly #member: Member
  readonly #clock: Clock
  readonly #ended: AbortSignal
  /** The next revision that each watcher needs. */
  readonly #synced = new Map<Watcher, bigint>()
  readonly #unsynced = new Map<Watcher, bigint>()
  #catchingUp = false

  constructor(member: Member, clock: Clock, ended: AbortSignal) {
    this.#member = member
    this.#clock = clock
    this.#ended = ended
    member.onCommit = ({ revision, events }) => {
      for (const [watcher, next] of this.#synced) {
        if (revision < next) continue
        this.#synced.set(watcher, revision + 1n)
        const wanted = events.filter((event) => contains(watcher, textOfKey(event.key)))
        if (wanted.length > 0) watcher.send(wanted, revision)
      }
    }
    member.onReplaced = () => {
      for (const [watcher, next] of this.#synced) this.#unsynced.set(watcher, next)
      this.#synced.clear()
      void this.#catchUp()
    }
  }

  get count(): number {
    return this.#synced.size + this.#unsynced.size
  }

  get slowCount(): number {
    return this.#unsynced.size
  }

  add(watcher: Watcher): void {
    const { revision } = this.#member.state.keyspace
    const { startRevision } = watcher
    if (startRevision === 0n || startRevision > revision) {
      this.#synced.set(watcher, startRevision > revision ? startRevision : revision + 1n)
      return
    }
    this.#unsynced.set(watcher, startRevision)
    void this.#catchUp()
  }

  /** Returns false if the watcher was already removed. */
  remove(watcher: Watcher): boolean {
    return this.#synced.delete(watcher) || this.#unsynced.delete(watcher)
  }

  isSynced(watcher: Watcher): boolean {
    return this.#synced.has(watcher)
  }

  async #catchUp(): Promise<void> {
    if (this.#catchingUp) return
    this.#catchingUp = true
    // Wait half an interval before the first batch. That is the average delay in etcd, which uses a fixed timer.
    await this.#clock.sleep(batchIntervalMs / 2, this.#ended)
    while (this.#unsynced.size > 0 && !this.#ended.aborted) {
      for (const [watcher, next] of this.#unsynced) this.#sendBatch(watcher, next)
      if (this.#unsynced.size > 0) await this.#clock.sleep(batchIntervalMs, this.#ended)
    }
    this.#catchingUp = false
  }

  #sendBatch(watcher: Watcher, next: bigint): void {
    const { keyspace } = this.#member.state
    const { revision, compactRevision } = keyspace
    if (next < compactRevision) {
      this.#unsynced.delete(watcher)
      watcher.compacted(compactRevision, revision)
      return
    }
    const events: MvccVersion[] = []
    let revisions = 0
    let reached = revision
    for (const commit of keyspace.commitsFrom(next)) {
      const wanted = commit.events.filter((event) => contains(watcher, textOfKey(event.key)))
      if (wanted.length === 0) continue
      if (revisions === revisionsPerBatch) {
        reached = commit.revision - 1n
        break
      }
      revisions++
      events.push(...wanted)
    }
    const isDone = reached === revision
    const following = reached + 1n > next ? reached + 1n : next
    this.#unsynced.delete(watcher)
    if (isDone) this.#synced.set(watcher, following)
    else this.#unsynced.set(watcher, following)
    if (events.length > 0) watcher.send(events, revision)
  }
}
