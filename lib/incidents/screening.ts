import type { TimeSpan } from '../core/time/timeSpan'
import type { StoredSeries } from '../store/interfaces/samples'
import type { ClusterRef, StoreReader } from '../store/store'
import { detectors } from './detectors'
import { symptomLimits } from './symptoms'
import type { Extremes, IsQuiet } from './timeline/quietLimits'
import type { SampleGrid } from './timeline/sampleGrid'
import { type Signal, signals, signalsOf } from './timeline/signals'

/**
 * Finds "quiet" series, whose rollups (10-minute aggregates) show that they cannot trigger any detector. Their raw
 * samples need not be read. The limits come from the detectors (ADR 0034).
 */

const rollupMs = 600_000

const limits = [symptomLimits, ...detectors.map(({ quietWhen }) => quietWhen)]

/** Whether a signal is within the limits of every detector that lists it. False if none does. */
export function isQuiet(signal: Signal, ...measured: Parameters<IsQuiet>): boolean {
  const own = limits.flatMap((one) => one[signal] ?? [])
  return own.length > 0 && own.every((holds) => holds(...measured))
}

const names = Object.keys(signals) as Signal[]

/** Reads the rollups for all grids within a period. */
export function readRollups(reader: StoreReader, cluster: ClusterRef, { fromMs, toMs }: TimeSpan) {
  const metrics = names.map((name) => signals[name].metric)
  return reader.samples(cluster, { metrics, afterMs: fromMs, toMs: toMs + rollupMs, rollupMs })
}

/**
 * Fills an empty grid with the rollups of the quiet series. Reading the grid then fetches only the other series.
 * Returns false if none was quiet. The grid must start at a multiple of ten minutes.
 */
export function fillQuietSeries(grid: SampleGrid, rollups: readonly StoredSeries[]): boolean {
  const { fromMs, toMs } = grid.span
  const found = rollups
    .map((one) => ({ ...one, samples: one.samples.filter(({ atMs }) => atMs > fromMs && atMs - rollupMs < toMs) }))
    .filter(({ samples }) => samples.length > 0)
  const quiet = found
    // Require a rollup for every period. A period without one may still have raw samples, as during an import.
    .filter(({ samples }) => samples.every(({ atMs }, index) => atMs === fromMs + (index + 1) * rollupMs))
    .filter((series) => {
      const extremes = extremesOf(series)
      const minOf = (signal: Signal) => {
        const other = found.find(
          (one) => one.labels.member_id === series.labels.member_id && signalsOf(one).includes(signal),
        )
        return other === undefined ? Number.NaN : extremesOf(other).min
      }
      const isConstant = extremes.max === (series.kind === 'gauge' ? extremes.min : 0)
      return isConstant || signalsOf(series).every((name) => isQuiet(name, extremes, minOf))
    })
  for (const series of quiet) grid.add(series, rollupMs)
  return quiet.length > 0
}

function extremesOf({ kind, bounds, samples }: StoredSeries): Extremes {
  let [min, max, slowest] = [Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY, 0]
  for (const { bucket, spanMs, counts = [] } of samples) {
    // A counter's minimum and maximum are increases per scrape. Convert them to rates per second.
    const scale = kind === 'gauge' ? 1 : (1000 * (bucket?.count ?? Number.NaN)) / spanMs
    min = Math.min(min, scale * (bucket?.min ?? Number.NaN))
    max = Math.max(max, scale * (bucket?.max ?? Number.NaN))
    slowest = Math.max(slowest, bounds[counts.findLastIndex((count) => count > 0)] ?? 0)
  }
  return { min, max, slowest }
}
