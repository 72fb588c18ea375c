import { maxBigInt, minBigInt } from '../../../core/int64'
import type { RenewalTracker } from '../../recording/renewalTracker'
import type { ReadProbes } from './readProbes'
import type { PollResult } from './statusPoller'
import type { Timing } from './statusRound'

/**
 * Replaces most polls of a quiet cluster with one linearizable read, which the members serve in turn. Every election
 * raises the Raft term, and such a read needs the leader and a quorum. A prompt response with the known term therefore
 * proves that the leader has not changed. Any other outcome leads to a full poll at once (ADR 0045).
 * A cluster whose only writes are renewals is quiet too, as long as the watch has delivered them (ADR 0045).
 */

/** To count as quiet, a cluster must have been healthy under one leader for this long. */
const steadyForMs = 30_000
/** A read shows neither alarms, database sizes nor the member list, so a full poll follows after this time. */
const fullPollEveryMs = 5_000
/** Polls are not exactly on time, so a full poll is due this much earlier. */
const toleranceMs = 500
/** An alarm makes etcd refuse writes, so a full poll follows once the renewals have stopped for this long. */
const stoppedAfterMs = 1_500

export type Renewals = Pick<RenewalTracker, 'through' | 'areAll'>
const noRenewals: Renewals = { through: null, areAll: () => false }

export class QuietCheck {
  readonly #probes: Pick<ReadProbes, 'hasFastReads' | 'readHeader'>
  readonly #timing: Timing
  readonly #intervalFactor: () => number
  readonly #renewals: Renewals
  #last: PollResult | null = null
  #steadySinceMs = Number.POSITIVE_INFINITY
  /** True if all members reported one revision in the last two polls. */
  #isIdle = false
  /** True if only renewals lie between the revisions of the last two polls. */
  #isRenewing = false
  /** The members whose last read returned the revision that the watch had reached. */
  readonly #agreeing = new Set<string>()
  /** The newest revision that a poll or read returned, and when it was first seen. */
  #newest = { revision: 0n, sinceMs: 0 }
  #stallCount = 0
  #turn = 0

  constructor(
    probes: Pick<ReadProbes, 'hasFastReads' | 'readHeader'>,
    timing: Timing,
    intervalFactor: () => number,
    renewals = noRenewals,
  ) {
    this.#renewals = renewals
    this.#probes = probes
    this.#timing = timing
    this.#intervalFactor = intervalFactor
  }

  /** True if the cluster is healthy, has kept its leader and receives no writes other than renewals. */
  get isQuiet(): boolean {
    return (this.#isIdle || this.#isRenewing) && this.#timing.nowMs() - this.#steadySinceMs >= steadyForMs
  }

  /** True if the cluster is quiet, and its polls or reads show that all members have the same revisions. */
  get hasEqualRevisions(): boolean {
    const members = this.#last?.observed.members ?? []
    return this.isQuiet && (this.#isIdle || members.every(({ id }) => this.#agreeing.has(id)))
  }

  notePoll(result: PollResult): void {
    const before = this.#last
    const isSteady = isHealthy(result) && result.observed.members.every((member) => this.#probes.hasFastReads(member))
    const isSameTerm = before?.leader?.leader.term === result.leader?.leader.term
    this.#steadySinceMs = isSteady && isSameTerm ? Math.min(this.#steadySinceMs, result.atMs) : Number.POSITIVE_INFINITY
    const members = [...(before?.observed.members ?? []), ...result.observed.members]
    this.#isIdle = new Set(members.map(({ status }) => status?.revision)).size === 1
    const revisions = members.map(({ status }) => status?.revision ?? 0n)
    const newest = revisions.reduce(maxBigInt, 0n)
    this.#isRenewing = this.#renewals.areAll(revisions.reduce(minBigInt, newest), newest)
    this.#noteRevision(newest, result.atMs)
    if (!this.isQuiet) this.#agreeing.clear()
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
    const delivered = this.#renewals.through ?? 0n
    const header = member && (await this.#probes.readHeader(member))
    if (header == null || member?.status == null || this.#timing.stallCount() !== this.#stallCount) return null
    const { status } = member
    const fields = ['clusterId', 'memberId', 'raftTerm'] as const
    // A linearizable read sees every revision that was delivered before it began, unless the member has diverged.
    const isExpected =
      header.revision === status.revision
        ? header.revision >= delivered
        : header.revision >= maxBigInt(delivered, status.revision) &&
          this.#renewals.areAll(status.revision, header.revision)
    if (!isExpected || fields.some((field) => header[field] !== status[field])) {
      this.#agreeing.delete(member.id)
      return null
    }
    this.#agreeing.add(member.id)
    this.#noteRevision(header.revision, this.#timing.nowMs())
    const stoppedMs = this.#newest.sinceMs + stoppedAfterMs
    return this.#isRenewing && last.atMs < stoppedMs && stoppedMs <= this.#timing.nowMs() ? null : member.id
  }

  #noteRevision(revision: bigint, atMs: number): void {
    if (revision !== this.#newest.revision) this.#newest = { revision, sinceMs: atMs }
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
