import type { RecoveryStep } from '../../contract'
import { visibleText } from './visibleText'

/** Numbers the steps of a procedure. Each command has a line of its own, so that it can be copied. */
export function stepsText(steps: readonly RecoveryStep[]): string {
  const width = String(steps.length).length
  return steps
    .flatMap(({ text, command }, at) => [
      `${String(at + 1).padStart(width)}. ${text}`,
      ...(command ? [`${' '.repeat(width + 2)}${command}`] : []),
    ])
    .map((line) => `  ${visibleText(line)}\n`)
    .join('')
}
