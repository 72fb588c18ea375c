import type { Clock } from '../../../core/clock'
import { errorMessage } from '../../../core/errors'
import type { Log } from '../../../core/log'
import { linkedAbort } from '../../../core/time/linkedAbort'
import {
  areComparable,
  differs,
  disagrees,
  type HashRound,
  type HashTarget,
  hashRound,
  incomparable,
  judgeHashes,
  type MemberHash,
  pinnedRevision,
  requestHashes,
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
/** After a member has stopped, returned or been replaced, the next check waits for only one such part of the interval. */
const intervalParts = 12
/** HashKV scans the whole database, and other requests to the member can wait for it. Up to this size, it is quick. */
const smallDatabaseBytes = 128 * 1024 ** 2

export class HashChecker {
  readonly #targets: () => readonly HashTarget[]
  readonly #clock: Clock
  readonly #log: Log
  #hashes: ReadonlyMap<string, MemberHash> = new Map()
  #compactRevision: bigint | null = null
  #denied = false
  /** Ends the pause after a denial, also that of a check which is still running. */
  #retry = new AbortController()
  #voterIds: readonly string[] = []
  #respondingIds = ''
  #haveMembersChanged = false
  /** The hash of the last majority whose data had not changed. */
  #agreed: MemberHash | null = null
  #hasMajorityChanged = false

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

  retryDenied(): void {
    this.#retry.abort()
  }

  forget(): void {
    this.#hashes = new Map()
    this.#compactRevision = null
    this.#agreed = null
    this.#hasMajorityChanged = false
  }

  /** Takes the member list of a poll. A majority that included a removed member no longer counts. */
  noteMembers(voterIds: readonly string[]): void {
    const respondingIds = this.#targets()
      .map(({ memberId }) => memberId)
      .sort()
      .join()
    const isReconfigured = voterIds.toSorted().join() !== this.#voterIds.join()
    this.#haveMembersChanged ||= isReconfigured || respondingIds !== this.#respondingIds
    this.#respondingIds = respondingIds
    if (!isReconfigured) return
    this.#voterIds = voterIds.toSorted()
    this.#hashes = this.#judged(new Map([...this.#hashes].filter(([id]) => voterIds.includes(id))))
  }

  /** Checks until the signal aborts. The interval grows with the database, so hashing costs the same share of time. */
  async run(shortestMs: number, signal: AbortSignal, dbSizeBytes = () => 0): Promise<void> {
    const scaledMs = () => shortestMs * Math.max(1, dbSizeBytes() / smallDatabaseBytes)
    await this.#clock.sleep(Math.min(firstCheckMs, shortestMs), signal)
    // A large database is not hashed at the start, when the first keyspace read already puts load on the member.
    if (scaledMs() > shortestMs) await this.#clock.sleep(scaledMs(), signal)
    while (!signal.aborted) {
      this.#haveMembersChanged = false
      this.#retry = new AbortController()
      const compactedAt = await this.#check(signal)
      const intervalMs = scaledMs()
      const pauseMs = this.#denied ? Math.max(deniedRetryMs, intervalMs) : intervalMs
      if (compactedAt !== null) await this.#waitForWrite(compactedAt, pauseMs, signal)
      else if (this.#denied) await this.#waitForPermission(pauseMs, signal)
      else await this.#waitForChange(pauseMs, signal)
    }
  }

  async #waitForPermission(maxWaitMs: number, signal: AbortSignal): Promise<void> {
    const either = linkedAbort(signal, this.#retry.signal)
    await this.#clock.sleep(maxWaitMs, either.signal).finally(either.release)
  }

  /** A member's files change while it is stopped, and a repair must not rest on the hashes from before. */
  async #waitForChange(maxWaitMs: number, signal: AbortSignal): Promise<void> {
    for (let part = 0; part < intervalParts && !signal.aborted; part++) {
      await this.#clock.sleep(maxWaitMs / intervalParts, signal)
      if (this.#haveMembersChanged) return
    }
  }

  /** Returns the compacted revision if compaction prevented all hashes, and null otherwise. */
  async #check(signal: AbortSignal): Promise<bigint | null> {
    try {
      const round = await this.#confirmedRound(signal)
      await this.#checkMajority(round, signal)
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

  /**
   * The data of a past revision cannot change. If a majority outvotes a member, but no longer has the hash that was
   * agreed earlier, it may be the corrupt side. A compaction makes the earlier hash unavailable, and the last finding stays.
   */
  async #checkMajority(round: HashRound, signal: AbortSignal): Promise<void> {
    const judged = judgeHashes(round.hashes, this.#voterIds.length || round.hashes.size)
    const [memberId, hash] = [...judged].find(([, { agrees }]) => agrees) ?? []
    if (hash === undefined) return
    const agreed = this.#agreed
    if (disagrees(round) && agreed !== null) {
      const target = this.#targets().filter((one) => one.memberId === memberId)
      const [again] = (await requestHashes(target, BigInt(agreed.revision), signal)).hashes.values()
      if (again !== undefined && areComparable(again, agreed)) this.#hasMajorityChanged = again.value !== agreed.value
    } else if (judged.size >= this.#voterIds.length) this.#hasMajorityChanged = false
    if (!this.#hasMajorityChanged) this.#agreed = hash
  }

  #judged(hashes: ReadonlyMap<string, MemberHash>): ReadonlyMap<string, MemberHash> {
    const judged = judgeHashes(hashes, this.#voterIds.length || hashes.size)
    if (!this.#hasMajorityChanged) return judged
    return new Map([...judged].map(([id, hash]) => [id, { ...hash, agrees: null, dispute: 'majority-changed' }]))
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
    if (round.hashes.size === 0) return
    const isVoter = (id: string) => this.#voterIds.length === 0 || this.#voterIds.includes(id)
    const judged = this.#judged(new Map([...round.hashes].filter(([id]) => isVoter(id))))
    const hasMajority = [...judged.values()].some(({ agrees }) => agrees)
    // A member that did not respond is still known to differ, but no longer known to agree.
    const kept = [...this.#hashes].filter(([, hash]) => (hasMajority ? hash.agrees === false : differs(hash)))
    this.#hashes = new Map([...kept, ...judged])
  }
}
