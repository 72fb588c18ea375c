import { type ChangeRecord, changeAnnotations, isChangeEvent, isEtcdGrant, maxRecentChanges } from '../../../contract'
import { plural } from '../../../format/units'
import { overflowSummary } from '../../rules/defaultSummary'
import type { GroupMember } from '../groupDocument'
import { countsChanges } from '../message/entries'
import { type NotifiedAlert, withSummary } from '../notification'
import type { Allowances } from './allowance'

/** Keeps track of the changes of one alert that are meant for one channel. */

/** Returns the labels that silences and channel filters match a change against. */
export function labelsOfChange({ labels }: Pick<NotifiedAlert, 'labels'>, change: ChangeRecord) {
  if (change.labels === undefined) return labels
  const { alertname = '', severity = '', cluster = '' } = labels
  return { ...labels, ...change.labels, alertname, severity, cluster }
}

export interface OfferedChanges {
  /** The alert's last changes. They can be ahead of the queue. */
  readonly recent: readonly ChangeRecord[]
  /** The next changes in the queue. */
  readonly queued: readonly ChangeRecord[]
  /** True if the queue has no more changes of this alert. */
  readonly isLast: boolean
}

/** Adds the changes that the member has not seen, in the order of their numbers, so that each is judged once. */
export function withChanges(
  member: GroupMember,
  { recent, queued, isLast }: OfferedChanges,
  isWanted: (change: ChangeRecord) => boolean,
): GroupMember {
  // An alert that was sent while its rule measured a rate has named one change.
  const told = member.told ? recent.filter(({ number }) => number === 1) : []
  const known = member.changes ?? { through: member.told ? 1 : 0, recent: told, total: told.length, unsent: 0 }
  const firstQueued = queued[0]?.number ?? Number.POSITIVE_INFINITY
  const fresh = [...recent.filter(({ number }) => number < firstQueued), ...queued].filter(
    ({ number }) => number > known.through,
  )
  const skipped = (fresh[0]?.number ?? 0) - known.through - 1
  if (fresh.length === 0 || (skipped > 0 && queued.length === 0 && !isLast)) return { ...member, changes: known }
  const wanted = fresh.filter(isWanted)
  // The skipped changes precede the channel or this release. Those of an overflow may be meant for other channels.
  // A channel that comes after all of them would not know which were silenced.
  const isCounted = wanted.length > 0 && !countsChanges(member.alert) && !(isLast && member.changes === undefined)
  const added = wanted.length + (isCounted ? skipped : 0)
  const unsent = known.unsent + added
  const changes = {
    through: fresh.at(-1)?.number ?? known.through,
    recent: keptOf([...known.recent, ...wanted], unsent),
    total: known.total + added,
    unsent,
  }
  return { ...member, changes }
}

/** Keeps the last changes, and as many of the unsent grants before them, so that edits cannot push a grant out. */
function keptOf(changes: readonly ChangeRecord[], unsent: number): ChangeRecord[] {
  const earlier = unsent > maxRecentChanges ? changes.slice(-unsent, -maxRecentChanges) : []
  const grants = earlier.filter(({ widensAccess }) => widensAccess)
  return [...grants.slice(0, maxRecentChanges), ...changes.slice(-maxRecentChanges)]
}

/** The alert about etcd's users and roles has no records, and stands for one change. */
export const unsentCountOf = ({ changes, alert, told }: GroupMember) =>
  changes?.unsent ?? (isEtcdGrant(alert) && !told ? 1 : 0)

/** Returns what is unsent of a member, by the allowance that it needs. Each is given by the time when it was found. */
export function unsentTimesOf(member: GroupMember): Allowances<number[]> {
  const { alert } = member
  const changes = unsentChangesOf(member)
  const foundMs = ({ number, atMs }: ChangeRecord) => Math.max(alert.startsMs, number > 1 ? atMs : 0)
  const grants = changes.filter(({ widensAccess }) => widensAccess).map(foundMs)
  const edits = changes.filter(({ widensAccess }) => !widensAccess).map(foundMs)
  if (changes.length === 0) (isEtcdGrant(alert) ? grants : edits).push(alert.startsMs)
  return { grants, edits }
}

