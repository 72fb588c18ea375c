import type { KeyRange } from '../reads/keyRanges'
import type { KeyEvent } from '../wire/keyValue'
import type { WatchResponse } from '../wire/watch'
import type { AssemblyOutput } from './watchAssembly'

export interface RangeOutput extends Pick<AssemblyOutput, 'send' | 'deliver' | 'compacted' | 'refused'> {
  progress(through: bigint): void
  late(events: readonly KeyEvent[]): void
}

/** A progress response is trusted only after this many more progress responses arrive with no event in between. */
const confirmations = { live: 1, catchingUp: 6 } as const
/** etcd sends a watcher that is behind at most this many revisions at a time. */
const batchRevisions = 1_000n

/**
 * Watches one key range. While no key in the range changes, only etcd's progress responses advance `through`. Before
 * etcd 3.4.31 and 3.5.13, a progress response can arrive before events that it covers. Progress is therefore trusted
 * only after later responses confirm it. An event that still arrives for a confirmed revision is reported as `late`.
 */
export class RangeWatcher {
  readonly #range: KeyRange
  readonly #out: RangeOutput
  #through: bigint
  #head = 0n
  #unfinished: KeyEvent[] = []
  #unfinishedBytes = 0
  #reported: { readonly revision: bigint; left: number } | null = null

  constructor(range: KeyRange, afterRevision: bigint, out: RangeOutput) {
    this.#range = range
    this.#through = afterRevision
    this.#out = out
  }

  get through(): bigint {
    return this.#through
  }

  start(headRevision: bigint): void {
    this.#head = headRevision
    const options = { startRevision: this.#through + 1n, progressNotify: false, fragment: true, watchId: 1n }
    this.#out.send({ create: { ...this.#range, ...options } })
  }

  accept(response: WatchResponse): void {
    if (response.canceled && response.compactRevision > 0n) this.#out.compacted(response.compactRevision)
    else if (response.canceled) this.#out.refused(response.cancelReason)
    else if (response.events.length > 0) this.#acceptEvents(response)
    else if (!response.created && this.#unfinished.length === 0) this.#acceptProgress(response.header.revision)
  }

  #acceptEvents({ events, fragment, sizeBytes }: WatchResponse): void {
    this.#reported = null
    const all = this.#unfinished.concat(events)
    const unfinishedRevision = fragment ? all.at(-1)?.modRevision : undefined
    const bytes = this.#unfinishedBytes + sizeBytes
    this.#unfinished = all.filter(({ modRevision }) => modRevision === unfinishedRevision)
    this.#unfinishedBytes = Math.ceil((bytes * this.#unfinished.length) / all.length)
    const complete = all.filter(({ modRevision }) => modRevision !== unfinishedRevision)
    const late = complete.filter(({ modRevision }) => modRevision <= this.#through)
    if (late.length > 0) this.#out.late(late)
    const fresh = complete.slice(late.length)
    const last = fresh.at(-1)
    if (last === undefined) return
    this.#through = last.modRevision
    this.#out.deliver({ events: fresh, bytes: bytes - this.#unfinishedBytes }, this.#head + 1n)
  }

  #acceptProgress(revision: bigint): void {
    if (this.#reported !== null && --this.#reported.left > 0) return
    if (this.#reported !== null) {
      this.#through = this.#reported.revision
      this.#out.progress(this.#through)
    }
    const left = confirmations[this.#head - this.#through > batchRevisions ? 'catchingUp' : 'live']
    this.#reported = revision > this.#through ? { revision, left } : null
  }
}
