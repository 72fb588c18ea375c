import type { ClusterSettings } from '../../config/settings'
import type { Clock } from '../../core/clock'
import { AppError } from '../../core/errors'
import { createBackoff } from '../../core/time/backoff'
import { linkedAbort } from '../../core/time/linkedAbort'
import { foreignCluster, mostSpecific } from '../connection/callFailure'
import { parseEndpoint } from '../connection/endpoint'
import { connectMember, type MemberConnection } from '../connection/memberConnection'
import type { KeyRange } from '../reads/keyRanges'
import { linearizableRead } from '../reads/linearizableRead'
import type { ResponseHeader } from '../wire/header'
import { defaultFragmentPlan, noFragments, planAfterFailure } from './fragments'
import { ItemQueue } from './itemQueue'
import { isUnconfirmed, type MajorityOptions, unconfirmedError } from './majority'
import { type AttemptEnd, type Contradiction, type HeadObserver, type WatchAttempt, watchAt } from './watchEndpoint'
import type { WatchHold } from './watchHold'
import type { WatchItem } from './watchItem'
import { defaultWatchLimits, type WatchLimits } from './watchLimits'
import type { Run } from './watchSegment'

/**
 * Watches the keyspace until the signal aborts. It delivers each event once, in order and in complete revisions, across
 * reconnects and member failures. It resumes after the last delivered event, never from a header. It ends on its own
 * only with `missing`, `compacted` or `restored`. It throws only errors that an operator must fix, such as a login,
 * permission or TLS error, after every endpoint has returned one. See lib/collector/README.md.
 */

export interface WatchKeyspaceOptions extends Pick<MajorityOptions, 'headRevision' | 'newestRevision' | 'hasDiverged'> {
  readonly settings: ClusterSettings
  /** Defaults to the whole keyspace. */
  readonly range?: KeyRange
  /** The endpoints to watch, in order of preference. Defaults to the configured ones. */
  readonly endpoints?: () => readonly string[]
  /**
   * Called when an endpoint reports an unexpected cluster ID. Returns true if that cluster has replaced the recorded
   * one. If omitted, the cluster counts as replaced when no endpoint continues the recorded history.
   */
  readonly isReplacedBy?: (clusterId: string) => Promise<boolean>
  /** The watch starts after this revision. 0n starts at the beginning. */
  readonly afterRevision: bigint
  /** The hex cluster ID, or null before the first contact. */
  readonly expectedClusterId: string | null
  readonly clock: Clock
  readonly signal: AbortSignal
  /**
   * Called on each connection before the watch opens, with the header of a linearizable read and the last delivered
   * revision. Returns null if the member continues the recorded history. Otherwise returns the reason for a new epoch,
   * which is then checked against the other endpoints. Rejecting with an AppError counts as a lost connection.
   */
  readonly continues?: (
    connection: MemberConnection,
    header: ResponseHeader,
    delivered: bigint,
    signal: AbortSignal,
  ) => Promise<string | null>
  readonly limits?: Partial<WatchLimits>
  readonly hold?: WatchHold | undefined
  readonly heads?: HeadObserver | undefined
}

export async function* watchKeyspace(options: WatchKeyspaceOptions): AsyncGenerator<WatchItem, void, undefined> {
  const sessionAbort = linkedAbort(options.signal)
  const { signal } = sessionAbort
  const session = new WatchSession({ ...options, signal })
  const running = session.run()
  try {
    yield* session.queue.drain()
  } finally {
    sessionAbort.abort()
    await running
  }
}

/** The target number of events in one watch item. An item can exceed it to complete its last revision. */
const eventsPerItem = 4_000

