import { ownField } from '../../core/json/isEqualJson'
import { isJsonObject, type JsonObject } from '../../core/json/jsonObject'
import { parseContainer } from '../../kubernetes/decode/recogniseValue'
import type { ManagerEntry } from '../../kubernetes/describe/managedFields'
import { type FieldPath, partAt } from './fieldPaths'

/** Finds the exact owners of a field. `ownersOfField` only searches the text of a field set, and ignores list keys. */

interface Claim {
  readonly entry: ManagerEntry
  readonly fieldSet: JsonObject
}

const parsedSets = new WeakMap<ManagerEntry, JsonObject>()

function claimOf(entry: ManagerEntry): Claim {
  const parsed = parsedSets.get(entry) ?? parseContainer(entry.fields)
  const fieldSet = isJsonObject(parsed) ? parsed : {}
  parsedSets.set(entry, fieldSet)
  return { entry, fieldSet }
}

const hasMembers = ({ fieldSet }: Claim) => Object.keys(fieldSet).some((name) => name !== '.')

function memberFor(fieldSet: JsonObject, item: unknown): unknown {
  const name = ownField(item, 'name')
  const byName = ownField(fieldSet, `k:${JSON.stringify({ name })}`)
  if (name !== undefined && byName !== undefined) return byName
  const isKeyOfItem = (member: string) => {
    const key = member.startsWith('k:') ? parseContainer(member.slice(2)) : null
    return isJsonObject(key) && Object.entries(key).every(([field, value]) => ownField(item, field) === value)
  }
  return Object.entries(fieldSet).find(([member]) => isKeyOfItem(member))?.[1]
}

/** The entries that own a field of the object, or the atomic value that contains it. */
export function ownersAt(entries: readonly ManagerEntry[], object: JsonObject, path: FieldPath): ManagerEntry[] {
  let claims = entries.map(claimOf)
  let value: unknown = object
  for (const [depth, step] of path.entries()) {
    if (depth > 0 && !claims.some(hasMembers)) return claims.map(({ entry }) => entry)
    const part = partAt(value, step)
    claims = claims.flatMap(({ entry, fieldSet }) => {
      const member = typeof step === 'string' ? ownField(fieldSet, `f:${step}`) : memberFor(fieldSet, part)
      return isJsonObject(member) ? { entry, fieldSet: member } : []
    })
    value = part
  }
  // A manager that has only set a field of an element does not own the element.
  const isElement = typeof path.at(-1) === 'object'
  return claims.filter((claim) => !isElement || '.' in claim.fieldSet || !hasMembers(claim)).map(({ entry }) => entry)
}
