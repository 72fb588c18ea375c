import { type AnswerOf, type Grant, type InputOf, printerColumn, type ServedResource } from '../../contract'
import { AppError } from '../../core/errors'
import { bytesOfText, prefixRange } from '../../core/text/keyBytes'
import { parseInstant, timeOf } from '../../core/time/instant'
import { withoutGapsBelow } from '../../history/common/coverage'
import { keptContentAt } from '../../history/common/keptValue'
import { kubernetesPrefixesOf } from '../../history/common/kubernetesPrefixes'
import { resolveCoveredPoint } from '../../history/common/resolvePoint'
import { clusterOf, type Scope } from '../../history/common/scope'
import { requireCertain } from '../../history/common/uncertainty'
import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import { openShiftPrefix } from '../../kubernetes/decode/openShiftResources'
import { keyPrefixes, parseKeyText } from '../../kubernetes/decode/parseKey'
import { categoriesOf, stableKinds } from '../../kubernetes/decode/stableKinds'
import { isBuiltIn, storagePrefix } from '../../kubernetes/decode/storagePrefix'
import { shortNamesOf } from '../../kubernetes/decode/typedResource'
import { selectableFields } from '../../kubernetes/dependencies/fieldSelector'
import { objectsIn, textIn, textsIn } from '../../kubernetes/dependencies/paths'
import type { ClusterRow, RevisionAt } from '../../store/store'
import { readsKeysAt } from '../caveats/reads'
import { listKeysIn } from '../restore/exportTarget'
import { decodedObject } from './servedObject'

/**
 * Lists the resources that an API server served at a point in history: the stable built-in ones, those that had a
 * definition, and those that had objects. A caller who is limited to namespaces sees no definitions, and so learns only
 * of the custom resources in those namespaces.
 */

interface State {
  readonly scope: Scope
  readonly cluster: ClusterRow
  readonly point: RevisionAt
}

type Named = Pick<ServedResource, 'group' | 'plural' | 'kind' | 'namespaced' | 'prefix'> & {
  readonly apiVersion: string
}

export async function apiResources(
  scope: Scope & { readonly caller?: Grant },
  { at, ...input }: InputOf<'apiResources'>,
): Promise<AnswerOf<'apiResources'>> {
  const cluster = await clusterOf(scope, input.cluster)
  // A gap of one resource fails only the requests for that resource.
  const point = await resolveCoveredPoint(scope, withoutGapsBelow(cluster, new Uint8Array()), at, input)
  await requireCertain(scope, cluster, point, { significances: ['spec', 'metadata', 'status'] })
  await readsKeysAt(scope, cluster, {}, [{ ...point, at }])
  const namespaces = scope.caller?.namespaces ?? null
  const isTime = at !== 'now' && !/^\d+$/.test(at)
  const atMs = isTime
    ? parseInstant(at, scope.nowMs, 'at')
    : await scope.reader.timeOf(cluster, point.epoch, point.revision)
  const { items, isEmpty } = await resourcesAt({ scope, cluster, point })
  if (atMs === null || (isEmpty && namespaces === null))
    throw new AppError('NOT_FOUND', `No Kubernetes objects are recorded at revision ${point.revision}.`)
  return { epoch: point.epoch, revision: String(point.revision), at: timeOf(atMs), namespaces, items }
}

async function resourcesAt(state: State) {
  const roots = keyPrefixes(kubernetesPrefixesOf(state.scope, state.cluster))
  const stored = await Promise.all(roots.map((root) => Array.fromAsync(storedUnder(state, root))))
  // OpenShift has a root of its own. Any further root belongs to another API server in the same etcd.
  const isOpenShift = (root: string) => root.endsWith(`${openShiftPrefix}/`)
  const [first = '/registry/'] = roots
  const root = roots.find((one, at) => stored[at]?.length && !isOpenShift(one)) ?? first
  const found = roots.flatMap((one, at) => (one === root || isOpenShift(one) ? (stored[at] ?? []) : []))
  const byPrefix = new Map([...stableUnder(root), ...found].map((one) => [one.prefix, plainResource(one)]))
  const definitions = storagePrefix(root, { group: 'apiextensions.k8s.io', plural: 'customresourcedefinitions' })
  for await (const { key } of listKeysIn(state.scope, state, prefixRange(definitions))) {
    const definition = await objectAt(state, key)
    if (definition === null) continue
    const names = { group: textIn(definition, 'spec.group'), plural: textIn(definition, 'spec.names.plural') }
    const prefix = storagePrefix(root, names)
    byPrefix.set(prefix, { ...names, prefix, ...definedBy(definition, byPrefix.get(prefix)?.version) })
  }
  return { items: [...byPrefix.values()], isEmpty: found.length === 0 }
}

