import { type ClusterSnapshot, healthOf, type LostSight, type Member } from '../contract'
import { timeOf } from '../core/time/instant'

/** The cluster must still be reached this long after the members were lost. Otherwise, the whole connection failed. */
const lostAfterMs = 20_000
/** A longer pause between two checks is a stall of the collector, as in sleep. */
const stallMs = 25_000
/** The cause becomes a label. It is kept this long, because an error can differ with every attempt. */
const causeKeptMs = 5 * 60_000
/** An idle API server is probed every ten seconds. */
const proofValidMs = 20_000
/** A write that was committed before a member failed can arrive this much later. */
const inFlightMs = 5_000

interface Observation {
  readonly nowMs: number
  readonly members: readonly Pick<Member, 'healthy' | 'observed'>[]
  /** The members that their source fails to observe at this moment. */
  readonly missing: LostSight | null
  /** When the recording last reached the cluster. Null while it is interrupted. */
  readonly reachedMs: number | null
  /** When the cluster last committed a write or served a consistent read. */
  readonly servedMs: number | null
}

/** Tells etcdscope's own lost sight of the members from a failure of the cluster (ADR 0059). */
export class MemberSight {
  #lost: LostSight | undefined
  #describedMs: number
  #checkedMs: number
  #missingSinceMs: number | null = null
  #failed = 0
  #failedMs = Number.NEGATIVE_INFINITY

  /** `stored` is from the previous collector, so that a restart does not end the alert. */
  constructor(stored: LostSight | undefined, nowMs: number) {
    this.#lost = stored
    this.#describedMs = nowMs
    this.#checkedMs = nowMs
  }

  check(observation: Observation): Pick<ClusterSnapshot, 'lostSight' | 'servedAt'> {
    const lostSight = this.#lostSight(observation)
    const servedMs = this.#proofOfQuorumMs(observation)
    return { ...(lostSight && { lostSight }), ...(servedMs !== null && { servedAt: timeOf(servedMs) }) }
  }

  #lostSight({ nowMs, missing, reachedMs }: Observation): LostSight | undefined {
    const hasStalled = Math.abs(nowMs - this.#checkedMs) > stallMs
    this.#checkedMs = nowMs
    if (missing === null) this.#lost = undefined
    if (missing === null || reachedMs === null || hasStalled) {
      this.#missingSinceMs = null
      return this.#lost
    }
    this.#missingSinceMs ??= nowMs
    const isNews = missing.members.join() !== this.#lost?.members.join() || nowMs - this.#describedMs > causeKeptMs
    if (isNews && reachedMs - this.#missingSinceMs >= lostAfterMs) {
      this.#lost = missing
      this.#describedMs = nowMs
    }
    return this.#lost
  }

  /** A request proves nothing about the time after a member was seen to fail. */
  #proofOfQuorumMs({ nowMs, members, reachedMs, servedMs }: Observation): number | null {
    const failed = members.filter((one) => healthOf(one) === 'unhealthy').length
    if (failed > this.#failed) this.#failedMs = nowMs
    this.#failed = failed
    const isObserved = members.length > 0 && members.every(({ healthy }) => healthy)
    if (reachedMs === null || servedMs === null || isObserved) return null
    return nowMs - servedMs <= proofValidMs && servedMs > this.#failedMs + inFlightMs ? servedMs : null
  }
}
