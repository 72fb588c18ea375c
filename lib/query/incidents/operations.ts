import type { InputOf, ResponseOf } from '../../contract'
import { parseRange } from '../../core/time/instant'
import { overlaps, widened } from '../../core/time/timeSpan'
import { isAnalyzing } from '../../incidents/findIncidents'
import { chunkMs } from '../../store/interfaces/incidents'
import { clusterOf, type Scope } from '../common/scope'

const maxOperations = 2_000

/** Lists the compactions, defragmentations, restarts, snapshots and mass lease expiries in a range, newest first. */
export async function operations(scope: Scope, input: InputOf<'operations'>): Promise<ResponseOf<'operations'>> {
  const cluster = await clusterOf(scope, input.cluster)
  const range = parseRange(input, scope.nowMs)
  const analyzing = await isAnalyzing(scope, cluster, range)
  const chunks = await scope.reader.analysisResults(cluster, 'operations', widened(range, chunkMs), 2 * maxOperations)
  const found = chunks
    .flatMap(({ kind, document }) => (kind === 'operations' ? document : []))
    .filter(({ from, to }) => overlaps({ fromMs: Date.parse(from), toMs: Date.parse(to) }, range))
    .sort((a, b) => Date.parse(b.from) - Date.parse(a.from))
  return {
    items: found.slice(0, maxOperations),
    nextCursor: null,
    truncatedBefore: found[maxOperations]?.to ?? null,
    analyzing,
  }
}