const stableUnder = (root: string): Named[] => stableKinds.map((one) => ({ ...one, prefix: storagePrefix(root, one) }))

async function objectAt({ scope, cluster, point }: State, key: Uint8Array): Promise<JsonObject | null> {
  const row = await keptContentAt(scope.reader, cluster, point.epoch, key, point.revision)
  return (row && decodedObject(row)?.object) ?? null
}

/** Reads only the first object of each resource, which shows the kind and the stored version. */
async function* storedUnder(state: State, root: string): AsyncGenerator<Named> {
  const { scope, cluster, point } = state
  const stable = stableUnder(root)
  const page = { limit: 1, afterKey: null }
  for (let range = prefixRange(root); ;) {
    scope.signal?.throwIfAborted()
    const [first] = await scope.reader.keysAt(cluster, point.epoch, point.revision, range, page)
    if (first === undefined) return
    const text = Buffer.from(first.key).toString()
    const parsed = parseKeyText(text, [root])
    const prefix = `${text
      .split('/')
      .slice(0, parsed?.namespace ? -2 : -1)
      .join('/')}/`
    // A folder with a key that is not an object can still have resources after it.
    const isSkipped = parsed !== null || prefix.slice(root.length).split('/').length > 2
    range = { ...range, from: isSkipped ? prefixRange(prefix).to : bytesOfText(`${text}\0`) }
    if (Buffer.compare(range.from, first.key) <= 0) return
    if (parsed === null) continue
    // The core group has no other resources than the stable ones. Its further keys are internal to the API server.
    const object = parsed.group === '' ? null : await objectAt(state, first.key)
    if (object === null) {
      yield* stable.filter((one) => one.prefix === prefix)
      continue
    }
    const { group, resource, namespace } = parsed
    const [plural = resource] = resource.split('.')
    const type = { apiVersion: textIn(object, 'apiVersion'), kind: textIn(object, 'kind') }
    yield { ...type, group, plural, prefix, namespaced: namespace !== null }
  }
}

function plainResource({ apiVersion, ...named }: Named): ServedResource {
  const isKnown = isBuiltIn(named.group)
  return {
    ...named,
    version: apiVersion.slice(apiVersion.indexOf('/') + 1),
    singular: named.kind.toLowerCase(),
    shortNames: isKnown ? shortNamesOf(named.plural) : [],
    categories: isKnown ? categoriesOf(named) : [],
    selectableFields: isKnown ? [...(selectableFields[named.plural] ?? [])] : [],
  }
}

/** Objects keep the version in which they were written, although the definition may name a newer one by now. */
function definedBy(definition: JsonObject, storedVersion: string | undefined) {
  const defined = objectsIn(definition, 'spec.versions')
  const served = defined.filter((one) => one.served)
  const versions = served.length > 0 ? served : defined
  const version =
    versions.find(({ name }) => name === storedVersion) ?? versions.find(({ storage }) => storage) ?? versions[0]
  const columns = objectsIn(version, 'additionalPrinterColumns').flatMap(
    (one) => printerColumn.safeParse(one).data ?? [],
  )
  return {
    version: textIn(version, 'name'),
    kind: textIn(definition, 'spec.names.kind'),
    singular: textIn(definition, 'spec.names.singular'),
    namespaced: textIn(definition, 'spec.scope') === 'Namespaced',
    shortNames: textsIn(definition, 'spec.names.shortNames'),
    categories: textsIn(definition, 'spec.names.categories'),
    selectableFields: textsIn(version, 'selectableFields.jsonPath').map((path) => path.slice(1)),
    ...(columns.length > 0 && { columns }),
  }
}
