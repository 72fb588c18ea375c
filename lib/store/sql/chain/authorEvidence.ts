import { groupBy } from '../../../core/groupBy'
import { type AuditRequest, dryRun, type StoredRequest } from '../../interfaces/audit'
import type { ClusterRef } from '../../interfaces/identity'
import { createPageReader } from '../audit/pages'
import { flag, int } from '../engine/columns'
import type { Statements } from '../engine/statements'
import { isCorruption } from '../isCorruption'
import type { AuthoredChange } from './authoredChanges'

/** Finds what the hashed audit pages say about a change. */

/** A change is usually recorded within this time of its request. */
const promptMs = 2_000

const verbsOf = { create: ['create', 'update', 'patch'], update: ['update', 'patch'], delete: ['delete'] }

export const isPrompt = ({ atMs, tookMs }: AuditRequest, change: AuthoredChange, withinMs = promptMs): boolean =>
  change.atMs >= atMs - withinMs && change.atMs <= atMs + tookMs + withinMs

/** A `generateName` request and the deletion of a collection have no name. */
export const mayConcern = (request: AuditRequest, { resource, namespace, name }: AuthoredChange): boolean =>
  !['get', 'list', 'watch'].includes(request.verb) &&
  (request.code < 400 || request.code >= 500) &&
  request.resource === resource &&
  request.namespace === (namespace ?? '') &&
  (request.name === '' || request.name === name)

/** Stricter than the attributor: it matches any request that passes this, unless another one competes. */
const explains = (request: AuditRequest, change: AuthoredChange) =>
  mayConcern(request, change) &&
  isPrompt(request, change) &&
  request.stage === 'complete' &&
  request.subresource === '' &&
  request.detail !== dryRun &&
  request.code === (change.op === 'create' ? 201 : 200) &&
  verbsOf[change.op].includes(request.verb) &&
  (change.op === 'delete' || request.manager === change.manager)

/** A request whose response has an earlier revision changed nothing, and the event of the real one can be lost. */
const namesNoOtherRevision = ({ claim }: AuditRequest, { revision }: AuthoredChange) =>
  claim === `=${revision}` || !/\d/.test(claim)

export type AuthorEvidence = ReturnType<typeof createAuthorEvidence>

export function createAuthorEvidence(statements: Statements, cluster: ClusterRef) {
  const readPage = createPageReader(statements)
  const times = statements
    .select({ id: int, firstMs: int, lastMs: int })
    .from(`audit_page WHERE id ${statements.dialect.inIntegers} AND cluster_id + 0 = ?`)
  const longestPageMs =
    statements
      .select(int.orNull('max(last_ms - first_ms)'))
      .from('audit_page WHERE cluster_id = ? AND packed IS NOT NULL')
      .get(cluster.id) ?? null
  const covering = statements.select({ id: int, isClosed: flag('joined') }).from(`audit_page
    WHERE cluster_id = ? AND last_ms >= ? AND last_ms <= ? AND first_ms <= ? AND packed IS NOT NULL`)
  const indexes = new WeakMap<object, Map<string, StoredRequest[]>>()

  /** The check of the audit log's own chain reports a page that cannot be decoded. */
  function pageOf(id: number): readonly AuditRequest[] {
    try {
      return readPage(id)
    } catch (error) {
      if (isCorruption(error)) return []
      throw error
    }
  }

  function requestsNamed(page: number, name: string): StoredRequest[] {
    const requests = pageOf(page)
    const stored = () => requests.map((request, place) => ({ page, place, request }))
    const index = indexes.get(requests) ?? groupBy(stored(), ({ request }) => request.name)
    indexes.set(requests, index)
    return index.get(name) ?? []
  }

  return {
    pageOf,
    hasExpiredPages:
      statements.select(int('1')).from('audit_page WHERE cluster_id = ? AND packed IS NULL LIMIT 1').get(cluster.id) ===
      1,
    /** Leaves out the pages that the cluster does not have. */
    pageTimes: (ids: readonly number[]) =>
      new Map(times.all(JSON.stringify([...new Set(ids)]), cluster.id).map((page) => [page.id, page])),
    /** For each change, the only request that explains it. Null while the attributor is not done with those pages. */
    soleRequests(changes: readonly AuthoredChange[]): (StoredRequest | null)[] {
      if (longestPageMs === null) return changes.map(() => null)
      const pages = statements.each(changes, ({ atMs }) => [
        covering,
        cluster.id,
        atMs - promptMs,
        atMs + promptMs + longestPageMs,
        atMs + promptMs,
      ])
      return changes.map((change, at) => {
        const near = pages[at] ?? []
        if (!change.name || near.some(({ isClosed }) => !isClosed)) return null
        const named = near.flatMap(({ id }) => requestsNamed(id, change.name ?? ''))
        const [only, other] = named.filter(({ request }) => explains(request, change))
        return only !== undefined && other === undefined && namesNoOtherRevision(only.request, change) ? only : null
      })
    },
  }
}
