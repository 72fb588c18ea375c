import { AppError } from '../core/errors'
import type { CommandContext } from './command'
import { commands } from './commands'
import { exitCodeOf, exitCodes } from './exitCodes'
import { commandHelp, overallHelp } from './help'
import { parseCommandLine } from './parseCommandLine'
import { version } from './version'

/**
 * Runs a command line and returns its exit code. An expected error is printed as one message. Commands import their
 * dependencies only when they run, so that `--version`, `--help` and completion start quickly.
 */
export async function runCommandLine(args: readonly string[], context: CommandContext): Promise<number> {
  const { terminal, abort } = context
  let failureCode: number = exitCodes.failure
  try {
    const call = parseCommandLine(args, commands)
    failureCode = (call.kind === 'run' ? call.command.spec.failureCode : undefined) ?? failureCode
    if (call.kind === 'run') {
      for (const warning of call.warnings) terminal.note(`Warning: ${warning}`)
      return (await call.command.run(call.given, { ...context, isImplied: call.isImplied })) ?? exitCodes.done
    }
    const text = call.kind === 'version' ? `${version()}\n` : helpOf(call.command)
    await terminal.write(text)
    return exitCodes.done
  } catch (error) {
    // The command was aborted, for example because its output was closed. The resulting error is not a failure.
    if (abort.signal.aborted) return exitCodes.done
    terminal.progress(null)
    if (error instanceof AppError) terminal.note(`etcdscope: ${error.message}`)
    else console.error(error)
    return exitCodeOf(error, failureCode)
  }
}

function helpOf(command: (typeof commands)[number] | null): string {
  return command === null ? overallHelp(commands) : commandHelp(command.spec)
}
