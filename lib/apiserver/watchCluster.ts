import { AppError, errorMessage } from '../core/errors'
import { minBigInt } from '../core/int64'
import { linkedAbort } from '../core/time/linkedAbort'
import { Waker } from '../core/time/scheduler'
import { type ApiResource, type ObjectEvent, pathOf, resourceName } from './apiEvent'
import { rolledBackError, StatusError } from './callFailure'
import { createLimiter } from './concurrency'
import { isAboutResource } from './failureCause'
import type { ObjectStream, Position } from './objectStream'
import type { ReadContext } from './readPage'
import { itemsOf, type Received } from './releasedItems'
import { RelistQueue } from './relistQueue'
import { type FollowContext, ResourceFollower } from './resourceFollower'
import { RevisionMerger } from './revisionMerger'
import type { SourceItem } from './sourceItem'
import { WatchProgress } from './watchProgress'

interface Streams {
  /** Each stream resumes at its frontier, the revision up to which it is complete. A frontier of 0 starts a list. */
  readonly streams: readonly ObjectStream[]
  /** Streams of resources that are no longer served. Their remaining objects are deleted. */
  readonly gone: readonly ObjectStream[]
}

export interface WatchClusterOptions extends Streams, ReadContext, Pick<FollowContext, 'failures' | 'log'> {
  /** History is recorded up to this position. */
  readonly through: Position
  /** Reads the cluster's latest revision. Events up to its first value count as catching up, not as live. */
  readonly head: FollowContext['head']
  /** Runs discovery. `streams` has both the watched ones and new ones, which were not served at `absent`. */
  readonly rediscover: (watched: ReadonlyMap<string, ObjectStream>, absent: Position) => Promise<Streams>
  /** Whether the recorded history has a change at this revision. */
  readonly hasChangeAt: (revision: bigint) => Promise<boolean>
  /** Called for each live event of a Lease as it arrives, before it waits for earlier revisions. */
  readonly onLease?: ((event: ObjectEvent, receivedAtMs: number) => void) | undefined
  readonly random?: () => number
}

/** A change to one of these resources can add or remove other resources. */
const definitions = new Set(['customresourcedefinitions', 'apiservices'])
const isLease = ({ group, plural }: ApiResource) => plural === 'leases' && group === 'coordination.k8s.io'
/** The resource that holds CRDs. Each CRD has the same name as the resource that it defines. */
export const definitionsName = 'customresourcedefinitions.apiextensions.k8s.io'

/**
 * Merges all watches of one cluster into one stream in revision order. It continues when resources are added, removed
 * or unreadable, and when the server drops undelivered revisions. It ends when the signal aborts, and rejects if the
 * cluster was rolled back.
 */
