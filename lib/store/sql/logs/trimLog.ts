import { type LogKind, logLevels } from '../../../contract/clusters/logKinds'
import type { ClusterRef } from '../../interfaces/identity'
import { int } from '../engine/columns'
import type { Statements } from '../engine/statements'

const rowsPerStep = 2_000
/** The size limit removes these kinds and errors last, because they explain why a member stopped or started. */
const lifecycleKinds: readonly LogKind[] = ['starting', 'signal', 'stopped', 'process-exited']
const isRoutine = `level < ${logLevels.indexOf('error')} AND kind NOT IN ('${lifecycleKinds.join("', '")}')`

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
    const matching = `${table} WHERE cluster_id = ? AND ${where}`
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
  const excessOf = (table: string) =>
    (statements.select(int('count(*)')).from(`${table} WHERE cluster_id = ?`).get(id) ?? 0) - maxLines

  let removed = await remove('log_line', 'stored_ms < ?', [beforeMs], Number.POSITIVE_INFINITY)
  removed += await remove('log_line', isRoutine, [], excessOf('log_line'))
  removed += await remove('log_line', 'true', [], excessOf('log_line'))
  await remove('log_count', 'stored_ms < ?', [beforeMs], Number.POSITIVE_INFINITY)
  await remove('log_count', 'true', [], excessOf('log_count'))
  const stale = 'log_source WHERE cluster_id = ? AND updated_ms < ?'
  if (statements.select(int('1')).from(stale).get(id, beforeMs) !== undefined) {
    write(() => statements.run(`DELETE FROM ${stale}`).run(id, beforeMs))
  }
  return removed
}
