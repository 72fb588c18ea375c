import { nameInKey } from '../../../applications/nameInKey'
import type { Profile } from '../../../applications/profile'
import {
  authorWaitMs,
  type Change,
  compileAuthorFilter,
  filterWaitMs,
  interactiveMatcher,
  isInFirstRead,
  isInPeriods,
  type Quote,
} from '../../../contract'
import { isByOtherAccount, isEditOrRoutine } from '../../../contract/history/routine'
import { groupBy } from '../../../core/groupBy'
import { maxBigInt, minBigInt } from '../../../core/int64'
import type { ChangeFilter, ChangePosition, ChangeRow, ClusterRow, CommitMark } from '../../../store'
import { profilesOf } from '../../applications/profilesOf'
import { authorExpectation } from '../../audit/auditedTimes'
import { authorsOf } from '../../audit/auditItem'
import { firstReadsOf } from '../../common/firstReads'
import type { Scope } from '../../common/scope'
import { changeFilter, type FilterParams } from '../changeFilter'
import { findChanges } from '../findChanges'
import { type FeedCursor, hasReached, maxWaiting } from './feedCursor'
import { checkUndecided, withUndecided } from './undecided'

/** Rules, their previews and `changes --follow` get their changes here, with the filter of History (ADR 0076). */

export interface FeedScope extends Pick<Scope, 'reader' | 'nowMs' | 'signal'> {
  readonly head: CommitMark
  /** Read it after `head`, so that it has the epoch of every change. */
  readonly cluster: ClusterRow
}

export interface Subscription {
  readonly params: FilterParams
  /** Conditions that History has no parameter for. */
  readonly filter?: ChangeFilter
  /** A further test, which can read the values of a change. */
  readonly accepts?: (change: ChangeRow) => boolean | Promise<boolean>
  /** Adds details to a change that is returned. It runs after the wait for the author. */
  readonly explain?: (change: ChangeRow) => Promise<Readonly<Record<string, string | Quote>>>
  /** When the wait for an author starts. After a pause, the audit log is as late as the commit. Null never waits. */
  readonly waitsFrom: 'commit' | 'change' | null
  /** Selects the changes that are `withdrawn` and decided again if their author arrives after they were returned. */
  readonly needsAuthor?: (change: FedChange) => boolean
}

export interface FedChange extends ChangeRow {
  readonly by: Change['by']
  /** Set if the filter selects by author, and the change has no single known one. */
  readonly isUncertain: boolean
  /** Set if a connected audit log should name the author. The field manager then does not stand in for it. */
  readonly expectsAuthor: boolean
  readonly hasWaited: boolean
  readonly explanation?: Readonly<Record<string, string | Quote>> | undefined
  /** Set if `name` can come from the value. An alert is then identified by this name. */
  readonly nameInKey?: string | undefined
}

export interface FeedPage {
  readonly changes: FedChange[]
  /** The changes whose late author has arrived. Those that match are in `changes`, even if they were returned before. */
  readonly withdrawn: readonly ChangePosition[]
  /** If it has a `page`, more changes can be read at once. */
  readonly cursor: FeedCursor
}

const pageLimit = 1_000

const idOf = ({ epoch, revision, ordinal }: ChangePosition | FeedCursor['waiting'][number]) =>
  `${epoch} ${revision} ${ordinal}`
const stored = ({ epoch, revision, ordinal }: ChangePosition) => ({ epoch, revision: String(revision), ordinal })
const parsed = ({ epoch, revision, ordinal }: ReturnType<typeof stored>) => ({
  epoch,
  revision: BigInt(revision),
  ordinal,
})

