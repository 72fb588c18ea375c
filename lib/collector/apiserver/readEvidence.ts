import type { ApiClient, ApiResource } from '../../apiserver'
import type { ObjectEvent } from '../../apiserver/apiEvent'
import { isDeniedOrMissing } from '../../apiserver/callFailure'
import { readFromStorage, storageCheck } from '../../apiserver/storageProbe'
import { storageFailureMessage } from '../../contract'
import type { Clock } from '../../core/clock'
import { errorMessage } from '../../core/errors'
import type { Log } from '../../core/log'
import { Waker } from '../../core/time/scheduler'
import type { SourceEvidence } from '../collectorStatus'
import { exactWithinMs, type HeadTimeline } from '../recording/headTimeline'
import type { RecordSource } from '../recording/recordSource'
import { LeaseClocks, probeIntervalMs } from './leaseClocks'

/** Before a failure is reported, this many further connections must fail too. Each may reach another API server. */
const otherConnections = 8
/** One broken resource must not be taken for a broken cluster. */
const probedResources = 2

const namespaces: ApiResource = {
  group: '',
  version: 'v1',
  plural: 'namespaces',
  kind: 'Namespace',
  namespaced: false,
  shortNames: [],
}

interface Options {
  readonly newClient: () => ApiClient
  readonly heads: HeadTimeline
  readonly clock: Clock
  readonly log: Log
}

/** Tracks when an API server last proved that it can read etcd, and probes it if a reading of its revision is due (ADR 0070). */
export class ReadEvidence implements SourceEvidence {
  /** The watches must use this client. Their connections can be the only ones that a load balancer still serves. */
  readonly client: ApiClient
  readMs: number | null = null
  doubt: string | null = null
  storageFailsSinceMs: number | null = null
  /** The one that is probed comes first. */
  #resources: readonly ApiResource[] = [namespaces]
  readonly #leases: LeaseClocks
  #waker: Waker | undefined
  /** When the next probe is planned, unless the last one has failed. */
  #dueMs = Number.NEGATIVE_INFINITY
  #receivedMs = Number.NEGATIVE_INFINITY
  #lateMs = Number.NEGATIVE_INFINITY

  constructor(private readonly options: Options) {
    this.client = options.newClient()
    this.#leases = new LeaseClocks(options.heads)
  }

  /** Takes note of a read of the head revision, and of the resources from which it can be read. */
  readonly headWasRead = (candidates: readonly ApiResource[]): void => {
    this.#resources = candidates
    this.#confirm(this.options.clock.nowMs())
  }

  readonly noteHead = (revision: bigint, sentMs: number): void => {
    const { heads, clock } = this.options
    heads.note({ revision, fromMs: sentMs, toMs: clock.nowMs(), intervalMs: this.#leases.intervalAt(sentMs) })
  }

  /** A renewal can shorten the time until the next reading is due. */
  readonly noteLease = (event: ObjectEvent, receivedAtMs: number): void => {
    this.#leases.note(event, receivedAtMs)
    if (receivedAtMs + this.options.heads.untilDueMs() < this.#dueMs) this.#waker?.wake()
  }

  /** Whether the changes have been arriving late. */
  get hasBacklog(): boolean {
    return Math.abs(this.options.clock.nowMs() - this.#lateMs) < probeIntervalMs
  }

  /** Takes note of a source's new changes. Bookmarks and a backlog prove nothing, because they come from the cache. */
  observe(source: RecordSource): RecordSource {
    const noteChange = (revision: bigint, receivedMs: number) => this.#noteChange(revision, receivedMs)
    return {
      async contact(signal) {
        const contact = await source.contact(signal)
        return {
          ...contact,
          async *watch(cursor, until) {
            for await (const item of contact.watch(cursor, until)) {
              if (item.kind === 'events' && !item.catchingUp) noteChange(item.through, item.receivedAtMs)
              yield item
            }
          },
        }
      },
    }
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock, heads } = this.options
    const waker = new Waker(clock, signal)
    this.#waker = waker
    this.#dueMs = clock.nowMs() + probeIntervalMs
    await waker.sleep(probeIntervalMs)
    while (!signal.aborted) {
      const knownMs = heads.knownUntilMs()
      const waitMs = heads.untilDueMs()
      this.#dueMs = waitMs > 0 ? clock.nowMs() + waitMs : Number.NEGATIVE_INFINITY
      if (waitMs > 0) await waker.sleep(waitMs)
      else {
        await this.#probe(signal)
        if (heads.knownUntilMs() === knownMs) await waker.sleep(probeIntervalMs)
      }
    }
  }

  #noteChange(revision: bigint, receivedMs: number): void {
    const { atMs, fromMs } = this.options.heads.timeOf(revision, receivedMs)
    if (fromMs === undefined) this.#confirm(atMs)
    this.#lateMs = fromMs === undefined ? Number.NEGATIVE_INFINITY : receivedMs
    // A link that has hung works again, so a failed probe is worth repeating now.
    if (fromMs !== undefined && receivedMs - this.#receivedMs > exactWithinMs) this.#waker?.wake()
    this.#receivedMs = receivedMs
  }

  /** One failure proves nothing, because a server may be restarting, or this process may have been paused. */
  async #probe(signal: AbortSignal): Promise<void> {
    const { client } = this
    const { newClient, clock, log } = this.options
    const context = { clock, signal }
    const [startMs, before] = [clock.nowMs(), this.readMs]
    const isMoot = () => signal.aborted || this.readMs !== before
    let reason = ''
    const read = async (resource: ApiResource) => {
      const atMs = clock.nowMs()
      try {
        this.noteHead(await readFromStorage(client, resource, context), atMs)
        this.#confirm(atMs)
        return { isDenied: false }
      } catch (error) {
        reason ||= errorMessage(error)
        return { isDenied: isDeniedOrMissing(error) }
      }
    }
    // A narrowed role can forbid the first resources, while others are still recorded.
    for (const resource of this.#resources) {
      if (!(await read(resource)).isDenied || isMoot()) break
      this.#resources = [...this.#resources.filter((one) => one !== resource), resource]
    }
    if (isMoot()) return
    const first = await storageCheck(client, context)
    if (isMoot()) return
    const isNews = first === 'fails' && this.storageFailsSinceMs === null
    const others = Array.from({ length: isNews ? otherConnections : 0 }, newClient)
    const [checks] = await Promise.all([
      Promise.all([client, ...others].map((one) => storageCheck(one, context))),
      ...this.#resources.slice(0, probedResources).map(read),
    ])
    if (isMoot()) return
    // The verdict outlasts the API server itself, which a kubelet kills soon after its checks begin to fail.
    if (first === 'passes' || checks.includes('passes')) this.storageFailsSinceMs = null
    else if (isNews && checks.includes('fails')) {
      this.storageFailsSinceMs = startMs
      log(storageFailureMessage, 'warn')
    }
    // Before the first contact, the probed resource is a guess, and the connection reports its own error.
    const unconfirmed = before === null ? null : `No read has succeeded recently. ${reason}`
    this.doubt = this.storageFailsSinceMs === null ? unconfirmed : storageFailureMessage
  }

  #confirm(atMs: number): void {
    if (this.readMs !== null && atMs <= this.readMs) return
    if (this.storageFailsSinceMs !== null) this.options.log('the API server can read from etcd again')
    this.readMs = atMs
    this.doubt = null
    this.storageFailsSinceMs = null
  }
}
