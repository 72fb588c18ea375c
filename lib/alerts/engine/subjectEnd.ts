import type { AlertRuleInput } from '../../contract'
import { listedName } from '../../core/cluster/memberName'
import type { Scope } from '../../history/common/scope'
import { mayHaveUnseenAlarm } from '../../history/members/unseenAlarm'
import { criticalFaultsOf, faultsOfTitle, subjectsOf } from '../../incidents/faultEnds'
import { incidentOf } from '../../incidents/findIncidents'
import { endOf, endOfAll, type Present, type Subject } from '../../members/endOf'
import { presentOf } from '../../members/presentOf'
import type { ClusterRow } from '../../store'
import type { EndVerdict } from '../rules/endReasons'
import type { EndingAlert } from './lostKeys'

/** Finds the members, quorum and alarms that an alert is about, and lets their states decide its end. */

type VerdictOf = (subjects: readonly Subject[]) => Promise<EndVerdict | undefined>

/** Returns undefined if the members' states leave the decision to the rule's other data. */
export async function subjectEndOf(
  scope: Scope,
  row: ClusterRow,
  rule: AlertRuleInput,
  alert: EndingAlert,
): Promise<EndVerdict | undefined> {
  const present = presentOf(row, scope.nowMs)
  const verdictOf: VerdictOf = async (given) => {
    const subjects = await withLastNames(scope, row, alert, given, present)
    const end = endOfAll(subjects, present)
    if (end !== 'removed') return end === 'lasts' ? 'undecided' : end === 'works' ? null : undefined
    const began = row.epochs.findLast(({ startedMs }) => startedMs <= alert.activeMs)?.etcdClusterId
    if (began && began !== row.epochs.at(-1)?.etcdClusterId) return 'source-changed'
    const removed = subjects.flatMap((one) =>
      one.kind === 'member' && endOf(one, present) === 'removed' ? one.name : [],
    )
    return { removedMembers: [...new Set(removed)] }
  }
  const { incident, member: name, member_id: id = alert.memberId, type = '' } = alert.labels
  if (incident !== undefined) return incidentEnd(scope, row, incident, alert, present, verdictOf)
  const member: Subject[] = name === undefined ? [] : [{ kind: 'member', id, name }]
  switch (rule.name) {
    case 'etcdInsufficientMembers':
      return verdictOf([{ kind: 'quorum' }])
    case 'etcdAlarm':
      return verdictOf([{ kind: 'alarm', type }])
    case 'etcdQuorumAtRisk':
      // The removal of any member can leave too few for the rule, even of one that was never seen to fail.
      return (await verdictOf([{ kind: 'spare voter' }])) === null
        ? null
        : verdictOf(await votersOf(scope, row, alert, present))
    case 'etcdMembersDown':
      return verdictOf(await votersOf(scope, row, alert, present, ['down', 'no-leader']))
    case 'etcdNoLeader':
    case 'etcdMemberLagging':
      return verdictOf(member)
    case 'etcdHashDivergence':
      // A member that works can still have other data.
      return (await verdictOf(member)) ?? undefined
    default: {
      // A rule can use the label `member` for something else, but only the series of etcd's members have their ID.
      // A member that works leaves the decision to the rule's data.
      const verdict = id === undefined ? undefined : ((await verdictOf(member)) ?? undefined)
      // A state can know about a member that is down, as it does that its alarm was disarmed.
      return verdict === 'undecided' && alert.labels.member_id === undefined ? undefined : verdict
    }
  }
}

async function incidentEnd(
  scope: Scope,
  row: ClusterRow,
  id: string,
  { severity }: EndingAlert,
  present: Present | null,
  verdictOf: VerdictOf,
): Promise<EndVerdict> {
  const found = await scope.reader.incident(row, id)
  if (found === null) return null
  if (await mayHaveUnseenAlarm(scope, row, found.record)) return row.snapshot ? 'undecided' : 'no-source'
  const incident = incidentOf(found.record)
  // The critical alert ends with the critical part. The warning stays for the rest.
  const faults = severity === 'critical' ? criticalFaultsOf(incident) : (incident.faults ?? [])
  const verdict = await verdictOf(faults.flatMap(subjectsOf))
  // If nothing is left for a warning, the page itself must say that the member of its title was removed.
  const isLast = severity === 'critical' && verdict === null && incident.to !== null
  const removal = isLast ? await verdictOf(faultsOfTitle(incident).flatMap(subjectsOf)) : null
  if (removal && typeof removal === 'object') return removal
  const unseen = (incident.faults ?? []).filter(({ isEndUnseen }) => isEndUnseen)
  if (present === null && unseen.some((fault) => subjectsOf(fault).length > 0)) return 'no-source'
  // A finding that another incident has taken over can last. One that was withdrawn leaves nothing.
  const isTakenOver = found.record.mergedInto !== null && unseen.some((fault) => subjectsOf(fault).length === 0)
  return verdict ?? (isTakenOver ? 'end-unseen' : null)
}

/**
 * A member that has left the list is known by the last name in its states. That has an address if a namesake was listed
 * with it, so the namesake is not taken for its successor.
 */
async function withLastNames(
  { reader, nowMs }: Scope,
  row: ClusterRow,
  alert: EndingAlert,
  subjects: readonly Subject[],
  present: Present | null,
): Promise<readonly Subject[]> {
  const isAmbiguous = (one: Subject): one is Extract<Subject, { kind: 'member' }> =>
    one.kind === 'member' &&
    one.id !== undefined &&
    listedName(one.name, one.id) === one.name &&
    present?.members.every(({ id }) => id !== one.id) === true
  if (!subjects.some(isAmbiguous)) return subjects
  const states = await reader.memberStates(row, alert.activeMs, nowMs)
  return subjects.map((one) =>
    isAmbiguous(one) ? { ...one, name: states.findLast(({ memberId }) => memberId === one.id)?.name || one.name } : one,
  )
}

/** Returns the voters at any time of the alert, or only those that were in one of these states. */
async function votersOf(
  { reader, nowMs }: Scope,
  row: ClusterRow,
  alert: EndingAlert,
  present: Present | null,
  states?: readonly string[],
) {
  const isLearner = (id: string) => present?.members.some((one) => one.id === id && one.isLearner)
  return (await reader.memberStates(row, alert.activeMs, nowMs))
    .filter(({ state, memberId }) => (states?.includes(state) ?? state !== 'learner') && !isLearner(memberId))
    .map(({ memberId, name }): Subject => ({ kind: 'member', id: memberId, name: name || memberId }))
}
