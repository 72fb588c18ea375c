import type { Clock } from '../../core/clock'
import { ScopeError, sentenceOf } from '../../core/errors'
import { type Ask, membersBehind, type Route } from './memberRoutes'
import type { StatusAnswer } from './memberTransport'

/**
 * Sends Status requests on all routes at once, so that the responses are comparable. A poll's wait is based on the
 * member's recent latency. The request stays pending for longer, and the next poll uses a late response. Timeouts use
 * awake time, so a response is not late just because the collector stalled.
 */

/** The result of one route in one poll. */
export interface RouteAnswer {
  readonly endpoint: string
  readonly configured: boolean
  /** The member in this response, or else in the previous one. */
  readonly memberId: string | null
  /** Several members respond at this endpoint, so a missing response is no evidence about any single one. */
  readonly shared: boolean
  readonly status: StatusAnswer | null
  /** When the request was sent. The response describes a state at or after this time. */
  readonly askedMs: number
  readonly latencyMs: number | null
  readonly error: string | null
  /** Status is denied to this user, so `status` contains only the fields of a response header. */
  readonly refused: boolean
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
  standstills(): number
  stoodStillMs(): number
}

/** The minimum time that a poll waits. It is far above a healthy latency, and below one second. */
export const lookMs = 800
/** The bounds of the adaptive response timeout, which applies if none is configured. */
export const answerBoundsMs = { min: 2_000, max: 10_000 } as const
const secondReadMs = 150
/** The number of recent latencies that are used to predict the next one. */
const latenciesKept = 30
/** How often a denied Status is retried. The role may have been granted, but etcd counts each denial. */
const refusedAgainMs = 300_000
/** An advertised address that has never responded is polled less often after this many failures. */
const uselessAfter = 3
const uselessRestMs = 30_000
/** A request that failed during a collector stall is retried immediately, up to this many attempts in total. */
const triesOnceAwake = 3

export async function askStatus(
  routes: readonly Route[],
  answerMs: number | null,
  timing: Timing,
  clusterId: string | null,
): Promise<{ startedMs: number; atMs: number; answers: RouteAnswer[] }> {
  const startedMs = timing.nowMs()
  let atMs = startedMs
  const due = routes.filter((route) => timing.awakeMs() >= route.restsUntilMs)
  await Promise.all(
    due.map(async (route) => {
      const ask = await askRoute(route, limitOf(route, answerMs), timing, clusterId)
      // Unresponsive members do not delay the timestamp of the other responses.
      if (ask.outcome !== null && 'status' in ask.outcome) atMs = Math.max(atMs, timing.nowMs())
    }),
  )
  // Requests from earlier polls may have completed while this poll was waiting.
  const answers = routes.map((route) => answerOf(route, limitOf(route, answerMs), timing))
  return { startedMs, atMs: answers.some((a) => a.status !== null) ? atMs : timing.nowMs(), answers }
}

/** The response timeout is a multiple of the recent latency, so that a distant or loaded member is not marked down. */
function limitOf({ latenciesMs }: Route, answerMs: number | null): number {
  if (answerMs !== null) return answerMs
  return Math.min(answerBoundsMs.max, Math.max(answerBoundsMs.min, 4 * expectedLatencyMs(latenciesMs)))
}

/**
 * The upper quartile, or the latest latency if that is higher. One request that waited for a member to start or resume
 * must not delay the detection of its next failure.
 */
export function expectedLatencyMs(latenciesMs: readonly number[]): number {
  const sorted = [...latenciesMs].sort((a, b) => a - b)
  return Math.max(sorted[Math.floor((sorted.length - 1) * 0.75)] ?? 0, latenciesMs.at(-1) ?? 0)
}

async function askRoute(route: Route, limitMs: number, timing: Timing, clusterId: string | null): Promise<Ask> {
  const open = route.ask
  // A pending request does not delay this poll. Its response is used at the end of this poll, or by the next.
  if (open !== null && open.outcome === null) return open
  // A late response has arrived since the last poll.
  if (open?.outcome != null && 'status' in open.outcome && !open.isRead) return open
  const waitMs = Math.min(limitMs, Math.max(lookMs, 2 * expectedLatencyMs(route.latenciesMs)))
  for (let tries = 1; ; tries++) {
    const ask = begin(route, limitMs, timing, clusterId)
    let standstills: number
    do {
      standstills = timing.standstills()
      await Promise.race([ask.settled, timing.sleep(waitMs, ask.done)])
    } while (ask.outcome === null && timing.standstills() !== standstills)
    const failed = ask.outcome !== null && 'error' in ask.outcome
    if (!failed || tries >= triesOnceAwake || timing.standstills() === ask.standstills) return ask
  }
}

