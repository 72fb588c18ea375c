import { createBoundedCache } from '../core/boundedCache'

const windowMs = 60_000
/**
 * A group of keys is busy after this many changes in a window. Backfilled changes have no times, so they are counted
 * without a window.
 */
const allowed = { live: 20, backfilled: 200 } as const

interface Count {
  startMs: number | null
  changes: number
  wasBusy: boolean
}

/** `starts` is the change that reaches `allowed`, and is still listed. Later changes are `busy` (heartbeats). */
export type Activity = 'calm' | 'starts' | 'busy'

/** Detects locks and other leased keys that change so often that listing each change would hide everything else. */
export class BusyKeys {
  readonly #counts = createBoundedCache<string, Count>(4 * 1024 * 1024)

  /**
   * Counts a change. `group` is a key prefix that ends in a slash. A new group also counts against its parent prefix,
   * so that many short-lived locks, such as one per order, are detected just like one busy lock.
   */
  record(group: string, observedMs: number | null): Activity {
    const isNew = this.#counts.get(group) === undefined
    const ofParent = isNew ? this.#count(`\0${group.replace(/[^/]*\/$/, '')}`, observedMs, false) : 'calm'
    const own = this.#count(group, observedMs, ofParent !== 'calm')
    return ofParent === 'starts' ? ofParent : own
  }

  /** Counts a change of one key. Many keys that each change once are not busy. */
  recordAlone(key: string, observedMs: number | null): Activity {
    return this.#count(`\x01${key}`, observedMs, false)
  }

  #count(id: string, observedMs: number | null, startsBusy: boolean): Activity {
    const count = this.#counts.get(id) ?? { startMs: observedMs, changes: 0, wasBusy: startsBusy }
    this.#counts.set(id, count, id.length)
    const sinceMs = observedMs === null ? 0 : observedMs - (count.startMs ?? Number.NEGATIVE_INFINITY)
    if (sinceMs >= windowMs) {
      count.wasBusy = sinceMs < 2 * windowMs && count.changes >= allowed.live
      count.startMs = observedMs
      count.changes = 0
    }
    const limit = allowed[count.startMs === null ? 'backfilled' : 'live']
    count.changes++
    return count.wasBusy || count.changes > limit ? 'busy' : count.changes === limit ? 'starts' : 'calm'
  }
}
