import { setTimeout as sleep } from 'node:timers/promises'

/**
 * The test could not arrange its situation, so its result says nothing about the product. It still fails the run.
 * scripts/failureReporter.mjs recognizes the name.
 */
export class SetupError extends Error {
  override readonly name = 'SetupError'
}

/** Checks a fact about another program that the test's assertions rely on. */
export function precondition(isMet: boolean, message: string): asserts isMet {
  if (!isMet) throw new SetupError(message)
}

const maxAttempts = 10
const pauseMs = 200

/**
 * Runs a step that uses only other programs, and reports its failure as a failed setup. The step is repeated only after
 * an error that matches `transient`. It must contain no assertion and no call of the product.
 */
export async function arrange<T>(what: string, step: () => Promise<T>, transient?: RegExp): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await step()
    } catch (error) {
      if (error instanceof SetupError) throw error
      const message = error instanceof Error ? error.message : String(error)
      if (attempt === maxAttempts || !transient?.test(message))
        throw new SetupError(`Could not ${what}: ${message}`, { cause: error })
    }
    await sleep(pauseMs)
  }
}
