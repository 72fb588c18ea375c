import type { Limiter } from './concurrency'
import { type RelistContext, type RelistFailure, type RelistTarget, relist } from './relist'

interface Request {
  readonly target: RelistTarget
  readonly settle: (result: Promise<RelistFailure | null>) => void
}

/** Batches re-lists, because many resources usually need one at the same time. */
export class RelistQueue {
  readonly #context: RelistContext
  readonly #limit: Limiter
  readonly #waiting: Request[] = []
  #queuedMs = Number.POSITIVE_INFINITY
  #lastTurn: Promise<unknown> = Promise.resolve()

  constructor(context: RelistContext, limit: Limiter) {
    this.#context = context
    this.#limit = limit
    context.signal.addEventListener('abort', () => this.start())
  }

  /** When the oldest waiting request was made. Infinity if there is none. */
  get queuedMs(): number {
    return this.#queuedMs
  }

  /** Lists the resource with the next batch. Resolves to null on success, and rejects if the cluster was restored. */
  together(target: RelistTarget, queuedMs: number): Promise<RelistFailure | null> {
    this.#context.signal.throwIfAborted()
    this.#queuedMs = Math.min(this.#queuedMs, queuedMs)
    return new Promise((settle) => this.#waiting.push({ target, settle }))
  }

  /** Lists a resource that has failed before, so that no other resource waits for it. */
  async alone(target: RelistTarget): Promise<RelistFailure | null> {
    return (await this.#limit(() => relist([target], this.#context))).get(target) ?? null
  }

  /** Lists one resource after the other, each at a new revision, so that it has the link for all of that revision's life. */
  inTurn(target: RelistTarget, onStart: () => void): Promise<RelistFailure | null> {
    const turn = this.#lastTurn.then(() => {
      onStart()
      return this.alone(target)
    })
    // The caller handles the rejection.
    this.#lastTurn = turn.catch(() => undefined)
    return turn
  }

  start(): void {
    const requests = this.#waiting.splice(0)
    this.#queuedMs = Number.POSITIVE_INFINITY
    if (requests.length === 0) return
    const targets = requests.map(({ target }) => target)
    const failures = relist(targets, this.#context)
    for (const { target, settle } of requests) settle(failures.then((failed) => failed.get(target) ?? null))
  }
}
