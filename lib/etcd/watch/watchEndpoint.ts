import { status } from '@grpc/grpc-js'
import type { ClusterSettings } from '../../config/settings'
import type { RestoreKind } from '../../contract/history/kindIds'
import type { Clock } from '../../core/clock'
import { AppError } from '../../core/errors'
import { maxBigInt } from '../../core/int64'
import { explainErrorResponse, foreignCluster, isStaleToken } from '../connection/callFailure'
import { parseEndpoint } from '../connection/endpoint'
import type { MemberConnection } from '../connection/memberConnection'
import { watchOpenDeadlineMs } from '../limits'
import type { KeyRange } from '../reads/keyRanges'
import { linearizableRead } from '../reads/linearizableRead'
import type { ResponseHeader } from '../wire/header'
import type { FragmentPlan } from './fragments'
import { type MajorityOptions, unconfirmedError } from './majority'
import { type RangeOutput, RangeWatcher } from './rangeWatcher'
import { type AssemblyOutput, WatchAssembly } from './watchAssembly'
import type { WatchLimits } from './watchLimits'
import type { Run } from './watchSegment'
import type { WatchStream } from './watchStream'

/**
 * Runs one attempt to watch one member. The attempt first verifies that the member continues the recorded history. It
 * then watches until an error or a stall, and returns the reason to switch endpoints or to stop.
 */

/** The revision of an empty etcd. The first change has revision 2. */
const emptyRevision = 1n

const progressEveryMs = 500

/** Dates the events of a watch by reads of the cluster's revision. */
export interface HeadObserver {
  /** The time until the watch has to read the revision itself, because nothing else has. */
  untilDueMs(): number
  note(revision: bigint, sentMs: number): void
}

/** A poll that is due at the same time gets this long to make the watch's own read unnecessary. */
const pollFirstMs = 300
const minReadIntervalMs = 500

export interface WatchAttempt extends Pick<RangeOutput, 'progress' | 'late'> {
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
  readonly majority: MajorityOptions
  readonly heads?: HeadObserver | undefined
  /** Returns null if this member continues the recorded history. */
  contradiction(header: ResponseHeader): Promise<Contradiction | null>
  /** True if no majority confirms this member's history up to the header's revision, and another member can be used. */
  shouldSwitchMember(header: ResponseHeader): Promise<boolean>
  onOpen(header: ResponseHeader): void
  deliver(run: Run, liveFrom: bigint | null): void
  /** True while the consumer's queue is full. `onDrain` registers the callback that resumes the stream. */
  isFull(): boolean
  onDrain(resume: () => void): void
}

/** Why a member's history does not match. After `transient`, the watch tries another member or retries later. */
export type Contradiction =
  | {
      readonly kind: 'restored'
      readonly epochKind: RestoreKind
      readonly header: ResponseHeader
      readonly reason: string
    }
  | { readonly kind: 'transient'; readonly error: AppError }

export type AttemptEnd =
  | { readonly kind: 'aborted' }
  /** The member is healthy, but the stream must be reopened without fragments. */
  | { readonly kind: 'reopen' }
  /** If `opened` is true, the watch was already running, so a denial may be caused by an expired token. */
  | { readonly kind: 'failed'; readonly error: AppError; readonly opened: boolean }
  | { readonly kind: 'compacted'; readonly compactRevision: bigint }
  | Extract<Contradiction, { kind: 'restored' }>
  /** These revisions were skipped, although later ones arrived. */
  | { readonly kind: 'missing'; readonly from: bigint; readonly through: bigint; readonly error: AppError }

export async function watchAt(attempt: WatchAttempt): Promise<AttemptEnd> {
  const { connection, signal } = attempt
  const opened = { value: false }
  try {
    // The read is linearizable, so that a lagging or partitioned member cannot make the revision appear to decrease.
    const sentMs = attempt.clock.nowMs()
    const header = await linearizableRead(connection, { signal })
    const contradiction = await attempt.contradiction(header)
    if (contradiction?.kind === 'restored') return contradiction
    if (contradiction) return { kind: 'failed', error: contradiction.error, opened: false }
    attempt.heads?.note(header.revision, sentMs)
    return await runStream(attempt, header, opened)
  } catch (error) {
    if (signal.aborted) return { kind: 'aborted' }
    if (error instanceof AppError) return { kind: 'failed', error, opened: opened.value }
    throw error
  }
}

