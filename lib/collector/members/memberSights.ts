import type { Count, CountedMember, KnownMember, Sight } from './knownMembers'
import { hasNotStarted } from './knownMembers'
import type { StatusAnswer } from './memberTransport'
import type { Timing } from './statusRound'
import type { VitalSigns, Vitals } from './vitals'

/**
 * Distinguishes members that are down from members that only missed a poll. A member is down if it missed more than one
 * poll, its request failed or is overdue, it showed no other activity, and the collector did not stall meanwhile. In
 * all other cases the member keeps its last known state.
 */

interface Memory {
  status: StatusAnswer
  latencyMs: number
  endpoint: string
  answeredMs: number
  answeredAwakeMs: number
}

interface Silence {
  /** The time of the first missed poll, or of the last activity since then. */
  sinceMs: number
  looks: number
  isDown: boolean
}

/** The number of missed polls after which a member is down. */
const missesBeforeDown = 2
/** How long a response stays valid. Behind a load balancer, each member responds only occasionally. */
const rememberedMs = 60_000
/** The shorter validity that applies if no member responds at all, because the balancer or the cluster is gone. */
const rememberedAloneMs = 10_000

export interface JudgedMembers {
  readonly members: readonly KnownMember[]
  /** Members that are down as of this poll, with the time of their first missed poll. */
  readonly fallen: readonly { readonly member: KnownMember; readonly sinceMs: number }[]
}

export class MemberSights {
  readonly #timing: Timing
  readonly #vitals: VitalSigns
  readonly #answers = new Map<string, Memory>()
  readonly #silences = new Map<string, Silence>()
  /** When watch events last arrived from each member. */
  readonly #heardMs = new Map<string, number>()
  /** When any member last responded. */
  #answeredAwakeMs = Number.NEGATIVE_INFINITY
  #standstills: number

  constructor(timing: Timing, vitals: VitalSigns) {
    this.#timing = timing
    this.#vitals = vitals
    this.#standstills = timing.standstills()
  }

  heard(memberId: string): void {
    this.#heardMs.set(memberId, this.#timing.nowMs())
  }

