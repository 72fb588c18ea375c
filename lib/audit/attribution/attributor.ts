import { hullOf, overlaps, type TimeSpan, widened } from '../../core/time/timeSpan'
import type { AuditStore, ChangeRow, ClusterRef, GapRow, OpenPage, StoreReader } from '../../store'
import { markRelisted } from '../markRelisted'
import { recordedThrough } from '../recordedThrough'
import { attribute } from './attribute'
import { createEvidenceReader } from './evidence'
import { createOtherAccounts } from './otherAccounts'
import { maxPauseMs, toleranceMs, versionsOf } from './versions'
import { writesOf } from './writes'

/**
 * Keeps the stored authors of one cluster's changes up to date. Audit requests are stored in groups called pages. To
 * evaluate a page is to find the author of each change that its requests could have caused. All stored requests are
 * considered, so their order of arrival does not matter. A page stays open, and is evaluated again, until the recorded
 * history extends `toleranceMs` past its last request.
 */

export interface AttributorOptions {
  readonly reader: Pick<StoreReader, 'cluster' | 'changes' | 'revisionAt' | 'timeOf' | 'valueAt'>
  readonly store: Pick<AuditStore, 'openPages' | 'closePages' | 'requestsOf' | 'requestsWithin' | 'saveAttributions'>
  readonly cluster: ClusterRef
  readonly signal: AbortSignal
  /** The maximum number of changes in memory. */
  readonly maxChanges?: number
}

export interface Attributor {
  /** Evaluates open pages of requests, newest first, for about `budgetMs`. Resolves to false if time ran out first. */
  run(budgetMs?: number): Promise<boolean>
}

type ChangeWindow = Record<'changes' | 'decided', readonly ChangeRow[]>

/** These bound the memory of one evaluation. */
const maxSpanMs = 300_000
const maxRequests = 50_000
const defaultMaxChanges = 300_000
const pagesPerBatch = 600
const rowsPerRead = 1_000

export function createAttributor(options: AttributorOptions): Attributor {
  const { reader, store, cluster, signal, maxChanges = defaultMaxChanges } = options
  const readEvidence = createEvidenceReader(reader, cluster)
  const markOtherAccounts = createOtherAccounts(reader, cluster)

  /**
   * Reads the changes that could have been written in the interval, and one before them. Beyond `maxChanges`, it yields
   * overlapping windows. A window decides only the changes in `decided`, which have context on both sides.
   */
  async function* changesAround(epoch: number, { fromMs, toMs }: TimeSpan): AsyncGenerator<ChangeWindow, void, void> {
    const start = await reader.revisionAt(cluster, epoch, fromMs - toleranceMs)
    const startMs = start === null ? null : await reader.timeOf(cluster, epoch, start)
    const fromRevision = (startMs === null ? null : await reader.revisionAt(cluster, epoch, startMs - 1)) ?? 0n
    const changes: ChangeRow[] = []
    let pastEndMs = Number.POSITIVE_INFINITY
    const margin = Math.ceil(maxChanges / 4)
    let first = 0
    for (;;) {
      const page = { order: 'asc', limit: rowsPerRead, after: changes.at(-1) ?? null } as const
      const rows = await reader.changes(cluster, { epoch, fromRevision, orUnobserved: true }, page)
      for (const row of rows) {
        // Read past the end of the interval: after a pause, a change can be recorded long after it was written.
        if (row.atMs > toMs + toleranceMs) pastEndMs = Math.min(pastEndMs, row.atMs + toleranceMs)
        changes.push(row)
        if (row.atMs > pastEndMs) return yield { changes, decided: changes.slice(first) }
        if (changes.length < maxChanges) continue
        yield { changes, decided: changes.slice(first, -margin) }
        changes.splice(0, changes.length - 2 * margin)
        first = margin
      }
      if (rows.length < rowsPerRead) break
      await new Promise(setImmediate)
    }
    yield { changes, decided: changes.slice(first) }
  }

  async function evaluate(epoch: number, span: TimeSpan, gaps: readonly GapRow[]): Promise<void> {
    // Changes just outside the span help to attribute those inside it. Only the results inside the span are saved.
    const context = widened(span, toleranceMs)
    for await (const window of changesAround(epoch, context)) {
      const changes = window.changes.map((change) => markRelisted(gaps, change))
      const decided = new Set(window.decided.map(({ revision }) => revision))
      const versions = versionsOf(changes).filter(({ possible }) => overlaps(possible, context))
      const affected = new Set(
        versions.flatMap(({ possible, change }) => (overlaps(possible, span) ? change.revision : [])),
      )
      if (affected.size === 0) continue
      const requests = await store.requestsWithin(cluster, hullOf(versions.map(({ possible }) => possible)))
      const attributions = await markOtherAccounts(await attribute(versions, requests, readEvidence), changes)
      const inSpan = attributions.filter(({ revision }) => affected.has(revision) && decided.has(revision))
      await store.saveAttributions(cluster, epoch, inSpan)
    }
  }

  return {
    async run(budgetMs = Number.POSITIVE_INFINITY) {
      const startedMs = performance.now()
      let open = await store.openPages(cluster, { before: null, limit: pagesPerBatch })
      const row = open.length === 0 ? null : await reader.cluster(cluster.name)
      const recordedMs = row === null ? null : recordedThrough(row)
      if (row === null || recordedMs === null) return true
      // Process at least two batches, even over budget. Every run starts with the newest pages, so stopping after one
      // batch would never reach older pages.
      for (let batches = 0; open.length > 0 && !signal.aborted;) {
        if (batches >= 2 && performance.now() - startedMs > budgetMs) return false
        const batch = leadingBatch(open)
        const due = batch.filter(({ firstMs }) => firstMs - toleranceMs <= recordedMs)
        if (due.length > 0) batches++
        for (const span of await changeSpansOf(due)) {
          for (const { epoch, firstMs, lastMs } of row.epochs) {
            const history = { fromMs: firstMs ?? Number.NaN, toMs: lastMs ?? Number.NaN }
            if (overlaps(widened(history, maxPauseMs), span)) await evaluate(epoch, span, row.gaps)
          }
        }
        await store.closePages(
          cluster,
          due.filter(({ lastMs }) => lastMs + toleranceMs <= recordedMs),
        )
        open = await store.openPages(cluster, { before: batch.at(-1) ?? null, limit: pagesPerBatch })
      }
      return true
    },
  }

  /** Returns the time ranges of the pages' write requests. A whole page can span days if the audit log is quiet. */
  async function changeSpansOf(pages: readonly OpenPage[]): Promise<TimeSpan[]> {
    const writes = (await store.requestsOf(cluster, pages)).flatMap(writesOf).map(({ during }) => during)
    const spans: TimeSpan[] = []
    for (const during of writes.sort((a, b) => a.toMs - b.toMs)) {
      const last = spans.at(-1)
      if (last !== undefined && during.toMs - last.fromMs <= maxSpanMs) spans[spans.length - 1] = hullOf([last, during])
      else spans.push(during)
    }
    return spans
  }
}

function leadingBatch(pages: readonly OpenPage[]): readonly OpenPage[] {
  let requests = 0
  const end = pages.findIndex((page, index) => {
    requests += page.requests
    return index > 0 && (requests > maxRequests || (pages[0]?.lastMs ?? 0) - page.firstMs > maxSpanMs)
  })
  return end === -1 ? pages : pages.slice(0, end)
}
