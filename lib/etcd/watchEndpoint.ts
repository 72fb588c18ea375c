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
 * One attempt of a watch session at one member. It verifies that the member continues the recorded history, watches,
 * detects stalls, and returns the reason to switch endpoints or to stop.
 */

/** The revision of an empty etcd. No change ever has it. */
const emptyRevision = 1n

const progressEveryMs = 500

export interface Stay extends Pick<RangeOutput, 'progress' | 'late'> {
  readonly connection: MemberConnection
  /** If undefined, the whole keyspace is watched. */
  readonly range?: KeyRange | undefined
  readonly afterRevision: bigint
  readonly settings: ClusterSettings
  readonly limits: WatchLimits
  readonly fragments: FragmentPlan
  readonly clock: Clock
  readonly signal: AbortSignal
  /** Access to the other members, so that the watch can follow the majority. */
  readonly others: Others
  /** Returns null if this member continues the recorded history. */
  contradiction(header: ResponseHeader): Promise<Contradiction | null>
  /** True if no majority confirms this member's history up to the header's revision, and there is an alternative. */
  isBetterElsewhere(header: ResponseHeader): Promise<boolean>
  onOpen(header: ResponseHeader): void
  deliver(run: Run, liveFrom: bigint | null): void
  /** True while the consumer's queue is full. `onRoom` registers the callback that resumes the stream. */
  isFull(): boolean
  onRoom(resume: () => void): void
}

/** `passing` means that recording can continue at another member, or at this one later. */
export type Contradiction =
  | { readonly kind: 'restored'; readonly header: ResponseHeader; readonly reason: string }
  | { readonly kind: 'passing'; readonly error: ScopeError }

export type StayEnd =
  | { readonly kind: 'aborted' }
  /** The member is healthy, but the stream must be reopened without fragments. */
  | { readonly kind: 'crowded' }
  /** If `opened` is true, the watch was already running, so a denial may be caused by an expired token. */
  | { readonly kind: 'failed'; readonly error: ScopeError; readonly opened: boolean }
  | { readonly kind: 'compacted'; readonly compactRevision: bigint }
  | Extract<Contradiction, { kind: 'restored' }>
  /** These revisions were skipped, although later ones arrived. */
  | { readonly kind: 'missing'; readonly from: bigint; readonly through: bigint; readonly error: ScopeError }

export async function watchAt(stay: Stay): Promise<StayEnd> {
  const { connection, signal } = stay
  const opened = { value: false }
  try {
    // The read is linearizable, so that a lagging or partitioned member cannot make the head appear to decrease.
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
    // Progress responses that accumulate in a paused stream would confirm each other immediately.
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
 * Resolves with an error if the watch is silent although the member has newer revisions. The check is a linearizable
 * read on the same connection, because a watch must deliver everything that its member has applied. If the majority is
 * ahead of that read, or behind what the watch delivered, the member has diverged and the next endpoint is tried. A
 * single other member that is ahead is no reason to switch. Rejects if it is aborted or the read fails.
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
    // Compares only when idle or diverged, because under heavy writes the others' last reports always lag.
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
      // A member with the same history has every revision that the others had before the read.
      const sentence = `${authority} has diverged: it is at revision ${revision}, but most members are at ${head}.`
      return new ScopeError('UNREACHABLE', sentence)
    }
    applied = { revision, atMs: clock.nowMs() }
  }
}

/** Converts a watch's cancel reason, which has the same text as the corresponding gRPC error. */
function refusal({ connection, settings }: Stay, reason: string): ScopeError {
  const endpoint = parseEndpoint(connection.endpoint)
  const error = { code: status.UNKNOWN, details: reason }
  if (settings.auth && isStaleToken(error)) {
    // The read before the watch was permitted, so the token has expired since. The next attempt logs in again.
    return new ScopeError('UNREACHABLE', `${endpoint.authority} cancelled the watch because the auth token expired.`)
  }
  const explained = explainAnswer({ endpoint, settings, method: 'Watch', error })
  return explained ?? new ScopeError('UNREACHABLE', `${endpoint.authority} cancelled the watch: ${reason}.`)
}
