import { type Member, member, noMetricsMessage, unscrapedMembersMessage } from '../../../contract'
import { timeOf } from '../../../core/time/instant'
import { knownBugs } from '../../../doctor/knownBugs'
import { responsesOf } from '../../../members/observations'
import type { Verdict } from '../../../members/silence'
import type { MembersView } from '../membersView'
import { vitalsOf } from '../polling/vitals'
import type { ScrapedMember, ScrapedMembers } from './scrapedMembers'

/** Presents the newest scrapes, and the verdicts on those that failed, as the current state of the members. */

export function scrapedView(
  { all, unidentified }: ScrapedMembers,
  verdictOf: (member: ScrapedMember) => Verdict,
  elected: { readonly memberId: string; readonly sinceMs: number | null } | null,
  silentNodes: ReadonlySet<string>,
) {
  // A deposed leader can be slow to notice, so the member that was elected last takes precedence.
  const claims = all.filter(({ scrapes }) => scrapes.at(-1)?.state === 'leader')
  const leading = claims.find(({ id }) => id === elected?.memberId) ?? claims[0]
  const members = all.map((one) => memberOf(one, verdictOf(one), one === leading, silentNodes.has(one.name)))

  // The leader keeps sending to every member, so it shows those that have no working target.
  const [before, now] = leading ? responsesOf(leading).slice(-2) : []
  const isListKnown = before?.state === 'leader' && now !== undefined
  const peers = isListKnown
    ? [...(now.sendAttempts ?? [])].filter(([id, count]) => count > (before.sendAttempts?.get(id) ?? 0))
    : all.flatMap((one) => [...(responsesOf(one).at(-1)?.connections ?? [])].filter(([, count]) => count > 0))
  const isPartial =
    (!isListKnown && unidentified.size > 0) ||
    peers.some(([peer]) => peer !== '0' && !all.some(({ id }) => id === peer))

  const missing = [...members.filter(({ observed }) => !observed), ...unidentified.values()]
  const [first] = missing
  const subject = members.some(({ observed }) => observed)
    ? `${noMetricsMessage} for ${missing.map(({ name }) => name).join(', ')}`
    : noMetricsMessage
  const view: Pick<MembersView, 'members' | 'leader' | 'restrictions'> = {
    members,
    leader: leading
      ? { memberId: leading.id, name: leading.name, sinceMs: leading.id === elected?.memberId ? elected.sinceMs : null }
      : null,
    restrictions: [
      ...(first ? [`${subject}: ${first.error ?? `${first.name} reports no etcd member ID`}`] : []),
      ...(isPartial && members.length > 0 ? [unscrapedMembersMessage] : []),
    ].map((what) => ({ what: what.replace(/\.$/, ''), remedy: null })),
  }
  return { view, isPartial }
}

function memberOf(one: ScrapedMember, verdict: Verdict, isLeader: boolean, isNodeSilent: boolean): Member {
  const { id, name, learns: isLearner, seenMs, latest } = one
  const { families, latencyMs, atMs } = latest
  const numberIn = (metric: string) => families.find((family) => family.name === metric)?.series[0]?.value ?? null
  const vitals = latencyMs === null ? undefined : vitalsOf(families, atMs)
  const quotaBytes = numberIn('etcd_server_quota_backend_bytes') ?? 0
  const error = [
    latest.error,
    isNodeSilent && !vitals && 'Its Node is not ready.',
    verdict === 'heard' && 'Its peers still receive its messages.',
  ].filter(Boolean)
  return member.parse({
    id,
    name,
    isLeader,
    isLearner,
    latencyMs,
    clientUrls: [],
    peerUrls: [],
    raftTerm: null,
    hash: null,
    version: vitals?.version ?? null,
    healthy: vitals?.hasLeader ?? false,
    degraded: vitals?.hasLeader && one.slowScrapes > 1 ? 'Responds slowly to scrapes' : null,
    observed: vitals !== undefined || verdict === 'down',
    error: vitals?.hasLeader === false ? 'Responding, but has no leader' : error.join(' ') || null,
    raftIndex: vitals?.committedIndex?.toString() ?? null,
    raftAppliedIndex: vitals?.appliedIndex?.toString() ?? null,
    revision: numberIn('etcd_debugging_mvcc_current_revision')?.toFixed() ?? null,
    dbSizeBytes: vitals?.dbSizeBytes ?? null,
    dbSizeInUseBytes: vitals?.dbSizeInUseBytes ?? null,
    quotaBytes: quotaBytes > 0 ? quotaBytes : null,
    noQuota: quotaBytes < 0,
    seenAt: seenMs === null ? null : timeOf(seenMs),
    knownBugs: vitals?.version ? knownBugs(vitals.version) : [],
  })
}

/** Says what each member was doing, for the time when none of them can be observed. */
export function summaryOf(members: readonly Member[]): string {
  const stateOf = ({ isLeader, healthy, observed, latencyMs }: Member) => {
    if (healthy) return isLeader ? 'was the leader' : 'had a leader'
    return observed ? (latencyMs === null ? 'was down' : 'had no leader') : 'was not observed'
  }
  return members.map((one) => `${one.name} ${stateOf(one)}`).join(', ')
}
