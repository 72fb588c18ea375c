import { format, stripVTControlCharacters } from 'node:util'
import { AppError } from './errors'

export type LogLevel = 'info' | 'warn' | 'error'
/** Logs a message. The default level is `info`. */
export type Log = (message: string, level?: LogLevel) => void

export type LoggingProcess = 'web' | 'collector' | 'alerts' | 'demo'

/** The log is plain text until the process calls `openLog`. */
let current: { readonly line: Log; readonly failure: (message: string) => void } = {
  line: (message) => void process.stdout.write(`${message}\n`),
  failure: (message: string) => void process.stderr.write(`etcdscope: ${message}\n`),
}

export const logLine: Log = (message, level) => current.line(message, level)

/** Reports a fatal error to the user who started the process. */
export function logFailure(message: string): void {
  current.failure(message)
}

/**
 * Call this once, before the process logs anything. In JSON format, console output of dependencies and uncaught
 * exceptions also become log records.
 */
export function openLog(name: LoggingProcess, as: 'text' | 'json'): void {
  if (as === 'text') {
    // Lines of the web process have no prefix, because it represents the whole program.
    const prefix = name === 'collector' || name === 'alerts' ? `${name}: ` : ''
    current = { ...current, line: (message) => void process.stdout.write(`${prefix}${message}\n`) }
    return
  }
  const line: Log = (message, level = 'info') => {
    const record = { time: new Date().toISOString(), level, process: name, message: plainMessage(message, name) }
    process.stdout.write(`${JSON.stringify(record)}\n`)
  }
  current = { line, failure: (message) => line(message, 'error') }
  const printer =
    (level: LogLevel) =>
    (...parts: unknown[]) =>
      line(formatConsoleArguments(parts), level)
  const [info, warn, error] = [printer('info'), printer('warn'), printer('error')]
  Object.assign(console, { debug: info, log: info, info, warn, error })
  process.on('uncaughtException', (thrown) => {
    line(formatError(thrown), 'error')
    process.exit(1)
  })
}

/** Removes the colours, column padding and process prefix that are meant for a terminal. */
function plainMessage(message: string, name: LoggingProcess): string {
  const text = stripVTControlCharacters(message).trim().replace(/ {2,}/g, ' ')
  return text.startsWith(`${name}: `) ? text.slice(name.length + 2) : text
}

function formatConsoleArguments(parts: readonly unknown[]): string {
  return format(...parts.map((part) => (part instanceof Error ? formatError(part) : part)))
}

/** Only these errors are logged with their message. Other messages may quote input, which may contain a secret. */
const errorsWithSafeMessages: readonly string[] = [
  'AppError',
  'TypeError',
  'RangeError',
  'ReferenceError',
  'AssertionError',
]

/** Formats the type and stack of an error for the log. It never includes stored or transmitted data. */
function formatError(error: unknown): string {
  if (!(error instanceof Error)) return `A non-Error value was thrown: ${typeof error}`
  if (error instanceof AppError) return error.message
  const code = 'code' in error && typeof error.code === 'string' ? ` ${error.code}` : ''
  const message = errorsWithSafeMessages.includes(error.name) ? `: ${error.message}` : ''
  const frames = (error.stack ?? '').split('\n').filter((line) => /^\s+at /.test(line))
  return [`${error.name}${code}${message}`, ...frames.slice(0, 12)].join('\n')
}
