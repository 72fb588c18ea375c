import { spawn } from 'node:child_process'
import { basename } from 'node:path'
import { AppError } from '../core/errors'
import { withoutEtcdVariables } from '../core/system/withoutEtcdVariables'

const keptOutputBytes = 64 * 1024

/** `file` is the snapshot path that the user gave, for error messages. The tool may be given an unpacked copy. */
interface ToolContext {
  readonly file: string
  readonly signal: AbortSignal
}

/** Runs an etcd tool and returns its standard output. On failure, it rejects with UNSUPPORTED and the reason. */
export function runTool(program: string, args: readonly string[], context: ToolContext): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = spawn(program, args, {
      stdio: ['ignore', 'pipe', 'pipe'],
      // The ETCDCTL_ variables are meant for other clusters, and etcdctl fails if one conflicts with a flag.
      env: { ...withoutEtcdVariables(process.env), ETCDCTL_API: '3' },
      signal: context.signal,
    })
    let out = ''
    let err = ''
    child.stdout.on('data', (chunk: Buffer) => {
      out = (out + chunk.toString()).slice(-keptOutputBytes)
    })
    child.stderr.on('data', (chunk: Buffer) => {
      err = (err + chunk.toString()).slice(-keptOutputBytes)
    })
    child.once('error', (cause) => reject(failed(program, args, cause.message, context)))
    child.once('close', (code) => {
      if (code === 0) resolve(out)
      else reject(failed(program, args, extractError(err === '' ? out : err), context))
    })
  })
}

/** Returns the tool's `Error:` line, or else its last line. A panic means that bbolt found the file corrupt. */
function extractError(text: string): string {
  if (/^(panic: |unexpected fault address|fatal error: |goroutine \d+ )/m.test(text)) return 'the snapshot is corrupt'
  const lines = text.split('\n').filter((line) => line.trim() !== '')
  const error = lines.findLast((line) => line.startsWith('Error: '))
  return (error?.slice('Error: '.length) ?? lines.at(-1) ?? 'no output').slice(0, 300)
}

function failed(program: string, args: readonly string[], why: string, { file }: ToolContext): AppError {
  const what = args.slice(0, 2).join(' ')
  return new AppError(
    'UNSUPPORTED',
    `${file} cannot be read: ${basename(program)} ${what} failed: ${why.replace(/\.?$/, '.')}`,
  )
}
