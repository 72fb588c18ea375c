import { isDeepStrictEqual } from 'node:util'
import { minBigInt } from '../../../core/int64'
import { dayMs, hourMs, minuteMs } from '../../../core/time/lengths'
import { chained, hullOf, type TimeSpan, widened } from '../../../core/time/timeSpan'
import type { ExplainPoint } from '../../../explain/objectHistory'
import {
  type Episode,
  isOpenEpisode,
  type ProblemProgress,
  type ProblemRecord,
  type ProblemWriter,
  spanOfEpisodes,
} from '../../../store/interfaces/problems'
import type { ClusterRef, ClusterRow, StoreReader } from '../../../store/store'
import { derivedUntil } from '../../../workloads/derivedUntil'
import { writesRecordedFromMs } from '../../common/coverage'
import { isArchived } from '../../common/recordedSnapshot'
import { overdueWorkloads } from '../../workloads/deadlines'
import { ProblemFinder } from '../problemFinder'
import { hasKubernetes, progressEveryMs, recordedUntilMs } from '../read/analyzedTime'
import { advance } from './advance'
import { analyzePast, type PastProblems } from './analyzePast'
import { endedUnseen } from './episodeEnd'
import { recurrenceMs, regroup } from './regroup'

/** The first analysis of a history goes back this far. */
const firstAnalysisMs = 7 * dayMs
/** The past is analyzed and stored in periods of this length. */
const periodMs = 6 * hourMs
/** A cluster without writes, apart from heartbeats, is searched only this often. */
const quietEveryMs = 30_000
/** Most symptoms that need time appear within this time after a write. */
const activeForMs = 3 * minuteMs
/** A change from an API server can be stored this long after newer ones. */
const lateMs = minuteMs
/** After a longer pause, a whole problem can have passed, so the pause is queued. */
const maxPauseMs = 1.5 * quietEveryMs
/** This keeps a search short. The next one examines the remaining candidates. */
const maxExamined = 50
const maxRecords = 10_000

interface Past {
  readonly period: TimeSpan
  /** The states of workloads must be derived up to here. */
  readonly end: ExplainPoint
  readonly searches: AsyncGenerator<void, PastProblems>
}

interface Live {
  readonly finder: ProblemFinder
  readonly point: ExplainPoint
  readonly activeMs: number
  /** The stored version after that search. If it differs now, another process has searched since. */
  version: number
}

/**
 * Stores the Kubernetes problems of one cluster as incidents (ADR 0036). Several processes may run it at once. A write
 * that is based on outdated records is rejected, and the next call repeats its work.
 */
export class ProblemRecorder {
  /** Whether `recordQueued` may find work, as of the last call of either method. */
  hasQueue = false
  #live: Live | null = null
  #past: Past | null = null

  constructor(
    private readonly reader: StoreReader,
    private readonly store: ProblemWriter,
    private readonly cluster: ClusterRef,
  ) {}

