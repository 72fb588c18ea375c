import { normalUrl } from '../../../etcd'
import type { MemberStatus } from '../memberTransport'
import { outageWindowMs } from './degradation'
import type { KnownMember, Liveness, MatchedMember, MatchedMembers } from './knownMembers'
import { hasNotStarted } from './knownMembers'
import type { Timing } from './statusRound'
import type { Vitals, VitalsTracker } from './vitals'

/**
 * Distinguishes members that are down from members that only missed a poll. A member is down if it missed more than one
 * poll, its request failed or is overdue, it showed no other activity, and this process did not stall meanwhile. Until
 * then, the member keeps its last known state. A member is down at once if it has never started, or if another cluster
 * responds at its address.
 */

interface LastResponse {
  status: MemberStatus
  /** Null once the member shows activity but does not respond to Status, because the old latency no longer applies. */
  latencyMs: number | null
  endpoint: string
  respondedMs: number
  respondedAwakeMs: number
}

interface Silence {
  /** The time of the first missed poll, or of the last activity since then. */
  sinceMs: number
  missedPolls: number
  isDown: boolean
}

const missesBeforeDown = 2
/** How long a response stays valid. Behind a load balancer, each member responds only occasionally. */
const responseTtlMs = 60_000
/** Replaces `responseTtlMs` if no member responds at all, which means that the balancer or the cluster is gone. */
const allSilentTtlMs = 10_000

export interface AssessedMembers {
  readonly members: readonly KnownMember[]
  /** Members that are down as of this poll, with the time of their first missed poll. */
  readonly newlyDown: readonly { readonly member: KnownMember; readonly sinceMs: number }[]
}

export class LivenessTracker {
  readonly #timing: Timing
  readonly #vitals: VitalsTracker
  readonly #lastResponses = new Map<string, LastResponse>()
  readonly #silences = new Map<string, Silence>()
  /** When each member last sent watch events or served a read. */
  readonly #lastEventMs = new Map<string, number>()
  #outages: { readonly id: string; readonly atMs: number }[] = []
  #anyRespondedAwakeMs = Number.NEGATIVE_INFINITY
  #stallCount: number

  constructor(timing: Timing, vitals: VitalsTracker) {
    this.#timing = timing
    this.#vitals = vitals
    this.#stallCount = timing.stallCount()
  }

  noteActivity(memberId: string, atMs: number): void {
    this.#lastEventMs.set(memberId, Math.max(atMs, this.#lastEventMs.get(memberId) ?? atMs))
  }

