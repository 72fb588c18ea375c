import type { Clock } from '../core/clock'
import { AppError, errorMessage } from '../core/errors'
import { minBigInt } from '../core/int64'
import type { Backoff } from '../core/time/backoff'
import type { ApiClient } from './apiClient'
import { namespacedPrefix, type ObjectEvent } from './apiEvent'
import { rolledBackError } from './callFailure'
import type { ApiLimits } from './limits'
import { type ListedObject, listResource } from './listResource'
import { keyTail, type ObjectStream } from './objectStream'
import { RestoredError, revertedError, undeletedError } from './restoreEvidence'
import type { SourceItem } from './sourceItem'

const highChurnResources = new Set(['events', 'leases'])

export interface RelistTarget {
  readonly name: string
  readonly stream: ObjectStream
  readonly isGone: boolean
  /** For a new resource: the latest revision at which it was not served yet. */
  readonly absentAt: bigint
  /** When the resource's last working watch ended. Null if it has had no working watch in this session. */
  readonly watchedMs: number | null
}

/** A watch outage shorter than this counts as brief, such as one caused by an API server restart. */
const briefMs = 60_000

export interface RelistContext<W extends RelistTarget> {
  readonly client: ApiClient
  readonly limits: ApiLimits
  readonly clock: Clock
  readonly signal: AbortSignal
  readonly backoff: Backoff
  /** Returns the revision that created the resource's CRD, or null if that was not recorded. */
  readonly definitionRevisionOf: (name: string) => bigint | null
  readonly deliveredThrough: () => bigint
  /** The total number of watched resources. */
  readonly watched: () => number
  readonly readHead: () => Promise<bigint>
  readonly hasChangeAt: (revision: bigint) => Promise<boolean>
  readonly onGap: (gap: Extract<SourceItem, { kind: 'gap' }>) => void
  readonly push: (target: W, event: ObjectEvent) => Promise<void>
  readonly onError: (target: W, error: AppError) => void
  /** Called when the stream is complete up to the listed revision. */
  readonly onListed: (target: W) => void
}

/**
 * Re-lists the resources that a watch cannot update: new ones, removed ones, and those whose watch history has expired.
 * That history expires at every API server restart. All lists use the same revision. A known object that is missing
 * from its list is recorded as deleted at that revision.
 *
 * A gap in history is reported before the first changed object. ADR 0007 specifies which resources the gap covers.
 * Retries until all resources are listed or the signal aborts. Rejects if the cluster was restored. Any list can prove
 * that, so the results are held until all are read. Otherwise, the restored state would enter the old epoch.
 */
export async function relist<W extends RelistTarget>(targets: readonly W[], context: RelistContext<W>): Promise<void> {
  const { signal, clock, backoff, deliveredThrough } = context
  let waiting = [...targets]
  while (waiting.length > 0 && !signal.aborted) {
    let first: AppError | null = null
    const held = createHeldResults(context.limits.heldBytes)
    try {
      // Read the delivered revision before the head revision. Other watches keep delivering, so a later reading could
      // exceed the head and look like a rollback.
      const delivered = deliveredThrough()
      const pinned = await context.readHead()
      if (pinned < delivered) throw rolledBackError(pinned, delivered)
      // Events and leases change constantly. List them last, so that they can share a gap with the other resources.
      const isLowChurn = (one: W) => !highChurnResources.has(one.stream.resource.plural)
      const listed = [...waiting.filter(isLowChurn), ...waiting.filter((one) => !isLowChurn(one))]
      const lost = new Map(listed.map((one) => [one, lossOf(one, pinned, context.definitionRevisionOf)]))
      const reportGap = (about: readonly W[]) => {
        const losses = about.flatMap((one) => lost.get(one) ?? [])
        for (const one of about) lost.delete(one)
        for (const gap of sharingGaps(losses).map((group) => gapOf(group, pinned))) held.add(() => context.onGap(gap))
      }
      const nowMs = clock.nowMs()
      const wasBrief = ({ watchedMs }: W) => watchedMs !== null && nowMs - watchedMs < briefMs
      const push = (target: W, event: ObjectEvent) => {
        reportGap(isLowChurn(target) ? listed.filter((one) => one === target || !wasBrief(one)) : [target])
        held.add(() => context.push(target, event), event.key.byteLength + event.value.byteLength)
        return held.releaseIfFull()
      }
      const canDeferGap = (one: W) =>
        one.stream.resource.plural === 'events' ||
        (one.stream.frontier === 0n && context.definitionRevisionOf(one.name) !== null)
      if (!listed.every(canDeferGap) && listed.length * 2 < context.watched()) reportGap(listed)
      // List one resource at a time, because a restarted server is already busy with requests from all its clients.
      for (const each of listed) {
        first = await relistOne(each, pinned, { ...context, push })
        if (first !== null) break
        waiting = waiting.filter((one) => one !== each)
        held.add(() => {
          each.stream.bookmark(pinned)
          context.onListed(each)
        })
      }
    } catch (error) {
      if (signal.aborted) return
      if (error instanceof AppError && error.code === 'NOT_COVERED') throw error
      first = toAppError(error)
    }
    await held.release()
    const failure = first
    if (failure === null) continue
    for (const each of waiting) context.onError(each, failure)
    await clock.sleep(backoff.next(), signal)
  }
}

