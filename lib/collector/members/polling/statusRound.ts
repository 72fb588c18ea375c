import type { Clock } from '../../../core/clock'
import { AppError, errorMessage } from '../../../core/errors'
import type { MemberStatus } from '../memberTransport'
import { type MemberRoute, membersBehind, type StatusRequest } from './memberRoutes'

/**
 * Sends Status requests to all endpoints at once, so that the responses are comparable. A poll waits for each member
 * according to its recent latency. A slower request stays pending, and the next poll uses its response. Timeouts
 * exclude the time in which the collector was stalled, so a stall does not make a response late.
 */

export interface RouteResult {
  readonly endpoint: string
  readonly configured: boolean
  /** The member that sent this response. Without a response, it is the member that last responded here. */
  readonly memberId: string | null
  /** Several members respond at this endpoint, so a missing response is no evidence about any single one. */
  readonly shared: boolean
  readonly status: MemberStatus | null
  /** When the request was sent. The response describes a state at or after this time. */
  readonly requestedMs: number
  readonly latencyMs: number | null
  readonly error: string | null
  readonly connectError?: string | undefined
  /** Status is denied to this user, so `status` contains only the fields of a response header. */
  readonly refused: boolean
  /** etcd responded, but rejected the credentials or their absence. */
  readonly isLockedOut?: boolean
  /**
   * Why there is no status: the request `failed`, is `overdue` after the response timeout, or is still `awaited`.
   * `foreign` means that another cluster responded.
   */
  readonly silence: 'failed' | 'overdue' | 'awaited' | 'foreign' | null
}

export interface ReadOutcome {
  readonly memberId: string
  readonly ok: boolean
  readonly latencyMs: number
  readonly error: string | null
}

export interface Timing extends Clock {
  /** A monotonic time in fractional milliseconds, for measuring latencies. */
  elapsedMs(): number
  /** Advances only while the process is running. See `StallDetector`. */
  awakeMs(): number
  stallCount(): number
  stalledMs(): number
  /** While the collector is overloaded, it may itself be the reason why a response is late. */
  isOverloaded?(): boolean
}

/** How long a poll waits at least for a missing response. It is far above a healthy latency, and below one second. */
export const minPollWaitMs = 800
/** The bounds of the adaptive response timeout, which applies if none is configured. */
export const responseTimeoutBoundsMs = { min: 2_000, max: 10_000 } as const
/** The adaptive timeout of a request while the collector is overloaded. A refused connection still fails at once. */
export const overloadedTimeoutMs = 20_000
const secondReadMs = 150
/** The number of recent latencies that are used to predict the next one. */
const latenciesKept = 30
/** How often a denied Status is retried, in case the role was granted. Retries are rare, as etcd counts each denial. */
const deniedRetryMs = 300_000
/** An advertised address that has never responded is polled less often after this many failures. */
const unreachableAfterFailures = 3
const unreachableRetryMs = 30_000
/** A request that failed during a collector stall is retried immediately, up to this many attempts in total. */
const maxAttemptsAfterStall = 3

export async function pollStatus(
  routes: readonly MemberRoute[],
  responseTimeoutMs: number | null,
  timing: Timing,
  clusterId: string | null,
): Promise<{ startedMs: number; atMs: number; results: RouteResult[] }> {
  const startedMs = timing.nowMs()
  let atMs = startedMs
  const due = routes.filter((route) => timing.awakeMs() >= route.skipUntilMs)
  const typicalMs = typicalLatencyMs(routes)
  await Promise.all(
    due.map(async (route) => {
      const request = await pollRoute(route, timeoutOf(route, responseTimeoutMs, timing), typicalMs, timing, clusterId)
      // The poll's timestamp is that of its last response. Time spent waiting for unresponsive members is left out.
      if (request.outcome !== null && 'status' in request.outcome) atMs = Math.max(atMs, timing.nowMs())
    }),
  )
  // Requests from earlier polls may have completed while this poll was waiting.
  const results = routes.map((route) => resultOf(route, timeoutOf(route, responseTimeoutMs, timing), timing))
  return { startedMs, atMs: results.some((a) => a.status !== null) ? atMs : timing.nowMs(), results }
}

