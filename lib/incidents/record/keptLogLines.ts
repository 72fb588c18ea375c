import { type TimeSpan, widened } from '../../core/time/timeSpan'
import type { ClusterRef, StoreReader } from '../../store'

const linesPerKind = 40
const maxLines = 1_000

/** Selects the log lines that an incident keeps: those nearest to its start, by member and kind, rare kinds first. */
export async function keptLogLines(reader: StoreReader, cluster: ClusterRef, incident: TimeSpan): Promise<number[]> {
  const span = widened(incident, 60_000)
  const counts = (await reader.logCounts(cluster, span.fromMs, span.toMs)).sort((a, b) => a.stored - b.stored)
  const ids: number[] = []
  for (const { member, kind } of counts) {
    const query = { member, kinds: [kind], limit: linesPerKind / 2 }
    const before = await reader.logEntries(cluster, { ...query, ...span, toMs: incident.fromMs - 1, order: 'desc' })
    const during = await reader.logEntries(cluster, { ...query, ...span, fromMs: incident.fromMs })
    if (ids.push(...[...before, ...during].map(({ id }) => id)) >= maxLines) break
  }
  return ids.slice(0, maxLines)
}
