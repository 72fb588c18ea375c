/**
 * Which manager wrote a version, as far as metadata.managedFields tells. Times there have whole seconds, so two
 * writes within one second need a second look at who owns the fields that changed.
 */
import { stringifyExactJson } from '../../core/exactJson'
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

/** Fields may be JSON text already (see `fieldSetsAsText`) or parsed, as in values stored as JSON. */
export function managersOf(object: JsonObject): ManagerEntry[] {
  const metadata = object.metadata
  if (!isJsonObject(metadata) || !Array.isArray(metadata.managedFields)) return []
  return metadata.managedFields.filter(isJsonObject).map((entry) => ({
    manager: textOf(entry.manager),
    operation: textOf(entry.operation),
    subresource: textOf(entry.subresource),
    time: textOf(entry.time),
    fields:
      typeof entry.fieldsV1 === 'string'
        ? entry.fieldsV1
        : entry.fieldsV1 === undefined
          ? ''
          : stringifyExactJson(entry.fieldsV1),
  }))
}

function textOf(value: unknown): string {
  return typeof value === 'string' ? value : ''
}

function sameWriter(a: ManagerEntry, b: ManagerEntry): boolean {
  return a.manager === b.manager && a.operation === b.operation && a.subresource === b.subresource
}

/** The entry that made this version; null when managedFields does not tell. */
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
  if (before === null)
    return owner(
      entries.filter((e) => e.time === last),
      changed,
    )
  const old = managersOf(before)
  // Who loses a field to another keeps the time, so only a new time (or a new entry) tells a writer.
  const rewritten = entries.filter((e) => !old.some((o) => sameWriter(o, e) && o.time === e.time))
  if (rewritten.length > 0) return owner(rewritten, changed)
  // A second write within one second, or through the scale subresource, which records no time: who owns what changed?
  const recent = entries.filter((e) => e.time === last || e.time === '')
  const set = changed.filter((d) => d.after !== undefined)
  const paths = set.map(({ path }) => path)
  return set.length === 0 ? null : owner(ownersOf(recent, paths), set)
}

/**
 * The manager with the latest entry, for when the previous value is unknown. If several wrote in that second, it is the only
 * one that owns the fields that are known to have been set, and otherwise null.
 */
export function latestManager(object: JsonObject, setPaths: readonly (readonly string[])[]): string | null {
  const latest = writerOf(null, object, [])
  const tied = managersOf(object).filter(({ time }) => time === latest?.time)
  const [manager = null, ...others] = new Set(ownersOf(tied, setPaths).map((entry) => entry.manager))
  return others.length === 0 ? manager : null
}

/** Where the apiserver merges entries beyond ten; it names nobody. */
const mergedManagers = 'ancient-changes'

/** Among several, the one whose field set holds most of what changed. */
function owner(entries: readonly ManagerEntry[], changed: readonly Difference[]): ManagerEntry | null {
  if (entries.length <= 1 || changed.length === 0) return entries.at(-1) ?? null
  const inStatus = changed.every((d) => d.path[0] === 'status')
  const points = (entry: ManagerEntry) => {
    const held = changed.filter((d) => ownedDepth(entry.fields, d.path) !== null).length / changed.length
    return held + ((entry.subresource === 'status') === inStatus ? 0.5 : 0)
  }
  return entries.reduce((best, e) => (points(e) >= points(best) ? e : best))
}

/**
 * The entries that own all of the paths. `"f:labels":{}` can stand for a whole value, or for only the map that a manager
 * created. An entry that names more of the path therefore takes precedence.
 */
function ownersOf(entries: readonly ManagerEntry[], paths: readonly (readonly string[])[]): ManagerEntry[] {
  const depths = entries.map(({ fields }) =>
    paths.reduce((sum, path) => sum + (ownedDepth(fields, path) ?? Number.NEGATIVE_INFINITY), 0),
  )
  const deepest = Math.max(0, ...depths)
  return entries.filter((_, index) => depths[index] === deepest)
}

/** How much of the path the field set names, or null if it does not own it. Searching the text avoids parsing it. */
function ownedDepth(fields: string, path: readonly string[]): number | null {
  for (const [index, name] of path.entries()) {
    // List elements have keys instead of names.
    if (name.startsWith('[')) continue
    if (!fields.includes(`"f:${name}"`)) return null
    if (fields.includes(`"f:${name}":{}`)) return index + 1
  }
  return path.length
}
