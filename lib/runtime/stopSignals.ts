import { isatty } from 'node:tty'

/** Signals within this interval count as one, because Ctrl+C arrives both directly and through npm. */
const sameKeystrokeMs = 700

interface Handlers {
  readonly onStop: () => void
  readonly onForce: () => void
  /** Called on SIGHUP. If it is not set, SIGHUP stops the process. */
  readonly onReload?: () => void
}

/** Calls `onStop` at the first SIGINT or SIGTERM, and `onForce` at a second one. */
export function onStopSignals(handlers: Handlers): void {
  let firstMs: number | null = null
  const receive = () => {
    const nowMs = performance.now()
    if (firstMs === null) {
      firstMs = nowMs
      handlers.onStop()
    } else if (nowMs - firstMs > sameKeystrokeMs) {
      handlers.onForce()
    }
  }
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, receive)
  // Closing the terminal also sends SIGHUP. In that case, stop instead of reloading, so that no process is left over.
  const hadTerminal = isatty(1)
  process.on('SIGHUP', () => (hadTerminal && !isatty(1) ? receive() : (handlers.onReload ?? receive)()))
}
