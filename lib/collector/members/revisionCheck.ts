import { maxBigInt } from '../../core/int64'
import type { StatusAnswer } from './memberTransport'

/**
 * Checks that members that applied the same Raft entries are at the same revision. A difference proves that their data
 * has diverged, and the check does not need the root role.
 *
 * Readings are never compared by time, because writes continue between them. Two consecutive readings of one member
 * give two bounds. The first revision was produced by entries up to the second committed index. At the first applied
 * index, the revision was at most the second revision. Two members conflict if one has applied all the entries that
 * took the other to a revision, but is still below that revision.
 */

export interface IndexLook {
  readonly revision: bigint
  /** 0 if unknown. */
  readonly appliedIndex: bigint
  readonly committedIndex: bigint
}

/** The readings of each member, oldest first. */
export type IndexLooks = ReadonlyMap<string, readonly IndexLook[]>

export interface RevisionDifference {
  readonly ahead: string
  readonly behind: string
  /** The Raft index that both members had applied. */
  readonly index: bigint
  readonly aheadRevision: bigint
  readonly behindRevision: bigint
}

/** Returns each pair of conflicting members once. */
export function revisionDifferences(looks: IndexLooks): RevisionDifference[] {
  const ids = [...looks.keys()]
  return ids.flatMap((ahead) =>
    ids.flatMap((behind) => {
      const found = ahead === behind ? null : contradiction(looks, ahead, behind)
      return found === null ? [] : [found]
    }),
  )
}

function contradiction(looks: IndexLooks, ahead: string, behind: string): RevisionDifference | null {
  for (const [before, after] of successive(looks.get(ahead))) {
    const index = maxBigInt(after.committedIndex, after.appliedIndex)
    for (const [applied, later] of successive(looks.get(behind))) {
      if (index === 0n || applied.appliedIndex < index || later.revision >= before.revision) continue
      return { ahead, behind, index, aheadRevision: before.revision, behindRevision: later.revision }
    }
  }
  return null
}

function successive(looks: readonly IndexLook[] = []): [IndexLook, IndexLook][] {
  return looks.flatMap((look, i): [IndexLook, IndexLook][] => {
    const next = looks[i + 1]
    return next === undefined ? [] : [[look, next]]
  })
}

/** True if both members were idle at the same applied index and revision, so they currently agree. */
export function standTogether(a: readonly IndexLook[] = [], b: readonly IndexLook[] = []): boolean {
  const places = new Set([...a, ...b].map((look) => `${look.appliedIndex} ${look.revision}`))
  return a.length > 1 && b.length > 1 && places.size === 1
}

export interface RevisionTarget {
  readonly memberId: string
  /** Null if the member does not respond or Status is denied. `scraped` is used instead. */
  readonly status: (() => Promise<StatusAnswer>) | null
  /** Returns the readings from metrics that have not been returned before. */
  scraped(): readonly IndexLook[]
}

/** Consecutive Status requests per member. The closer together they are, the smaller the detectable difference. */
const answersInRow = 4

/** Queries all members in lockstep, so that a nearby member does not finish before a distant one starts. */
export async function lookAtRevisions(targets: readonly RevisionTarget[], signal: AbortSignal): Promise<IndexLooks> {
  const looks = new Map<string, IndexLook[]>()
  let asked = targets.filter(({ status }) => status !== null)
  for (const target of targets) looks.set(target.memberId, target.status === null ? [...target.scraped()] : [])
  for (let i = 0; i < answersInRow && !signal.aborted; i++) {
    const answering = await Promise.all(
      asked.map(async ({ memberId, status }) => {
        const answer = await status?.().catch(() => null)
        // Without a leader, a member may have loaded more than it knows to be committed. One address may serve several
        // members.
        if (answer == null || answer.leader === null || answer.memberId !== memberId) return false
        const { revision, raftAppliedIndex: appliedIndex, raftIndex: committedIndex } = answer
        looks.get(memberId)?.push({ revision, appliedIndex: appliedIndex ?? 0n, committedIndex: committedIndex ?? 0n })
        return true
      }),
    )
    asked = asked.filter((_, at) => answering[at])
  }
  return looks
}
