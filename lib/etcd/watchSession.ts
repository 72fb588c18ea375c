import type { ClusterSettings } from '../config/settings'
import { createBackoff } from '../core/backoff'
import type { Clock } from '../core/clock'
import { ScopeError } from '../core/errors'
import { foreignCluster, mostSpecific } from './callFailure'
import { parseEndpoint } from './endpoint'
import { fragmentsAfter, noFragments, usualFragments } from './fragments'
import { heldAlone, isHeldAlone, type Others } from './heldByMost'
import { ItemQueue } from './itemQueue'
import type { KeyRange } from './keyRanges'
import { linearizableRead } from './linearizableRead'
import { connectMember, type MemberConnection } from './memberConnection'
import { type Contradiction, type Stay, type StayEnd, watchAt } from './watchEndpoint'
import type { WatchItem } from './watchItem'
import { defaultWatchLimits, type WatchLimits } from './watchLimits'
import type { Run } from './watchSegment'
import type { ResponseHeader } from './wire/header'

/**
 * The watch over the whole keyspace, from one revision on, for as long as the signal allows: every event once, in
 * order, whole revisions, over cut connections and lost members. It resumes from the last delivered event, never from
 * a header. It ends by itself only with `missing`, `compacted` or `restored`, and throws only what a person must mend (login,
 * permission, TLS), once every endpoint has said so.
 */

export interface WatchKeyspaceOptions extends Pick<Others, 'headRevision' | 'newestRevision' | 'hasDiverged'> {
  readonly settings: ClusterSettings
  /** Absent: the whole keyspace. */
  readonly range?: KeyRange
  /** Where to watch, in order of preference; by default the settings' endpoints. */
  readonly endpoints?: () => readonly string[]
  /** Decides whether the cluster with this other ID has replaced the expected one. By default the endpoints vote. */
  readonly isReplacedBy?: (clusterId: string) => Promise<boolean>
  /** Everything up to here is had already; 0n: from the beginning. */
  readonly afterRevision: bigint
  /** Hex; null before the first contact. */
  readonly expectedClusterId: string | null
  readonly clock: Clock
  readonly signal: AbortSignal
  /**
   * Awaited at each connection before the watch is opened there, with the header of a linearizable read and the revision
   * that was delivered last: null when what was recorded is this cluster's past, otherwise the reason for a new epoch,
   * which counts only once other endpoints were asked too. A ScopeError that it rejects with counts as a lost connection.
   */
  readonly continues?: (
    connection: MemberConnection,
    header: ResponseHeader,
    delivered: bigint,
    signal: AbortSignal,
  ) => Promise<string | null>
  readonly limits?: Partial<WatchLimits>
}

export async function* watchKeyspace(options: WatchKeyspaceOptions): AsyncGenerator<WatchItem, void, undefined> {
  const own = new AbortController()
  const signal = AbortSignal.any([options.signal, own.signal])
  const session = new WatchSession({ ...options, signal })
  const running = session.run()
  try {
    yield* session.queue.drain()
  } finally {
    own.abort()
    await running
  }
}

/** And the rest of the last revision. */
const eventsAnItem = 4_000

const permanent: ReadonlySet<string> = new Set([
  'UNAUTHENTICATED',
  'PERMISSION_DENIED',
  'TLS',
  'BAD_SETTING',
  'UNSUPPORTED',
])

class WatchSession {
  readonly queue: ItemQueue<WatchItem>
  readonly #options: WatchKeyspaceOptions
  readonly #limits: WatchLimits
  #resume: () => void = () => undefined
  /** Revision of the last delivered event, or a genuine progress: the only resume point. */
  #cursor: bigint
  #clusterId: string | null
  #fragments = usualFragments
  #missing: { readonly from: bigint; readonly stays: number } | null = null

  constructor(options: WatchKeyspaceOptions) {
    this.#options = options
    this.#limits = { ...defaultWatchLimits, ...options.limits }
    this.#cursor = options.afterRevision
    this.#clusterId = options.expectedClusterId
    this.queue = new ItemQueue({ bytes: this.#limits.queueBytes, count: this.#limits.queueEvents }, () =>
      this.#resume(),
    )
  }

  /** Read each time, because members are added and removed while the session runs. */
  get #endpoints(): readonly string[] {
    return this.#options.endpoints?.() ?? this.#options.settings.endpoints
  }

  get #others(): Others {
    return { ...this.#options, endpoints: this.#endpoints }
  }

  /** Never rejects: an error goes to the consumer, behind what was delivered before. */
  async run(): Promise<void> {
    try {
      await this.#stayWhereverPossible()
      this.queue.end()
    } catch (error) {
      this.queue.end(error)
    }
  }

