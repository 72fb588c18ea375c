import { formatUtc } from '../../format/units'
import { addCaveat } from '../../history/common/caveats'
import { writesRecordedFromMs } from '../../history/common/coverage'
import type { Scope } from '../../history/common/scope'
import type { ChangeFilter, ChangeRow, ClusterRow } from '../../store/store'
import { readsRange } from './reads'
import { readsAudit } from './readsAudit'

/** For the changes that match a user's filter. `oldestMs` is the end of a page that older changes follow. */
export async function readsChanges(scope: Scope, cluster: ClusterRow, filter: ChangeFilter, oldestMs?: number) {
  const { fromMs = oldestMs, toMs = scope.nowMs } = filter
  // Without any audit log, a name means a field manager.
  const needsAudit = filter.by?.audited.length && filter.by.names.some((name) => !name.startsWith('-'))
  await Promise.all([
    readsRange(scope, cluster, filter, { oldestMs }),
    (filter.user !== undefined || needsAudit) && readsAudit(scope, cluster, { fromMs: fromMs ?? 0, toMs }),
  ])
}

/**
 * Returns the time at which a list ends, newest first, if nothing before it concerns the list: a next page follows, or
 * the list is that of one key and reaches its creation.
 */
export function oldestMsOf(cluster: ClusterRow, filter: ChangeFilter, rows: readonly ChangeRow[], limit: number) {
  const oldest = rows.at(-1)
  if (oldest === undefined || rows.length > limit) return oldest?.atMs
  const isCreation = oldest.version === 1n || (oldest.op === 'create' && oldest.origin === 'watch')
  return filter.key !== undefined && isCreation ? Math.max(oldest.atMs, writesRecordedFromMs(cluster) ?? 0) : undefined
}

export function searchStoppedAt(scope: Scope, atMs: number, order: 'asc' | 'desc'): void {
  const time = `${formatUtc(atMs)} and ${order === 'desc' ? 'earlier' : 'later'}`
  addCaveat(
    scope,
    'limit',
    `Some changed lines from ${time} were not searched, such as those that are not indexed.`,
    null,
    atMs,
  )
}
