import type { WriteStream } from 'node:tty'
import picocolors from 'picocolors'
import { AppError } from '../../core/errors'

/** The output of a command. Results go to standard output, and notes and progress go to standard error. */
export interface Terminal {
  /** The width of the screen, or null if the output goes to a file or a pipe. */
  readonly columns: number | null
  readonly paint: Paint
  /** Resolves when the output can take more data, so that long output is not buffered in memory. */
  write(text: string | Uint8Array): Promise<void>
  /** Prints a hint for the user, such as that there are more results. */
  note(line: string): void
  /** Replaces the progress line. Null clears it. */
  progress(line: string | null): void
}

export type Tone = 'strong' | 'dim' | 'good' | 'bad' | 'warn' | 'name'
/** Colours text if colours are enabled. Colour must never be the only carrier of information. */
export type Paint = (tone: Tone | null, text: string) => string

interface Streams {
  readonly stdout: NodeJS.WritableStream & Partial<Pick<WriteStream, 'isTTY' | 'columns'>>
  readonly stderr: NodeJS.WritableStream & Partial<WriteStream>
  readonly env: NodeJS.ProcessEnv
}

/** `onClosed` is called when standard output is closed, as with `| head`, or cannot be written. */
export function openTerminal({ stdout, stderr, env }: Streams, onClosed: (failure?: AppError) => void): Terminal {
  let closed = false
  stdout.on('error', (error: NodeJS.ErrnoException) => {
    closed = true
    if (error.code === 'EPIPE' || error.code === 'ECONNRESET') onClosed()
    else onClosed(new AppError('STORE_UNWRITABLE', `The output is incomplete: ${error.message}.`))
  })
  stderr.on('error', () => {})
  let shown = 0
  const progress = (line: string | null) => {
    if (stderr.isTTY !== true) return
    const text = (line ?? '').slice(0, Math.max(0, (stderr.columns ?? 80) - 1))
    stderr.write(`\r${text.padEnd(shown)}${line === null ? '\r' : ''}`)
    shown = text.length
  }
  return {
    columns: stdout.isTTY === true ? (stdout.columns ?? 80) : null,
    paint: painter(hasColours(stdout, env)),
    write(text) {
      if (closed || stdout.write(text)) return Promise.resolve()
      return new Promise((resolve) => {
        const done = () => {
          stdout.off('drain', done).off('error', done)
          resolve()
        }
        stdout.on('drain', done).on('error', done)
      })
    },
    note(line) {
      if (shown > 0) progress(null)
      stderr.write(`${line}\n`)
    },
    progress,
  }
}

/** NO_COLOR takes precedence over FORCE_COLOR. If neither is set, colours require a terminal that supports them. */
function hasColours(stdout: Streams['stdout'], env: NodeJS.ProcessEnv): boolean {
  if ((env.NO_COLOR ?? '') !== '') return false
  if (env.FORCE_COLOR !== undefined) return env.FORCE_COLOR !== '0' && env.FORCE_COLOR !== 'false'
  return stdout.isTTY === true && env.TERM !== 'dumb'
}

export function painter(colours: boolean): Paint {
  const by = picocolors.createColors(colours)
  const tones: Readonly<Record<Tone, (text: string) => string>> = {
    strong: by.bold,
    dim: by.dim,
    good: by.green,
    bad: by.red,
    warn: by.yellow,
    name: by.cyan,
  }
  return (tone, text) => (tone === null ? text : tones[tone](text))
}