/** Returns the matching changes that were committed after the cursor, and those whose wait for an author has ended. */
export async function readFeed(scope: FeedScope, subscription: Subscription, cursor: FeedCursor): Promise<FeedPage> {
  const { reader, cluster, nowMs } = scope
  const authorOfWaiting = await authorsOf(scope, cluster, cursor.waiting.map(parsed))
  const due = cursor.waiting.filter(
    (one, at) =>
      at >= maxWaiting - pageLimit || Math.abs(nowMs - one.sinceMs) >= one.forMs || authorOfWaiting(parsed(one)),
  )
  const { attributed, undecided } = await checkUndecided(scope, cursor.undecided)
  const again = [...due.map(parsed), ...attributed]
  if (again.length === 0 && hasReached(cursor, scope.head))
    return { changes: [], withdrawn: [], cursor: { ...cursor, undecided } }

  const { by: authorFilter, ...filter } = {
    ...(await changeFilter(scope, cluster, subscription.params)),
    // The cursor decides what is new, so a time only says where to begin.
    orUnobserved: false,
    ...subscription.filter,
  }
  // These two conditions can become true when the author arrives, so they are applied last.
  const { user, text, ...byAnyone } = filter
  const isDeferred = subscription.waitsFrom !== null && (user ?? text) !== undefined
  const { routine } = filter
  const keepsRoutine = typeof routine === 'object' ? compileAuthorFilter(routine).keeps : null
  const mayWait = keepsRoutine !== null && subscription.waitsFrom !== null
  const candidates: ChangeFilter = { ...(isDeferred ? byAnyone : filter), ...(mayWait && { routine: 'all' }) }
  const { rows: committed, ...position } = await readCommitted(scope, candidates, cursor)
  const rows: ChangeRow[] = []
  // A waiting change is tested again, because its rule can have been edited.
  for (const row of [...(await matchingAmong(scope, candidates, again)), ...committed])
    if (await (subscription.accepts?.(row) ?? true)) rows.push(row)
  const byOf = await authorsOf(scope, cluster, rows)
  const matching = new Set((isDeferred ? await matchingAmong(scope, filter, rows) : rows).map(idOf))
  const keeps = authorFilter === undefined ? () => true : compileAuthorFilter(authorFilter).keeps
  const isAudited = rows.length === 0 ? () => false : await authorExpectation(reader, cluster)

  const waitedSince = new Map(due.map((one) => [idOf(one), one.sinceMs]))
  const waiting = cursor.waiting.filter((one) => !waitedSince.has(idOf(one)))
  const changes: FedChange[] = []
  let profiles: readonly Profile[] | undefined
  const unsettled: (ChangeRow & { sinceMs: number })[] = []
  for (const row of rows) {
    const change = { ...row, by: byOf(row), expectsAuthor: isAudited(row), hasWaited: waitedSince.has(idOf(row)) }
    const needsPerson = keepsRoutine !== null && row.significance === 'status' && !isByOtherAccount(row)
    const isMatch =
      matching.has(idOf(row)) && keeps(change) && (!needsPerson || (change.by !== undefined && keepsRoutine(change)))
    const sinceMs =
      waitedSince.get(idOf(row)) ?? (subscription.waitsFrom === 'commit' ? nowMs : Math.min(nowMs, row.atMs))
    const hasRoom = waiting.length < (change.hasWaited ? maxWaiting - pageLimit : maxWaiting)
    const awaitsAuthor = change.expectsAuthor && subscription.waitsFrom !== null
    const forMs = hasRoom && awaitsAuthor ? waitMsOf(change, isMatch, authorFilter !== undefined) : 0
    if (Math.abs(nowMs - sinceMs) < forMs) waiting.push({ ...stored(row), sinceMs, forMs })
    else if (isMatch) {
      const explained = subscription.explain && { explanation: await subscription.explain(row) }
      const name = nameInKey(() => (profiles ??= profilesOf(cluster)), row)
      const named = name !== null && { nameInKey: name }
      const fed = { ...change, isUncertain: isUncertain(change, authorFilter), ...explained, ...named }
      changes.push(fed)
      if (awaitsAuthor && fed.by === undefined && subscription.needsAuthor?.(fed)) unsettled.push({ ...row, sinceMs })
    } else if (awaitsAuthor && staysUndecided(change)) unsettled.push({ ...row, sinceMs })
  }
  waiting.sort((a, b) => b.sinceMs + b.forMs - a.sinceMs - a.forMs)
  return {
    changes,
    withdrawn: attributed,
    cursor: { ...position, waiting, undecided: withUndecided(undecided, unsettled, nowMs) },
  }
}

