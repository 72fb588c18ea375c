import { type Clock, startTimer } from '../core/clock'

/** A browser sends the equal requests of its tabs one after the other, so an answer stays this long after it is ready. */
const keptMs = 500

interface Answer {
  readonly text: Promise<string>
  readonly work: AbortController
  /** The number of requests that wait for it. It is null once the answer is ready. */
  waiting: number | null
}

interface SharedRequest {
  /** Identifies the caller, with all of its permissions, and the URL. */
  readonly id: string
  readonly signal: AbortSignal
  /** Whether an answer that was ready just before the request is good enough. */
  readonly acceptsReady: boolean
}

/** Lets equal concurrent requests share one answer (ADR 0033). */
export class SharedAnswers {
  readonly #clock: Pick<Clock, 'sleep'>
  readonly #answers = new Map<string, Answer>()

  constructor(clock: Pick<Clock, 'sleep'>) {
    this.#clock = clock
  }

  /** Makes later requests compute their own answers. Call it whenever an answer can have changed. */
  end(): void {
    this.#answers.clear()
  }

  /** `compute` is aborted only when every request that waits for it is. */
  async answer({ id, signal, acceptsReady }: SharedRequest, compute: (signal: AbortSignal) => Promise<string>) {
    const known = this.#answers.get(id)
    const answer = known !== undefined && (known.waiting !== null || acceptsReady) ? known : this.#start(id, compute)
    if (answer.waiting === null) return answer.text
    answer.waiting++
    const leave = () => {
      if (answer.waiting === null || --answer.waiting > 0) return
      this.#forget(id, answer)
      answer.work.abort(signal.reason)
    }
    if (signal.aborted) leave()
    signal.addEventListener('abort', leave)
    return answer.text.finally(() => signal.removeEventListener('abort', leave))
  }

  #start(id: string, compute: (signal: AbortSignal) => Promise<string>): Answer {
    const work = new AbortController()
    const answer: Answer = { text: compute(work.signal), work, waiting: 0 }
    this.#answers.set(id, answer)
    const forget = () => this.#forget(id, answer)
    answer.text.then(() => {
      answer.waiting = null
      startTimer(this.#clock, keptMs, forget)
    }, forget)
    return answer
  }

  #forget(id: string, answer: Answer): void {
    if (this.#answers.get(id) === answer) this.#answers.delete(id)
  }
}
