import {
  type ApiResource,
  causeOf,
  isSpecific,
  namespacedPrefix,
  type ReadContext,
  ResourceError,
  resourceName,
  startedAhead,
} from '../../apiserver'
import { AppError } from '../../core/errors'
import { linkedAbort } from '../../core/time/linkedAbort'
import { recordedResource } from '../../kubernetes'
import { provisionalResources } from '../../workloads/provisional'
import type { ResyncPage } from '../ingest/storePage'
import type { KeyspaceSnapshot } from '../recording/recordSource'
import { type ApiInventory, findUnreadable } from './apiInventory'
import { apiPages, type ResourcePage } from './apiPages'
import { joinSmallPages } from './joinSmallPages'
import { ResourcePositions } from './resourcePositions'
import { prefixOf } from './resourceScope'
import type { SourceContext } from './sourceContext'

/** The workloads come first, so that they can be listed early (ADR 0006). */
const turnOf = (resource: ApiResource) => (provisionalResources.includes(recordedResource(resource)) ? 0 : 1)

/** A first page waits in memory for its turn, so it is small. */
const aheadObjects = 100

/**
 * Lists all readable resources at one revision, to start an epoch. Earlier changes are not recorded. A resource that
 * fails is left out, and so is the rest if the revision expires. The watch session lists them later. The revision
 * defaults to the head.
 */
export async function initialSnapshot(
  source: SourceContext,
  inventory: ApiInventory,
  { epoch, revision: wanted }: { readonly epoch: number; readonly revision: bigint | undefined },
  context: ReadContext,
): Promise<KeyspaceSnapshot> {
  const { writer, cluster, settings, failures, clock, limits, log } = source
  const { served, unknownGroups, undiscovered, head } = inventory
  const beganMs = clock.nowMs()
  const unreadable = await findUnreadable(inventory, context, { opensWatches: false })
  for (const { resource, ...cause } of unreadable) if (isSpecific(cause)) failures.set(resource, cause, clock.nowMs())
  failures.noteUnlisted(
    unreadable.map(({ resource }) => resource),
    beganMs,
  )
  failures.setUndiscovered(undiscovered, [...served.keys()], beganMs)
  const start = { revision: wanted ?? head.latest, atMs: clock.nowMs() }
  const ranges = [...served]
    .filter(([name]) => !unreadable.some(({ resource }) => resource === name))
    .map(([, resource]) => ({ resource, keyPrefix: prefixOf(settings, resource) }))
    .map((range) => ({ ...range, firstKey: Buffer.from(namespacedPrefix(range.keyPrefix, range.resource)) }))
    .sort((a, b) => turnOf(a.resource) - turnOf(b.resource) || Buffer.compare(a.firstKey, b.firstKey))
  type Range = (typeof ranges)[number]
  const listed = new Set<string>()
  let current = ranges[0]

  async function* pages(): AsyncGenerator<ResyncPage> {
    const { signal, abort } = linkedAbort(context.signal)
    try {
      const isUrgent = () => current !== undefined && turnOf(current.resource) === 0
      for await (const page of joinSmallPages(keptPages(signal, abort), isUrgent, clock))
        yield { ...page, resources: { listed: listed.size, total: ranges.length } }
    } finally {
      // Ends the lists that were started ahead.
      abort()
    }
  }

  /** Ends early instead of failing, if starting again could fail in the same way. */
  async function* keptPages(signal: AbortSignal, endLists: () => void): AsyncGenerator<ResourcePage> {
    try {
      yield* pagesUntil(signal)
    } catch (error) {
      if (signal.aborted || !(error instanceof AppError)) throw error
      endLists()
      const isKept =
        error.code === 'NOT_COVERED'
          ? listed.size > 0 || wanted === undefined
          : listed.size > 0 && clock.nowMs() - start.atMs >= limits.repeatFirstReadMs
      if (!isKept) throw error
      const rest = ranges.map(({ resource }) => resourceName(resource)).filter((name) => !listed.has(name))
      failures.notePostponed(rest, beganMs)
      log(`${cluster.name}: listed ${listed.size} of ${ranges.length} resources, the others follow one by one`)
    }
  }

  async function* pagesUntil(signal: AbortSignal): AsyncGenerator<ResourcePage> {
    const stalledGroups = new Set<string>()
    const read = (range: Range, firstPageObjects?: number) =>
      apiPages(range, start.revision, { ...context, signal, compareWith: head.read, firstPageObjects })
    const failedAhead = new Set<Range>()
    async function* list(range: Range): AsyncGenerator<ResourcePage> {
      if (stalledGroups.has(range.resource.group)) return
      try {
        yield* read(range, aheadObjects)
      } catch (error) {
        // By the turn of this list, nothing shows any more whether the whole server had failed.
        if (range === current || error instanceof ResourceError) throw error
        failedAhead.add(range)
      }
    }
    for (const [range, ownPages] of startedAhead(ranges, context.limits.firstLists, list)) {
      const { resource } = range
      current = range
      if (stalledGroups.has(resource.group)) continue
      try {
        yield* ownPages
        if (failedAhead.has(range)) yield* read(range)
        listed.add(resourceName(resource))
      } catch (error) {
        // No further list can succeed if the revision is compacted, or if the whole server fails.
        if (!(error instanceof AppError) || error.code === 'NOT_COVERED') throw error
        await head.read()
        const cause = causeOf(error)
        if (isSpecific(cause)) failures.set(resourceName(resource), cause, clock.nowMs())
        if (cause.reason === 'no-response' && resource.group !== '') stalledGroups.add(resource.group)
      }
    }
  }

  return {
    revision: start.revision,
    pages: pages(),
    gapKind: 'lost',
    gapReason: 'before this record began',
    onStored() {
      const missing = [...served.keys()].filter((name) => !listed.has(name))
      failures.noteUnlisted(missing, beganMs)
      failures.noteListed((name) => listed.has(name))
      const positions = new ResourcePositions()
      for (const name of served.keys()) positions.noteMissing(name, start)
      positions.noteUnknownGroups(unknownGroups, start)
      positions.advance([...listed].map((name) => [name, start.revision]))
      return writer.saveResourceCursors(cluster, epoch, source.ownership(), positions.toSaved())
    },
  }
}
