import type { ClusterRef, StoreReader } from '../../store'
import { SampleSeries } from './view'

/**
 * An in-memory cache of the samples that the rules of one cluster read. Each sample is loaded once and dropped when it
 * has left every window. A sample that arrives after a newer one of its series is ignored.
 */

/** Live reads overlap by this much to catch late samples. Remote write can delay a sample by minutes. */
const overlapMs = 5 * 60_000
/** Samples are kept this much longer than their window, because a window's first increase starts before the window. */
const marginMs = 60_000

export class SampleStore {
  readonly #reader: Pick<StoreReader, 'samples'>
  readonly #cluster: ClusterRef
  readonly #aheadMs: number
  #required: ReadonlyMap<string, number> = new Map()
  /** For each metric, the time up to which it is loaded and the length of its window. */
  readonly #loaded = new Map<string, { throughMs: number; windowMs: number; series: Map<number, SampleSeries> }>()
  /** Caches the results of `of`. Every rule calls it, but the series only change when samples are loaded. */
  #lists = new Map<string, readonly SampleSeries[]>()

  constructor(reader: Pick<StoreReader, 'samples'>, cluster: ClusterRef, aheadMs: number) {
    this.#reader = reader
    this.#cluster = cluster
    this.#aheadMs = aheadMs
  }

  /** Sets the required metrics. The map gives how far back the samples of each are needed. */
  setRequiredMetrics(required: ReadonlyMap<string, number>): void {
    this.#required = required
    this.#lists = new Map()
    for (const [metric, { windowMs }] of this.#loaded) {
      const needed = required.get(metric)
      if (needed === undefined || needed > windowMs) this.#loaded.delete(metric)
    }
  }

  of(metric: string): readonly SampleSeries[] {
    const list = this.#lists.get(metric) ?? [...(this.#loaded.get(metric)?.series.values() ?? [])]
    this.#lists.set(metric, list)
    return list
  }

  async readThrough(nowMs: number, signal?: AbortSignal): Promise<void> {
    this.#lists = new Map()
    const toMs = nowMs + this.#aheadMs
    // Metrics that are loaded up to the same time share one query.
    const due = new Map<number, string[]>()
    for (const [metric, windowMs] of this.#required) {
      const read = this.#loaded.get(metric)
      if (read !== undefined && read.throughMs >= nowMs && this.#aheadMs > 0) continue
      const afterMs =
        read === undefined ? nowMs - windowMs - marginMs : read.throughMs - (this.#aheadMs > 0 ? 0 : overlapMs)
      due.set(afterMs, [...(due.get(afterMs) ?? []), metric])
    }
    for (const [afterMs, metrics] of due) {
      const held = new Map<number, number>()
      for (const metric of metrics) {
        for (const [id, { rows }] of this.#loaded.get(metric)?.series ?? []) {
          const newest = rows.at(-1)
          if (newest !== undefined) held.set(id, newest.atMs)
        }
      }
      const found = await this.#reader.samples(this.#cluster, { metrics, afterMs, toMs, held }, signal)
      for (const metric of metrics) {
        const windowMs = this.#required.get(metric) ?? 0
        const read = this.#loaded.get(metric) ?? { throughMs: toMs, windowMs, series: new Map() }
        this.#loaded.set(metric, read)
        read.throughMs = toMs
      }
      for (const { id, metric, labels, kind, bounds, samples } of found) {
        const series = this.#loaded.get(metric)?.series
        if (series === undefined) continue
        const cached = series.get(id) ?? new SampleSeries(labels, kind, bounds)
        series.set(id, cached)
        for (const sample of samples) cached.push(sample)
      }
    }
    this.#evict(nowMs)
  }

  #evict(nowMs: number): void {
    for (const { windowMs, series } of this.#loaded.values()) {
      for (const [id, cached] of series) {
        cached.dropThrough(nowMs - windowMs - marginMs)
        const newest = cached.rows.at(-1)
        if (newest !== undefined && newest.atMs < nowMs - windowMs - marginMs) series.delete(id)
      }
    }
  }
}
