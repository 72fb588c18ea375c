import { maxBigInt } from '../../../core/int64'
import type { MemberStatus } from '../memberTransport'

/**
 * Checks that members that applied the same Raft entries are at the same revision. A difference proves that their data
 * has diverged, and the check does not need the root role.
 *
 * Writes continue during the check, so readings are compared by Raft index instead of by time. For example, if one
 * member reached revision 50 by index 100, it conflicts with a member that has applied index 100 and is still at
 * revision 49. Such bounds come from two consecutive readings of one member, A and then B:
 * - The member had reached `A.revision` by index `B.committedIndex`.
 * - At index `A.appliedIndex`, the member's revision was at most `B.revision`.
 */

export interface IndexReading {
  readonly revision: bigint
  /** 0 if unknown. */
  readonly appliedIndex: bigint
  readonly committedIndex: bigint
}

/** The readings of each member, oldest first. */
export type IndexReadings = ReadonlyMap<string, readonly IndexReading[]>

export interface RevisionDifference {
  readonly ahead: string
  readonly behind: string
  /** The Raft index that both members had applied. */
  readonly index: bigint
  readonly aheadRevision: bigint
  readonly behindRevision: bigint
}

/** Returns each pair of conflicting members once. */
export function revisionDifferences(readings: IndexReadings): RevisionDifference[] {
  const ids = [...readings.keys()]
  return ids.flatMap((ahead) =>
    ids.flatMap((behind) => {
      const found = ahead === behind ? null : contradiction(readings, ahead, behind)
      return found === null ? [] : [found]
    }),
  )
}

function contradiction(readings: IndexReadings, ahead: string, behind: string): RevisionDifference | null {
  for (const [before, after] of successive(readings.get(ahead))) {
    const index = maxBigInt(after.committedIndex, after.appliedIndex)
    for (const [applied, later] of successive(readings.get(behind))) {
      if (index === 0n || applied.appliedIndex < index || later.revision >= before.revision) continue
      return { ahead, behind, index, aheadRevision: before.revision, behindRevision: later.revision }
    }
  }
  return null
}

function successive(readings: readonly IndexReading[] = []): [IndexReading, IndexReading][] {
  return readings.flatMap((reading, i): [IndexReading, IndexReading][] => {
    const next = readings[i + 1]
    return next === undefined ? [] : [[reading, next]]
  })
}

/** True if both members were idle at the same applied index and revision, so they currently agree. */
export function areIdleAndEqual(a: readonly IndexReading[] = [], b: readonly IndexReading[] = []): boolean {
  const positions = new Set([...a, ...b].map((reading) => `${reading.appliedIndex} ${reading.revision}`))
  return a.length > 1 && b.length > 1 && positions.size === 1
}

export interface RevisionTarget {
  readonly memberId: string
  /** Null if the member does not respond or Status is denied. The readings then come from `scraped`. */
  readonly status: (() => Promise<MemberStatus>) | null
  /** Returns the readings that were taken from the member's metrics. Each reading is returned only once. */
  scraped(): readonly IndexReading[]
}

/** Status requests per member and round. The closer together they are, the smaller the differences that they reveal. */
const readingsPerRound = 4

/** Queries all members in lockstep, so that a nearby member does not finish before a distant one starts. */
export async function readRevisions(targets: readonly RevisionTarget[], signal: AbortSignal): Promise<IndexReadings> {
  const readings = new Map<string, IndexReading[]>()
  let remaining = targets.filter(({ status }) => status !== null)
  for (const target of targets) readings.set(target.memberId, target.status === null ? [...target.scraped()] : [])
  for (let i = 0; i < readingsPerRound && !signal.aborted; i++) {
    const responded = await Promise.all(
      remaining.map(async ({ memberId, status }) => {
        const response = await status?.().catch(() => null)
        // The response is discarded if it is from another member at the same address, or if the member has no leader. A
        // leaderless member may have loaded more entries than it knows to be committed.
        if (response == null || response.leader === null || response.memberId !== memberId) return false
        const { revision, raftAppliedIndex: appliedIndex, raftIndex: committedIndex } = response
        readings
          .get(memberId)
          ?.push({ revision, appliedIndex: appliedIndex ?? 0n, committedIndex: committedIndex ?? 0n })
        return true
      }),
    )
    remaining = remaining.filter((_, at) => responded[at])
  }
  return readings
}
