import { randomUUID } from 'node:crypto'
import { compilePolicy } from '../alerts/notify/addressRules'
import { systemResolve } from '../alerts/notify/checkedTarget'
import { createDeliver, type Deliver, sendTimeoutMs } from '../alerts/notify/deliver'
import { loadChannels } from '../alerts/notify/loadChannels'
import { startNotifier } from '../alerts/notify/startNotifier'
import type { Settings } from '../config/settings'
import type { Clock } from '../core/clock'
import type { Log } from '../core/log'
import type { NotifyWriter, Ownership, RecordReader } from '../store'
import { loadSecretKeys } from './dataFolder'

/** Sends notifications for as long as this process coordinates alerting. */
export interface PreparedNotifier {
  /** Resolves when the signal has aborted and no try is under way. */
  run(ownership: () => Ownership, signal: AbortSignal): Promise<void>
  /** Steps of alerts were stored. */
  wake(): void
}

/** The process has a little more than this until it is killed. */
const stopWithinMs = 1_500

export function deliverOf({ alerts: { notify } }: Settings, clock: Clock): Deliver {
  const check = compilePolicy({ allowPrivate: notify.allowPrivateTargets, allow: notify.allowTargets })
  return createDeliver({ check, resolve: systemResolve, timeoutMs: sendTimeoutMs, nowMs: clock.nowMs, ca: notify.ca })
}

export function prepareNotifier(options: {
  settings: Settings
  reader: RecordReader
  writer: NotifyWriter
  clock: Clock
  log: Log
}): PreparedNotifier {
  const { reader, writer, clock, log } = options
  const settings = options.settings.alerts.notify
  const keys = loadSecretKeys(options.settings)
  const deliver = deliverOf(options.settings, clock)
  let wake = () => {}
  return {
    async run(ownership, signal) {
      const notifier = startNotifier({
        reader,
        writer,
        loadChannels: () => loadChannels(reader, keys, settings.channels),
        deliver,
        ownership: () => (signal.aborted ? null : ownership()),
        externalUrl: settings.externalUrl,
        clock,
        random: Math.random,
        newKey: randomUUID,
        log,
      })
      wake = notifier.wake
      await new Promise<void>((resolve) => {
        if (signal.aborted) resolve()
        signal.addEventListener('abort', () => resolve(), { once: true })
      })
      wake = () => {}
      // What is cut off here is tried again by the next process, with the same key.
      await Promise.race([notifier.stop(), clock.sleep(stopWithinMs)])
    },
    wake: () => wake(),
  }
}
