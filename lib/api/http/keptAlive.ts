import type { Problem } from '../../contract'
import { lateFailureMark, pendingHeader } from '../../contract/api/lateFailure'
import { type Clock, startTimer } from '../../core/clock'
import { AppError } from '../../core/errors'

/**
 * Keeps a slow response from being silent, because proxies and clients give up on one (ADR 0240). Nothing is added
 * within the content, and a failure aborts the transfer, so a part cannot be mistaken for the whole.
 */

/** nginx waits 60 seconds, and OpenShift's router 30. */
const maxSilenceMs = 20_000
/** The end of what has been produced is held back, and sent byte by byte during a pause. This lasts two hours. */
const reserveBytes = 360

/** What can be sent before the work has produced anything. */
export interface Opening {
  /** They replace the response's own headers if those are not ready in time. */
  readonly headers: Readonly<Record<string, string>>
  /** A character that readers ignore at the start, or the text with which the content is known to begin. */
  readonly start: { readonly filler: ' ' | '\n' } | { readonly known: string }
  /** Returns what follows the content, to make up for the response's own headers if they were replaced. */
  readonly end?: (own: Headers) => Promise<string>
}

interface Options {
  readonly clock: Pick<Clock, 'sleep'>
  readonly opening: Opening
  /** Returns the problem document of an error that came too late for a status. */
  readonly describe: (error: unknown) => Problem
}

/** Lets the reason of a failure reach the client before the abort, which can discard what is still on its way. */
const abortDelayMs = 500

/** Rejects as `responding` does if that happens before anything had to be sent. */
export async function keptAlive(responding: Promise<Response>, options: Options): Promise<Response> {
  const silence = new Silence(options.clock)
  const ready = await silence.race(responding).catch((error: unknown) => {
    silence.end()
    throw error
  })
  const reading = responding.then(({ body }) => (body ?? new Blob().stream()).getReader())
  // The stream reports the failure, unless its client has left.
  reading.catch(() => {})
  const ending = async () => (ready === null && (await options.opening.end?.((await responding).headers))) || ''
  const chunks = pacedChunks(reading, ending, silence, options)
  const body = new ReadableStream<Uint8Array>(
    {
      async pull(controller) {
        const { done, value } = await chunks.next()
        if (done === true) return controller.close()
        silence.restart()
        controller.enqueue(value)
      },
      cancel(reason) {
        silence.end()
        reading.then((reader) => reader.cancel(reason)).catch(() => {})
      },
    },
    { highWaterMark: 0 },
  )
  return new Response(body, ready ?? { headers: { ...options.opening.headers, [pendingHeader]: '1' } })
}

async function* pacedChunks(
  reading: Promise<ReadableStreamDefaultReader<Uint8Array>>,
  ending: () => Promise<string>,
  silence: Silence,
  { clock, opening: { start }, describe }: Options,
): AsyncGenerator<Uint8Array, void> {
  const read = async () => (await reading).read()
  let reserve = Buffer.from('known' in start ? start.known : '')
  /** The content repeats its known start, which is already in the reserve. */
  let repeatedBytes = reserve.length
  let hasBegun = false
  try {
    for (let pending = read(); ;) {
      const next = await silence.race(pending)
      if (next?.done === true) break
      if (next !== null) {
        reserve = Buffer.concat([reserve, next.value.subarray(repeatedBytes)])
        repeatedBytes = Math.max(0, repeatedBytes - next.value.length)
      }
      if (reserve.length > 0) {
        const due = reserve.subarray(0, next === null ? 1 : Math.max(1, reserve.length - reserveBytes))
        reserve = reserve.subarray(due.length)
        hasBegun = true
        yield due
      } else if (next === null) {
        if (!hasBegun && 'filler' in start) yield Buffer.from(start.filler)
        else silence.restart()
      }
      if (next !== null) pending = read()
    }
    reserve = Buffer.concat([reserve, Buffer.from(await ending())])
    if (reserve.length > 0) yield reserve
  } catch (error) {
    const problem = describe(error)
    // Within the content, the line could continue a value or a command.
    if (!hasBegun) {
      yield Buffer.from(`\n${lateFailureMark}${JSON.stringify(problem)}\n`)
      await clock.sleep(abortDelayMs)
    }
    // Next.js logs what aborts a response, and the message of another error can quote recorded data.
    throw error instanceof AppError ? error : new Error(`A response was aborted: ${problem.detail}`)
  } finally {
    silence.end()
  }
}

/** Measures the time since the last byte was sent. */
class Silence {
  #isTooLong = false
  #onTooLong = () => {}
  #cancel = () => {}
  #hasEnded = false

  constructor(private readonly clock: Pick<Clock, 'sleep'>) {
    this.restart()
  }

  restart(): void {
    this.#cancel()
    this.#isTooLong = false
    if (this.#hasEnded) return
    this.#cancel = startTimer(this.clock, maxSilenceMs, () => {
      this.#isTooLong = true
      this.#onTooLong()
    })
  }

  /** Resolves with null if a byte is due before the work is done. */
  race<T>(work: Promise<T>): Promise<T | null> {
    const due = Promise.withResolvers<null>()
    this.#onTooLong = () => due.resolve(null)
    if (this.#isTooLong) due.resolve(null)
    return Promise.race([work, due.promise])
  }

  end(): void {
    this.#hasEnded = true
    this.#cancel()
  }
}
