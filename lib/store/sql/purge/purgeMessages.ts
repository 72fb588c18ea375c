import { type MessageMasker, type MessagePurge, purgedMessage, type WorkloadVersion } from '../../interfaces/purge'
import { isFromScript, type RolloutFailure } from '../../interfaces/workloads'
import { int, int64, text } from '../engine/columns'
import type { Statements } from '../engine/statements'
import { countPurge } from '../retention/sweepLease'
import {
  failuresOfText,
  insightsAt,
  insightsOfText,
  textOfFailures,
  textOfInsights,
} from '../workloads/workloadColumns'

/** Purges the status messages that insights and rollouts quote. */

const places = [
  {
    table: 'workload_insight',
    column: 'insights',
    position: 'revision',
    withoutScripts: (stored: string) =>
      textOfInsights(
        insightsOfText(stored).map((insight) =>
          isFromScript(insight.kind) ? { ...insight, detail: purgedMessage } : insight,
        ),
      ),
    async masked(stored: string, workload: WorkloadVersion, { maskDetail }: MessageMasker) {
      const insights = insightsOfText(stored).map(async (insight) => ({
        ...insight,
        detail: await maskDetail(workload, insight),
      }))
      return textOfInsights(await Promise.all(insights))
    },
  },
  {
    table: 'rollout',
    column: 'failures',
    position: 'from_revision',
    withoutScripts: (stored: string, isScripted: (failure: RolloutFailure) => boolean) =>
      textOfFailures(
        failuresOfText(stored).map((failure) =>
          isScripted(failure) ? { ...failure, message: failure.message && purgedMessage } : failure,
        ),
      ),
    async masked(stored: string, workload: WorkloadVersion, { maskFailure }: MessageMasker) {
      const failures = failuresOfText(stored).map(async (failure) => ({
        ...failure,
        message: await maskFailure(workload, failure),
      }))
      return textOfFailures(await Promise.all(failures))
    },
  },
]
const keysPerRead = 200

/** Returns the rows of the keys from `firstId` to `lastId`. Their `update` returns false if the row has changed since. */
function rowsOf(statements: Statements, epochId: number, firstId: number, lastId: number) {
  return places.flatMap((place) => {
    const { table, column, position } = place
    const update = statements.run(
      `UPDATE ${table} SET ${column} = ? WHERE key_id = ? AND epoch_id = ? AND ${position} = ? AND ${column} = ?`,
    )
    return statements
      .select({ keyId: int, revision: int64(position), before: text(column) })
      .from(`${table} WHERE key_id >= ? AND key_id <= ? AND epoch_id = ? AND ${column} IS NOT NULL`)
      .all(firstId, lastId, epochId)
      .map((row) => ({
        ...row,
        place,
        update: (after: string | null) => update.run(after, row.keyId, epochId, row.revision, row.before).changes === 1,
      }))
  })
}

/** A health script can quote any part of its object in any form, so its messages are removed with the purged value. */
export function purgeScriptMessages(statements: Statements, epochId: number, keyId: number): void {
  function isScripted({ keyId: sourceId, revision, reason }: RolloutFailure): boolean {
    if (sourceId !== keyId) return false
    // A failure has etcdscope's own reason if the script agrees on the health.
    const step = statements.selectExpressions({ insights: insightsAt('?', '?', '?') }).get(keyId, epochId, revision)
    return isFromScript(reason) || (step?.insights ?? []).some(({ kind }) => isFromScript(kind))
  }
  for (const { place, before, update } of rowsOf(statements, epochId, keyId, keyId)) {
    const after = place.withoutScripts(before, isScripted)
    if (after !== before) update(after)
  }
}

/** Reads all messages, because they outlive the status changes that they came from. Returns the number of changed rows. */
export async function scrubMessages(
  statements: Statements,
  write: (work: () => void) => void,
  clusterId: number,
  { messages, apply, signal }: MessagePurge,
): Promise<number> {
  async function scrubKeys(epochId: number, epoch: number, keyIds: readonly number[]): Promise<number> {
    await new Promise(setImmediate)
    signal.throwIfAborted()
    const updates: (() => boolean)[] = []
    for (const row of rowsOf(statements, epochId, Math.min(...keyIds), Math.max(...keyIds))) {
      const after = await row.place.masked(row.before, { epoch, keyId: row.keyId, revision: row.revision }, messages)
      if (after !== row.before) updates.push(() => row.update(after))
    }
    if (!apply || updates.length === 0) return updates.length
    let updated = 0
    write(() => {
      updated = updates.filter((update) => update()).length
      countPurge(statements)
    })
    // The deriver may have rewritten an open rollout since it was read.
    return updated === updates.length ? updated : updated + (await scrubKeys(epochId, epoch, keyIds))
  }

  let count = 0
  for (const { id, epoch } of statements
    .select({ id: int, epoch: int })
    .from('epoch WHERE cluster_id = ?')
    .all(clusterId)) {
    const keyIds = statements.select(int('key_id')).from('workload WHERE epoch_id = ? ORDER BY key_id').all(id)
    for (let start = 0; start < keyIds.length; start += keysPerRead)
      count += await scrubKeys(id, epoch, keyIds.slice(start, start + keysPerRead))
  }
  return count
}
