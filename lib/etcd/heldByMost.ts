import type { ClusterSettings } from '../config/settings'
import type { Clock } from '../core/clock'
import { ScopeError } from '../core/errors'
import { parseEndpoint } from './endpoint'
import { linearizableRead } from './linearizableRead'
import { connectMember } from './memberConnection'
import type { ResponseHeader } from './wire/header'

/**
 * Which revisions are the cluster's where its members differ: those that more than half of the voting members have
 * reached, of the members that answer. One that lags or is cut off does not hold the head back, and one whose data has
 * diverged does not push it on. Where two differ nobody knows which is right: the lower one counts, because up to there
 * both agree.
 *
 * A number proves something only by its order in time. What a linearizable read has told, every later one tells too,
 * wherever it is asked: who is below it then has another past, however fast others write.
 */

/** Null without any. */
export function revisionOfMost(revisions: readonly bigint[]): bigint | null {
  const newestFirst = revisions.toSorted((a, b) => (a < b ? 1 : a > b ? -1 : 0))
  return newestFirst[Math.floor(revisions.length / 2)] ?? null
}

export interface Others {
  readonly settings: ClusterSettings
  readonly endpoints: readonly string[]
  readonly clock: Clock
  readonly signal?: AbortSignal
  /** The newest revision that most members have reached; null when unknown. */
  readonly headRevision?: (() => bigint | null) | undefined
  /** The newest that any has, for telling silence from stillness. */
  readonly newestRevision?: (() => bigint | null) | undefined
  /** True for an endpoint whose member is known to hold other data than most. */
  readonly hasDiverged?: ((endpoint: string) => boolean) | undefined
}

/** Recording waits for it. A healthy majority answers within milliseconds, and nobody else is waited for then. */
const othersWaitMs = 1_000

/**
 * True when no majority holds what that endpoint told, up to the header's revision. Where nobody else answers, it is all
 * there is.
 */
export async function isHeldAlone(header: ResponseHeader, endpoint: string, others: Others): Promise<boolean> {
  const { endpoints, headRevision, hasDiverged } = others
  const asked = endpoints.filter((other) => other !== endpoint)
  // Without a majority all of them may be said to differ: then there is nobody better to go to.
  const better = hasDiverged?.(endpoint) ? asked.filter((other) => !hasDiverged(other)) : []
  if (better.length > 0) {
    // Its number may be reached by all of them meanwhile, and proves nothing.
    const { holding, lacking } = await ask(header, better, others)
    if (holding + lacking > 1) return true
  }
  if (asked.length === 0 || header.revision <= (headRevision?.() ?? 0n)) return false
  const { holding, lacking } = await ask(header, asked, others)
  return lacking >= holding
}

/** Why another endpoint is tried. */
export function heldAlone({ revision }: ResponseHeader, endpoint: string): ScopeError {
  const { authority } = parseEndpoint(endpoint)
  const sentence = `${authority} was skipped because the other members do not confirm its data up to revision ${revision}.`
  return new ScopeError('UNREACHABLE', sentence)
}

/** Counts members, not endpoints: several may lead to one. */
async function ask(header: ResponseHeader, endpoints: readonly string[], { settings, clock, signal }: Others) {
  const done = new AbortController()
  const until = signal ? AbortSignal.any([signal, done.signal]) : done.signal
  const holds = new Map([[header.memberId, true]])
  const count = () => {
    const holding = [...holds.values()].filter((one) => one).length
    return { holding, lacking: holds.size - holding }
  }
  const answers = endpoints.map(async (endpoint) => {
    const connection = connectMember(endpoint, settings, clock)
    try {
      const { clusterId, memberId, revision } = await linearizableRead(connection, { signal: until })
      if (clusterId !== header.clusterId || memberId === header.memberId || done.signal.aborted) return
      holds.set(memberId, revision >= header.revision)
      const { holding, lacking } = count()
      if (Math.max(holding, lacking) * 2 > endpoints.length + 1) done.abort()
    } catch (error) {
      if (!(error instanceof ScopeError)) throw error
    } finally {
      connection.close()
    }
  })
  await Promise.race([Promise.all(answers), clock.sleep(othersWaitMs, until)])
  done.abort()
  return count()
}
