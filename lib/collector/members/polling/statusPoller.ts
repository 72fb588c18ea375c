import { asShown, memberName } from '../../../core/cluster/memberName'
import { AppError } from '../../../core/errors'
import { normalUrl } from '../../../etcd'
import { deriveLeader, type LeaderState } from '../../../members/polls/leaderDerivation'
import type { MemberLeaderView } from '../../../members/polls/leaderView'
import type { LeaderChangeInput, MemberStateInput } from '../../../store'
import type { Membership } from '../../etcd/membership'
import type { ListedMember } from '../memberTransport'
import { ForeignEndpoints } from './foreignEndpoints'
import type { IdleConnections } from './idleConnections'
import { type ClusterObservation, headOf, type KnownMember, matchMembers } from './knownMembers'
import { LivenessTracker } from './livenessTracker'
import type { MemberRoute, MemberRoutes } from './memberRoutes'
import {
  expectedLatencyMs,
  minPollWaitMs,
  overloadedTimeoutMs,
  pollStatus,
  probeQuorum,
  type ReadOutcome,
  type RouteResult,
  type Timing,
  typicalLatencyMs,
} from './statusRound'
import { UnprivilegedStatus } from './unprivilegedStatus'
import type { VitalsTracker } from './vitals'

/** Polls the status of all members, matches it to the member list, and derives the leader. */

/** A read that takes longer suggests a stalled leader that is about to be replaced. Healthy reads take milliseconds. */
const promptReadMs = 500
const listIntervalMs = 2_000
/** How often the member list is requested while etcd denies it. It is long because etcd logs and counts each denial. */
const deniedListIntervalMs = 60_000
/** How often the metrics of unresponsive members are scraped, to check whether they are alive. */
const probeIntervalMs = 900
const downProbeIntervalMs = 10_000

export interface PollResult {
  readonly observed: ClusterObservation
  readonly leader: LeaderState | null
  readonly read: ReadOutcome | null
  /** Member states with the time from which they apply, in chronological order. */
  readonly stateUpdates: readonly { readonly states: readonly MemberStateInput[]; readonly atMs: number }[]
  readonly changes: readonly LeaderChangeInput[]
  readonly atMs: number
  /** Members that deny Status to this user. */
  readonly denying: readonly KnownMember[]
}

export interface PollerOptions {
  readonly routes: MemberRoutes
  /** Identifies the recorded cluster. Without it, the cluster that responds at the most endpoints is polled. */
  readonly membership?: Membership | undefined
  readonly idleConnections?: IdleConnections
  readonly vitals: VitalsTracker
  readonly timing: Timing
  /** The response timeout. If null, it is derived from recent latencies. */
  readonly responseTimeoutMs: number | null
  readonly pausedAfterMs: () => number
  readonly intervalMs?: () => number
  readonly resumed: LeaderState | null
}

export class StatusPoller {
  readonly #options: PollerOptions
  readonly #liveness: LivenessTracker
  readonly #unprivileged: UnprivilegedStatus
  readonly #foreign = new ForeignEndpoints()
  /** The IDs of removed members. Such a member can keep responding, and `#isUnrelated` filters out its responses. */
  readonly #removed = new Set<string>()
  #clusterId: string | null = null
  #listed: readonly ListedMember[] = []
  /** All members that have responded. They are used as the member list if etcd does not provide one. */
  readonly #responders = new Map<string, ListedMember>()
  #isListDenied = false
  #listedMs = Number.NEGATIVE_INFINITY
  /** Members that have a dedicated configured endpoint. */
  #covered: ReadonlySet<string> = new Set()
  #leader: LeaderState | null
  #read: ReadOutcome | null = null
  #missedRead = false
  #isReadPending = false
  #rotation = 0
  #stalledMs = 0
  #probedMs = Number.NEGATIVE_INFINITY

  constructor(options: PollerOptions) {
    this.#options = options
    this.#liveness = new LivenessTracker(options.timing, options.vitals)
    this.#unprivileged = new UnprivilegedStatus(options.vitals, options.timing)
    this.#leader = options.resumed
    this.#clusterId = options.membership?.clusterId ?? null
    this.#listed = options.membership?.members ?? []
  }

  noteActivity(endpoint: string, atMs: number): void {
    const memberId = this.#options.routes.soleMemberAt(endpoint)
    if (memberId !== null) this.#liveness.noteActivity(memberId, atMs)
  }

