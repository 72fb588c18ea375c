import { type ClusterSnapshot, clusterWideMemberId } from '../../contract'
import { hexOfId } from '../../core/int64'
import type { ScrapedPoint } from './memberTransport'
import type { KnownMember } from './polling/knownMembers'

export type MemberAlarm = ClusterSnapshot['alarms'][number]

/**
 * Parses alarms from the `errors` of a Status response. Alarm(GET) is avoided, because etcd appends it to the Raft log,
 * and etcdscope never writes to a watched cluster. Each entry is the text form of etcd's AlarmMember:
 * `memberID:9372538179322589801 alarm:NOSPACE `. An ID of 0 is omitted: `alarm:CORRUPT `.
 */
export function alarmsOf(statusErrors: readonly string[]): MemberAlarm[] {
  return uniqueAlarms(
    statusErrors.flatMap((statusError) => {
      const found = /^\s*(?:memberID:(\d{1,20})\s+)?alarm:([A-Z]+)/.exec(statusError)
      if (found === null) return []
      const memberId = found[1] === undefined ? clusterWideMemberId : hexOfId(BigInt(found[1]))
      return [{ memberId, type: typeOf(found[2]) }]
    }),
  )
}

/**
 * Parses alarms from the metric that etcd 3.6 added, for users who cannot call Status. The metric covers only alarms
 * raised since the member started, so older alarms may be missing.
 */
export function scrapedAlarms(series: readonly ScrapedPoint[]): MemberAlarm[] {
  return uniqueAlarms(alarmGauges(series).flatMap(({ alarm, value }) => (value > 0 ? alarm : [])))
}

export function alarmGauges(series: readonly ScrapedPoint[]): { alarm: MemberAlarm; value: number }[] {
  return series.flatMap(({ labels: { server_id: memberId = '', alarm_type: type }, value }) =>
    /^[0-9a-f]{1,16}$/.test(memberId) ? { alarm: { memberId, type: typeOf(type) }, value } : [],
  )
}

function typeOf(name: string | undefined): MemberAlarm['type'] {
  return name === 'NOSPACE' || name === 'CORRUPT' ? name : 'UNKNOWN'
}

export interface ClusterAlarms {
  readonly alarms: readonly MemberAlarm[]
  /** False if the list may be incomplete. Every member knows all alarms, so one Status response makes it true. */
  readonly alarmsKnown: boolean
}

/** Members answer one poll at slightly different times, so their indexes differ by a few entries. */
const maxUsualLag = 50n

export function clusterAlarms(
  members: readonly Pick<KnownMember, 'status'>[],
  scraped: readonly MemberAlarm[],
): ClusterAlarms {
  const reported = members.flatMap(({ status }) => (status?.errors == null ? [] : [status]))
  if (reported.length === 0) return { alarms: scraped, alarmsKnown: false }
  // A member that is cut off keeps reporting an alarm after the others have disarmed it. One that catches up replays it.
  const isBehind = ({ hasLeader, raftAppliedIndex }: (typeof reported)[number]) => {
    const currentIndex = (raftAppliedIndex ?? 0n) + (hasLeader === false ? 0n : maxUsualLag)
    return raftAppliedIndex != null && reported.some((other) => (other.raftAppliedIndex ?? 0n) > currentIndex)
  }
  const current = reported.filter((status) => !isBehind(status))
  return { alarms: alarmsOf(current.flatMap(({ errors }) => errors ?? [])), alarmsKnown: true }
}

export const alarmKey = ({ memberId, type }: MemberAlarm): string => `${memberId} ${type}`

export function uniqueAlarms(alarms: readonly MemberAlarm[]): MemberAlarm[] {
  const keyed = new Map(alarms.map((alarm) => [alarmKey(alarm), alarm]))
  return [...keyed].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, alarm]) => alarm)
}

export interface NamedAlarm extends MemberAlarm {
  /** The member's last known name, or null for a cluster-wide alarm. */
  readonly name: string | null
}

/**
 * Remembers every alarm raised since startup, so that its end can be reported. The alarm of a removed member blocks
 * writes until it is disarmed, so the names of removed members are remembered too.
 */
export class AlarmMemory {
  readonly #names = new Map<string, string>()
  readonly #raised = new Map<string, NamedAlarm>()

  get raised(): readonly NamedAlarm[] {
    return [...this.#raised.values()]
  }

  update(members: readonly Pick<KnownMember, 'id' | 'name'>[], alarms: readonly MemberAlarm[]): void {
    for (const { id, name } of members) if (name !== '') this.#names.set(id, name)
    for (const { memberId, type } of alarms) {
      const name = memberId === clusterWideMemberId ? null : (this.#names.get(memberId) ?? memberId)
      this.#raised.set(`${memberId} ${type}`, { memberId, type, name })
    }
  }

  forget(): void {
    this.#names.clear()
    this.#raised.clear()
  }
}
