import type { Describer } from '../../applications'
import { byteText } from '../../core/text/byteText'
import type { KeyEvent } from '../../etcd'
import type { ChangeInput, ClusterRef, Cursor, KeyVersion, Ownership, StoreWriter } from '../../store'
import { contradictionInSnapshot } from './contradictions'
import { changeOf } from './describeEvents'
import { plausibleTimeMs } from './writeTimes'

/**
 * Recovers from a gap by reading the keyspace at one pinned revision and storing its difference from the recorded
 * state. Changed keys are stored at their mod_revision, and missing keys as deletes at the pinned revision. State is
 * exact from the pinned revision on. Changes inside the gap are lost. See lib/collector/README.md.
 */

export interface KeyspacePage {
  readonly kvs: readonly KeyEvent[]
  /** The start of the page, if it does not follow the previous page directly. The keys in between were not read. */
  readonly fromKey?: Uint8Array
  /** The number of keys from the start of this page on, if the source reports it. */
  readonly count?: bigint
  /** The first key after this page. Null on the last page. */
  readonly nextKey: Uint8Array | null
}

export interface ResyncContext {
  readonly writer: StoreWriter
  readonly describer: Describer
  readonly cluster: ClusterRef
  readonly ownership: Ownership
  readonly nowMs: () => number
  /** For an archive, the latest time at which its contents can have been written. */
  readonly notAfterMs?: number | undefined
}

const EMPTY = new Uint8Array(0)
/** The maximum number of deleted keys per page whose last value is loaded. It bounds memory after a mass delete. */
const maxPreviousOfDeleted = 200

/**
 * Stores the keyspace at `pinned`, moves the cursor there, and records `cursor.revision + 1 … pinned` as a gap. It can
 * be rerun after an interruption at any point. If a page contradicts the recorded history, it stops and returns the
 * reason. Otherwise it returns null.
 */
export async function resync(
  pages: AsyncIterable<KeyspacePage>,
  pinned: bigint,
  cursor: Cursor,
  reason: string,
  context: ResyncContext,
): Promise<string | null> {
  const { writer, cluster, ownership } = context
  let fromKey: Uint8Array = EMPTY

  for await (const page of pages) {
    const known = await writer.liveKeys(cluster, cursor.epoch, page.fromKey ?? fromKey, page.nextKey ?? EMPTY)
    const contradiction = await firstContradiction(page, known, cursor, context)
    if (contradiction !== null) return `restored from a backup: ${contradiction}`
    const changes = await pageChanges(page, known, pinned, cursor.epoch, context)
    if (changes.length > 0) await writer.appendResync({ cluster, epoch: cursor.epoch, ownership, changes })
    if (page.nextKey === null) break
    fromKey = page.nextKey
  }

  // If only one revision was missed, the difference contains all of it, so there is no gap.
  const isComplete = pinned === cursor.revision + 1n
  const gap = { fromRevision: cursor.revision + 1n, toRevision: pinned, reason, atMs: context.nowMs() }
  await writer.finishResync(cluster, cursor.epoch, ownership, { through: pinned, gap: isComplete ? null : gap })
  return null
}

type LiveKey = Awaited<ReturnType<StoreWriter['liveKeys']>>[number]

async function firstContradiction(
  page: KeyspacePage,
  known: readonly LiveKey[],
  { epoch, revision }: Cursor,
  { writer, cluster }: ResyncContext,
): Promise<string | null> {
  if (revision === 0n) return null
  const byKey = new Map(known.map((own) => [byteText(own.key), own]))
  for (const kv of page.kvs) {
    const found = contradictionInSnapshot(kv, byKey.get(byteText(kv.key)), revision)
    if (found === null) continue
    if (found.ifRecordedAt === null) return found.reason
    const [newest] = await writer.lastChanged(cluster, epoch, found.ifRecordedAt, 1)
    if (newest?.revision === found.ifRecordedAt) return found.reason
  }
  return null
}

async function pageChanges(
  page: KeyspacePage,
  known: readonly LiveKey[],
  pinned: bigint,
  epoch: number,
  context: ResyncContext,
): Promise<ChangeInput[]> {
  const byKey = new Map(known.map((k) => [byteText(k.key), k]))
  const fresh = page.kvs.filter((kv) => byKey.get(byteText(kv.key))?.modRevision !== kv.modRevision)
  const alive = new Set(page.kvs.map((kv) => byteText(kv.key)))
  const vanished = known.filter((k) => !alive.has(byteText(k.key)))

  const keys = [
    ...fresh.filter((kv) => byKey.has(byteText(kv.key))),
    ...vanished.filter(({ key }) => context.describer.isPlain(key)).slice(0, maxPreviousOfDeleted),
  ].map(({ key }) => key)
  const previous = await context.writer.newest(context.cluster, epoch, keys)
  const previousByKey = new Map(previous.map((p) => [byteText(p.key), p]))
  const nowMs = context.nowMs()
  // Ordinals are relative to this page. The store offsets them by what earlier pages stored for the revision.
  const ordinals = new Map<bigint, number>()

  const describe = (event: KeyEvent, before: KeyVersion | undefined) => {
    const described = context.describer.describe({
      op: event.type,
      key: event.key,
      value: event.value,
      created: event.version === 1n,
      leaseId: event.leaseId,
      previous: before?.value ?? null,
      previousFingerprint: before?.fingerprint ?? null,
      previousLeaseId: before?.leaseId ?? 0n,
    })
    const ordinal = ordinals.get(event.modRevision) ?? 0
    ordinals.set(event.modRevision, ordinal + 1)
    return changeOf(event, described, {
      ordinal,
      // Pages are in key order, so `finishResync` later makes the times consistent with revision order.
      atMs: plausibleTimeMs(described.written, Math.min(nowMs, context.notAfterMs ?? nowMs)) ?? 0,
      atSource: 'bound',
      origin: 'resync',
    })
  }

  const puts = fresh.map((kv) => describe(kv, previousByKey.get(byteText(kv.key))))
  const deletes = vanished.map((k) =>
    describe(
      { type: 'delete', key: k.key, value: EMPTY, modRevision: pinned, createRevision: 0n, version: 0n, leaseId: 0n },
      previousByKey.get(byteText(k.key)),
    ),
  )
  return [...puts, ...deletes].sort((a, b) =>
    a.revision === b.revision ? a.ordinal - b.ordinal : a.revision < b.revision ? -1 : 1,
  )
}
