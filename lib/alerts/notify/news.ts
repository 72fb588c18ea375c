import { severityRank } from '../../format/severity'
import { incidentRule } from '../builtin/memberRules'
import { defaultGroupIntervalMs, type GroupDocument, type GroupMember, type GroupRules } from './groupDocument'
import type { CurrentCause } from './incidents/corrections'

/** Decides what is news to a channel. News does not wait for the group interval. */

type Alert = GroupMember['alert']
export type Causes = ReadonlyMap<string, CurrentCause> | undefined

/** These causes do not pass by themselves, or put data at risk. Each is news once per incident, so none can flap. */
const severeKinds: ReadonlySet<string> = new Set([
  'restart-loop',
  'failed-start',
  'disk-full',
  'storage-failure',
  'quota-exceeded',
  'quorum-lost',
  'corruption',
  'data-loss',
])

export const incidentOf = ({ alert }: GroupMember) => alert.labels.incident ?? ''

export const isCriticalIncident = ({ alert }: GroupMember) =>
  alert.firing && alert.rule === incidentRule && alert.severity === 'critical'

/** The built-in rule tells incidents apart by its groups. Other rules about incidents may have only one group. */
const subjectOf = ({ rule, labels }: Alert) => `${rule}\n${rule === incidentRule ? '' : (labels.incident ?? '')}`

/** Returns the value of `GroupDocument.lastRanks` for a message. */
export function ranksOf(included: readonly GroupMember[]): Record<string, number> {
  const ranks = included.map(({ alert }) => [subjectOf(alert), severityRank[alert.severity]] as const)
  return Object.fromEntries(ranks.sort(([, a], [, b]) => a - b))
}

/** The highest severity that the last message had for an alert's rule, or -1. */
export const lastRankOf = (alert: Alert, { lastRanks, members }: GroupDocument): number =>
  (lastRanks ?? ranksOf(members.filter(({ told }) => told)))[subjectOf(alert)] ?? -1

/** Returns the value of `GroupDocument.recentRanks` after a message with the `included` alerts. */
export function recentRanksAfter({ recentRanks = {} }: GroupDocument, included: readonly GroupMember[], nowMs: number) {
  const kept = Object.entries(recentRanks).filter(([, { sentMs }]) => Math.abs(nowMs - sentMs) < defaultGroupIntervalMs)
  const added = Object.entries(ranksOf(included)).map(([subject, rank]) => [subject, { rank, sentMs: nowMs }] as const)
  return Object.fromEntries([...kept, ...added])
}

/** Rules that take turns are each missing from the last message, but the channel still knows them. */
function knownRankOf(alert: Alert, group: GroupDocument): number {
  const recent = group.recentRanks?.[subjectOf(alert)]
  return recent && alert.startsMs - recent.sentMs < defaultGroupIntervalMs ? recent.rank : lastRankOf(alert, group)
}

/** Whether the member's incident now has a severe cause that no message of the group has stated. */
export function hasWorseCause(one: GroupMember, group: GroupDocument, causes: Causes): boolean {
  const kind = causes?.get(one.alert.id)?.kind ?? ''
  return severeKinds.has(kind) && one.stated?.kind !== kind && !group.statedKinds?.[incidentOf(one)]?.includes(kind)
}

/** Returns the value of `GroupDocument.statedKinds` after a message with the `included` alerts. */
export function statedKindsAfter(group: GroupDocument, included: readonly GroupMember[], causes: Causes) {
  const kinds = new Map(group.members.map((one) => [incidentOf(one), group.statedKinds?.[incidentOf(one)] ?? []]))
  for (const one of included) {
    const kind = causes?.get(one.alert.id)?.kind
    if (kind !== undefined) kinds.set(incidentOf(one), [...new Set(kinds.get(incidentOf(one))).add(kind)])
  }
  return Object.fromEntries([...kinds].filter(([, some]) => some.length > 0))
}

export function hasNews(unsent: readonly GroupMember[], group: GroupDocument, rules: GroupRules, causes: Causes) {
  if (isEscalation(unsent, group)) return true
  const keepsInterval = rules.groupIntervalMs > defaultGroupIntervalMs
  const isOfIncident = group.members.some(({ alert }) => alert.rule === incidentRule)
  return unsent.some((one) => {
    const { alert, told, wasCovered } = one
    // An alert that has joined an incident would not have waited for any interval in a group of its own.
    const hasJoined = isOfIncident && alert.rule !== incidentRule
    if (told || wasCovered || (keepsInterval && !hasJoined)) return false
    return severityRank[alert.severity] > knownRankOf(alert, group) || hasWorseCause(one, group, causes)
  })
}

/**
 * Tests whether a new alert is more severe than every alert that the channel still considers firing. If the channel
 * considers none firing, the last message's severity is used instead, so that a flapping alert is not an escalation.
 */
function isEscalation(unsent: readonly GroupMember[], { members, lastSeverity = 'info' }: GroupDocument): boolean {
  const rankOf = ({ alert }: GroupMember) => severityRank[alert.severity]
  // An incident becomes critical again only after it had recovered, and the channel may not know of that yet.
  if (unsent.some(isCriticalIncident)) return true
  const notifiedRanks = members.filter((one) => one.told && !one.endTold).map(rankOf)
  const newRanks = unsent.filter((one) => one.alert.firing).map(rankOf)
  const knownRank = notifiedRanks.length > 0 ? Math.max(...notifiedRanks) : severityRank[lastSeverity]
  return Math.max(...newRanks, -1) > knownRank
}
