import { realpathSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import type { CommandContext } from './command'
import { runCommandLine } from './runCommandLine'
import { makeOutputPrivate, standardOutput } from './terminal/standardOutput'
import { openTerminal } from './terminal/terminal'

const privateUmask = 0o077

export async function run(args: readonly string[], checkout: Pick<CommandContext, 'buildWebUi'> = {}): Promise<void> {
  // Hide deprecation warnings. They come from libraries such as gRPC, so users cannot act on them.
  if (!args.includes('--dev') && !process.noDeprecation) process.noDeprecation = true
  const abort = new AbortController()
  const terminal = openTerminal({ stdout: standardOutput(), stderr: process.stderr, env: process.env }, (failure) =>
    abort.abort(failure),
  )
  // Every file that a command or its child processes create can contain recorded data. A build contains none, and
  // another account may have to run it.
  const usersUmask = process.umask(privateUmask)
  const build = checkout.buildWebUi
  const buildWebUi = async () => {
    process.umask(usersUmask)
    await build?.().finally(() => process.umask(privateUmask))
  }
  const code = await runCommandLine(args, {
    terminal,
    env: process.env,
    abort,
    makeOutputPrivate,
    ...(build && { buildWebUi }),
  })
  process.exitCode ??= code
}

// Run only if this is the entry point. The npm scripts import the bundle and call `run` themselves.
if (process.argv[1] !== undefined && realpathSync(process.argv[1]) === fileURLToPath(import.meta.url)) {
  void run(process.argv.slice(2))
}
