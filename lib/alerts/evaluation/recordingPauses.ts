import { type Freshness, unreadableResourceMetric, writeSilenceMetric } from '../../contract'
import { firstIndex } from '../../core/firstIndex'
import { median } from '../../core/median'
import { timeOf } from '../../core/time/instant'
import { dayMs } from '../../core/time/lengths'
import { chained, hullOf, intersect, lengthOf, type TimeSpan } from '../../core/time/timeSpan'
import type { ClusterRef, StoredSample, StoreReader } from '../../store'
import type { Labels, Measured } from './measured'
import { inputKnownUntilMs } from './ruleInputs'
import type { StateView } from './states/state'
import type { RuleInput } from './states/stateInputs'

/**
 * Finds the past times at which a cluster, or a part of it, was not recorded. They follow from the samples that the
 * collector writes about itself, so they survive a restart and apply to previews too.
 */

const statusMetric = 'etcdscope_source_reachable'
export const pauseMetrics = [statusMetric, writeSilenceMetric, unreadableResourceMetric]

/** A longer time between two samples is a pause, unless the collector usually samples that rarely. */
const minPauseMs = 45_000
const pauseAfterIntervals = 3
const keptIntervals = 5
const maxObserved = 50
/** Older samples are too coarse to show a pause. */
const maxAgeMs = 14 * dayMs

type SeriesOf = (metric: string) => readonly { readonly labels: Labels; readonly rows: readonly StoredSample[] }[]

interface Pause extends TimeSpan {
  /** What was not recorded. */
  readonly parts: Freshness
}

export class RecordingPauses {
  #pauses: Pause[] = []
  /** The pauses are known from this time on. */
  #fromMs = Number.POSITIVE_INFINITY
  #last = { atMs: 0, partsKey: '' }
  #intervalsMs: number[] = []
  /** The pauses that live evaluations have seen. A restart loses those that no sample shows. */
  #observed: Pause[] = []
  #lastObserved: { readonly atMs: number; readonly partsKey: string } | null = null

  constructor(
    private readonly reader: StoreReader,
    private readonly cluster: ClusterRef,
  ) {}

  /** Call it at every evaluation. It reads the database only if `sinceMs` is earlier than ever before. */
  async readThrough(view: StateView, sinceMs: number): Promise<void> {
    const fromMs = Math.max(sinceMs, view.nowMs - maxAgeMs)
    if (fromMs < this.#fromMs) await this.#load(Math.floor(fromMs - minPauseMs), view.nowMs)
    if (Number.isFinite(this.#fromMs)) this.#add(view.series, view.nowMs)
  }

  /** Subtracts the time in which its input was not recorded from an age in seconds. */
  recordedAge(measured: Measured, input: RuleInput, nowMs: number): Measured {
    const age = { fromMs: nowMs - measured.value * 1000, toMs: nowMs }
    const pauses = this.of(input, measured.labels, nowMs)
    const pausedMs = pauses.reduce((sum, pause) => sum + Math.max(0, lengthOf(intersect(pause, age))), 0)
    return pausedMs === 0 ? measured : { ...measured, value: (lengthOf(age) - pausedMs) / 1000 }
  }

  /** Adds what is outdated now. A watch that is behind, for example, leaves no sample. */
  observe({ keys, kubernetes, resources }: Freshness, nowMs: number): void {
    const isOutdated = (keys ?? kubernetes ?? resources) !== undefined
    const partsKey = isOutdated ? [!keys, !kubernetes, resources?.map(({ resource }) => resource)].join() : ''
    if (isOutdated) {
      const continued = partsKey === this.#lastObserved?.partsKey ? this.#observed.pop() : undefined
      const fromMs = continued?.fromMs ?? this.#lastObserved?.atMs ?? nowMs
      const pause = { fromMs, toMs: nowMs, parts: { keys, kubernetes, resources } }
      this.#observed = [...this.#observed.slice(1 - maxObserved), pause]
    }
    this.#lastObserved = { atMs: nowMs, partsKey }
  }

  /** The pauses of one series' input, oldest first and without overlaps. */
  of(input: RuleInput, labels: Labels, nowMs: number): TimeSpan[] {
    const pauses: TimeSpan[] = [...this.#pauses, ...this.#observed].filter(
      ({ parts }) => parts.keys !== undefined || inputKnownUntilMs(parts, input, labels) !== null,
    )
    if (this.#intervalsMs.length > 0 && this.#isOverdue(nowMs)) pauses.push({ fromMs: this.#last.atMs, toMs: nowMs })
    return chained(pauses, 0).map(hullOf)
  }

  async #load(afterMs: number, toMs: number): Promise<void> {
    const found = await this.reader.samples(this.cluster, { metrics: pauseMetrics, afterMs, toMs })
    // A problem from before the recording began keeps the age that its object states.
    const startedMs = (await this.reader.cluster(this.cluster.name))?.epochs[0]?.startedMs ?? afterMs
    this.#pauses = []
    this.#intervalsMs = []
    this.#fromMs = afterMs
    this.#last = { atMs: Math.max(afterMs, startedMs), partsKey: '' }
    const series = found.map(({ metric, labels, samples }) => ({ metric, labels, rows: samples }))
    this.#add((metric) => series.filter((one) => one.metric === metric), toMs)
  }

  #add(seriesOf: SeriesOf, nowMs: number): void {
    const rows = seriesOf(statusMetric)[0]?.rows ?? []
    for (const { atMs, value } of rows.slice(indexAfter(rows, this.#last.atMs), indexAfter(rows, nowMs))) {
      const parts = value === 0 || this.#isOverdue(atMs) ? everything : outdatedAt(seriesOf, atMs)
      const partsKey = parts === null ? '' : JSON.stringify(parts)
      if (parts !== null) {
        const continued = partsKey === this.#last.partsKey ? this.#pauses.pop() : undefined
        this.#pauses = this.#pauses.filter(({ toMs }) => toMs > atMs - maxAgeMs)
        this.#pauses.push({ fromMs: continued?.fromMs ?? this.#last.atMs, toMs: atMs, parts })
      }
      this.#intervalsMs = [...this.#intervalsMs.slice(1 - keptIntervals), atMs - this.#last.atMs]
      this.#last = { atMs, partsKey }
    }
  }

  #isOverdue(atMs: number): boolean {
    const waitedMs = atMs - this.#last.atMs
    if (waitedMs <= minPauseMs) return false
    // Among fewer intervals, a night could pass for the usual one.
    const usualMs = this.#intervalsMs.length < 3 ? 0 : (median(this.#intervalsMs) ?? 0)
    return waitedMs > pauseAfterIntervals * usualMs
  }
}

const indexAfter = (rows: readonly StoredSample[], ms: number) =>
  firstIndex(0, rows.length, (at) => (rows[at]?.atMs ?? 0) > ms)

/** A pause has its own times, so those of its parts are not used. */
const outdated = { asOf: timeOf(0), reason: 'not-recording' } as const
const everything: Freshness = { keys: outdated }

function outdatedAt(seriesOf: SeriesOf, atMs: number): Freshness | null {
  const sampled = (metric: string) =>
    seriesOf(metric).filter(({ rows }) => rows[indexAfter(rows, atMs) - 1]?.atMs === atMs)
  if (sampled(writeSilenceMetric).length > 0) return { kubernetes: outdated }
  const resources = sampled(unreadableResourceMetric).map(({ labels }) => ({
    ...outdated,
    resource: labels.resource ?? '',
  }))
  return resources.length === 0 ? null : { resources }
}