  async #stayWhereverPossible(): Promise<void> {
    const { clock, signal } = this.#options
    const backoff = createBackoff({ firstMs: 100, limitMs: 5_000 })
    let failures = 0
    let refusals = 0
    const causes = new Map<string, ScopeError>()
    for (let turn = 0; !signal.aborted; turn++) {
      const endpoint = this.#endpoints[turn % this.#endpoints.length]
      if (endpoint === undefined) throw new ScopeError('BAD_SETTING', 'There is no endpoint to watch.')
      const end = await this.#stayAt(endpoint, () => {
        failures = 0
        refusals = 0
        causes.clear()
        backoff.reset()
      })
      if (end.kind === 'aborted') return
      if (end.kind === 'crowded') {
        this.#fragments = noFragments
        // The same member once more.
        turn--
        continue
      }
      if (end.kind === 'compacted' || end.kind === 'restored') return this.#finish(end)
      this.#fragments = fragmentsAfter(this.#fragments, end.error)
      causes.set(endpoint, end.error)
      const cause = mostSpecific([end.error, ...this.#endpoints.flatMap((other) => causes.get(other) ?? [])])
      this.#connection('lost', endpoint, cause)
      if (end.kind === 'missing' && this.#isMissingForGood(end)) return this.#finish(end)
      // A refusal on a watch that had been open is most often an expired token: the next stay logs in anew.
      if (end.kind === 'failed' && !end.opened && permanent.has(end.error.code)) refusals++
      else refusals = 0
      if (refusals >= this.#endpoints.length) throw cause
      failures++
      if (failures % this.#endpoints.length === 0) await clock.sleep(backoff.next(), signal)
    }
  }

  async #stayAt(endpoint: string, onOpen: () => void): Promise<StayEnd> {
    const { settings, clock, signal } = this.#options
    this.#connection('connecting', endpoint, null)
    const connection = connectMember(endpoint, settings, clock)
    const stay: Stay = {
      connection,
      range: this.#options.range,
      afterRevision: this.#cursor,
      settings,
      limits: this.#limits,
      fragments: this.#fragments,
      clock,
      signal,
      others: this.#others,
      contradiction: (header) => this.#contradiction(connection, header),
      isBetterElsewhere: (header) => this.#isBetterElsewhere(endpoint, header),
      onOpen: (header) => {
        onOpen()
        this.#clusterId = header.clusterId
        this.#connection('open', endpoint, null)
      },
      deliver: (run, liveFrom) => this.#deliver(run, liveFrom),
      progress: (through) => {
        this.#cursor = through
        this.queue.push({ kind: 'progress', through }, 0, 1)
      },
      late: (events) => this.queue.push({ kind: 'late', events, receivedAtMs: clock.nowMs() }, 0, events.length),
      isFull: () => this.queue.isFull,
      onRoom: (resume) => {
        this.#resume = resume
      },
    }
    try {
      return await watchAt(stay)
    } finally {
      connection.close()
    }
  }

  /**
   * One answer is no proof of another past: a member may have diverged, answer with an old head right after a failover,
   * or belong to another cluster behind the same address. Only when most endpoints that answer contradict the record,
   * asked over new connections for some seconds, it has ended: after a restore, or where it was begun at the one member
   * that has diverged.
   */
  async #contradiction(connection: MemberConnection, header: ResponseHeader): Promise<Contradiction | null> {
    const { clock, signal } = this.#options
    const reason = await this.#reasonAgainst(connection, header)
    if (reason === null) {
      const { endpoint } = connection
      const hasNews = header.revision > this.#cursor || this.#others.hasDiverged?.(endpoint)
      const isLeft = hasNews && (await this.#isBetterElsewhere(endpoint, header))
      return isLeft ? { kind: 'passing', error: heldAlone(header, endpoint) } : null
    }
    const { isReplacedBy } = this.#options
    if (isReplacedBy && this.#clusterId !== null && header.clusterId !== this.#clusterId) {
      if (await isReplacedBy(header.clusterId)) return { kind: 'restored', header, reason }
      return { kind: 'passing', error: foreignCluster(connection.endpoint, header.clusterId, this.#clusterId) }
    }
    let isRecordedPastAlive = false
    for (let look = 0; look < this.#limits.restoredLooks; look++) {
      await clock.sleep(1_000, signal)
      if (signal.aborted) throw new ScopeError('UNREACHABLE', 'The watch was cancelled.')
      const goOn = await Promise.all(this.#endpoints.map((endpoint) => this.#goesOnAt(endpoint)))
      const goingOn = goOn.filter((one) => one === true).length
      isRecordedPastAlive = goingOn > 0
      if (goingOn === 0 || goingOn < goOn.filter((one) => one === false).length) continue
      const { authority } = parseEndpoint(connection.endpoint)
      const sentence = `${authority} was skipped because its data conflicts with the recorded history and the other members: ${reason}.`
      return { kind: 'passing', error: new ScopeError('UNREACHABLE', sentence) }
    }
    if (this.#clusterId !== null && header.clusterId !== this.#clusterId) return { kind: 'restored', header, reason }
    const cause = isRecordedPastAlive ? 'recorded from a member that has diverged' : 'restored from a backup'
    return { kind: 'restored', header, reason: `${cause}: ${reason}` }
  }

  /**
   * True for a member that holds alone what it tells, if there is where to go: to one at which the record continues, or
   * to so many that contradict it that a new epoch begins there. Otherwise it is better than nothing.
   */
  async #isBetterElsewhere(endpoint: string, header: ResponseHeader): Promise<boolean> {
    if (!(await isHeldAlone(header, endpoint, this.#others))) return false
    const others = this.#endpoints.filter((other) => other !== endpoint)
    const goOn = await Promise.all(others.map((other) => this.#goesOnAt(other)))
    return goOn.includes(true) || goOn.filter((one) => one === false).length > 1
  }

  /** Null when it does not answer. */
  async #goesOnAt(endpoint: string): Promise<boolean | null> {
    const { settings, clock, signal } = this.#options
    const connection = connectMember(endpoint, settings, clock)
    try {
      const header = await linearizableRead(connection, { signal, deadlineMs: 2_000 })
      // A member of another cluster has no vote on the history of this one.
      if (this.#clusterId !== null && header.clusterId !== this.#clusterId) return null
      return (await this.#reasonAgainst(connection, header)) === null
    } catch (error) {
      if (error instanceof ScopeError) return null
      throw error
    } finally {
      connection.close()
    }
  }

  /** Null when the record continues with what answered. The header's term is no reason: a follower may report an old one. */
  async #reasonAgainst(connection: MemberConnection, header: ResponseHeader): Promise<string | null> {
    if (this.#clusterId !== null && header.clusterId !== this.#clusterId) {
      return `cluster id changed from ${this.#clusterId} to ${header.clusterId}`
    }
    const otherPast = await this.#options.continues?.(connection, header, this.#cursor, this.#options.signal)
    if (otherPast) return otherPast
    if (header.revision >= this.#cursor) return null
    return `the cluster's head is revision ${header.revision}, below ${this.#cursor}, which was seen before`
  }

  /** Another stay, best at another member, may still bring them; when none does, only a read of the keyspace helps. */
  #isMissingForGood({ from }: Extract<StayEnd, { kind: 'missing' }>): boolean {
    const stays = this.#missing?.from === from ? this.#missing.stays + 1 : 1
    this.#missing = { from, stays }
    return stays > Math.max(2, this.#endpoints.length)
  }

  #deliver(run: Run, liveFrom: bigint | null): void {
    const split = liveFrom === null ? run.events.length : run.events.findIndex((event) => event.modRevision >= liveFrom)
    const old = split === -1 ? run.events.length : split
    this.#push(run, 0, old, true)
    this.#push(run, old, run.events.length, false)
  }

  /** In pieces: each step behind the queue holds an item or two, however large. */
  #push({ events: all, bytes }: Run, from: number, to: number, catchingUp: boolean): void {
    for (let start = from, end = from; start < to; start = end) {
      end = Math.min(to, start + eventsAnItem)
      const through = all[end - 1]?.modRevision ?? this.#cursor
      while (end < to && all[end]?.modRevision === through) end++
      const events = end - start === all.length ? all : all.slice(start, end)
      this.#cursor = through
      this.#fragments = usualFragments
      const item = { kind: 'events', events, through, receivedAtMs: this.#options.clock.nowMs(), catchingUp } as const
      this.queue.push(item, bytes * (events.length / all.length), events.length)
    }
  }

  #finish(end: Extract<StayEnd, { kind: 'missing' | 'compacted' | 'restored' }>): void {
    if (end.kind === 'missing') {
      this.queue.push({ kind: 'missing', through: end.through }, 0, 1)
      return
    }
    if (end.kind === 'compacted') {
      this.queue.push({ kind: 'compacted', compactRevision: end.compactRevision }, 0, 1)
      return
    }
    const { header, reason } = end
    const { clusterId: etcdClusterId, revision: headRevision } = header
    this.queue.push({ kind: 'restored', etcdClusterId, headRevision, reason }, 0, 1)
  }

  #connection(state: 'connecting' | 'open' | 'lost', endpoint: string, error: ScopeError | null): void {
    const etcdClusterId = state === 'open' ? this.#clusterId : null
    this.queue.push({ kind: 'connection', state, endpoint, error, etcdClusterId }, 0, 1)
  }
}
