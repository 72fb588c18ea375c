import type { ExplanationStep } from '../../../contract'
import { objectName } from '../../../format/explanation'
import { builtInNamed } from '../../builtin'
import type { NotifiedAlert } from '../notification'

/** Returns a step that helps more than the rule's own, which is about the symptom and may suggest a rollback. */
export function stepForCause(root: ExplanationStep | undefined, { labels }: Pick<NotifiedAlert, 'labels'>) {
  const { object_kind: objectKind, kind = objectKind, name } = labels
  if (root === undefined) return undefined
  if (root.remedy) return `${root.remedy.text} Run \`${root.remedy.command}\`.`
  if (root.reverted) return `Wait for the next retry, because the change to ${objectName(root)} was reverted.`
  const isOwn = root.name === name && root.kind === (kind ?? root.kind)
  if (isOwn && (root.change === null || root.canRollBack !== false)) return undefined
  if (root.change !== null)
    return `Review the change to ${objectName(root)}, and correct it${root.canRollBack ? ' or roll it back' : ''}.`
  return root.kind === 'Node' ? builtInNamed('NodeNotReady')?.nextStep : `Repair ${objectName(root)}.`
}
