import { tooMany } from './tooMany'

/** A number of places for work that goes on for a while: so many for one caller, so many in all. */
export class Places {
  readonly #taken = new Map<string, number>()
  #inAll = 0

  constructor(
    /** What is refused when there is none, as a person calls it: `exports`. */
    private readonly what: string,
    private readonly most: { readonly ofCaller: number; readonly inAll: number },
  ) {}

  get taken(): number {
    return this.#inAll
  }

  /** Answers how to leave, which may be called more than once. Throws TOO_MANY_REQUESTS while there is no place. */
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
