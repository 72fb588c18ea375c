import { normalUrl, revisionOfMost } from '../../etcd'
import type { ListedMember, StatusAnswer } from './memberTransport'
import type { RouteAnswer } from './statusRound'

/** A member after one round: what the member list says of it, and its own answer or why there is none. */
export interface KnownMember extends ListedMember {
  readonly sight: Sight
  /** Its newest answer; null once it counts as silent, or when it never gave one. */
  readonly status: StatusAnswer | null
  readonly latencyMs: number | null
  /** Endpoint that answered. */
  readonly endpoint: string | null
  /** When the question went out that it answered at this look; null without an answer. */
  readonly askedMs: number | null
  readonly error: string | null
  /** It leads or follows somebody, as far as it or the others say. */
  readonly healthy: boolean
}

/** The newest revision that most members have reached; null while none has told. Learners have no say where voters have. */
export function headOf(members: readonly KnownMember[]): bigint | null {
  const told = members.filter(({ status }) => status !== null)
  const voters = told.filter(({ isLearner }) => !isLearner)
  return revisionOfMost((voters.length > 0 ? voters : told).flatMap(({ status }) => status?.revision ?? []))
}

/** What one look says of a member. Only `silent` is down; `memberSights.ts` decides. */
export type Sight =
  | 'answered'
  /** Other signs of it arrive, while Status waits: it lives. */
  | 'busy'
  /** No answer yet, and too early to say why. */
  | 'awaited'
  | 'silent'
  /** Nothing answers for it alone from here. */
  | 'unobserved'

export interface Census {
  readonly clusterId: string | null
  readonly members: readonly KnownMember[]
  /** One sentence about endpoints that fit no member; null when there are none. */
  readonly error: string | null
}

/** A member with the answer that this round has for it, or the route that should have given one. */
export interface CountedMember {
  readonly listed: ListedMember
  readonly answer: RouteAnswer | null
  /** Its own address, which gave none; null where it has none that could. */
  readonly silent: RouteAnswer | null
  readonly error: string | null
}

export interface Count {
  readonly clusterId: string | null
  readonly members: readonly CountedMember[]
  readonly error: string | null
}

/** Joins a round's answers with the member list. Answers of another cluster are left out, and said. Pure. */
export function countMembers(
  answers: readonly RouteAnswer[],
  listed: readonly ListedMember[],
  recordedId: string | null = null,
): Count {
  const clusterId = recordedId ?? mostNamed(answers.flatMap((a) => (a.status === null ? [] : [a.status.clusterId])))
  const foreign = answers.filter((a) => a.status !== null && a.status.clusterId !== clusterId)
  const own = answers.filter((a) => !foreign.includes(a))
  const known = new Set(listed.map((m) => m.id))
  const unlisted = own.flatMap((a) => (a.status !== null && !known.has(a.status.memberId) ? [placeholder(a)] : []))
  const all = [...listed, ...uniqueById(unlisted)]
  const answering = new Set(own.map((a) => a.status?.memberId))
  // Endpoints that never answered, under names that no member advertises: as many as there are silent members are theirs.
  const strangers = own.filter((a) => a.configured && a.status === null && a.memberId === null && !a.shared)
  const silent = all.filter((m) => !answering.has(m.id) && ownRoute(m, own) === null && !hasNotStarted(m))
  const stranger = strangers.length >= silent.length ? (strangers[0] ?? null) : null
  const members = all.map((member) => withAnswer(member, own, stranger))
  return { clusterId, members, error: foreignSentence(foreign, clusterId) ?? strangerSentence(own, members) }
}

function withAnswer(
  listed: ListedMember,
  answers: readonly RouteAnswer[],
  stranger: RouteAnswer | null,
): CountedMember {
  const given = answers.filter((a) => a.status?.memberId === listed.id)
  const answer = given.find((a) => a.configured) ?? given[0]
  if (answer !== undefined) return { listed, answer, silent: null, error: null }
  const silent = ownRoute(listed, answers) ?? stranger
  return { listed, answer: null, silent, error: silence(listed, silent) }
}

/**
 * The endpoint that is its own and gives no answer. An address that the member advertises and that never answered from
 * here may be meant for another network, so it is not counted.
 */
function ownRoute(member: ListedMember, answers: readonly RouteAnswer[]): RouteAnswer | null {
  const urls = new Set(member.clientUrls.map(normalUrl))
  const silent = answers.filter((a) => a.status === null && !a.shared)
  return (
    silent.find((a) => a.memberId === member.id) ?? silent.find((a) => a.configured && urls.has(a.endpoint)) ?? null
  )
}

function silence(member: ListedMember, silent: RouteAnswer | null): string {
  if (hasNotStarted(member)) return 'It was added to the cluster but has not started yet'
  const urls = member.clientUrls.map(normalUrl)
  return silent?.error ?? `No endpoint answers for it; it advertises ${urls.join(', ') || 'none'}`
}

export const hasNotStarted = (member: ListedMember) => member.clientUrls.length === 0 && member.name === ''

function placeholder(answer: RouteAnswer): ListedMember {
  const id = answer.memberId ?? ''
  return { id, name: id, clientUrls: [answer.endpoint], peerUrls: [], isLearner: answer.status?.isLearner ?? false }
}

function foreignSentence(foreign: readonly RouteAnswer[], clusterId: string | null): string | null {
  const first = foreign[0]
  if (first?.status == null) return null
  return `${first.endpoint} belongs to cluster ${first.status.clusterId}, the other endpoints to ${clusterId}`
}

/** Configured endpoints that fail and are no member's: nobody else would mention them. */
function strangerSentence(answers: readonly RouteAnswer[], members: readonly CountedMember[]): string | null {
  const explained = new Set(members.map((m) => m.error))
  const failed = answers.filter((a) => a.configured && a.status === null && a.silence !== 'awaited')
  return failed.find((a) => !explained.has(a.error))?.error ?? null
}

function uniqueById(members: readonly ListedMember[]): ListedMember[] {
  return [...new Map(members.map((m) => [m.id, m])).values()]
}

/** The value that most name; the first of equals. */
function mostNamed(values: readonly string[]): string | null {
  const counts = new Map<string, number>()
  for (const value of values) counts.set(value, (counts.get(value) ?? 0) + 1)
  let best: string | null = null
  for (const [value, count] of counts) if (best === null || count > (counts.get(best) ?? 0)) best = value
  return best
}
