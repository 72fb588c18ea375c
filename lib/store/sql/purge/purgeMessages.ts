import type { TextPurge } from '../../interfaces/purge'
import { int, int64, text } from '../engine/columns'
import type { Statements } from '../engine/statements'
import { countPurge } from '../retention/sweepLease'
import { failuresOfText, insightsOfText, textOfFailures, textOfInsights } from '../workloads/workloadColumns'

/** Purges the status messages that insights and rollouts quote. */

/** `isOwn` is false for a message from another object, such as a Pod of the workload. */
type Replace = (message: string, isOwn: boolean) => string

const ownInsights = new Set(['HealthCheck', 'HealthCheckFailed', 'PodsRefused'])
const places = [
  {
    table: 'workload_insight',
    column: 'insights',
    position: 'revision',
    rewrite: (stored: string, replace: Replace) =>
      textOfInsights(
        insightsOfText(stored).map((insight) => ({
          ...insight,
          detail: replace(insight.detail, ownInsights.has(insight.kind)),
        })),
      ),
  },
  {
    table: 'rollout',
    column: 'failures',
    position: 'from_revision',
    rewrite: (stored: string, replace: Replace, keyId: number) =>
      textOfFailures(
        failuresOfText(stored).map((failure) => ({
          ...failure,
          message: failure.message && replace(failure.message, failure.keyId === keyId),
        })),
      ),
  },
]
const keysPerRead = 200

/** Returns an update for each row of the keys from `firstId` to `lastId` in which `replace` changes a message. */
function planUpdates(statements: Statements, epochId: number, firstId: number, lastId: number, replace: Replace) {
  return places.flatMap(({ table, column, position, rewrite }) => {
    const rows = statements
      .select({ keyId: int, revision: int64(position), before: text(column) })
      .from(`${table} WHERE key_id >= ? AND key_id <= ? AND epoch_id = ? AND ${column} IS NOT NULL`)
    const update = statements.run(
      `UPDATE ${table} SET ${column} = ? WHERE key_id = ? AND epoch_id = ? AND ${position} = ? AND ${column} = ?`,
    )
    return rows.all(firstId, lastId, epochId).flatMap(({ keyId, revision, before }) => {
      const after = rewrite(before, replace, keyId)
      return after === before ? [] : [() => update.run(after, keyId, epochId, revision, before)]
    })
  })
}

/** A health script or a webhook can quote any part of an object in any form, so these messages are removed whole. */
export function purgeOwnMessages(statements: Statements, epochId: number, keyId: number): void {
  const replace: Replace = (message, isOwn) => (isOwn ? 'The message was purged.' : message)
  for (const update of planUpdates(statements, epochId, keyId, keyId, replace)) update()
}

/** Reads all messages, because they outlive the status changes that they came from. Returns the number of changed rows. */
export async function scrubMessages(
  statements: Statements,
  write: (work: () => void) => void,
  clusterId: number,
  { scrubMessage, apply, signal }: TextPurge,
): Promise<number> {
  let count = 0
  for (const epochId of statements.select(int('id')).from('epoch WHERE cluster_id = ?').all(clusterId)) {
    const keyIds = statements.select(int('key_id')).from('workload WHERE epoch_id = ? ORDER BY key_id').all(epochId)
    for (let start = 0; start < keyIds.length; start += keysPerRead) {
      await new Promise(setImmediate)
      signal.throwIfAborted()
      const page = keyIds.slice(start, start + keysPerRead)
      const plan = () => planUpdates(statements, epochId, Math.min(...page), Math.max(...page), scrubMessage)
      const changed = plan().length
      count += changed
      if (!apply || changed === 0) continue
      write(() => {
        // The deriver may have rewritten an open rollout since it was read.
        for (const update of plan()) update()
        countPurge(statements)
      })
    }
  }
  return count
}
