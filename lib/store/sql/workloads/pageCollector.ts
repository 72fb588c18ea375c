import type { WorkloadHealth } from '@/lib/contract'
import { hasNoneAvailable, sectionOf, workloadSections, worstHealthFirst } from '@/lib/core/cluster/workloadOrder'
import { compareValues, type SortValue } from '@/lib/core/text/compareValues'
import {
  insightsAt,
  type StepStatus,
  type StoredInsight,
  type TrackedPage,
  type TrackedQuery,
} from '../../interfaces/workloads'

/** The fields of an object that a list filters, counts and sorts by. */
interface Listed {
  readonly keyId: number
  readonly kind: string
  readonly group: string
  readonly keyName: { readonly namespace: string | null; readonly name: string | null }
  readonly status: StepStatus
  readonly health: WorkloadHealth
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
  readonly counts: Omit<TrackedPage, 'rows'> = {
    counts: { total: 0, Current: 0, InProgress: 0, Failed: 0, Terminating: 0, Unknown: 0 },
    healthCounts: { total: 0, Healthy: 0, Progressing: 0, Degraded: 0, Suspended: 0, Unknown: 0 },
    insightCounts: { total: 0, byKind: {} },
    sectionCounts: { notConverged: 0, other: 0, withInsight: 0, converged: 0 },
  }
  readonly #kept: Ranked[] = []
  /** The last object of the page so far. Any object that sorts after it is dropped at once. */
  #last: Ranked | undefined

  constructor(private readonly query: TrackedQuery) {}

  add(rows: readonly Listed[]): void {
    const { atMs, addedInsights, statuses, healths, withInsight, offset, limit } = this.query
    const { counts, healthCounts, insightCounts, sectionCounts } = this.counts
    for (const row of rows) {
      const { status, health } = row
      const insights = insightsAt(row.insights, atMs).concat(addedInsights?.get(row.keyId) ?? [])
      if (status === 'gone' || status === 'unrecorded' || !this.#isCounted(row, insights)) continue
      const hasInsight = insights.length > 0
      counts.total++
      counts[status]++
      healthCounts.total++
      healthCounts[health]++
      if (hasInsight) {
        insightCounts.total++
        const { byKind } = insightCounts
        for (const kind of new Set(insights.map((one) => one.kind))) byKind[kind] = (byKind[kind] ?? 0) + 1
      }
      if (statuses?.includes(status) === false || healths?.includes(health) === false) continue
      if (withInsight && !hasInsight) continue
      const section = sectionOf(health, hasInsight)
      sectionCounts[section]++
      if (limit === 0) continue
      const ranked = {
        row,
        section: workloadSections.indexOf(section),
        value: this.#sortValueOf(row, insights),
        urgency: hasNoneAvailable(row.kind, row) ? -1 : 2 * worstHealthFirst.indexOf(health) + Number(!hasInsight),
      }
      if (this.#last === undefined || this.#compare(ranked, this.#last) < 0) this.#kept.push(ranked)
    }
    if (this.#kept.length < 2 * (offset + limit)) return
    this.#kept.sort(this.#compare).length = offset + limit
    this.#last = this.#kept.at(-1)
  }

  keyIds(): number[] {
    const { offset, limit } = this.query
    return this.#kept
      .sort(this.#compare)
      .slice(offset, offset + limit)
      .map(({ row }) => row.keyId)
  }

  #isCounted({ kind, group, keyName, reason, healthReason }: Listed, insights: readonly StoredInsight[]): boolean {
    const { kinds, notNamespaces, text } = this.query
    if (kinds && !kinds.includes(kind.toLowerCase()) && !kinds.includes(`${kind}.${group}`.toLowerCase())) return false
    if (notNamespaces?.includes(keyName.namespace ?? '')) return false
    if (text === undefined) return true
    const has = (value: string | null) => value?.toLowerCase().includes(text)
    return (
      [kind, keyName.namespace, keyName.name, reason, healthReason].some(has) ||
      insights.some((one) => has(one.kind) || has(one.detail))
    )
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
