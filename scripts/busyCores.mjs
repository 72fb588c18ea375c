import { availableParallelism } from 'node:os'
import { Worker } from 'node:worker_threads'

/** Keeps every core busy until `run` has finished. */
export async function withBusyCores(run) {
  const threads = Array.from({ length: availableParallelism() }, () => new Worker('for (;;);', { eval: true }))
  try {
    return await run()
  } finally {
    await Promise.all(threads.map((thread) => thread.terminate()))
  }
}
