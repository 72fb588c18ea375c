import { timeOf } from '../../core/time/instant'
import { contains, widened } from '../../core/time/timeSpan'
import { type AnalysisResult, chunkMs, chunkStartOf, settleMs } from '../../store/interfaces/incidents'
import type { Analysis } from '../analyze'
import { chunksOf } from '../analyzer'
import { readElection, rollingRestartWindowMs } from '../elections/election'
import { rankElection } from '../elections/rankElection'
import { hasRawSamples, type Pass } from './reconcile'

const maxResults = 10_000

/** Returns the stored results around the range of a pass as JSON, by their time. */
export async function storedResults({ reader, cluster, range }: Pass, kind: AnalysisResult['kind']) {
  const results = await reader.analysisResults(cluster, kind, widened(range, rollingRestartWindowMs, 0), maxResults)
  return new Map(results.map(({ atMs, document }) => [atMs, JSON.stringify(document)]))
}

/** Returns the operations and the causes of leader changes that differ from the stored ones. */
export async function changedResults(
  pass: Pass,
  { operations, leaderChanges }: Analysis,
  stored: ReadonlyMap<number, string>,
): Promise<AnalysisResult[]> {
  const { cluster, range, nowMs, isLive, analyzer } = pass
  const around = widened(range, rollingRestartWindowMs, 0)
  const changed: AnalysisResult[] = []

  for (const { fromMs: atMs } of chunksOf({ fromMs: range.fromMs, toMs: chunkStartOf(range.toMs) + chunkMs })) {
    const document = operations
      .filter(({ toMs }) => chunkStartOf(toMs) === atMs)
      .map(({ kind, members, fromMs, toMs, knownMs, summary }) => ({
        kind,
        members: [...members],
        from: timeOf(knownMs ?? fromMs),
        to: timeOf(knownMs ?? toMs),
        summary,
      }))
    const isFinal = stored.has(atMs) && !hasRawSamples(atMs, nowMs)
    if (!isFinal && JSON.stringify(document) !== (stored.get(atMs) ?? '[]'))
      changed.push({ kind: 'operations', atMs, document })
  }
  if (leaderChanges.length === 0) return changed

  // A restart can reveal that an earlier leader change was part of a rolling restart.
  const hasNews = !isLive || changed.length > 0
  const causes = await storedResults(pass, 'election')
  for (const [atMs, change] of new Map(leaderChanges.map((one) => [one.atMs, one]))) {
    const isDue = !causes.has(atMs) || nowMs - atMs < settleMs || (hasNews && hasRawSamples(atMs, nowMs))
    if (!isDue || !contains(around, atMs)) continue
    const document = rankElection(await readElection(pass, cluster, change, analyzer))
    if (JSON.stringify(document) !== causes.get(atMs)) changed.push({ kind: 'election', atMs, document })
  }
  return changed
}
