import type { ClusterSettings } from '../../config/settings'
import type { Clock } from '../../core/clock'
import { AppError } from '../../core/errors'
import { linkedAbort } from '../../core/time/linkedAbort'
import { parseEndpoint } from '../connection/endpoint'
import { connectMember } from '../connection/memberConnection'
import { linearizableRead } from '../reads/linearizableRead'
import type { ResponseHeader } from '../wire/header'

/**
 * Determines the cluster's head: the newest revision that more than half of the responding voters have reached. A
 * lagging or partitioned member cannot lower the head. A member whose data has diverged cannot raise it. With two
 * members the lower revision counts, because both agree up to there.
 *
 * Comparing two members' revisions depends on the order of the reads. Once a linearizable read has returned revision R,
 * every later linearizable read must return at least R. A member that returns less has a different history.
 */

/** Returns null for an empty list. */
export function majorityRevision(revisions: readonly bigint[]): bigint | null {
  const newestFirst = revisions.toSorted((a, b) => (a < b ? 1 : a > b ? -1 : 0))
  return newestFirst[Math.floor(revisions.length / 2)] ?? null
}

export interface MajorityOptions {
  readonly settings: ClusterSettings
  readonly endpoints: readonly string[]
  readonly clock: Clock
  readonly signal?: AbortSignal
  /** Returns the newest revision that a majority has reached, or null if it is unknown. */
  readonly headRevision?: (() => bigint | null) | undefined
  /** Returns the newest revision of any member. If that is ahead of a silent watch, the watch may have stalled. */
  readonly newestRevision?: (() => bigint | null) | undefined
  /** True for an endpoint whose member is known to have diverged from the majority. */
  readonly hasDiverged?: ((endpoint: string) => boolean) | undefined
}

/** How long to wait for other members to confirm a revision. Recording is blocked until a majority responds. */
const confirmTimeoutMs = 1_000

/**
 * True if at least half of the responding members have not reached `header.revision`. Also true if this member has
 * diverged and a member that has not diverged responds. False if no other member responds.
 */
export async function isUnconfirmed(
  header: ResponseHeader,
  endpoint: string,
  options: MajorityOptions,
): Promise<boolean> {
  const { endpoints, headRevision, hasDiverged } = options
  const otherEndpoints = endpoints.filter((other) => other !== endpoint)
  // Without a majority, all members may be marked as diverged. There is then no better member to switch to.
  const better = hasDiverged?.(endpoint) ? otherEndpoints.filter((other) => !hasDiverged(other)) : []
  if (better.length > 0) {
    // Switch if any of these members responds. Revisions are not compared, as equal revisions can hide different data.
    const { holding, lacking } = await countConfirmations(header, better, options)
    if (holding + lacking > 1) return true
  }
  if (otherEndpoints.length === 0 || header.revision <= (headRevision?.() ?? 0n)) return false
  const { holding, lacking } = await countConfirmations(header, otherEndpoints, options)
  return lacking >= holding
}

export function unconfirmedError({ revision }: ResponseHeader, endpoint: string): AppError {
  const { authority } = parseEndpoint(endpoint)
  const message = `${authority} was skipped because the other members do not confirm its data up to revision ${revision}.`
  return new AppError('UNREACHABLE', message)
}

/** Counts members and not endpoints, because several endpoints may lead to one member. */
async function countConfirmations(
  header: ResponseHeader,
  endpoints: readonly string[],
  { settings, clock, signal }: MajorityOptions,
) {
  const done = linkedAbort(signal)
  const until = done.signal
  const hasRevision = new Map([[header.memberId, true]])
  const count = () => {
    const holding = [...hasRevision.values()].filter((one) => one).length
    return { holding, lacking: hasRevision.size - holding }
  }
  const reads = endpoints.map(async (endpoint) => {
    const connection = connectMember(endpoint, settings, clock)
    try {
      const { clusterId, memberId, revision } = await linearizableRead(connection, { signal: until })
      if (clusterId !== header.clusterId || memberId === header.memberId || done.signal.aborted) return
      hasRevision.set(memberId, revision >= header.revision)
      const { holding, lacking } = count()
      if (Math.max(holding, lacking) * 2 > endpoints.length + 1) done.abort()
    } catch (error) {
      if (!(error instanceof AppError)) throw error
    } finally {
      connection.close()
    }
  })
  await Promise.race([Promise.all(reads), clock.sleep(confirmTimeoutMs, until)]).finally(() => done.abort())
  return count()
}
