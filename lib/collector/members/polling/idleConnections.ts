import type { MemberExit } from '../../../contract'
import type { Clock } from '../../../core/clock'
import { compareVersions } from '../../../etcd'
import type { Disconnect } from '../../../members/polls/leaderTransition'
import type { TermLeader } from '../../../members/polls/leaderView'
import type { ListedMember, MemberTransport } from '../memberTransport'
import type { KnownMember } from './knownMembers'

/** If a member still responds this long after a disconnect, it has restarted or a proxy caused it, so connect again. */
const survivedMs = 1_000
const retryMs = 10_000
/** A handover takes a few milliseconds, so a poll after this delay normally sees its result. */
const handoverMs = 50
/** A member that stops can keep responding for this long after it has ended the idle connection. */
const stoppingMs = 10_000

const exits: Readonly<Record<Disconnect['kind'], MemberExit>> = {
  announced: 'announced',
  abrupt: 'unannounced',
  closed: 'unknown',
}

export type OnExit = (member: Pick<ListedMember, 'id' | 'name'>, exit: MemberExit, atMs: number) => void

interface Connection {
  readonly endpoint: string
  readonly abort: AbortController
  isOpen: boolean
  disconnect: Disconnect | null
  reconnectAtMs: number
}

/** Keeps one idle connection to each member, to learn when and how it stops (ADR 0058). */
export class IdleConnections {
  readonly #transport: Pick<MemberTransport, 'connectionEnd'>
  readonly #clock: Clock
  readonly #onExit: OnExit
  readonly #connections = new Map<string, Connection>()
  /** When each member last ended a connection. It outlives that connection, because the next attempt can fail. */
  readonly #endedMs = new Map<string, number>()
  #leader: TermLeader | null = null
  #wake = new AbortController()

  constructor(transport: Pick<MemberTransport, 'connectionEnd'>, clock: Clock, onExit: OnExit) {
    this.#transport = transport
    this.#clock = clock
    this.#onExit = onExit
  }

  /** How the connection to the last known leader ended, if it has. */
  get leaderDisconnect(): Disconnect | null {
    return this.#connections.get(this.#leader?.memberId ?? '')?.disconnect ?? null
  }

  /** Call it after each poll. A connection to one of the `shared` endpoints could lead to any member. */
  follow(leader: TermLeader | null, members: readonly KnownMember[], shared: ReadonlySet<string>): void {
    const isNewLeader = this.#leader?.term !== leader?.term || this.#leader?.memberId !== leader?.memberId
    this.#leader = leader
    // A disconnect from before an election says nothing about the leader that it has elected.
    if (isNewLeader && leader !== null && this.leaderDisconnect !== null) this.#drop(leader.memberId)
    const isListed = (id: string) => members.some((one) => one.id === id)
    for (const [id, { endpoint, isOpen }] of this.#connections)
      if (!isListed(id) || (isOpen && shared.has(endpoint))) this.#drop(id)
    for (const id of this.#endedMs.keys()) if (!isListed(id)) this.#endedMs.delete(id)
    for (const member of members) {
      const { id, liveness, endpoint, requestedMs, status } = member
      if (liveness !== 'answered' || endpoint === null || requestedMs === null || shared.has(endpoint)) continue
      const known = this.#connections.get(id)
      if (known?.endpoint === endpoint && requestedMs < known.reconnectAtMs) continue
      // The disconnect of a leader that no longer leads is the evidence for a change that is still being derived.
      const leads = status?.leader === id && status.raftTerm === leader?.term
      if (id === leader?.memberId && known?.disconnect && !leads) continue
      void this.#hold(member, endpoint)
    }
  }

  /** Reports how a member went down that has not responded since `sinceMs`, unless its connection has told already. */
  noteDown(member: KnownMember, sinceMs: number): void {
    const connection = this.#connections.get(member.id)
    const hasTold = sinceMs - (this.#endedMs.get(member.id) ?? Number.NEGATIVE_INFINITY) <= stoppingMs
    if (connection?.isOpen) {
      // A host that loses power closes nothing, so the connection is replaced when the member responds again.
      connection.reconnectAtMs = sinceMs
      this.#onExit(member, 'unannounced', sinceMs)
    } else if (!hasTold) this.#onExit(member, 'unknown', sinceMs)
  }

  /** Waits until the next poll is due. A disconnect of the leader ends the wait early. */
  async waitForPoll(ms: number, signal: AbortSignal): Promise<void> {
    if (signal.aborted) return
    const wake = () => this.#wake.abort()
    signal.addEventListener('abort', wake)
    await this.#clock.sleep(ms, this.#wake.signal)
    signal.removeEventListener('abort', wake)
    if (this.#wake.signal.aborted) this.#wake = new AbortController()
  }

  close(): void {
    for (const id of this.#connections.keys()) this.#drop(id)
  }

  #drop(memberId: string): void {
    this.#connections.get(memberId)?.abort.abort()
    this.#connections.delete(memberId)
  }

  async #hold({ id, name, status }: KnownMember, endpoint: string): Promise<void> {
    this.#drop(id)
    const announcesShutdown = endpoint.startsWith('https:') || compareVersions(status?.version ?? '0.0.0', '3.5.0') >= 0
    const abort = new AbortController()
    const connection: Connection = { endpoint, abort, isOpen: true, disconnect: null, reconnectAtMs: Infinity }
    this.#connections.set(id, connection)
    // The error can be ignored, because polls use the same address and credentials and report the cause.
    const end = await this.#transport.connectionEnd?.(endpoint, abort.signal).catch(() => 'failed' as const)
    connection.isOpen = false
    if (end === undefined || abort.signal.aborted) return
    const atMs = this.#clock.nowMs()
    connection.reconnectAtMs = atMs + (end === 'failed' ? retryMs : survivedMs)
    if (end === 'failed') return
    connection.disconnect = { atMs, kind: end === 'closed' && announcesShutdown ? 'abrupt' : end }
    this.#endedMs.set(id, atMs)
    this.#onExit({ id, name }, exits[connection.disconnect.kind], atMs)
    if (id !== this.#leader?.memberId) return
    await this.#clock.sleep(handoverMs, abort.signal)
    this.#wake.abort()
  }
}
