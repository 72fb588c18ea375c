import type { Freshness } from '../../contract'
import { freshnessOf } from '../../history/common/freshness'
import type { ClusterRow } from '../../store'

/** A recording that has not advanced for this long is stuck. */
const stuckAfterMs = 30_000

/**
 * Gives rules the server's freshness answer, with one exception: a recording that lags briefly or keeps advancing
 * holds nothing. A flood of writes would otherwise mute the very rules that report it.
 */
export class RuleFreshness {
  #lag: { readonly sinceMs: number; asOf: string; advancedMs: number; seenMs: number } | null = null

  /** Returns null for a history that no collector has reported on. */
  at(row: ClusterRow | null, nowMs: number): Freshness | null {
    if (!row?.snapshot) return null
    const freshness = freshnessOf(row, nowMs)
    const { keys, ...others } = freshness
    const isLong = keys?.reason === 'behind' && nowMs - Date.parse(keys.asOf) >= stuckAfterMs
    if (!isLong || nowMs - (this.#lag?.seenMs ?? nowMs) > stuckAfterMs) this.#lag = null
    if (keys?.reason !== 'behind') return freshness
    if (!isLong) return others
    this.#lag ??= { sinceMs: nowMs, asOf: keys.asOf, advancedMs: nowMs, seenMs: nowMs }
    const lag = this.#lag
    if (keys.asOf > lag.asOf) lag.advancedMs = nowMs
    lag.asOf = keys.asOf
    lag.seenMs = nowMs
    // A catch-up advances too, but through the time before the lag was first seen.
    return Date.parse(keys.asOf) > lag.sinceMs && nowMs - lag.advancedMs < stuckAfterMs ? others : freshness
  }
}
