import type { ForeignEndpoint } from '../../contract'
import { normalUrl, revisionOfMost } from '../../etcd'
import type { ListedMember, StatusAnswer } from './memberTransport'
import type { RouteAnswer } from './statusRound'

/** A member after one poll: its member list entry, with its status or the reason why there is none. */
export interface KnownMember extends ListedMember {
  readonly sight: Sight
  /** The latest status. Null if the member is down or has never responded. */
  readonly status: StatusAnswer | null
  readonly latencyMs: number | null
  /** The endpoint that responded. */
  readonly endpoint: string | null
  /** When the request behind this poll's response was sent. Null without a response. */
  readonly askedMs: number | null
  readonly error: string | null
  /** Whether it has a leader, according to itself or its peers. Null without evidence. */
  readonly healthy: boolean | null
  /** When it last responded. Set if `healthy` is based on that response and a newer request is still pending. */
  readonly evidenceMs?: number
  /** Another cluster responds at its address. */
  readonly isForeign?: boolean
}

/** The member's health in the fields of the API, from which `healthOf` and `quorumOf` derive everything else. */
export function healthFields({ healthy, sight, isLearner, latencyMs }: KnownMember) {
  return { healthy: healthy === true, observed: healthy !== null && sight !== 'unobserved', isLearner, latencyMs }
}

/** Returns the newest revision that a majority has reached, or null. Learners count only if no voter has a status. */
export function headOf(members: readonly KnownMember[]): bigint | null {
  const told = members.filter(({ status }) => status !== null)
  const voters = told.filter(({ isLearner }) => !isLearner)
  return revisionOfMost((voters.length > 0 ? voters : told).flatMap(({ status }) => status?.revision ?? []))
}

/** A member's liveness in one poll, as decided by `LivenessTracker`. Only `silent` means down. */
export type Sight =
  | 'answered'
  /** Status is pending, but metrics or watch events show that the member is alive. */
  | 'busy'
  /** There is no response yet, and it is too early to call the member down. */
  | 'awaited'
  | 'silent'
  /** No reachable endpoint leads to this member exclusively. */
  | 'unobserved'

export interface Census {
  readonly clusterId: string | null
  readonly members: readonly KnownMember[]
  readonly foreign: readonly ForeignEndpoint[]
  /** An error about endpoints that match no member, or null. */
  readonly error: string | null
}

/** A listed member with its response in this poll, or with the route that failed to respond. */
export interface CountedMember {
  readonly listed: ListedMember
  readonly answer: RouteAnswer | null
  /** The result of its own endpoint if that did not respond. Null if it responded or has no such endpoint. */
  readonly silent: RouteAnswer | null
  readonly error: string | null
}

export interface Count {
  readonly clusterId: string | null
  readonly members: readonly CountedMember[]
  readonly error: string | null
}

/** Matches a poll's results to the member list. Responses from another cluster are excluded and reported. */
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
  // Some endpoints have never responded and are not advertised by any member. They are attributed to the unresponsive
  // members if there are at least as many of them.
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
 * Finds the member's own unresponsive endpoint. An advertised address that has never responded does not count, because
 * it may be meant for another network.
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

/** Returns the error of a failing configured endpoint that no member's error already covers. */
function strangerSentence(answers: readonly RouteAnswer[], members: readonly CountedMember[]): string | null {
  const explained = new Set(members.map((m) => m.error))
  const failed = answers.filter((a) => a.configured && a.status === null && a.silence !== 'awaited')
  return failed.find((a) => !explained.has(a.error))?.error ?? null
}

function uniqueById(members: readonly ListedMember[]): ListedMember[] {
  return [...new Map(members.map((m) => [m.id, m])).values()]
}

/** Returns the most frequent value. In a tie, the first one wins. */
function mostNamed(values: readonly string[]): string | null {
  const counts = new Map<string, number>()
  for (const value of values) counts.set(value, (counts.get(value) ?? 0) + 1)
  let best: string | null = null
  for (const [value, count] of counts) if (best === null || count > (counts.get(best) ?? 0)) best = value
  return best
}
