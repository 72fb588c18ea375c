import { type ChildProcess, fork } from 'node:child_process'
import type { Clock } from '../core/clock'
import type { Log } from '../core/log'
import { createBackoff } from '../core/time/backoff'
import { type ChildReport, childReport } from './messages'

export interface ChildOptions {
  /** The name in log messages, such as `collector`. */
  readonly name: string
  readonly script: string
  readonly env: NodeJS.ProcessEnv
  /** Builds the message that the child receives after each start and on each `configure` call. */
  readonly message?: () => object
  readonly onReport: (report: ChildReport) => void
  readonly clock: Clock
  readonly log: Log
  /** After SIGTERM the child has this long before it is killed. */
  readonly stopWithinMs: number
}

export interface SupervisedChild {
  /** Sends SIGTERM, and SIGKILL after `stopWithinMs`. Resolves when the process has exited. It is idempotent. */
  stop(): Promise<void>
  /** Sends the current message. A child that is down gets it when it restarts. */
  configure(): void
}

/** The restart backoff is reset if the child ran for this long. */
const stableAfterMs = 60_000
const groupStopMs = 2_000

/** Keeps a child process running until `stop` is called. It restarts the child with exponential backoff. */
export function superviseChild(options: ChildOptions): SupervisedChild {
  const { clock, log, name } = options
  const abort = new AbortController()
  const backoff = createBackoff({ firstMs: 500, limitMs: 30_000 })
  let child: ChildProcess | null = null

  const running = (async () => {
    while (!abort.signal.aborted) {
      const startedMs = clock.nowMs()
      child = startChild(options)
      const exitReason = await waitForExit(child)
      child = null
      // A signal to the whole process group can end the child first, so this waits to see if the parent stops too.
      if (exitReason === 'exit code 0' || exitReason === 'SIGTERM') await clock.sleep(groupStopMs, abort.signal)
      if (abort.signal.aborted) return
      // SIGHUP ends a child that is still loading and has no handler yet. That is no crash, so it restarts at once.
      if (exitReason === 'SIGHUP') continue
      if (clock.nowMs() - startedMs > stableAfterMs) backoff.reset()
      const delayMs = backoff.next()
      log(`The ${name} exited unexpectedly (${exitReason}). Restarting in ${(delayMs / 1000).toFixed(1)} s.`, 'error')
      await clock.sleep(delayMs, abort.signal)
    }
  })()

  let stopped: Promise<void> | null = null
  return {
    configure: () => send(child, options),
    stop() {
      stopped ??= (async () => {
        abort.abort()
        const last = child
        last?.kill('SIGTERM')
        const deadline = new AbortController()
        void clock.sleep(options.stopWithinMs, deadline.signal).then(() => {
          if (!deadline.signal.aborted) last?.kill('SIGKILL')
        })
        await running
        deadline.abort()
      })()
      return stopped
    },
  }
}

function startChild(options: ChildOptions): ChildProcess {
  const child = fork(options.script, [], {
    env: options.env,
    execArgv: ['--no-deprecation'],
    serialization: 'advanced',
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
  })
  child.on('message', (message) => {
    const report = childReport.safeParse(message)
    if (report.success) options.onReport(report.data)
  })
  send(child, options)
  return child
}

function send(child: ChildProcess | null, { message }: ChildOptions): void {
  // The child can exit before the message arrives. Its exit is handled elsewhere.
  if (message !== undefined) child?.send(message(), () => {})
}

function waitForExit(child: ChildProcess): Promise<string> {
  return new Promise((resolve) => {
    child.once('exit', (code, signal) => resolve(signal ?? `exit code ${code}`))
    child.once('error', (error) => resolve(error.message))
  })
}
