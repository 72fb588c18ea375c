import { byteText } from '../core/byteText'
import type { KeyEvent } from '../etcd'
import type { Described, Describer } from '../kubernetes'
import type { ChangeInput, ClusterRef, KeyVersion, RecordWriter } from '../store'
import { type Bounds, boundTimes, observedTime } from './writeTimes'

/**
 * Turns etcd's events into the record's changes: redacted, classed, timed. Values of secrets end here; nothing
 * behind this file ever sees them.
 */

interface Previous {
  readonly value: Uint8Array | null
  readonly fingerprint: Uint8Array | null
  readonly isLeased: boolean
}

export interface EventTiming extends Bounds {
  /** Back-filled: the time is a bound, not an observation. */
  readonly catchingUp: boolean
  /** Our own clock was set a moment ago: what it says now may be wrong. */
  readonly isDoubted?: boolean
  /** What was written right behind back-filled events: it shows which of their times cannot be true. */
  readonly following?: readonly KeyEvent[]
}

/**
 * Describes whole revisions in order. Reads the predecessors it needs from the writer in one call, so it must run
 * after the batch before it was appended.
 */
export async function describeEvents(
  told: readonly KeyEvent[],
  timing: EventTiming,
  context: { describer: Describer; writer: RecordWriter; cluster: ClusterRef; epoch: number },
): Promise<ChangeInput[]> {
  const events = onceARevision(told)
  const { catchingUp, following = [], receivedAtMs } = timing
  const read = catchingUp ? [...events, ...following] : events
  const ids = read.map(({ key }) => byteText(key))
  const previous = await readPrevious(read, ids, context)
  const described: Described[] = read.map((event, i) =>
    describeOne(event, ids[i] ?? '', previous, context.describer, catchingUp ? null : receivedAtMs),
  )

  const times = catchingUp
    ? boundTimes(
        read.map((event, i) => ({ revision: event.modRevision, written: described[i]?.written ?? null })),
        { ...timing, tellsTimes: timing.tellsTimes === true || described.some(isOfKubernetes) },
      )
    : null
  const observed = observedTime(receivedAtMs, timing.lastAtMs, timing.isDoubted)

  let revision = -1n
  let ordinal = 0
  return events.map((event, i) => {
    ordinal = event.modRevision === revision ? ordinal + 1 : 0
    revision = event.modRevision
    const d = described[i] as Described
    return changeOf(event, d, {
      ordinal,
      atMs: times?.[i] ?? observed.atMs,
      atSource: times === null ? observed.atSource : 'bound',
      origin: 'watch',
    })
  })
}

/**
 * etcd lets a transaction delete "from here to the end" and put one of those keys again, and tells both. At no revision
 * could anybody read what the first of them left, so the last one is the change.
 */
function onceARevision(events: readonly KeyEvent[]): readonly KeyEvent[] {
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

/** Objects of Kubernetes carry times, but for a few: what is redacted, or was deleted unseen. */
export function isOfKubernetes({ name }: { readonly name: string | null }): boolean {
  return name !== null
}

export function changeOf(
  event: KeyEvent,
  described: Described,
  place: Pick<ChangeInput, 'ordinal' | 'atMs' | 'atSource' | 'origin'>,
): ChangeInput {
  return {
    revision: event.modRevision,
    ordinal: place.ordinal,
    atMs: place.atMs,
    atSource: place.atSource,
    origin: place.origin,
    op: described.op,
    key: event.key,
    value: event.type === 'delete' ? null : described.value,
    valueBytes: event.type === 'delete' ? 0 : event.value.length,
    fingerprint: described.fingerprint,
    createRevision: event.createRevision,
    version: event.version,
    leaseId: event.leaseId,
    resource: described.resource,
    namespace: described.namespace,
    name: described.name,
    manager: described.manager,
    significance: described.significance,
    summary: described.summary,
  }
}

async function readPrevious(
  events: readonly KeyEvent[],
  ids: readonly string[],
  context: { writer: RecordWriter; cluster: ClusterRef; epoch: number },
): Promise<Map<string, Previous>> {
  const wanted = new Map<string, Uint8Array>()
  const seen = new Set<string>()
  for (const [i, event] of events.entries()) {
    const id = ids[i] ?? ''
    // A first version has no predecessor, and a key's later events in this batch follow its earlier ones.
    if (!seen.has(id) && (event.type === 'delete' || event.version !== 1n)) wanted.set(id, event.key)
    seen.add(id)
  }
  const found: KeyVersion[] =
    wanted.size === 0 ? [] : await context.writer.newest(context.cluster, context.epoch, [...wanted.values()])
  return new Map(found.map((row) => [byteText(row.key), row]))
}

function describeOne(
  event: KeyEvent,
  id: string,
  previous: Map<string, Previous>,
  describer: Describer,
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
    wasLeased: before?.isLeased ?? false,
    observedMs,
  })
  if (event.type === 'delete') previous.delete(id)
  else previous.set(id, { value: described.value, fingerprint: described.fingerprint, isLeased: event.leaseId !== 0n })
  return described
}
