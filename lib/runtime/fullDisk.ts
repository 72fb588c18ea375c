import type { Clock } from '../core/clock'
import { AppError } from '../core/errors'
import { FailureLog } from '../core/failureLog'
import type { Log } from '../core/log'
import { every } from '../core/time/scheduler'
import { reserveDiskSpace } from '../store'

const reserveEveryMs = 5_000

/** Takes the disk reserve, and takes it back when a full disk has room again (ADR 0088). Returns a function that stops. */
export function keepDiskReserve(databaseUrl: string, clock: Clock, log: Log): () => Promise<void> {
  const stop = new AbortController()
  const failures = new FailureLog(log)
  const reserve = async () =>
    void (await failures.run('failed to reserve disk space', () => reserveDiskSpace(databaseUrl)))
  const running = reserve().then(() => every(clock, reserveEveryMs, stop.signal, reserve))
  return async () => {
    stop.abort()
    await running
  }
}

/** Awaits a step of the startup that the history can be read without. */
export async function unlessUnwritable(step: Promise<void>, consequence: string, log: Log): Promise<void> {
  try {
    await step
  } catch (error) {
    if (!(error instanceof AppError) || error.code !== 'STORE_UNWRITABLE') throw error
    log(`${consequence} ${error.message}`, 'warn')
  }
}
