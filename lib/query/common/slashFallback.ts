import { AppError } from '../../core/errors'
import { parsePrintedKey } from '../../core/text/printedKey'
import { clusterOf, type Scope } from '../../history/common/scope'
import { isRecorded, withStoredKey } from '../../history/common/storedKey'
import type { ClusterRow } from '../../store/store'

export interface KeyQuery {
  readonly cluster: string
  readonly key?: string | undefined
  readonly prefix?: string | undefined
}

/** Adds or removes the leading slash. Returns null for an empty string or a single slash. */
function toggleLeadingSlash(text: string | undefined): string | null {
  if (text === undefined || text === '' || text === '/') return null
  return text.startsWith('/') ? text.slice(1) : `/${text}`
}

/**
 * Runs a query for a key or prefix. If that key or prefix was never recorded, retries with the leading slash added or
 * removed. If the retry has a result, returns it with the corrected spelling in `meant`. The printed form is accepted too.
 */
export async function withSlashFallback<I extends KeyQuery, A extends object>(
  scope: Scope,
  typed: I,
  query: (scope: Scope, input: I) => Promise<A>,
): Promise<A & { meant?: string }> {
  const isPrinted = parsePrintedKey(typed.key ?? typed.prefix ?? '') !== null
  const input = isPrinted ? await withStoredKey(scope, await clusterOf(scope, typed.cluster), typed) : typed
  const first = await catchKeyNotFound(() => query(scope, input))
  if (!(first instanceof AppError) && !isEmpty(first)) return first
  const field = input.key === undefined ? 'prefix' : 'key'
  const other = toggleLeadingSlash(input[field])
  const second = other === null ? null : await query(scope, { ...input, [field]: other }).catch(noResult)
  if (other !== null && second !== null && !isEmpty(second)) {
    const cluster = await clusterOf(scope, input.cluster)
    if (!(await isRecorded(scope, cluster, input[field] ?? '', field))) return { ...second, meant: other }
  }
  if (first instanceof AppError) throw first
  return first
}

/** Returns the prefix with or without a leading slash, whichever this cluster uses. Used for multi-cluster lists. */
export async function resolvePrefix(scope: Scope, cluster: ClusterRow, prefix: string | undefined) {
  const other = toggleLeadingSlash(prefix)
  if (prefix === undefined || other === null || (await isRecorded(scope, cluster, prefix, 'prefix'))) return prefix
  return (await isRecorded(scope, cluster, other, 'prefix')) ? other : prefix
}

/** Returns a NOT_FOUND error about the key instead of throwing it. All other errors are thrown. */
async function catchKeyNotFound<A>(query: () => Promise<A>): Promise<A | AppError> {
  try {
    return await query()
  } catch (error) {
    if (error instanceof AppError && error.code === 'NOT_FOUND' && error.subject === 'key') return error
    throw error
  }
}

/** The other spelling is a guess, so its refusal, as for a key outside the scope, says nothing about the request. */
function noResult(error: unknown): null {
  if (error instanceof AppError && (error.code === 'NOT_FOUND' || error.code === 'NOT_COVERED')) return null
  throw error
}

function isEmpty(response: object): boolean {
  // A search that has found keys under its prefix has the right prefix, even if none of them matches.
  if ('searched' in response && response.searched !== 0) return false
  return 'items' in response && Array.isArray(response.items) && response.items.length === 0
}
