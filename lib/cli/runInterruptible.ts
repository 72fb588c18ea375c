/** By shell convention, the exit code is 128 plus the signal number. */
const signalCodes = { SIGHUP: 129, SIGINT: 130, SIGTERM: 143 } as const

/** Protects the cleanup of temporary files from a closed terminal, and from the second Ctrl+C that npx sends. */
export function runWithCleanup(abort: AbortController, work: () => Promise<number | undefined>) {
  const names = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const
  const stop = () => abort.abort()
  for (const name of names) process.on(name, stop)
  return runInterruptible(abort, work, names).finally(() => {
    for (const name of names) process.off(name, stop)
  })
}

/** Runs a command. One of the signals aborts it and determines the exit code. */
export async function runInterruptible(
  abort: AbortController,
  work: () => Promise<number | undefined>,
  signals: readonly (keyof typeof signalCodes)[] = ['SIGINT', 'SIGTERM'],
): Promise<number | undefined> {
  let signalled: number | undefined
  const handlers = signals.map((signal) => {
    const handler = () => {
      signalled = signalCodes[signal]
      abort.abort()
    }
    process.once(signal, handler)
    return () => process.off(signal, handler)
  })
  try {
    const code = await work()
    return signalled ?? code
  } catch (error) {
    if (signalled === undefined) throw error
    return signalled
  } finally {
    for (const removeHandler of handlers) removeHandler()
  }
}
