import { hasMark } from '../../contract/history/kinds'
import { isApplicationResource } from '../../core/cluster/resourceLabel'
import type { TimeSpan } from '../../core/time/timeSpan'
import type { ChangeRow } from '../../store'

export type RecordedChange = Pick<
  ChangeRow,
  | 'revision'
  | 'op'
  | 'resource'
  | 'namespace'
  | 'name'
  | 'manager'
  | 'significance'
  | 'summary'
  | 'marks'
  | 'fingerprint'
  | 'isSealed'
  | 'atMs'
  | 'atSource'
  | 'origin'
  | 'writtenBetween'
>

/** A change to a Kubernetes object, with the intervals in which it could have been written. */
export interface AuditedVersion<Change extends RecordedChange = RecordedChange> {
  readonly change: Change
  /** True if the change set the object's deletionTimestamp. */
  readonly startsDeletion: boolean
  /** The write happened within this interval, however late it was recorded. */
  readonly possible: TimeSpan
  /** The write happened within this interval if it was recorded promptly and the clocks agree. */
  readonly recorded: TimeSpan
}

/** The limit for clock skew between etcdscope and the API server, and for a constant recording lag. */
export const toleranceMs = 40_000
/** After a pause in recording, the collector is assumed to catch up within this time. */
export const backlogMs = 5_000
export const maxPauseMs = 3_600_000
const promptMs = { before: 500, after: 100 }
/** The margin for a change whose time was inferred from the object's timestamps, which are in whole seconds. */
const inferredMs = 1_000

/**
 * `changes` must be consecutive, in ascending order, and include all resources. A period without changes is treated as
 * a pause in recording: the changes that follow it may have been written during that period.
 */
export function versionsOf<Change extends RecordedChange>(changes: readonly Change[]): AuditedVersion<Change>[] {
  const versions: AuditedVersion<Change>[] = []
  const terminating = new Set<string>()
  let [earlier, later] = [-1, 0]
  for (const [index, change] of changes.entries()) {
    const { atMs, revision } = change
    while ((changes[earlier + 1]?.atMs ?? atMs) <= atMs - backlogMs) earlier++
    while ((changes[later]?.atMs ?? Number.POSITIVE_INFINITY) <= atMs) later++
    // Authors are stored per revision, so skip changes that share one. That happens only when objects are re-listed.
    const isShared = changes[index - 1]?.revision === revision || changes[index + 1]?.revision === revision
    if (change.name === null || isApplicationResource(change.resource) || isShared) continue

    // Only the first change with this mark starts a deletion. A redacted object's later changes repeat it.
    const object = objectOf(change)
    const isRequested = hasMark(change, 'deletion-requested')
    const startsDeletion = change.op === 'update' && isRequested && !terminating.has(object)
    if (isRequested) terminating.add(object)
    else if (change.op !== 'update') terminating.delete(object)

    const isObserved = change.atSource === 'observed'
    // A change that arrived late has the end of its interval as its time, and a backfilled one the start.
    const between = change.origin === 'watch' ? change.writtenBetween : undefined
    const fromMs = Math.min(atMs, between?.fromMs ?? atMs)
    const earliestMs = Math.max(Math.min(fromMs, changes[earlier]?.atMs ?? atMs), atMs - maxPauseMs)
    const latestMs = isObserved ? atMs : Math.min(changes[later]?.atMs ?? Number.POSITIVE_INFINITY, atMs + maxPauseMs)
    versions.push({
      change,
      startsDeletion,
      possible: { fromMs: earliestMs - toleranceMs, toMs: latestMs + toleranceMs },
      recorded: isObserved
        ? { fromMs: atMs - promptMs.before, toMs: atMs + promptMs.after }
        : { fromMs: fromMs - inferredMs, toMs: Math.min(latestMs, between?.toMs ?? latestMs) + inferredMs },
    })
  }
  return versions
}

type Named = Pick<ChangeRow, 'resource' | 'namespace' | 'name'>
export const collectionOf = ({ resource, namespace }: Omit<Named, 'name'>): string => `${resource} ${namespace ?? ''}`
export const objectOf = (named: Named): string => `${collectionOf(named)} ${named.name ?? ''}`