  /** Notes a read between polls that was sent at `startedMs` and proved that the leader is unchanged. */
  confirmLeader(memberId: string, startedMs: number, atMs: number): void {
    this.#liveness.noteRead(memberId)
    this.#leader &&= { ...this.#leader, lastLedMs: startedMs, servedMs: startedMs, polledMs: atMs }
  }

  /** Polls once. `withRead` adds a linearizable read, which most of the fast polls during an election omit. */
  async poll(withRead: boolean): Promise<PollResult> {
    const { routes, timing, responseTimeoutMs, pausedAfterMs, membership } = this.#options
    const polledRoutes = routes.toPoll(this.#listed, this.#covered)
    const reader = withRead ? this.#reader(polledRoutes) : null
    const [{ startedMs, atMs, results: allResults }, read] = await Promise.all([
      pollStatus(polledRoutes, responseTimeoutMs, timing, membership?.clusterId ?? this.#clusterId),
      reader === null ? null : this.#readThrough(reader, polledRoutes),
    ])
    if (!reader?.isForeign && !this.#isReadPending) this.#applyRead(read)
    // If no member is available for the read, an earlier successful read no longer proves a quorum.
    if (withRead && reader === null && this.#read?.ok) this.#applyRead({ ...this.#read, ok: false })
    // A read without valid credentials says nothing about the quorum.
    if (allResults.some((a) => a.isLockedOut) && !this.#read?.ok) this.#read = null
    const recordedId = membership?.clusterId ?? null
    // Results from the address of a former member are irrelevant to this cluster.
    const outdated = membership?.outdated.map(normalUrl) ?? []
    const relevant = allResults
      .filter((a) => !outdated.includes(a.endpoint) || a.status?.clusterId === recordedId)
      .filter((a) => !this.#isUnrelated(a))
    const foreign = relevant.filter(
      (a) => recordedId !== null && a.status !== null && a.status.clusterId !== recordedId,
    )
    const rest = relevant.filter((a) => !foreign.includes(a))
    const results = [...(await this.#unprivileged.complete(rest, this.#leader)), ...foreign]
    let matches = matchMembers(results, this.#memberList(), recordedId)
    if (matches.clusterId !== null && matches.clusterId !== this.#clusterId) {
      if (this.#clusterId !== null) this.#reset()
      this.#clusterId = matches.clusterId
      matches = matchMembers(results, this.#memberList(), recordedId)
    }
    const own = results.filter((a) => a.status?.clusterId === matches.clusterId)
    const wanted = this.#listWanted(own)
    if (wanted !== 'not yet') {
      const refreshed = this.#refreshList(own, polledRoutes)
      // A routine refresh runs in the background, so that a hanging request cannot delay the polls.
      if (wanted === 'now') {
        await refreshed
        matches = matchMembers(results, this.#memberList(), recordedId)
      }
    }
    for (const { listed, result } of matches.members) if (result !== null) this.#responders.set(listed.id, listed)
    const responses = own.flatMap(({ endpoint, status }) => (status === null ? [] : [{ ...status, endpoint }]))
    membership?.observe(matches.clusterId, this.#listed, responses)
    this.#covered = new Set(
      own.flatMap((a) => (a.configured && !a.shared && a.status !== null ? [a.status.memberId] : [])),
    )

    const { members, newlyDown } = this.#liveness.assess(matches, startedMs, this.#read?.ok ?? null)
    this.#probeUnresponsive(members)
    const stalledMs = timing.stalledMs()
    const shown = members.filter((m) => m.status !== null || m.name !== '')
    const leaderPoll = {
      startedMs,
      atMs,
      members: asShown(shown).map(leaderViewOf),
      readPrompt: read && isPrompt(read, atMs - startedMs),
      disconnect: this.#options.idleConnections?.leaderDisconnect ?? null,
      revision: headOf(members),
      intervalMs: this.#options.intervalMs?.(),
      unobservedMs: stalledMs - this.#stalledMs,
    }
    this.#stalledMs = stalledMs
    const { state, changes, memberStates } = deriveLeader(this.#leader, leaderPoll, pausedAfterMs())
    this.#leader = state
    const wentDown = newlyDown.filter(({ member }) => shown.includes(member))
    const shared = new Set(results.flatMap((a) => (a.shared ? a.endpoint : [])))
    this.#options.idleConnections?.follow(state?.leader ?? null, members, shared)
    for (const { member, sinceMs } of wentDown) this.#options.idleConnections?.noteDown(member, sinceMs)
    const denying = new Set(results.flatMap((a) => (a.refused && a.status !== null ? [a.status.memberId] : [])))
    return {
      observed: {
        clusterId: matches.clusterId ?? this.#clusterId,
        members,
        ...(this.#isListDenied && this.#listed.length === 0 && { isPartial: true }),
        foreign: this.#foreign.update(results, this.#clusterId, timing.awakeMs()),
        error: matches.error,
      },
      leader: state,
      read: this.#read,
      stateUpdates: [
        ...wentDown.map(({ member, sinceMs }) => downState(member, sinceMs)),
        { states: memberStates, atMs },
      ],
      changes,
      atMs,
      denying: members.filter((m) => denying.has(m.id)),
    }
  }

  /** Resets all state, because a different cluster now responds at these endpoints. */
  #reset(): void {
    this.#leader = null
    this.#listed = []
    this.#responders.clear()
    this.#removed.clear()
    this.#read = null
    this.#listedMs = Number.NEGATIVE_INFINITY
    this.#liveness.forget()
  }

  /** True for a removed member, and for an unrelated etcd that happens to answer at a member's advertised URL. */
  #isUnrelated({ status, configured, memberId, endpoint }: RouteResult): boolean {
    if (status === null) return false
    // A removed member counts again if it reports a leader, because a restore from a backup has brought it back.
    if (status.clusterId === this.#clusterId) return this.#removed.has(status.memberId) && status.hasLeader === false
    if (configured || memberId !== null) return false
    const advertiser = this.#listed.find(({ clientUrls }) => clientUrls.map(normalUrl).includes(endpoint))
    return advertiser === undefined || this.#liveness.seenByPeers(advertiser.id) === true
  }

  #memberList(): readonly ListedMember[] {
    return this.#listed.length > 0 ? this.#listed : [...this.#responders.values()]
  }

  /** Picks the route for the linearizable read: the leader, which is fastest. After a failure, voters take turns. */
  #reader(polledRoutes: readonly MemberRoute[]): MemberRoute | null {
    const { routes } = this.#options
    const leader = this.#leader?.isLeading ? routes.of(this.#leader.leader.memberId) : null
    if (leader !== null && leader.lastError === null && !this.#missedRead) return leader
    // Learners do not serve linearizable reads.
    const learners = new Set(this.#listed.flatMap((m) => (m.isLearner ? [m.id] : [])))
    const known = polledRoutes.filter(
      (r) => r.memberId !== null && r.lastError === null && !r.isForeign && !learners.has(r.memberId),
    )
    return known[this.#rotation++ % Math.max(1, known.length)] ?? null
  }

  /**
   * Waits for the read only as long as a typical member needs, because waiting for a stalled leader would delay the
   * polls that find its successor. A later result is applied when it arrives.
   */
  async #readThrough(reader: MemberRoute, routes: readonly MemberRoute[]): Promise<ReadOutcome | null> {
    if (this.#isReadPending) return null
    const { timing } = this.#options
    const [limitMs, waitMs] = [
      timing.isOverloaded?.() ? overloadedTimeoutMs : readLimitMs(expectedLatencyMs(reader.latenciesMs)),
      readLimitMs(typicalLatencyMs(routes)),
    ]
    const stallCount = timing.stallCount()
    const read = probeQuorum(reader, limitMs, timing)
    if (limitMs <= waitMs) return await read
    const done = new AbortController()
    const outcome = await Promise.race([read, timing.sleep(waitMs, done.signal)])
    done.abort(null)
    if (outcome !== undefined) return outcome
    this.#isReadPending = true
    void read.then((late) => {
      this.#isReadPending = false
      if (!reader.isForeign) this.#applyRead(late)
    })
    if (timing.stallCount() !== stallCount || timing.isOverloaded?.()) return null
    return { memberId: reader.memberId ?? '', ok: false, latencyMs: waitMs, error: null }
  }

  /** One failed read may be a bad link or a brief delay. Two in a row mark the cluster as unhealthy. */
  #applyRead(read: ReadOutcome | null): void {
    if (read === null) return
    if (read.ok || this.#missedRead || this.#read === null) this.#read = read
    this.#missedRead = !read.ok
  }

  /** Scrapes unresponsive members. The next poll uses their metrics to tell a busy member from one that is down. */
  #probeUnresponsive(members: readonly KnownMember[]): void {
    const { timing, vitals } = this.#options
    const late = members.filter(
      ({ liveness, isForeign }) => liveness !== 'answered' && liveness !== 'unobserved' && !isForeign,
    )
    const everyMs = late.every(({ liveness }) => liveness === 'silent') ? downProbeIntervalMs : probeIntervalMs
    if (late.length === 0 || Math.abs(timing.nowMs() - this.#probedMs) < everyMs) return
    this.#probedMs = timing.nowMs()
    void vitals.refresh(late)
  }

  /** The next poll asks for the member list again, if that was denied. */
  retryDenied(): void {
    if (this.#isListDenied) this.#listedMs = Number.NEGATIVE_INFINITY
  }

  #listWanted(results: readonly RouteResult[]): 'now' | 'soon' | 'not yet' {
    const responding = results.flatMap((a) => (a.status === null ? [] : [a.status.memberId]))
    const known = new Set(this.#listed.map((m) => m.id))
    const ageMs = Math.abs(this.#options.timing.nowMs() - this.#listedMs)
    if (ageMs >= 1_000 && this.#listed.length > 0 && responding.some((id) => !known.has(id))) return 'now'
    if (this.#listedMs === Number.NEGATIVE_INFINITY && responding.length > 0) return 'now'
    return ageMs >= (this.#isListDenied ? deniedListIntervalMs : listIntervalMs) && responding.length > 0
      ? 'soon'
      : 'not yet'
  }

  async #refreshList(results: readonly RouteResult[], routes: readonly MemberRoute[]): Promise<void> {
    this.#listedMs = this.#options.timing.nowMs()
    // Ask members that have a leader first: a removed or partitioned member has a stale list. Learners serve no list.
    const responding = results.flatMap(({ status, endpoint }) =>
      status === null || status.isLearner ? [] : [{ ...status, endpoint }],
    )
    const inOrder = responding.sort((a, b) => Number(b.hasLeader ?? false) - Number(a.hasLeader ?? false))
    let tries = 2
    for (const { endpoint, clusterId, memberId } of inOrder) {
      if (tries-- === 0) return
      try {
        const listed = await routes.find((route) => route.endpoint === endpoint)?.source.memberList(clusterId)
        this.#isListDenied = false
        if (clusterId !== this.#clusterId) return
        // A gRPC proxy lists itself as a member with ID 0.
        const members = (listed ?? []).filter(({ id }) => id !== '0')
        // A load balancer may have sent this request to another cluster.
        if (!members.some(({ id }) => id === memberId)) continue
        for (const { id } of this.#listed) this.#removed.add(id)
        for (const { id } of members) this.#removed.delete(id)
        this.#listed = members.sort((a, b) => (a.name || '~').localeCompare(b.name || '~', 'en', { numeric: true }))
        return
      } catch (error) {
        // Try the next member. If all fail, the old list is kept until the next refresh. UNSUPPORTED does not use up an
        // attempt, because it is the immediate response of a member that turns out to be a learner.
        if (error instanceof AppError && error.code === 'UNSUPPORTED') tries++
        if (error instanceof AppError && error.code === 'PERMISSION_DENIED') this.#isListDenied = true
      }
    }
  }
}

/**
 * True if the read succeeded quickly, and false if it stalled. Null if it failed quickly, or if Status was about as
 * slow. In that case, the network or this process caused the delay.
 */
function isPrompt({ ok, latencyMs }: ReadOutcome, statusMs: number): boolean | null {
  if (latencyMs <= promptReadMs) return ok || null
  return latencyMs - statusMs > promptReadMs ? false : null
}

/** The deadline of a linearizable read. It is far above a healthy latency, and grows if the member is slow. */
const readLimitMs = (expectedMs: number) => Math.min(5_000, Math.max(minPollWaitMs, 4 * expectedMs))

function leaderViewOf({
  id,
  name,
  isLearner,
  liveness,
  status,
  requestedMs,
  latencyMs,
}: KnownMember): MemberLeaderView {
  const own = { memberId: id, name, isLearner }
  if (status === null || requestedMs === null || status.hasLeader === null) {
    return { ...own, reachable: liveness === 'silent' ? false : null, term: null, leader: null, hasLeader: false }
  }
  const { raftTerm: term, leader, hasLeader } = status
  return {
    ...own,
    reachable: true,
    term,
    leader,
    hasLeader,
    requestedMs,
    ...(liveness === 'answered' && { respondedMs: Math.ceil(requestedMs + (latencyMs ?? 0)) }),
  }
}

function downState(member: KnownMember, sinceMs: number): PollResult['stateUpdates'][number] {
  return { states: [{ memberId: member.id, name: memberName(member), state: 'down', term: null }], atMs: sinceMs }
}
