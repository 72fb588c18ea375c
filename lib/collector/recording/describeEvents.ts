import type { Describer } from '../../applications'
import { isKubernetesObject } from '../../core/cluster/resourceLabel'
import { byteText } from '../../core/text/byteText'
import type { KeyEvent } from '../../etcd'
import type { Described } from '../../kubernetes'
import type { ChangeInput, ClusterRef, StoreWriter } from '../../store'
import { mapInSlices, nextTurn } from '../ingest/slices'
import type { WriteTime } from './headTimeline'
import { backfillTimes, receivedLate } from './unobservedTimes'
import { type Bounds, observedTime } from './writeTimes'

/** Converts etcd events to redacted, classified and timestamped changes. Secret values never get past this step. */

interface Previous {
  readonly value: Uint8Array | null
  readonly fingerprint: Uint8Array | null
  readonly leaseId: bigint
  readonly modRevision: bigint
  readonly isSealed?: boolean
}

export interface EventTiming extends Bounds {
  /** True for backfilled events. Their times are estimated, because the writes were not seen live. */
  readonly catchingUp: boolean
  /** Every write up to this time was stored before these events. */
  readonly knownUntilMs?: number | undefined
  /** True if a reading of the cluster's revision proves `knownUntilMs`. */
  readonly isPolled?: boolean
  /** The live revisions whose arrival is not their time. */
  readonly writeTimes?: ReadonlyMap<bigint, WriteTime>
  /** The system clock has just jumped, so the current time may be wrong. */
  readonly hasPendingJump?: boolean
  /** Overrides `receivedAtMs` for the revisions that it contains. */
  readonly revisionTimes?: ReadonlyMap<bigint, number>
  /** The events right after a backfilled batch. They reveal which timestamps in the batch are implausible. */
  readonly following?: readonly KeyEvent[]
}

/** Describes complete revisions in order. The preceding batch must already be stored, as it has the previous values. */
export async function describeEvents(
  received: readonly KeyEvent[],
  timing: EventTiming,
  context: { describer: Describer; writer: Pick<StoreWriter, 'newest'>; cluster: ClusterRef; epoch: number },
): Promise<ChangeInput[]> {
  const events = lastEventPerKey(received)
  const { catchingUp, following = [], receivedAtMs } = timing
  const receivedAt = ({ modRevision }: KeyEvent) => timing.revisionTimes?.get(modRevision) ?? receivedAtMs
  const read = catchingUp ? [...events, ...following] : events
  const described: Described[] = []
  const previous = new Map<string, Previous | null>()
  for (const chunk of chunksOf(read)) {
    if (described.length > 0) await nextTurn()
    await readPrevious(chunk, previous, context)
    const describe = (one: KeyedEvent) => describeOne(one, previous, context, catchingUp ? null : receivedAt(one.event))
    for (const one of await mapInSlices(chunk, describe)) described.push(one)
  }

  const times = catchingUp
    ? backfillTimes(
        described.map(({ written, significance }, i) => ({
          revision: read[i]?.modRevision ?? 0n,
          written,
          significance,
        })),
        { ...timing, hasTimestamps: timing.hasTimestamps === true || described.some(isKubernetesObject) },
      )
    : null

  let { lastAtMs } = timing
  let revision = -1n
  let ordinal = 0
  return events.map((event, i) => {
    ordinal = event.modRevision === revision ? ordinal + 1 : 0
    revision = event.modRevision
    const { atMs = receivedAt(event), fromMs } = timing.writeTimes?.get(revision) ?? {}
    const observed = observedTime(atMs, lastAtMs, timing.hasPendingJump)
    lastAtMs = observed.atMs
    const d = described[i] as Described
    const time =
      times?.[i] ??
      (fromMs === undefined ? observed : receivedLate(observed.atMs, { knownUntilMs: fromMs, isPolled: true }))
    return changeOf(event, d, { ordinal, origin: 'watch', ...time })
  })
}

/**
 * Keeps the last event per key and revision. A transaction can delete an open-ended range and put one of its keys
 * again. etcd reports both events, but the state between them was never readable.
 */