/** The newest of the unsent changes, oldest first. */
export const unsentChangesOf = ({ changes }: GroupMember) =>
  changes?.unsent ? changes.recent.slice(-changes.unsent) : []

/** A silence can be saved after the changes that it covers have been found. */
export function withoutChanges(member: GroupMember, isDropped: (change: ChangeRecord) => boolean): GroupMember {
  const dropped = unsentChangesOf(member).filter(isDropped)
  if (member.changes === undefined || dropped.length === 0) return member
  const recent = member.changes.recent.filter((change) => !dropped.includes(change))
  const count = recent.length === 0 ? member.changes.unsent : dropped.length
  const { through, total, unsent } = member.changes
  return { ...member, changes: { through, recent, total: total - count, unsent: unsent - count } }
}

export const withChangesSent = (member: GroupMember): GroupMember =>
  member.changes === undefined ? member : { ...member, changes: { ...member.changes, unsent: 0 } }

/** The text of a change until `renderMessage` has read it from the history. */
const undescribed = ({ author }: ChangeRecord) => `a change by ${author || 'an unknown author'}, which History lists`

/** Returns the alert as its channel may see it. The stored alert can describe a change that was silenced or filtered. */
export function asSeen({ alert, changes }: GroupMember, count = changes?.total ?? 0): NotifiedAlert {
  const change = changes?.recent.at(-1)
  if (changes === undefined || change === undefined || alert.change === undefined) return alert
  if (alert.change.number === 1 && change.number === 1) return alert
  const isOverflow = countsChanges(alert)
  const isDescribed = isOverflow || change.id === alert.change.id
  const annotations = {
    ...(isDescribed && alert.annotations),
    ...changeAnnotations(changes.recent.slice(-maxRecentChanges), true),
  }
  const seen = { ...alert, annotations, change, changeId: change.id }
  if (isOverflow)
    return withSummary({ ...seen, changeCount: count }, [
      overflowSummary(alert.cluster, alert.rule, count, alert.labels.author),
    ])
  if (isDescribed) return seen
  const summary = `${alert.cluster}: ${alert.rule}: ${undescribed(change)}`
  return { ...seen, summary, wordings: undefined, needsDescription: true }
}

/**
 * Returns an alert that counts as one alert per recent change, because Alertmanager announces only new labels. All of
 * them are refreshed, since one that expires before Alertmanager's group interval has passed is never announced.
 */
export function asAlertPerChange(member: GroupMember, isMuted: boolean): NotifiedAlert[] {
  const { alert, changes } = member
  if (!changes?.recent.length || !isChangeEvent(alert) || countsChanges(alert) || 'revision' in alert.labels)
    return [asSeen(member)]
  const delayed = isMuted ? unsentChangesOf(member) : []
  return changes.recent.flatMap((change, at) => {
    if (delayed.includes(change)) return []
    const seen = asSeen({ ...member, changes: { ...changes, recent: changes.recent.slice(0, at + 1) } })
    return { ...seen, labels: { ...seen.labels, revision: change.id.replace(/^e\d+-/, '') } }
  })
}

/** Announces the unsent changes. A change is no less new because its rule's window has passed while it waited. */
export function asNew(member: GroupMember): NotifiedAlert {
  const count = unsentCountOf(member)
  const alert = { ...asSeen(member, count), firing: true, endsMs: null }
  const earlier = unsentChangesOf(member).slice(0, -1)
  if (count === 1 || alert.change === undefined || countsChanges(alert)) return alert
  const entryOf = (change: ChangeRecord, summary: string, labels = {}) => ({
    summary,
    labels,
    annotations: changeAnnotations([change], false),
    change,
    changeId: change.id,
  })
  const earlierChanges: NotifiedAlert['earlierChanges'] = earlier.map((change) =>
    entryOf(change, `${alert.cluster}: ${undescribed(change)}`),
  )
  const omitted = count - 1 - earlier.length
  if (omitted > 0) {
    const oldest = { ...(earlier[0] ?? alert.change), author: 'authors that History names', widensAccess: undefined }
    const summary = `${plural(omitted, 'earlier change')}, which only History lists`
    earlierChanges.push({ ...entryOf(oldest, summary, { omitted: String(omitted) }), changeCount: omitted })
  }
  return { ...alert, earlierChanges }
}
