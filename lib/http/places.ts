import { tooMany } from './tooMany'

/** Limits concurrent long-running work, per caller and in total. */
export class Places {
  readonly #taken = new Map<string, number>()
  #inAll = 0

  constructor(
    /** The name of the work in error messages, such as `exports`. */
    private readonly what: string,
    private readonly most: { readonly ofCaller: number; readonly inAll: number },
  ) {}

  get taken(): number {
    return this.#inAll
  }

  /** Takes a slot and returns an idempotent function that releases it. Throws TOO_MANY_REQUESTS if no slot is free. */
  enter(caller: string): () => void {
    const theirs = this.#taken.get(caller) ?? 0
    if (theirs >= this.most.ofCaller)
      throw tooMany(`You have reached the limit of ${theirs} concurrent ${this.what}`, retryAfterS)
    if (this.#inAll >= this.most.inAll)
      throw tooMany(`The server has reached its limit of ${this.#inAll} concurrent ${this.what}`, retryAfterS)
    this.#taken.set(caller, theirs + 1)
    this.#inAll++
    let left = false
    return () => {
      if (left) return
      left = true
      this.#inAll--
      const others = (this.#taken.get(caller) ?? 1) - 1
      if (others > 0) this.#taken.set(caller, others)
      else this.#taken.delete(caller)
    }
  }
}

const retryAfterS = 3
