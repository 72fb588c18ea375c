import { isJsonObject, type JsonObject } from './decodeObject'
import { objectAt, objectsAt, textAt } from './fields'

/** Reads an object's identity, owner and labels. A malformed field counts as absent. */

export interface OwnerReference {
  readonly group: string
  readonly kind: string
  readonly name: string
  readonly uid: string
}

export function apiGroupOf(apiVersion: unknown): string {
  if (typeof apiVersion !== 'string') return ''
  const slash = apiVersion.indexOf('/')
  return slash === -1 ? '' : apiVersion.slice(0, slash)
}

export function metadataOf(object: JsonObject): JsonObject {
  return objectAt(object, 'metadata')
}

export function controllerOf(object: JsonObject): OwnerReference | null {
  const reference = objectsAt(metadataOf(object), 'ownerReferences').find((one) => one.controller === true)
  if (reference === undefined) return null
  return {
    group: apiGroupOf(reference.apiVersion),
    kind: textAt(reference, 'kind') ?? '',
    name: textAt(reference, 'name') ?? '',
    uid: textAt(reference, 'uid') ?? '',
  }
}

export type Labels = Readonly<Record<string, string>>
const noLabels: Labels = {}

export function labelsIn(parent: JsonObject, name: string): Labels {
  const value = parent[name]
  if (!isJsonObject(value)) return noLabels
  const entries = Object.entries(value).filter((entry): entry is [string, string] => typeof entry[1] === 'string')
  return entries.length === 0 ? noLabels : Object.fromEntries(entries)
}

/** Matches labels against a Service selector. An empty selector matches nothing. */
export function selects(selector: Labels, labels: Labels): boolean {
  const names = Object.keys(selector)
  return names.length > 0 && names.every((name) => labels[name] === selector[name])
}

/** Returns a timestamp field in epoch milliseconds, or null if it is absent or invalid. */
export function timeAt(parent: JsonObject, name: string): number | null {
  const ms = Date.parse(textAt(parent, name) ?? '')
  return Number.isNaN(ms) ? null : ms
}
