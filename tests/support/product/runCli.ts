import { runCommandLine } from '../../../lib/cli/runCommandLine'
import { painter } from '../../../lib/cli/terminal/terminal'

export interface CliResult {
  readonly code: number
  readonly out: string
  readonly err: string
}

interface CliOptions {
  readonly env?: Record<string, string>
  /** The terminal width. If it is omitted, the output is formatted for a pipe. */
  readonly columns?: number
  readonly colours?: boolean
  readonly abort?: AbortController
  readonly onWrite?: (text: string) => void
  /** Gets the output as it is, for a command that writes no text. */
  readonly onBytes?: (piece: string | Uint8Array) => void
}

/** Runs an `etcdscope` command in this process. */
export async function runCli(args: readonly string[], options: CliOptions = {}): Promise<CliResult> {
  const { env = {}, columns = null, colours = false, abort = new AbortController(), onWrite } = options
  let out = ''
  let err = ''
  const terminal = {
    columns,
    paint: painter(colours),
    write: async (piece: string | Uint8Array) => {
      const text = typeof piece === 'string' ? piece : Buffer.from(piece).toString('utf8')
      out += text
      options.onBytes?.(piece)
      onWrite?.(text)
    },
    note: (line: string) => {
      err += `${line}\n`
    },
    progress: () => {},
  }
  return { code: await runCommandLine(args, { terminal, env: { NODE_ENV: 'test', ...env }, abort }), out, err }
}
