import { createHash } from 'node:crypto'
import type { Clock } from '../core/clock'
import { etcdError } from './etcdError'
import type { Keyspace } from './keyspace'
import { Leases } from './leases'
import { type Applied, Member, type MemberConfig, type MemberData, type Outcome, type RaftEntry } from './member'

/**
 * A simulated Raft cluster with one leader per term. It commits entries while it has a quorum, and holds an election
 * when the leader is lost. It models what clients can observe, not the individual Raft messages.
 */

export interface ClusterOptions {
  readonly members: readonly MemberConfig[]
  readonly clock: Clock
  /** Returns a number from 0 to 1. It determines the timing of elections. */
  readonly random: () => number
  /** Like `--initial-cluster-token`, the token determines the cluster ID and the member IDs. */
  readonly token?: string
  readonly electionTimeoutMs?: number
  /** The members' state when the cluster was last shut down. */
  readonly savedState?: SavedState | null
}

/** The state from which a cluster resumes. */
export interface SavedState {
  readonly keyspace: Keyspace
  readonly index: bigint
  readonly term: bigint
}

/** The ground truth of an election, which tests compare with what was observed. */
export interface SimulatedElection {
  readonly atMs: number
  readonly term: bigint
  readonly leaderId: bigint
  /** True if the previous leader handed over, and false if it was lost. */
  readonly wasTransfer: boolean
}

/** etcd's timeout for a proposal or a read: 5 s plus two election timeouts. */
const requestTimeoutMs = 7_000
/** The delay between an election and the new leader's first entry. */
const firstEntryMs = 3
/** At least this many entries are kept, as in etcd. A member that misses a discarded entry gets a snapshot. */
const keptEntries = 5_000
/** Enough for more than a month of an unstable cluster. */
const keptElections = 10_000

export class Cluster {
  readonly clock: Clock
  readonly members: readonly Member[]
  readonly leases: Leases
  readonly elections: SimulatedElection[] = []
  id: bigint
  readonly #options: ClusterOptions
  readonly #ending = new AbortController()
  readonly #electionTimeoutMs: number
  /** A new etcd elects its first leader in term 2. */
  #term = 2n
  #leader: Member | null = null
  #entries: RaftEntry[] = []
  #lastIndex = 0n
  #electing = false
  readonly #waiters: (() => void)[] = []

