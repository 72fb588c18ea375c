import type { ApiLimits } from './limits'

/** Two cuts count as one timeout of a proxy if their periods of silence differ by less than this share. */
const tolerance = 0.1
/** After this many short watches, a long one tests whether the proxy's timeout still applies. */
const shortWatches = 20

/**
 * Chooses how long one resource's watches last. A proxy can cut every quiet watch before its first bookmark, and the
 * resume revision would then never advance. In that case the watches are shortened, so that the server ends them.
 */
export class WatchTimeout {
  /** Events have no watch cache, so they get no bookmarks. Other resources get none while they are idle, unless etcd reports its progress. */
  #hasBookmarks: boolean
  #silence: { readonly sinceMs: number; readonly isTested: boolean } | null = null
  readonly #limits: ApiLimits
  readonly #random: () => number
  #cutAfterMs = Number.POSITIVE_INFINITY
  #shortLeft = 0

  constructor(hasBookmarks: boolean, limits: ApiLimits, random: () => number) {
    this.#hasBookmarks = hasBookmarks
    this.#limits = limits
    this.#random = random
  }

  /** The timeout is randomized, so that the watches of a cluster do not all end at once. */
  nextSeconds(): number {
    if (this.#silence !== null) return this.#limits.testWatchSeconds
    if (this.#shortLeft > 0) {
      this.#shortLeft--
      return Math.floor((this.#cutAfterMs / 1000) * (0.8 + 0.1 * this.#random()))
    }
    const seconds = this.#hasBookmarks ? this.#limits.watchSeconds : this.#limits.noBookmarkWatchSeconds
    return Math.ceil(seconds * (1 + this.#random()))
  }

  /** How long a working watch of this duration can be silent. */
  maxSilenceMs(seconds: number): number {
    const { bookmarkSeconds, overdueMs } = this.#limits
    return (this.#hasBookmarks ? Math.min(seconds, bookmarkSeconds) : seconds) * 1000 + overdueMs
  }

  /** When the resource last responded, once a second watch has confirmed the silence. It is unknown since then. */
  get silentSinceMs(): number | undefined {
    return this.#silence?.isTested ? this.#silence.sinceMs : undefined
  }

  /** An idle resource can lack bookmarks too, so the next watch is short. A working server ends it on time. */
  noteSilence(heardMs: number, sawBookmark: boolean): void {
    if (this.#silence === null) this.#hasBookmarks = sawBookmark
    this.#silence = { sinceMs: this.#silence?.sinceMs ?? heardMs, isTested: this.#silence !== null }
  }

  noteLife(isBookmark: boolean): void {
    this.#hasBookmarks ||= isBookmark
    this.#silence = null
  }

  /** Notes that a watch ended early after it was silent for this long. */
  noteCut(silentMs: number): void {
    const isRepeated = Math.abs(silentMs - this.#cutAfterMs) < tolerance * silentMs
    this.#shortLeft = isRepeated && silentMs >= this.#limits.stableWatchMs ? shortWatches : 0
    this.#cutAfterMs = silentMs
  }
}
