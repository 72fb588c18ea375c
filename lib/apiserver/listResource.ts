import { AppError } from '../core/errors'
import { isJsonObject } from '../core/json/jsonObject'
import { type ApiResource, pathOf } from './apiEvent'
import { CutResponseError, UnfinishedListError } from './callFailure'
import { parseJson, revisionOf, type ServedObject, servedObject, storedValueOf, withKind } from './parseObject'
import { elementsOf, memberOf } from './rawJson'
import { type ReadContext, readPage } from './readPage'

export interface ListedObject extends ServedObject {
  /** JSON without the resourceVersion. */
  readonly value: Buffer
  /** The `creationTimestamp`, which has whole seconds. Null if it is absent. */
  readonly createdAt: string | null
}

export interface ListPage {
  readonly objects: readonly ListedObject[]
  /** The token of the next page. Null on the last page. Any page can be empty. */
  readonly next: string | null
  /** False if the server ignored the requested revision, as an aggregated API or a stale cache can. */
  readonly isExact: boolean
}

const exactly = (revision: bigint | null) =>
  revision === null ? {} : { resourceVersion: String(revision), resourceVersionMatch: 'Exact' }

/**
 * Lists a resource's objects at one revision, in pages in key order. Rejects with NOT_COVERED if the revision is
 * compacted, even between pages. Null selects the latest revision.
 */
export async function* listResource(
  resource: ApiResource,
  revision: bigint | null,
  context: ReadContext,
): AsyncGenerator<ListPage> {
  const { limits, clock } = context
  let { pageObjects } = limits
  for (let next: string | null = ''; next !== null;) {
    // After the first page, only the continue token specifies the revision.
    const position = next === '' ? exactly(revision) : { continue: next }
    const limit = Math.min(pageObjects, (next === '' && context.firstPageObjects) || Infinity)
    const startedMs = clock.nowMs()
    const text = await readPage(pathOf(resource), { limit: String(limit), ...position }, context).catch((error) => {
      // The API server ends every request after a minute, in which a slow link cannot carry a page of large objects.
      if (error instanceof CutResponseError && limit > 1 && clock.nowMs() - startedMs >= limits.slowListMs) return null
      const hasBegun = next !== '' || pageObjects < limits.pageObjects
      throw hasBegun && error instanceof AppError && error.code === 'NOT_COVERED'
        ? new UnfinishedListError(error)
        : error
    })
    if (text === null) {
      pageObjects = Math.ceil(limit / 4)
      continue
    }
    const page = parsePage(text, resource, revision)
    next = page.next
    yield page
  }
}

/** Reads one object at a past revision. Returns null if it did not exist then. */
export async function readObjectAt(
  resource: ApiResource,
  { namespace, name }: Pick<ServedObject, 'namespace' | 'name'>,
  revision: bigint,
  context: ReadContext,
): Promise<ListedObject | null | 'unknown'> {
  const query = { fieldSelector: `metadata.name=${name.replace(/[\\,=]/g, '\\$&')}`, ...exactly(revision) }
  const text = await readPage(pathOf({ ...resource, namespace: namespace ?? undefined }), query, context)
  const { objects, isExact } = parsePage(text, resource, revision)
  if (!isExact) return 'unknown'
  return objects.find((object) => object.name === name && object.namespace === namespace) ?? null
}

function parsePage(text: string, resource: ApiResource, revision: bigint | null): ListPage {
  const apiVersion = resource.group === '' ? resource.version : `${resource.group}/${resource.version}`
  const list = parseJson(text, `the list of ${pathOf(resource)}`)
  const items = Array.isArray(list.items) ? list.items.filter(isJsonObject) : []
  const metadata = isJsonObject(list.metadata) ? list.metadata : {}
  const found = memberOf(text, text.indexOf('{'), 'items')
  const spans = found === null || text[found.from] !== '[' ? [] : [...elementsOf(text, found.from)]
  const objects = items.flatMap((item, i) => {
    const span = spans[i]
    if (span === undefined) return []
    const objectText = withKind(item, text.slice(span.from, span.to), { apiVersion, kind: resource.kind })
    const created = isJsonObject(item.metadata) ? item.metadata.creationTimestamp : null
    const createdAt = typeof created === 'string' ? created : null
    return [{ ...servedObject(item), value: storedValueOf(objectText), createdAt }]
  })
  const next = typeof metadata.continue === 'string' && metadata.continue !== '' ? metadata.continue : null
  return { objects, next, isExact: metadata.resourceVersion === String(revision) }
}

/** Returns the cluster's latest revision. A list with a limit of one object is enough to read it. */
export async function readHeadRevision(resource: ApiResource, context: ReadContext): Promise<bigint> {
  const path = pathOf(resource)
  return revisionOf(parseJson(await readPage(path, { limit: '1' }, context), `the list of ${path}`))
}
