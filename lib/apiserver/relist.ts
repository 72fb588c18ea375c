import { AppError, errorMessage } from '../core/errors'
import { minBigInt } from '../core/int64'
import type { ObjectEvent } from './apiEvent'
import { rolledBackError } from './callFailure'
import { mapConcurrently } from './concurrency'
import { causeOf, isSpecific, ResourceError } from './failureCause'
import { type ListedObject, listResource } from './listResource'
import type { ObjectStream } from './objectStream'
import type { ReadContext } from './readPage'
import { gapsOf, type Loss } from './relistGaps'
import { RestoredError, verifyListed } from './restoreEvidence'
import type { SourceItem } from './sourceItem'
import { traceVersions } from './traceVersions'

const highChurnResources = new Set(['events', 'leases'])

export interface RelistTarget {
  readonly name: string
  readonly stream: ObjectStream
  readonly isGone: boolean
  /** Why the resource could not be read, if that is known. */
  readonly unreadable: string | null
}

export interface RelistContext extends ReadContext {
  /** Returns the revision that created the resource's CRD, or null if that was not recorded. */
  readonly definitionRevisionOf: (name: string) => bigint | null
  readonly deliveredThrough: () => bigint
  readonly readHead: () => Promise<bigint>
  readonly hasChangeAt: (revision: bigint) => Promise<boolean>
  readonly onGap: (gap: Extract<SourceItem, { kind: 'gap' }>) => void
  readonly push: (target: RelistTarget, event: ObjectEvent) => Promise<void>
}

export interface RelistFailure {
  readonly error: AppError
  /** True if other resources could be read at the same time. */
  readonly isOwn: boolean
}

/** The state that the lists at one revision share. */
interface Batch extends RelistContext {
  readonly pinned: bigint
  /** The remaining requests for the recovery of skipped versions. */
  traceRequests: number
}

/**
 * Re-lists the resources that a watch cannot update: new ones, removed ones, and those whose watch history has expired.
 * That history expires at every API server restart. All lists use the same revision. A known object that is missing
 * from its list is recorded as deleted at that revision. A resource's gap is reported before its first changed object.
 *
 * Returns the resources that failed. Rejects if the cluster was restored. Any list can prove that, so the results are
 * held until all are read. Otherwise, the restored state would enter the old epoch.
 */
export async function relist(
  targets: readonly RelistTarget[],
  context: RelistContext,
): Promise<ReadonlyMap<RelistTarget, RelistFailure>> {
  // Read the delivered revision before the head revision. Other watches keep delivering, so a later reading could
  // exceed the head and look like a rollback.
  const delivered = context.deliveredThrough()
  const pinned = await context.readHead().catch(unlessRestored)
  if (pinned instanceof AppError) return new Map(targets.map((target) => [target, { error: pinned, isOwn: false }]))
  if (pinned < delivered) throw rolledBackError(pinned, delivered)
  const compareWith = targets.length > 1 ? context.readHead : undefined
  const batch: Batch = { ...context, pinned, compareWith, traceRequests: context.limits.traceRequests }
  const held = createHeldResults(batch)
  const failures = new Map<RelistTarget, RelistFailure>()
  /** The resources of a group usually share a webhook or a server, so one that stalls postpones the others. */
  const stalledGroups = new Map<string, RelistFailure>()
  let outage: RelistFailure | undefined
  // Events and leases change constantly. List them last, so that the versions of other objects are recovered first.
  const churnOf = ({ stream }: RelistTarget) => Number(highChurnResources.has(stream.resource.plural))
  // List one resource at a time, because a restarted server is already busy with requests from all its clients.
  for (const target of targets.toSorted((a, b) => churnOf(a) - churnOf(b))) {
    const { group } = target.stream.resource
    const failure = outage ?? stalledGroups.get(group) ?? (await tryToList(target, batch, held))
    if (failure === null) continue
    failures.set(target, failure)
    if (!failure.isOwn) outage = failure
    else if (group !== '' && causeOf(failure.error).reason === 'no-response') stalledGroups.set(group, failure)
  }
  await held.release()
  for (const target of targets) if (!failures.has(target)) target.stream.bookmark(pinned)
  return failures
}

