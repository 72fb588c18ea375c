import type { IncidentFault } from '../../../contract'
import { faultIdsOf, lastingFaults } from '../../../format/incidentFaults'
import { isAboutQuorum } from '../../../incidents/faultEnds'
import { incidentRule } from '../../builtin/memberRules'
import type { GroupDocument, GroupMember, GroupRules } from '../groupDocument'
import type { Causes } from './corrections'
import { explainsFailure } from './explains'

/** Compares the faults of an incident with those that its channel last heard of. */

/** By this time after a repair, the incident has its new cause and severity, so one message can report all of it. */
const endSettleMs = 50_000
const startSettleMs = 20_000
const updateGapMs = 20_000
/** After this many updates, further ones wait for the group interval. That limits a member that keeps failing. */
const promptUpdates = 6

const faultsAmong = (members: readonly GroupMember[], causes: Causes) =>
  members.flatMap(({ alert }) => (alert.rule === incidentRule && causes?.get(alert.id)?.faults) || [])

/**
 * The resolution reports the end of the last fault. The page about a lost quorum advises a recovery that can lose data,
 * so the return of the quorum does not wait for a symptom that outlasts all faults.
 */
function newsworthy(faults: readonly IncidentFault[], members: readonly GroupMember[], causes: Causes) {
  if (lastingFaults(faults).length > 0) return faults
  const goesOn = members.some(({ alert }) => alert.rule === incidentRule && causes?.get(alert.id)?.hasEnded === false)
  return goesOn ? faults.filter(({ kind }) => kind === 'quorum') : []
}

/** Returns when a channel must hear that a fault has ended or begun while another one lasts, or null. */
export function faultNewsTime(
  group: GroupDocument,
  unmuted: readonly GroupMember[],
  rules: GroupRules,
  causes: Causes,
): number | null {
  const { toldFaults, lastMs } = group
  const faults = faultsAmong(unmuted, causes)
  if (toldFaults === undefined || faults.length < 2) return null
  const times = newsworthy(faults, unmuted, causes).flatMap(({ id, kind, from, to }) => {
    if (toldFaults.ids.includes(id)) return to === null || !rules.sendResolved ? [] : Date.parse(to) + endSettleMs
    // The finding of a detector is sent as a correction, if it becomes the first cause.
    return to === null && kind !== 'other' ? Date.parse(from) + startSettleMs : []
  })
  if (times.length === 0) return null
  const isLimited = toldFaults.updates >= promptUpdates
  const allowedMs = isLimited ? Math.max(lastMs ?? 0, toldFaults.atMs) + rules.groupIntervalMs : 0
  return Math.max(Math.min(...times), allowedMs, updateAllowedTime(group, unmuted, causes))
}

/** An update waits after another one, and after a partial repair, because the incident still describes the old state. */
export function updateAllowedTime(
  { toldFaults, lastMs }: GroupDocument,
  unmuted: readonly GroupMember[],
  causes: Causes,
): number {
  const faults = faultsAmong(unmuted, causes)
  if (faults.every(({ to }) => to !== null)) return 0
  return Math.max(
    toldFaults && toldFaults.atMs > (lastMs ?? 0) ? toldFaults.atMs + updateGapMs : 0,
    ...faults.flatMap(({ id, to }) => (to && toldFaults?.ids.includes(id) ? Date.parse(to) + endSettleMs : [])),
  )
}

/**
 * Returns the failures of members for which the channel is owed a page, although it knows their incident. What began well
 * before the last page was in that page's count of members, even if a lost quorum hid whose fault it was.
 */
export function newFailures({ toldFaults }: GroupDocument, open: readonly GroupMember[], causes: Causes) {
  const paged = toldFaults?.paged ?? toldFaults
  if (paged === undefined) return []
  const failures = failuresAmong(faultsAmong(open, causes))
  return [...new Map(failures.map((fault) => [fault.id, fault])).values()].filter(
    ({ id, from }) => !paged.ids.includes(id) && Date.parse(from) > paged.atMs - startSettleMs,
  )
}

