import { createHash } from 'node:crypto'
import { unpackRequests } from '../../audit/requestPage'
import type { AuditRequest } from '../../interfaces/audit'
import { blob, int, text } from '../engine/columns'
import type { Statements } from '../engine/statements'

/** Returns an empty list if retention has removed the page's content. */
function readPage(statements: Statements, pageId: number): AuditRequest[] {
  const row = statements
    .select({ ids: blob.orNull, packed: blob.orNull, firstMs: int })
    .from('audit_page WHERE id = ?')
    .get(pageId)
  return row?.ids && row.packed ? unpackRequests(row.ids, row.packed, row.firstMs) : []
}

/** Decoded pages are cached, because attribution and lists of changes read the same few pages repeatedly. */
const cacheBytes = 48 * 1024 * 1024
const bytesPerRequest = 400

export type PageReader = (pageId: number) => readonly AuditRequest[]

export function createPageReader(statements: Statements): PageReader {
  const cache = statements.createCache<number, readonly AuditRequest[]>(cacheBytes)
  return (pageId) => {
    const known = cache.get(pageId)
    if (known !== undefined) return known
    const requests = readPage(statements, pageId)
    cache.set(pageId, requests, requests.length * bytesPerRequest)
    return requests
  }
}

/** A row of `audit_match`, without its revision. */
export const matchColumns = { page: int('page_id'), place: int, certainty: int, alternatives: text.orNull }

/** Returns the requests of a match's candidates. It is empty if the first one has expired. */
export function requestsOfMatch(
  pageOf: PageReader,
  match: { page: number; place: number; alternatives: string | null },
): AuditRequest[] {
  const request = pageOf(match.page)[match.place]
  if (request === undefined) return []
  // The cast is safe, because attributionWriter.ts wrote this JSON.
  const positions = JSON.parse(match.alternatives ?? '[]') as [page: number, place: number][]
  return [request, ...positions.flatMap(([page, place]) => pageOf(page)[place] ?? [])]
}

/** The first page has no previous page, so it is chained to this hash. */
export const auditGenesisHash: Uint8Array = new Uint8Array(32)

/** Each page's hash covers the hash of the previous page. */
export function hashOfPage(
  before: Uint8Array,
  page: { seq: number; firstMs: number; lastMs: number; content: Uint8Array },
): Buffer {
  const { seq, firstMs, lastMs, content } = page
  return createHash('sha256')
    .update(before)
    .update(JSON.stringify([seq, firstMs, lastMs]))
    .update(content)
    .digest()
}

/** Encodes a client and its kind of request as one string, which {@link clientOf} parses. */
export function clientText({ user, agent, verb, resource, subresource, namespace, name }: AuditRequest): string {
  const what = subresource === '' ? resource : `${resource}/${subresource}`
  const everywhere = (verb === 'list' || verb === 'watch') && namespace === '' && name === ''
  return [user, agent, verb, what, everywhere ? '*' : ''].join('\n')
}

export function clientOf(text: string) {
  const [user = '', agent = '', verb = '', resource = '', everywhere = ''] = text.split('\n')
  return { user, agent, verb, resource, everywhere: everywhere === '*' }
}
