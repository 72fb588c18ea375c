import { format, stripVTControlCharacters } from 'node:util'
import { ScopeError } from './errors'

export type LogLevel = 'info' | 'warn' | 'error'
/** One sentence; `info` unless it says otherwise. */
export type Log = (message: string, level?: LogLevel) => void

/** The processes of one start, as their lines name them. */
export type LoggingProcess = 'web' | 'collector' | 'alerts' | 'demo'

/** Sentences for a terminal, until a process says otherwise. */
let current: { readonly line: Log; readonly failure: (message: string) => void } = {
  line: (message) => void process.stdout.write(`${message}\n`),
  failure: (message: string) => void process.stderr.write(`etcdscope: ${message}\n`),
}

/** A line of this process's log. */
export const logLine: Log = (message, level) => current.line(message, level)

/** Why the process cannot go on: one sentence for whoever started it. */
export function logFailure(message: string): void {
  current.failure(message)
}

/**
 * Called once, before a process says anything. As JSON everything that it prints becomes a record, also what its
 * packages write to the console and what ends it.
 */
export function openLog(name: LoggingProcess, as: 'text' | 'json'): void {
  if (as === 'text') {
    // At a terminal the web process speaks for the whole.
    const prefix = name === 'collector' || name === 'alerts' ? `${name}: ` : ''
    current = { ...current, line: (message) => void process.stdout.write(`${prefix}${message}\n`) }
    return
  }
  const line: Log = (message, level = 'info') => {
    const record = { time: new Date().toISOString(), level, process: name, message: sentenceFrom(message, name) }
    process.stdout.write(`${JSON.stringify(record)}\n`)
  }
  current = { line, failure: (message) => line(message, 'error') }
  const printer =
    (level: LogLevel) =>
    (...parts: unknown[]) =>
      line(consoleWords(parts), level)
  const [info, warn, error] = [printer('info'), printer('warn'), printer('error')]
  Object.assign(console, { debug: info, log: info, info, warn, error })
  process.on('uncaughtException', (fault) => {
    line(faultWords(fault), 'error')
    process.exit(1)
  })
}

/** Lines for a terminal are set in columns and say which process they are of. */
function sentenceFrom(message: string, name: LoggingProcess): string {
  const text = stripVTControlCharacters(message).trim().replace(/ {2,}/g, ' ')
  return text.startsWith(`${name}: `) ? text.slice(name.length + 2) : text
}

function consoleWords(parts: readonly unknown[]): string {
  return format(...parts.map((part) => (part instanceof Error ? faultWords(part) : part)))
}

/** Their messages speak of code; those of all others may quote what they were given, which may be a secret. */
const ownWords: readonly string[] = ['ScopeError', 'TypeError', 'RangeError', 'ReferenceError', 'AssertionError']

/** An error for a log: what failed and where, never what was stored or sent. */
function faultWords(error: unknown): string {
  if (!(error instanceof Error)) return `A non-Error value was thrown: ${typeof error}`
  if (error instanceof ScopeError) return error.message
  const code = 'code' in error && typeof error.code === 'string' ? ` ${error.code}` : ''
  const words = ownWords.includes(error.name) ? `: ${error.message}` : ''
  const frames = (error.stack ?? '').split('\n').filter((line) => /^\s+at /.test(line))
  return [`${error.name}${code}${words}`, ...frames.slice(0, 12)].join('\n')
}