function lastEventPerKey(events: readonly KeyEvent[]): readonly KeyEvent[] {
  const replaced = new Set<number>()
  let seen = new Map<string, number>()
  for (let i = 1; i < events.length; i++) {
    const [before, event] = [events[i - 1], events[i]]
    if (before === undefined || event === undefined) continue
    if (before.modRevision !== event.modRevision) {
      if (seen.size > 0) seen = new Map()
      continue
    }
    if (seen.size === 0) seen.set(byteText(before.key), i - 1)
    const key = byteText(event.key)
    const earlier = seen.get(key)
    if (earlier !== undefined) replaced.add(earlier)
    seen.set(key, i)
  }
  return replaced.size === 0 ? events : events.filter((_, i) => !replaced.has(i))
}

export function changeOf(
  event: KeyEvent,
  described: Described,
  position: Pick<ChangeInput, 'ordinal' | 'atMs' | 'atSource' | 'writtenBetween' | 'origin'>,
): ChangeInput {
  return {
    revision: event.modRevision,
    ordinal: position.ordinal,
    atMs: position.atMs,
    atSource: position.atSource,
    ...(position.writtenBetween && { writtenBetween: position.writtenBetween }),
    origin: position.origin,
    op: described.op,
    key: event.key,
    value: event.type === 'delete' ? null : described.value,
    valueBytes: event.type === 'delete' ? 0 : event.value.length,
    fingerprint: described.fingerprint,
    seal: described.seal,
    createRevision: event.createRevision,
    version: event.version,
    leaseId: event.leaseId,
    resource: described.resource,
    namespace: described.namespace,
    name: described.name,
    manager: described.manager,
    significance: described.significance,
    ...(described.isNamedHeartbeat && { isNamedHeartbeat: true }),
    summary: described.summary,
    marks: described.marks,
    holders: described.holders,
  }
}

interface KeyedEvent extends Pick<KeyEvent, 'key' | 'value'> {
  readonly event: KeyEvent
  /** The key, encoded with `byteText`. */
  readonly id: string
}

/**
 * The deletes per chunk are limited to bound memory. Each delete loads its previous value, and one revision can delete
 * every key of a cluster.
 */
const deletesPerChunk = 200

function* chunksOf(events: readonly KeyEvent[]): Generator<KeyedEvent[]> {
  const chunk: KeyedEvent[] = []
  let deletes = 0
  for (const event of events) {
    chunk.push({ event, key: event.key, value: event.value, id: byteText(event.key) })
    if (event.type === 'delete' && ++deletes % deletesPerChunk === 0) yield chunk.splice(0)
  }
  if (chunk.length > 0) yield chunk
}

/** Loads previous values into `previous`. Null marks a key without one. */
async function readPrevious(
  chunk: readonly KeyedEvent[],
  previous: Map<string, Previous | null>,
  context: { writer: Pick<StoreWriter, 'newest'>; cluster: ClusterRef; epoch: number },
): Promise<void> {
  const wanted: Uint8Array[] = []
  for (const { event, id } of chunk) {
    if (previous.has(id)) continue
    previous.set(id, null)
    if (event.type === 'delete' || event.version !== 1n) wanted.push(event.key)
  }
  if (wanted.length === 0) return
  for (const row of await context.writer.newest(context.cluster, context.epoch, wanted))
    previous.set(byteText(row.key), row)
}

function describeOne(
  { event, id }: KeyedEvent,
  previous: Map<string, Previous | null>,
  { describer, epoch }: { describer: Describer; epoch: number },
  observedMs: number | null,
): Described {
  const before = previous.get(id)
  const described = describer.describe({
    op: event.type,
    key: event.key,
    value: event.value,
    created: event.version === 1n,
    leaseId: event.leaseId,
    previous: before?.value ?? null,
    previousFingerprint: before?.fingerprint ?? null,
    isPreviousSealed: before?.isSealed,
    previousRevision: before?.modRevision,
    previousLeaseId: before?.leaseId,
    position: { epoch, revision: event.modRevision },
    observedMs,
  })
  const { leaseId, modRevision } = event
  const { value, fingerprint, seal } = described
  if (event.type === 'delete') previous.set(id, null)
  else previous.set(id, { value, fingerprint, leaseId, modRevision, isSealed: seal !== undefined })
  return described
}