  /** Returns true if the search reached its limit, so that the next one continues it. */
  async recordPresent(nowMs: number): Promise<boolean> {
    const { reader } = this
    const cluster = await reader.cluster(this.cluster.name)
    if (cluster === null || (this.#live === null && !(await hasKubernetes({ reader }, cluster)))) return false
    const point = await this.#presentPoint(cluster, nowMs)
    if (point === null) return false
    const stored = await reader.problemProgress(cluster)
    const last =
      this.#live?.point.epoch === point.epoch && this.#live.point.revision <= point.revision ? this.#live : null
    const isOwn = last !== null && last.version === stored?.version
    const activeMs = last && !(await this.#hasChanged(cluster, last.point, point)) ? last.activeMs : point.atMs
    const isQuiet = isOwn && point.atMs - activeMs > activeForMs && point.atMs - last.point.atMs < quietEveryMs - 1_000
    this.hasQueue = (stored?.queued.length ?? 0) > 0
    if (isOwn && !stored.isUnfinished && (isQuiet || isDeepStrictEqual(point, last.point))) return false

    const look = { scope: { reader, nowMs, version: '' }, cluster, point }
    const finder = last?.finder ?? new ProblemFinder(reader, cluster)
    // An archive is searched only now and then, by a new recorder.
    const limit = isArchived(cluster, nowMs) ? undefined : maxExamined
    const found = await finder.find(look, limit, isOwn && point.atMs - activeMs > lateMs)
    const beforeMs = isOwn ? last.point.atMs : (stored?.throughMs ?? firstMsOf(cluster, point))
    const open = await reader.problems(cluster, { fromMs: maxTime, toMs: maxTime }, maxRecords)
    const before = open.flatMap(({ episodes }) => episodes.filter(isOpenEpisode))
    const advanced = await advance(look, before, found, beforeMs)
    // Nothing would end an incident of an archive.
    const settled = (one: Episode) =>
      isArchived(cluster, nowMs) && isOpenEpisode(one) ? endedUnseen(one, point.atMs) : one
    const [continued, begun] = [advanced.continued.map(settled), advanced.begun.map(settled)]
    const next = new Map(before.map((episode, at) => [episode, continued[at] ?? episode]))
    const isSame = begun.length === 0 && isDeepStrictEqual(before, continued)
    const updated = open.map((one) => ({ ...one, episodes: one.episodes.map((own) => next.get(own) ?? own) }))
    const moved = continued.filter(
      ({ fromMs, blame }, at) => fromMs !== before[at]?.fromMs || blame.group !== before[at].blame.group,
    )
    const records = isSame ? [] : await this.#changedRecords(open, updated, begun, moved)

    if (records.length > 0 && !(await this.#isDerived(point))) return false

    const missed = point.atMs - beforeMs > maxPauseMs ? [{ fromMs: beforeMs, toMs: point.atMs }] : []
    const { isTruncated, isUnfinished } = found
    const progress = {
      version: stored?.version ?? 0,
      fromMs: stored?.fromMs ?? beforeMs,
      throughMs: Math.max(point.atMs, stored?.throughMs ?? 0),
      queued: chained([...(stored?.queued ?? []), ...missed], minuteMs).map(hullOf),
      isTruncated,
      isUnfinished,
    }
    const isDue = !stored || progress.throughMs - stored.throughMs >= progressEveryMs
    const hasNews = records.length > 0 || !isDeepStrictEqual({ ...progress, throughMs: 0 }, { ...stored, throughMs: 0 })
    this.#live = { finder, point, activeMs, version: progress.version }
    if (isDue || hasNews) await this.#save(progress, records)
    return isUnfinished
  }

  /** Makes one search in the newest queued period, and stores that period's incidents after its last search. */
  async recordQueued(nowMs: number): Promise<void> {
    const { reader } = this
    if (this.#past === null) {
      const [cluster, stored] = [await reader.cluster(this.cluster.name), await reader.problemProgress(this.cluster)]
      const newest = stored?.queued.at(-1)
      this.hasQueue = false
      const point = cluster && newest && (await this.#presentPoint(cluster, nowMs))
      if (!point || point.atMs < newest.toMs) return
      const period = { fromMs: Math.max(newest.fromMs, newest.toMs - periodMs), toMs: newest.toMs }
      const revision = (await reader.revisionAt(cluster, point.epoch, period.toMs)) ?? 0n
      this.#past = {
        period,
        end: { ...point, revision: minBigInt(revision, point.revision) },
        searches: analyzePast({ reader, nowMs, version: '' }, cluster, period),
      }
    }
    const past = this.#past
    // A failed search ends the generator, so the period then starts again.
    this.#past = null
    const { done, value } = await past.searches.next()
    this.hasQueue = true
    if (!(await this.#isDerived(past.end))) return
    if (!done) {
      this.#past = past
      return
    }
    const stored = await reader.problemProgress(this.cluster)
    if (stored === null) return
    const queued = stored.queued.flatMap((span) => without(span, past.period))
    await this.#save({ ...stored, queued }, await this.#changedRecords([], [], value.episodes, []))
  }

  /** Analyzes the present, and then the past that is not analyzed yet, newest first. */
  async catchUp(nowMs: number, signal?: AbortSignal, hasTime = () => true): Promise<void> {
    while (await this.recordPresent(nowMs)) signal?.throwIfAborted()
    for (; this.hasQueue && hasTime(); await this.recordQueued(nowMs)) signal?.throwIfAborted()
  }

  /** The newest point at which both the objects and the states of workloads are known. */
  async #presentPoint(cluster: ClusterRow, nowMs: number): Promise<ExplainPoint | null> {
    const { reader } = this
    const [newest, atMs] = [cluster.epochs.at(-1), recordedUntilMs(cluster, nowMs)]
    if (newest === undefined || atMs === null) return null
    const { epoch, storedRevision } = newest
    const derived = await reader.derivedThrough(cluster, epoch)
    if (derived === null || derived === 0n || (await reader.isRebuilding(cluster, epoch))) return null
    const stored = { epoch, revision: storedRevision, atMs }
    return derived >= storedRevision
      ? stored
      : { epoch, revision: derived, atMs: await derivedUntil(reader, cluster, stored) }
  }

  /** A late change or an upgrade deletes the derived states and derives them again. A search meanwhile finds nothing. */
  async #isDerived({ epoch, revision }: ExplainPoint): Promise<boolean> {
    const { reader, cluster } = this
    return (
      ((await reader.derivedThrough(cluster, epoch)) ?? 0n) >= revision && !(await reader.isRebuilding(cluster, epoch))
    )
  }

  /** Whether time has changed the health of a workload, or anything but a heartbeat was written. */
  async #hasChanged(cluster: ClusterRow, from: ExplainPoint, to: ExplainPoint): Promise<boolean> {
    const { epoch, revision } = to
    if ((await overdueWorkloads(this.reader, cluster, to)).some(({ step }) => step.atMs > from.atMs)) return true
    if (revision === from.revision) return false
    const significances = ['spec', 'metadata', 'status'] as const
    const filter = {
      epoch,
      significances,
      routine: 'all',
      fromRevision: from.revision + 1n,
      toRevision: revision,
    } as const
    const page = { order: 'desc', limit: 1, after: null, withoutSummaries: true } as const
    return (await this.reader.changes(this.cluster, filter, page)).length > 0
  }

  /** `updated` replaces `open`. The ended incidents near an added or moved episode can take it, so they are read too. */
  async #changedRecords(
    open: readonly ProblemRecord[],
    updated: readonly ProblemRecord[],
    added: readonly Episode[],
    moved: readonly Episode[],
  ): Promise<ProblemRecord[]> {
    const placed = [...added, ...moved]
    const range = widened(spanOfEpisodes(placed, maxTime), recurrenceMs)
    const near = placed.length === 0 ? [] : await this.reader.problems(this.cluster, range, maxRecords)
    const stored = new Map([...near, ...open].map((record) => [record.id, record]))
    const current = new Map([...near, ...updated].map((record) => [record.id, record]))
    return regroup([...current.values()], added).filter((record) => !isDeepStrictEqual(record, stored.get(record.id)))
  }

  async #save(progress: ProblemProgress, records: readonly ProblemRecord[]): Promise<void> {
    const live = this.#live
    const isOwn = live?.version === progress.version
    // Until the write has succeeded, the time of the last search must not count as analyzed.
    if (live) live.version = -1
    if ((await this.store.saveProblems(this.cluster, progress, records)) && live && isOwn)
      live.version = progress.version + 1
    this.hasQueue = progress.queued.length > 0
  }
}

const maxTime = Number.MAX_SAFE_INTEGER

const firstMsOf = (cluster: ClusterRow, { atMs }: ExplainPoint) =>
  Math.min(atMs, Math.max(writesRecordedFromMs(cluster) ?? atMs, atMs - firstAnalysisMs))

const without = (span: TimeSpan, done: TimeSpan): TimeSpan[] =>
  [
    { fromMs: span.fromMs, toMs: Math.min(span.toMs, done.fromMs) },
    { fromMs: Math.max(span.fromMs, done.toMs), toMs: span.toMs },
  ].filter(({ fromMs, toMs }) => fromMs < toMs)
