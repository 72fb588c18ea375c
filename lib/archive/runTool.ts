import { spawn } from 'node:child_process'
import { basename } from 'node:path'
import { ScopeError } from '../core/errors'
import { withoutEtcdVariables } from '../core/withoutEtcdVariables'

const keptOutputBytes = 64 * 1024

/** For whom a tool runs: `file` is the snapshot as it was named to us, whatever the tool is given. */
interface Errand {
  readonly file: string
  readonly signal: AbortSignal
}

/** Runs one of etcd's tools to its end and answers what it printed. Rejects with UNSUPPORTED and its last words. */
export function runTool(program: string, args: readonly string[], errand: Errand): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = spawn(program, args, {
      stdio: ['ignore', 'pipe', 'pipe'],
      // etcdctl refuses to run when its variables and flags name the same thing; ours speak of other clusters.
      env: { ...withoutEtcdVariables(process.env), ETCDCTL_API: '3' },
      signal: errand.signal,
    })
    let out = ''
    let err = ''
    child.stdout.on('data', (chunk: Buffer) => {
      out = (out + chunk.toString()).slice(-keptOutputBytes)
    })
    child.stderr.on('data', (chunk: Buffer) => {
      err = (err + chunk.toString()).slice(-keptOutputBytes)
    })
    child.once('error', (cause) => reject(failed(program, args, cause.message, errand)))
    child.once('close', (code) => {
      if (code === 0) resolve(out)
      else reject(failed(program, args, lastWords(err === '' ? out : err), errand))
    })
  })
}

/** `Error: …` where the tool says one, else its last line; bbolt meets damage with a crash and pages of its stack. */
function lastWords(text: string): string {
  if (/^(panic: |unexpected fault address|fatal error: |goroutine \d+ )/m.test(text)) return 'the snapshot is corrupt'
  const lines = text.split('\n').filter((line) => line.trim() !== '')
  const error = lines.findLast((line) => line.startsWith('Error: '))
  return (error?.slice('Error: '.length) ?? lines.at(-1) ?? 'no output').slice(0, 300)
}

function failed(program: string, args: readonly string[], why: string, { file }: Errand): ScopeError {
  const what = args.slice(0, 2).join(' ')
  return new ScopeError(
    'UNSUPPORTED',
    `${file} cannot be read: ${basename(program)} ${what} failed: ${why.replace(/\.?$/, '.')}`,
  )
}
