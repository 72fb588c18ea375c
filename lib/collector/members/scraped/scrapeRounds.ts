import { type Clock, startTimer } from '../../../core/clock'
import { AppError, errorMessage } from '../../../core/errors'
import { linkedAbort } from '../../../core/time/linkedAbort'
import { Waker } from '../../../core/time/scheduler'
import type { ScrapedFamily } from '../memberTransport'
import { deadlineMs, type MetricsTarget } from './metricsTargets'

/** One attempt to scrape a member. If it failed or is overdue, `families` is empty. */
export interface ScrapeResult {
  readonly name: string
  readonly startedMs: number
  readonly atMs: number
  readonly families: readonly ScrapedFamily[]
  readonly latencyMs: number | null
  readonly error: string | null
  readonly isRefused?: boolean
}

interface Attempt {
  readonly startedMs: number
  result?: ScrapeResult
}

/** A round waits this long for its scrapes. A slower one continues, and a later round takes its result. */
const waitMs = 2_000
const overdueMs = 4_000
const overdue = (name: string) => `No metrics from ${name} for over ${overdueMs / 1000} s.`

/** Scrapes all members in rounds, without letting one that hangs delay the others. */
export class ScrapeRounds {
  readonly #attempts = new Map<MetricsTarget, Attempt>()

  constructor(private readonly clock: Clock) {}

  /** Returns the results, oldest first. A member whose scrape is neither finished nor overdue has none. */
  async next(targets: readonly MetricsTarget[], wanted: ReadonlySet<string>, signal: AbortSignal) {
    const late = [...this.#attempts].flatMap(([target, { result }]) => {
      if (result !== undefined || !targets.includes(target)) this.#attempts.delete(target)
      return result ?? []
    })
    const started = targets.flatMap((target) => (this.#attempts.has(target) ? [] : this.#start(target, wanted, signal)))
    const waker = new Waker(this.clock, signal)
    void Promise.all(started).then(waker.wake)
    await waker.sleep(waitMs)

    // Responses that arrive together get one time, that of the last, so that their states can be compared.
    const results = [...this.#attempts.values()].flatMap(({ result }) => (result?.latencyMs == null ? [] : result.atMs))
    const nowMs = Math.round(this.clock.nowMs())
    const atMs = results.length === 0 ? nowMs : Math.max(...results)
    const current = [...this.#attempts].flatMap(([target, { startedMs, result }]): ScrapeResult[] => {
      if (result !== undefined) this.#attempts.delete(target)
      if (result !== undefined) return [{ ...result, atMs }]
      return nowMs - startedMs < overdueMs ? [] : [{ ...failed(target.name, startedMs, overdue(target.name)), atMs }]
    })
    return [...late.sort((a, b) => a.atMs - b.atMs), ...current]
  }

  #start(target: MetricsTarget, wanted: ReadonlySet<string>, signal: AbortSignal): Promise<void> {
    const { name } = target
    const nowMs = () => Math.round(this.clock.nowMs())
    const startedMs = nowMs()
    const attempt: Attempt = { startedMs }
    this.#attempts.set(target, attempt)
    const late = linkedAbort(signal)
    const cancelDeadline = startTimer(this.clock, deadlineMs, () => late.abort())
    return target
      .scrape(wanted, late.signal)
      .then(
        (families) => ({ name, startedMs, atMs: nowMs(), families, latencyMs: nowMs() - startedMs, error: null }),
        (error: unknown) => ({
          ...failed(name, startedMs, late.signal.aborted && !signal.aborted ? overdue(name) : errorMessage(error)),
          atMs: nowMs(),
          // Only the kubelet's report counts, because a tunnel or a proxy can refuse a direct connection.
          isRefused: error instanceof AppError && error.detail?.isRefused === true,
        }),
      )
      .then((result) => {
        attempt.result = result
        cancelDeadline()
        late.release()
      })
  }
}

export function failed(name: string, startedMs: number, error: string): ScrapeResult {
  return { name, startedMs, atMs: startedMs, families: [], latencyMs: null, error }
}
