import { maxObjectsPerPage, type ServedResource } from '../contract'
import type { JsonObject } from '../core/json/jsonObject'
import { caveatLine } from '../format/caveats'
import { formatUtc } from '../format/units'
import { metadataOf } from '../kubernetes/decode/identity'
import { parseFieldSelector } from '../kubernetes/dependencies/fieldSelector'
import { objectIn } from '../kubernetes/dependencies/paths'
import { apiVersionOf, type Past, Refusal } from './past'

/** Reads the objects that a request names, within the caller's limits. */

export interface Target {
  readonly resource: ServedResource
  readonly namespace: string | undefined
  readonly name: string | undefined
}

export interface Reading<T> {
  readonly query: URLSearchParams
  readonly warnings: Set<string>
  /** A table needs neither the managed fields nor a warning about values that could be applied. */
  readonly isTable: boolean
  /** Converts each object as it arrives, so that a long list is not held in its decoded form. */
  keep(object: JsonObject): T
}

/** No API server accepts this as the name of an annotation, and its error quotes the name. */
const guard = 'etcdscope: incomplete copy, do not apply'
const incompleteWarning =
  'Some values are redacted or not decoded. Placeholders stand in for them, and no cluster accepts these objects. ' +
  'A copied part of an object is not protected.'

export const mayRead = ({ namespaces }: Past, isNamespaced: boolean, namespace: string | undefined): boolean =>
  namespaces === null || (isNamespaced && (!namespace || namespaces.includes(namespace)))

export async function readObjects<T>(past: Past, target: Target, { query, warnings, isTable, keep }: Reading<T>) {
  const { resource, namespace, name } = target
  const limits = `Your etcdscope access is limited to these namespaces: ${past.namespaces?.join(', ')}.`
  if (!mayRead(past, resource.namespaced, namespace)) throw new Refusal(403, limits)
  if (past.namespaces !== null && namespace === undefined) warnings.add(limits)
  const selectors = name === undefined ? selectorsOf(target, query) : { name }
  const prefix = namespace === undefined ? resource.prefix : `${resource.prefix}${namespace}/`
  const wanted = Math.max(Number.parseInt(query.get('limit') ?? '', 10), 0) || Number.POSITIVE_INFINITY
  const items: T[] = []
  let cursor = query.get('continue') || undefined
  do {
    const limit = Math.min(wanted - items.length, maxObjectsPerPage)
    const page = await past.objects({ prefix, ...selectors, managedFields: isTable ? 'false' : 'true', limit, cursor })
    for (const caveat of page.caveats) warnings.add(caveatLine(caveat, formatUtc))
    for (const { object, incomplete } of page.items) {
      if (incomplete && !isTable) warnings.add(incompleteWarning)
      items.push(
        keep({ apiVersion: apiVersionOf(resource), kind: resource.kind, ...(incomplete ? guarded(object) : object) }),
      )
    }
    cursor = page.nextCursor ?? undefined
  } while (cursor !== undefined && items.length < wanted)
  return { items, cursor }
}

function selectorsOf({ resource, namespace }: Target, query: URLSearchParams) {
  const fieldSelector = query.get('fieldSelector') ?? ''
  const fields = parseFieldSelector(fieldSelector)
  const known = ['metadata.name', 'metadata.namespace', ...resource.selectableFields]
  const unknown = fields.find(({ field }) => !known.includes(field))
  if (unknown) throw new Refusal(400, `field label not supported: ${unknown.field}`)
  // This is how clients watch one object. Its key is then known, unless the request is for all namespaces.
  const named = fields.find(({ field, isEqual }) => field === 'metadata.name' && isEqual)?.value
  const name = (resource.namespaced && namespace === undefined ? undefined : named) || undefined
  return { name, fieldSelector, labelSelector: query.get('labelSelector') ?? '' }
}

function guarded(object: JsonObject): JsonObject {
  const note = 'Replace every placeholder, and then remove this annotation.'
  const annotations = { ...objectIn(object, 'metadata.annotations'), [guard]: note }
  return { ...object, metadata: { ...metadataOf(object), annotations } }
}
