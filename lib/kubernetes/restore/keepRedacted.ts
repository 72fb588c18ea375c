import { alignLists } from '../../core/json/alignLists'
import { diffJson } from '../../core/json/diffJson'
import { isEqualJson, ownField } from '../../core/json/isEqualJson'
import { isJsonObject, type JsonObject } from '../decode/decodeObject'
import { isIncomplete } from './obstacles'

/**
 * Returns the object that restores as much of `wanted` as is stored. A part that would have to be written with a
 * placeholder stays as it is in `live`.
 */
export function keepRedacted(wanted: JsonObject, live: JsonObject): JsonObject {
  const kept = keep(wanted, live)
  if (!isJsonObject(kept)) return live
  // What was added since can have replaced a credential that does not come back. Removing it would leave neither.
  return removesAnything(wanted, kept) && removesAnything(live, kept) ? live : kept
}

function removesAnything(from: JsonObject, to: JsonObject): boolean {
  return diffJson(from, to, { limit: Number.POSITIVE_INFINITY }).some(({ after }) => after === undefined)
}

function keep(wanted: unknown, live: unknown): unknown {
  if (!isIncomplete(wanted) || isEqualJson(wanted, live)) return wanted
  if (isJsonObject(wanted) && isJsonObject(live)) {
    const fields = Object.entries(wanted).map(([name, part]) => [name, keep(part, ownField(live, name))] as const)
    // A variable has either `value` or `valueFrom`, so it cannot lose the one without keeping the other.
    const isTorn = fields.some(([name, part]) => name === 'value' && part === undefined)
    return isTorn ? live : Object.fromEntries(fields.filter(([, part]) => part !== undefined))
  }
  if (!Array.isArray(wanted) || !Array.isArray(live)) return live
  const { key, oldIndexes } = alignLists(live, wanted)
  const elements = wanted.map((part, at) => keep(part, live[oldIndexes[at] ?? -1]))
  // The elements of a list without a key depend on each other, as a flag and its value do.
  return key === null && elements.includes(undefined) ? live : elements.filter((part) => part !== undefined)
}
