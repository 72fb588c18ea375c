import type { ObjectEvent } from '../../apiserver/apiEvent'
import { createBoundedCache } from '../../core/boundedCache'
import { bufferOf } from '../../kubernetes/decode/decodeObject'
import type { HeadTimeline } from '../recording/headTimeline'

/**
 * Turns the renewals of Leases into readings of the head revision, so that a running control plane needs no polls
 * (ADR 0012). A renewal has the time of its holder's clock. That clock is never trusted: its offset from ours is the
 * least that the other readings prove, so a wrong clock only causes a probe.
 */

/** An API server is probed after this long without a reading. */
export const probeIntervalMs = 10_000
/** The controller manager and the scheduler renew every two seconds. While they do, a probe replaces a missing renewal. */
const fastIntervalMs = 2_500
/**
 * A probe corrects an offset only if it precedes the renewal. One that always coincides with it would repeat forever,
 * so every other one is sent this much earlier.
 */
const earlierMs = 250
/** More readings would make no time more exact. */
const minSpacingMs = 250
/** A holder's renewals are regular to within this time. */
const jitterMs = 1_000
const cacheBytes = 256 * 1024
const renewTime = /"renewTime":\s*"([^"]+)"/

interface Holder {
  readonly renewedMs: number
  /** The time between its last two renewals, or 0 if that is unknown. */
  readonly periodMs: number
  /** Our clock is at least this far ahead of the holder's. */
  readonly offsetMs: number
}

export class LeaseClocks {
  readonly #holders = createBoundedCache<string, Holder>(cacheBytes)
  #fastUntilMs = Number.NEGATIVE_INFINITY
  #notedMs = Number.NEGATIVE_INFINITY
  #probes = 0

  constructor(private readonly heads: HeadTimeline) {}

  /** How long after a reading at this time the next one is expected. */
  intervalAt(atMs: number): number {
    return atMs < this.#fastUntilMs ? fastIntervalMs : probeIntervalMs
  }

  /** Takes note of a live event of a Lease. */
  note({ type, key, value, modRevision: revision }: ObjectEvent, receivedAtMs: number): void {
    const renewedMs = Date.parse((type === 'put' && renewTime.exec(bufferOf(value).toString())?.[1]) || '')
    const knownMs = this.heads.knownUntilMs(revision - 1n)
    if (Number.isNaN(renewedMs) || knownMs === undefined) return
    const name = bufferOf(key).toString()
    const before = this.#holders.get(name)
    const periodMs = renewedMs - (before?.renewedMs ?? renewedMs)
    // What looks like a pause can be a clock that was set, or that of another holder.
    const isRegular = before !== undefined && periodMs <= Math.min(before.periodMs, 6 * probeIntervalMs) + jitterMs
    const expectedMs = isRegular ? renewedMs + before.offsetMs : knownMs
    const fromMs = Math.min(receivedAtMs, Math.max(knownMs, expectedMs))
    this.#holders.set(name, { renewedMs, periodMs, offsetMs: fromMs - renewedMs }, name.length)
    if (periodMs > 0 && periodMs < fastIntervalMs) this.#fastUntilMs = fromMs + fastIntervalMs
    if (fromMs - knownMs < minSpacingMs) return
    const followsProbe = knownMs > this.#notedMs
    if (followsProbe) this.#probes++
    const intervalMs = this.intervalAt(fromMs) - (followsProbe && this.#probes % 2 === 0 ? earlierMs : 0)
    this.heads.note({ revision, fromMs, toMs: receivedAtMs, intervalMs })
    this.#notedMs = fromMs
  }
}
