import { minuteMs } from '../../../core/time/lengths'

const firstRetryMs = 1_000
/** A rejection rarely ends by itself, and a repair through etcdscope does not wait for this. */
const firstRejectionRetryMs = minuteMs
const maxBackoffMs = 10 * minuteMs

interface Entry {
  readonly groupKey: string
  nextMs: number
  /** The failures since the last sign that the channel works. */
  tries: number
  /** The value of `#successes` when the message last failed. Undefined if it is only held. */
  readonly failedAfter?: number
  /** True if the message has failed although the channel worked. */
  readonly isSpecific?: boolean
  /** When that first happened. */
  readonly specificSinceMs?: number | undefined
}

type Message = { readonly key: string; readonly groupKey: string }

/** When the messages of one channel that failed or are held are due again. After a restart, all of them are. */
export class RetrySchedule {
  readonly #entries = new Map<string, Entry>()
  #successes = 0

  isDue({ key }: Message, nowMs: number): boolean {
    return (this.#entries.get(key)?.nextMs ?? 0) <= nowMs
  }

  triesOf({ key }: Message): number {
    return this.#entries.get(key)?.tries ?? 0
  }

  isSpecific({ key }: Message): boolean {
    return this.#entries.get(key)?.isSpecific === true
  }

  /** For how long the receiver has been known to refuse this message while it accepts others. */
  refusedForMs({ key }: Message, nowMs: number): number {
    return nowMs - (this.#entries.get(key)?.specificSinceMs ?? nowMs)
  }

  hold({ key, groupKey }: Message, untilMs: number): void {
    this.#entries.set(key, { groupKey, nextMs: untilMs, tries: 0 })
  }

  /** Returns true if the channel has accepted something since the message last failed. Only the message then backs off. */
  fail({ key, groupKey, attempts }: Message & { readonly attempts: number }, isRejected: boolean, nowMs: number) {
    const before = this.#entries.get(key)
    const isSpecific = this.#successes > (before?.failedAfter ?? this.#successes)
    const firstMs = isRejected ? firstRejectionRetryMs : isSpecific ? firstRetryMs : 0
    const nextMs = nowMs + Math.min(maxBackoffMs, firstMs * 2 ** Math.min(attempts, 20))
    const tries = (before?.tries ?? 0) + 1
    const specificSinceMs = before?.specificSinceMs ?? (isSpecific ? nowMs : undefined)
    this.#entries.set(key, { groupKey, nextMs, tries, failedAfter: this.#successes, isSpecific, specificSinceMs })
    return isSpecific
  }

  /** Makes a part of a failed message due. If the receiver accepts another part, this one is known to be the cause. */
  retryPart({ key, groupKey }: Message): void {
    this.#entries.set(key, { groupKey, nextMs: 0, tries: 0, failedAfter: this.#successes })
  }

  /** The receiver works, so what it failed is due again. So is what the same group holds, which may have waited for this. */
  succeed(groupKey: string | null): void {
    this.#successes++
    this.#release((entry) => (entry.failedAfter === undefined ? entry.groupKey === groupKey : !entry.isSpecific))
  }

  /** A user has changed or tested something, so every message gets another chance. */
  releaseAll(): void {
    this.#release(() => true)
  }

  keepOnly(messages: readonly Message[]): void {
    const keys = new Set(messages.map(({ key }) => key))
    for (const key of this.#entries.keys()) if (!keys.has(key)) this.#entries.delete(key)
  }

  #release(isReleased: (entry: Entry) => boolean): void {
    for (const entry of this.#entries.values()) if (isReleased(entry)) Object.assign(entry, { nextMs: 0, tries: 0 })
  }
}
