import type { AnswerOf, InputOf, SearchResponse } from '../../contract'
import { classified } from '../../contract/clusters/leaderTransition'
import { AppError } from '../../core/errors'
import { readRevision } from '../../core/parse/readTime'
import { foldCase } from '../../core/text/foldCase'
import { keyFieldsOf, textOfBytes } from '../../core/text/keyBytes'
import { parsePrintedKey } from '../../core/text/printedKey'
import { timeOf } from '../../core/time/instant'
import { authorsOf } from '../../history/audit/auditItem'
import { changeItem } from '../../history/common/changeItem'
import { clusterOf, type Scope } from '../../history/common/scope'
import { resolveTypedResource } from '../../kubernetes/decode/typedResource'
import type { ClusterRow, FoundKey } from '../../store/store'
import { readsRange } from '../caveats/reads'
import { kindNames } from '../common/kinds'
import { searchIncidents } from '../incidents/searchIncidents'
import { findOperations } from '../operations/findOperations'

export async function search(scope: Scope, input: InputOf<'search'>): Promise<AnswerOf<'search'>> {
  const cluster = await clusterOf(scope, input.cluster)
  await readsRange(scope, cluster, { significances: ['spec', 'metadata'] })
  const [objects, changes, incidents, storedIncidents, operations] = await Promise.all([
    objectsOf(scope, cluster, input),
    changesOf(scope, cluster, input),
    incidentsOf(scope, cluster, input),
    searchIncidents(scope, cluster, input.q),
    findOperations(scope, cluster, input.q),
  ])
  return { objects, changes, incidents, storedIncidents, operations }
}

type SearchParams = Pick<InputOf<'search'>, 'q' | 'limit'>

async function objectsOf(
  scope: Scope,
  cluster: ClusterRow,
  { q, limit }: SearchParams,
): Promise<SearchResponse['objects']> {
  const known = await scope.reader.resourcesOf(cluster)
  const typed = q.split(/[\s,]+/).filter((word) => word !== '')
  const words = typed.map(foldCase)
  const terms = words.map((text, at) => ({
    text,
    bytes: parsePrintedKey(typed[at] ?? ''),
    resources: resolveTypedResource(text, known).filter((one) => known.includes(one)),
  }))
  const found = await scope.reader.findKeys(cluster, terms, {})
  const kinds = await kindNames(scope, cluster)
  const rankOf = rankBy(words)
  return found
    .map((row) => ({ row, rank: rankOf(row) }))
    .sort((a, b) => a.rank - b.rank || a.row.key.length - b.row.key.length || Buffer.compare(a.row.key, b.row.key))
    .slice(0, limit)
    .map(({ row: { key, isLive, resource, namespace, name } }) => {
      const kind = kinds.get(resource ?? '')
      return { ...keyFieldsOf(key), resource, ...(kind === undefined ? {} : { kind }), namespace, name, isLive }
    })
}

/** Controllers write these resources about other objects. Users rarely search for them by name. */
const ephemeralResources = /^(events|leases|endpointslices|masterleases)\b/

/**
 * Lower is better. The named object ranks first, even if it was deleted. Among the others, existing keys rank first, then
 * non-ephemeral ones, then prefix and substring matches.
 */
function rankBy(words: readonly string[]): (found: FoundKey) => number {
  const last = words.at(-1) ?? ''
  return ({ key, name, resource, isLive }) => {
    const objectName = foldCase(name ?? textOfBytes(key)?.split('/').at(-1) ?? '')
    const lastSegment = last.split('/').at(-1) ?? last
    const match =
      objectName === lastSegment ? 0 : objectName.startsWith(lastSegment) ? 1 : objectName.includes(lastSegment) ? 2 : 3
    const isEphemeral = ephemeralResources.test(resource ?? '')
    return (match === 0 && !isEphemeral ? 0 : 1000) + (isLive ? 0 : 100) + (isEphemeral ? 10 : 0) + match
  }
}

async function changesOf(
  scope: Scope,
  cluster: ClusterRow,
  { q, limit }: SearchParams,
): Promise<SearchResponse['changes']> {
  const revision = readRevision(q)
  if (revision === null) return []
  const at = BigInt(revision)
  const rows = await scope.reader.changes(
    cluster,
    { fromRevision: at, toRevision: at },
    { order: 'desc', limit, after: null },
  )
  const byOf = await authorsOf(scope, cluster, rows)
  return rows.map((row) => changeItem(row, undefined, byOf(row)))
}

const maxIncidents = 5

async function incidentsOf(
  scope: Scope,
  cluster: ClusterRow,
  { q }: SearchParams,
): Promise<SearchResponse['incidents']> {
  const text = q.toLowerCase()
  const changes = await scope.reader.leaderChanges(cluster, 0, scope.nowMs).catch((error) => {
    // A caller who is limited to some namespaces has no access to members.
    if (error instanceof AppError && error.code === 'PERMISSION_DENIED') return []
    throw error
  })
  return changes
    .filter(
      ({ term, fromName, toName }) =>
        String(term) === text ||
        /\bleaders?\b/.test(text) ||
        [fromName, toName].some((name) => name?.toLowerCase() === text),
    )
    .sort((a, b) => b.atMs - a.atMs)
    .slice(0, maxIncidents)
    .map(({ term, atMs, earliestMs, fromName, toName, planned, ...change }) => ({
      term: String(term),
      at: timeOf(atMs),
      ...(earliestMs !== undefined && { earliestAt: timeOf(earliestMs) }),
      fromName,
      toName,
      planned,
      ...classified({ ...change, planned }),
    }))
}
