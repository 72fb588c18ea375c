import { clusterSnapshot } from '../contract'
import { chained, hullOf, lengthOf, overlaps, type TimeSpan, widened } from '../core/time/timeSpan'
import type { StoredSeries } from '../store/interfaces/samples'
import type { ClusterRef, StoreReader } from '../store/store'
import { type Analysis, analyze } from './analyze'
import { sustainedMs } from './timeline/episodes'
import { SampleGrid } from './timeline/sampleGrid'
import { fillQuietSeries, readRollups } from './timeline/screening'
import { baselineMs, readTimeline } from './timeline/timeline'

/**
 * Analyzes fixed periods ("chunks"), so that a result does not depend on the requested range. A past chunk is analyzed
 * once. The current chunk is updated incrementally (ADR 0034).
 */

export interface AnalysisScope {
  readonly reader: StoreReader
  readonly nowMs: number
  readonly signal?: AbortSignal | undefined
}

export const chunkMs = 10 * 60_000
/** A chunk's analysis is final this long after the chunk ends. Until then, later samples can change the result. */
const settleMs = 2 * 60_000
/** The analysis of the current chunk is refreshed after this time. */
const refreshMs = 10_000
/** The longest range to analyze, which bounds a request's cost. Rollups keep one sample per minute for this long. */
export const maxRangeMs = 14 * 86_400_000
const chunksPerRead = 12
const chunksPerScreening = 12 * chunksPerRead
const maxChunks = 2 * (maxRangeMs / chunkMs)

interface Present {
  readonly grid: SampleGrid
  readonly atMs: number
  readonly analysis: Promise<Analysis>
}

interface ClusterCache {
  readonly chunks: Map<number, Analysis>
  /** Identifies the cluster's log sources. If they change, `chunks` is cleared, because a new log adds evidence. */
  logVersion: string
  /** The oldest time that the import of past samples from Prometheus had reached when `dropBackfilled` last ran. */
  backfilledMs: number
  readonly issuedIds: Map<string, TimeSpan>
  present: Present | null
  /** Settles when the past chunks that are queued for analysis are done. */
  lastTurn: Promise<void>
}

const caches = new WeakMap<StoreReader, Map<string, ClusterCache>>()

export function cacheOf(reader: StoreReader, { id, name }: ClusterRef): ClusterCache {
  const known = caches.get(reader) ?? new Map<string, ClusterCache>()
  const cache = known.get(`${id} ${name}`) ?? {
    chunks: new Map(),
    logVersion: '',
    backfilledMs: Number.POSITIVE_INFINITY,
    issuedIds: new Map(),
    present: null,
    lastTurn: Promise.resolve(),
  }
  caches.set(reader, known.set(`${id} ${name}`, cache))
  return cache
}

const chunkStartOf = (ms: number) => Math.floor(ms / chunkMs) * chunkMs

const withContext = (chunks: TimeSpan) => widened(chunks, baselineMs, settleMs)

/** Shortens a range that exceeds `maxRangeMs`. The shortened range ends when members were last observed within it. */
export async function clampAnalysisRange({ reader, nowMs }: AnalysisScope, cluster: ClusterRef, wanted: TimeSpan) {
  const range = { fromMs: Math.min(wanted.fromMs, nowMs), toMs: Math.min(wanted.toMs, nowMs) }
  if (range.toMs - range.fromMs <= maxRangeMs) return { range, truncatedBeforeMs: null }
  const observed = hullOf(await reader.memberStates(cluster, range.fromMs, range.toMs))
  const toMs = observed.toMs > range.fromMs ? Math.min(range.toMs, observed.toMs) : range.toMs
  const fromMs = Math.max(range.fromMs, toMs - maxRangeMs)
  return {
    range: { fromMs, toMs },
    truncatedBeforeMs: fromMs > range.fromMs && observed.fromMs < fromMs ? fromMs : null,
  }
}

/** Returns the analysis of all chunks that overlap the range. A finding or symptom is listed once per chunk. */
export async function analysisOf(scope: AnalysisScope, cluster: ClusterRef, range: TimeSpan): Promise<Analysis> {
  const cache = cacheOf(scope.reader, cluster)
  await dropBackfilled(scope, cluster, cache)
  const presentMs = chunkStartOf(scope.nowMs - settleMs)
  const past = { fromMs: chunkStartOf(range.fromMs), toMs: Math.min(presentMs, chunkStartOf(range.toMs) + chunkMs) }
  const parts = [
    ...(past.fromMs < past.toMs ? await pastOf(scope, cluster, cache, past) : []),
    ...(range.toMs >= presentMs ? [await presentOf(scope, cluster, cache, presentMs)] : []),
  ]
  return {
    findings: parts.flatMap((one) => one.findings),
    symptoms: parts.flatMap((one) => one.symptoms),
    operations: parts.flatMap((one) => one.operations),
    leaderChanges: parts.flatMap((one) => one.leaderChanges),
    observed: parts.flatMap((one) => one.observed),
  }
}

const backfillProgress = clusterSnapshot.pick({ prometheusCursor: true })

/** Drops the results that were computed before a backfill added samples to their period or to their baseline. */
async function dropBackfilled({ reader }: AnalysisScope, { name }: ClusterRef, cache: ClusterCache): Promise<void> {
  const document = (await reader.cluster(name))?.snapshot?.document
  const reachedMs = backfillProgress.safeParse(document).data?.prometheusCursor?.fromMs
  if (reachedMs === undefined || reachedMs === cache.backfilledMs) return
  const isAffected = (fromMs: number) => fromMs - baselineMs < cache.backfilledMs
  for (const fromMs of cache.chunks.keys()) if (isAffected(fromMs)) cache.chunks.delete(fromMs)
  if (cache.present !== null && isAffected(cache.present.grid.span.fromMs)) cache.present = null
  cache.backfilledMs = reachedMs
}

