import { type Clock, systemClock } from '../../core/clock'
import type { WatchHold } from '../../etcd'
import { nextTurn } from '../ingest/slices'

/**
 * A bounded FIFO queue between the watch session and the transaction loop. Deliveries accumulate while a transaction
 * runs. At the limit, `put` blocks, which pauses the stream, so nothing is dropped.
 */
export interface Inbox<T> {
  /** Adds the item, and resolves once there is capacity for more. With `canWait`, it does not end a `take`. */
  put(item: T, weight: number, canWait?: boolean): Promise<void>
  /** Lets `take` return the items that could wait. A full inbox and its end do that too. */
  release(): void
  /** Ends the input. `take` returns the remaining items and then null, or rejects with `cause` if one is given. */
  end(cause?: unknown): void
  /**
   * Resolves after `ms`, or earlier if the queued weight reaches `enough` or the input ends. With `hold`, the events of
   * that time are put together at its end.
   */
  gather(ms: number, enough: number, hold?: WatchHold): Promise<void>
  /** Waits for at least one item and returns all queued items. Returns null after the end. */
  take(): Promise<T[] | null>
  /** Called when the consumer gives up. Drops the queued items, and `put` no longer blocks. */
  close(): void
}

export function createInbox<T>(limitWeight: number, clock: Clock = systemClock): Inbox<T> {
  let items: T[] = []
  let weight = 0
  let ended: { cause: unknown } | null = null
  let wakeConsumer: (() => void) | null = null
  let gathering: { enough: number; stop: AbortController } | null = null
  const blockedProducers: (() => void)[] = []
  let closed = false
  let isDue = false

  const releaseProducers = () => {
    for (const wake of blockedProducers.splice(0)) wake()
  }

  const release = () => {
    isDue = items.length > 0
    wakeConsumer?.()
  }

  return {
    release,
    async put(item, itemWeight, canWait = false) {
      if (closed) return
      items.push(item)
      weight += itemWeight
      if (!canWait || weight >= limitWeight) release()
      if (gathering !== null && weight >= gathering.enough) gathering.stop.abort()
      if (weight >= limitWeight) await new Promise<void>((resolve) => blockedProducers.push(resolve))
    },
    end(cause) {
      ended = { cause }
      release()
      gathering?.stop.abort()
    },
    async gather(ms, enough, hold) {
      if (ms <= 0 || weight >= enough || ended !== null || closed) return
      const stop = new AbortController()
      gathering = { enough: Math.min(enough, limitWeight), stop }
      hold?.begin(gathering.enough - weight)
      await clock.sleep(ms, stop.signal)
      gathering = null
      // The held events pass only through promises, so all have arrived by the next turn.
      if (hold?.release()) await nextTurn()
    },
    async take() {
      while (!isDue) {
        if (ended !== null) {
          if (ended.cause !== undefined) throw ended.cause
          return null
        }
        await new Promise<void>((resolve) => {
          wakeConsumer = resolve
        })
        wakeConsumer = null
      }
      const taken = items
      items = []
      weight = 0
      isDue = false
      releaseProducers()
      return taken
    },
    close() {
      closed = true
      isDue = false
      items = []
      releaseProducers()
    },
  }
}
