import type { ChangeSelector } from '../../contract'
import { changeFilter } from '../../history/changes/changeFilter'
import type { FeedScope, Subscription } from '../../history/changes/feed/readFeed'
import { withNamespaceObjects } from '../../history/changes/findChanges'
import { firstReadsOf } from '../../history/common/firstReads'
import { mapInBatches } from '../../history/common/mapInBatches'
import type { ChangeKind } from '../../store'
import type { CountedField } from '../../store/interfaces/rows'
import { shownManager } from './changeLabels'
import type { Labels } from './measured'

/** A backtest of a rate needs no single change, so the database counts them (ADR 0180). */

export interface CountedChanges extends Subscription {
  readonly windowMs: number
  /** A quick test that every matching change passes. It only saves reads. */
  readonly mayMatch: (change: ChangeKind) => boolean
  /** Set if the database can count the changes by these labels. */
  readonly countedBy?: readonly CountedField[] | undefined
  /** Set if `accepts` has found that each change widens access. */
  readonly onlyGrants?: true
}

export interface ReplayedCount {
  /** The changes lie in the step that ends at this time. */
  readonly atMs: number
  readonly labels: Labels
  readonly changes: number
}

const countedFields: readonly string[] = ['resource', 'namespace', 'manager'] satisfies CountedField[]
const isCounted = (label: string): label is CountedField => countedFields.includes(label)

/** Returns the labels of a selector that the database can count. The other conditions need each change's text or author. */
export function countableLabels(where: ChangeSelector, by: readonly string[]): CountedField[] | undefined {
  const needsChange = where.people || (where.authors ?? where.notManagers ?? where.text ?? where.search ?? where.path)
  return needsChange || !by.every(isCounted) ? undefined : [...by]
}

/** Returns the counts of the changes in (fromMs, toMs], newest first. Both times are multiples of the step. */
export async function replayCounts(
  scope: FeedScope,
  { params, filter: more, countedBy: by = [] }: CountedChanges,
  { fromMs, toMs, stepMs }: { readonly fromMs: number; readonly toMs: number; readonly stepMs: number },
): Promise<ReplayedCount[]> {
  const { reader, cluster } = scope
  const filter = {
    ...(await changeFilter(scope, cluster, params)),
    orUnobserved: false,
    ...more,
    fromMs: fromMs + 1,
    toMs,
  }
  // What the first read found is no change for a rule.
  const parts = firstReadsOf(cluster).flatMap(({ epoch, through }) =>
    withNamespaceObjects({ ...filter, epoch, fromRevision: through + 1n }),
  )
  const counts = await mapInBatches(parts, (part) =>
    reader.countChanges(cluster, part, { stepMs, includesEnd: true, by }),
  )
  const replayed = counts.flat().map(({ atMs, changes, ...count }) => {
    const labels: Record<string, string> = {}
    for (const label of by) {
      const value = label === 'manager' ? shownManager(count) : count[label]
      if (value) labels[label] = value
    }
    return { atMs, labels, changes }
  })
  return replayed.sort((a, b) => b.atMs - a.atMs)
}