  /** Notes that the member served a read between two polls. */
  noteRead(memberId: string): void {
    this.noteActivity(memberId, this.#timing.nowMs())
    this.#anyRespondedAwakeMs = this.#timing.awakeMs()
  }

  /** Whether the member's peers are connected to it. Only responding peers count, as the others' data is stale. */
  seenByPeers(memberId: string): boolean | null {
    const witnesses = [...this.#lastResponses.keys()].filter((id) => this.#validResponse(id, 'awaited') !== null)
    return this.#vitals.seenByPeers(memberId, witnesses)
  }

  forget(): void {
    this.#lastResponses.clear()
    this.#silences.clear()
    this.#lastEventMs.clear()
  }

  /** `readOk` is true if a linearizable read succeeded, which proves a quorum. */
  assess(matches: MatchedMembers, startedMs: number, readOk: boolean | null): AssessedMembers {
    // Polls that were missed while the collector was stalled do not count against a member.
    const stallCount = this.#timing.stallCount()
    if (stallCount !== this.#stallCount) {
      for (const [id, { isDown }] of this.#silences) if (!isDown) this.#silences.delete(id)
    }
    this.#stallCount = stallCount
    if (matches.members.some(({ result }) => result !== null)) this.#anyRespondedAwakeMs = this.#timing.awakeMs()
    const hasQuorum = this.#anyRespondedRecently() ? readOk : null
    this.#outages = this.#outages.filter(({ atMs }) => startedMs - atMs < outageWindowMs)
    const newlyDown: AssessedMembers['newlyDown'][number][] = []
    const members = matches.members.map((matched) => {
      const wasDown = this.#silences.get(matched.listed.id)?.isDown ?? false
      const recentOutages = this.#outages.filter(({ id }) => id === matched.listed.id).length
      const member = { ...this.#assessMember(matched, startedMs, hasQuorum), recentOutages }
      const silence = this.#silences.get(member.id)
      if (!wasDown && silence?.isDown) {
        newlyDown.push({ member, sinceMs: silence.sinceMs })
        this.#outages.push({ id: member.id, atMs: startedMs })
      }
      return member
    })
    const present = new Set(members.map(({ id }) => id))
    for (const map of [this.#lastResponses, this.#silences, this.#lastEventMs]) {
      for (const id of map.keys()) if (!present.has(id)) map.delete(id)
    }
    return { members, newlyDown }
  }

  #assessMember(matched: MatchedMember, startedMs: number, hasQuorum: boolean | null): KnownMember {
    const { listed, result, error } = matched
    const { id } = listed
    if (result?.status != null && result.latencyMs !== null) {
      const { status, latencyMs, endpoint, requestedMs } = result
      this.#silences.delete(id)
      // A late response can have arrived well before this poll.
      const respondedMs = Math.min(this.#timing.nowMs(), requestedMs + latencyMs)
      const respondedAwakeMs = this.#timing.awakeMs()
      this.#lastResponses.set(id, { status, latencyMs, endpoint, respondedMs, respondedAwakeMs })
      const isLearner = status.isLearner ?? listed.isLearner
      const healthy = status.hasLeader ?? hasQuorum
      return { ...listed, isLearner, liveness: 'answered', status, latencyMs, endpoint, requestedMs, error, healthy }
    }
    const liveness = this.#livenessOf(matched, startedMs)
    const isUnseen = liveness === 'unobserved' && matched.silent?.isLockedOut
    if (liveness === 'silent' || isUnseen) this.#lastResponses.delete(id)
    const last = this.#validResponse(id, liveness)
    if (last !== null && liveness === 'busy') last.latencyMs = null
    const isRunning = last !== null || liveness === 'busy' || this.seenByPeers(id) === true
    const vitals = liveness === 'busy' ? this.#vitals.of(id) : null
    const status = last === null || vitals === null ? (last?.status ?? null) : withRole(last.status, vitals)
    return {
      ...listed,
      liveness,
      status,
      latencyMs: last?.latencyMs ?? null,
      endpoint: last?.endpoint ?? null,
      requestedMs: vitals?.atMs ?? null,
      error: this.#explain(matched, liveness),
      healthy:
        liveness !== 'silent' && (status?.hasLeader ?? vitals?.hasLeader ?? (isRunning && hasQuorum ? true : null)),
      isDefragmenting: this.#vitals.of(id)?.isDefragmenting ?? false,
      isForeign: matched.silent?.silence === 'foreign',
      failsAtOwnAddress: listed.clientUrls.some((url) => normalUrl(url) === matched.silent?.endpoint),
      connectError: matched.silent?.connectError,
      isLockedOut: matched.silent?.isLockedOut === true,
      ...(liveness === 'awaited' && matched.silent !== null && last !== null
        ? { evidenceMs: Math.max(last.respondedMs, this.#lastActivityMs(id)) }
        : {}),
    }
  }

  #livenessOf({ listed, silent }: MatchedMember, startedMs: number): Liveness {
    const { id } = listed
    if (hasNotStarted(listed)) return 'silent'
    // The member has no endpoint of its own. It counts as down only if its peers report it as disconnected.
    if (silent === null && this.seenByPeers(id) !== false) {
      this.#silences.delete(id)
      return this.#validResponse(id, 'awaited') === null ? 'unobserved' : 'awaited'
    }
    const silence = this.#silences.get(id) ?? { sinceMs: startedMs, missedPolls: 0, isDown: false }
    this.#silences.set(id, silence)
    if (silent?.silence === 'foreign') {
      // Another cluster responds at this address, so metrics from there do not show that this member is running.
      Object.assign(silence, { sinceMs: startedMs, isDown: true })
      return 'silent'
    }
    const activityMs = this.#lastActivityMs(id)
    if (silent !== null && activityMs > silence.sinceMs) {
      Object.assign(silence, { sinceMs: activityMs, missedPolls: 0, isDown: false } satisfies Silence)
      return 'busy'
    }
    // A member that rejects the credentials is running. Without its metrics, nothing else is known about it.
    if (silent?.isLockedOut) {
      Object.assign(silence, { missedPolls: 0, isDown: false })
      return this.#vitals.of(id) === null ? 'unobserved' : 'awaited'
    }
    silence.missedPolls++
    if (silence.missedPolls >= missesBeforeDown && silent?.silence !== 'awaited') silence.isDown = true
    return silence.isDown ? 'silent' : 'awaited'
  }

  #anyRespondedRecently(): boolean {
    return this.#timing.awakeMs() - this.#anyRespondedAwakeMs <= allSilentTtlMs
  }

  #lastActivityMs(memberId: string): number {
    const scrapedMs = this.#vitals.of(memberId)?.atMs ?? Number.NEGATIVE_INFINITY
    return Math.max(scrapedMs, this.#lastEventMs.get(memberId) ?? Number.NEGATIVE_INFINITY)
  }

  #validResponse(memberId: string, liveness: Liveness): LastResponse | null {
    const lastResponse = this.#lastResponses.get(memberId) ?? null
    const nowMs = this.#timing.awakeMs()
    const isFresh =
      lastResponse !== null && this.#anyRespondedRecently() && nowMs - lastResponse.respondedAwakeMs <= responseTtlMs
    return isFresh || liveness === 'busy' ? lastResponse : null
  }

  #explain({ listed, silent, error }: MatchedMember, liveness: Liveness): string | null {
    if (silent?.isLockedOut) return 'Running, but rejects etcdscope because of authentication'
    if (liveness === 'awaited') return null
    if (liveness === 'unobserved') return 'Cannot be polled directly'
    if (silent === null && !hasNotStarted(listed)) return `${error}, and its peers are not connected to it`
    if (liveness === 'silent' || silent?.silence === 'failed') return error
    return this.#vitals.of(listed.id)?.isDefragmenting
      ? 'Busy with defragmentation'
      : 'Running, but not responding to Status requests'
  }
}

/** Returns the last status, updated with the role from the member's metrics. */
function withRole(status: MemberStatus, { isLeader, hasLeader, isLearner }: Vitals): MemberStatus {
  const followed = hasLeader && status.leader !== status.memberId ? status.leader : null
  return { ...status, leader: isLeader ? status.memberId : followed, hasLeader, isLearner }
}
