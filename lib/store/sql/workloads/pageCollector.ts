import { isRunningInTime, isTroubled, type RunHealth, seriesId } from '@/lib/core/cluster/runs'
import { hasNoneAvailable, sectionOf, workloadSections, worstHealthFirst } from '@/lib/core/cluster/workloadOrder'
import { compareValues, type SortValue } from '@/lib/core/text/compareValues'
import {
  type InsightOfWorkload,
  insightId,
  insightsAt,
  type StepStatus,
  type StoredInsight,
  stepAt,
  type TrackedPage,
  type TrackedQuery,
} from '../../interfaces/workloads'

/** The fields of an object that a list filters, counts and sorts by. */
interface Listed extends RunHealth {
  readonly keyId: number
  readonly kind: string
  readonly group: string
  readonly keyName: { readonly namespace: string | null; readonly name: string | null }
  readonly status: StepStatus
  readonly desired: number | null
  readonly available: number | null
  readonly insights: readonly StoredInsight[]
  readonly reason: string | null
  readonly healthReason: string | null
  readonly sortValue: SortValue
}

interface Ranked {
  readonly row: Listed
  readonly section: number
  readonly value: SortValue
  /** The position in the default order, before names are compared. */
  readonly urgency: number
}

/** Counts all objects of a list, but keeps only the candidates for the first `offset + limit` positions. */
export class PageCollector {
  readonly matchedDetails: InsightOfWorkload[] = []
  readonly counts: Omit<TrackedPage, 'rows'> = {
    counts: { total: 0, Current: 0, InProgress: 0, Failed: 0, Terminating: 0, Unknown: 0 },
    healthCounts: { total: 0, Healthy: 0, Progressing: 0, Degraded: 0, Suspended: 0, Unknown: 0 },
    insightCounts: { total: 0, byKind: {} },
    sectionCounts: { notConverged: 0, other: 0, withInsight: 0, converged: 0, runs: 0 },
    runCounts: new Map(),
  }
  /** The run that stands for each series so far, and the number of its runs. */
  readonly #series = new Map<string, { row: Listed; count: number }>()
  readonly #kept: Ranked[] = []
  /** The last object of the page so far. Any object that sorts after it is dropped at once. */
  #last: Ranked | undefined

  constructor(private readonly query: TrackedQuery) {}

