import type { ClusterRef } from './identity'

/** Metric samples as they are scraped and stored. Alert rules read single samples, while charts read time buckets. */

/** The value of one series in one scrape. Counters and histograms contain their increase over `spanMs`. */
export interface SampleInput {
  readonly metric: string
  /** Sorted by name. Includes `member` (the member's name) and `member_id`. */
  readonly labels: Readonly<Record<string, string>>
  readonly kind: 'gauge' | 'counter' | 'histogram'
  /** Gauge: its value. Counter: increase. Histogram: increase of the count. */
  readonly value: number
  /** Time that the increase covers; 0 for gauges. */
  readonly spanMs: number
  readonly histogram?: {
    /** Upper bounds, ascending, the last +Inf as `Infinity`. */
    readonly bounds: readonly number[]
    /** Increase of each bucket, not cumulative. */
    readonly counts: readonly number[]
    readonly sum: number
  }
}

/** The series of the finite samples that were written, in their order. */
export interface SeriesIds {
  /** The IDs are valid while the writer returns the same generation. A rollback or a lost connection starts a new one. */
  readonly generation: string
  readonly seriesIds: readonly number[]
}

/** A scrape of known series, as `encodeScrape` returns it. It is stored only if its IDs have the current generation. */
export interface EncodedScrape {
  readonly generation: string
  readonly bytes: Uint8Array
}

export interface StoredSample {
  /** The time of the scrape. For a rollup, which aggregates the samples of a time bucket, the end of that bucket. */
  readonly atMs: number
  /** Gauge: its (last) value. Counter: the increase. Histogram: increase of the count. */
  readonly value: number
  /** Time that the increase covers; 0 for gauges. */
  readonly spanMs: number
  /** Aggregates of the samples in the bucket. Only rollups have this. */
  readonly bucket?: { readonly min: number; readonly max: number; readonly sum: number; readonly count: number }
  /** The increase of each histogram bucket, not cumulative. */
  readonly counts?: readonly number[]
  /** The increase of a histogram's sum. */
  readonly sum?: number
}

export interface StoredSeries {
  /** A stable ID that the store assigns. */
  readonly id: number
  readonly metric: string
  readonly labels: Readonly<Record<string, string>>
  readonly kind: 'gauge' | 'counter' | 'histogram'
  /** Upper bounds of a histogram's buckets, ascending, the last `Infinity`. */
  readonly bounds: readonly number[]
  /** Ascending by time. */
  readonly samples: readonly StoredSample[]
}

export interface SampleReader {
  /**
   * Returns the samples of these metrics with afterMs < atMs <= toMs. Rollups replace raw samples that have expired.
   * Series with no sample in the range are omitted.
   */
  samples(
    cluster: ClusterRef,
    query: {
      metrics: readonly string[]
      afterMs: number
      toMs: number
      /** Maps a series ID to the time of the newest sample that the caller already has. Only newer ones are read. */
      held?: ReadonlyMap<number, number>
      /** Reads only the rollups of this width. Periods that are not rolled up yet are omitted. */
      rollupMs?: 60_000 | 600_000
    },
    signal?: AbortSignal,
  ): Promise<StoredSeries[]>
}
