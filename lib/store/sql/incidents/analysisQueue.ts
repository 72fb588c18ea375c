import type { TimeSpan } from '../../../core/time/timeSpan'
import { chunkMs, chunkStartOf, settleMs } from '../../interfaces/incidents'
import type { Insert, Statements } from '../engine/statements'

const queueRows: Insert = {
  table: 'analysis_queue',
  columns: ['cluster_id', 'from_ms', 'queued_ms'],
  update: 'queued_ms = max(analysis_queue.queued_ms + 1, excluded.queued_ms)',
}

/** Returns a function that queues periods for the incident engine, in the transaction that stores their data. */
export function createAnalysisQueue(statements: Statements) {
  const insert = statements.inserter(queueRows)
  return (clusterId: number, items: readonly (TimeSpan | { readonly atMs: number })[], nowMs: number): void => {
    const starts = new Set<number>()
    for (const item of items) {
      const { fromMs, toMs } = 'atMs' in item ? { fromMs: item.atMs, toMs: item.atMs } : item
      if (Math.abs(nowMs - fromMs) < settleMs) continue
      for (let ms = chunkStartOf(fromMs); ms <= toMs; ms += chunkMs) starts.add(ms)
    }
    for (const fromMs of starts) insert([clusterId, fromMs, Math.floor(nowMs)])
  }
}