function presentOf({ reader, nowMs }: AnalysisScope, cluster: ClusterRef, cache: ClusterCache, fromMs: number) {
  const last = cache.present
  const isUsable = last !== null && last.grid.span.fromMs === fromMs - baselineMs && nowMs > last.atMs - refreshMs
  if (isUsable && nowMs < last.atMs + refreshMs) return last.analysis
  const chunk = { fromMs, toMs: fromMs + chunkMs + settleMs }
  const grid = isUsable ? last.grid : new SampleGrid(widened(chunk, baselineMs, 0))
  const analysis = readTimeline(reader, cluster, grid, nowMs).then((timeline) => partOf(analyze(timeline), chunk))
  cache.present = { grid, atMs: nowMs, analysis }
  analysis.catch(() => {
    if (cache.present?.analysis === analysis) cache.present = null
  })
  return analysis
}

async function pastOf(scope: AnalysisScope, cluster: ClusterRef, cache: ClusterCache, range: TimeSpan) {
  const { reader } = scope
  const sources = await reader.logSources(cluster)
  const logVersion = JSON.stringify(
    sources.map((one) => [one.member, one.type, one.type === 'import' && one.updatedMs]),
  )
  if (logVersion !== cache.logVersion || cache.chunks.size > maxChunks) cache.chunks.clear()
  cache.logVersion = logVersion
  const found: Analysis[] = []
  const missing: TimeSpan[] = []
  for (const chunk of chunksOf(range)) {
    const known = cache.chunks.get(chunk.fromMs)
    if (known === undefined) missing.push(chunk)
    else found.push(known)
  }
  if (missing.length === 0) return found
  // Unobserved chunks are skipped and not cached, because metrics may be imported for them later.
  const { fromMs, toMs } = hullOf(missing)
  const observed = chained(await reader.memberStates(cluster, fromMs, toMs), chunkMs).map(hullOf)
  const wanted = missing.filter((chunk) => observed.some((span) => overlaps(span, chunk)))
  for (const run of chained(wanted, 0).flatMap((chunks) => slicesOf(chunks, chunksPerScreening))) {
    let rollups: readonly StoredSeries[] | undefined
    for (const chunks of slicesOf(run, chunksPerRead)) {
      scope.signal?.throwIfAborted()
      // A page sends several requests for the same range. They take turns, so that each chunk is analyzed once.
      const turn = cache.lastTurn.then(async () => {
        const unknown = chunks.filter(({ fromMs }) => !cache.chunks.has(fromMs))
        if (unknown.length > 0) {
          rollups ??= await readRollups(reader, cluster, withContext(hullOf(run)))
          const parts = await analyzeChunks(scope, cluster, hullOf(unknown), rollups)
          for (const [fromMs, part] of parts) cache.chunks.set(fromMs, part)
        }
        found.push(...chunks.flatMap(({ fromMs }) => cache.chunks.get(fromMs) ?? []))
      })
      cache.lastTurn = turn.catch(() => {})
      await turn
    }
  }
  return found
}

/**
 * Analyzes consecutive chunks, and returns the results by chunk start time. The first pass reads rollups (10-minute
 * aggregates) for the series that cannot trigger a detector. Rollups are too coarse to explain a problem, so a second
 * pass analyzes the chunks that may have a problem from raw samples.
 */
async function analyzeChunks(
  { reader, nowMs }: AnalysisScope,
  cluster: ClusterRef,
  span: TimeSpan,
  rollups: readonly StoredSeries[],
) {
  const parts = new Map<number, Analysis>()
  const analyzeOn = async (grid: SampleGrid, some: TimeSpan) => {
    const analysis = analyze(await readTimeline(reader, cluster, grid, nowMs))
    for (const chunk of chunksOf(some)) parts.set(chunk.fromMs, partOf(analysis, chunk))
    await new Promise(setImmediate)
    return analysis
  }
  const grid = new SampleGrid(withContext(span))
  const isCoarse = fillQuietSeries(grid, rollups)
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

function slicesOf(chunks: readonly TimeSpan[], size: number): TimeSpan[][] {
  return Array.from({ length: Math.ceil(chunks.length / size) }, (_, at) => chunks.slice(at * size, (at + 1) * size))
}

function chunksOf(span: TimeSpan): TimeSpan[] {
  return Array.from({ length: lengthOf(span) / chunkMs }, (_, index) => {
    const fromMs = span.fromMs + index * chunkMs
    return { fromMs, toMs: fromMs + chunkMs }
  })
}

function partOf({ findings, symptoms, operations, leaderChanges, observed }: Analysis, chunk: TimeSpan): Analysis {
  const isInside = (atMs: number) => atMs >= chunk.fromMs && atMs < chunk.toMs
  return {
    findings: findings.filter((one) => overlaps(widened(one, 0, one.holdMs ?? 0), chunk)),
    symptoms: symptoms.filter((one) => overlaps(one, chunk)),
    operations: operations.filter(({ toMs }) => isInside(toMs)),
    leaderChanges: leaderChanges.filter(({ atMs }) => isInside(atMs)),
    observed,
  }
}