  /** Only members that still respond are witnesses: the last scrape of a dead member lists its peers as connected. */
  seenByPeers(memberId: string): boolean | null {
    const witnesses = [...this.#answers.keys()].filter((id) => this.#remembered(id, 'awaited') !== null)
    return this.#vitals.seenByPeers(memberId, witnesses)
  }

  forget(): void {
    this.#answers.clear()
    this.#silences.clear()
    this.#heardMs.clear()
  }

  /** `readOk` is true if a linearizable read succeeded, which proves a quorum. */
  judge(count: Count, startedMs: number, readOk: boolean | null): JudgedMembers {
    // Polls that were missed while the collector was stalled do not count against a member.
    const standstills = this.#timing.standstills()
    if (standstills !== this.#standstills) {
      for (const [id, { isDown }] of this.#silences) if (!isDown) this.#silences.delete(id)
    }
    this.#standstills = standstills
    if (count.members.some(({ answer }) => answer !== null)) this.#answeredAwakeMs = this.#timing.awakeMs()
    const hasQuorum = this.#isAnswered() ? readOk : null
    const fallen: JudgedMembers['fallen'][number][] = []
    const members = count.members.map((counted) => {
      const wasDown = this.#silences.get(counted.listed.id)?.isDown ?? false
      const member = this.#see(counted, startedMs, hasQuorum)
      const silence = this.#silences.get(member.id)
      if (!wasDown && silence?.isDown) fallen.push({ member, sinceMs: silence.sinceMs })
      return member
    })
    const present = new Set(members.map(({ id }) => id))
    for (const map of [this.#answers, this.#silences, this.#heardMs]) {
      for (const id of map.keys()) if (!present.has(id)) map.delete(id)
    }
    return { members, fallen }
  }

  #see(counted: CountedMember, startedMs: number, hasQuorum: boolean | null): KnownMember {
    const { listed, answer, error } = counted
    const { id } = listed
    if (answer?.status != null && answer.latencyMs !== null) {
      const { status, latencyMs, endpoint, askedMs } = answer
      this.#silences.delete(id)
      const [answeredMs, answeredAwakeMs] = [this.#timing.nowMs(), this.#timing.awakeMs()]
      this.#answers.set(id, { status, latencyMs, endpoint, answeredMs, answeredAwakeMs })
      const isLearner = status.isLearner ?? listed.isLearner
      const healthy = status.hasLeader ?? hasQuorum
      return { ...listed, isLearner, sight: 'answered', status, latencyMs, endpoint, askedMs, error, healthy }
    }
    const sight = this.#sightOf(counted, startedMs)
    if (sight === 'silent') this.#answers.delete(id)
    const last = this.#remembered(id, sight)
    const isRunning = last !== null || sight === 'busy' || this.seenByPeers(id) === true
    const vitals = sight === 'busy' ? this.#vitals.of(id) : null
    const status = last === null || vitals === null ? (last?.status ?? null) : withRole(last.status, vitals)
    return {
      ...listed,
      sight,
      status,
      latencyMs: last?.latencyMs ?? null,
      endpoint: last?.endpoint ?? null,
      askedMs: vitals?.atMs ?? null,
      error: this.#explain(counted, sight),
      healthy: sight !== 'silent' && (status?.hasLeader ?? vitals?.hasLeader ?? (isRunning && hasQuorum ? true : null)),
      isForeign: counted.silent?.silence === 'foreign',
      ...(sight === 'awaited' && counted.silent !== null && last !== null
        ? { evidenceMs: Math.max(last.answeredMs, this.#lastSign(id)) }
        : {}),
    }
  }

  #sightOf({ listed, silent }: CountedMember, startedMs: number): Sight {
    const { id } = listed
    if (hasNotStarted(listed)) return 'silent'
    // The member cannot be polled directly, but its peers know whether it is connected.
    if (silent === null && this.seenByPeers(id) !== false) {
      this.#silences.delete(id)
      return this.#remembered(id, 'awaited') === null ? 'unobserved' : 'awaited'
    }
    const silence = this.#silences.get(id) ?? { sinceMs: startedMs, looks: 0, isDown: false }
    this.#silences.set(id, silence)
    if (silent?.silence === 'foreign') {
      // Metrics from this address come from the other cluster and are not a sign of life.
      Object.assign(silence, { sinceMs: startedMs, isDown: true })
      return 'silent'
    }
    const heardMs = this.#lastSign(id)
    if (silent !== null && heardMs > silence.sinceMs) {
      Object.assign(silence, { sinceMs: heardMs, looks: 0, isDown: false } satisfies Silence)
      return 'busy'
    }
    silence.looks++
    if (silence.looks >= missesBeforeDown && silent?.silence !== 'awaited') silence.isDown = true
    return silence.isDown ? 'silent' : 'awaited'
  }

  #isAnswered(): boolean {
    return this.#timing.awakeMs() - this.#answeredAwakeMs <= rememberedAloneMs
  }

  #lastSign(memberId: string): number {
    const scrapedMs = this.#vitals.of(memberId)?.atMs ?? Number.NEGATIVE_INFINITY
    return Math.max(scrapedMs, this.#heardMs.get(memberId) ?? Number.NEGATIVE_INFINITY)
  }

  #remembered(memberId: string, sight: Sight): Memory | null {
    const memory = this.#answers.get(memberId) ?? null
    const nowMs = this.#timing.awakeMs()
    const isFresh = memory !== null && this.#isAnswered() && nowMs - memory.answeredAwakeMs <= rememberedMs
    return isFresh || sight === 'busy' ? memory : null
  }

  #explain({ listed, silent, error }: CountedMember, sight: Sight): string | null {
    if (sight === 'awaited') return null
    if (sight === 'unobserved') return 'Cannot be polled directly'
    if (silent === null && !hasNotStarted(listed)) return `${error}, and its peers are not connected to it`
    if (sight === 'silent' || silent?.silence === 'failed') return error
    return this.#vitals.of(listed.id)?.isDefragmenting
      ? 'Busy with defragmentation'
      : 'Running, but not responding to Status requests'
  }
}

/** Returns the last status, updated with the role from the member's metrics. */
function withRole(status: StatusAnswer, { isLeader, hasLeader, isLearner }: Vitals): StatusAnswer {
  const followed = hasLeader && status.leader !== status.memberId ? status.leader : null
  return { ...status, leader: isLeader ? status.memberId : followed, hasLeader, isLearner }
}
