import { ScopeError } from '../../core/errors'
import { normalUrl } from '../../etcd'
import type { LeaderChangeInput, MemberStateInput } from '../../store'
import type { Membership } from '../etcd/membership'
import { ForeignEndpoints } from './foreignEndpoints'
import { type Census, countMembers, headOf, type KnownMember } from './knownMembers'
import type { LeaderConnection } from './leaderConnection'
import { deriveLeader, type LeaderState } from './leaderDerivation'
import type { MemberLook } from './leaderView'
import type { MemberRoutes, Route } from './memberRoutes'
import { MemberSights } from './memberSights'
import type { ListedMember } from './memberTransport'
import {
  askStatus,
  expectedLatencyMs,
  lookMs,
  type ReadOutcome,
  type RouteAnswer,
  readThrough,
  type Timing,
} from './statusRound'
import { UnprivilegedStatus } from './unprivilegedStatus'
import type { VitalSigns } from './vitals'

/** Polls the status of all members, matches it to the member list, and derives the leader. */

/** A slower read suggests a stalled leader that is about to be replaced. Healthy reads take milliseconds. */
const promptReadMs = 500
const listIntervalMs = 2_000
/** How often the metrics of unresponsive members are scraped, to check whether they are alive. */
const signIntervalMs = 900
const silentSignIntervalMs = 10_000

export interface PollResult {
  readonly census: Census
  readonly leader: LeaderState | null
  readonly read: ReadOutcome | null
  /** Member states with the time from which they apply, in chronological order. */
  readonly lanes: readonly { readonly states: readonly MemberStateInput[]; readonly atMs: number }[]
  readonly changes: readonly LeaderChangeInput[]
  readonly atMs: number
  /** Members that deny Status to this user. */
  readonly refusing: readonly KnownMember[]
}

export interface PollerOptions {
  readonly routes: MemberRoutes
  /** Names the recorded cluster. Without it, the cluster at most endpoints is polled. */
  readonly membership?: Membership | undefined
  readonly leaderConnection?: LeaderConnection
  readonly vitals: VitalSigns
  readonly timing: Timing
  /** The response timeout. If null, it is derived from recent latencies. */
  readonly answerMs: number | null
  readonly pausedAfterMs: number
  readonly resumed: LeaderState | null
}

export class StatusPoller {
  readonly #options: PollerOptions
  readonly #sights: MemberSights
  readonly #unprivileged: UnprivilegedStatus
  readonly #foreign = new ForeignEndpoints()
  /** A removed member can keep responding, but it no longer counts. */
  readonly #removed = new Set<string>()
  #clusterId: string | null = null
  #listed: readonly ListedMember[] = []
  /** All members that have responded. They replace the member list if that is unavailable. */
  readonly #met = new Map<string, ListedMember>()
  #listedMs = Number.NEGATIVE_INFINITY
  /** Members that have a dedicated configured endpoint. */
  #answeredAlone: ReadonlySet<string> = new Set()
  #leader: LeaderState | null
  #read: ReadOutcome | null = null
  #missedRead = false
  #rotation = 0
  #stoodStillMs = 0
  #askedSignsMs = Number.NEGATIVE_INFINITY

  constructor(options: PollerOptions) {
    this.#options = options
    this.#sights = new MemberSights(options.timing, options.vitals)
    this.#unprivileged = new UnprivilegedStatus(options.vitals, options.timing)
    this.#leader = options.resumed
    this.#clusterId = options.membership?.clusterId ?? null
    this.#listed = options.membership?.members ?? []
  }

  /** Notes that watch events arrived from the endpoint. */
  heard(endpoint: string): void {
    const memberId = this.#options.routes.behind(endpoint)
    if (memberId !== null) this.#sights.heard(memberId)
  }