  constructor(options: ClusterOptions) {
    this.#options = options
    this.clock = options.clock
    this.#electionTimeoutMs = options.electionTimeoutMs ?? 1_000
    const token = options.token ?? 'etcd-cluster'
    this.id = clusterIdOf(options.members, token)
    this.members = options.members.map(
      (config) => new Member(config, memberIdOf(config, token), this.clock, this.#ending.signal),
    )
    const leading = {
      keyspace: () => this.#leader?.state.keyspace ?? null,
      revoke: async (id: bigint) => {
        if (this.#leader === null) return
        await this.propose(this.#leader, ({ keyspace }) => ({ commit: keyspace.revoke(id), response: null }))
      },
    }
    this.leases = new Leases(leading, this.clock, this.#ending.signal)
    if (options.savedState) this.#resume(options.savedState)
    const first = this.members.find((member) => !member.config.isLearner)
    if (first !== undefined) this.#setLeader(first, false)
  }

  get leader(): Member | null {
    return this.#leader
  }

  close(): void {
    this.#ending.abort()
    this.#wake()
  }

  /** Commits an entry and waits until `member` has applied it. Rejects if `run` throws on that member. */
  async propose<T>(member: Member, run: (state: MemberData) => Applied<T>): Promise<T> {
    await this.#waitForLeader(member)
    const outcome = await new Promise<Outcome>((resolve) => this.#commit(run, { member, resolve }))
    if ('error' in outcome) throw outcome.error
    // The cast is safe, because `run` produced the response.
    return outcome.response as T
  }

  /** Resolves when the member has applied everything committed before the call, so that a read is not stale. */
  async readIndex(member: Member): Promise<void> {
    await this.#waitForLeader(member)
    await member.applied(this.#lastIndex)
  }

  /** Stops the member's process. In a graceful stop, a leader first transfers leadership. */
  stop(member: Member, how: 'asked' | 'killed' = 'asked'): void {
    const successor = this.#reachable().find((other) => other !== member && !other.config.isLearner)
    if (how === 'asked' && this.#leader === member && successor !== undefined) this.moveLeader(successor)
    member.isRunning = false
    this.#checkLeadership()
  }

  start(member: Member): void {
    member.isRunning = true
    member.leaderId = 0n
    this.#rejoin(member)
  }

  /** Partitions the member from its peers. Clients can still reach it. */
  isolate(member: Member): void {
    member.isConnected = false
    this.#checkLeadership()
  }

  reconnect(member: Member): void {
    member.isConnected = true
    this.#rejoin(member)
  }

  moveLeader(to: Member): void {
    if (!this.#reachable().includes(to) || to.config.isLearner) throw etcdError('badTransferee')
    if (to === this.#leader) return
    this.#term++
    this.#setLeader(to, true)
  }

  /** Restarts all members from the backup. With the same token, all IDs stay the same. */
  restore(backup: Keyspace, token: string): void {
    const configs = this.members.map(({ config }) => config)
    this.id = clusterIdOf(configs, token)
    this.#entries = []
    this.#lastIndex = BigInt(configs.length)
    this.#term = 2n
    for (const member of this.members) {
      member.id = memberIdOf(member.config, token)
      member.isConnected = true
      member.isRunning = true
      member.replaceState({ keyspace: backup, alarms: new Map() }, this.#lastIndex)
      member.term = this.#term
    }
    this.leases.extendAll()
    const first = this.members.find((member) => !member.config.isLearner)
    if (first !== undefined) this.#setLeader(first, false)
  }

  #resume({ keyspace, index, term }: SavedState): void {
    this.#lastIndex = index
    this.#term = term + 1n
    for (const member of this.members) {
      member.replaceState({ keyspace, alarms: new Map() }, index)
      member.term = term
    }
  }

  #commit(run: RaftEntry['run'], proposer: RaftEntry['proposer']): void {
    this.#lastIndex++
    const entry: RaftEntry = {
      index: this.#lastIndex,
      term: this.#term,
      committedMs: this.clock.nowMs(),
      run,
      proposer,
    }
    this.#entries.push(entry)
    if (this.#entries.length > 2 * keptEntries) this.#entries = this.#entries.slice(-keptEntries)
    for (const member of this.#reachable()) member.enqueue(entry)
  }

  async #waitForLeader(member: Member): Promise<void> {
    const untilMs = this.clock.nowMs() + requestTimeoutMs
    while (this.#leader === null || !member.isConnected || !member.isRunning) {
      const leftMs = untilMs - this.clock.nowMs()
      if (leftMs <= 0 || this.#ending.signal.aborted || !member.isRunning) throw etcdError('timeout')
      const sleepAbort = new AbortController()
      this.#waiters.push(() => sleepAbort.abort())
      await this.clock.sleep(leftMs, sleepAbort.signal)
    }
  }

  #wake(): void {
    for (const wake of this.#waiters.splice(0)) wake()
  }

  #reachable(): Member[] {
    return this.members.filter((member) => member.isRunning && member.isConnected)
  }

  get #hasQuorum(): boolean {
    const voters = this.members.filter(({ config }) => !config.isLearner)
    return this.#reachable().filter(({ config }) => !config.isLearner).length * 2 > voters.length
  }

  #checkLeadership(): void {
    const leads = this.#leader?.isRunning && this.#leader.isConnected && this.#hasQuorum
    if (!leads && !this.#electing) void this.#elect()
    for (const member of this.members) if (!member.isConnected) void this.#forgetLeader(member)
  }

  /** A partitioned member forgets its leader after the election timeout. */
  async #forgetLeader(member: Member): Promise<void> {
    await this.clock.sleep(this.#electionTimeoutMs, this.#ending.signal)
    if (!member.isConnected) member.leaderId = 0n
  }

  async #elect(): Promise<void> {
    this.#electing = true
    const { random } = this.#options
    const signal = this.#ending.signal
    // Commits stop now, but the other members notice only after their election timeout.
    this.#leader = null
    await this.clock.sleep(this.#electionTimeoutMs * (1 + random()), signal)
    for (const member of this.members) if (member.isRunning) member.leaderId = 0n
    while (!this.#hasQuorum && !signal.aborted) {
      const sleepAbort = new AbortController()
      this.#waiters.push(() => sleepAbort.abort())
      await this.clock.sleep(this.#electionTimeoutMs, sleepAbort.signal)
    }
    await this.clock.sleep(5 + random() * 45, signal)
    this.#electing = false
    if (signal.aborted) return
    const candidates = this.#reachable().filter(({ config }) => !config.isLearner)
    const elected = candidates[Math.floor(random() * candidates.length)]
    if (elected === undefined || !this.#hasQuorum) return void this.#elect()
    // A split vote adds a term without a leader.
    this.#term += random() < 0.1 ? 2n : 1n
    this.#setLeader(elected, false)
  }

  #setLeader(leader: Member, wasTransfer: boolean): void {
    this.#leader = leader
    this.elections.push({ atMs: this.clock.nowMs(), term: this.#term, leaderId: leader.id, wasTransfer })
    if (this.elections.length > keptElections) this.elections.shift()
    for (const member of this.#reachable()) member.leaderId = leader.id
    this.leases.extendAll()
    const term = this.#term
    void this.clock.sleep(firstEntryMs, this.#ending.signal).then(() => {
      // The first entry of a term is empty. Members report the previous term until they apply it.
      if (this.#term === term && this.#leader === leader) this.#commit(() => ({ commit: null, response: null }), null)
    })
    this.#wake()
  }

  /** Sends a returning member the entries that it missed, or a snapshot if they are no longer kept. */
  #rejoin(member: Member): void {
    if (!member.isRunning || !member.isConnected) return
    const missed = this.#entries.filter((entry) => entry.index > member.committedIndex)
    const source = this.#leader ?? this.#reachable().find((other) => other !== member)
    if (BigInt(missed.length) === this.#lastIndex - member.committedIndex)
      for (const entry of missed) member.enqueue(entry)
    else if (source !== undefined) member.replaceState(source.state, source.appliedIndex)
    if (this.#leader !== null) member.leaderId = this.#leader.id
    this.#wake()
    this.#checkLeadership()
  }
}

function idOf(...parts: readonly string[]): bigint {
  return createHash('sha1').update(parts.join('\n')).digest().readBigUInt64BE(0)
}

function memberIdOf(config: MemberConfig, token: string): bigint {
  return idOf(config.peerUrl, token)
}

function clusterIdOf(configs: readonly MemberConfig[], token: string): bigint {
  return idOf(...configs.map((config) => String(memberIdOf(config, token))).sort())
}