/** The response timeout is a multiple of the recent latency, so that a distant or loaded member is not marked down. */
function timeoutOf({ latenciesMs }: MemberRoute, responseTimeoutMs: number | null, timing: Timing): number {
  if (responseTimeoutMs !== null) return responseTimeoutMs
  if (timing.isOverloaded?.()) return overloadedTimeoutMs
  const { min, max } = responseTimeoutBoundsMs
  // The first response follows a handshake, at a time when the collector is busy starting.
  if (latenciesMs.length === 0) return max
  return Math.min(max, Math.max(min, 4 * expectedLatencyMs(latenciesMs)))
}

/**
 * Predicts the next latency as the upper quartile, or the latest latency if that is higher. The maximum is not used:
 * one slow request during a member's startup would lengthen the timeout, and the next failure would be detected late.
 */
export function expectedLatencyMs(latenciesMs: readonly number[]): number {
  const sorted = [...latenciesMs].sort((a, b) => a - b)
  return Math.max(sorted[Math.floor((sorted.length - 1) * 0.75)] ?? 0, latenciesMs.at(-1) ?? 0)
}

/** Returns the median of the expected latencies, so that one stalled member cannot slow down the polls. */
export function typicalLatencyMs(routes: readonly MemberRoute[]): number {
  const expected = routes.flatMap(({ latenciesMs }) => (latenciesMs.length === 0 ? [] : expectedLatencyMs(latenciesMs)))
  return expected.sort((a, b) => a - b)[expected.length >> 1] ?? 0
}

async function pollRoute(
  route: MemberRoute,
  timeoutMs: number,
  typicalMs: number,
  timing: Timing,
  clusterId: string | null,
): Promise<StatusRequest> {
  const open = route.request
  // Do not wait for a request from an earlier poll. This poll or a later one uses its response when it arrives.
  if (open !== null && open.outcome === null) return open
  // A late response has arrived since the last poll.
  if (open?.outcome != null && 'status' in open.outcome && !open.isRead) return open
  const waitMs = Math.min(
    timeoutMs,
    Math.max(minPollWaitMs, 2 * Math.min(typicalMs, expectedLatencyMs(route.latenciesMs))),
  )
  for (let tries = 1; ; tries++) {
    const request = startRequest(route, timeoutMs, timing, clusterId)
    let stallCount: number
    do {
      stallCount = timing.stallCount()
      await Promise.race([request.settled, timing.sleep(waitMs, request.done)])
    } while (request.outcome === null && timing.stallCount() !== stallCount)
    const failed = request.outcome !== null && 'error' in request.outcome
    if (!failed || tries >= maxAttemptsAfterStall || timing.stallCount() === request.stallCount) return request
  }
}

function startRequest(route: MemberRoute, timeoutMs: number, timing: Timing, clusterId: string | null): StatusRequest {
  const done = new AbortController()
  const fromMs = timing.elapsedMs()
  // The deadline is twice the timeout, because a late response is better than none.
  const completion = readStatus(route, 2 * timeoutMs, timing).then(
    (status) => {
      const latencyMs = timing.elapsedMs() - fromMs
      // A latency that includes a collector stall is not the member's.
      if (timing.stallCount() === request.stallCount) {
        route.latenciesMs.push(latencyMs)
        if (route.latenciesMs.length > latenciesKept) route.latenciesMs.shift()
      }
      route.isForeign = clusterId !== null && status.clusterId !== clusterId
      if (!route.isForeign) {
        route.memberId = status.memberId
        route.respondedMs.set(status.memberId, timing.nowMs())
      }
      route.lastError = null
      route.connectError = undefined
      route.failures = 0
      request.outcome = { status, latencyMs }
    },
    (error: unknown) => {
      route.lastError = errorMessage(error)
      route.connectError = connectErrorOf(error)
      route.failures++
      if (!route.configured && route.memberId === null && route.failures >= unreachableAfterFailures) {
        route.skipUntilMs = timing.awakeMs() + unreachableRetryMs
      }
      request.outcome = { error }
    },
  )
  const request: StatusRequest = {
    startedMs: timing.nowMs(),
    awakeMs: timing.awakeMs(),
    stallCount: timing.stallCount(),
    settled: completion.finally(() => done.abort(null)),
    done: done.signal,
    outcome: null,
    isRead: false,
  }
  route.request = request
  return request
}

