import { createHash } from 'node:crypto'
import { maxAuditSilenceMs } from '../../interfaces/audit'
import type { ClusterRef } from '../../interfaces/identity'
import { blob, flag, int, int64, type RowOf } from '../engine/columns'
import type { Statements } from '../engine/statements'
import { type Bitset, createBitset } from '../retention/bitset'
import { auditGenesisHash, hashOfPage } from './pages'

/**
 * Replaces consecutive pages whose requests have expired with the last of them. That page keeps its number and hash, so
 * the chain continues. Its `content` becomes a seal over the merged span.
 */

const pagesPerStep = 2_000
const matchesPerStep = 10_000

const linkColumns = { seq: int, firstMs: int, lastMs: int, content: blob, hash: blob, isEmpty: flag('packed IS NULL') }
type Link = RowOf<typeof linkColumns>
type Previous = { readonly seq: number; readonly hash: Uint8Array }

const sealOf = (previous: Previous, { seq, firstMs, lastMs, hash }: Link) =>
  createHash('sha256')
    .update(previous.hash)
    .update(JSON.stringify(['merged', previous.seq, seq, firstMs, lastMs]))
    .update(hash)
    .digest()

/** Whether a page, merged or not, continues the chain after the previous one. */
export function continuesChain(previous: Previous, page: Link): boolean {
  return page.seq === previous.seq + 1
    ? hashOfPage(previous.hash, page).equals(page.hash)
    : page.isEmpty && sealOf(previous, page).equals(page.content)
}

/**
 * Yields a write, or null, for each batch that it has read. It stops at a page that fails verification, because that is
 * evidence.
 */
export function* mergeEmptyPages(statements: Statements, cluster: ClusterRef): Generator<(() => void) | null> {
  const oldest = statements.select(linkColumns.isEmpty).from('audit_page WHERE cluster_id = ? ORDER BY last_ms LIMIT 1')
  if (!oldest.get(cluster.id)) return
  // An author expires by the time of its page, so that page stays.
  const withAuthors = yield* pagesWithAuthors(statements, cluster)
  const select = statements
    .select({ id: int, ...linkColumns })
    .from(`audit_page WHERE cluster_id = ? AND seq > ? ORDER BY seq LIMIT ${pagesPerStep}`)
  // Coverage is computed from these buckets, so merging within one does not change it.
  const bucketOf = ({ lastMs }: Link) => Math.floor(lastMs / maxAuditSilenceMs)
  let previous: Previous = { seq: 0, hash: auditGenesisHash }
  for (let pages = select.all(cluster.id, 0); pages.length > 0; pages = select.all(cluster.id, previous.seq)) {
    const spans: Span[] = []
    for (const page of pages) {
      if (!continuesChain(previous, page)) return
      const open = spans.at(-1)
      if (page.isEmpty && !withAuthors.has(page.id)) {
        if (open?.page.seq === previous.seq && bucketOf(open.page) === bucketOf(page)) extend(open, page)
        else spans.push({ previous, page, isMerged: false })
      }
      previous = page
    }
    const merged = spans.filter(({ isMerged }) => isMerged)
    yield merged.length === 0 ? null : () => store(statements, cluster, merged)
    // Pages expire in order, so the rest still has its requests.
    if (!pages.some(({ isEmpty }) => isEmpty)) return
  }
}

function* pagesWithAuthors(statements: Statements, cluster: ClusterRef): Generator<null, Bitset> {
  const pages = createBitset(Number.MAX_SAFE_INTEGER)
  const select = statements
    .select({ revision: int64, pageId: int })
    .from(`audit_match WHERE epoch_id = ? AND revision > ? ORDER BY revision LIMIT ${matchesPerStep}`)
  for (const epochId of statements.select(int('id')).from('epoch WHERE cluster_id = ?').all(cluster.id)) {
    for (let rows = select.all(epochId, -1); rows.length > 0; rows = select.all(epochId, rows.at(-1)?.revision)) {
      for (const { pageId } of rows) pages.set(pageId)
      yield null
    }
  }
  return pages
}

interface Span {
  readonly previous: Previous
  page: Link
  isMerged: boolean
}

function extend(span: Span, page: Link): void {
  const { firstMs, lastMs } = span.page
  span.page = { ...page, firstMs: Math.min(firstMs, page.firstMs), lastMs: Math.max(lastMs, page.lastMs) }
  span.isMerged = true
}

function store(statements: Statements, cluster: ClusterRef, spans: readonly Span[]): void {
  const remove = statements.returning(int('id'), 'DELETE FROM audit_page WHERE cluster_id = ? AND seq > ? AND seq < ?')
  const seal = statements.returning(
    int('id'),
    'UPDATE audit_page SET first_ms = ?, last_ms = ?, content = ? WHERE cluster_id = ? AND seq = ?',
  )
  statements.each(spans, ({ previous, page }) => [remove, cluster.id, previous.seq, page.seq])
  statements.each(spans, ({ previous, page }) => [
    seal,
    page.firstMs,
    page.lastMs,
    sealOf(previous, page),
    cluster.id,
    page.seq,
  ])
}
