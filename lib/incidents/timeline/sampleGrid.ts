import { median } from '../../core/median'
import { lengthOf, type TimeSpan } from '../../core/time/timeSpan'
import type { StoredSample, StoredSeries } from '../../store/interfaces/samples'
import type { ClusterRef, StoreReader } from '../../store/store'
import type { DistinctNames } from './distinctNames'
import { type Signal, type SignalSource, signals, signalsOf } from './signals'

/**
 * Places samples on a grid of 5-second steps. Detectors then need not know when a sample was taken, or whether it is
 * a rollup (a stored aggregate of samples). A grid keeps only per-step values, and each read fetches only new samples.
 * That makes it cheap to update the grid of the current period.
 */

export const stepMs = 5_000
/** Heartbeats alone exceed this many bytes per second. The keep-alive messages of an idle link do not. */
export const raftTrafficBytes = 150
/** Limits one read, measured as number of metrics × period. A large result blocks the thread that receives it. */
const maxMetricMs = 20 * 3_600_000
/**
 * The upper limit of `scrapeMs()`. `episodesOf` shortens each episode by about one scrape interval. A sample that
 * covers more time than this limit is a long average, so most of its time should still count towards the episode.
 */
const maxScrapeMs = 20_000
const slowObservationS = 0.016

/** One series. Its value in a step is the amount divided by the weight. */
interface Track {
  readonly member: string
  readonly memberId: string | undefined
  readonly peer: string | undefined
  readonly isGauge: boolean
  readonly amounts: Float64Array
  readonly weights: Float32Array
}

export class SampleGrid {
  readonly span: TimeSpan
  readonly #wanted: readonly Signal[]
  readonly #tracks = new Map<Signal, Map<number, Track>>()
  /** For each gauge, the time of the newest sample in each step. */
  readonly #seenMs = new Map<Signal, Float64Array>()
  /** The time of each series' newest sample, and the interval before it. */
  readonly #newestMs = new Map<number, number>()
  readonly #intervalsMs = new Map<number, number>()
  /** Like `#intervalsMs`, but only for samples that are not rollups. */
  readonly #scrapeIntervalsMs = new Map<number, number>()

  constructor(span: TimeSpan, wanted = Object.keys(signals) as readonly Signal[]) {
    this.span = { fromMs: Math.floor(span.fromMs / stepMs) * stepMs, toMs: Math.ceil(span.toMs / stepMs) * stepMs }
    this.#wanted = wanted
  }

