import { groupBy } from '../../core/groupBy'
import { stringifyExactJson } from '../../core/json/exactJson'
import { ownField } from '../../core/json/isEqualJson'
import { isJsonObject, type JsonObject } from '../decode/decodeObject'
import { managersOf } from '../describe/managedFields'

/** Decides which parts of an object are one value, and what identifies the elements of a list (ADR 0078). */

export interface Place {
  readonly isInIngress: boolean
  /** The name of the field. For an element, it is the name of its list followed by `[]`. */
  readonly name: string
  /** What `managedFields` lists at this place, for each manager and version. It reflects the API server's schema. */
  readonly fieldSets: readonly JsonObject[]
}

export interface ElementKey {
  /** Empty for a set, whose elements are their own keys. */
  readonly fields: readonly string[]
  /** False for a key such as a port number, which an edit can change without meaning another element. */
  readonly isIdentity: boolean
  /** True if one element can lack the key. */
  readonly isOptional?: boolean
}

/** The entries of these maps are independent of each other, so an absent map is the same as an empty one. */
const openMaps = new Set('labels annotations data binaryData metadata resources limits requests hard'.split(' '))
/** The API merges most of these by field, but their fields exclude each other or only make sense together. */
const singleValues = [
  /(selector|(?<!^liveness|^readiness|^startup)probe|ref|backend|profile)$/i,
  /^(httpGet|tcpSocket|exec|grpc)$/,
  /^(postStart|preStop|clientConfig|valueFrom|matchLabels|strategy|updateStrategy)$/,
  /^(env|volumes|volumeMounts|tolerations)\[]$/,
]
/** Custom resources embed these structures, which have no fields that exclude each other. */
const withoutUnions = /^(labels|annotations|metadata|limits|requests|(containers|initContainers)\[])$/
/** Custom resources embed these, often without declaring their key. */
const podLists = new Set(['containers', 'initContainers', 'ephemeralContainers', 'env'])
/** For objects without `managedFields`. Other lists can have the key `name`. */
const knownKeys = new Map<string, readonly (readonly string[])[]>([
  ['finalizers', [[]]],
  ['volumeMounts', [['mountPath']]],
  ['volumeDevices', [['devicePath']]],
  ['hostAliases', [['ip']]],
  ['ports', ['containerPort', 'port'].map((number) => [number, 'protocol'])],
  ...['subjects', 'httpHeaders', 'sysctls', 'options', 'versions', 'metrics', 'rules'].map(
    (name): [string, never[]] => [name, []],
  ),
])

function parsedObject(text: string): JsonObject {
  try {
    const parsed: unknown = JSON.parse(text)
    return isJsonObject(parsed) ? parsed : {}
  } catch {
    return {}
  }
}

export const rootPlace = (versions: readonly JsonObject[]): Place => ({
  name: '',
  isInIngress: versions.every(({ kind, apiVersion }) => kind === 'Ingress' && apiVersion === 'networking.k8s.io/v1'),
  fieldSets: versions.flatMap(managersOf).map(({ fields }) => parsedObject(fields)),
})

export const placeOfField = ({ fieldSets, isInIngress }: Place, name: string): Place => ({
  isInIngress,
  name,
  fieldSets: fieldSets.map((fieldSet) => ownField(fieldSet, `f:${name}`)).filter(isJsonObject),
})

const membersAt = ({ fieldSets }: Place) => fieldSets.flatMap(Object.entries).filter(([member]) => member !== '.')

/** Managers own an atomic value as a whole, and never a part of it. */
const isDeclaredAtomic = (place: Place) => place.fieldSets.length > 0 && membersAt(place).length === 0

export const isOpenMap = ({ name }: Place): boolean => openMaps.has(name)

/** Whether these fields of a custom resource's structure can be alternatives. No recorded data shows its unions. */
export const mayBeUnion = ({ name }: Place, fields: readonly string[]): boolean =>
  !withoutUnions.test(name) && !(name === 'resources' && fields.every((field) => withoutUnions.test(field)))

/** Whether the versions of a structure must not be merged by field. */
export function isSingleValue(place: Place, versions: readonly JsonObject[]): boolean {
  if (place.name === '') return false
  if (singleValues.some((names) => names.test(place.name)) || isDeclaredAtomic(place)) return true
  if (isOpenMap(place)) return false
  if (versions.some((version) => 'matchLabels' in version || 'matchExpressions' in version)) return true
  // The type of a union decides what its other fields mean. A `spec` has too many fields that do not depend on it.
  const types = new Set(versions.map(({ type }) => type).filter((type) => typeof type === 'string'))
  return place.name !== 'spec' && types.size > 1
}

/** Returns null if the element lacks the key. */
export function idOfElement(element: unknown, { fields, isOptional }: Omit<ElementKey, 'isIdentity'>): string | null {
  const parts = fields.length === 0 ? [element] : fields.map((field) => ownField(element, field))
  const isScalar = (part: unknown) => typeof part !== 'object'
  return (isOptional || parts[0] !== undefined) && parts.every(isScalar) ? stringifyExactJson(parts) : null
}

/** The API declares these lists atomic, but the order of their elements means nothing, and each has its own subject. */
function naturalKeys({ name, isInIngress }: Place): readonly (readonly string[])[] | null {
  if (name === 'rules' && isInIngress) return [['host']]
  return name === 'tolerations' ? [['key'], ['key', 'effect']] : null
}

function candidateKeys(place: Place): readonly (readonly string[])[] {
  if (podLists.has(place.name)) return [['name']]
  if (place.fieldSets.length === 0) return knownKeys.get(place.name) ?? [['name']]
  const [member = ''] = membersAt(place)[0] ?? []
  if (member.startsWith('k:')) return [Object.keys(parsedObject(member.slice(2)))]
  return member.startsWith('v:') ? [[]] : []
}

/** Returns null if the list is one value, because it has no key or because a version repeats one. */
export function keyOfElements(place: Place, versions: readonly (readonly unknown[])[]): ElementKey | null {
  const natural = naturalKeys(place)
  const isOptional = natural !== null
  const isUnique = (list: readonly unknown[], fields: readonly string[]) => {
    const ids = new Set<string | null>([null])
    return list.every((element) => ids.size < ids.add(idOfElement(element, { fields, isOptional })).size)
  }
  const fields = (natural ?? candidateKeys(place)).find((candidate) =>
    versions.every((list) => isUnique(list, candidate)),
  )
  return fields === undefined ? null : { fields, isOptional, isIdentity: fields.every((field) => field === 'name') }
}

/** Returns a function that gives the place of the element with an ID. */
export function placesOfElements(place: Place, key: ElementKey): (id: string) => Place {
  const members = groupBy(membersAt(place), ([member]) => idOfElement(parsedObject(member.slice(2)), key))
  return (id) => ({
    ...place,
    name: `${place.name}[]`,
    fieldSets: (members.get(id) ?? []).map(([, fieldSet]) => fieldSet).filter(isJsonObject),
  })
}
