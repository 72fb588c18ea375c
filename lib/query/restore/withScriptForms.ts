import type { RollbackAdvice, RollbackResponse } from '../../contract'
import { unguarded } from '../../format/clusterCommands'

function adviceForms({ text: guardedText, ...rest }: RollbackAdvice): RollbackAdvice {
  const text = unguarded(guardedText)
  return { ...rest, text, ...(text !== guardedText && { guardedText }) }
}

/** Moves the guarded commands to fields of their own, so that the fields which scripts run need no variable. */
export function withScriptForms({ patch, ...guarded }: Omit<RollbackResponse, 'warnings'>): RollbackResponse {
  const advice = guarded.advice.map(adviceForms)
  return {
    ...guarded,
    commands: guarded.commands.map(unguarded),
    guardedCommands: guarded.commands,
    advice,
    warnings: advice.map(({ text }) => text),
    ...(patch && {
      patch: {
        ...patch,
        command: patch.command && unguarded(patch.command),
        guardedCommand: patch.command,
        advice: patch.advice.map(adviceForms),
      },
    }),
  }
}