export function newFailureTime(group: GroupDocument, open: readonly GroupMember[], causes: Causes): number | null {
  const times = newFailures(group, open, causes).map(({ from }) => Date.parse(from) + startSettleMs)
  return times.length === 0 ? null : Math.min(...times)
}

/** Adds the new failures to those that have paged. One that has ended stays so, because its return must not page. */
export function laterFailuresOf(
  { alert, told }: GroupMember,
  added: readonly IncidentFault[],
  causes: Causes,
  nowMs: number,
) {
  const faults = causes?.get(alert.id)?.faults
  const hasEnded = (name: string) =>
    faults !== undefined && !lastingFaults(faults).some(({ members }) => members.includes(name))
  return [
    ...(told?.laterFailures ?? []).map(({ name, endsMs }) => ({
      name,
      endsMs: endsMs ?? (hasEnded(name) ? nowMs : null),
    })),
    ...added.flatMap(({ members }) => members).map((name) => ({ name, endsMs: null })),
  ]
}

/** Without a quorum no member has a leader, so that is no failure of its own. */
function failuresAmong(faults: readonly IncidentFault[]): IncidentFault[] {
  const lasting = lastingFaults(faults)
  const hasQuorum = !lasting.some(isAboutQuorum)
  return lasting.filter(({ kind }) => kind === 'down' || (kind === 'no-leader' && hasQuorum))
}

/** The faults that a page names as failures of members. A cause such as a restart loop stands for those of its member. */
function pagedIdsOf(included: readonly GroupMember[], causes: Causes): string[] {
  const faults = faultsAmong(included, causes)
  const named = included
    .flatMap(({ alert }) => causes?.get(alert.id) ?? [])
    .filter(({ kind }) => kind !== 'quorum-lost' && explainsFailure(kind))
  return [...failuresAmong(faults).map(({ id }) => id), ...named.flatMap(faultIdsOf)]
}

/** Notes what a message about these members says, and returns the faults whose start or end it reports. */
export function tellFaults(
  { toldFaults }: GroupDocument,
  included: readonly GroupMember[],
  causes: Causes,
  { nowMs, isPage }: { readonly nowMs: number; readonly isPage: boolean },
) {
  const faults = faultsAmong(included, causes)
  const announcesIncident = isPage && included.some(({ alert }) => alert.rule === incidentRule)
  if (faults.length === 0 && !announcesIncident) return { toldFaults, faultNews: undefined }
  const lasting = lastingFaults(faults).map(({ id }) => id)
  const ended = faults.flatMap(({ id, to }) => (to !== null && toldFaults?.ids.includes(id) ? id : []))
  const begun = lasting.filter((id) => toldFaults !== undefined && !toldFaults.ids.includes(id))
  const downIds = faults.flatMap(({ id, kind, to }) => (to === null && kind === 'down' ? id : []))
  const hasNews =
    faults.length > 1 && newsworthy(faults, included, causes).some(({ id }) => [...ended, ...begun].includes(id))
  // A page is critical for a loss of the quorum that is over already. The update about its end takes that severity back.
  const isCriticalPage = included.some(({ told, alert }) => !told && alert.firing && alert.severity === 'critical')
  const hasRest = isCriticalPage && failuresAmong(faults).length > 0
  const passed = faults.filter(({ kind, to }) => hasRest && kind === 'quorum' && to !== null)
  const before = toldFaults?.paged ?? toldFaults
  const paged = isPage
    ? { ids: [...new Set([...(toldFaults?.paged?.ids ?? []), ...pagedIdsOf(included, causes)])], atMs: nowMs }
    : before && { ids: before.ids, atMs: before.atMs }
  const ids = [...lasting, ...passed.map(({ id }) => id)]
  return {
    toldFaults: { ids, downIds, paged, atMs: nowMs, updates: (toldFaults?.updates ?? 0) + Number(hasNews) },
    faultNews: hasNews ? { ended, begun } : undefined,
  }
}
