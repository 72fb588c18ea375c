import { status } from '@grpc/grpc-js'
import type { ClusterSettings } from '../config/settings'
import type { Clock } from '../core/clock'
import { ScopeError } from '../core/errors'
import { maxBigInt } from '../core/int64'
import { explainAnswer, foreignCluster, isStaleToken } from './callFailure'
import { parseEndpoint } from './endpoint'
import type { FragmentPlan } from './fragments'
import { heldAlone, type Others } from './heldByMost'
import type { KeyRange } from './keyRanges'
import { watchOpenDeadlineMs } from './limits'
import { linearizableRead } from './linearizableRead'
import type { MemberConnection } from './memberConnection'
import { type RangeOutput, RangeWatcher } from './rangeWatcher'
import { type AssemblyOutput, WatchAssembly } from './watchAssembly'
import type { WatchLimits } from './watchLimits'
import type { Run } from './watchSegment'
import type { WatchStream } from './watchStream'
import type { ResponseHeader } from './wire/header'

/**
 * One stay of the watch session at one member: looks whether it is still the same cluster, watches, questions silence,
 * and ends with the reason to go elsewhere or to stop.
 */

/** Where an etcd begins: no change ever has this revision. */
const emptyRevision = 1n

const progressEveryMs = 500

export interface Stay extends Pick<RangeOutput, 'progress' | 'late'> {
  readonly connection: MemberConnection
  /** Undefined: the whole keyspace. */
  readonly range?: KeyRange | undefined
  readonly afterRevision: bigint
  readonly settings: ClusterSettings
  readonly limits: WatchLimits
  readonly fragments: FragmentPlan
  readonly clock: Clock
  readonly signal: AbortSignal
  /** What the other members say; most of them are gone on with. */
  readonly others: Others
  /** Null: the record continues here. */
  contradiction(header: ResponseHeader): Promise<Contradiction | null>
  /** True when this member alone holds what it has told up to the header's revision, and another may be gone on with. */
  isBetterElsewhere(header: ResponseHeader): Promise<boolean>
  onOpen(header: ResponseHeader): void
  deliver(run: Run, liveFrom: bigint | null): void
  /** True while the consumer wants no more; `onRoom` is given a way to go on. */
  isFull(): boolean
  onRoom(resume: () => void): void
}

/** `passing`: another member, or this one a moment later, goes on with the record. */
export type Contradiction =
  | { readonly kind: 'restored'; readonly header: ResponseHeader; readonly reason: string }
  | { readonly kind: 'passing'; readonly error: ScopeError }

export type StayEnd =
  | { readonly kind: 'aborted' }
  /** Nothing is wrong with the member: see `AssemblyOutput`. */
  | { readonly kind: 'crowded' }
  /** `opened`: the watch had been running, so the refusal may be a token that expired meanwhile. */
  | { readonly kind: 'failed'; readonly error: ScopeError; readonly opened: boolean }
  | { readonly kind: 'compacted'; readonly compactRevision: bigint }
  | Extract<Contradiction, { kind: 'restored' }>
  /** These revisions were left out, though later ones came. */
  | { readonly kind: 'missing'; readonly from: bigint; readonly through: bigint; readonly error: ScopeError }

export async function watchAt(stay: Stay): Promise<StayEnd> {
  const { connection, signal } = stay
  const opened = { value: false }
  try {
    // Linearizable: a member that lags or is cut off cannot make the head look as if it had gone back.
    const header = await linearizableRead(connection, { signal })
    const contradiction = await stay.contradiction(header)
    if (contradiction?.kind === 'restored') return contradiction
    if (contradiction) return { kind: 'failed', error: contradiction.error, opened: false }
    return await runStream(stay, header, opened)
  } catch (error) {
    if (signal.aborted) return { kind: 'aborted' }
    if (error instanceof ScopeError) return { kind: 'failed', error, opened: opened.value }
    throw error
  }
}

async function runStream(stay: Stay, header: ResponseHeader, opened: { value: boolean }): Promise<StayEnd> {
  const { connection, clock, limits, signal } = stay
  let settle: (end: StayEnd) => void = () => undefined
  let fail: (error: unknown) => void = () => undefined
  const ended = new Promise<StayEnd>((resolve, reject) => {
    settle = resolve
    fail = reject
  })
  const failed = (error: ScopeError) => settle({ kind: 'failed', error, opened: opened.value })
  const silence = { sinceMs: clock.nowMs() }

  let stream: WatchStream | null = null
  const resume = () => {
    if (!stream?.paused) return
    silence.sinceMs = clock.nowMs()
    stream.resume()
  }
  const output: AssemblyOutput = {
    send: (request) => stream?.send(request),
    deliver: (run, liveFrom) => stay.deliver(run, liveFrom),
    compacted: (compactRevision) => settle({ kind: 'compacted', compactRevision }),
    missing: (from, through) => {
      const { authority } = parseEndpoint(connection.endpoint)
      const sentence = `The watch at ${authority} skipped revisions ${from} to ${through}.`
      settle({ kind: 'missing', from, through, error: new ScopeError('UNREACHABLE', sentence) })
    },
    crowded: () => settle({ kind: 'crowded' }),
    refused: (reason) => failed(refusal(stay, reason)),
  }
  const after = maxBigInt(stay.afterRevision, emptyRevision)
  const assembly = stay.range
    ? new RangeWatcher(stay.range, after, { ...output, progress: stay.progress, late: stay.late })
    : new WatchAssembly(after, limits, output, stay.fragments.fragment)
  stream = await connection.openWatch({
    onResponse: (response) => {
      try {
        // A load balancer can send the stream to another backend than the read before it. Proxies may omit the ID.
        const { clusterId } = response.header
        if (clusterId !== '0' && clusterId !== header.clusterId) {
          stream?.close()
          return failed(foreignCluster(connection.endpoint, clusterId, header.clusterId))
        }
        if (response.created && !response.canceled && !opened.value) {
          opened.value = true
          stay.onOpen(header)
        }
        assembly.accept(response)
        if (response.created || response.events.length > 0) silence.sinceMs = clock.nowMs()
        if (stay.isFull()) stream?.pause()
      } catch (error) {
        fail(error)
      }
    },
    onEnd: failed,
  })
  const watchdog = new AbortController()
  const onAbort = () => settle({ kind: 'aborted' })
  signal.addEventListener('abort', onAbort, { once: true })
  if (signal.aborted) onAbort()
  stay.onRoom(resume)
  try {
    assembly.start(header.revision)
    if (stay.range) void requestProgress(stream, opened, clock, watchdog.signal)
    questionSilence({ stay, stream, assembly, header, opened, silence, signal: watchdog.signal }).then(
      failed,
      (error) => {
        if (watchdog.signal.aborted || signal.aborted) return
        if (error instanceof ScopeError) failed(error)
        else fail(error)
      },
    )
    return await ended
  } finally {
    watchdog.abort()
    signal.removeEventListener('abort', onAbort)
    stay.onRoom(() => undefined)
    stream.close()
  }
}

