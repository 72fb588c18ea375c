/**
 * Determines from metadata.managedFields which manager wrote a version. The timestamps of its entries have one-second
 * precision. If several entries have the same second, the manager that owns the changed fields is the writer.
 */
import { stringifyExactJson } from '../../core/json/exactJson'
import { isJsonObject, type JsonObject } from '../decode/decodeObject'
import type { Difference } from './differences'

export interface ManagerEntry {
  readonly manager: string
  readonly operation: string
  readonly subresource: string
  readonly time: string
  /** JSON text of the field set. */
  readonly fields: string
}

/** Accepts field sets as JSON text (see `fieldSetsAsText`) or as parsed objects, as in values stored as JSON. */
export function managersOf(object: JsonObject): ManagerEntry[] {
  const metadata = object.metadata
  if (!isJsonObject(metadata) || !Array.isArray(metadata.managedFields)) return []
  return metadata.managedFields
    .filter(isJsonObject)
    .map(({ manager, operation, subresource, time, fieldsV1 = '' }) => ({
      manager: textOf(manager),
      operation: textOf(operation),
      subresource: textOf(subresource),
      time: textOf(time),
      fields: typeof fieldsV1 === 'string' ? fieldsV1 : stringifyExactJson(fieldsV1),
    }))
}

function textOf(value: unknown): string {
  return typeof value === 'string' ? value : ''
}

function sameWriter(a: ManagerEntry, b: ManagerEntry): boolean {
  return a.manager === b.manager && a.operation === b.operation && a.subresource === b.subresource
}

/** Returns the entry of the manager that wrote this version, or null if managedFields does not identify one. */
export function writerOf(
  before: JsonObject | null,
  after: JsonObject,
  changed: readonly Difference[],
): ManagerEntry | null {
  const entries = managersOf(after).filter((e) => e.manager !== mergedManagers)
  const last = entries
    .map((e) => e.time)
    .sort()
    .at(-1)
  if (before === null) {
    const latest = entries.filter((e) => e.time === last)
    return bestOwner(latest, changed)
  }
  const old = managersOf(before)
  // The writer's entry is new or has a new timestamp. Other entries may lose fields, but they keep their timestamp.
  const rewritten = entries.filter((e) => !old.some((o) => sameWriter(o, e) && o.time === e.time))
  if (rewritten.length > 0) return bestOwner(rewritten, changed)
  // No timestamp changed, as after a write to /scale or two writes in one second. Use the owner of the changed fields.
  const recent = entries.filter((e) => e.time === last || e.time === '')
  const set = changed.filter((d) => d.after !== undefined)
  const paths = set.map(({ path }) => path)
  return set.length === 0 ? null : bestOwner(ownersOf(recent, paths), set)
}

/**
 * Finds the writer without the previous value. `setPaths` are the fields that the write set. Among the managers with
 * the latest timestamp, returns the one that owns those fields, or null if that is ambiguous.
 */
export function latestManager(object: JsonObject, setPaths: readonly (readonly string[])[]): string | null {
  const latest = writerOf(null, object, [])
  const tied = managersOf(object).filter(({ time }) => time === latest?.time)
  const [manager = null, ...others] = new Set(ownersOf(tied, setPaths).map((entry) => entry.manager))
  return others.length === 0 ? manager : null
}

export const ownsField = ({ fields }: ManagerEntry, path: readonly string[]): boolean =>
  ownedDepth(fields, path) !== null

export const ownersOfField = (object: JsonObject, path: readonly string[]): string[] =>
  ownersOf(managersOf(object), [path]).map(({ manager }) => manager)

/** The API server merges entries beyond the tenth under this name. It is not a real manager. */
const mergedManagers = 'ancient-changes'

/** Picks the entry that owns the most changed fields. Favours `status` entries if only status changed, else others. */
function bestOwner(entries: readonly ManagerEntry[], changed: readonly Difference[]): ManagerEntry | null {
  if (entries.length <= 1 || changed.length === 0) return entries.at(-1) ?? null
  const inStatus = changed.every((d) => d.path[0] === 'status')
  const score = (entry: ManagerEntry) => {
    const ownedShare = changed.filter((d) => ownedDepth(entry.fields, d.path) !== null).length / changed.length
    return ownedShare + ((entry.subresource === 'status') === inStatus ? 0.5 : 0)
  }
  return entries.reduce((best, e) => (score(e) >= score(best) ? e : best))
}

/**
 * Returns the entries that own all of the paths. `"f:labels":{}` is ambiguous: the manager may own all labels, or may
 * only have created the map. An entry that names more segments of the paths therefore takes precedence.
 */
function ownersOf(entries: readonly ManagerEntry[], paths: readonly (readonly string[])[]): ManagerEntry[] {
  const depths = entries.map(({ fields }) =>
    paths.reduce((sum, path) => sum + (ownedDepth(fields, path) ?? Number.NEGATIVE_INFINITY), 0),
  )
  const deepest = Math.max(0, ...depths)
  return entries.filter((_, index) => depths[index] === deepest)
}

/** Counts the path segments that the field set matches, without parsing it. Null if it does not own the path. */
function ownedDepth(fields: string, path: readonly string[]): number | null {
  for (const [index, name] of path.entries()) {
    // Skip list elements, because a field set identifies them by merge key and not as `f:<name>`.
    if (name.startsWith('[')) continue
    if (!fields.includes(`"f:${name}"`)) return null
    if (fields.includes(`"f:${name}":{}`)) return index + 1
  }
  return path.length
}
