import { availableParallelism, getPriority, setPriority } from 'node:os'
import { Worker } from 'node:worker_threads'

/** Keeps every core busy until `run` has finished. */
export async function withBusyCores(run) {
  // Tests run at this priority, and threads with a higher one would starve them instead of competing with them.
  setPriority(Math.max(10, getPriority()))
  const threads = Array.from({ length: availableParallelism() }, () => new Worker('for (;;);', { eval: true }))
  try {
    return await run()
  } finally {
    await Promise.all(threads.map((thread) => thread.terminate()))
  }
}
