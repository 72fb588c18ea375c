import type { Count, CountedMember, KnownMember, Sight } from './knownMembers'
import { hasNotStarted } from './knownMembers'
import type { StatusAnswer } from './memberTransport'
import type { Timing } from './statusRound'
import type { VitalSigns, Vitals } from './vitals'

/**
 * From one look to the next: which members are down, and which only gave no answer this time. A member is down when it
 * missed more than one look, its question came to an end or took longer than any answer should, nothing else of it
 * arrived meanwhile, and we were awake for all of that. Everything else is unknown, and stays as it was last seen.
 */

interface Memory {
  status: StatusAnswer
  latencyMs: number
  endpoint: string
  answeredMs: number
  answeredAwakeMs: number
}

interface Silence {
  /** Its first look, or the last sign of life since. */
  sinceMs: number
  looks: number
  isDown: boolean
}

/** Looks without an answer before a member is down. */
const missesBeforeDown = 2
/** Behind a load balancer each member answers now and then: what it said holds for so long. */
const rememberedMs = 60_000
/** But no longer than this when nobody answers at all: then the balancer is gone, or the cluster. */
const rememberedAloneMs = 10_000

export interface JudgedMembers {
  readonly members: readonly KnownMember[]
  /** Members that count as down from this look on, with the first look that they missed. */
  readonly fallen: readonly { readonly member: KnownMember; readonly sinceMs: number }[]
}

export class MemberSights {
  readonly #timing: Timing
  readonly #vitals: VitalSigns
  readonly #answers = new Map<string, Memory>()
  readonly #silences = new Map<string, Silence>()
  /** Other signs of life than answers to us: writes that arrive from there. */
  readonly #heardMs = new Map<string, number>()
  /** When anybody answered last. */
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

  /** `readOk`: a linearizable read goes through, so that a majority is there, whoever it is. */
  judge(count: Count, startedMs: number, readOk: boolean | null): JudgedMembers {
    // What was missed while we stood still was not missed by them.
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
    // Nobody here asks it alone, but the others know whether it is there.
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
      Object.assign(silence, { sinceMs: heardMs, looks: 0, isDown: false })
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

/** What it said last, with the role that it has now. */
function withRole(status: StatusAnswer, { isLeader, hasLeader, isLearner }: Vitals): StatusAnswer {
  const followed = hasLeader && status.leader !== status.memberId ? status.leader : null
  return { ...status, leader: isLeader ? status.memberId : followed, hasLeader, isLearner }
}
