import type { AlertStateName, ChangeSelector, Freshness, StreamTopic } from '../../contract'
import { firstIndex } from '../../core/firstIndex'
import type { TimeSpan } from '../../core/time/timeSpan'
import type { StoredSample } from '../../store'
import type { Dependencies } from './dependencies'
import type { Labels, Measured } from './measured'
import type { TargetLabels } from './scrapeTarget'
import type { RuleInput } from './states/stateInputs'

/**
 * The data that an expression reads. It is already in memory, so evaluation is synchronous and pure. The live engine
 * and backtests load it differently but read it in the same way.
 */
export interface MetricView {
  readonly nowMs: number
  /** All series of the metric. They can contain samples from before the window and, in a backtest, after `nowMs`. */
  series(metric: string): readonly SampleSeries[]
  /** Counts the changes in (nowMs - windowMs, nowMs] per `by` group. If `by` is empty, an empty window gives 0. */
  changes(where: ChangeSelector, by: readonly string[], windowMs: number): readonly Measured[]
  state(state: AlertStateName, windowMs: number): readonly Measured[]
  /** Until when the cluster is known. Only a live view has it, and it can cost a read. */
  freshness?(): Promise<Freshness | null>
  /** The last pause of an input, if a problem is older than that. */
  lastPause?(input: RuleInput, labels: Labels): TimeSpan | undefined
  /** The cluster as PromQL sees it. */
  readonly target: TargetLabels
  /** Caches the results of expressions without operands (leaves), so that all rules of this evaluation share them. */
  readonly memo: Map<string, readonly Measured[]>
}

/** The samples of one series, oldest first. */
export class SampleSeries {
  readonly labels: Labels
  readonly kind: 'gauge' | 'counter' | 'histogram'
  /** The upper bounds of a histogram's buckets in ascending order. The last one is `Infinity`. */
  readonly bounds: readonly number[]
  readonly rows: StoredSample[] = []
  /** Prefix sums of the row values, because rules request the same sums repeatedly. */
  readonly #sums = [0]

  constructor(labels: Labels, kind: SampleSeries['kind'], bounds: readonly number[] = []) {
    this.labels = labels
    this.kind = kind
    this.bounds = bounds
  }

  /** Ignores a sample that is not newer than the last one, so that late data cannot change past evaluations. */
  push(row: StoredSample): void {
    const newest = this.rows.at(-1)
    if (newest !== undefined && row.atMs <= newest.atMs) return
    this.rows.push(row)
    this.#sums.push((this.#sums.at(-1) ?? 0) + row.value)
  }

  /** Sums the values of the rows in [from, to). */
  sum(from: number, to: number): number {
    return (this.#sums[to] ?? 0) - (this.#sums[from] ?? 0)
  }

  /** Returns the index of the first sample after `atMs`. */
  firstAfter(atMs: number): number {
    return firstIndex(0, this.rows.length, (at) => (this.rows[at]?.atMs ?? 0) > atMs)
  }

  dropThrough(atMs: number): void {
    const first = this.firstAfter(atMs)
    // Removing rows copies the rest of the array, so wait until over 64 rows and over a quarter of them have expired.
    if (first <= 64 || first * 4 <= this.rows.length) return
    this.rows.splice(0, first)
    // The sums restart at zero, so that large old values do not reduce the precision of small new ones.
    this.#sums.length = 1
    for (const { value } of this.rows) this.#sums.push((this.#sums.at(-1) ?? 0) + value)
  }
}

/** A cluster has one counter per topic, such as `changes` or `metrics`. Each commit to a topic changes its counter. */
export type ChangeCounters = Readonly<Partial<Record<StreamTopic, number>>>

/** Loads the data of one cluster incrementally. It is kept between evaluations. */
export interface ClusterView {
  /** Sets the data that the rules will read, replacing the previous set. */
  setDependencies(dependencies: readonly Dependencies[]): void
  /**
   * Loads what was stored since the last call. The first call reads as far back as the rules need. With `counters`,
   * data that has not changed is not queried.
   */
  at(nowMs: number, signal?: AbortSignal, counters?: ChangeCounters): Promise<MetricView>
}