const isInteractive = interactiveMatcher({})

/** Other status updates are too many to hold for long. */
const mayBeByPerson = (change: ChangeRow) =>
  isEditOrRoutine(change) || change.op === 'delete' || isInteractive(change.manager)

/** Audit policies usually leave these out, so they would only displace the others. */
const unaudited = new Set<string | null>(['events', 'leases'])

const staysUndecided = (change: Omit<FedChange, 'isUncertain'>) =>
  change.by === undefined &&
  !unaudited.has(change.resource) &&
  (mayBeByPerson(change) || change.marks?.includes('deletion-requested'))

function waitMsOf(change: Omit<FedChange, 'isUncertain'>, isMatch: boolean, selectsAuthors: boolean): number {
  const { by } = change
  const isConfiguration = isEditOrRoutine(change)
  // A late event can still show that someone else made the change.
  if (by !== undefined) return !isMatch && isConfiguration && by.certainty !== 'exact' ? authorWaitMs : 0
  if (selectsAuthors || !isMatch) return mayBeByPerson(change) ? filterWaitMs : authorWaitMs
  return isConfiguration ? authorWaitMs : 0
}

function isUncertain({ by, manager, atMs }: Omit<FedChange, 'isUncertain'>, filter: ChangeFilter['by']): boolean {
  if (filter === undefined) return false
  return by === undefined ? manager === null || isInPeriods(filter.audited, atMs) : by.certainty === 'oneOf'
}

async function readCommitted(
  scope: FeedScope,
  filter: ChangeFilter,
  cursor: FeedCursor,
): Promise<Omit<FeedCursor, 'waiting'> & { rows: ChangeRow[] }> {
  const { after, page } = cursor
  const through = page?.through ?? notBefore(after, scope.head)
  if (hasReached(cursor, through)) return { rows: [], after }
  const range =
    typeof after === 'number'
      ? { fromMs: after, committed: { after: null, through } }
      : { committed: { after, through } }
  const part = { order: 'asc', limit: pageLimit, after: page ? parsed(page) : null } as const
  const found = await findChanges(scope, scope.cluster, { ...filter, ...range }, part, Infinity)
  const firstReads = firstReadsOf(scope.cluster)
  const rows = found.rows.filter((row) => !isInFirstRead(firstReads, row))
  const last = found.rows[pageLimit - 1]
  return last === undefined ? { rows, after: through } : { rows, after, page: { through, ...stored(last) } }
}

/** A database that lost commits in a failover records the same revisions again. They must not be delivered twice. */
function notBefore(after: FeedCursor['after'], head: CommitMark): CommitMark {
  const isAhead =
    typeof after !== 'number' && after.epoch === head.epoch && BigInt(after.revision) > BigInt(head.revision)
  return isAhead ? { ...head, revision: after.revision } : head
}

/** Reads those of the given changes that match the filter. */
async function matchingAmong(
  scope: FeedScope,
  filter: ChangeFilter,
  changes: readonly ChangePosition[],
): Promise<ChangeRow[]> {
  const wanted = new Set(changes.map(idOf))
  const found: ChangeRow[][] = []
  for (const [epoch, positions] of groupBy(changes, (change) => change.epoch)) {
    const revisions = positions.map(({ revision }) => revision)
    const range = {
      fromRevision: revisions.reduce((a, b) => minBigInt(a, b)),
      toRevision: revisions.reduce((a, b) => maxBigInt(a, b)),
    }
    const all = { order: 'asc', limit: Number.MAX_SAFE_INTEGER, after: null } as const
    const { rows } = await findChanges(scope, scope.cluster, { ...filter, ...range, epoch, revisions }, all, Infinity)
    found.push(rows.filter((row) => wanted.has(idOf(row))))
  }
  return found.flat()
}
