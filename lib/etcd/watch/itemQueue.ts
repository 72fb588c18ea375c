import type { WatchHold } from './watchHold'

/**
 * A queue between a stream that pushes and a consumer that pulls. It never drops or rejects an item. The producer must
 * pause while `isFull` is true, and can resume when `onDrain` is called.
 */
export class ItemQueue<T> {
  #items: { readonly item: T; readonly bytes: number; readonly count: number }[] = []
  #bytes = 0
  #count = 0
  #end: { readonly error: unknown } | null = null
  #wake: (() => void) | null = null
  readonly #limits: { readonly bytes: number; readonly count: number }
  readonly #onDrain: () => void
  readonly #hold: WatchHold | undefined
  readonly #wakeConsumer = () => this.#wake?.()

  /** `onDrain` is called whenever an item is consumed and the queue is at most half full. */
  constructor(limits: { readonly bytes: number; readonly count: number }, onDrain: () => void, hold?: WatchHold) {
    this.#limits = limits
    this.#onDrain = onDrain
    this.#hold = hold
  }

  get isFull(): boolean {
    return this.#bytes >= this.#limits.bytes || this.#count >= this.#limits.count
  }

  get bytes(): number {
    return this.#bytes
  }

  push(item: T, bytes: number, count: number): void {
    if (this.#end) return
    this.#items.push({ item, bytes, count })
    this.#bytes += bytes
    this.#count += count
    if (this.#hold === undefined) this.#wakeConsumer()
    else this.#hold.notify(this.#wakeConsumer, bytes, count)
  }

  /** After the queued items, the consumer sees the end, or the error if there is one. */
  end(error: unknown = null): void {
    this.#end ??= { error }
    this.#wake?.()
  }

  async *drain(): AsyncGenerator<T, void, undefined> {
    for (;;) {
      // Takes all items at once, because shifting them one by one would be quadratic with a slow consumer.
      const batch = this.#items
      this.#items = []
      for (const { item, bytes, count } of batch) {
        yield item
        this.#bytes -= bytes
        this.#count -= count
        if (this.#bytes <= this.#limits.bytes / 2 && this.#count <= this.#limits.count / 2) this.#onDrain()
      }
      if (this.#items.length > 0) continue
      if (this.#end) {
        if (this.#end.error !== null) throw this.#end.error
        return
      }
      await new Promise<void>((resolve) => {
        this.#wake = resolve
      })
      this.#wake = null
    }
  }
}
