import type { Clock } from '../../core/clock'
import { ScopeError, sentenceOf } from '../../core/errors'
import { type Ask, membersBehind, type Route } from './memberRoutes'
import type { StatusAnswer } from './memberTransport'

/**
 * One round of questions: every route at once, so that the answers belong together. A look waits as long as the
 * member's answers took lately; a question stays open for longer, and its late answer is used by the next look.
 * Whatever is waited for is counted in time awake: an answer that waits while we stand still is not late.
 */

/** What a route gave at one look. */
export interface RouteAnswer {
  readonly endpoint: string
  readonly configured: boolean
  /** Who answers here: by this answer, else by the last one. */
  readonly memberId: string | null
  /** Others answer here too: silence, or an answer of somebody else, says nothing of a single member. */
  readonly shared: boolean
  readonly status: StatusAnswer | null
  /** When the question of this answer went out: what it says was true at or after this. */
  readonly askedMs: number
  readonly latencyMs: number | null
  readonly error: string | null
  /** This user may not ask Status here: the answer is what everybody is told. */
  readonly refused: boolean
  /**
   * Without an answer: `failed` when the question came to an end, `overdue` when it has waited for longer than any
   * answer should take, `awaited` when it is too early to say, `foreign` when another cluster responded.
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
  /** Milliseconds with fractions, unmoved by clock changes: for latencies. */
  elapsedMs(): number
  /** Grows only while we run, see `ownTime.ts`. */
  awakeMs(): number
  standstills(): number
  stoodStillMs(): number
}

/** A look waits at least this long, far above any healthy answer, and below a second. */
export const lookMs = 800
/** Bounds of what a member may take before it counts as silent, where the settings say nothing. */
export const answerBoundsMs = { min: 2_000, max: 10_000 } as const
const secondReadMs = 150
/** Answers that tell what the next one may take. */
const latenciesKept = 30
/** A refused Status is asked again so often: roles may be granted meanwhile, and etcd counts each refusal. */
const refusedAgainMs = 300_000
/** An advertised address that never answers from here is asked less often after some tries. */
const uselessAfter = 3
const uselessRestMs = 30_000
/** Questions that we may have slept through are put again at once, but not without an end. */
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
      // Members that are silent do not delay the moment at which the others' answers were known.
      if (ask.outcome !== null && 'status' in ask.outcome) atMs = Math.max(atMs, timing.nowMs())
    }),
  )
  // Questions of earlier looks may have been answered while this one waited for the others.
  const answers = routes.map((route) => answerOf(route, limitOf(route, answerMs), timing))
  return { startedMs, atMs: answers.some((a) => a.status !== null) ? atMs : timing.nowMs(), answers }
}

/** What this member may take: several times what it took lately, so that a distant or loaded one is not silent. */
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
  // One that is overdue delays no look; it is seen at the end of this one, or at the next.
  if (open !== null && open.outcome === null) return open
  // Answered since the last look: late, and used now.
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
  // Twice the limit: the answer after it is late, and better than none.
  const answered = statusThrough(route, 2 * limitMs, timing).then(
    (status) => {
      const latencyMs = timing.elapsedMs() - fromMs
      // What waited for us took no longer on the member's side.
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

/** Status, or where only root may ask it, what the header of a read tells. */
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

/** A linearizable read of one key needs a leader with a quorum: it is the health check that Status is not. */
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
    // A user without the right to read that key is refused after the read index: the quorum has answered.
    if (error instanceof ScopeError && error.code === 'PERMISSION_DENIED') return outcome(true, null)
    // We slept through it: nothing is known of the quorum.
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
