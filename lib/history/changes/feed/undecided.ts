import { hourMs, minuteMs } from '../../../core/time/lengths'
import type { ChangePosition, ClusterRef } from '../../../store'
import { authorsOf } from '../../audit/auditItem'
import type { Scope } from '../../common/scope'
import { type FeedCursor, maxUndecided } from './feedCursor'

/**
 * Keeps the changes that a late author can make a match, or move to another count. They delay nothing, but can be
 * many, so their authors are looked up less often than those of the waiting changes.
 */

type Undecided = FeedCursor['undecided']
type Entry = NonNullable<Undecided>['changes'][number]

const keepForMs = hourMs
const checkEveryMs = 15_000

const positionOf = ([epoch, revision, ordinal]: Entry) => ({ epoch, revision: BigInt(revision), ordinal })
const isKept = ([, , , sinceMinute]: Entry, nowMs: number) => Math.abs(nowMs - sinceMinute * minuteMs) < keepForMs
const needsCheck = ({ checkedMs }: NonNullable<Undecided>, nowMs: number) => Math.abs(nowMs - checkedMs) >= checkEveryMs

/** Whether the feed must be read even without a new commit, because an author may have arrived. */
export const awaitsAuthors = ({ waiting, undecided }: FeedCursor, nowMs: number): boolean =>
  waiting.length > 0 || (undecided !== undefined && needsCheck(undecided, nowMs))

/** Takes out the changes whose author has arrived, and forgets those whose time is up. */
export async function checkUndecided(
  scope: Pick<Scope, 'reader' | 'nowMs'> & { readonly cluster: ClusterRef },
  undecided: Undecided,
): Promise<{ attributed: ChangePosition[]; undecided: Undecided }> {
  const { cluster, nowMs } = scope
  if (undecided === undefined || !needsCheck(undecided, nowMs)) return { attributed: [], undecided }
  const positions = undecided.changes.map(positionOf)
  const authorOf = await authorsOf(scope, cluster, positions)
  const changes = undecided.changes.filter((entry) => isKept(entry, nowMs) && !authorOf(positionOf(entry)))
  return {
    attributed: positions.filter(authorOf),
    undecided: changes.length === 0 ? undefined : { checkedMs: nowMs, changes },
  }
}

/** Adds changes. Beyond the limit, the oldest are forgotten. */
export function withUndecided(
  undecided: Undecided,
  added: readonly (ChangePosition & { readonly sinceMs: number })[],
  nowMs: number,
): Undecided {
  const entries = added
    .map(({ epoch, revision, ordinal, sinceMs }): Entry => {
      return [epoch, String(revision), ordinal, Math.floor(sinceMs / minuteMs)]
    })
    .filter((entry) => isKept(entry, nowMs))
  if (entries.length === 0) return undecided
  const changes = [...(undecided?.changes ?? []), ...entries].slice(-maxUndecided)
  return { checkedMs: undecided?.checkedMs ?? nowMs, changes }
}
