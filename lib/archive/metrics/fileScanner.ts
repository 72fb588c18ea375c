import { InvalidLineError } from '../../core/parse/metricLine'
import { SkippedRecords } from '../../core/parse/skippedRecords'
import { dayMs } from '../../core/time/lengths'
import type { TimeSpan } from '../../core/time/timeSpan'
import { memberIdOf } from '../../members/identity'
import { badFile } from '../badFile'
import { ClusterDetector } from './clusterDetector'
import {
  etcdPodOf,
  type ImportedSeries,
  importedSeries,
  type MetricReadOptions,
  serverIdMetric,
} from './importedSeries'
import { LineReader } from './lineReader'

/**
 * The result of the first pass over a file, which validates every line before anything is written. The sample counts
 * per time bucket let later passes read as much as fits in memory.
 */
export interface FileScan {
  /** The member ID that each target reported, or null if it reported none. */
  readonly members: ReadonlyMap<string, string | null>
  /** The Pod of each target, if its labels name one. */
  readonly pods: ReadonlyMap<string, string | undefined>
  /** Whether a histogram has buckets but no sum. */
  readonly hasEstimates: boolean
  /** The number of samples per bucket of {@link bucketMs}, by start time. */
  readonly samplesPerBucket: ReadonlyMap<number, number>
  readonly lines: number
  readonly samples: number
  /** The samples that are not read. `samples` does not include them. */
  readonly skipped: SkippedRecords
  readonly firstMs: number
  readonly lastMs: number
}

export const nativeHistograms = 'of native histograms. etcdscope reads only the classic _bucket series'

export const bucketMs = 600_000
/** How far the scraper's clock may be ahead of this machine's. */
const maxClockSkewMs = dayMs
/** Any Go process has these metrics, so they do not identify a target as etcd. */
const genericMetricPattern = /^(process_|go_|up$|grpc_)/

export class FileScanner {
  readonly #file: string
  readonly #onSample: (series: ImportedSeries, atMs: number, value: number) => void
  readonly #reader: LineReader<ImportedSeries | null>
  readonly #clusters = new ClusterDetector()
  readonly #members = new Map<string, string | null>()
  readonly #samplesPerBucket = new Map<number, number>()
  readonly #pods = new Map<string, string | undefined>()
  readonly #hasSum = new Map<string, boolean>()
  readonly #samplesPerTarget = new Map<string, number>()
  readonly #skipped = new SkippedRecords()
  readonly #unwanted: string
  #line = 0
  #isEnded = false
  #samples = 0
  #firstMs = Number.POSITIVE_INFINITY
  #lastMs = Number.NEGATIVE_INFINITY

  constructor(
    file: string,
    reading: MetricReadOptions,
    nowMs: number,
    onSample: (series: ImportedSeries, atMs: number, value: number) => void,
  ) {
    this.#file = file
    this.#onSample = onSample
    const unselected = Object.keys(reading.match).length > 0 ? 'series that --match does not select, or of ' : ''
    this.#unwanted = `of ${unselected}metrics that etcdscope does not collect`
    this.#reader = new LineReader((series) => importedSeries(series, reading), reading.atMs, nowMs + maxClockSkewMs)
  }

  get lines(): number {
    return this.#line
  }

  get samples(): number {
    return this.#samples
  }

  /** Throws BAD_SETTING with the line number if a line is invalid. */
  take(lines: readonly string[]): void {
    for (const line of lines) {
      this.#line += 1
      try {
        this.#takeLine(line)
      } catch (error) {
        if (!(error instanceof InvalidLineError)) throw error
        throw badFile(`${this.#file}, line ${this.#line}: ${error.message}. Nothing was imported.`)
      }
    }
  }

  #takeLine(line: string): void {
    const sample = this.#reader.read(line)
    if (sample === null) {
      if (line.startsWith('# EOF')) this.#isEnded = true
      return
    }
    this.#isEnded = false
    if (sample === 'native') {
      this.#skipped.add('sample', nativeHistograms)
      return
    }
    const { series, atMs, value } = sample
    if (series === null) {
      this.#skipped.add('sample', this.#unwanted)
      return
    }
    const { target, metric, labels, part, from } = series
    if (!this.#pods.has(target)) this.#pods.set(target, etcdPodOf(from))
    if (part === 'sum' || (part === 'bucket' && !this.#hasSum.has(metric))) this.#hasSum.set(metric, part === 'sum')
    if (metric === serverIdMetric) this.#members.set(target, memberIdOf(labels.server_id) ?? null)
    else if (!this.#members.has(target) && !genericMetricPattern.test(metric)) this.#members.set(target, null)
    if (!genericMetricPattern.test(metric)) this.#clusters.note(series, atMs, value)
    this.#samples += 1
    this.#samplesPerTarget.set(target, (this.#samplesPerTarget.get(target) ?? 0) + 1)
    this.#onSample(series, atMs, value)
    this.#firstMs = Math.min(this.#firstMs, atMs)
    this.#lastMs = Math.max(this.#lastMs, atMs)
    const bucket = Math.floor(atMs / bucketMs) * bucketMs
    this.#samplesPerBucket.set(bucket, (this.#samplesPerBucket.get(bucket) ?? 0) + 1)
  }

  /** Throws BAD_SETTING if the file is truncated or has several clusters. Clusters can share member addresses. */
  result(): FileScan {
    if (this.#reader.inSeconds && !this.#isEnded) {
      const message =
        'does not end with # EOF, which OpenMetrics requires, so it may be truncated. If it is complete, add that line'
      throw badFile(`${this.#file} ${message}. Nothing was imported.`)
    }
    const several = this.#clusters.found()
    if (several !== null) {
      throw badFile(
        `${this.#file} contains several clusters: ${several.by}. Choose one with --match ${several.match}. Nothing was imported.`,
      )
    }
    const foreign = [...this.#samplesPerTarget].reduce(
      (sum, [target, n]) => sum + (this.#members.has(target) ? 0 : n),
      0,
    )
    this.#skipped.add('sample', "of targets that have none of etcd's own metrics", foreign)
    return {
      members: this.#members,
      pods: this.#pods,
      hasEstimates: [...this.#hasSum.values()].includes(false),
      samplesPerBucket: this.#samplesPerBucket,
      lines: this.#line,
      samples: this.#samples - foreign,
      skipped: this.#skipped,
      firstMs: this.#firstMs,
      lastMs: this.#lastMs,
    }
  }
}

/**
 * Splits the file into time ranges of at most `maxSamples` samples, oldest first. A single bucket may exceed the limit.
 */
export function slicesOf(scan: FileScan, maxSamples: number): TimeSpan[] {
  const slices: { fromMs: number; toMs: number; samples: number }[] = []
  for (const [fromMs, samples] of [...scan.samplesPerBucket].sort(([a], [b]) => a - b)) {
    const last = slices.at(-1)
    if (last !== undefined && last.samples + samples <= maxSamples) {
      last.toMs = fromMs + bucketMs
      last.samples += samples
    } else slices.push({ fromMs, toMs: fromMs + bucketMs, samples })
  }
  return slices
}
