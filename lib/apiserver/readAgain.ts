import type { Backoff } from '../core/backoff'
import type { Clock } from '../core/clock'
import { ScopeError, sentenceOf } from '../core/errors'
import { minBigInt } from '../core/int64'
import type { ApiClient } from './apiClient'
import { type ObjectEvent, ownPrefix } from './apiEvent'
import { setBack } from './callFailure'
import type { ApiLimits } from './limits'
import { listResource } from './listResource'
import type { ObjectStream } from './objectStream'
import type { SourceItem } from './sourceItem'

/**
 * Re-lists resources that a watch cannot bring up to date: new ones, removed ones, and those whose next revision the
 * server has dropped, as it does at every restart. All are listed at one revision, at which missing objects are
 * deleted. A gap is reported before the first difference. ADR 0007 specifies which resources it covers.
 */
const everChanging = new Set(['events', 'leases'])

export interface Unheard {
  readonly name: string
  readonly stream: ObjectStream
  readonly isGone: boolean
  /** For a new resource: the latest revision at which it was not served yet. */
  readonly absentAt: bigint
  /** When its last working watch ended. Null if it had none in this session. */
  readonly watchedMs: number | null
}

/** An API server restart interrupts a watch for less than this. */
const briefMs = 60_000

export interface ReadAgainContext<W extends Unheard> {
  readonly client: ApiClient
  readonly limits: ApiLimits
  readonly clock: Clock
  readonly signal: AbortSignal
  readonly backoff: Backoff
  /** The revision that created a resource's definition, if it was recorded. */
  readonly birthOf: (name: string) => bigint | null
  readonly told: () => bigint
  /** The total number of watched resources. */
  readonly watched: () => number
  readonly readHead: () => Promise<bigint>
  readonly onGap: (gap: Extract<SourceItem, { kind: 'gap' }>) => void
  readonly push: (of: W, event: ObjectEvent) => Promise<void>
  readonly onTrouble: (of: W, error: ScopeError) => void
  /** Called when the stream is complete up to the listed revision. */
  readonly onRead: (of: W) => void
}

/** Retries until all resources are listed or the signal aborts. Rejects if the cluster was rolled back. */
export async function readAgain<W extends Unheard>(flock: readonly W[], context: ReadAgainContext<W>): Promise<void> {
  const { signal, clock, backoff, told } = context
  let waiting = [...flock]
  while (waiting.length > 0 && !signal.aborted) {
    let first: ScopeError | null = null
    try {
      // Other watches continue meanwhile, so only revisions that were delivered earlier can contradict the head.
      const delivered = told()
      const pinned = await context.readHead()
      if (pinned < delivered) throw setBack(pinned, delivered)
      // Constantly changing resources are listed last, because a gap for all resources covers them too.
      const isCalm = (one: W) => !everChanging.has(one.stream.resource.plural)
      const listed = [...waiting.filter(isCalm), ...waiting.filter((one) => !isCalm(one))]
      const lost = new Map(listed.map((one) => [one, lostOf(one, pinned, context.birthOf)]))
      const declare = (about: readonly W[]) => {
        const losses = about.flatMap((one) => lost.get(one) ?? [])
        for (const one of about) lost.delete(one)
        if (losses.length > 0) context.onGap(gapOf(losses, pinned))
      }
      const nowMs = clock.nowMs()
      const wasBrief = ({ watchedMs }: W) => watchedMs !== null && nowMs - watchedMs < briefMs
      const push = (of: W, event: ObjectEvent) => {
        declare(isCalm(of) ? listed.filter((one) => one === of || !wasBrief(one)) : [of])
        return context.push(of, event)
      }
      const isTold = (one: W) =>
        one.stream.resource.plural === 'events' || (one.stream.frontier === 0n && context.birthOf(one.name) !== null)
      if (!listed.every(isTold) && listed.length * 2 < context.watched()) declare(listed)
      // Lists one at a time, because all clients query a restarted server at once.
      for (const each of listed) {
        first = await readOne(each, pinned, { ...context, push })
        if (first !== null) break
        waiting = waiting.filter((one) => one !== each)
        context.onRead(each)
      }
    } catch (error) {
      if (signal.aborted) return
      if (error instanceof ScopeError && error.code === 'NOT_COVERED') throw error
      first = problemOf(error)
    }
    const failure = first
    if (failure === null) continue
    for (const each of waiting) context.onTrouble(each, failure)
    await clock.sleep(backoff.next(), signal)
  }
}

/** Returns the error, or null on success. */
async function readOne<W extends Unheard>(of: W, pinned: bigint, context: ReadAgainContext<W>) {
  const { stream } = of
  const alive = new Set<string>()
  try {
    if (!of.isGone) {
      for await (const page of listResource(context.client, stream.resource, pinned, context.limits, context.signal)) {
        for (const object of page.objects) {
          const event = stream.takeListed(object, alive)
          if (event !== null) await context.push(of, event)
        }
      }
    }
  } catch (error) {
    // The caller retries at a newer revision. By then, discovery may have found a new version or removed the resource.
    return problemOf(error)
  }
  for (const event of stream.endOthers(alive, pinned)) await context.push(of, event)
  stream.bookmark(pinned)
  return null
}

function problemOf(error: unknown): ScopeError {
  return error instanceof ScopeError ? error : new ScopeError('UNREACHABLE', sentenceOf(error))
}

/** The revisions of a stream that a list at `pinned` cannot recover. */
interface Loss {
  readonly of: Unheard
  readonly fromRevision: bigint
  readonly isNew: boolean
}

function lostOf(of: Unheard, pinned: bigint, birthOf: (name: string) => bigint | null): Loss {
  const isNew = of.stream.frontier === 0n
  const told = isNew ? (birthOf(of.name) ?? of.absentAt) : of.stream.frontier
  return { of, fromRevision: minBigInt(told, pinned - 1n) + 1n, isNew }
}

function gapOf(losses: readonly Loss[], pinned: bigint): Extract<SourceItem, { kind: 'gap' }> {
  const words = losses.length > 3 ? `${losses.length} resources` : losses.map(({ of }) => of.name).join(', ')
  const reason = losses.every(({ isNew }) => isNew)
    ? `${words} was first listed at revision ${pinned}`
    : losses.every(({ of }) => of.isGone)
      ? `${words} went away unseen`
      : `the apiserver had dropped changes of ${words} before they were read`
  return {
    kind: 'gap',
    fromRevision: losses.map(({ fromRevision }) => fromRevision).reduce(minBigInt),
    toRevision: pinned,
    reason,
    keyPrefixes: losses.map(({ of }) => ownPrefix(of.stream.keyPrefix, of.stream.resource)),
  }
}
