import type { ForeignEndpoint } from '../../../contract'
import { withDisplayNames } from '../../../core/cluster/memberName'
import { majorityRevision, normalUrl } from '../../../etcd'
import type { ListedMember, MemberStatus } from '../memberTransport'
import type { RouteResult } from './statusRound'

/** A member after one poll: its member list entry, with its status or the reason why there is none. */
export interface KnownMember extends ListedMember {
  readonly liveness: Liveness
  /** How often the member went down within `outageWindowMs`. */
  readonly recentOutages?: number
  /** The latest status. Null if the member is down or has never responded. */
  readonly status: MemberStatus | null
  readonly latencyMs: number | null
  /** The endpoint that responded. */
  readonly endpoint: string | null
  /** The send time of the request whose response this poll used. Null if there was no response. */
  readonly requestedMs: number | null
  readonly error: string | null
  /** Whether the member has a leader, according to itself or its peers. Null if unknown. */
  readonly healthy: boolean | null
  /** When the member was last seen alive. It is set only while a request is pending, for `expireHealth` to check. */
  readonly evidenceMs?: number
  /** The endpoint that failed is one that the member advertises, so it is no tunnel or proxy of etcdscope's own. */
  readonly failsAtOwnAddress?: boolean
  /** Why the last connection failed: `refused`, `dns` or `tls`. */
  readonly connectError?: string | undefined
  /** The member responds, but rejects etcdscope's credentials or their absence. */
  readonly isLockedOut?: boolean
  /** Another cluster responds at its address. */
  readonly isForeign?: boolean
  /** Set only while it does not respond to Status. */
  readonly isDefragmenting?: boolean
}

/** The member's health in the fields of the API, from which `healthOf` and `quorumOf` derive everything else. */
export function healthFields({ healthy, liveness, isLearner, latencyMs }: KnownMember) {
  return { healthy: healthy === true, observed: healthy !== null && liveness !== 'unobserved', isLearner, latencyMs }
}

/** Returns the newest revision that a majority has reached, or null. Learners count only if no voter has a status. */
export function headOf(members: readonly KnownMember[]): bigint | null {
  const withStatus = members.filter(({ status }) => status !== null)
  const voters = withStatus.filter(({ isLearner }) => !isLearner)
  return majorityRevision((voters.length > 0 ? voters : withStatus).flatMap(({ status }) => status?.revision ?? []))
}

/** A member's liveness in one poll, as decided by `LivenessTracker`. Only `silent` means down. */
export type Liveness =
  | 'answered'
  /** Status is pending, but metrics or watch events show that the member is alive. */
  | 'busy'
  /** There is no response yet, and it is too early to call the member down. */
  | 'awaited'
  | 'silent'
  /** The member has no reachable endpoint of its own, as behind a load balancer. */
  | 'unobserved'

export interface ClusterObservation {
  readonly clusterId: string | null
  readonly members: readonly KnownMember[]
  /** etcd denies the member list, so `members` has only those that have responded. */
  readonly isPartial?: boolean
  readonly foreign: readonly ForeignEndpoint[]
  /** An error about endpoints that match no member, or null. */
  readonly error: string | null
}

/** A listed member with its response in this poll, or with the route that failed to respond. */
export interface MatchedMember {
  readonly listed: ListedMember
  readonly result: RouteResult | null
  /** The failed result of the member's own endpoint. Null if that endpoint responded, or if there is none. */
  readonly silent: RouteResult | null
  readonly error: string | null
}

export interface MatchedMembers {
  readonly clusterId: string | null
  readonly members: readonly MatchedMember[]
  readonly error: string | null
}

