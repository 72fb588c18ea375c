import type { Clock } from '../../../core/clock'
import { errorMessage } from '../../../core/errors'
import type { Log } from '../../../core/log'
import {
  disagrees,
  type HashRound,
  type HashTarget,
  hashRound,
  incomparable,
  type MemberHash,
  pinnedRevision,
} from './hashCheck'

/** Periodically compares the members' hashes, and keeps the latest hash of each. */

/** The first check comes soon after the start, when the members are known. */
const firstCheckMs = 10_000
/** A difference is checked again after this delay before it is reported. */
const confirmMs = 2_000
/** The retry delay after HashKV is denied. etcd counts a denial as a failed call, and only an operator can fix it. */
const deniedRetryMs = 6 * 3_600_000
/** How often to check for a new write while no revision can be hashed. */
const nextWriteMs = 5_000
/** HashKV scans the whole database, and other requests to the member can wait for it. Up to this size, it is quick. */
const smallDatabaseBytes = 128 * 1024 ** 2

export class HashChecker {
  readonly #targets: () => readonly HashTarget[]
  readonly #clock: Clock
  readonly #log: Log
  #hashes: ReadonlyMap<string, MemberHash> = new Map()
  #compactRevision: bigint | null = null
  #denied = false

  /** `targets` must exclude learners, which do not serve HashKV. */
  constructor(targets: () => readonly HashTarget[], clock: Clock, log: Log) {
    this.#targets = targets
    this.#clock = clock
    this.#log = log
  }

  get hashes(): ReadonlyMap<string, MemberHash> {
    return this.#hashes
  }

  /** The user lacks the root role, which HashKV requires in every etcd version. */
  get denied(): boolean {
    return this.#denied
  }

  /** The highest compact revision that a member has reported. */
  get compactRevision(): bigint | null {
    return this.#compactRevision
  }

  forget(): void {
    this.#hashes = new Map()
    this.#compactRevision = null
  }

  /** Checks until the signal aborts. The interval grows with the database, so hashing costs the same share of time. */
  async run(shortestMs: number, signal: AbortSignal, dbSizeBytes = () => 0): Promise<void> {
    const scaledMs = () => shortestMs * Math.max(1, dbSizeBytes() / smallDatabaseBytes)
    await this.#clock.sleep(Math.min(firstCheckMs, shortestMs), signal)
    // A large database is not hashed at the start, when the first keyspace read already puts load on the member.
    if (scaledMs() > shortestMs) await this.#clock.sleep(scaledMs(), signal)
    while (!signal.aborted) {
      const compactedAt = await this.#check(signal)
      const intervalMs = scaledMs()
      const pauseMs = this.#denied ? Math.max(deniedRetryMs, intervalMs) : intervalMs
      if (compactedAt === null) await this.#clock.sleep(pauseMs, signal)
      else await this.#waitForWrite(compactedAt, pauseMs, signal)
    }
  }

  /** Returns the compacted revision if compaction prevented all hashes, and null otherwise. */
  async #check(signal: AbortSignal): Promise<bigint | null> {
    try {
      const round = await this.#confirmedRound(signal)
      if (signal.aborted) return null
      this.#applyRound(round)
      return round.hashes.size === 0 ? round.compactedAt : null
    } catch (error) {
      this.#log(`the hash check failed: ${errorMessage(error)}`, 'warn')
      return null
    }
  }

  /** Waits until a revision after `since` can be hashed, for at most `maxWaitMs`. */
  async #waitForWrite(since: bigint, maxWaitMs: number, signal: AbortSignal): Promise<void> {
    for (let waitedMs = 0; waitedMs < maxWaitMs && !signal.aborted; waitedMs += nextWriteMs) {
      await this.#clock.sleep(nextWriteMs, signal)
      const revisions = this.#targets().map((target) => target.revision)
      if (pinnedRevision(revisions, since + 1n) !== null) return
    }
  }

  async #confirmedRound(signal: AbortSignal): Promise<HashRound> {
    const first = await this.#round(signal)
    if (!disagrees(first) && !incomparable(first)) return first
    await this.#clock.sleep(confirmMs, signal)
    return await this.#round(signal)
  }

  #round(signal: AbortSignal): Promise<HashRound> {
    return hashRound(this.#targets(), this.#compactRevision ?? 0n, signal)
  }

  #applyRound(round: HashRound): void {
    this.#denied = round.denied
    if (round.denied) this.#hashes = new Map()
    if (disagrees(round)) {
      const values = [...round.hashes].map(([id, hash]) => `${id} has ${hash.value} at revision ${hash.revision}`)
      this.#log(`the members have different keyspace hashes: ${values.join(', ')}`, 'error')
    }
    for (const [id, error] of round.failures)
      this.#log(`failed to get the hash of member ${id}: ${errorMessage(error)}`)
    const compacted = round.compactRevision
    if (compacted !== null && compacted > (this.#compactRevision ?? -1n)) this.#compactRevision = compacted
    // A member that did not respond keeps its previous hash and revision.
    const present = new Set(this.#targets().map((t) => t.memberId))
    const kept = [...this.#hashes].filter(([id]) => present.has(id))
    this.#hashes = new Map([...kept, ...round.hashes])
  }
}
