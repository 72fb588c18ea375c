import type { RollbackAdvice, RollbackResponse } from '../contract/plain'

const guardedAdvice = (advice: readonly RollbackAdvice[]) =>
  advice.map(({ text, guardedText = text, ...rest }) => ({ ...rest, text: guardedText }))

/** The form of a rollback that is shown to a person. A server before 1.5 sends no guarded fields. */
export function guardedRollback(response: RollbackResponse): RollbackResponse {
  const { commands, guardedCommands = commands, advice, patch } = response
  return {
    ...response,
    commands: guardedCommands,
    advice: guardedAdvice(advice),
    warnings: response.warnings.map((text, at) => advice[at]?.guardedText ?? text),
    patch: patch && { ...patch, command: patch.guardedCommand ?? patch.command, advice: guardedAdvice(patch.advice) },
  }
}

/** Whether the commands work without the file, because they contain their patches. */
export const isFileOptional = ({ file, commands }: Pick<RollbackResponse, 'file' | 'commands'>): boolean =>
  file !== null && commands.length > 0 && !commands.some((command) => command.includes(file.name))
