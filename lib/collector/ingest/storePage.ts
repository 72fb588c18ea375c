import type { Describer } from '../../applications'
import { byteText } from '../../core/text/byteText'
import type { KeyEvent } from '../../etcd'
import type { ChangeInput, ClusterRef, KeySpan, LiveKey, Ownership, RevisionRange, StoreWriter } from '../../store'
import type { Deriver } from '../../workloads/deriver'
import { contradictionInSnapshot } from '../recording/contradictions'
import { changeOf } from '../recording/describeEvents'
import { batchLimits } from '../recording/eventBatch'
import { plausibleTimeMs } from '../recording/writeTimes'
import type { createRecall } from './recall'
import { mapInSlices, nextTurn, slicesOf } from './slices'

export interface ResyncPage {
  readonly kvs: readonly KeyEvent[]
  /** Further keys of the page, which are already stored in this version. Their values were not read. */
  readonly unchanged?: readonly KeyEvent[]
  /** The start of the page, if it does not follow the previous page directly. The keys in between were not read. */
  readonly fromKey?: Uint8Array
  /** Further spans that this page covers completely, if it was joined from several pages. */
  readonly earlierSpans?: readonly KeySpan[]
  /** The number of keys from the start of this page on, if the source reports it. */
  readonly count?: bigint
  /** How many resources of an API server are listed, including this page. */
  readonly resources?: { readonly listed: number; readonly total: number }
  /** Set if the page is read out of turn. A later page has its keys again, so they do not count as progress. */
  readonly isAhead?: boolean
  /** The first key after this page. Null on the last page. */
  readonly nextKey: Uint8Array | null
}

export interface PageToStore extends ResyncPage {
  readonly fromKey: Uint8Array
  /** The revision at which the page was read. */
  readonly pinned: bigint
  /** The recorded history is complete up to this revision. */
  readonly recordedThrough: bigint
  /** The latest time at which a key of the page can have been written. */
  readonly latestMs: number
  /** If set, only the differences that a loss of these revisions explains are stored. */
  readonly lost?: readonly RevisionRange[]
}

interface PageContext {
  readonly writer: StoreWriter
  readonly describer: Describer
  readonly recall: ReturnType<typeof createRecall>
  readonly cluster: ClusterRef
  readonly epoch: number
  readonly ownership: Ownership
  readonly listProvisionally?: Deriver['listProvisionally'] | undefined
}

const EMPTY = new Uint8Array(0)
/** The maximum number of deleted keys per page whose last value is loaded. It bounds memory after a mass delete. */
const maxPreviousOfDeleted = 200

/** Stages a page's differences from the recorded state. Returns the reason if the page contradicts that state. */
export async function storePage(page: PageToStore, context: PageContext): Promise<string | null> {
  const { writer, cluster, epoch, ownership } = context
  const spans = [...(page.earlierSpans ?? []), { fromKey: page.fromKey, toKey: page.nextKey ?? EMPTY }]
  const known = (await writer.liveKeys(cluster, epoch, spans)).flat()
  const contradiction = await firstContradiction(page, known, context)
  if (contradiction !== null) return contradiction
  for (const changes of slicesOf(await pageChanges(page, known, context), batchLimits)) {
    await nextTurn()
    // This comes first, because a repeated read skips the changes that are already staged.
    if (page.recordedThrough === 0n)
      await context.listProvisionally?.({ epoch, revision: page.pinned, atMs: page.latestMs }, changes)
    await writer.appendResync({ cluster, epoch, ownership, changes })
  }
  return null
}

async function firstContradiction(
  { kvs, unchanged = [], recordedThrough: revision, lost }: PageToStore,
  known: readonly LiveKey[],
  { writer, cluster, epoch }: PageContext,
): Promise<string | null> {
  if (revision === 0n) return null
  const byKey = new Map(known.map((own) => [byteText(own.key), own]))
  // A history that lacks changes is contradicted only by an earlier version of a key.
  if (lost !== undefined) {
    const isEarlier = kvs.some(({ key, modRevision }) => modRevision < (byKey.get(byteText(key))?.modRevision ?? 0n))
    return isEarlier ? 'a key is older than its recorded version' : null
  }
  for (const kv of [...kvs, ...unchanged]) {
    const found = contradictionInSnapshot(kv, byKey.get(byteText(kv.key)), revision)
    if (found === null) continue
    if (found.ifRecordedAt === null) return found.reason
    const [newest] = await writer.lastChanged(cluster, epoch, found.ifRecordedAt, 1)
    if (newest?.revision === found.ifRecordedAt) return found.reason
  }
  return null
}

async function pageChanges(page: PageToStore, known: readonly LiveKey[], context: PageContext): Promise<ChangeInput[]> {
  const byKey = new Map(known.map((k) => [byteText(k.key), k]))
  const { lost } = page
  const isWanted = ({ modRevision }: KeyEvent) =>
    lost?.some(({ fromRevision, toRevision }) => fromRevision <= modRevision && modRevision <= toRevision) ?? true
  const fresh = page.kvs.filter((kv) => byKey.get(byteText(kv.key))?.modRevision !== kv.modRevision && isWanted(kv))
  /** The revision by which a vanished key was certainly deleted. */
  const goneBy = lost?.at(-1)?.toRevision ?? page.pinned
  const alive = new Set([...page.kvs, ...(page.unchanged ?? [])].map((kv) => byteText(kv.key)))
  const vanished = known.filter((k) => !alive.has(byteText(k.key)) && (lost === undefined || k.modRevision < goneBy))

  // Nothing is stored before the first read.
  const added = page.recordedThrough === 0n ? [] : fresh.filter(({ key }) => !byKey.has(byteText(key)))
  await context.recall.recallSeries(
    context,
    added.map(({ key }) => key),
  )

  const keys = [
    ...fresh.filter((kv) => byKey.has(byteText(kv.key))),
    ...vanished.filter(({ key }) => context.describer.isPlain(key)).slice(0, maxPreviousOfDeleted),
  ].map(({ key }) => key)
  const previous = keys.length === 0 ? [] : await context.writer.newest(context.cluster, context.epoch, keys)
  const previousByKey = new Map(previous.map((p) => [byteText(p.key), p]))

  const describe = (event: KeyEvent) => {
    const before = previousByKey.get(byteText(event.key))
    const described = context.describer.describe({
      op: event.type,
      key: event.key,
      value: event.value,
      created: event.version === 1n,
      leaseId: event.leaseId,
      previous: before?.value ?? null,
      previousFingerprint: before?.fingerprint ?? null,
      isPreviousSealed: before?.isSealed,
      previousLeaseId: before?.leaseId,
      isSnapshot: true,
    })
    return changeOf(event, described, {
      // The store assigns the ordinal (the position within the revision), because a revision can span several pages.
      ordinal: 0,
      // Pages are in key order, so `finishResync` later makes the times consistent with revision order.
      atMs: plausibleTimeMs(described.written, page.latestMs) ?? 0,
      atSource: 'bound',
      // The store narrows this to the changes around it.
      ...(lost && { writtenBetween: { fromMs: 0, toMs: page.latestMs } }),
      origin: 'resync',
    })
  }

  const deleted = { value: EMPTY, modRevision: goneBy, createRevision: 0n, version: 0n, leaseId: 0n }
  const deletes = vanished.map(({ key }): KeyEvent => ({ type: 'delete', key, ...deleted }))
  const changes = await mapInSlices([...fresh, ...deletes], describe)
  return changes.sort((a, b) => Number(a.revision - b.revision))
}
