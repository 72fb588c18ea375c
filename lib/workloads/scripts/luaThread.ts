import { once } from 'node:events'
import { Worker } from 'node:worker_threads'
import { bundleFile } from '../../store/sql/engine/bundleFile'
import type { RunScripts } from './luaSandbox'

let worker: Worker | null = null
let queue: Promise<unknown> = Promise.resolve()

/**
 * Runs scripts in another thread, so that a slow one cannot delay the writer. The thread starts on first use and serves
 * all clusters of this writer. Each cluster waits for its batch, so the queue has at most one batch per cluster.
 * If the thread fails, the call rejects and the next call starts a new thread.
 */
export const runInLuaThread: RunScripts = (runs) => {
  const results = queue.then(async () => {
    worker ??= new Worker(bundleFile('lua.js')).on('error', () => {
      worker = null
    })
    const thread = worker
    thread.ref()
    try {
      thread.postMessage(runs)
      const [assessments] = await once(thread, 'message')
      return assessments
    } finally {
      thread.unref()
    }
  })
  queue = results.catch(() => {})
  return results
}
