import { realpathSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import type { CommandContext } from './command'
import { runCommandLine } from './runCommandLine'
import { standardOutput } from './terminal/standardOutput'
import { openTerminal } from './terminal/terminal'

export async function run(args: readonly string[], checkout: Pick<CommandContext, 'buildWebUi'> = {}): Promise<void> {
  // Hide deprecation warnings. They come from libraries such as gRPC, so users cannot act on them.
  if (!args.includes('--dev') && !process.noDeprecation) process.noDeprecation = true
  const abort = new AbortController()
  const terminal = openTerminal({ stdout: standardOutput(), stderr: process.stderr, env: process.env }, (failure) =>
    abort.abort(failure),
  )
  const code = await runCommandLine(args, { terminal, env: process.env, abort, ...checkout })
  process.exitCode ??= code
}

// Run only if this is the entry point. The npm scripts import the bundle and call `run` themselves.
if (process.argv[1] !== undefined && realpathSync(process.argv[1]) === fileURLToPath(import.meta.url)) {
  void run(process.argv.slice(2))
}