async function runStream(
  attempt: WatchAttempt,
  header: ResponseHeader,
  opened: { value: boolean },
): Promise<AttemptEnd> {
  const { connection, clock, limits, signal } = attempt
  let settle: (end: AttemptEnd) => void = () => undefined
  let fail: (error: unknown) => void = () => undefined
  const ended = new Promise<AttemptEnd>((resolve, reject) => {
    settle = resolve
    fail = reject
  })
  const failed = (error: AppError) => settle({ kind: 'failed', error, opened: opened.value })
  const silence = { sinceMs: clock.nowMs() }

  let stream: WatchStream | null = null
  const resume = () => {
    if (!stream?.paused) return
    silence.sinceMs = clock.nowMs()
    stream.resume()
  }
  const output: AssemblyOutput = {
    send: (request) => stream?.send(request),
    deliver: (run, liveFrom) => attempt.deliver(run, liveFrom),
    compacted: (compactRevision) => settle({ kind: 'compacted', compactRevision }),
    missing: (from, through) => {
      const { authority } = parseEndpoint(connection.endpoint)
      const message = `The watch at ${authority} skipped revisions ${from} to ${through}.`
      settle({ kind: 'missing', from, through, error: new AppError('UNREACHABLE', message) })
    },
    reopenUnfragmented: () => settle({ kind: 'reopen' }),
    refused: (reason) => failed(cancelError(attempt, reason)),
  }
  const after = maxBigInt(attempt.afterRevision, emptyRevision)
  const assembly = attempt.range
    ? new RangeWatcher(attempt.range, after, { ...output, progress: attempt.progress, late: attempt.late })
    : new WatchAssembly(after, limits, output, attempt.fragments.fragment)
  stream = await connection.openWatch({
    onResponse: (response) => {
      try {
        // A load balancer may send the stream to a different cluster than the earlier read. A proxy may omit the ID.
        const { clusterId } = response.header
        if (clusterId !== '0' && clusterId !== header.clusterId) {
          stream?.close()
          return failed(foreignCluster(connection.endpoint, clusterId, header.clusterId))
        }
        if (response.created && !response.canceled && !opened.value) {
          opened.value = true
          attempt.onOpen(header)
        }
        assembly.accept(response)
        if (response.created || response.events.length > 0) silence.sinceMs = clock.nowMs()
        if (attempt.isFull()) stream?.pause()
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
  attempt.onDrain(resume)
  try {
    assembly.start(header.revision)
    if (attempt.range) void requestProgress(stream, opened, clock, watchdog.signal)
    readHeads(attempt, header.clusterId, watchdog.signal).catch(fail)
    detectStall({ attempt, stream, assembly, header, opened, silence, signal: watchdog.signal }).then(
      failed,
      (error) => {
        if (watchdog.signal.aborted || signal.aborted) return
        if (error instanceof AppError) failed(error)
        else fail(error)
      },
    )
    return await ended
  } finally {
    watchdog.abort()
    signal.removeEventListener('abort', onAbort)
    attempt.onDrain(() => undefined)
    stream.close()
  }
}

async function requestProgress(stream: WatchStream, opened: { value: boolean }, clock: Clock, signal: AbortSignal) {
  for (await clock.sleep(progressEveryMs, signal); !signal.aborted; await clock.sleep(progressEveryMs, signal)) {
    // Request no progress while the stream is paused. The queued responses would arrive together, and `RangeWatcher`
    // would count them as confirmations of each other.
    if (opened.value && !stream.paused) stream.send({ progress: true })
  }
}

/** An open watch can outlive the polls, as when only new connections fail. Its own connection then replaces them. */
async function readHeads({ heads, connection, clock }: WatchAttempt, clusterId: string, signal: AbortSignal) {
  while (heads !== undefined && !signal.aborted) {
    await clock.sleep(Math.max(minReadIntervalMs, heads.untilDueMs() + pollFirstMs), signal)
    if (signal.aborted || heads.untilDueMs() > 0) continue
    const sentMs = clock.nowMs()
    try {
      const header = await linearizableRead(connection, { signal })
      if (header.clusterId === clusterId) heads.note(header.revision, sentMs)
    } catch (error) {
      // The stream and `detectStall` decide whether the watch has failed.
      if (!signal.aborted && !(error instanceof AppError)) throw error
    }
  }
}

interface WatchdogContext {
  readonly attempt: WatchAttempt
  readonly stream: WatchStream
  readonly assembly: Pick<WatchAssembly, 'through'>
  readonly header: ResponseHeader
  readonly opened: { readonly value: boolean }
  readonly silence: { readonly sinceMs: number }
  readonly signal: AbortSignal
}

/**
 * Resolves with an error when the watch should move to the next endpoint:
 * - The watch did not open in time.
 * - The watch has stalled. It stays silent although a linearizable read on the same connection shows newer revisions.
 *   A working watch delivers everything that its member has applied.
 * - The member has diverged. The majority is ahead of that read, or behind what the watch has delivered.
 * A single other member that is ahead is no reason to switch. Rejects if the signal aborts or the read fails.
 */
async function detectStall(parts: WatchdogContext): Promise<AppError> {
  const { attempt, stream, assembly, silence, signal } = parts
  const { clock, limits, connection, majority } = attempt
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
      const message = `${authority} did not open the watch within ${watchOpenDeadlineMs / 1000} s.`
      return new AppError('UNREACHABLE', message)
    }
    const timeoutFactor = assembly.through < parts.header.revision ? attempt.fragments.timeoutFactor : 1
    const isQuiet = !stream.paused && silentMs >= limits.stallMs * timeoutFactor
    // Compare with the majority only if the watch is idle or the member has diverged. Under heavy writes, the revisions
    // that the other members last reported always lag behind the watch.
    if (nowMs - comparedMs >= limits.idleMs && (isQuiet || majority.hasDiverged?.(connection.endpoint))) {
      comparedMs = nowMs
      const delivered = { ...parts.header, revision: assembly.through }
      if (await attempt.shouldSwitchMember(delivered)) return unconfirmedError(delivered, connection.endpoint)
    }
    if (!isQuiet) {
      applied = null
      continue
    }
    const sinceCheckMs = applied === null ? silentMs : nowMs - applied.atMs
    const head = majority.headRevision?.() ?? null
    const isSuspicious = (majority.newestRevision?.() ?? head ?? 0n) > assembly.through
    if (sinceCheckMs < (isSuspicious ? limits.stallMs : limits.idleMs)) continue
    if (applied !== null && applied.revision > assembly.through) {
      const message = `The watch at ${authority} is stalled at revision ${assembly.through} while the cluster is at ${applied.revision}.`
      return new AppError('UNREACHABLE', message, { detail: { standsStill: true } })
    }
    const { revision } = await linearizableRead(connection, { signal })
    if (head !== null && revision < head) {
      // The majority had reached `head` before this linearizable read. A member below it has a different history.
      const message = `${authority} has diverged: it is at revision ${revision}, but most members are at ${head}.`
      return new AppError('UNREACHABLE', message)
    }
    applied = { revision, atMs: clock.nowMs() }
  }
}

/** Converts a watch's cancel reason, which has the same text as the corresponding gRPC error. */
function cancelError({ connection, settings }: WatchAttempt, reason: string): AppError {
  const endpoint = parseEndpoint(connection.endpoint)
  const error = { code: status.UNKNOWN, details: reason }
  if (settings.auth && isStaleToken(error)) {
    // The read before the watch was permitted, so the token has expired since. The next attempt logs in again.
    return new AppError('UNREACHABLE', `${endpoint.authority} cancelled the watch because the auth token expired.`)
  }
  const explained = explainErrorResponse({ endpoint, settings, method: 'Watch', error })
  return explained ?? new AppError('UNREACHABLE', `${endpoint.authority} cancelled the watch: ${reason}.`)
}
