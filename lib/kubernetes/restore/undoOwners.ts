import { ownField } from '../../core/json/isEqualJson'
import { isJsonObject, type JsonObject } from '../decode/decodeObject'
import { objectAt, objectsAt } from '../decode/fields'
import { metadataOf } from '../decode/identity'
import type { Versions } from './undoPatch'

/** Undoes what one change did to `managedFields`. The owners of later edits keep their fields. */

type Path = readonly string[]

/** `{}` and the member `.` both say that the manager owns the field itself. */
function* pathsIn(fieldSet: JsonObject, path: Path = []): Generator<string> {
  const members = Object.entries(fieldSet)
  if (members.length === 0 && path.length > 0) yield JSON.stringify(path)
  for (const [name, inner] of members)
    if (/^(\.$|[fkvi]:)/.test(name) && isJsonObject(inner)) yield* pathsIn(inner, name === '.' ? path : [...path, name])
}

function fieldSetOf(paths: readonly string[]): JsonObject {
  const root: JsonObject = {}
  for (const path of paths) {
    const names: Path = JSON.parse(path)
    let parent = root
    for (const name of names) {
      const inner = ownField(parent, name)
      const child = isJsonObject(inner) ? inner : {}
      parent[name] = child
      parent = child
    }
    parent['.'] = {}
  }
  return withoutLoneDots(root)
}

function withoutLoneDots(fieldSet: JsonObject): JsonObject {
  const members = Object.keys(fieldSet).filter((name, _, all) => name !== '.' || all.length > 1)
  return Object.fromEntries(members.map((name) => [name, withoutLoneDots(objectAt(fieldSet, name))]))
}

function entriesOf(object: JsonObject) {
  const idOf = ({ manager, operation, subresource, apiVersion }: JsonObject) =>
    JSON.stringify([manager, operation, subresource, operation === 'Apply' || apiVersion])
  return new Map(objectsAt(metadataOf(object), 'managedFields').map((entry) => [idOf(entry), entry]))
}

export function undoOwners({ before, after, live }: Versions<JsonObject>): JsonObject[] {
  const entries = { before: entriesOf(before), after: entriesOf(after), live: entriesOf(live) }
  return [...new Map([...entries.before, ...entries.live])].flatMap(([id, entry]) => {
    const owned = (version: keyof Versions) => new Set(pathsIn(objectAt(entries[version].get(id) ?? {}, 'fieldsV1')))
    const [earlier, changed] = [owned('before'), owned('after')]
    const kept = [...owned('live')].filter((path) => earlier.has(path) || !changed.has(path))
    const paths = [...kept, ...[...earlier].filter((path) => !changed.has(path))]
    return paths.length === 0 ? [] : { ...entry, fieldsV1: fieldSetOf(paths) }
  })
}