async function requestProgress(stream: WatchStream, opened: Silence['opened'], clock: Clock, signal: AbortSignal) {
  for (await clock.sleep(progressEveryMs, signal); !signal.aborted; await clock.sleep(progressEveryMs, signal)) {
    // Responses that pile up in a paused stream would confirm each other at once.
    if (opened.value && !stream.paused) stream.send({ progress: true })
  }
}

interface Silence {
  readonly stay: Stay
  readonly stream: WatchStream
  readonly assembly: Pick<WatchAssembly, 'through'>
  readonly header: ResponseHeader
  readonly opened: { readonly value: boolean }
  readonly silence: { readonly sinceMs: number }
  readonly signal: AbortSignal
}

/**
 * Resolves with an error when the member stays silent although it has more to tell; rejects when it is stopped, or when
 * the question itself fails. The question is a linearizable read on the same connection: what this member has applied,
 * its watch must bring. When most others are ahead of it even so, or behind what it told, its data has diverged: the
 * next endpoint is tried. One that is ahead alone is no reason to leave.
 */
async function questionSilence(parts: Silence): Promise<ScopeError> {
  const { stay, stream, assembly, silence, signal } = parts
  const { clock, limits, connection, others } = stay
  const { authority } = parseEndpoint(connection.endpoint)
  let applied: { readonly revision: bigint; readonly atMs: number } | null = null
  let comparedMs = Number.NEGATIVE_INFINITY
  for (;;) {
    await clock.sleep(Math.min(1_000, limits.stallMs / 2), signal)
    if (signal.aborted) throw signal.reason
    const nowMs = clock.nowMs()
    const silentMs = nowMs - silence.sinceMs
    if (!parts.opened.value) {
      if (silentMs < watchOpenDeadlineMs) continue
      return new ScopeError(
        'UNREACHABLE',
        `${authority} did not open the watch within ${watchOpenDeadlineMs / 1000} s.`,
      )
    }
    const patience = assembly.through < parts.header.revision ? stay.fragments.patience : 1
    const isQuiet = !stream.paused && silentMs >= limits.stallMs * patience
    // While much is written, what the others reported last is always behind.
    if (nowMs - comparedMs >= limits.idleMs && (isQuiet || others.hasDiverged?.(connection.endpoint))) {
      comparedMs = nowMs
      const told = { ...parts.header, revision: assembly.through }
      if (await stay.isBetterElsewhere(told)) return heldAlone(told, connection.endpoint)
    }
    if (!isQuiet) {
      applied = null
      continue
    }
    const askedMsAgo = applied === null ? silentMs : nowMs - applied.atMs
    const head = others.headRevision?.() ?? null
    const isSuspicious = (others.newestRevision?.() ?? head ?? 0n) > assembly.through
    if (askedMsAgo < (isSuspicious ? limits.stallMs : limits.idleMs)) continue
    if (applied !== null && applied.revision > assembly.through) {
      const sentence = `The watch at ${authority} is stalled at revision ${assembly.through} while the cluster is at ${applied.revision}.`
      return new ScopeError('UNREACHABLE', sentence, { detail: { standsStill: true } })
    }
    const { revision } = await linearizableRead(connection, { signal })
    if (head !== null && revision < head) {
      // What others had before the question, a member of one history has after it.
      const sentence = `${authority} has diverged: it is at revision ${revision}, but most members are at ${head}.`
      return new ScopeError('UNREACHABLE', sentence)
    }
    applied = { revision, atMs: clock.nowMs() }
  }
}

/** A watch tells why it was refused as text: the same words as an error's. */
function refusal({ connection, settings }: Stay, reason: string): ScopeError {
  const endpoint = parseEndpoint(connection.endpoint)
  const error = { code: status.UNKNOWN, details: reason }
  if (settings.auth && isStaleToken(error)) {
    // The read before the watch was allowed, so the token has expired since: the next stay makes a new one.
    return new ScopeError('UNREACHABLE', `${endpoint.authority} cancelled the watch because the auth token expired.`)
  }
  const explained = explainAnswer({ endpoint, settings, method: 'Watch', error })
  return explained ?? new ScopeError('UNREACHABLE', `${endpoint.authority} cancelled the watch: ${reason}.`)
}
