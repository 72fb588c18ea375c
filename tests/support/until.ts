import { inspect } from 'node:util'

/** The time that a test waits for a fact. It only stops a test that hangs. `expect.poll` uses it too. */
export const waitLimitMs = 120_000

/** A program that is starting or restarting causes these errors, so they mean "not yet". */
const connectionErrors = ['ECONNREFUSED', 'ECONNRESET', 'EPIPE', 'UND_ERR_SOCKET']

/** Polls until the condition returns a value other than false, null or undefined. Throws after `deadlineMs`. */
export function until<T>(what: string, condition: () => T | Promise<T>, deadlineMs = waitLimitMs) {
  const isPresent = (value: T) => value !== false && value !== null && value !== undefined
  return untilValue(what, condition, isPresent, deadlineMs) as Promise<Exclude<T, false | null | undefined>>
}

/** Polls until `accepts` is true for the value. Prefer it to a condition, because a timeout shows the last value. */
export async function untilValue<T>(
  what: string,
  read: () => T | Promise<T>,
  accepts: (value: T) => boolean,
  deadlineMs = waitLimitMs,
): Promise<T> {
  const startMs = performance.now()
  for (;;) {
    let last: { value: T } | { error: unknown }
    try {
      last = { value: await read() }
    } catch (error) {
      if (!isConnectionError(error)) throw error
      last = { error }
    }
    if ('value' in last && accepts(last.value)) return last.value
    const waitedMs = performance.now() - startMs
    if (waitedMs > deadlineMs) {
      const seen = 'value' in last ? `value was ${describe(last.value)}` : `error was ${describe(last.error)}`
      throw new Error(`Timed out after ${deadlineMs} ms waiting for ${what}. The last ${seen}`)
    }
    // A long wait polls less often, so that it does not take CPU from what it waits for.
    await new Promise((resolve) => setTimeout(resolve, Math.min(250, Math.max(20, waitedMs / 5))))
  }
}

const describe = (value: unknown) => inspect(value, { depth: 5, maxArrayLength: 30, maxStringLength: 2_000 })

function isConnectionError(error: unknown): boolean {
  if (!(error instanceof Error)) return false
  return connectionErrors.includes((error as NodeJS.ErrnoException).code ?? '') || isConnectionError(error.cause)
}