const permanentErrorCodes: ReadonlySet<string> = new Set([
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
  /** The revision of the last delivered event or confirmed progress. It is the only resume point. */
  #cursor: bigint
  #clusterId: string | null
  #fragments = defaultFragmentPlan
  #missing: { readonly from: bigint; readonly attempts: number } | null = null

  constructor(options: WatchKeyspaceOptions) {
    this.#options = options
    this.#limits = { ...defaultWatchLimits, ...options.limits }
    this.#cursor = options.afterRevision
    this.#clusterId = options.expectedClusterId
    const capacity = { bytes: this.#limits.queueBytes, count: this.#limits.queueEvents }
    this.queue = new ItemQueue(capacity, () => this.#resume(), options.hold)
  }

  /** Read each time, because members are added and removed while the session runs. */
  get #endpoints(): readonly string[] {
    return this.#options.endpoints?.() ?? this.#options.settings.endpoints
  }

  get #majority(): MajorityOptions {
    return { ...this.#options, endpoints: this.#endpoints }
  }

  /** Never rejects. An error reaches the consumer after the items that preceded it. */
  async run(): Promise<void> {
    try {
      await this.#watchWithFailover()
      this.queue.end()
    } catch (error) {
      this.queue.end(error)
    }
  }

  async #watchWithFailover(): Promise<void> {
    const { clock, signal } = this.#options
    const backoff = createBackoff({ firstMs: 100, limitMs: 5_000 })
    let failures = 0
    let permanentFailures = 0
    const causes = new Map<string, AppError>()
    for (let endpointIndex = 0; !signal.aborted; endpointIndex++) {
      const endpoint = this.#endpoints[endpointIndex % this.#endpoints.length]
      if (endpoint === undefined) throw new AppError('BAD_SETTING', 'There is no endpoint to watch.')
      const end = await this.#attemptAt(endpoint, () => {
        failures = 0
        permanentFailures = 0
        causes.clear()
        backoff.reset()
      })
      if (end.kind === 'aborted') return
      if (end.kind === 'reopen') {
        this.#fragments = noFragments
        endpointIndex--
        continue
      }
      if (end.kind === 'compacted' || end.kind === 'restored') return this.#finish(end)
      this.#fragments = planAfterFailure(this.#fragments, end.error)
      causes.set(endpoint, end.error)
      const cause = mostSpecific([end.error, ...this.#endpoints.flatMap((other) => causes.get(other) ?? [])])
      this.#reportConnection('lost', endpoint, cause)
      if (end.kind === 'missing' && this.#isPermanentlyMissing(end)) return this.#finish(end)
      // A denial on a watch that was open is usually an expired token. The next attempt logs in again.
      if (end.kind === 'failed' && !end.opened && permanentErrorCodes.has(end.error.code)) permanentFailures++
      else permanentFailures = 0
      if (permanentFailures >= this.#endpoints.length) throw cause
      failures++
      if (failures % this.#endpoints.length === 0) await clock.sleep(backoff.next(), signal)
    }
  }

  async #attemptAt(endpoint: string, onOpen: () => void): Promise<AttemptEnd> {
    const { settings, clock, signal } = this.#options
    this.#reportConnection('connecting', endpoint, null)
    const connection = connectMember(endpoint, settings, clock)
    const attempt: WatchAttempt = {
      connection,
      range: this.#options.range,
      afterRevision: this.#cursor,
      settings,
      limits: this.#limits,
      fragments: this.#fragments,
      clock,
      signal,
      majority: this.#majority,
      heads: this.#options.heads,
      contradiction: (header) => this.#contradiction(connection, header),
      shouldSwitchMember: (header) => this.#shouldSwitchMember(endpoint, header),
      onOpen: (header) => {
        onOpen()
        this.#clusterId = header.clusterId
        this.#reportConnection('open', endpoint, null)
      },
      deliver: (run, liveFrom) => this.#deliver(run, liveFrom),
      progress: (through) => {
        this.#cursor = through
        this.queue.push({ kind: 'progress', through }, 0, 1)
      },
      late: (events) => this.queue.push({ kind: 'late', events, receivedAtMs: clock.nowMs() }, 0, events.length),
      isFull: () => this.queue.isFull,
      onDrain: (resume) => {
        this.#resume = resume
      },
    }
    try {
      return await watchAt(attempt)
    } finally {
      connection.close()
    }
  }

  /**
   * Decides whether the recorded history has ended. One response is no proof, because the member may have diverged,
   * report an old head right after a failover, or belong to another cluster behind the same address. Most responding
   * endpoints must contradict the history for several seconds, over new connections. That happens after a restore, or
   * if the history was recorded from a diverged member.
   */
  async #contradiction(connection: MemberConnection, header: ResponseHeader): Promise<Contradiction | null> {
    const { clock, signal } = this.#options
    const reason = await this.#contradictionReason(connection, header)
    if (reason === null) {
      const { endpoint } = connection
      const needsConfirmation = header.revision > this.#cursor || this.#majority.hasDiverged?.(endpoint)
      const shouldSwitch = needsConfirmation && (await this.#shouldSwitchMember(endpoint, header))
      return shouldSwitch ? { kind: 'transient', error: unconfirmedError(header, endpoint) } : null
    }
    const { isReplacedBy } = this.#options
    if (isReplacedBy && this.#clusterId !== null && header.clusterId !== this.#clusterId) {
      if (await isReplacedBy(header.clusterId)) return { kind: 'restored', epochKind: 'replaced', header, reason }
      return { kind: 'transient', error: foreignCluster(connection.endpoint, header.clusterId, this.#clusterId) }
    }
    let isHistoryContinuedElsewhere = false
    let isConfirmed = false
    for (let check = 0; check < this.#limits.restoreChecks; check++) {
      await clock.sleep(1_000, signal)
      if (signal.aborted) throw new AppError('UNREACHABLE', 'The watch was cancelled.')
      const votes = await Promise.all(this.#endpoints.map((endpoint) => this.#continuesHistoryAt(endpoint)))
      const continuing = votes.filter((one) => one === true).length
      isHistoryContinuedElsewhere = continuing > 0
      isConfirmed = votes.includes(false)
      if (continuing === 0 || continuing < votes.filter((one) => one === false).length) continue
      const { authority } = parseEndpoint(connection.endpoint)
      const message = `${authority} was skipped because its data conflicts with the recorded history and the other members: ${reason}.`
      return { kind: 'transient', error: new AppError('UNREACHABLE', message) }
    }
    if (this.#clusterId !== null && header.clusterId !== this.#clusterId)
      return { kind: 'restored', epochKind: 'replaced', header, reason }
    // Silence confirms nothing. The member gets a last check with a longer deadline, which throws if it is down.
    if (
      !isConfirmed &&
      !(await this.#contradictionReason(connection, await linearizableRead(connection, { signal })))
    ) {
      return { kind: 'transient', error: unconfirmedError(header, connection.endpoint) }
    }
    const cause = isHistoryContinuedElsewhere ? 'recorded from a member that has diverged' : 'restored from a backup'
    const epochKind = isHistoryContinuedElsewhere ? 'diverged' : 'restored'
    return { kind: 'restored', epochKind, header, reason: `${cause}: ${reason}` }
  }

  /**
   * Decides whether to leave a member whose data the majority does not confirm. The watch needs somewhere to go: either
   * a member that continues the recorded history, or at least two that contradict it, which starts a new epoch.
   */
  async #shouldSwitchMember(endpoint: string, header: ResponseHeader): Promise<boolean> {
    if (!(await isUnconfirmed(header, endpoint, this.#majority))) return false
    const others = this.#endpoints.filter((other) => other !== endpoint)
    const votes = await Promise.all(others.map((other) => this.#continuesHistoryAt(other)))
    return votes.includes(true) || votes.filter((one) => one === false).length > 1
  }

  /** Whether the endpoint continues the recorded history. Null if it does not respond or is in another cluster. */
  async #continuesHistoryAt(endpoint: string): Promise<boolean | null> {
    const { settings, clock, signal } = this.#options
    const connection = connectMember(endpoint, settings, clock)
    try {
      const header = await linearizableRead(connection, { signal, deadlineMs: 2_000 })
      // A member of another cluster has no vote on the history of this one.
      if (this.#clusterId !== null && header.clusterId !== this.#clusterId) return null
      return (await this.#contradictionReason(connection, header)) === null
    } catch (error) {
      if (error instanceof AppError) return null
      throw error
    } finally {
      connection.close()
    }
  }

  /** Returns why the member contradicts the history, or null. Terms are not compared, as a follower's can lag. */
  async #contradictionReason(connection: MemberConnection, header: ResponseHeader): Promise<string | null> {
    if (this.#clusterId !== null && header.clusterId !== this.#clusterId) {
      return `cluster id changed from ${this.#clusterId} to ${header.clusterId}`
    }
    const divergence = await this.#options.continues?.(connection, header, this.#cursor, this.#options.signal)
    if (divergence) return divergence
    if (header.revision >= this.#cursor) return null
    return `etcd is at revision ${header.revision}, but ${this.#cursor} was already recorded`
  }

  /** True once several attempts have skipped the same revisions. Until then, another member may deliver them. */
  #isPermanentlyMissing({ from }: Extract<AttemptEnd, { kind: 'missing' }>): boolean {
    const attempts = this.#missing?.from === from ? this.#missing.attempts + 1 : 1
    this.#missing = { from, attempts }
    return attempts > Math.max(2, this.#endpoints.length)
  }

  #deliver(run: Run, liveFrom: bigint | null): void {
    const split = liveFrom === null ? run.events.length : run.events.findIndex((event) => event.modRevision >= liveFrom)
    const firstLive = split === -1 ? run.events.length : split
    this.#push(run, 0, firstLive, true)
    this.#push(run, firstLive, run.events.length, false)
  }

  /** Splits a run into items. Each later stage buffers one or two items, so their size bounds memory. */
  #push({ events: all, bytes }: Run, from: number, to: number, catchingUp: boolean): void {
    for (let start = from, end = from; start < to; start = end) {
      end = Math.min(to, start + eventsPerItem)
      const through = all[end - 1]?.modRevision ?? this.#cursor
      while (end < to && all[end]?.modRevision === through) end++
      const events = end - start === all.length ? all : all.slice(start, end)
      this.#cursor = through
      this.#fragments = defaultFragmentPlan
      const item = { kind: 'events', events, through, receivedAtMs: this.#options.clock.nowMs(), catchingUp } as const
      this.queue.push(item, bytes * (events.length / all.length), events.length)
    }
  }

  #finish(end: Extract<AttemptEnd, { kind: 'missing' | 'compacted' | 'restored' }>): void {
    if (end.kind === 'restored') {
      const { clusterId: etcdClusterId, revision: headRevision } = end.header
      const { epochKind, reason } = end
      const fellTo = headRevision < this.#cursor ? headRevision : undefined
      this.queue.push({ kind: 'restored', epochKind, etcdClusterId, headRevision, fellTo, reason }, 0, 1)
    } else if (end.kind === 'missing') this.queue.push({ kind: 'missing', through: end.through }, 0, 1)
    else this.queue.push({ kind: 'compacted', compactRevision: end.compactRevision }, 0, 1)
  }

  #reportConnection(state: 'connecting' | 'open' | 'lost', endpoint: string, error: AppError | null): void {
    const etcdClusterId = state === 'open' ? this.#clusterId : null
    this.queue.push({ kind: 'connection', state, endpoint, error, etcdClusterId }, 0, 1)
  }
}
