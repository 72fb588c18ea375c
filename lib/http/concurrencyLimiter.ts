import { tooManyRequests } from './rateLimit'

/** Limits concurrent long-running work, per caller and in total. */
export class ConcurrencyLimiter {
  readonly #perCaller = new Map<string, number>()
  #total = 0

  constructor(
    /** The name of the work in error messages, such as `exports`. */
    private readonly what: string,
    private readonly limits: { readonly perCaller: number; readonly total: number },
  ) {}

  get taken(): number {
    return this.#total
  }

  /** Takes a slot and returns an idempotent function that releases it. Throws TOO_MANY_REQUESTS if no slot is free. */
  acquire(caller: string): () => void {
    const used = this.#perCaller.get(caller) ?? 0
    if (used >= this.limits.perCaller)
      throw tooManyRequests(`You have reached the limit of ${used} concurrent ${this.what}`, retryAfterS)
    if (this.#total >= this.limits.total)
      throw tooManyRequests(`The server has reached its limit of ${this.#total} concurrent ${this.what}`, retryAfterS)
    this.#perCaller.set(caller, used + 1)
    this.#total++
    let released = false
    return () => {
      if (released) return
      released = true
      this.#total--
      const remaining = (this.#perCaller.get(caller) ?? 1) - 1
      if (remaining > 0) this.#perCaller.set(caller, remaining)
      else this.#perCaller.delete(caller)
    }
  }
}

const retryAfterS = 3