/** Returns the error, or null on success. */
async function relistOne<W extends RelistTarget>(target: W, pinned: bigint, context: RelistContext<W>) {
  const { stream } = target
  const alive = new Set<string>()
  try {
    if (!target.isGone) {
      for await (const page of listResource(context.client, stream.resource, pinned, context.limits, context.signal)) {
        for (const object of page.objects) {
          if (page.isExact) await verifyListed(stream, object, pinned, context)
          const event = stream.acceptListed(object, alive)
          if (event !== null) await context.push(target, event)
        }
      }
    }
  } catch (error) {
    if (error instanceof RestoredError) throw error
    // The caller retries at a newer revision. By then, discovery may have found a new version or removed the resource.
    return toAppError(error)
  }
  for (const event of stream.deleteUnlisted(alive, pinned)) await context.push(target, event)
  return null
}

/** Rejects with a `RestoredError` if the recorded history rules out this version of an object at `pinned`. */
async function verifyListed(
  stream: ObjectStream,
  object: ListedObject,
  pinned: bigint,
  { hasChangeAt }: Pick<RelistContext<RelistTarget>, 'hasChangeAt'>,
): Promise<void> {
  const name = keyTail(object)
  const known = stream.modRevisionOf(name)
  if (known !== null) {
    if (object.revision < known && known <= pinned) throw revertedError(stream.keyPrefix + name, known, object.revision)
    return
  }
  // A watch can lose an event, so an unknown object is no proof by itself. A change that is recorded at its revision is:
  // either that is this version, which was deleted later, or the revision was used twice.
  const isPast = object.revision <= stream.frontier && stream.frontier < pinned
  if (isPast && stream.isRecorded(name) && (await hasChangeAt(object.revision)))
    throw undeletedError(stream.keyPrefix + name, object.revision)
}

/** Defers the effects of a re-list, in their order. Above the limit, they are released early. */
function createHeldResults(limitBytes: number) {
  const effects: (() => void | Promise<void>)[] = []
  let heldBytes = 0
  async function release(): Promise<void> {
    heldBytes = 0
    for (const effect of effects.splice(0)) await effect()
  }
  return {
    add(effect: () => void | Promise<void>, bytes = 0): void {
      effects.push(effect)
      heldBytes += bytes
    },
    release,
    releaseIfFull: async () => (heldBytes > limitBytes ? release() : undefined),
  }
}

function toAppError(error: unknown): AppError {
  return error instanceof AppError ? error : new AppError('UNREACHABLE', errorMessage(error))
}

/** A resource's history may be incomplete from `fromRevision` up to the revision of the re-list. */
interface Loss {
  readonly target: RelistTarget
  readonly fromRevision: bigint
  readonly isNew: boolean
}

function lossOf(target: RelistTarget, pinned: bigint, definitionRevisionOf: (name: string) => bigint | null): Loss {
  const isNew = target.stream.frontier === 0n
  const completeThrough = isNew ? (definitionRevisionOf(target.name) ?? target.absentAt) : target.stream.frontier
  return { target, fromRevision: minBigInt(completeThrough, pinned - 1n) + 1n, isNew }
}

/**
 * Groups the losses that can share a gap, which starts at the earliest of them. A quiet resource is often known to be
 * complete only up to an old revision. Its gap must not cover the changes that a busier resource delivered since then.
 */
function sharingGaps(losses: readonly Loss[]): Loss[][] {
  const groups: [Loss, ...Loss[]][] = []
  for (const loss of losses.toSorted((a, b) => Number(a.fromRevision - b.fromRevision))) {
    const last = groups.at(-1)
    const fits = (from: bigint) => from === loss.fromRevision || from > loss.target.stream.lastChange
    if (last !== undefined && fits(last[0].fromRevision)) last.push(loss)
    else groups.push([loss])
  }
  return groups
}

function gapOf(losses: readonly Loss[], pinned: bigint): Extract<SourceItem, { kind: 'gap' }> {
  const names = losses.length > 3 ? `${losses.length} resources` : losses.map(({ target }) => target.name).join(', ')
  const reason = losses.every(({ isNew }) => isNew)
    ? `${names} was first listed at revision ${pinned}`
    : losses.every(({ target }) => target.isGone)
      ? `${names} went away unseen`
      : `the apiserver had dropped changes of ${names} before they were read`
  return {
    kind: 'gap',
    fromRevision: losses.map(({ fromRevision }) => fromRevision).reduce(minBigInt),
    toRevision: pinned,
    reason,
    keyPrefixes: losses.map(({ target }) => namespacedPrefix(target.stream.keyPrefix, target.stream.resource)),
  }
}
