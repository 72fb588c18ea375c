import { isJsonObject } from '../core/json/jsonObject'
import type { ApiClient } from './apiClient'
import { type ApiResource, pathOf } from './apiEvent'
import type { ApiLimits } from './limits'
import { parseJson, revisionOf, type ServedObject, servedObject, storedValueOf, withKind } from './parseObject'
import { elementsOf, memberOf } from './rawJson'

export interface ListedObject extends ServedObject {
  /** JSON without the resourceVersion. */
  readonly value: Buffer
}

export interface ListPage {
  readonly objects: readonly ListedObject[]
  readonly isLast: boolean
  /** False if the server ignored the requested revision, as an aggregated API or a stale cache can. */
  readonly isExact: boolean
}

/**
 * Lists a resource's objects at one revision, in pages in key order. Rejects with NOT_COVERED if the revision is
 * compacted, even between pages.
 */
export async function* listResource(
  client: ApiClient,
  resource: ApiResource,
  revision: bigint,
  limits: ApiLimits,
  signal: AbortSignal,
): AsyncGenerator<ListPage> {
  const path = pathOf(resource)
  const pinned = { resourceVersion: String(revision), resourceVersionMatch: 'Exact' }
  const apiVersion = resource.group === '' ? resource.version : `${resource.group}/${resource.version}`
  for (let next: string | null = ''; next !== null; ) {
    // After the first page, only the continue token specifies the revision.
    const position: Readonly<Record<string, string>> = next === '' ? pinned : { continue: next }
    const text = await client.text(path, { limit: String(limits.pageObjects), ...position }, signal)
    const list = parseJson(text, `the list of ${path}`)
    const items = Array.isArray(list.items) ? list.items.filter(isJsonObject) : []
    const metadata = isJsonObject(list.metadata) ? list.metadata : {}
    next = typeof metadata.continue === 'string' && metadata.continue !== '' ? metadata.continue : null
    const found = memberOf(text, text.indexOf('{'), 'items')
    const spans = found === null || text[found.from] !== '[' ? [] : [...elementsOf(text, found.from)]
    const objects = items.flatMap((item, i) => {
      const span = spans[i]
      if (span === undefined) return []
      const objectText = withKind(item, text.slice(span.from, span.to), { apiVersion, kind: resource.kind })
      return [{ ...servedObject(item), value: storedValueOf(objectText) }]
    })
    yield { objects, isLast: next === null, isExact: metadata.resourceVersion === pinned.resourceVersion }
  }
}

/** Returns the cluster's latest revision. A list with a limit of one object is enough to read it. */
export async function readHeadRevision(client: ApiClient, resource: ApiResource, signal: AbortSignal): Promise<bigint> {
  return revisionOf(await client.json(pathOf(resource), { limit: '1' }, signal))
}
