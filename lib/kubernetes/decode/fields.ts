/**
 * Reads object fields as kstatus does (see kinds/statusOf.ts). A field of the wrong type counts as absent, as does a
 * fraction where an integer is expected. Conditions are the exception: one malformed condition invalidates the list.
 */
import { isJsonObject, type JsonObject } from './decodeObject'

export interface Condition {
  readonly type: string
  readonly status: string
  readonly reason: string
  readonly message: string
}

export function objectAt(parent: JsonObject, name: string): JsonObject {
  const value = parent[name]
  return isJsonObject(value) ? value : {}
}

export function objectsAt(parent: JsonObject, name: string): JsonObject[] {
  const value = parent[name]
  return Array.isArray(value) ? value.filter(isJsonObject) : []
}

export function textAt(parent: JsonObject, name: string): string | null {
  const value = parent[name]
  return typeof value === 'string' ? value : null
}

export function integerAt(parent: JsonObject, name: string): number | null {
  const value = parent[name]
  return Number.isSafeInteger(value) ? Number(value) : null
}

/** Returns `status.conditions`, or null if they are malformed. An object without a status has no conditions. */
export function conditionsOf(object: JsonObject): readonly Condition[] | null {
  const { status } = object
  if (status === undefined || status === null) return noConditions
  if (!isJsonObject(status)) return null
  const { conditions } = status
  if (conditions === undefined || conditions === null) return noConditions
  if (!Array.isArray(conditions)) return null
  const read: Condition[] = []
  for (const one of conditions) {
    const condition = isJsonObject(one) ? readCondition(one) : null
    if (condition === null) return null
    read.push(condition)
  }
  return read
}

const noConditions: readonly Condition[] = []

function readCondition(one: JsonObject): Condition | null {
  const [type, status, reason, message] = [one.type, one.status, one.reason, one.message].map(optionalString)
  if (type == null || status == null || reason == null || message == null) return null
  return { type, status, reason, message }
}

/** Returns an empty string for an absent value, and null for any other value that is not a string. */
function optionalString(value: unknown): string | null {
  return value === undefined || value === null ? '' : typeof value === 'string' ? value : null
}
