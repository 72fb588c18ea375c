import { setTimeout as sleep } from 'node:timers/promises'
import { getEnvironmentData, isMainThread, setEnvironmentData, type Worker } from 'node:worker_threads'

/**
 * Stops threads only between their calls of a native library. If a thread is terminated during a call of the SQLite
 * driver, the driver throws a C++ exception that nothing catches, and the whole process aborts.
 */

const name = 'etcdscope native calls'
const inherited: unknown = getEnvironmentData(name)
/** One array serves the whole process, because ending a thread also ends the threads that it has started. */
const shared = inherited instanceof Int32Array ? inherited : new Int32Array(new SharedArrayBuffer(8))
setEnvironmentData(name, shared)
const [pauses, calls] = [0, 1]
/** Longer than a statement waits for a lock. It also ends the wait for a thread that has died without counting down. */
const maxWaitMs = 10_000

export function nativeCall<T>(call: () => T): T {
  if (isMainThread) return call()
  for (;;) {
    Atomics.add(shared, calls, 1)
    const paused = Atomics.load(shared, pauses)
    if (paused <= 0) break
    Atomics.sub(shared, calls, 1)
    if (Atomics.wait(shared, pauses, paused, 2 * maxWaitMs) === 'timed-out') Atomics.store(shared, pauses, 0)
  }
  try {
    return call()
  } finally {
    Atomics.sub(shared, calls, 1)
  }
}

/** Holds back new calls in all threads, and terminates the worker when the running ones have returned. */
export async function terminateBetweenCalls(worker: Worker): Promise<void> {
  Atomics.add(shared, pauses, 1)
  try {
    for (let ms = 0; Atomics.load(shared, calls) > 0 && ms < maxWaitMs; ms += 5) await sleep(5)
    await worker.terminate()
  } finally {
    Atomics.sub(shared, pauses, 1)
    Atomics.notify(shared, pauses)
  }
}

// An exit terminates all threads, right after this event.
if (isMainThread && inherited === undefined) {
  process.on('exit', () => {
    Atomics.add(shared, pauses, 1)
    for (let ms = 0; ms < maxWaitMs; ms += 5) {
      const running = Atomics.load(shared, calls)
      if (running === 0) return
      Atomics.wait(shared, calls, running, 5)
    }
  })
}
