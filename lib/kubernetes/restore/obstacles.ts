import type { JsonObject } from '../decode/decodeObject'
import { isUndecodedName } from '../decode/undecoded'
import { dotted } from '../describe/phrases'
import { hasPlaceholder } from '../redact/placeholder'

const maxNamed = 10

/** Why an object must be completed by hand before it is applied. Empty if it can be applied as it is. */
export function obstaclesOf(object: JsonObject): string[] {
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
  visit(object, [])
  return [
    ...(redacted.length === 0
      ? []
      : [`NOT APPLIED: fill in the redacted ${listed(redacted)}, then uncomment the object`]),
    ...(undecoded.length === 0
      ? []
      : [`NOT APPLIED: name or remove the undecoded ${listed(undecoded)}, then uncomment the object`]),
  ]
}

function listed(paths: readonly string[]): string {
  const more = paths.length > maxNamed ? ` and ${paths.length - maxNamed} more` : ''
  return `${paths.length === 1 ? 'field' : 'fields'} ${paths.slice(0, maxNamed).join(', ')}${more}`
}
