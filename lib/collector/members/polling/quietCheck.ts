import type { ReadProbes } from './readProbes'
import type { PollResult } from './statusPoller'
import type { Timing } from './statusRound'

/**
 * Replaces most polls of a quiet cluster with one linearizable read, which the members serve in turn. Every election
 * raises the Raft term, and such a read needs the leader and a quorum. A prompt response with the known term therefore
 * proves that the leader has not changed. Any other outcome leads to a full poll at once (ADR 0045).
 */

/** To count as quiet, a cluster must have been healthy under one leader for this long. */
const steadyForMs = 30_000
/** A read shows neither alarms, database sizes nor the member list, so a full poll follows after this time. */
const fullPollEveryMs = 5_000
/** Polls are not exactly on time, so a full poll is due this much earlier. */
const toleranceMs = 500

export class QuietCheck {
  readonly #probes: Pick<ReadProbes, 'hasFastReads' | 'readHeader'>
  readonly #timing: Timing
  readonly #intervalFactor: () => number
  #last: PollResult | null = null
  #steadySinceMs = Number.POSITIVE_INFINITY
  /** True if all members reported one revision in the last two polls. */
  #isIdle = false
  #stallCount = 0
  #turn = 0

  constructor(probes: Pick<ReadProbes, 'hasFastReads' | 'readHeader'>, timing: Timing, intervalFactor: () => number) {
    this.#probes = probes
    this.#timing = timing
    this.#intervalFactor = intervalFactor
  }

  /** True if the cluster is healthy, has kept its leader and is not being written to. */
  get isQuiet(): boolean {
    return this.#isIdle && this.#timing.nowMs() - this.#steadySinceMs >= steadyForMs
  }

  notePoll(result: PollResult): void {
    const before = this.#last
    const isSteady = isHealthy(result) && result.observed.members.every((member) => this.#probes.hasFastReads(member))
    const isSameTerm = before?.leader?.leader.term === result.leader?.leader.term
    this.#steadySinceMs = isSteady && isSameTerm ? Math.min(this.#steadySinceMs, result.atMs) : Number.POSITIVE_INFINITY
    const members = [...(before?.observed.members ?? []), ...result.observed.members]
    this.#isIdle = new Set(members.map(({ status }) => status?.revision)).size === 1
    this.#stallCount = this.#timing.stallCount()
    this.#last = result
  }

  /** Resolves to the ID of the member that confirmed the last poll, or to null if a full poll is needed. */
  async confirm(): Promise<string | null> {
    const last = this.#last
    const fullPollAfterMs = fullPollEveryMs * this.#intervalFactor() - toleranceMs
    if (last === null || !this.isQuiet || Math.abs(this.#timing.nowMs() - last.atMs) >= fullPollAfterMs) return null
    const { members } = last.observed
    const member = members[this.#turn++ % members.length]
    const header = member && (await this.#probes.readHeader(member))
    if (header == null || member?.status == null || this.#timing.stallCount() !== this.#stallCount) return null
    const { status } = member
    const fields = ['clusterId', 'memberId', 'raftTerm', 'revision'] as const
    return fields.every((field) => header[field] === status[field]) ? member.id : null
  }
}

function isHealthy({ observed, leader, read, denying }: PollResult): boolean {
  if (!leader?.isLeading || leader.successor !== null || !read?.ok) return false
  const { term, memberId } = leader.leader
  return (
    denying.length + observed.foreign.length === 0 &&
    observed.members.every(
      ({ liveness, status }) =>
        liveness === 'answered' && status?.raftTerm === term && status.leader === memberId && !status.errors?.length,
    )
  )
}