/** Matches a poll's results to the member list. Responses from another cluster are excluded and reported. */
export function matchMembers(
  results: readonly RouteResult[],
  listed: readonly ListedMember[],
  recordedId: string | null = null,
): MatchedMembers {
  const clusterId = recordedId ?? mostFrequent(results.flatMap((a) => (a.status === null ? [] : [a.status.clusterId])))
  const own = results.map((result) => rejectForeign(result, clusterId))
  const known = new Set(listed.map((m) => m.id))
  const unlisted = own.flatMap((a) => (a.status !== null && !known.has(a.status.memberId) ? [placeholder(a)] : []))
  const all = [...withDisplayNames(listed), ...uniqueById(unlisted)]
  const responding = new Set(own.map((a) => a.status?.memberId))
  // `unmatched` lists the configured endpoints that have never responded, so their member IDs are unknown. `silent`
  // lists the unresponsive members that have no known endpoint. If there are at least as many such endpoints as such
  // members, assume that the endpoints belong to those members.
  const unmatched = own.filter((a) => a.configured && a.status === null && a.memberId === null && !a.shared)
  const silent = all.filter((m) => !responding.has(m.id) && ownRoute(m, own) === null && !hasNotStarted(m))
  const unmatchedRoute = unmatched.length >= silent.length ? (unmatched[0] ?? null) : null
  const members = all.map((member) => matchMember(member, own, unmatchedRoute))
  return {
    clusterId,
    members,
    error: own.find((a) => a.silence === 'foreign')?.error ?? unmatchedEndpointError(own, members),
  }
}

function matchMember(
  listed: ListedMember,
  results: readonly RouteResult[],
  unmatchedRoute: RouteResult | null,
): MatchedMember {
  const responses = results.filter((a) => a.status?.memberId === listed.id)
  const result = responses.find((a) => a.configured) ?? responses[0]
  if (result !== undefined) return { listed, result, silent: null, error: null }
  const silent = ownRoute(listed, results) ?? unmatchedRoute
  return { listed, result: null, silent, error: unreachableMessage(listed, silent) }
}

/**
 * Finds the member's own unresponsive endpoint. An advertised address that has never responded does not count, because
 * it may be meant for another network.
 */
function ownRoute(member: ListedMember, results: readonly RouteResult[]): RouteResult | null {
  const urls = new Set(member.clientUrls.map(normalUrl))
  const silent = results.filter((a) => a.status === null && !a.shared)
  return (
    silent.find((a) => a.memberId === member.id) ??
    silent.find((a) => (a.configured || a.silence === 'foreign') && urls.has(a.endpoint)) ??
    null
  )
}

function unreachableMessage(member: ListedMember, silent: RouteResult | null): string {
  if (hasNotStarted(member)) return 'Added to the cluster but not started yet'
  const urls = member.clientUrls.map(normalUrl)
  return silent?.error ?? `Not reachable at ${urls.join(', ') || 'any client URL'}`
}

export const hasNotStarted = (member: ListedMember) => member.clientUrls.length === 0 && member.name === ''

function placeholder(result: RouteResult): ListedMember {
  const id = result.memberId ?? ''
  return { id, name: id, clientUrls: [result.endpoint], peerUrls: [], isLearner: result.status?.isLearner ?? false }
}

/** A response from another cluster counts as a failure of the member that should be at that address. */
function rejectForeign(result: RouteResult, clusterId: string | null): RouteResult {
  if (result.status === null || result.status.clusterId === clusterId) return result
  const error = `${result.endpoint} belongs to cluster ${result.status.clusterId}, expected ${clusterId}`
  return { ...result, status: null, latencyMs: null, silence: 'foreign', error }
}

/** Returns the error of a failing configured endpoint that no member's error already covers. */
function unmatchedEndpointError(results: readonly RouteResult[], members: readonly MatchedMember[]): string | null {
  const explained = new Set(members.map((m) => m.error))
  const failed = results.filter((a) => a.configured && a.status === null && a.silence !== 'awaited')
  return failed.find((a) => !explained.has(a.error))?.error ?? null
}

function uniqueById(members: readonly ListedMember[]): ListedMember[] {
  return [...new Map(members.map((m) => [m.id, m])).values()]
}

/** Returns the most frequent value. In a tie, the first one wins. */
function mostFrequent(values: readonly string[]): string | null {
  const counts = new Map<string, number>()
  for (const value of values) counts.set(value, (counts.get(value) ?? 0) + 1)
  let best: string | null = null
  for (const [value, count] of counts) if (best === null || count > (counts.get(best) ?? 0)) best = value
  return best
}
