import { createHash } from 'node:crypto'
import { writeJson } from '../../core/json/writeJson'
import { isJsonObject, type JsonObject } from '../decode/decodeObject'
import { objectAt } from '../decode/fields'

/** Hashes parts of a spec to show whether a new generation changed the pod template or other fields. */

/** Returns a 48-bit hash of the pod template, or null if the object has none. */
export function templateHashOf(object: JsonObject): number | null {
  const { template } = objectAt(object, 'spec')
  if (!isJsonObject(template)) return null
  return hashOf(template)
}

export function restHashOf(object: JsonObject): number {
  const { template: _template, replicas: _replicas, ...rest } = objectAt(object, 'spec')
  return hashOf(rest)
}

export function hashOf(value: unknown): number {
  return createHash('sha1').update(canonical(value)).digest().readUIntBE(0, 6)
}

function canonical(value: unknown): string {
  return writeJson(value, {
    namesOf: (object) => Object.keys(object).sort(),
    // Decoded objects can contain bigints. Converting them in a JSON.stringify replacer would be several times slower.
    scalar: (scalar) => JSON.stringify(typeof scalar === 'bigint' ? String(scalar) : scalar) ?? 'null',
  })
}
