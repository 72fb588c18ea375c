import type { Clock } from '../core/clock'
import { type Commit, Keyspace } from './keyspace'

/** What consensus has decided, in order; each member runs it on its own state. */
export interface Entry {
  readonly index: bigint
  readonly term: bigint
  readonly decidedMs: number
  /** Deterministic: the same on every member. What it throws is the answer to whoever asked. */
  readonly run: (state: MemberState) => Applied<unknown>
  /** Member that was asked, and how it is told. */
  readonly asked: { readonly member: Member; readonly answer: (result: Outcome) => void } | null
}

export interface Applied<T> {
  readonly commit: Commit | null
  readonly response: T
}

export type Outcome = { readonly response: unknown } | { readonly error: unknown }

/** The replicated state that is not the keyspace: alarms, by `member id/type`. */
export interface MemberState {
  readonly keyspace: Keyspace
  readonly alarms: Map<string, { readonly memberId: bigint; readonly type: number }>
}

export interface MemberPlace {
  readonly name: string
  readonly clientUrl: string
  readonly peerUrl: string
  readonly isLearner?: boolean
}

/**
 * One member: its copy of the state, how far it has applied, whom it takes for the leader. It may lag, be cut off from
 * its peers, or be stopped; the cluster decides what that means for the others.
 */
export class Member {
  readonly place: MemberPlace
  id: bigint
  state: MemberState = { keyspace: new Keyspace(), alarms: new Map() }
  /** 0n while it knows none. */
  leaderId = 0n
  /** Of the last applied entry, as in every header that it writes. */
  term = 0n
  appliedIndex = 0n
  /** What it knows to be decided: more than it has applied, while it lags. */
  committedIndex = 0n
  isRunning = true
  /** False: it neither hears nor reaches the other members. */
  isConnected = true
  /** From decision to application. */
  lagMs = 0
  /** Told of every revision as it is applied here. */
  onCommit: (commit: Commit) => void = () => undefined
  /** Told of every entry, whatever it did; null: it changed no key. */
  onApplied: (entry: Entry, commit: Commit | null) => void = () => undefined
  /** Told when its past was replaced: a snapshot from the leader, or a restored backup. */
  onReplaced: () => void = () => undefined
  readonly #clock: Clock
  readonly #ended: AbortSignal
  #queue: Entry[] = []
  #applying = false
  #nap = new AbortController()
  #waiting: { readonly index: bigint; readonly done: () => void }[] = []

  constructor(place: MemberPlace, id: bigint, clock: Clock, ended: AbortSignal) {
    this.place = place
    this.id = id
    this.#clock = clock
    this.#ended = ended
  }

  /** Entries come in order; each is applied once its time has come. */
  take(entry: Entry): void {
    this.#queue.push(entry)
    this.committedIndex = entry.index
    void this.#apply()
  }

  setLag(lagMs: number): void {
    this.lagMs = lagMs
    this.#nap.abort()
  }

  /** Resolves once everything up to the index is applied here. */
  applied(index: bigint): Promise<void> {
    if (this.appliedIndex >= index) return Promise.resolve()
    return new Promise((done) => this.#waiting.push({ index, done }))
  }

  /** Takes over another member's state whole; the term stays as it was until the next entry, as in etcd. */
  replaceState(state: MemberState, index: bigint): void {
    for (const { asked } of this.#queue) asked?.answer({ error: new Error('the entry was superseded by a snapshot') })
    this.#queue = []
    this.state = { keyspace: state.keyspace.clone(), alarms: new Map(state.alarms) }
    this.committedIndex = index
    this.#reached(index)
    this.onReplaced()
  }

  async #apply(): Promise<void> {
    if (this.#applying) return
    this.#applying = true
    for (let next = this.#queue[0]; next !== undefined && !this.#ended.aborted; next = this.#queue[0]) {
      const waitMs = next.decidedMs + this.lagMs - this.#clock.nowMs()
      if (waitMs > 0) {
        this.#nap = new AbortController()
        await this.#clock.sleep(waitMs, AbortSignal.any([this.#nap.signal, this.#ended]))
      } else {
        this.#queue.shift()
        this.#run(next)
      }
    }
    this.#applying = false
  }

  #run(entry: Entry): void {
    const { run, asked, term, index } = entry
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
    this.#reached(index)
    this.onApplied(entry, commit)
    if (commit !== null) this.onCommit(commit)
    if (asked?.member === this) asked.answer(outcome)
  }

  #reached(index: bigint): void {
    this.appliedIndex = index
    const ready = this.#waiting.filter((one) => one.index <= index)
    this.#waiting = this.#waiting.filter((one) => one.index > index)
    for (const { done } of ready) done()
  }
}
