import { showLine } from '@/app/_client/keyName'
import type { Change } from '@/lib/contract'
import { printKey, printKeyName } from '@/lib/core/text/printedKey'
import { kindLabelOfResource } from '@/lib/format/kindLabel'

/** Display names for objects, such as "Deployment checkout shop". A plain key is displayed as it is. */

export interface ObjectNameParts {
  /** Null for a plain key. */
  readonly kind: string | null
  readonly name: string
  readonly where: string | null
}

type Named = Pick<Change, 'resource' | 'kind' | 'namespace' | 'name' | 'key' | 'keyBase64'>

export function objectNameParts(change: Named): ObjectNameParts {
  if (change.resource === null || change.name === null) return { kind: null, name: printKeyName(change), where: null }
  const where = change.namespace === null ? null : showLine(change.namespace)
  return { kind: change.kind ?? showLine(kindLabelOfResource(change.resource)), name: printKey(change.name), where }
}

/** Formats a title such as "Deployment shop/checkout". */
export function objectTitle(change: Named): string {
  const { kind, name, where } = objectNameParts(change)
  return kind === null ? name : `${kind} ${where === null ? '' : `${where}/`}${name}`
}
