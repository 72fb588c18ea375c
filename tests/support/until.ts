/** Polls until the condition returns a value other than false, null or undefined. Throws after `deadlineMs`. */
export async function until<T>(
  what: string,
  condition: () => T | Promise<T>,
  deadlineMs = 120_000,
): Promise<Exclude<T, false | null | undefined>> {
  const startMs = performance.now()
  const endMs = startMs + deadlineMs
  for (;;) {
    const result = await condition()
    if (result !== false && result !== null && result !== undefined) {
      return result as Exclude<T, false | null | undefined>
    }
    if (performance.now() > endMs) throw new Error(`Timed out after ${deadlineMs} ms waiting for ${what}`)
    // A long wait polls less often, so that it does not take CPU from what it waits for.
    const pauseMs = Math.min(250, Math.max(20, (performance.now() - startMs) / 5))
    await new Promise((resolve) => setTimeout(resolve, pauseMs))
  }
}
