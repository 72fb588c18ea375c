import { chained, hullOf, lengthOf, overlaps, type TimeSpan, widened } from '../core/time/timeSpan'
import { chunkMs, chunkStartOf, settleMs } from '../store/interfaces/incidents'
import type { ClusterRef, StoreReader } from '../store/store'
import { type Analysis, analyze } from './analyze'
import { DeletionTracker } from './deletions/deletionTracker'
import { readLogSurges } from './evidence/logSurges'
import { calmMs, isCalm } from './isCalm'
import { fillQuietSeries, readRollups } from './screening'
import { sustainedMs } from './timeline/episodes'
import { linesPerGroup, linesWithoutMetrics } from './timeline/logLines'
import { SampleGrid } from './timeline/sampleGrid'
import { baselineMs, readTimeline } from './timeline/timeline'

export interface AnalysisScope {
  readonly reader: StoreReader
  readonly nowMs: number
}

const withContext = (chunks: TimeSpan) => widened(chunks, baselineMs, settleMs)

/** Returns the start of the oldest chunk that late data can still change. */
export const presentStartOf = (nowMs: number) => chunkStartOf(nowMs - settleMs)

/**
 * Runs the detectors on fixed periods ("chunks") of one cluster, so that a result does not depend on the requested
 * range. It reads the present incrementally, and remembers past chunks until `forgetBefore` is called.
 */
