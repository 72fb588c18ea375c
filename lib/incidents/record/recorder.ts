import { chained, hullOf, intersect } from '../../core/time/timeSpan'
import type { ClusterRef, IncidentStore, StoreReader } from '../../store'
import { chunkMs } from '../../store/interfaces/incidents'
import { Analyzer, presentStartOf } from '../analyzer'
import { type Pass, reconcile } from './reconcile'
import { changedResults, storedResults } from './results'

/** After a longer pause, the missed time is queued, so that it does not delay the analysis of the present. */
const maxCatchUpMs = 3 * chunkMs

/**
 * Analyzes one cluster and stores the results (ADR 0047). Several processes may run it at once. A write that is based
 * on outdated records is rejected, and the next call repeats its work.
 */
export class IncidentRecorder {
  /** Whether `recordQueued` may find work, as of the last call of either method. */
  hasQueue = true
  #live: Analyzer
  #version = 0
  /** What the last live pass knew to be stored. It saves a quiet cluster two reads in each pass. */
  #known: Pick<Pass, 'isAllEnded' | 'storedOperations'> = {}

  constructor(
    private readonly reader: StoreReader,
    private readonly store: IncidentStore,
    private readonly cluster: ClusterRef,
  ) {
    this.#live = new Analyzer(reader, cluster)
  }

  async recordPresent(nowMs: number): Promise<void> {
    const { reader, cluster } = this
    const { version, throughMs: lastMs, queued } = await reader.analysisProgress(cluster, { fromMs: 0, toMs: nowMs })
    const throughMs = presentStartOf(nowMs)
    // Someone else has written results, so there may be data that the analyzer has not seen.
    if (version !== this.#version) this.#live = new Analyzer(reader, cluster)
    const known = version === this.#version && throughMs === lastMs ? this.#known : {}
    this.#known = {}
    this.#version = version
    const missed = throughMs - lastMs > maxCatchUpMs ? { fromMs: lastMs, toMs: throughMs - 1 } : null
    const queue =
      missed === null
        ? []
        : (await reader.memberStates(cluster, lastMs, missed.toMs)).map((one) => intersect(one, missed))
    const range = { fromMs: missed === null ? Math.min(lastMs, throughMs) : throughMs, toMs: nowMs }
    const pass = { ...known, reader, cluster, nowMs, range, analyzer: this.#live, isLive: true }
    const { read, stored, ...changes } = await changesOf(pass)
    this.#live.forgetBefore(read.fromMs)
    this.hasQueue = queued.length + queue.length > 0
    if (throughMs === lastMs && changes.incidents.length + changes.results.length === 0) {
      this.#known = stored
      return
    }
    if (await this.store.saveAnalysis(cluster, { version, throughMs, queue, ...changes })) this.#version++
  }

  /** Analyzes the newest queued chunks, unless they received data within `restMs`, as in an import that is running. */
  async recordQueued(nowMs: number, restMs: number): Promise<void> {
    const { reader, cluster } = this
    const { queued, ...progress } = await reader.analysisProgress(cluster, { fromMs: 0, toMs: nowMs })
    const ready = queued.filter(({ queuedMs }) => Math.abs(nowMs - queuedMs) >= restMs)
    const done = chained(
      ready.map((one) => ({ ...one, toMs: one.fromMs + chunkMs - 1 })),
      1,
    ).at(-1)
    this.hasQueue = false
    if (done === undefined) return
    const analyzer = new Analyzer(reader, cluster)
    const { incidents, results } = await changesOf({
      reader,
      cluster,
      nowMs,
      range: hullOf(done),
      analyzer,
      isLive: false,
      isImport: done.every(({ queuedMs }) => queuedMs > chunkMs),
    })
    await this.store.saveAnalysis(cluster, { ...progress, incidents, results, done })
    this.hasQueue = true
  }

  /** Analyzes everything that is not analyzed yet. */
  async catchUp(nowMs: number, signal?: AbortSignal): Promise<void> {
    for (await this.recordPresent(nowMs); this.hasQueue; await this.recordQueued(nowMs, 0)) signal?.throwIfAborted()
  }
}

async function changesOf(pass: Pass) {
  const { incidents, analysis, read, isAllEnded } = await reconcile(pass)
  const storedOperations = pass.storedOperations ?? (await storedResults(pass, 'operations'))
  const results = await changedResults(pass, analysis, storedOperations)
  return { incidents, read, results, stored: { isAllEnded, storedOperations } }
}
