import { clusterWideMemberId } from '../../../contract'
import type { SampleInput } from '../../../store'
import type { ClusterAlarms, NamedAlarm } from '../alarms'
import { agreementOf, type ComparisonResults } from '../consistency/agreement'
import type { KnownMember } from '../polling/knownMembers'
import type { AlarmState } from './alarmTracker'
import { gauge } from './scrape'

/** Converts alarms and data consistency to samples, so that rules can query them for any past time. */

const alarmTypes = ['NOSPACE', 'CORRUPT'] as const

/** An unknown value produces no sample, never a 0. */
export function clusterSamples(
  members: readonly KnownMember[],
  compared: ComparisonResults,
  { alarms, alarmsKnown }: ClusterAlarms,
  raisedBefore: readonly NamedAlarm[],
): SampleInput[] {
  const emitted = new Set<string>()
  const alarm = (labels: Record<string, string>, memberId: string, type: string) => {
    emitted.add(`${memberId} ${type}`)
    const raised = alarms.some((one) => one.memberId === memberId && one.type === type)
    return raised || alarmsKnown ? [gauge('etcdscope_alarm', raised, { ...labels, member_id: memberId, type })] : []
  }
  const samples = alarm({}, clusterWideMemberId, 'CORRUPT')
  for (const { id, name, status } of members) {
    if (name === '') continue
    samples.push(...alarmTypes.flatMap((type) => alarm({ member: name }, id, type)))
    const agrees = status === null ? null : agreementOf(id, members, compared).agrees
    if (agrees !== null) samples.push(gauge('etcdscope_hash_agrees', agrees, { member: name, member_id: id }))
    if (agrees === false && compared.hashes.get(id)?.agrees !== false)
      samples.push(gauge('etcdscope_only_revision_differs', 1, { member: name, member_id: id }))
  }
  // Without a majority, the difference belongs to the cluster and not to a member.
  if (members.some(({ id }) => agreementOf(id, members, compared).isDisputed))
    samples.push(gauge('etcdscope_hash_agrees', false, {}))
  for (const { memberId, type, name } of raisedBefore) {
    if (!emitted.has(`${memberId} ${type}`))
      samples.push(...alarm(name === null ? {} : { member: name }, memberId, type))
  }
  return samples
}

/** Converts the alarms that the members' metrics have shown. Any other is unknown, and has no sample. */
export function scrapedAlarmSamples(
  members: readonly Pick<KnownMember, 'id' | 'name'>[],
  states: readonly AlarmState[],
): SampleInput[] {
  return states.flatMap(({ alarm: { memberId, type }, state }) => {
    if (state === 'inherited') return []
    const name = members.find(({ id }) => id === memberId)?.name
    return gauge('etcdscope_alarm', state === 'raised', { ...(name && { member: name }), member_id: memberId, type })
  })
}