  /** `withRead` is false for the fast polls without a linearizable read that run while there is no leader. */
  async poll(withRead: boolean): Promise<PollResult> {
    const { routes, timing, answerMs, pausedAfterMs, membership } = this.#options
    const asked = routes.asked(this.#listed, this.#answeredAlone)
    const reader = withRead ? this.#reader(asked) : null
    const [{ startedMs, atMs, answers: given }, read] = await Promise.all([
      askStatus(asked, answerMs, timing, membership?.clusterId ?? this.#clusterId),
      reader === null ? null : readThrough(reader, readLimitMs(reader), timing),
    ])
    if (!reader?.isForeign) this.#takeRead(read)
    // With no member left to read from, an earlier success is no longer evidence.
    if (withRead && reader === null && this.#read?.ok) this.#takeRead({ ...this.#read, ok: false })
    const recordedId = membership?.clusterId ?? null
    // Results from the address of a former member are irrelevant to this cluster.
    const outdated = membership?.outdated.map(normalUrl) ?? []
    const relevant = given
      .filter((a) => !outdated.includes(a.endpoint) || a.status?.clusterId === recordedId)
      .filter((a) => !this.#isUnrelated(a))
    const foreign = relevant.filter(
      (a) => recordedId !== null && a.status !== null && a.status.clusterId !== recordedId,
    )
    const rest = relevant.filter((a) => !foreign.includes(a))
    const answers = [...(await this.#unprivileged.complete(rest, this.#leader)), ...foreign]
    let count = countMembers(answers, this.#roll(), recordedId)
    if (count.clusterId !== null && count.clusterId !== this.#clusterId) {
      if (this.#clusterId !== null) this.#startOver()
      this.#clusterId = count.clusterId
      count = countMembers(answers, this.#roll(), recordedId)
    }
    const own = answers.filter((a) => a.status?.clusterId === count.clusterId)
    const wanted = this.#listWanted(own)
    if (wanted !== 'not yet') {
      const refreshed = this.#refreshList(own, asked)
      // A routine refresh runs in the background, so that a hanging request cannot delay the polls.
      if (wanted === 'now') {
        await refreshed
        count = countMembers(answers, this.#roll(), recordedId)
      }
    }
    for (const { listed, answer } of count.members) if (answer !== null) this.#met.set(listed.id, listed)
    const responses = own.flatMap(({ endpoint, status }) => (status === null ? [] : [{ ...status, endpoint }]))
    membership?.observe(count.clusterId, this.#listed, responses)
    this.#answeredAlone = new Set(
      own.flatMap((a) => (a.configured && !a.shared && a.status !== null ? [a.status.memberId] : [])),
    )

    const { members, fallen } = this.#sights.judge(count, startedMs, this.#read?.ok ?? null)
    this.#askForSigns(members)
    const stoodStillMs = timing.stoodStillMs()
    const shown = members.filter((m) => m.status !== null || m.name !== '')
    const look = {
      startedMs,
      atMs,
      members: shown.map(lookOf),
      readPrompt: read && isPrompt(read, atMs - startedMs),
      disconnect: this.#options.leaderConnection?.disconnect ?? null,
      revision: headOf(members),
      unobservedMs: stoodStillMs - this.#stoodStillMs,
    }
    this.#stoodStillMs = stoodStillMs
    const { state, changes, memberStates } = deriveLeader(this.#leader, look, pausedAfterMs)
    this.#leader = state
    this.#options.leaderConnection?.follow(
      state?.leader ?? null,
      own.filter((a) => !a.shared),
    )
    const refusing = new Set(answers.flatMap((a) => (a.refused && a.status !== null ? [a.status.memberId] : [])))
    return {
      census: {
        clusterId: count.clusterId ?? this.#clusterId,
        members,
        foreign: this.#foreign.update(answers, this.#clusterId, timing.awakeMs()),
        error: count.error,
      },
      leader: state,
      read: this.#read,
      lanes: [
        ...fallen.flatMap(({ member, sinceMs }) => (shown.includes(member) ? [laneDown(member, sinceMs)] : [])),
        { states: memberStates, atMs },
      ],
      changes,
      atMs,
      refusing: members.filter((m) => refusing.has(m.id)),
    }
  }

  /** Resets all state, because a different cluster now responds at these endpoints. */
  #startOver(): void {
    this.#leader = null
    this.#listed = []
    this.#met.clear()
    this.#removed.clear()
    this.#read = null
    this.#listedMs = Number.NEGATIVE_INFINITY
    this.#sights.forget()
  }

  /** A response from a removed member, or from another etcd at a URL that is only valid inside the cluster's network. */
  #isUnrelated({ status, configured, memberId, endpoint }: RouteAnswer): boolean {
    if (status === null) return false
    // A restore can bring a removed member back, and then it has a leader.
    if (status.clusterId === this.#clusterId) return this.#removed.has(status.memberId) && status.hasLeader === false
    if (configured || memberId !== null) return false
    const advertiser = this.#listed.find(({ clientUrls }) => clientUrls.map(normalUrl).includes(endpoint))
    return advertiser === undefined || this.#sights.seenByPeers(advertiser.id) === true
  }

  #roll(): readonly ListedMember[] {
    return this.#listed.length > 0 ? this.#listed : [...this.#met.values()]
  }

  /** Prefers the leader, which is fastest. Rotates after a failure, so that one bad link is not an outage. */
  #reader(asked: readonly Route[]): Route | null {
    const { routes } = this.#options
    const leader = this.#leader?.holds ? routes.of(this.#leader.leader.memberId) : null
    if (leader !== null && leader.explanation === null && !this.#missedRead) return leader
    // Learners do not serve linearizable reads.
    const learners = new Set(this.#listed.flatMap((m) => (m.isLearner ? [m.id] : [])))
    const known = asked.filter(
      (r) => r.memberId !== null && r.explanation === null && !r.isForeign && !learners.has(r.memberId),
    )
    return known[this.#rotation++ % Math.max(1, known.length)] ?? null
  }

  /** One failed read may be a bad link or a brief delay. Two in a row mark the cluster as unhealthy. */
  #takeRead(read: ReadOutcome | null): void {
    if (read === null) return
    if (read.ok || this.#missedRead || this.#read === null) this.#read = read
    this.#missedRead = !read.ok
  }

  /** An unresponsive member may only be busy. The next poll uses its metrics to decide. */
  #askForSigns(members: readonly KnownMember[]): void {
    const { timing, vitals } = this.#options
    const late = members.filter(({ sight, isForeign }) => sight !== 'answered' && sight !== 'unobserved' && !isForeign)
    const everyMs = late.every(({ sight }) => sight === 'silent') ? silentSignIntervalMs : signIntervalMs
    if (late.length === 0 || Math.abs(timing.nowMs() - this.#askedSignsMs) < everyMs) return
    this.#askedSignsMs = timing.nowMs()
    void vitals.refresh(late)
  }

  #listWanted(answers: readonly RouteAnswer[]): 'now' | 'soon' | 'not yet' {
    const answering = answers.flatMap((a) => (a.status === null ? [] : [a.status.memberId]))
    const known = new Set(this.#listed.map((m) => m.id))
    const ageMs = Math.abs(this.#options.timing.nowMs() - this.#listedMs)
    if (ageMs >= 1_000 && this.#listed.length > 0 && answering.some((id) => !known.has(id))) return 'now'
    if (this.#listedMs === Number.NEGATIVE_INFINITY && answering.length > 0) return 'now'
    return ageMs >= listIntervalMs && answering.length > 0 ? 'soon' : 'not yet'
  }

  async #refreshList(answers: readonly RouteAnswer[], routes: readonly Route[]): Promise<void> {
    this.#listedMs = this.#options.timing.nowMs()
    // Prefers members with a leader, because a removed or partitioned member has a stale list. Learners serve none.
    const answering = answers.flatMap(({ status, endpoint }) =>
      status === null || status.isLearner ? [] : [{ ...status, endpoint }],
    )
    const inOrder = answering.sort((a, b) => Number(b.hasLeader ?? false) - Number(a.hasLeader ?? false))
    let tries = 2
    for (const { endpoint, clusterId, memberId } of inOrder) {
      if (tries-- === 0) return
      try {
        const listed = await routes.find((route) => route.endpoint === endpoint)?.source.memberList(clusterId)
        if (clusterId !== this.#clusterId) return
        // A gRPC proxy lists itself, without an id.
        const members = (listed ?? []).filter(({ id }) => id !== '0')
        // A load balancer may have sent this request to another cluster.
        if (!members.some(({ id }) => id === memberId)) continue
        for (const { id } of this.#listed) this.#removed.add(id)
        for (const { id } of members) this.#removed.delete(id)
        this.#listed = members.sort((a, b) => (a.name || '~').localeCompare(b.name || '~', 'en', { numeric: true }))
        return
      } catch (error) {
        // Tries the next member. If all fail, the old list stays until the next refresh. An unrecognised learner
        // rejects the request immediately, which does not count as an attempt.
        if (error instanceof ScopeError && error.code === 'UNSUPPORTED') tries++
      }
    }
  }
}

/** If the Status request was also delayed, the cause is the network or this process, not the leader. */
function isPrompt({ ok, latencyMs }: ReadOutcome, statusMs: number): boolean | null {
  if (latencyMs <= promptReadMs) return ok || null
  return latencyMs - statusMs > promptReadMs ? false : null
}

/** Far above any healthy read; what takes longer on this cluster has longer. */
const readLimitMs = ({ latenciesMs }: Route) => Math.min(5_000, Math.max(lookMs, 4 * expectedLatencyMs(latenciesMs)))

function lookOf({ id, name, isLearner, sight, status, askedMs }: KnownMember): MemberLook {
  const own = { memberId: id, name, isLearner }
  if (status === null || askedMs === null || status.hasLeader === null) {
    return { ...own, reachable: sight === 'silent' ? false : null, term: null, leader: null, hasLeader: false }
  }
  const { raftTerm: term, leader, hasLeader } = status
  return { ...own, reachable: true, term, leader, hasLeader, askedMs }
}

function laneDown({ id, name }: KnownMember, sinceMs: number): PollResult['lanes'][number] {
  return { states: [{ memberId: id, name, state: 'down', term: null }], atMs: sinceMs }
}
