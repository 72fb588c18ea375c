import type { Clock } from '../core/clock'
import { AppError, errorMessage } from '../core/errors'
import { minBigInt } from '../core/int64'
import { createBackoff } from '../core/time/backoff'
import type { ApiClient } from './apiClient'
import { type ObjectEvent, resourceName } from './apiEvent'
import { rolledBackError } from './callFailure'
import type { ApiLimits } from './limits'
import type { ObjectStream } from './objectStream'
import { itemsOf, type Received } from './releasedItems'
import { relist } from './relist'
import { RevisionMerger } from './revisionMerger'
import type { SourceItem } from './sourceItem'
import { watchResource } from './watchResource'

export interface WatchClusterOptions {
  readonly client: ApiClient
  readonly clock: Clock
  readonly signal: AbortSignal
  readonly limits: ApiLimits
  /** History is recorded up to this revision. */
  readonly through: bigint
  /** The cluster's latest revision at the start. Events up to this revision count as catching up, not as live. */
  readonly head: bigint
  /** Each stream resumes at its frontier, the revision up to which it is complete. A frontier of 0 starts a list. */
  readonly streams: readonly ObjectStream[]
  /** Streams of resources that are no longer served. Their remaining objects are deleted. */
  readonly gone: readonly ObjectStream[]
  /** Runs discovery. Returns the head revision and the current streams, both new and already watched. */
  readonly rediscover: (
    watched: ReadonlyMap<string, ObjectStream>,
  ) => Promise<{ readonly streams: readonly ObjectStream[]; readonly head: bigint }>
  readonly readHead: (signal: AbortSignal) => Promise<bigint>
  /** Whether the recorded history has a change at this revision. */
  readonly hasChangeAt: (revision: bigint) => Promise<boolean>
  /** Receives a message while a resource cannot be read, and null otherwise. */
  readonly onError: (errorText: string | null) => void
  readonly log: (message: string) => void
  readonly random?: () => number
}

interface Watch {
  readonly name: string
  readonly stream: ObjectStream
  readonly abort: AbortController
  running: Promise<void>
  isOpen: boolean
  /** The resource is no longer served, so its remaining objects are deleted. */
  isGone: boolean
  readonly absentAt: bigint
  watchedMs: number | null
  /** The resource is waiting for a re-list, or is being re-listed. */
  needsRelist: boolean
  /** The watch request returned 404. Discovery determines whether the resource was removed or has a new version. */
  isNotFound: boolean
  failure: { readonly sinceMs: number; readonly error: AppError } | null
}

/** A change to one of these resources can add or remove other resources. */
const definitions = new Set(['customresourcedefinitions', 'apiservices'])
/** The resource that holds CRDs. Each CRD has the same name as the resource that it defines. */
const definitionsName = 'customresourcedefinitions.apiextensions.k8s.io'

/**
 * Merges all watches of one cluster into one stream in revision order. It continues when resources are added or
 * removed, and when the server drops undelivered revisions. It ends when the signal aborts, and rejects if the cluster
 * was rolled back.
 */
