import type { ForeignEndpoint } from '../../contract'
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
  /** Whether it has a leader, according to itself or its peers. Null without evidence. */
  readonly healthy: boolean | null
  /** When it last responded, if `healthy` rests on that response and a newer request is still open. */
  readonly evidenceMs?: number
  /** Another cluster responds at its address. */
  readonly isForeign?: boolean
}

/** The member's health in the fields of the API, from which `healthOf` and `quorumOf` derive everything else. */
export function healthFields({ healthy, sight, isLearner, latencyMs }: KnownMember) {
  return { healthy: healthy === true, observed: healthy !== null && sight !== 'unobserved', isLearner, latencyMs }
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
  readonly foreign: readonly ForeignEndpoint[]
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
  const own = answers.map((answer) => rejectForeign(answer, clusterId))
  const known = new Set(listed.map((m) => m.id))
  const unlisted = own.flatMap((a) => (a.status !== null && !known.has(a.status.memberId) ? [placeholder(a)] : []))
  const all = [...listed, ...uniqueById(unlisted)]
  const answering = new Set(own.map((a) => a.status?.memberId))
  // Endpoints that never answered, under names that no member advertises: as many as there are silent members are theirs.
  const strangers = own.filter((a) => a.configured && a.status === null && a.memberId === null && !a.shared)
  const silent = all.filter((m) => !answering.has(m.id) && ownRoute(m, own) === null && !hasNotStarted(m))
  const stranger = strangers.length >= silent.length ? (strangers[0] ?? null) : null
  const members = all.map((member) => withAnswer(member, own, stranger))
  return {
    clusterId,
    members,
    error: own.find((a) => a.silence === 'foreign')?.error ?? strangerSentence(own, members),
  }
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
    silent.find((a) => a.memberId === member.id) ??
    silent.find((a) => (a.configured || a.silence === 'foreign') && urls.has(a.endpoint)) ??
    null
  )
}

function silence(member: ListedMember, silent: RouteAnswer | null): string {
  if (hasNotStarted(member)) return 'Added to the cluster but not started yet'
  const urls = member.clientUrls.map(normalUrl)
  return silent?.error ?? `Not reachable at ${urls.join(', ') || 'any client URL'}`
}

export const hasNotStarted = (member: ListedMember) => member.clientUrls.length === 0 && member.name === ''

function placeholder(answer: RouteAnswer): ListedMember {
  const id = answer.memberId ?? ''
  return { id, name: id, clientUrls: [answer.endpoint], peerUrls: [], isLearner: answer.status?.isLearner ?? false }
}

/** A response from another cluster counts as a failure of the member that should be at that address. */
function rejectForeign(answer: RouteAnswer, clusterId: string | null): RouteAnswer {
  if (answer.status === null || answer.status.clusterId === clusterId) return answer
  const error = `${answer.endpoint} belongs to cluster ${answer.status.clusterId}, expected ${clusterId}`
  return { ...answer, status: null, latencyMs: null, silence: 'foreign', error }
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
