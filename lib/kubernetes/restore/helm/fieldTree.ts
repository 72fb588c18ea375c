import { stringifyExactJson } from '../../../core/json/exactJson'
import { maxComparedDepth, ownField } from '../../../core/json/isEqualJson'
import { isJsonObject, type JsonObject } from '../../decode/decodeObject'
import { metadataOf } from '../../decode/identity'
import { parseContainer } from '../../decode/recogniseValue'
import { managersOf } from '../../describe/managedFields'
import { userMetadata } from '../restorableObject'

/** Splits an object into the fields that a way of applying merges, each with its owners from `managedFields`. */

export interface Field {
  /** Identifies the field in every version of the object. */
  readonly id: string
  /** The names from the root. An element of a list is `[key]`. */
  readonly path: readonly string[]
  readonly value: unknown
  /** The map or list that contains it. */
  readonly parent: unknown
  readonly isElement: boolean
  /** Null if the field is one value. */
  readonly children: ReadonlyMap<string, Field> | null
  /** The managers of the field or of a part of it. What the server has filled in has none. */
  readonly owners: readonly string[]
  /** The managers of the field itself. For an element, these have added it. */
  readonly holders: readonly string[]
}

/** A strategic patch also merges atomic maps, and a JSON merge patch merges no list. */
export type Merge = 'apply' | 'strategic' | 'json'

/** Helm's SDK takes the name of its program, such as `helm-controller`. */
export const isHelmManager = (manager: string): boolean => /helm/i.test(manager)

interface Claim {
  readonly manager: string
  readonly fieldSet: JsonObject
}

const parsed = (text: string): JsonObject => {
  const value = parseContainer(text)
  return isJsonObject(value) ? value : {}
}

const claimsOf = (object: JsonObject): Claim[] =>
  managersOf(object).map(({ manager, fields }) => ({ manager, fieldSet: parsed(fields) }))

/** Go escapes other characters than JavaScript does. */
const canonical = (member: string) =>
  member.startsWith('k:') ? `k:${stringifyExactJson(parsed(member.slice(2)))}` : member

function byMember(claims: readonly Claim[]): Map<string, Claim[]> {
  const members = new Map<string, Claim[]>()
  for (const { manager, fieldSet } of claims)
    for (const [member, inner] of Object.entries(fieldSet))
      if (member !== '.' && isJsonObject(inner))
        members.getOrInsert(canonical(member), []).push({ manager, fieldSet: inner })
  return members
}

type Part = readonly [member: string, name: string, value: unknown]

/** Null if the list has no key, or repeats one. `sample` is a member of the list in some field set. */
function elementsOf(list: readonly unknown[], sample: string): Part[] | null {
  const names = Object.keys(parsed(sample.slice(2)))
  const parts = list.map((element): Part => {
    if (sample.startsWith('v:')) return [`v:${stringifyExactJson(element)}`, `[${element}]`, element]
    const key = Object.fromEntries(names.map((name) => [name, ownField(element, name)]))
    const shown = names.filter((name) => name !== 'protocol' || key[name] !== 'TCP').map((name) => key[name])
    return [`k:${stringifyExactJson(key)}`, `[${shown.join('/')}]`, element]
  })
  return /^[kv]:/.test(sample) && new Set(parts.map(([member]) => member)).size === list.length ? parts : null
}

function partsOf(value: unknown, [sample]: Iterable<string>, merge: Merge): Part[] | null {
  if (Array.isArray(value)) return sample === undefined || merge === 'json' ? null : elementsOf(value, sample)
  if (!isJsonObject(value) || (sample === undefined && merge === 'apply')) return null
  return Object.entries(value).flatMap(([name, inner]): Part[] => (inner == null ? [] : [[`f:${name}`, name, inner]]))
}

/** Returns a function that splits any of these versions. Their field sets together stand in for the schema. */
export function fieldSplitter(versions: readonly JsonObject[], merge: Merge): (object: JsonObject) => Field {
  type Place = Pick<Field, 'id' | 'path' | 'value' | 'parent' | 'isElement'>
  const schemas = new Map<string, Map<string, Claim[]>>()
  function split(place: Place, claims: readonly Claim[], allClaims: readonly Claim[]): Field {
    const schema = schemas.getOrInsertComputed(place.id, () => byMember(allClaims))
    const parts = place.path.length < maxComparedDepth ? partsOf(place.value, schema.keys(), merge) : null
    const own = byMember(claims)
    const children = parts?.map(([member, name, value]) => {
      const [id, path, parent] = [`${place.id}\0${member}`, [...place.path, name], place.value]
      // Whoever owns an atomic map owns each of its entries.
      const inner = schema.size === 0 ? claims : (own.get(member) ?? [])
      const child = { id, path, value, parent, isElement: Array.isArray(parent) }
      return [id, split(child, inner, schema.get(member) ?? [])] as const
    })
    const holding = claims.filter(({ fieldSet }) => '.' in fieldSet || Object.keys(fieldSet).length === 0)
    return {
      ...place,
      children: children === undefined ? null : new Map(children),
      owners: claims.map(({ manager }) => manager),
      holders: holding.map(({ manager }) => manager),
    }
  }
  const allClaims = versions.flatMap(claimsOf)
  return ({ status: _status, ...object }) => {
    const value = { ...object, metadata: userMetadata(metadataOf(object)) }
    return split({ id: '', path: [], value, parent: null, isElement: false }, claimsOf(object), allClaims)
  }
}

/** The single values and the elements below a field, each element before its parts. */
export function fieldsBelow(field: Field | undefined, found = new Map<string, Field>()): Map<string, Field> {
  for (const child of field?.children?.values() ?? []) {
    if (child.children === null || child.isElement) found.set(child.id, child)
    fieldsBelow(child, found)
  }
  return found
}

/** What is compared of a field. For an element, that is only whether it exists. */
export const contentOf = (field: Field | undefined): unknown => (field?.isElement ? true : field?.value)

export const isWithin = (field: Pick<Field, 'id'>, part: Pick<Field, 'id'>): boolean =>
  field.id === part.id || field.id.startsWith(`${part.id}\0`)
