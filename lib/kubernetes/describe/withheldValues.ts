/**
 * Removes the values that a notification must not quote from a difference, before any phrase is built (ADR 0092).
 */
import { isJsonObject, type JsonObject } from '../decode/decodeObject'
import { isRiskyName } from '../redact/credentials'
import { forMessage, hidden } from '../redact/forMessage'
import type { Difference } from './differences'

/** Stands for a removed value. No phrase quotes an object. */
const withheld = Object.freeze({})

const harmlessForms = [
  /^(|true|false|yes|no|on|off)$/i,
  /^-?(\d{1,3}|\d\.\d{1,2}|\d\d\.\d)%?$/,
  /^\d{1,5}(\.\d{1,3})? ?[smhdwkgBKMGT]$/,
  /^\d{1,7}(\.\d{1,3})? ?([nuµm]s|sec|min|(second|minute|hour|day)s?|[KMGTP]iB?|[kKMGT]B|[kmgt]b)$/,
  /^(\d{1,4}h)?(\d{1,2}m)?(\d{1,2}s)?$/,
]

/** Whether a text is a boolean, a number of up to three digits, or a duration or size with a unit. */
export const isHarmless = (text: string): boolean => harmlessForms.some((form) => form.test(text))

/** Users choose the field names in these maps, so a name says nothing about its value. */
const freeMap = /^(env|options|parameters|volumeAttributes)$|(labels|annotations|selector)$/i
const builtInVersion = /^([a-z]+\/|networking\.k8s\.io\/)?v\d\w*$/
/** The API server restricts these fields of built-in kinds to a fixed list or to the name of an object. */
const restrictedField =
  /^(type|protocol|phase|effect|operator|reason|schedule|serviceAccount|\w+Policy|(serviceAccount|node|claim|\w+Class)Name)$/

/** Whether a field of a Kubernetes object is known not to be free text. */
function isStructured({ apiVersion }: JsonObject, path: readonly string[], value: unknown): boolean {
  const [section, field = ''] = [path[0], path.at(-1)]
  const isKeptAs = (kind: 'image' | 'words') => forMessage(kind, String(value)) === String(value)
  if (section === 'apiVersion' || (section === 'metadata' && path[1] === 'finalizers')) return isKeptAs('words')
  if ((section !== 'spec' && section !== 'status') || path.some((name) => freeMap.test(name))) return false
  if (field === 'image' || (field === 'tag' && path.at(-2) === 'image')) return isKeptAs('image')
  if (path[1] === 'conditions' && field === 'status') return value === 'Unknown'
  const isBuiltIn = builtInVersion.test(String(apiVersion))
  if (typeof value === 'number') return isBuiltIn || /replicas$/i.test(field)
  // Any controller can choose a reason.
  return isBuiltIn && restrictedField.test(field) && (field !== 'reason' || isKeptAs('words'))
}

const argumentList = /(args|command|arguments|argv|cmd)$/i
const flagOf = (argument: unknown) =>
  typeof argument === 'string' ? /^(--[a-z][a-z\d.-]*|-[a-zA-Z])(?:=(.*))?$/s.exec(argument)?.slice(1) : undefined

/** A phrase looks at most this far into an added section, as for `resources.limits.cpu`. */
const maxDepth = 3

function shownValue(object: JsonObject | null, path: readonly string[], value: unknown, depth = 0): unknown {
  if (value === undefined || value === null) return value
  if (typeof value === 'object') {
    if (!isJsonObject(value) || depth === maxDepth) return withheld
    const shownField = (name: string) => [
      forMessage('name', name, path.at(-1)),
      shownValue(object, [...path, name], value[name], depth + 1),
    ]
    return Object.fromEntries(Object.keys(value).map(shownField))
  }
  const isArgument = argumentList.test(path.at(-2) ?? '')
  const flag = isArgument ? flagOf(value) : undefined
  // A bare argument can be the value of any flag before it.
  if (isArgument && flag === undefined) return withheld
  if (flag?.[0] !== undefined && (forMessage('name', flag[0]) === hidden || (flag[1] && isRiskyName(flag[0]))))
    return withheld
  const text = flag === undefined ? String(value) : (flag[1] ?? '')
  return isHarmless(text) || (object !== null && isStructured(object, path, value)) ? value : withheld
}

const keyedLists = ['taints', 'tolerations', 'matchExpressions']

/** Whether a field names the elements of a list. Any other field, such as `key` or `path`, is content. */
export const isNamingField = (field: string, listName: string): boolean =>
  ['name', 'type', 'mountPath', 'containerPort', 'port'].includes(field) ||
  (field === 'key' && keyedLists.includes(listName))

/** Follows one segment of a path. An element that only its content identifies, such as an API key, is not found. */
function childOf(parent: unknown, segment: string, parentName = ''): unknown {
  if (!Array.isArray(parent)) return isJsonObject(parent) ? parent[segment] : undefined
  const id = segment.slice(1, -1)
  const hasId = (element: JsonObject) =>
    Object.keys(element).some((field) => isNamingField(field, parentName) && String(element[field]) === id)
  const named = parent.find((element) => isJsonObject(element) && hasId(element))
  return named ?? (isIndex(id) ? parent[Number(id)] : undefined)
}

const isIndex = (id: string) => /^\d{1,3}$/.test(id)

function shownPath(path: readonly string[], versions: readonly unknown[]): string[] {
  let parts = versions
  return path.map((segment, at) => {
    parts = parts.map((part) => childOf(part, segment, path[at - 1]))
    if (!segment.startsWith('[')) return forMessage('name', segment, path[at - 1])
    if (parts.every((part) => part === undefined)) return `[${hidden}]`
    const id = segment.slice(1, -1)
    return isIndex(id) ? segment : `[${forMessage('name', id, path[at - 1])}]`
  })
}

/** `versions` are the compared documents. `object` is one of them if they are Kubernetes objects, and `key` is their key. */
export function withoutValues(
  difference: Difference,
  versions: readonly unknown[],
  object: JsonObject | null,
  key = '',
): Difference {
  const path = shownPath(difference.path, versions)
  const values = [difference.before, difference.after]
  const isSuspect = [key, ...difference.path].some(isRiskyName)
  const [before, after] = values.map((value) =>
    isSuspect && value !== undefined ? withheld : shownValue(object, difference.path, value),
  )
  const isWithheld = before === withheld || after === withheld
  const [flag] = (argumentList.test(path.at(-2) ?? '') && flagOf(difference.after ?? difference.before)) || []
  if (flag !== undefined && isWithheld) return { path: path.with(-1, `[${forMessage('name', flag)}]`), before, after }
  // An element of a set has its value as its segment.
  const segment = difference.path.at(-1)
  const isShownElement =
    !isWithheld && segment === `[${typeof (after ?? before) === 'string' ? (after ?? before) : ''}]`
  return { path: isShownElement ? path.with(-1, segment) : path, before, after }
}
