import { on } from 'node:events'
import { parentPort } from 'node:worker_threads'
import { AppError, errorMessage, isTransient } from '../core/errors'
import type { ChildReport } from './messages'

export interface ChildContext {
  readonly signal: AbortSignal
  readonly report: (report: ChildReport) => void
  /** Returns the next message from the parent, or null once `signal` has aborted. */
  readonly nextMessage: () => Promise<unknown>
}

/**
 * Runs the main function of a child process or thread. In a process, `signal` aborts on SIGTERM or when the IPC channel
 * closes. The channel closes even if the parent is killed. The child ignores SIGINT and SIGHUP, because they can reach
 * the whole process group and the parent handles them. A thread gets no signals, so it stops on the message `stop`.
 */
export function runChild(main: (context: ChildContext) => Promise<void>): void {
  const abort = new AbortController()
  const report = (message: ChildReport) => {
    if (parentPort !== null) parentPort.postMessage(message)
    else if (process.connected) process.send?.(message, () => {})
  }
  process.on('SIGINT', () => {})
  process.on('SIGHUP', () => {})
  process.on('SIGTERM', () => abort.abort())
  process.on('disconnect', () => abort.abort())
  parentPort?.on('message', (message) => message === 'stop' && abort.abort())
  process.stdout.on('error', () => {})
  process.stderr.on('error', () => {})
  const messages = on((parentPort ?? process) as NodeJS.EventEmitter, 'message', { signal: abort.signal })
  const nextMessage = () =>
    messages.next().then(
      ({ value }) => value?.[0] ?? null,
      () => null,
    )
  main({ signal: abort.signal, report, nextMessage }).then(
    () => process.exit(0),
    (error: unknown) => {
      // An unavailable or full database is not a permanent failure, because restarting this child can recover from it.
      const permanent =
        error instanceof AppError && !isTransient(error) && !['INTERNAL', 'STORE_UNWRITABLE'].includes(error.code)
      report({ type: 'failed', message: errorMessage(error), permanent })
      if (!(error instanceof AppError)) console.error(error)
      // Wait for the report to be sent before the channel closes.
      setImmediate(() => process.exit(1))
    },
  )
}
