import { classificationCounts } from '@/app/_charts/leaderChangeLabels'
import { formatSpan, formatTimestamp } from '@/app/_client/format'
import type { SteadyCluster } from '@/app/_client/queries'
import type { StatusTone } from '@/app/_ui/StatusMark'
import { type Cluster, clusterWideMemberId, type LeaderChange, type Member } from '@/lib/contract/plain'
import { asShown, memberName } from '@/lib/core/cluster/memberName'
import { clusterHealth, clusterProblems, formatHealth, memberCountMissingFrom } from '@/lib/format/clusterHealth'

/** The headline of the members screen. `sentence` states the most severe problem, and `notes` has the rest. */
export interface MembersSummary {
  readonly tone: StatusTone
  readonly sentence: string
  /** The current leader, or null if there is none or it is unknown. */
  readonly leader: { readonly name: string; readonly text: string } | null
  /** Additional sentences, without a final period. */
  readonly notes: readonly string[]
}

export interface MembersSummaryInput {
  readonly cluster: Cluster
  readonly members: readonly Member[]
  /** The leader changes in the page's time range. Undefined until they are loaded. */
  readonly changes: readonly LeaderChange[] | undefined
  /** The formatted length of that range, such as "6 h". */
  readonly rangeLabel: string
  /** False if that range has ended. The headline then says that it describes the present. */
  readonly following: boolean
  /** When the present leader was elected. Null if that was not observed, and undefined until it is loaded. */
  readonly since: string | null | undefined
  readonly nowMs: number
}

const isResponding = (member: Member) => member.latencyMs !== null && member.revision !== null

export function prepareMembersSummary(input: MembersSummaryInput): MembersSummary {
  const { cluster, members, following, nowMs } = input
  const health = clusterHealth(cluster, nowMs)
  const isOfOtherTime = !following && cluster.state !== 'archived'
  const headline = { tone: health.tone, sentence: `${isOfOtherTime ? 'Now: ' : ''}${formatHealth(health)}` }
  if (cluster.state === 'archived' || members.length === 0) return { ...headline, leader: null, notes: [] }
  if (cluster.state === 'stopped') {
    const since = formatTimestamp(Date.parse(cluster.since), nowMs)
    return { ...headline, leader: null, notes: [`Member health has been unknown since ${since}`] }
  }
  const otherProblems = clusterProblems(cluster, nowMs).slice(1)
  const count = memberCountMissingFrom([health, ...otherProblems], cluster)
  const notes = [...(count === null ? [] : [count]), ...otherProblems.map(formatHealth), ...notesOf(input)]
  return { ...headline, leader: describeLeader(input), notes }
}

/** Returns one message per alarm type, most severe first. */
export function alarmMessages({ alarms }: SteadyCluster, members: readonly Member[]): readonly string[] {
  const sentence = (type: Cluster['alarms'][number]['type'], meaning: string) => {
    const raised = alarms.filter((alarm) => alarm.type === type).map(({ memberId }) => memberId)
    if (raised.length === 0) return []
    const by = raised.filter((id) => id !== clusterWideMemberId)
    const names = by.map((id) => asShown(members).find((member) => member.id === id)?.name || id).join(' and ')
    return [`${type === 'UNKNOWN' ? 'Unknown alarm' : `Alarm ${type}`}${names === '' ? '' : ` on ${names}`}${meaning}`]
  }
  return [
    ...sentence('CORRUPT', ': members have different data, and etcd rejects writes'),
    ...sentence('NOSPACE', ': etcd rejects writes'),
    ...sentence('UNKNOWN', ''),
  ]
}

/**
 * Returns when the current leader was elected, or null if that was not observed. Falls back to the recorded leader
 * changes for an election before the collector started. They must include the newest one.
 */
export function leaderSince(cluster: SteadyCluster, changes: readonly Omit<LeaderChange, 'causes'>[]): string | null {
  const { leader, raftTerm } = cluster
  if (leader === null || leader.since !== null) return leader?.since ?? null
  // A restore resets the term, so an earlier epoch can have another election with the same term and leader.
  const epoch = cluster.epochs.at(-1)
  const earliestMs = epoch === undefined || epoch.reason === null ? 0 : Date.parse(epoch.startedAt)
  // Metrics have no Raft term, so only the order of the changes identifies the election.
  const latest = changes.toSorted((a, b) => a.at.localeCompare(b.at)).slice(-1)
  const election = (raftTerm === null ? latest : changes.filter(({ term }) => term === raftTerm)).find(
    ({ toMemberId, at }) => toMemberId === leader.memberId && Date.parse(at) >= earliestMs,
  )
  return election === undefined || election.earliestAt ? null : election.at
}

function describeLeader({ cluster, since, nowMs }: MembersSummaryInput): MembersSummary['leader'] {
  if (cluster.leader === null) return null
  const term = cluster.raftTerm === null ? '' : `, term ${cluster.raftTerm}`
  const { name, memberId } = cluster.leader
  if (since === undefined) return { name: name || memberId, text: `now${term}` }
  if (since === null) return { name: name || memberId, text: `since an unobserved election${term}` }
  const sinceMs = Date.parse(since)
  const clock = formatTimestamp(sinceMs, nowMs)
  return { name: name || memberId, text: `since ${clock}, ${formatSpan(Math.max(0, nowMs - sinceMs))}${term}` }
}

function notesOf({ members, changes, rangeLabel, following }: MembersSummaryInput): readonly string[] {
  const period = following ? rangeLabel : `the selected ${rangeLabel}`
  const notes = changes === undefined ? [] : [formatLeaderChangeCounts(changes, period)]
  const learners = members.filter((member) => member.isLearner)
  if (learners.length > 0)
    notes.push(`Non-voting ${learners.length === 1 ? 'learner' : 'learners'}: ${namesOf(learners)}`)
  return notes
}

export function formatLeaderChangeCounts(changes: readonly LeaderChange[], rangeLabel: string): string {
  if (changes.length === 0) return `No leader change seen in ${rangeLabel}`
  const counts = new Intl.ListFormat('en-GB').format(classificationCounts(changes))
  return `${counts} ${changes.length === 1 ? 'change' : 'changes'} in ${rangeLabel}`
}

/** Describes an unhealthy member: its name, the error and when it last responded. */
export function describeMemberProblem(member: Member, nowMs: number): string {
  if (member.degraded) return `${memberName(member)} is degraded. ${member.degraded}`
  const what = member.error === null ? 'not healthy' : stripFinalPeriod(member.error)
  const last =
    isResponding(member) || member.seenAt === null
      ? ''
      : `, last responded ${formatTimestamp(Date.parse(member.seenAt), nowMs)}`
  return `${memberName(member)}: ${what}${last}`
}

const stripFinalPeriod = (sentence: string) => sentence.replace(/[.\s]+$/, '')
const namesOf = (members: readonly Member[]) => members.map(memberName).join(' and ')