export async function* watchCluster(options: WatchClusterOptions): AsyncGenerator<SourceItem> {
  const { client, clock, limits, random = Math.random } = options
  const sessionAbort = new AbortController()
  const signal = AbortSignal.any([options.signal, sessionAbort.signal])
  const merger = new RevisionMerger<Received>(options.through, limits)
  const watches = new Map<string, Watch>()
  const controlItems: SourceItem[] = []
  const fatalErrors: unknown[] = []
  /** Watches that need a re-list. They are batched, because many usually need one at the same time. */
  const relistQueue: Watch[] = []
  let relistQueuedMs: number | null = null
  let connected = false
  let lastLostMessage = ''
  let newest = options.head
  let deliveredThrough = options.through
  /** `deliveredThrough` when the latest discovery started. A resource that the next discovery adds was absent then. */
  let discoveredAt = options.through
  let discoverAtMs = clock.nowMs() + limits.discoverEveryMs
  let frontiersAtMs = clock.nowMs() + limits.frontiersEveryMs
  let discovering: Promise<void> | null = null
  const relists = new Set<Promise<void>>()
  let sleepAbort = new AbortController()
  const blockedProducers: (() => void)[] = []
  // Without a reason, each abort would create an error with a stack trace.
  const wake = () => sleepAbort.abort(null)
  const someWatch = (test: (watch: Watch) => boolean) => [...watches.values()].some(test)
  const backoffOf = () => createBackoff({ firstMs: 200, limitMs: 10_000, random })
  signal.addEventListener('abort', wake)

  function addWatch(stream: ObjectStream, isGone: boolean, absentAt = options.through): void {
    const name = resourceName(stream.resource)
    const abort = new AbortController()
    const watch: Watch = {
      name,
      stream,
      abort,
      running: Promise.resolve(),
      isOpen: false,
      isGone,
      absentAt,
      watchedMs: null,
      needsRelist: false,
      isNotFound: false,
      failure: null,
    }
    watches.set(name, watch)
    merger.addStream(name, stream.frontier, clock.nowMs())
    if (isGone || stream.frontier === 0n) queueRelist(watch, limits.holdMs)
    else startWatch(watch)
  }

  function startWatch(watch: Watch): void {
    watch.running = run(watch).catch((error: unknown) => {
      if (!signal.aborted) fatalErrors.push(error)
      wake()
    })
  }

  async function run(watch: Watch): Promise<void> {
    const { name, stream } = watch
    let openedAt = newest
    let openedMs = Number.POSITIVE_INFINITY
    const end = await watchResource(
      stream,
      {
        event: (event, bytes) => {
          if (definitions.has(stream.resource.plural)) {
            discoverAtMs = Math.min(discoverAtMs, clock.nowMs() + limits.discoverSoonMs)
          }
          return push(name, event, bytes, event.modRevision <= openedAt)
        },
        advanced: () => advanced(watch),
        opened: () => {
          openedAt = newest
          openedMs = clock.nowMs()
          setOpen(watch, true, null)
        },
        ended: (error) => {
          // Remember when the last working watch ended. A restarted server may accept a watch and then fail it with
          // HTTP 410. That does not count as a working watch, because `ended` is not called in that case.
          if (openedMs !== Number.POSITIVE_INFINITY) watch.watchedMs = clock.nowMs()
          if (error === null && clock.nowMs() - openedMs >= limits.backlogMs) {
            stream.bookmark(openedAt)
            advanced(watch)
          }
          openedMs = Number.POSITIVE_INFINITY
          setOpen(watch, false, error)
        },
      },
      { client, limits, clock, random, signal: AbortSignal.any([signal, watch.abort.signal]), backoff: backoffOf() },
    )
    if (end === 'stopped') return
    setOpen(watch, false, null)
    if (end === 'expired') return queueRelist(watch, 0)
    watch.isNotFound = true
    discoverAtMs = Math.min(discoverAtMs, clock.nowMs() + limits.holdMs)
    wake()
  }

  /** Queues a re-list. The wait before it starts (see `relistAtMs`) is shortened by `earlierByMs`. */
  function queueRelist(watch: Watch, earlierByMs: number): void {
    watch.needsRelist = true
    relistQueue.push(watch)
    relistQueuedMs = Math.min(relistQueuedMs ?? Number.POSITIVE_INFINITY, clock.nowMs() - earlierByMs)
    wake()
  }

  async function relistWatches(batch: readonly Watch[]): Promise<void> {
    await relist(batch, {
      client,
      limits,
      clock,
      signal,
      backoff: backoffOf(),
      definitionRevisionOf: (name) => watches.get(definitionsName)?.stream.createRevisionOf(name) ?? null,
      deliveredThrough: () => deliveredThrough,
      watched: () => watches.size,
      readHead: () => options.readHead(signal),
      hasChangeAt: options.hasChangeAt,
      onGap: (gap) => {
        controlItems.push(gap)
        wake()
      },
      push: ({ name }, event) => push(name, event, event.key.byteLength + event.value.byteLength, true),
      onError: (watch, error) => {
        watch.failure ??= { sinceMs: clock.nowMs(), error }
      },
      onListed: (watch) => {
        watch.failure = null
        watch.needsRelist = false
        advanced(watch)
        if (watch.isGone) removeWatch(watch)
        else startWatch(watch)
      },
    })
  }

  function advanced({ name, stream }: Watch): void {
    merger.advance(name, stream.frontier, clock.nowMs())
    wake()
  }

  async function push(name: string, event: ObjectEvent, bytes: number, catchingUp: boolean): Promise<void> {
    const receivedAtMs = clock.nowMs()
    merger.push(name, { ...event, receivedAtMs, catchingUp }, bytes, receivedAtMs)
    if (event.modRevision > newest) newest = event.modRevision
    wake()
    if (merger.isFull) await new Promise<void>((resolve) => blockedProducers.push(resolve))
  }

  function setOpen(watch: Watch, isOpen: boolean, error: AppError | null): void {
    const now = clock.nowMs()
    watch.isOpen = isOpen
    merger.setOpen(watch.name, isOpen, now)
    if (isOpen) watch.failure = null
    else if (error !== null) watch.failure = { sinceMs: watch.failure?.sinceMs ?? now, error }
    if (isOpen && !connected) {
      connected = true
      lastLostMessage = ''
      controlItems.push({ kind: 'connection', state: 'open', error: null })
    } else if (error !== null && error.message !== lastLostMessage && !someWatch((one) => one.isOpen)) {
      // Report each new error while disconnected, because a later one, such as a denial, may explain the outage.
      connected = false
      lastLostMessage = error.message
      controlItems.push({ kind: 'connection', state: 'lost', error })
    }
    wake()
  }

  /** Removes a watch. If its stream still has known objects, a final re-list first records their deletion. */
  function removeWatch(watch: Watch): void {
    watch.abort.abort()
    if (watch.needsRelist || !watch.stream.isEmpty) {
      watch.isGone = true
      if (!watch.needsRelist) queueRelist(watch, 0)
      return
    }
    watches.delete(watch.name)
    merger.removeStream(watch.name)
    wake()
  }

  async function runDiscovery(): Promise<void> {
    const watched = new Map([...watches].map(([name, { stream }]) => [name, stream]))
    try {
      // Read the delivered revision before discovery returns the head revision. Watches keep delivering, so a later
      // reading could exceed the head and look like a rollback.
      const delivered = deliveredThrough
      const { streams, head } = await options.rediscover(watched)
      if (head < delivered) throw rolledBackError(head, delivered)
      const absentAt = discoveredAt
      discoveredAt = delivered
      const current = new Map(streams.map((stream) => [resourceName(stream.resource), stream]))
      for (const [name, watch] of watches)
        if (!current.has(name) && !watch.isGone && watched.has(name)) removeWatch(watch)
      for (const [name, stream] of current) {
        const watch = watches.get(name)
        if (watch === undefined) addWatch(stream, false, absentAt)
        else if (watch.isNotFound) {
          watch.isNotFound = false
          startWatch(watch)
        }
      }
    } catch (error) {
      if (error instanceof AppError && error.code === 'NOT_COVERED') fatalErrors.push(error)
      // Existing watches continue, and discovery is retried.
      else if (!signal.aborted) {
        options.log(`discovery failed: ${errorMessage(error)}`)
        if (someWatch(({ isNotFound }) => isNotFound)) discoverAtMs = clock.nowMs() + limits.reportFailureAfterMs
      }
    }
    wake()
  }

  function releaseProducers(): void {
    if (merger.isFull) return
    for (const resume of blockedProducers.splice(0)) resume()
  }

  /** Returns each stream's frontier, capped at `through`. Call this function in the same tick as `merger.take`. */
  function frontiersAt(through: bigint): ReadonlyMap<string, bigint> {
    const known = [...watches].filter(([, { stream }]) => stream.frontier > 0n)
    return new Map(known.map(([name, { stream }]) => [name, minBigInt(stream.frontier, through)]))
  }

  /**
   * Returns the time at which the queued re-lists start. Each watch notices a server restart separately. The wait is
   * therefore longer while some watches are disconnected, because they may still join the queue.
   */
  function relistAtMs(): number {
    if (relistQueuedMs === null) return Number.POSITIVE_INFINITY
    const hasDisconnected = someWatch((watch) => !watch.isOpen && !watch.needsRelist && !watch.isNotFound)
    return relistQueuedMs + (hasDisconnected ? limits.holdUnopenedMs : limits.holdMs)
  }

  /** Starts the re-lists and discovery that are due, and returns the next due time. */
  function runDueTasks(now: number): number {
    if (now >= relistAtMs()) {
      relistQueuedMs = null
      const relisting: Promise<void> = relistWatches(relistQueue.splice(0))
        .catch((error: unknown) => {
          if (!signal.aborted) fatalErrors.push(error)
        })
        .finally(() => {
          relists.delete(relisting)
          wake()
        })
      relists.add(relisting)
    }
    if (now >= discoverAtMs && discovering === null) {
      discoverAtMs = now + limits.discoverEveryMs
      discovering = runDiscovery().finally(() => {
        discovering = null
      })
    }
    options.onError(failureMessage(watches, now - limits.reportFailureAfterMs))
    return Math.min(discoverAtMs, frontiersAtMs, relistAtMs())
  }

  for (const stream of options.streams) addWatch(stream, false)
  for (const stream of options.gone) addWatch(stream, true)
  try {
    while (!signal.aborted) {
      // After a restore, the events that wait in the merger can belong to the new history.
      if (fatalErrors.length > 0) throw fatalErrors[0]
      const now = clock.nowMs()
      const released = merger.take(now)
      const frontiers = now >= frontiersAtMs ? frontiersAt(released.through) : null
      releaseProducers()
      // A gap must precede the events of its re-list.
      yield* controlItems.splice(0)
      yield* itemsOf(released, deliveredThrough)
      deliveredThrough = released.through
      if (frontiers !== null) {
        frontiersAtMs = now + limits.frontiersEveryMs
        yield { kind: 'frontiers', frontiers }
      }
      const dueMs = runDueTasks(now)
      const untilMs = Math.min(released.wakeAtMs ?? dueMs, dueMs)
      if (!sleepAbort.signal.aborted) await clock.sleep(Math.max(1, untilMs - clock.nowMs()), sleepAbort.signal)
      sleepAbort = new AbortController()
    }
  } finally {
    sessionAbort.abort()
    signal.removeEventListener('abort', wake)
    for (const resume of blockedProducers) resume()
    await Promise.all([...watches.values()].map(({ running }) => running))
    await Promise.all(relists)
    await discovering
  }
}

/** Lists the resources that cannot be read, with the error of the first. */
function failureMessage(watches: ReadonlyMap<string, Watch>, sinceMs: number): string | null {
  const failing = [...watches].flatMap(([name, { failure }]) =>
    failure !== null && failure.sinceMs <= sinceMs ? [{ name, error: failure.error }] : [],
  )
  const [first] = failing
  if (first === undefined) return null
  const names = failing.slice(0, 3).map(({ name }) => name)
  const rest = failing.length > names.length ? ` and ${failing.length - names.length} more` : ''
  return `${failing.length} of ${watches.size} resources cannot be read (${names.join(', ')}${rest}): ${first.error.message}`
}
