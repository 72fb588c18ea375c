import type { LeaderState } from './leaderDerivation'
import type { StatusAnswer } from './memberTransport'
import type { RouteAnswer, Timing } from './statusRound'
import { completed, type VitalSigns } from './vitals'

/**
 * Reconstructs Status for a user who is denied it. The term comes from the header of a read, and the leader from the
 * metrics. The metrics are scraped periodically, and as soon as the term changes.
 */

const refreshAfterMs = 5_000
/** The interval during a possible election. A scrape is 200 KB and costs the member a few milliseconds. */
const refreshSoonMs = 400
/** Instability that lasts longer than this is not an election, so the normal interval applies again. */
const troubleMs = 20_000

export class UnprivilegedStatus {
  readonly #vitals: VitalSigns
  readonly #timing: Timing
  #refreshedMs = Number.NEGATIVE_INFINITY
  #troubledSinceMs: number | null = null
  /** Each member's term when its metrics were last scraped. */
  #terms: ReadonlyMap<string, bigint> = new Map()

  constructor(vitals: VitalSigns, timing: Timing) {
    this.#vitals = vitals
    this.#timing = timing
  }

  async complete(answers: readonly RouteAnswer[], known: LeaderState | null): Promise<readonly RouteAnswer[]> {
    const refusing = answers.flatMap(({ refused, status, endpoint }) =>
      refused && status !== null ? [{ id: status.memberId, term: status.raftTerm, endpoint }] : [],
    )
    if (refusing.length === 0) return answers
    const leaderAnswers = known === null || answers.some(({ status }) => status?.memberId === known.leader.memberId)
    const isMoving =
      !leaderAnswers ||
      refusing.some(({ id, term }) => this.#terms.get(id) !== term || this.#vitals.of(id)?.hasLeader === false)
    if (this.#isDue(isMoving)) {
      await this.#vitals.refresh(refusing)
      this.#terms = new Map(refusing.map(({ id, term }) => [id, term]))
    }
    const all = answers.map((answer) => {
      const { refused, status, endpoint } = answer
      if (!refused || status === null) return answer
      const vitals = this.#vitals.of(status.memberId)
      if (vitals !== null) return { ...answer, status: completed(status, vitals) }
      return { ...answer, status: { ...status, version: this.#vitals.versionOf(status.memberId, endpoint) } }
    })
    return withNamedLeaders(all, known)
  }

  #isDue(isMoving: boolean): boolean {
    const nowMs = this.#timing.awakeMs()
    if (!isMoving) this.#troubledSinceMs = null
    else this.#troubledSinceMs ??= nowMs
    const isTrouble = this.#troubledSinceMs !== null && nowMs - this.#troubledSinceMs < troubleMs
    if (nowMs - this.#refreshedMs < (isTrouble ? refreshSoonMs : refreshAfterMs)) return false
    this.#refreshedMs = nowMs
    return true
  }
}

/** A follower's metrics show that it has a leader, but not which. The term identifies it: each has at most one. */
function withNamedLeaders(answers: readonly RouteAnswer[], known: LeaderState | null): readonly RouteAnswer[] {
  const leaders = new Map<bigint, string>(known === null ? [] : [[known.leader.term, known.leader.memberId]])
  for (const { status } of answers) if (status?.leader != null) leaders.set(status.raftTerm, status.leader)
  const named = (status: StatusAnswer) => ({ ...status, leader: leaders.get(status.raftTerm) ?? null })
  return answers.map((answer) =>
    answer.status !== null && answer.status.leader === null && answer.status.hasLeader
      ? { ...answer, status: named(answer.status) }
      : answer,
  )
}
