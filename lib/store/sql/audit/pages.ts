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

/** The text that the user filter searches. It has no newline, unlike the `clientText` strings in the same table. */
export function authorText({ user, actingAs, agent, from }: AuditRequest): string {
  return [actingAs, user, agent, ...from].filter((part) => part !== '').join('\t')
}

/** Selects the IDs of `authorText` strings that contain the parameter. A slash or a space matches either, or a colon. */
export const matchingAuthorIdsSql = `SELECT id FROM audit_word WHERE instr(text, '\n') = 0
  AND instr(replace(lower(text || '\n' || replace(text, ':', ' ')), '/', ' '), replace(lower(?), '/', ' ')) > 0`
