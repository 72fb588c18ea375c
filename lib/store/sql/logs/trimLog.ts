import { type LogKind, logLevels } from '../../../contract/clusters/logKinds'
import type { ClusterRef } from '../../interfaces/identity'
import { int } from '../engine/columns'
import type { Statements } from '../engine/statements'
import { windowMs } from './floodLimits'

const rowsPerStep = 2_000
/** The size limit removes these kinds and errors last, because they explain why a member stopped or started. */
const lifecycleKinds: readonly LogKind[] = ['starting', 'signal', 'stopped', 'process-exited']
const isRoutine = `level < ${logLevels.indexOf('error')} AND kind NOT IN ('${lifecycleKinds.join("', '")}')`
/** An incident keeps some of its lines. It also keeps their counts, which show how many other lines are missing. */
const unkept = {
  log_line: 'log_line WHERE cluster_id = ? AND incident_ms IS NULL',
  log_count: `log_count WHERE cluster_id = ? AND NOT EXISTS (SELECT 1 FROM log_line
    WHERE log_line.cluster_id = log_count.cluster_id AND incident_ms IS NOT NULL
      AND at_ms >= from_ms AND at_ms < from_ms + ${windowMs})`,
}

/** Age counts from when a line was stored, so that an imported old log is not deleted at once. */
export async function trimLog(
  statements: Statements,
  write: <T>(work: () => T) => T,
  { id }: ClusterRef,
  { beforeMs, maxLines }: { beforeMs: number; maxLines: number },
): Promise<number> {
  /** Deletes up to `max` matching rows in short transactions, oldest first. */
  async function remove(table: 'log_line' | 'log_count', where: string, values: number[], max: number) {
    const [key, time] = table === 'log_line' ? ['id', 'at_ms'] : ['cluster_id, from_ms, member, kind, tier', 'from_ms']
    const matching = `${unkept[table]} AND ${where}`
    const total = statements.select(int('count(*)')).from(matching)
    const step = statements.run(
      `DELETE FROM ${table} WHERE (${key}) IN (SELECT ${key} FROM ${matching} ORDER BY ${time} LIMIT ?)`,
    )
    const wanted = max <= 0 ? 0 : Math.min(max, total.get(id, ...values) ?? 0)
    for (let done = 0; done < wanted; done += rowsPerStep) {
      write(() => step.run(id, ...values, Math.min(rowsPerStep, wanted - done)))
      await new Promise(setImmediate)
    }
    return wanted
  }
  const excessOf = (rows: string) => (statements.select(int('count(*)')).from(rows).get(id) ?? 0) - maxLines

  let removed = await remove('log_line', 'stored_ms < ?', [beforeMs], Number.POSITIVE_INFINITY)
  removed += await remove('log_line', isRoutine, [], excessOf(unkept.log_line))
  removed += await remove('log_line', 'true', [], excessOf(unkept.log_line))
  await remove('log_count', 'stored_ms < ?', [beforeMs], Number.POSITIVE_INFINITY)
  await remove('log_count', 'true', [], excessOf('log_count WHERE cluster_id = ?'))
  const stale = 'log_source WHERE cluster_id = ? AND updated_ms < ?'
  if (statements.select(int('1')).from(stale).get(id, beforeMs) !== undefined) {
    write(() => statements.run(`DELETE FROM ${stale}`).run(id, beforeMs))
  }
  return removed
}
