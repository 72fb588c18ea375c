import type { JsonObject } from '../decode/decodeObject'
import { isUndecodedName } from '../decode/undecoded'
import { dotted } from '../describe/phrases'
import { hasPlaceholder } from '../redact/placeholder'
import { maxPatchOperations, type PatchOperation } from './undoPatch'

const maxNamed = 10

/** Why an object must be completed by hand before it is applied. Empty if it can be applied as it is. */
export function obstaclesOf(object: JsonObject): string[] {
  const { redacted, undecoded } = incompleteFieldsOf(object)
  return [
    ...(redacted.length === 0
      ? []
      : [`NOT APPLIED: fill in the redacted ${listed(redacted)}, then uncomment the object`]),
    ...(undecoded.length === 0
      ? []
      : [`NOT APPLIED: name or remove the undecoded ${listed(undecoded)}, then uncomment the object`]),
  ]
}

/** Why a patch must not be applied. Null if it can be. */
export function obstacleOfPatch(operations: readonly PatchOperation[]): string | null {
  if (operations.length > maxPatchOperations) return 'The patch has more operations than the API server accepts.'
  for (const { path, value } of operations) {
    const { redacted, undecoded } = incompleteFieldsOf(value)
    if (hasPlaceholder(path)) return 'The patch would have to name a field whose name is redacted.'
    if (redacted.length > 0) return `The patch would have to test or write a redacted value in ${path}.`
    // The API server would drop a field whose name could not be decoded.
    if (undecoded.length > 0 || path.split('/').some(isUndecodedName))
      return `The patch would have to test or write an undecoded field in ${path}.`
  }
  return null
}

/** Whether a value has a part that is redacted or undecoded, and so differs from what the API server has. */
export const isIncomplete = (value: unknown): boolean =>
  Object.values(incompleteFieldsOf(value)).some(({ length }) => length > 0)

export const hasUndecodedField = (value: unknown): boolean => incompleteFieldsOf(value).undecoded.length > 0

function incompleteFieldsOf(value: unknown) {
  const [redacted, undecoded]: [string[], string[]] = [[], []]
  const visit = (part: unknown, path: readonly string[]) => {
    if (typeof part === 'string' && hasPlaceholder(part)) redacted.push(dotted(path))
    if (typeof part !== 'object' || part === null) return
    for (const [name, inner] of Object.entries(part)) {
      if (hasPlaceholder(name)) redacted.push(dotted([...path, name]))
      if (isUndecodedName(name)) undecoded.push(dotted([...path, name]))
      else visit(inner, [...path, Array.isArray(part) ? `[${name}]` : name])
    }
  }
  visit(value, [])
  return { redacted, undecoded }
}

function listed(paths: readonly string[]): string {
  const more = paths.length > maxNamed ? ` and ${paths.length - maxNamed} more` : ''
  return `${paths.length === 1 ? 'field' : 'fields'} ${paths.slice(0, maxNamed).join(', ')}${more}`
}
