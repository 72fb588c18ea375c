import { systemClock } from '../../core/clock'
import { FailureLog } from '../../core/failureLog'
import type { Log } from '../../core/log'
import { every } from '../../core/time/scheduler'
import { announceCommit, type CommitTopic } from '../commits'
import type { StoreReader } from '../store'
import { nullIfStoreFails } from '../storeFailure'

/** The timeout for a trivial query. It is long enough that a busy machine is not mistaken for a hung database. */
const hungAfterMs = 10_000
/** How long a store may wait while it opens. Opening takes seconds of CPU time, and minutes in a throttled container. */
const openingMs = 60_000
/** A process that uses more than this share of a core is still working, and not waiting for the database. */
const workingShare = 0.05

const cpuMs = () => process.cpuUsage().user / 1000

interface MonitorOptions {
  readonly readCounters: StoreReader['topicCounters']
  readonly pollMs: number
  readonly isOpening: () => boolean
  readonly onHung: () => void
  readonly log: Log
  readonly signal: AbortSignal
}

/**
 * Polls the change counters, which commits increment, and announces the commits of other instances and of the CLI.
 * Returns a function that reports whether a poll is overdue, which means that the database accepts connections but does
 * not respond.
 */
export function monitorDatabase(options: MonitorOptions): () => boolean {
  const { readCounters, pollMs, isOpening, onHung, log, signal } = options
  const failureLog = new FailureLog(log)
  let seen: ReadonlyMap<CommitTopic, number> | null = null
  let isHung = false

  async function poll(): Promise<void> {
    let waitedMs = 0
    let usedMs = cpuMs()
    const timer = setInterval(() => {
      const beforeMs = usedMs
      usedMs = cpuMs()
      // Other work must not hide a hung database for ever, so busy time counts a tenth.
      waitedMs += usedMs - beforeMs > hungAfterMs * workingShare ? hungAfterMs / 10 : hungAfterMs
      if (isHung || ((seen === null || isOpening()) && waitedMs < openingMs)) return
      isHung = true
      onHung()
    }, hungAfterMs)
    // A database that fails quickly is not hung. Every other call reports that error itself.
    const counters = await readCounters()
      // Closing the stores ends the poll that is under way.
      .catch((error: unknown) => (signal.aborted ? null : nullIfStoreFails(error)))
      .finally(() => {
        clearInterval(timer)
        isHung = false
      })
    if (counters === null) return
    const newest = new Map(counters.map(({ topic, seq }) => [topic, seq]))
    announceCommit([...newest.keys()].filter((topic) => newest.get(topic) !== seen?.get(topic)))
    seen = newest
  }

  const attempt = () => failureLog.run('cannot check the database for commits', poll)
  void attempt().then(() => every(systemClock, pollMs, signal, attempt))
  return () => isHung
}
