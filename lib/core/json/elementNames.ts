/** Finds the fields that identify or name the elements of a list. */
import { ownField } from './isEqualJson'

export interface ListKey {
  readonly fields: readonly string[]
  /** Whether a new value of the key makes it another element. A port can change, but a renamed container is new. */
  readonly isIdentity: boolean
}

/** Kubernetes merge keys, in order of preference. A port number can repeat, so it is paired with its protocol. */
const listKeys: readonly ListKey[] = [
  ...['name', 'type', 'uid'].map((field) => ({ fields: [field], isIdentity: true })),
  ...[['mountPath'], ['containerPort', 'protocol'], ['port', 'protocol']].map((fields) => ({
    fields,
    isIdentity: false,
  })),
  ...['ip', 'key'].map((field) => ({ fields: [field], isIdentity: true })),
]

/** These fields name an element of a list without a key. They can repeat, and only some elements may have them. */
const namingFields = ['name', 'alert', 'record', 'host', 'hostname', 'job_name', 'path', 'title', 'rolearn', 'userarn']
const maxNameLength = 120

export interface ElementName {
  /** The fields that have the name, separated by commas. */
  readonly by: string
  readonly name: string
}

/** Joins the values of some fields with commas. Returns null if the first is neither text nor a number. */
export function valueOfKey(item: unknown, fields: readonly string[]): string | null {
  const first = ownField(item, fields[0] ?? '')
  if (typeof first !== 'string' && typeof first !== 'number') return null
  if (fields.length === 1) return String(first)
  // Converting an object to a string throws if it has a field named `toString`.
  const rest = fields.slice(1).map((field) => ownField(item, field))
  return [first, ...rest.map((part) => (typeof part === 'object' ? '' : (part ?? '')))].join(',')
}

function isUnique(list: readonly unknown[], fields: readonly string[]): boolean {
  if (list.length > 0 && valueOfKey(list[0], fields) === null) return false
  if (list.length <= 1) return true
  const seen = new Set<string | null>([null])
  return list.every((item) => seen.size < seen.add(valueOfKey(item, fields)).size)
}

/** Finds a key that is unique in both lists. */
export const keyOfLists = (before: readonly unknown[], after: readonly unknown[]): ListKey | null =>
  listKeys.find(({ fields }) => isUnique(before, fields) && isUnique(after, fields)) ?? null

function ownName(item: unknown): ElementName | null {
  for (const by of namingFields) {
    const name = ownField(item, by)
    if (typeof name === 'string' && name !== '' && name.length <= maxNameLength) return { by, name }
  }
  return null
}

/** Returns the name of each element. An element without a key has a name only if no other element shares it. */
export function namesOfElements(list: readonly unknown[], key: ListKey | null): (ElementName | null)[] {
  if (key !== null) return list.map((item) => ({ by: key.fields.join(), name: valueOfKey(item, key.fields) ?? '' }))
  const names = list.map(ownName)
  const counts = new Map<string | undefined, number>()
  for (const one of names) counts.set(one?.name, (counts.get(one?.name) ?? 0) + 1)
  return names.map((one) => (counts.get(one?.name) === 1 ? one : null))
}

/** Returns `--port` for the argument `--port=80`, and null for any value that is not a flag. */
export const flagNameOf = (item: unknown): string | null =>
  typeof item === 'string' ? (/^--?[a-zA-Z][\w.-]*(?==|$)/.exec(item)?.[0] ?? null) : null

/** Elements with the same label are probably versions of one element. Unlike a name, a label can repeat. */
export const labelOf = (item: unknown): string | null => flagNameOf(item) ?? ownName(item)?.name ?? null
