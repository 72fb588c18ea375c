import type { StreamTopic } from '../../contract'
import type { Clock } from '../../core/clock'
import type { AlertReader, StoreReader } from '../../store'

type Watched = Pick<StoreReader, 'version' | 'nextCommit' | 'pulses'> & Pick<AlertReader, 'alertEngine'>

/** Waits for commits that affect the given topics, from any process. */
export class CommitWatcher {
  readonly #reader: Watched
  readonly #clock: Clock
  readonly #topics: ReadonlySet<StreamTopic>
  readonly #spacingMs: number
  #version: number | null = null
  #seen = 0
  #rulesRevision: number | null = null

  /** `spacingMs` is the delay before the next check after an irrelevant commit. */
  constructor(reader: Watched, clock: Clock, topics: readonly StreamTopic[], spacingMs = 0) {
    this.#reader = reader
    this.#clock = clock
    this.#topics = new Set(topics)
    this.#spacingMs = spacingMs
  }

  /** Resolves when a topic or a rule has changed since the last call, at `untilMs`, or on abort. */
  async next(untilMs: number, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      if (await this.#moved()) return
      await this.#clock.sleep(Math.min(this.#spacingMs, untilMs - this.#clock.nowMs()), signal)
      const leftMs = untilMs - this.#clock.nowMs()
      if (leftMs <= 0) return
      if (this.#version !== null) await this.#reader.nextCommit(this.#version, leftMs, signal)
    }
  }

  async #moved(): Promise<boolean> {
    const version = this.#reader.version()
    if (version === this.#version) return false
    const { rulesRevision } = await this.#reader.alertEngine()
    const pulses = await this.#reader.pulses()
    // The database version is saved only after both reads succeed, so that the next call retries a failed read.
    this.#version = version
    let moved = rulesRevision !== this.#rulesRevision
    this.#rulesRevision = rulesRevision
    for (const { topic, seq } of pulses) {
      if (seq <= this.#seen || !this.#topics.has(topic)) continue
      this.#seen = seq
      moved = true
    }
    return moved
  }
}