  async read(reader: StoreReader, cluster: ClusterRef, throughMs: number): Promise<void> {
    const metrics = [...new Set(this.#wanted.map((name) => signals[name].metric))]
    const count = Math.ceil(maxMetricMs / lengthOf(this.span))
    for (let first = 0; first < metrics.length; first += count) {
      const found = await reader.samples(cluster, {
        metrics: metrics.slice(first, first + count),
        afterMs: this.span.fromMs,
        toMs: Math.min(throughMs, this.span.toMs),
        held: this.#newestMs,
      })
      for (const series of found) this.add(series)
    }
  }

  /** Returns the first `length` values of a signal, with NaN where there is none. Without `peer`, sums all peers. */
  values(
    signal: Signal,
    member: string,
    peer: string | undefined,
    length: number,
    names?: DistinctNames,
  ): Float64Array {
    const values = new Float64Array(length).fill(Number.NaN)
    for (const track of this.#tracks.get(signal)?.values() ?? []) {
      if (nameOf(track, 'member', names) !== member) continue
      if (peer !== undefined && nameOf(track, 'peer', names) !== peer) continue
      for (let step = 0; step < length; step++) {
        const weight = track.weights[step] ?? 0
        if (weight > 0) values[step] = (values[step] || 0) + (track.amounts[step] ?? 0) / weight
      }
    }
    return values
  }

  seenAt(signal: Signal, step: number): number | undefined {
    return this.#seenMs.get(signal)?.[step] || undefined
  }

  namesOf(signal: Signal, label: 'member' | 'peer', names?: DistinctNames): string[] {
    const tracks = [...(this.#tracks.get(signal)?.values() ?? [])]
    return [...new Set(tracks.flatMap((track) => nameOf(track, label, names) ?? []))].sort()
  }

  /** Returns the steps in which the member list had each ID under each name. */
  listings(length: number) {
    return [...(this.#tracks.get('voting')?.values() ?? [])].flatMap(({ member, memberId, weights }) => {
      const steps: number[] = []
      for (let step = 0; step < length; step++) if ((weights[step] ?? 0) > 0) steps.push(step)
      return memberId === undefined ? [] : { id: memberId, name: member, steps }
    })
  }

  everyTrack(holds: (signal: Signal, track: Track) => boolean): boolean {
    return [...this.#tracks].every(([signal, tracks]) => [...tracks.values()].every((track) => holds(signal, track)))
  }

  /** The usual time between two samples, as a whole number of steps. It is at most `maxScrapeMs`. */
  scrapeMs(): number {
    return Math.min(maxScrapeMs, this.intervalMs())
  }

  /** Like `scrapeMs`, but without an upper limit. */
  intervalMs(): number {
    const usualMs = median([...this.#scrapeIntervalsMs.values()]) ?? stepMs
    return Math.max(1, Math.round(usualMs / stepMs)) * stepMs
  }

  /** Adds the samples of a series to the grid. If `rollupMs` is set, each sample is a rollup that covers that long. */
  add(series: StoredSeries, rollupMs?: number): void {
    const { id } = series
    const fed = signalsOf(series)
      .filter((name) => this.#wanted.includes(name))
      .map((name) => ({ source: signals[name], track: this.#trackOf(name, series), seenMs: this.#seenMs.get(name) }))
    if (fed.length === 0) {
      // No signal uses the series, so it is not read again.
      this.#newestMs.set(id, Number.POSITIVE_INFINITY)
      return
    }
    for (const sample of series.samples) {
      const intervalMs = sample.atMs - (this.#newestMs.get(id) ?? sample.atMs - stepMs)
      if (intervalMs <= 0) continue
      // A gauge sample covers one usual scrape interval, so that it cannot fill a gap in which the member was down.
      const coveredMs = rollupMs ?? (sample.spanMs || Math.min(intervalMs, this.#intervalsMs.get(id) ?? stepMs))
      // The first sample has no interval yet. A gap after it would look like the removal of a new member.
      const isNewlyListed = !this.#newestMs.has(id) && series.metric === signals.voting.metric
      this.#newestMs.set(id, sample.atMs)
      this.#intervalsMs.set(id, isNewlyListed ? maxScrapeMs : intervalMs)
      if (sample.bucket === undefined) this.#scrapeIntervalsMs.set(id, intervalMs)
      const last = Math.round((sample.atMs - this.span.fromMs) / stepMs) - 1
      const first = Math.min(last, Math.round((sample.atMs - coveredMs - this.span.fromMs) / stepMs))
      const share = series.kind === 'gauge' ? 1 : 1 / (last - first + 1)
      for (const { source, track, seenMs } of fed) {
        const [amount, weight] = fractionOf(source, series, sample)
        const kept = source.as === 'last' ? 0 : 1
        const end = Math.min(last + 1, track.amounts.length)
        for (let step = Math.max(0, first); step < end; step++) {
          track.amounts[step] = kept * (track.amounts[step] ?? 0) + amount * share
          track.weights[step] = kept * (track.weights[step] ?? 0) + weight * share
          if (seenMs) seenMs[step] = Math.max(seenMs[step] ?? 0, sample.atMs)
        }
      }
    }
  }

  #trackOf(signal: Signal, { id, labels, kind }: StoredSeries): Track {
    const tracks = this.#tracks.get(signal) ?? new Map<number, Track>()
    this.#tracks.set(signal, tracks)
    const { peer, partOf } = signals[signal]
    const length = (this.span.toMs - this.span.fromMs) / stepMs
    const track = tracks.get(id) ?? {
      member: labels.member ?? '',
      memberId: labels.member_id,
      peer: peer ? labels[peer] : partOf?.(labels),
      isGauge: kind === 'gauge',
      amounts: new Float64Array(length),
      weights: new Float32Array(length),
    }
    tracks.set(id, track)
    if (track.isGauge && !this.#seenMs.has(signal)) this.#seenMs.set(signal, new Float64Array(length))
    return track
  }
}

function nameOf({ member, memberId, peer }: Track, label: 'member' | 'peer', names: DistinctNames | undefined) {
  if (label === 'member') return names?.ofMember(member, memberId) ?? member
  return names && peer !== undefined ? names.ofPeer(peer) : peer
}

function fractionOf(source: SignalSource, { kind, bounds }: StoredSeries, sample: StoredSample): [number, number] {
  const { value, bucket, counts = [], sum = 0 } = sample
  if (kind === 'gauge') return [bucket === undefined || source.as === 'last' ? value : bucket.sum / bucket.count, 1]
  const seconds = sample.spanMs / 1000
  if (kind === 'counter' || source.as === 'count') return [value, seconds]
  if (source.as === 'sum') return [sum, seconds]
  if (source.as === undefined) return [sum, value]
  return [counts.reduce((slow, count, at) => slow + ((bounds[at - 1] ?? 0) >= slowObservationS ? count : 0), 0), value]
}