function begin(route: Route, limitMs: number, timing: Timing, clusterId: string | null): Ask {
  const done = new AbortController()
  const fromMs = timing.elapsedMs()
  // The deadline is twice the timeout, because a late response is better than none.
  const answered = statusThrough(route, 2 * limitMs, timing).then(
    (status) => {
      const latencyMs = timing.elapsedMs() - fromMs
      // A latency that includes a collector stall is not the member's.
      if (timing.standstills() === ask.standstills) {
        route.latenciesMs.push(latencyMs)
        if (route.latenciesMs.length > latenciesKept) route.latenciesMs.shift()
      }
      route.isForeign = clusterId !== null && status.clusterId !== clusterId
      if (!route.isForeign) {
        route.memberId = status.memberId
        route.answeredMs.set(status.memberId, timing.nowMs())
      }
      route.explanation = null
      route.failures = 0
      ask.outcome = { status, latencyMs }
    },
    (error: unknown) => {
      route.explanation = sentenceOf(error)
      route.failures++
      if (!route.configured && route.memberId === null && route.failures >= uselessAfter) {
        route.restsUntilMs = timing.awakeMs() + uselessRestMs
      }
      ask.outcome = { error }
    },
  )
  const ask: Ask = {
    startedMs: timing.nowMs(),
    awakeMs: timing.awakeMs(),
    standstills: timing.standstills(),
    settled: answered.finally(() => done.abort()),
    done: done.signal,
    outcome: null,
    isRead: false,
  }
  route.ask = ask
  return ask
}

/** Calls Status. If that requires the root role, falls back to the header of a read. */
async function statusThrough(route: Route, deadlineMs: number, timing: Timing): Promise<StatusAnswer> {
  if (route.refusedAtMs === null || timing.awakeMs() - route.refusedAtMs >= refusedAgainMs) {
    try {
      const status = await route.source.status(deadlineMs)
      route.refusedAtMs = null
      return status
    } catch (error) {
      if (!(error instanceof ScopeError && error.code === 'PERMISSION_DENIED')) throw error
      route.refusedAtMs = timing.awakeMs()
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

function answerOf(route: Route, limitMs: number, timing: Timing): RouteAnswer {
  const { endpoint, configured, memberId, ask } = route
  const outcome = ask?.outcome ?? null
  const common = {
    endpoint,
    configured,
    memberId,
    shared: membersBehind(route, timing.nowMs()).length > 1,
    askedMs: ask?.startedMs ?? timing.nowMs(),
    refused: route.refusedAtMs !== null,
  }
  if (ask !== null && outcome !== null && 'status' in outcome) {
    ask.isRead = true
    return { ...common, status: outcome.status, latencyMs: outcome.latencyMs, error: null, silence: null }
  }
  const waitedMs = ask === null ? 0 : timing.awakeMs() - ask.awakeMs
  const sentence = `${endpoint} did not respond within ${Math.max(waitedMs, lookMs) / 1000} s`
  const sleptThrough = ask !== null && timing.standstills() !== ask.standstills
  return {
    ...common,
    status: null,
    latencyMs: null,
    error: route.explanation ?? sentence,
    silence: outcome !== null && !sleptThrough ? 'failed' : waitedMs >= limitMs ? 'overdue' : 'awaited',
  }
}

/** Checks health with a linearizable read of one key. Unlike Status, it needs a leader with a quorum. */
export async function readThrough(route: Route, deadlineMs: number, timing: Timing): Promise<ReadOutcome | null> {
  const memberId = route.memberId ?? ''
  const from = timing.elapsedMs()
  const standstills = timing.standstills()
  const outcome = (ok: boolean, error: string | null) => ({ memberId, ok, latencyMs: timing.elapsedMs() - from, error })
  const done = new AbortController()
  const read = readWithRetry(route, deadlineMs, timing, done.signal).finally(() => done.abort())
  const late = timing.sleep(deadlineMs, done.signal).then(async () => {
    if (!done.signal.aborted)
      throw new ScopeError('UNREACHABLE', `A linearizable read timed out after ${deadlineMs / 1000} s`)
  })
  try {
    await Promise.race([read, late.then(() => read)])
    return outcome(true, null)
  } catch (error) {
    // etcd checks the permission after the read index, so a denial also proves a quorum.
    if (error instanceof ScopeError && error.code === 'PERMISSION_DENIED') return outcome(true, null)
    // The collector stalled during the read, so the quorum is unknown.
    if (timing.standstills() !== standstills) return null
    return outcome(false, sentenceOf(error))
  } finally {
    read.catch(() => undefined)
  }
}

/**
 * A leadership transfer drops the read that is in flight, which would look like a stalled leader. A second read, sent
 * while the first is still open, tells the two apart.
 */
function readWithRetry(route: Route, deadlineMs: number, timing: Timing, done: AbortSignal): Promise<unknown> {
  const first = route.source.linearizableRead(deadlineMs)
  const delayMs = Math.max(secondReadMs, 2 * expectedLatencyMs(route.latenciesMs))
  const second = timing
    .sleep(delayMs, done)
    .then(() => (done.aborted ? first : route.source.linearizableRead(deadlineMs).catch(() => first)))
  return Promise.race([first, second])
}
