import type { Clock } from '../../core/clock'
import { AppError } from '../../core/errors'
import { FailureLog } from '../../core/failureLog'
import type { Log } from '../../core/log'
import { dayMs } from '../../core/time/lengths'
import { Waker } from '../../core/time/scheduler'
import type { NotifyWriter, Ownership, StoreReader } from '../../store'
import type { DecryptedChannel } from './channels/decryptedChannel'
import { ChannelWorker } from './channelWorker'
import type { Deliver } from './deliver'
import { messageRenderer } from './message/renderMessage'
import { contextAt } from './message/withContext'
import { Planner, type PlannerOptions } from './planner'

export interface NotifierOptions extends Pick<PlannerOptions, 'readIncidents'> {
  /** The masked reader. */
  readonly reader: StoreReader
  readonly writer: NotifyWriter
  readonly loadChannels: () => Promise<readonly DecryptedChannel[]>
  readonly deliver: Deliver
  /** Adds the cluster's health and the likely cause to alerts. By default, both are read from the database. */
  readonly contextAt?: PlannerOptions['contextAt']
  /** Returns the lease that allows one process to send notifications, or null while this process does not hold it. */
  readonly ownership: () => Ownership | null
  /** The public URL of etcdscope, without a trailing slash. */
  readonly externalUrl: string
  readonly clock: Clock
  readonly random: () => number
  readonly newKey: () => string
  readonly log: Log
}

export interface Notifier {
  /** Plans immediately. Stored alert transitions wake the notifier without this call. */
  wake(): void
  /** Call it when the result of `loadChannels` has changed without a change in the database. */
  reloadChannels(): void
  /** Waits for the delivery attempts in progress. Idempotent. */
  stop(): Promise<void>
}

/** An idle notifier rarely needs to poll, because edits to silences and channels wake it through the `alerts` topic. */
const idleMs = 15_000
const retryAfterMs = 1_000
const cleanUpEveryMs = 3_600_000
const sentKeptMs = 7 * dayMs
const repeatsKeptMs = 3_600_000
const silencesKeptMs = 30 * dayMs

/** Runs the planner, and one worker per channel that sends its messages. */
export function startNotifier(options: NotifierOptions): Notifier {
  const { writer, clock, ownership, log } = options
  const failureLog = new FailureLog(log)
  const failureMessage = 'cannot queue notifications'
  const stop = new AbortController()
  const shared = { contextAt: (nowMs: number) => contextAt(options.reader, nowMs, failureLog), ...options }
  const newPlanner = () => new Planner(shared)
  const render = messageRenderer(options.reader, clock, failureLog)
  let planner = newPlanner()
  let isOutdated = false
  const workers = new Map<string, ChannelWorker>()
  const waker = new Waker(clock, stop.signal)
  const stopListening = options.reader.onCommit((topics) => topics.includes('alerts') && waker.wake())
  let nextCleanUpMs = 0

  const runCycle = async (): Promise<number> => {
    const owner = ownership()
    if (owner === null) return retryAfterMs
    const nowMs = clock.nowMs()
    if (isOutdated) planner = newPlanner()
    isOutdated = false
    const planned = await planner.plan(nowMs, owner)
    syncWorkers(planned.channelIds)
    if (planned.more) return 0
    if (nowMs >= nextCleanUpMs) {
      const before = { notificationsMs: nowMs - sentKeptMs, repeatsMs: nowMs - repeatsKeptMs }
      const dropped = await writer.dropEnded({ ...before, silencesMs: nowMs - silencesKeptMs })
      if (dropped === 0) nextCleanUpMs = nowMs + cleanUpEveryMs
    }
    return Math.min(idleMs, (planned.dueMs ?? Number.POSITIVE_INFINITY) - clock.nowMs())
  }

  const syncWorkers = (kicked: ReadonlySet<string>): void => {
    const { routes, silences } = planner
    for (const [id, worker] of workers) {
      if (routes.some(({ channel }) => channel.id === id)) continue
      workers.delete(id)
      // The stop is not awaited, because the worker's last attempt may be slow and must not delay other channels.
      void worker.stop()
    }
    for (const route of routes) {
      const { id } = route.channel
      const isCoordinator = () => ownership() !== null
      const worker = workers.get(id) ?? new ChannelWorker({ route, ...silences }, { ...shared, render, isCoordinator })
      if (workers.has(id) && kicked.has(id)) worker.kick()
      worker.configure({ route, ...silences })
      workers.set(id, worker)
    }
  }

  const running = (async () => {
    while (!stop.signal.aborted) {
      let waitMs: number
      try {
        waitMs = await runCycle()
        failureLog.succeeded(failureMessage)
      } catch (error) {
        const expected = error instanceof AppError && error.code === 'NOT_OWNER'
        if (!expected) failureLog.failed(failureMessage, error)
        // The cycle can have committed messages before it failed.
        for (const worker of workers.values()) worker.kick()
        waitMs = retryAfterMs
      }
      // Sleep even if `waitMs` is 0. Database calls block this thread, so other work needs a chance to run.
      await waker.sleep(waitMs)
    }
    stopListening()
    await Promise.all([...workers.values()].map((worker) => worker.stop()))
  })()

  return {
    wake: waker.wake,
    reloadChannels() {
      isOutdated = true
      waker.wake()
    },
    async stop() {
      stop.abort()
      await running
    },
  }
}
