import { isJsonObject, type JsonObject } from '../decode/decodeObject'
import { differences } from '../describe/differences'

/** Reads nested fields by a dotted path. A list along the path contributes all of its elements. */
export function valuesAt(parent: unknown, path: string): unknown[] {
  // `flatMap` takes several times as long, and a table of all Pods makes a million calls.
  let found = [parent]
  for (const name of path.split('.')) {
    const next: unknown[] = []
    for (const one of found) {
      const value = isJsonObject(one) ? one[name] : undefined
      if (Array.isArray(value)) for (const element of value) next.push(element)
      else if (value != null) next.push(value)
    }
    found = next
  }
  return found
}

export const objectsIn = (parent: unknown, path: string): JsonObject[] => valuesAt(parent, path).filter(isJsonObject)
export const objectIn = (parent: unknown, path: string): JsonObject => objectsIn(parent, path)[0] ?? {}

export const textsIn = (parent: unknown, path: string): string[] =>
  valuesAt(parent, path).filter((one): one is string => typeof one === 'string')
export const textIn = (parent: unknown, path: string): string => textsIn(parent, path)[0] ?? ''

export const numberIn = (parent: unknown, path: string): number | null =>
  valuesAt(parent, path).find((one): one is number => typeof one === 'number') ?? null

export const isSame = (a: unknown, b: unknown): boolean => differences(a, b, [], 1).length === 0

export const conditionIn = (object: unknown, type: string, status: string): JsonObject | undefined =>
  objectsIn(object, 'status.conditions').find((one) => one.type === type && one.status === status)

export const isTerminating = (object: unknown): boolean => textIn(object, 'metadata.deletionTimestamp') !== ''
export const isGone = (object: JsonObject | null): boolean => object === null || isTerminating(object)
export const labelsOf = (object: unknown): JsonObject => objectIn(object, 'metadata.labels')