/** Calls Status. If that requires the root role, falls back to the header of a read. */
async function readStatus(route: MemberRoute, deadlineMs: number, timing: Timing): Promise<MemberStatus> {
  if (route.deniedAtMs === null || timing.awakeMs() - route.deniedAtMs >= deniedRetryMs) {
    try {
      const status = await route.source.status(deadlineMs)
      route.deniedAtMs = null
      return status
    } catch (error) {
      if (!(error instanceof AppError && error.code === 'PERMISSION_DENIED')) throw error
      route.deniedAtMs = timing.awakeMs()
    }
  }
  return {
    ...(await route.source.header(deadlineMs)),
    version: null,
    raftIndex: null,
    raftAppliedIndex: null,
    leader: null,
    hasLeader: null,
    isLearner: null,
    dbSizeBytes: null,
    dbSizeInUseBytes: null,
    quotaBytes: null,
    errors: null,
  }
}

function resultOf(route: MemberRoute, timeoutMs: number, timing: Timing): RouteResult {
  const { endpoint, configured, memberId, request } = route
  const outcome = request?.outcome ?? null
  const common = {
    endpoint,
    configured,
    memberId,
    shared: membersBehind(route, timing.nowMs()).length > 1,
    requestedMs: request?.startedMs ?? timing.nowMs(),
    refused: route.deniedAtMs !== null,
  }
  if (request !== null && outcome !== null && 'status' in outcome) {
    request.isRead = true
    return { ...common, status: outcome.status, latencyMs: outcome.latencyMs, error: null, silence: null }
  }
  const waitedMs = request === null ? 0 : timing.awakeMs() - request.awakeMs
  const timeoutMessage = `${endpoint} did not respond within ${Math.round(Math.max(waitedMs, minPollWaitMs) / 100) / 10} s`
  const spansStall = request !== null && timing.stallCount() !== request.stallCount
  return {
    ...common,
    status: null,
    latencyMs: null,
    error: route.lastError ?? timeoutMessage,
    connectError: route.connectError,
    isLockedOut: outcome !== null && 'error' in outcome && isUnauthenticated(outcome.error),
    silence: outcome !== null && !spansStall ? 'failed' : waitedMs >= timeoutMs ? 'overdue' : 'awaited',
  }
}

const isUnauthenticated = (error: unknown) => error instanceof AppError && error.code === 'UNAUTHENTICATED'

/** Checks health with a linearizable read of one key. Unlike Status, it needs a leader with a quorum. */
export async function probeQuorum(route: MemberRoute, deadlineMs: number, timing: Timing): Promise<ReadOutcome | null> {
  const memberId = route.memberId ?? ''
  const from = timing.elapsedMs()
  const stallCount = timing.stallCount()
  const outcome = (ok: boolean, error: string | null) => ({ memberId, ok, latencyMs: timing.elapsedMs() - from, error })
  const done = new AbortController()
  const read = readWithRetry(route, deadlineMs, timing, done.signal).finally(() => done.abort(null))
  const late = timing.sleep(deadlineMs, done.signal).then(async () => {
    if (!done.signal.aborted)
      throw new AppError('UNREACHABLE', `A linearizable read timed out after ${Math.round(deadlineMs / 100) / 10} s`)
  })
  try {
    await Promise.race([read, late.then(() => read)])
    return outcome(true, null)
  } catch (error) {
    // etcd checks permissions only after it confirms the read with a quorum, so a denial also proves a quorum.
    if (error instanceof AppError && error.code === 'PERMISSION_DENIED') return outcome(true, null)
    // The collector stalled during the read, so the quorum is unknown.
    if (timing.stallCount() !== stallCount) return null
    return outcome(false, errorMessage(error))
  } finally {
    read.catch(() => undefined)
  }
}

/**
 * A leadership transfer drops the read that is in flight, which would look like a stalled leader. A second read is
 * therefore sent if the first is slow. It succeeds after a transfer, but not if the leader has stalled.
 */
function readWithRetry(route: MemberRoute, deadlineMs: number, timing: Timing, done: AbortSignal): Promise<unknown> {
  const first = route.source.linearizableRead(deadlineMs)
  const delayMs = Math.max(secondReadMs, 2 * expectedLatencyMs(route.latenciesMs))
  const second = timing
    .sleep(delayMs, done)
    .then(() => (done.aborted ? first : route.source.linearizableRead(deadlineMs).catch(() => first)))
  return Promise.race([first, second])
}

function connectErrorOf(error: unknown): string | undefined {
  if (!(error instanceof AppError)) return undefined
  return error.code === 'TLS' ? 'tls' : ['refused', 'dns'].find((reason) => error.detail?.reason === reason)
}
