import { authorWaitMs, type Change, type ChangeSelector, compileAuthorFilter, filterWaitMs } from '../../contract'
import { dayMs } from '../../core/time/lengths'
import { authorsOf } from '../../query/audit/auditItem'
import { authorFilterOf } from '../../query/audit/authorFilter'
import type { ChangeRow, ClusterRef, StoreReader } from '../../store'

/** If the audit log has been silent for this long, a change does not wait for its author. */
const abandonedAfterMs = 7 * dayMs

export type AuthorVerdict =
  | { readonly kind: 'waiting' | 'excluded' }
  | {
      readonly kind: 'counted'
      readonly by: Change['by']
      /** Set if the rule selects by author, and the audit log names none or several. */
      readonly isUncertain: boolean
    }

const waiting: AuthorVerdict = { kind: 'waiting' }

/** Returns one verdict for each change. */
export type AuthorJudge = (changes: readonly ChangeRow[], nowMs: number) => Promise<AuthorVerdict[]>

/** Finds the authors of a rule's changes, and applies the rule's filter by author. */
export function authorJudge(
  reader: StoreReader,
  cluster: ClusterRef,
  { authors: names, people }: Pick<ChangeSelector, 'authors' | 'people'> = {},
): AuthorJudge {
  const selects = people === true || (names ?? []).length > 0
  return async (changes, nowMs) => {
    const lastMs = await reader.lastAuditMs(cluster)
    const row = selects ? await reader.cluster(cluster.name) : null
    const filter = row && (await authorFilterOf({ reader, nowMs }, row, { names, people }))
    const keeps = filter === null ? () => true : compileAuthorFilter(filter).keeps
    const byOf = await authorsOf({ reader }, cluster, lastMs === null ? [] : changes)
    const expectsEvents = lastMs !== null && nowMs - lastMs < abandonedAfterMs
    return changes.map((change): AuthorVerdict => {
      const by = byOf(change)
      const isConfiguration = change.significance === 'spec' || change.significance === 'metadata'
      const isYoungerThan = (ms: number) => expectsEvents && nowMs - change.atMs < ms
      if (by === undefined && isConfiguration && isYoungerThan(selects ? filterWaitMs : authorWaitMs)) return waiting
      if (by === undefined && selects && isYoungerThan(authorWaitMs)) return waiting
      if (!keeps({ ...change, by })) {
        // A late event can still show that someone else made the change.
        const mayBeRevised = isConfiguration && by?.certainty !== 'exact' && isYoungerThan(authorWaitMs)
        return mayBeRevised ? waiting : { kind: 'excluded' }
      }
      const isKnown = by === undefined ? lastMs === null && change.manager !== null : by.certainty !== 'oneOf'
      return { kind: 'counted', by, isUncertain: selects && !isKnown }
    })
  }
}