export class Analyzer {
  readonly #past = new Map<number, Analysis>()
  #present: {
    readonly fromMs: number
    readonly grid: SampleGrid
    readonly tracker: DeletionTracker
    readonly atMs: number
    readonly analysis: Analysis
  } | null = null

  constructor(
    private readonly reader: StoreReader,
    private readonly cluster: ClusterRef,
  ) {}

  /** Returns the analysis of all chunks that overlap the range. A finding or symptom is listed once per chunk. */
  async analysisOf(range: TimeSpan, nowMs: number): Promise<Analysis> {
    const presentMs = presentStartOf(nowMs)
    if (this.#present?.fromMs === presentMs - chunkMs) {
      const settled = { fromMs: presentMs - chunkMs, toMs: presentMs }
      this.#past.set(settled.fromMs, partOf(await this.#presentOf(settled.fromMs, nowMs), settled))
      this.#present = null
    }
    const past = chunksOf({
      fromMs: chunkStartOf(range.fromMs),
      toMs: Math.min(presentMs, chunkStartOf(range.toMs) + chunkMs),
    })
    const missing = past.filter(({ fromMs }) => !this.#past.has(fromMs))
    for (const run of chained(missing, 0).map(hullOf)) {
      for (const [fromMs, part] of await analyzeChunks({ reader: this.reader, nowMs }, this.cluster, run))
        this.#past.set(fromMs, part)
    }
    const parts = past.flatMap(({ fromMs }) => this.#past.get(fromMs) ?? [])
    if (range.toMs >= presentMs) parts.push(await this.#presentOf(presentMs, nowMs))
    return {
      facts: parts.flatMap((one) => one.facts),
      findings: parts.flatMap((one) => one.findings),
      symptoms: parts.flatMap((one) => one.symptoms),
      logSurges: parts.flatMap((one) => one.logSurges),
      operations: parts.flatMap((one) => one.operations),
      leaderChanges: parts.flatMap((one) => one.leaderChanges),
      observed: parts.flatMap((one) => one.observed),
      pauses: parts.flatMap((one) => one.pauses),
    }
  }

  forgetBefore(ms: number): void {
    for (const fromMs of this.#past.keys()) if (fromMs < chunkStartOf(ms)) this.#past.delete(fromMs)
  }

  async #presentOf(fromMs: number, nowMs: number): Promise<Analysis> {
    const last = this.#present?.fromMs === fromMs && this.#present.atMs <= nowMs ? this.#present : null
    if (last?.atMs === nowMs) return last.analysis
    const chunk = { fromMs, toMs: fromMs + chunkMs + settleMs }
    const grid = last?.grid ?? new SampleGrid(widened(chunk, baselineMs, 0))
    const timeline = await readTimeline(this.reader, this.cluster, grid, nowMs)
    const tracker = last?.tracker ?? new DeletionTracker(this.reader, this.cluster, grid.span)
    const hasDeletions = await tracker.read()
    const isOver = (one: TimeSpan & { holdMs?: number }) => one.toMs + (one.holdMs ?? 0) < nowMs - calmMs
    const isSkipped =
      last !== null &&
      !hasDeletions &&
      nowMs < Math.min(last.atMs + calmMs, chunk.toMs) &&
      [...last.analysis.findings, ...last.analysis.symptoms, ...last.analysis.logSurges].every(isOver) &&
      isCalm(timeline, grid)
    if (isSkipped) return last.analysis
    const logSurges = await readLogSurges(this.reader, this.cluster, timeline.span)
    const deletions = await tracker.deletions(nowMs)
    const analysis = partOf(analyze(timeline, { logSurges, deletions }), chunk)
    this.#present = { fromMs, grid, tracker, atMs: nowMs, analysis }
    return analysis
  }
}

/**
 * Analyzes consecutive chunks, and returns the results by chunk start time. The first pass reads rollups (10-minute
 * aggregates) for the series that cannot trigger a detector. Rollups are too coarse to explain a problem, so a second
 * pass analyzes the chunks that may have a problem from raw samples.
 */
async function analyzeChunks({ reader, nowMs }: AnalysisScope, cluster: ClusterRef, span: TimeSpan) {
  const parts = new Map<number, Analysis>()
  const tracker = new DeletionTracker(reader, cluster, withContext(span))
  await tracker.read()
  const deletions = await tracker.deletions(nowMs)
  const analyzeOn = async (grid: SampleGrid, some: TimeSpan, maxLines?: number) => {
    const timeline = await readTimeline(reader, cluster, grid, nowMs, maxLines)
    const logSurges = await readLogSurges(reader, cluster, timeline.span)
    const analysis = analyze(timeline, { logSurges, deletions })
    // A timeline has only the newest lines of a busy log. That hides incidents if the log is the only evidence.
    const isCut = maxLines === undefined && timeline.logLines.length >= linesPerGroup && !timeline.hasMetrics(some)
    for (const chunk of chunksOf(some)) {
      if (isCut) await analyzeOn(new SampleGrid(withContext(chunk)), chunk, linesWithoutMetrics)
      else parts.set(chunk.fromMs, partOf(analysis, chunk))
    }
    await new Promise(setImmediate)
    return analysis
  }
  const grid = new SampleGrid(withContext(span))
  const isCoarse = fillQuietSeries(grid, await readRollups(reader, cluster, grid.span))
  const analysis = await analyzeOn(grid, span)
  const unusual = isCoarse ? unusualSpansOf(analysis) : []
  const doubtful = chunksOf(span).filter((chunk) => unusual.some((one) => overlaps(one, chunk, settleMs)))
  // Merge groups that are one chunk apart, because the chunk between them has to be read as a baseline anyway.
  for (const run of chained(doubtful, chunkMs).map(hullOf)) await analyzeOn(new SampleGrid(withContext(run)), run)
  return parts
}

/** Returns the periods to reanalyze. Long findings always count, because raw samples may raise their score. */
function unusualSpansOf({ findings, symptoms, operations, leaderChanges }: Analysis): TimeSpan[] {
  return [
    ...[...findings, ...symptoms].filter((one) => one.opens !== null || lengthOf(one) >= sustainedMs),
    ...symptoms.filter(({ kind }) => kind === 'outage'),
    // Skip compactions. They are frequent, and the first pass of `analyzeChunks` has already read their raw samples.
    ...operations.filter(({ kind }) => kind !== 'compaction'),
    ...leaderChanges.map(({ atMs }) => ({ fromMs: atMs, toMs: atMs })),
  ]
}

export function chunksOf(span: TimeSpan): TimeSpan[] {
  return Array.from({ length: lengthOf(span) / chunkMs }, (_, index) => {
    const fromMs = span.fromMs + index * chunkMs
    return { fromMs, toMs: fromMs + chunkMs }
  })
}

function partOf(analysis: Analysis, chunk: TimeSpan): Analysis {
  const { facts, findings, symptoms, logSurges, operations, leaderChanges, observed, pauses } = analysis
  const isInside = (atMs: number) => atMs >= chunk.fromMs && atMs < chunk.toMs
  return {
    facts: facts.filter((one) => overlaps(one, chunk)),
    findings: findings.filter((one) => overlaps(widened(one, 0, one.holdMs ?? 0), chunk)),
    symptoms: symptoms.filter((one) => overlaps(one, chunk)),
    logSurges: logSurges.filter((one) => overlaps(one, chunk)),
    operations: operations.filter(({ toMs }) => isInside(toMs)),
    leaderChanges: leaderChanges.filter(({ atMs }) => isInside(atMs)),
    observed,
    pauses,
  }
}