async function tryToList(target: RelistTarget, batch: Batch, held: HeldResults): Promise<RelistFailure | null> {
  const error = await listOne(target, batch, held).catch(unlessRestored)
  if (error === undefined) return null
  if (error instanceof ResourceError || isSpecific(causeOf(error))) return { error, isOwn: true }
  return { error, isOwn: !((await batch.readHead().catch(unlessRestored)) instanceof AppError) }
}

async function listOne(target: RelistTarget, batch: Batch, held: HeldResults): Promise<undefined> {
  const { name, stream, isGone, unreadable } = target
  const { pinned, limits } = batch
  const isNew = stream.frontier === 0n
  const definedAt = isNew ? batch.definitionRevisionOf(name) : null
  const completeThrough = isNew ? minBigInt(definedAt ?? pinned, stream.missingAfter) : stream.frontier
  const fromRevision = minBigInt(completeThrough, pinned - 1n) + 1n
  const loss: Loss = { name, stream, fromRevision, isNew, isGone, unreadable, isMinor: false }
  /** Whether all objects at the start of the gap are known. A resource whose creation was recorded had none. */
  const hasKnownStart = !isNew || definedAt !== null
  let isTracing = hasKnownStart
  // The objects of a resource that was removed before its first list were never seen.
  let isRecovered = hasKnownStart && !(isNew && isGone)
  const tracing = {
    ...batch,
    mayRead: () => isTracing && batch.traceRequests-- > 0,
    onFailure: () => {
      isTracing = false
    },
    wasCreated(object: ListedObject) {
      const isLater = object.revision > completeThrough && stream.isCreatedLater(object)
      // A restart can repeat a first list. Its earlier attempt has then stored the creation of the known objects.
      return stream.knows(object) ? isLater && !isNew : isLater || hasKnownStart
    },
  }
  const alive = new Set<string>()
  for await (const page of isGone ? [] : listResource(stream.resource, pinned, batch)) {
    for (const object of page.isExact ? page.objects : []) await verifyListed(stream, object, pinned, batch.hasChangeAt)
    isRecovered &&= page.isExact
    const changed = page.objects.filter((object) => stream.isChanged(object, alive))
    for (const trace of await mapConcurrently(changed, limits.requests, (one) => traceVersions(stream, one, tracing))) {
      isRecovered &&= trace.isComplete
      for (const { object, succession } of trace.versions)
        await held.add(target, loss, stream.acceptListed(object, succession))
    }
  }
  for (const event of stream.deleteUnlisted(alive, pinned)) {
    isRecovered = false
    await held.add(target, loss, event)
  }
  loss.isMinor = isRecovered
  held.addLoss(loss)
}

type HeldResults = ReturnType<typeof createHeldResults>

/** Defers the gaps and events of a re-list. Above the limit, they are released early. */
function createHeldResults({ limits, pinned, onGap, push }: Batch) {
  const seen = new Set<Loss>()
  const losses: Loss[] = []
  const events: [RelistTarget, ObjectEvent][] = []
  let heldBytes = 0
  function addLoss(loss: Loss): void {
    if (!seen.has(loss)) losses.push(loss)
    seen.add(loss)
  }
  async function release(): Promise<void> {
    heldBytes = 0
    for (const gap of gapsOf(losses.splice(0), pinned)) onGap(gap)
    for (const [target, event] of events.splice(0)) await push(target, event)
  }
  return {
    addLoss,
    async add(target: RelistTarget, loss: Loss, event: ObjectEvent): Promise<void> {
      addLoss(loss)
      events.push([target, event])
      heldBytes += event.key.byteLength + event.value.byteLength
      if (heldBytes > limits.heldBytes) await release()
    },
    release,
  }
}

function unlessRestored(error: unknown): AppError {
  if (error instanceof RestoredError) throw error
  return error instanceof AppError ? error : new AppError('UNREACHABLE', errorMessage(error))
}
