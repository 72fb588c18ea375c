import { type Member, quorumSize } from '../../../contract'
import { AppError } from '../../../core/errors'
import { maxBigInt, minBigInt } from '../../../core/int64'
import { RevisionCompactedError } from '../../../etcd'
import type { HashResult } from '../memberTransport'

/**
 * Checks that the members have the same keyspace. HashKV results are comparable only if both the revision and the
 * compact revision are equal. etcd 3.4 and 3.5 do not report the hashed revision, so the request pins it. Members
 * compact at different times, so a difference counts only if a second round shows it too.
 */

export type MemberHash = NonNullable<Member['hash']>

export interface HashTarget {
  readonly memberId: string
  readonly revision: bigint
  hashKv(revision: bigint, signal: AbortSignal): Promise<HashResult>
}

export interface HashRound {
  readonly hashes: ReadonlyMap<string, MemberHash>
  readonly compactRevision: bigint | null
  /** Errors by member ID. */
  readonly failures: ReadonlyMap<string, unknown>
  /** The user lacks permission for HashKV. */
  readonly denied: boolean
  /** A revision that turned out to be compacted. Only a newer one can be hashed. */
  readonly compactedAt: bigint | null
}

export interface RevisionHash {
  readonly memberId: string
  readonly revision: bigint
  readonly result: HashResult
}

/**
 * Returns the newest revision that all members have, or null if there is none. A member that is behind the compact
 * revision is ignored, because the other members can no longer hash its revision.
 */
export function pinnedRevision(revisions: readonly bigint[], compactRevision: bigint): bigint | null {
  const available = revisions.filter((revision) => revision > 0n && revision >= compactRevision)
  return available.length === 0 ? null : available.reduce(minBigInt)
}

/**
 * Marks whether each hash matches that of a majority of all voters. A majority of those that responded is not enough,
 * because the silent ones can side with the others.
 */
export function judgeHashes(hashes: ReadonlyMap<string, MemberHash>, voters: number): Map<string, MemberHash> {
  return new Map(
    [...hashes].map(([id, { revision, compactRevision, value }]): [string, MemberHash] => {
      const own = { revision, compactRevision, value }
      const values = [...hashes.values()].filter((other) => areComparable(own, other)).map((other) => other.value)
      const majority = values.find((one) => values.filter((other) => other === one).length >= quorumSize(voters))
      if (majority !== undefined && values.length > 1) return [id, { ...own, agrees: value === majority }]
      const isDisputed = values.some((other) => other !== value)
      return [id, { ...own, agrees: null, ...(isDisputed && { dispute: 'no-majority' as const }) }]
    }),
  )
}

type HashPoint = Pick<MemberHash, 'revision' | 'compactRevision'>

export const areComparable = (a: HashPoint, b: HashPoint) =>
  a.revision === b.revision && a.compactRevision === b.compactRevision

export function compareHashes(results: readonly RevisionHash[], voters = results.length): Map<string, MemberHash> {
  const hashes = results.map(({ memberId, revision, result }): [string, MemberHash] => [
    memberId,
    {
      revision: revision.toString(),
      // etcd reports -1 before the first compaction.
      compactRevision: maxBigInt(0n, result.compactRevision).toString(),
      value: result.hash.toString(16).padStart(8, '0'),
      agrees: null,
    },
  ])
  return judgeHashes(new Map(hashes), voters)
}

/** Hashes all targets at one revision. `compactRevision` is the highest known compact revision. */
export async function hashRound(
  targets: readonly HashTarget[],
  compactRevision: bigint,
  signal: AbortSignal,
): Promise<HashRound> {
  let compactedAt: bigint | null = null
  for (;;) {
    const floor: bigint = compactedAt === null ? compactRevision : maxBigInt(compactRevision, compactedAt + 1n)
    const revisions = targets.map((target) => target.revision)
    const pinned = pinnedRevision(revisions, floor)
    const eligible = pinned === null ? [] : targets.filter(({ revision }) => revision >= pinned)
    const round = await requestHashes(eligible, pinned ?? 0n, signal)
    if (round.compactedAt === null) return { ...round, compactedAt }
    // Retry at a newer revision. Before 3.4.27 and 3.5.10, etcd also rejects the compact revision itself as compacted.
    compactedAt = round.compactedAt
  }
}

/** Queries one member at a time, because each has to scan its keyspace. */
export async function requestHashes(
  targets: readonly HashTarget[],
  revision: bigint,
  signal: AbortSignal,
): Promise<HashRound> {
  const failures = new Map<string, unknown>()
  const results: RevisionHash[] = []
  const none = { hashes: new Map(), compactRevision: null, failures, denied: false, compactedAt: null }
  for (const { memberId, hashKv } of targets) {
    if (signal.aborted) break
    try {
      results.push({ memberId, revision, result: await hashKv(revision, signal) })
    } catch (error) {
      if (error instanceof RevisionCompactedError) return { ...none, compactedAt: revision }
      if (error instanceof AppError && error.code === 'PERMISSION_DENIED') return { ...none, denied: true }
      if (!signal.aborted) failures.set(memberId, error)
    }
  }
  const compacted = results.map((a) => a.result.compactRevision)
  return {
    ...none,
    hashes: compareHashes(results),
    compactRevision: compacted.length > 0 ? compacted.reduce(maxBigInt, 0n) : null,
  }
}

export const differs = ({ agrees, dispute }: MemberHash) => agrees === false || dispute !== undefined

export const disagrees = (round: HashRound) => [...round.hashes.values()].some(differs)

/** True if there are several hashes but none are comparable, because a compaction ran between the requests. */
export function incomparable(round: HashRound): boolean {
  const hashes = [...round.hashes.values()]
  return (
    hashes.length > 1 && hashes.every((one) => hashes.every((other) => other === one || !areComparable(one, other)))
  )
}
