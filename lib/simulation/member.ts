import type { Clock } from '../core/clock'
import { linkedAbort } from '../core/time/linkedAbort'
import { type Commit, Keyspace } from './keyspace'

/** A committed Raft entry. Each member applies the entries to its own state, in order. */
export interface RaftEntry {
  readonly index: bigint
  readonly term: bigint
  readonly committedMs: number
  /** Applies the entry to a member's state, and must be deterministic. A thrown error is sent to `proposer`. */
  readonly run: (state: MemberData) => Applied<unknown>
  /** The member that received the request, and the callback for the result. */
  readonly proposer: { readonly member: Member; readonly resolve: (result: Outcome) => void } | null
}

export interface Applied<T> {
  readonly commit: Commit | null
  readonly response: T
}

export type Outcome = { readonly response: unknown } | { readonly error: unknown }

/** The replicated state. Alarms are keyed by `member id/type`. */
export interface MemberData {
  readonly keyspace: Keyspace
  readonly alarms: Map<string, { readonly memberId: bigint; readonly type: number }>
}

export interface MemberConfig {
  readonly name: string
  readonly clientUrl: string
  readonly peerUrl: string
  readonly isLearner?: boolean
}

/**
 * One member's copy of the state, its applied index and its view of the leader. It can lag, be partitioned or be
 * stopped. `Cluster` decides how that affects the other members.
 */
export class Member {
  readonly config: MemberConfig
  id: bigint
  state: MemberData = { keyspace: new Keyspace(), alarms: new Map() }
  /** The ID of the leader that this member knows, or 0n if it knows none. */
  leaderId = 0n
  /** The term of the last applied entry. It appears in every response header. */
  term = 0n
  appliedIndex = 0n
  /** The last committed Raft index. It is ahead of `appliedIndex` while the member lags. */
  committedIndex = 0n
  isRunning = true
  /** False while it is partitioned from its peers. */
  isConnected = true
  /** The delay between committing and applying an entry. */
  lagMs = 0
  /** Called for each revision that this member applies. */
  onCommit: (commit: Commit) => void = () => undefined
  /** Called for each applied entry. `commit` is null if it changed no key. */
  onApplied: (entry: RaftEntry, commit: Commit | null) => void = () => undefined
  /** Called when its state is replaced by a snapshot from the leader or by a restored backup. */
  onReplaced: () => void = () => undefined
  readonly #clock: Clock
  readonly #ended: AbortSignal
  #queue: RaftEntry[] = []
  #applying = false
  #sleepAbort = linkedAbort()
  #waiting: { readonly index: bigint; readonly done: () => void }[] = []

  constructor(config: MemberConfig, id: bigint, clock: Clock, ended: AbortSignal) {
    this.config = config
    this.id = id
    this.#clock = clock
    this.#ended = ended
  }

  /** Queues a committed entry, which is applied after `lagMs`. Entries must arrive in order. */
  enqueue(entry: RaftEntry): void {
    this.#queue.push(entry)
    this.committedIndex = entry.index
    void this.#apply()
  }

  setLag(lagMs: number): void {
    this.lagMs = lagMs
    this.#sleepAbort.abort()
  }

  applied(index: bigint): Promise<void> {
    if (this.appliedIndex >= index) return Promise.resolve()
    return new Promise((done) => this.#waiting.push({ index, done }))
  }

  /** Replaces the state with a snapshot. As in etcd, the term is unchanged until the next entry. */
  replaceState(state: MemberData, index: bigint): void {
    for (const { proposer } of this.#queue)
      proposer?.resolve({ error: new Error('the entry was superseded by a snapshot') })
    this.#queue = []
    this.state = { keyspace: state.keyspace.clone(), alarms: new Map(state.alarms) }
    this.committedIndex = index
    this.#setApplied(index)
    this.onReplaced()
  }

  async #apply(): Promise<void> {
    if (this.#applying) return
    this.#applying = true
    for (let next = this.#queue[0]; next !== undefined && !this.#ended.aborted; next = this.#queue[0]) {
      const waitMs = next.committedMs + this.lagMs - this.#clock.nowMs()
      if (waitMs > 0) {
        this.#sleepAbort = linkedAbort(this.#ended)
        await this.#clock.sleep(waitMs, this.#sleepAbort.signal).then(this.#sleepAbort.release)
      } else {
        this.#queue.shift()
        this.#run(next)
      }
    }
    this.#applying = false
  }

  #run(entry: RaftEntry): void {
    const { run, proposer, term, index } = entry
    let outcome: Outcome
    let commit: Commit | null = null
    try {
      const applied = run(this.state)
      commit = applied.commit
      outcome = { response: applied.response }
    } catch (error) {
      outcome = { error }
    }
    this.term = term
    this.#setApplied(index)
    this.onApplied(entry, commit)
    if (commit !== null) this.onCommit(commit)
    if (proposer?.member === this) proposer.resolve(outcome)
  }

  #setApplied(index: bigint): void {
    this.appliedIndex = index
    const ready = this.#waiting.filter((one) => one.index <= index)
    this.#waiting = this.#waiting.filter((one) => one.index > index)
    for (const { done } of ready) done()
  }
}