export async function* watchCluster(options: WatchClusterOptions): AsyncGenerator<SourceItem> {
  const { client, clock, limits, head, failures, random = Math.random } = options
  const sessionAbort = linkedAbort(options.signal)
  const { signal } = sessionAbort
  const merger = new RevisionMerger<Received>(options.through.revision, limits)
  const progress = new WatchProgress(limits.holdMs)
  const followers = new Map<string, ResourceFollower>()
  const openWatches = new Set<ResourceFollower>()
  /** Removed resources whose last changes may still wait in the merger. */
  const finished = new Set<ResourceFollower>()
  const running = new Set<Promise<void>>()
  const controlItems: SourceItem[] = []
  const fatalErrors: unknown[] = []
  /** When each watch that is not open was last open, and since when at least one has been open. */
  const closedSinceMs = new WeakMap<ResourceFollower, number>()
  let anyOpenSinceMs = 0
  let connected = false
  let lastOutage = ''
  let newest = head.latest
  let deliveredThrough = options.through.revision
  /** The delivered position when the latest discovery started. A resource that the next one adds was absent then. */
  let discovered = options.through
  let discoverAtMs = clock.nowMs() + limits.discoverEveryMs
  let frontiersAtMs = clock.nowMs() + limits.frontiersEveryMs
  let isDiscovering = false
  const waker = new Waker(clock, signal)
  const blockedProducers: (() => void)[] = []
  const { wake } = waker
  const someFollower = (test: (follower: ResourceFollower) => boolean) => [...followers.values()].some(test)

  const limit = createLimiter(clock, limits)
  const read = { client, clock, limits, signal }
  const relists = new RelistQueue(
    {
      ...read,
      definitionRevisionOf: (name) => followers.get(definitionsName)?.stream.createRevisionOf(name) ?? null,
      deliveredThrough: () => deliveredThrough,
      readHead: head.read,
      hasChangeAt: options.hasChangeAt,
      onGap: report,
      push: (target, event) => push(target, event, true),
    },
    limit,
  )
  const context: FollowContext = {
    ...read,
    random,
    head,
    limit,
    relists,
    failures,
    newest: () => newest,
    hasOpenWatch: () => openWatches.size > 0,
    push,
    advanced({ name, stream }) {
      stream.knownAtMs = clock.nowMs()
      merger.advance(name, stream.frontier, stream.knownAtMs)
      wake()
    },
    changed,
    discoverSoon: () => discoverIn(limits.holdMs),
    log: options.log,
  }

  function report(item: SourceItem): void {
    controlItems.push(item)
    wake()
  }

  function discoverIn(ms: number): void {
    discoverAtMs = Math.min(discoverAtMs, clock.nowMs() + ms)
    wake()
  }

  function inBackground(work: Promise<void>): void {
    const task: Promise<void> = work
      .catch((error: unknown) => void (signal.aborted || fatalErrors.push(error)))
      .finally(() => {
        running.delete(task)
        wake()
      })
    running.add(task)
  }

  async function follow(stream: ObjectStream, isGone = false): Promise<void> {
    const follower = new ResourceFollower(stream, context)
    const { name } = follower
    followers.set(name, follower)
    if (isGone) follower.remove()
    changed(follower)
    await follower.run()
    if (signal.aborted) return
    failures.clear(name)
    merger.removeStream(name)
    finished.add(follower)
  }

  async function push(
    { name, stream }: Pick<ResourceFollower, 'name' | 'stream'>,
    event: ObjectEvent,
    catchingUp: boolean,
  ): Promise<void> {
    const receivedAtMs = clock.nowMs()
    const bytes = event.key.byteLength + event.value.byteLength
    merger.push(name, { ...event, receivedAtMs, catchingUp }, bytes, receivedAtMs)
    progress.noteEvent(name, event.modRevision, catchingUp, receivedAtMs)
    if (!catchingUp && isLease(stream.resource)) options.onLease?.(event, receivedAtMs)
    if (stream.frontier > 0n) stream.knownAtMs = receivedAtMs
    if (event.modRevision > newest) newest = event.modRevision
    if (definitions.has(stream.resource.plural)) discoverIn(limits.discoverSoonMs)
    wake()
    if (merger.isFull && !signal.aborted) await new Promise<void>((resolve) => blockedProducers.push(resolve))
  }

  function changed(follower: ResourceFollower, lost?: AppError | 'cut'): void {
    const { name, stream, isOpen, isAwaited } = follower
    const now = clock.nowMs()
    if (isAwaited) merger.addStream(name, stream.frontier, now)
    else merger.removeStream(name)
    merger.setOpen(name, isOpen, now)
    progress.setOpen(name, isOpen, now)
    if (isOpen && openWatches.size === 0) anyOpenSinceMs = now
    if (isOpen) closedSinceMs.delete(follower)
    else if (!closedSinceMs.has(follower)) closedSinceMs.set(follower, now)
    if (isOpen) openWatches.add(follower)
    else openWatches.delete(follower)
    wake()
    if (isOpen && !connected) {
      connected = true
      lastOutage = ''
      report({ kind: 'connection', state: 'open', error: null })
    }
    if (lost === undefined || openWatches.size > 0) return
    if (lost === 'cut') connected = false
    else if (isOutage(lost)) reportOutage(lost)
  }

  /** The server's answer about one resource says nothing about the others, until all of them have failed. */
  const isOutage = (error: AppError) => !isAboutResource(error) || !someFollower(({ failure }) => failure === null)

  /** Reports each new kind of error while disconnected, because a later one, such as a denial, may explain the outage. */
  function reportOutage(error: AppError): void {
    const kind = error instanceof StatusError ? String(error.status) : error.message
    if (kind === lastOutage) return
    connected = false
    lastOutage = kind
    report({ kind: 'connection', state: 'lost', error })
  }

  async function runDiscovery(): Promise<void> {
    const watched = new Map([...followers].map(([name, { stream }]) => [name, stream]))
    // Read the delivered revision before the head revision. Watches keep delivering, so a later reading could exceed
    // the head and look like a rollback.
    const delivered = { revision: deliveredThrough, atMs: clock.nowMs() }
    try {
      const latest = await head.read()
      if (latest < delivered.revision) throw rolledBackError(latest, delivered.revision)
      const { streams, gone } = await options.rediscover(watched, discovered)
      if (signal.aborted) return
      discovered = delivered
      const current = new Set(streams.map((stream) => resourceName(stream.resource)))
      for (const [name, follower] of followers) if (!current.has(name)) follower.remove()
      for (const stream of streams) if (!watched.has(resourceName(stream.resource))) inBackground(follow(stream))
      for (const stream of gone) inBackground(follow(stream, true))
    } catch (error) {
      if (error instanceof AppError && error.code === 'NOT_COVERED') throw error
      // Existing watches continue, and discovery is retried.
      if (!signal.aborted) options.log(`discovery failed: ${errorMessage(error)}`)
      discoverIn(limits.rediscoverMs)
    } finally {
      isDiscovering = false
    }
  }

  /** Reports each stream's frontier, capped at `through`. Call this function in the same tick as `merger.take`. */
  function frontiersAt(through: bigint): SourceItem {
    const removed = [...finished].filter(({ stream }) => stream.frontier <= through)
    for (const follower of removed) {
      finished.delete(follower)
      followers.delete(follower.name)
      // The resource may be served again by now.
      discoverIn(limits.holdMs)
    }
    const frontiers = new Map([...followers].map(([name, { stream }]) => [name, minBigInt(stream.frontier, through)]))
    const atMs = clock.nowMs()
    const watches = [...followers.values()]
      .filter(({ stream }) => stream.frontier > 0n)
      .map(({ name, stream, silentSinceMs }) => ({
        name,
        path: pathOf(stream.resource),
        hasCaughtUp: silentSinceMs === undefined && progress.hasCaughtUp(name, through, atMs),
        ...(silentSinceMs !== undefined && { silentSinceMs }),
      }))
    return { kind: 'frontiers', frontiers, report: { atMs, watches }, removed: removed.map(({ name }) => name) }
  }

  /**
   * Returns the time at which the queued re-lists start. Each watch notices a server restart separately. The wait is
   * therefore longer while some watches are disconnected, because they may still join the queue.
   */
  function relistAtMs(): number {
    if (relists.queuedMs === Number.POSITIVE_INFINITY) return relists.queuedMs
    // A watch that has long failed to open while others worked is not a part of this restart.
    const isHanging = (follower: ResourceFollower) =>
      openWatches.size > 0 &&
      clock.nowMs() - Math.max(anyOpenSinceMs, closedSinceMs.get(follower) ?? 0) >= limits.holdUnopenedMs
    const mayJoin = (one: ResourceFollower) => one.isAwaited && !one.isOpen && one.step !== 'queued' && !isHanging(one)
    return relists.queuedMs + (someFollower(mayJoin) ? limits.holdUnopenedMs : limits.holdMs)
  }

  /** Starts the re-lists and discovery that are due, and returns the next due time. */
  function runDueTasks(now: number): number {
    if (now >= relistAtMs()) relists.start()
    if (now >= discoverAtMs && !isDiscovering) {
      discoverAtMs = now + limits.discoverEveryMs
      isDiscovering = true
      inBackground(runDiscovery())
    }
    return Math.min(isDiscovering ? frontiersAtMs : discoverAtMs, frontiersAtMs, relistAtMs())
  }

  for (const stream of options.streams) inBackground(follow(stream))
  for (const stream of options.gone) inBackground(follow(stream, true))
  try {
    while (!signal.aborted) {
      // After a restore, the events that wait in the merger can belong to the new history.
      if (fatalErrors.length > 0) throw fatalErrors[0]
      const now = clock.nowMs()
      const released = merger.take(now)
      const frontiers = now >= frontiersAtMs ? frontiersAt(released.through) : null
      if (!merger.isFull) for (const resume of blockedProducers.splice(0)) resume()
      // A gap must precede the events of its re-list.
      yield* controlItems.splice(0)
      yield* itemsOf(released, deliveredThrough)
      deliveredThrough = released.through
      if (frontiers !== null) {
        frontiersAtMs = now + limits.frontiersEveryMs
        yield frontiers
      }
      const dueMs = runDueTasks(now)
      const untilMs = Math.min(released.wakeAtMs ?? dueMs, dueMs)
      await waker.sleep(Math.max(1, untilMs - clock.nowMs()))
    }
  } finally {
    sessionAbort.abort()
    for (const resume of blockedProducers) resume()
    await Promise.all(running)
  }
}