  add(rows: readonly Listed[]): void {
    const { groupsRuns, series, offset, limit, atMs, knownUntilMs = atMs } = this.query
    for (const stored of rows) {
      const row = stepAt(stored, knownUntilMs)
      const insights = this.#insightsOf(row)
      if (!this.#isCounted(row, insights) || (series !== undefined && row.run?.series !== series)) continue
      if (groupsRuns && row.run !== null) this.#addRun(row, row.run)
      else this.#addRow(row, insights, series !== undefined || isRunningInTime(row))
    }
    if (this.#kept.length < 2 * (offset + limit)) return
    this.#kept.sort(this.#compare).length = offset + limit
    this.#last = this.#kept.at(-1)
  }

  /** Lets a failure stand for its series, and returns whether it does. Call it after the last rows. */
  addRemembered(row: Listed): boolean {
    if (row.run === null) return false
    const id = seriesId(row.kind, row.keyName.namespace, row.run)
    const known = this.#series.get(id)
    // A filter that selects any run of the series must not hide its failure.
    if (known ? isTroubled(known.row, this.query.atMs) : !this.#isCounted(row, this.#insightsOf(row))) return false
    this.#series.set(id, { row, count: known?.count ?? 0 })
    return true
  }

  /** Returns the page. Call it once, after the last rows and before reading the counts. */
  keyIds(): number[] {
    const { atMs, offset, limit } = this.query
    for (const { row } of this.#series.values()) this.#addRow(row, this.#insightsOf(row), !isTroubled(row, atMs))
    const keyIds = this.#kept
      .sort(this.#compare)
      .slice(offset, offset + limit)
      .map(({ row }) => row.keyId)
    const listed = new Set(keyIds)
    for (const { row, count } of this.#series.values())
      if (listed.has(row.keyId)) this.counts.runCounts.set(row.keyId, count)
    return keyIds
  }

  #insightsOf({ keyId, insights }: Listed): StoredInsight[] {
    return insightsAt(insights, this.query.atMs).concat(this.query.addedInsights?.get(keyId) ?? [])
  }

  /** A problem stands for its series, or else the latest result, or else the newest run. */
  #addRun(row: Listed, { series, partOf }: NonNullable<Listed['run']>): void {
    const { atMs, kinds, text, among } = this.query
    if (partOf !== null && (kinds ?? text ?? among) === undefined && !isTroubled(row, atMs)) return
    const weightOf = (one: Listed) => (isTroubled(one, atMs) ? 2 : Number(one.run?.state === 'latest'))
    const id = seriesId(row.kind, row.keyName.namespace, { series, partOf: null })
    const known = this.#series.get(id) ?? { row, count: 0 }
    const isBetter = (weightOf(row) - weightOf(known.row) || row.keyId - known.row.keyId) > 0
    this.#series.set(id, { row: isBetter ? row : known.row, count: known.count + 1 })
  }

  #addRow(row: Listed, insights: readonly StoredInsight[], isAmongRuns: boolean): void {
    const { statuses, healths, withInsight, groupsRuns, series, limit } = this.query
    const { counts, healthCounts, insightCounts, sectionCounts } = this.counts
    const { status, health } = row
    if (status === 'gone' || status === 'unrecorded') return
    const hasInsight = insights.length > 0
    if (!(groupsRuns && isAmongRuns)) {
      counts.total++
      counts[status]++
      healthCounts.total++
      healthCounts[health]++
      if (hasInsight) insightCounts.total++
      const { byKind } = insightCounts
      if (hasInsight)
        for (const kind of new Set(insights.map((one) => one.kind))) byKind[kind] = (byKind[kind] ?? 0) + 1
    }
    if (statuses?.includes(status) === false || healths?.includes(health) === false) return
    if (withInsight && !hasInsight) return
    const section = isAmongRuns ? 'runs' : sectionOf(health, hasInsight)
    sectionCounts[section]++
    if (limit === 0) return
    const byHealth = hasNoneAvailable(row.kind, row) ? -1 : 2 * worstHealthFirst.indexOf(health) + Number(!hasInsight)
    const ranked = {
      row,
      section: workloadSections.indexOf(section),
      value: this.#sortValueOf(row, insights),
      urgency:
        series !== undefined ? -row.keyId : groupsRuns && row.run !== null ? 2 * worstHealthFirst.length : byHealth,
    }
    if (this.#last === undefined || this.#compare(ranked, this.#last) < 0) this.#kept.push(ranked)
  }

  #isCounted(row: Listed, insights: readonly StoredInsight[]): boolean {
    const { keyId, kind, group, keyName, reason, healthReason } = row
    const { kinds, notNamespaces, text, withText, among, ignoredDetails } = this.query
    if (among?.has(keyId) === false) return false
    if (kinds && !kinds.includes(kind.toLowerCase()) && !kinds.includes(`${kind}.${group}`.toLowerCase())) return false
    if (notNamespaces?.includes(keyName.namespace ?? '')) return false
    if (!text || withText?.has(keyId)) return true
    const has = (value: string | null) => value?.toLowerCase().includes(text)
    if ([kind, keyName.namespace, keyName.name, reason, healthReason].some(has)) return true
    if (insights.some((insight) => has(insight.kind))) return true
    const matched = insights.filter(
      (insight) => has(insight.detail) && !ignoredDetails?.has(insightId({ keyId, insight })),
    )
    for (const insight of matched) this.matchedDetails.push({ keyId, insight })
    return matched.length > 0
  }

  #sortValueOf({ keyName, health, sortValue }: Listed, insights: readonly StoredInsight[]): SortValue {
    const by = this.query.sort?.by
    if (by === 'name' || by === 'namespace') return keyName[by]
    if (by === 'insights') return -insights.length || null
    return by === 'health' ? worstHealthFirst.indexOf(health) : sortValue
  }

  readonly #compare = (a: Ranked, b: Ranked): number =>
    a.section - b.section ||
    compareValues(a.value, b.value, this.query.sort?.descending ?? false) ||
    a.urgency - b.urgency ||
    order(a.row.keyName.namespace ?? '', b.row.keyName.namespace ?? '') ||
    order(a.row.keyName.name ?? '', b.row.keyName.name ?? '') ||
    order(a.row.kind, b.row.kind) ||
    a.row.keyId - b.row.keyId
}

const order = (a: string, b: string) => (a < b ? -1 : a > b ? 1 : 0)
