interface Progress {
  /** When the watch opened or last delivered a part of its backlog. Null while it is closed. */
  busyMs: number | null
  /** The newest revision of the backlog. */
  backlog: bigint
}

/**
 * Tells which watches have caught up. A watch has no marker for the end of its backlog, and even an expired one opens
 * with status 200. Both arrive at once, so a short time without either is the evidence.
 */
export class WatchProgress {
  readonly #watches = new Map<string, Progress>()

  constructor(private readonly settleMs: number) {}

  setOpen(name: string, isOpen: boolean, nowMs: number): void {
    const { busyMs = null, backlog = 0n } = this.#watches.get(name) ?? {}
    this.#watches.set(name, { busyMs: isOpen ? (busyMs ?? nowMs) : null, backlog })
  }

  noteEvent(name: string, revision: bigint, catchingUp: boolean, nowMs: number): void {
    const watch = this.#watches.get(name)
    if (watch === undefined || (!catchingUp && this.#isSettled(watch, nowMs))) return
    if (revision > watch.backlog) watch.backlog = revision
    if (catchingUp && watch.busyMs !== null) watch.busyMs = nowMs
  }

  /** `through` is the revision up to which the merged stream has been delivered. */
  hasCaughtUp(name: string, through: bigint, nowMs: number): boolean {
    const watch = this.#watches.get(name)
    return watch !== undefined && this.#isSettled(watch, nowMs) && watch.backlog <= through
  }

  #isSettled({ busyMs }: Progress, nowMs: number): boolean {
    return busyMs !== null && Math.abs(nowMs - busyMs) >= this.settleMs
  }
}

export interface WatchReport {
  readonly atMs: number
  /** Every resource that has been listed. `path` is that of its watch. */
  readonly watches: readonly {
    readonly name: string
    readonly path: string
    readonly hasCaughtUp: boolean
    /** Set while its watches open, but neither deliver nor end. */
    readonly silentSinceMs?: number
  }[]
}
