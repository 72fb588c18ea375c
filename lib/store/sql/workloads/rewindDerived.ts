import { causeCodes, codeOf, outcomeCodes, stepStatusCodes } from '../../codes'
import type { DerivedRewind } from '../../interfaces/workloads'
import type { ChangeCounterWriter } from '../clusters/changeCounters'
import type { OwnershipTable } from '../clusters/ownership'
import { flag, int, int64, ofTable } from '../engine/columns'
import type { Statements } from '../engine/statements'
import { epochIdOf } from './derivedWriter'
import { rolloutColumns, textOfFailures, textOfReplaced } from './workloadColumns'

/**
 * Rewinds an epoch's derived rows to their state at an earlier revision. A Pod's node and purely time-based insights
 * can still reflect later times, until the next derivation overwrites them.
 */
export function rewindDerivedInTransaction(
  parts: { statements: Statements; owners: OwnershipTable; counters: ChangeCounterWriter },
  { cluster, epoch, ownership, through, chainSeq, rules }: DerivedRewind,
): void {
  const { statements, owners, counters } = parts
  owners.check(cluster.id, ownership)
  const epochId = epochIdOf(statements, cluster.id, epoch)
  for (const table of ['workload_step', 'workload_insight', 'pod_step']) {
    // The `key_id IN` list lets the delete use the primary key. If a gap ends after `through`, the list includes all
    // Pods, because a gap adds a `pod_step` row even to Pods that did not change.
    statements
      .run(
        `DELETE FROM ${table} WHERE epoch_id = @epochId AND revision > @through AND key_id IN (
           SELECT key_id FROM workload WHERE epoch_id = @epochId
           UNION SELECT key_id FROM change WHERE epoch_id = @epochId AND revision > @through
           UNION SELECT key_id FROM pod_step
             WHERE EXISTS (SELECT 1 FROM gap WHERE epoch_id = @epochId AND to_revision > @through) AND epoch_id = @epochId)`,
      )
      .run({ epochId, through })
  }
  reopenRollouts(statements, epochId, through)
  statements.run('DELETE FROM owned_object WHERE epoch_id = ? AND from_revision > ?').run(epochId, through)
  statements
    .run('UPDATE owned_object SET to_revision = NULL, to_ms = NULL WHERE epoch_id = ? AND to_revision > ?')
    .run(epochId, through)
  reviveWorkloads(statements, epochId, through)
  statements
    .run(
      `UPDATE derivation SET rebuild_through = CASE WHEN rules = ? THEN rebuild_through ELSE max(through, coalesce(rebuild_through, 0)) END,
         rules = ?, through = min(through, ?), late_seq = ?, rewinds = rewinds + 1 WHERE epoch_id = ?`,
    )
    .run(rules, rules, through, chainSeq, epochId)
  counters.bump(cluster.id, 'workloads', `${epoch}:${through}`)
}

function reopenRollouts(statements: Statements, epochId: number, through: bigint): void {
  // A Job run's row is written only when it ends, so it is deleted even if the run began before `through`.
  statements
    .run(
      'DELETE FROM rollout WHERE epoch_id = @epochId AND (from_revision > @through OR (cause = @run AND ended_revision > @through))',
    )
    .run({ epochId, through, run: codeOf(causeCodes, 'run') })
  const open = statements
    .select(rolloutColumns)
    .from('rollout WHERE epoch_id = ? AND (ended_revision IS NULL OR ended_revision > ?)')
    .all(epochId, through)
  const write = statements.run(
    `UPDATE rollout SET outcome = ?, ended_revision = NULL, ended_ms = NULL, converged_ms = NULL, replaced = ?,
       replaced_at = ?, failures = ? WHERE key_id = ? AND epoch_id = ? AND from_revision = ?`,
  )
  const inProgress = codeOf(outcomeCodes, 'in-progress')
  for (const { keyId, fromRevision, replacedAt, failures } of open) {
    const replaced = replacedAt.filter((revision) => revision <= through)
    const failed = textOfFailures(failures.filter(({ revision }) => revision <= through))
    write.run(inProgress, replaced.length, textOfReplaced(replaced), failed, keyId, epochId, fromRevision)
  }
}

/**
 * Restores the workloads that existed at `through`.
 * If a key was re-created after that revision, the earlier workload is rebuilt from the key's transitions.
 */
function reviveWorkloads(statements: Statements, epochId: number, through: bigint): void {
  statements
    .run(
      `UPDATE workload SET ended_revision = NULL
       WHERE epoch_id = @epochId AND first_revision <= @through AND ended_revision > @through`,
    )
    .run({ epochId, through })
  const newestStep = `s.key_id = w.key_id AND s.epoch_id = w.epoch_id
         AND s.revision = (SELECT max(revision) FROM workload_step WHERE key_id = w.key_id AND epoch_id = w.epoch_id)`
  const later = statements
    .select({
      ...ofTable('w', { role: int, keyId: int }),
      newest: int64.orNull('s.revision'),
      isGone: flag('s.status = @gone'),
    })
    .from(`workload AS w
       ${statements.dialect.leftLookupJoin('workload_step', 's', newestStep)}
       WHERE w.epoch_id = @epochId AND w.first_revision > @through`)
    .all({ epochId, through, gone: codeOf(stepStatusCodes, 'gone') })
  const remove = statements.run('DELETE FROM workload WHERE epoch_id = ? AND role = ? AND key_id = ?')
  const revive = statements.run(
    `UPDATE workload SET ended_revision = @ended, first_revision = (
       SELECT min(s.revision) FROM workload_step AS s WHERE s.key_id = @keyId AND s.epoch_id = @epochId
         AND s.revision > coalesce((SELECT max(g.revision) FROM workload_step AS g
           WHERE g.key_id = @keyId AND g.epoch_id = @epochId AND g.status = @gone AND g.revision < @newest), -1))
     WHERE epoch_id = @epochId AND role = @role AND key_id = @keyId`,
  )
  for (const { role, keyId, newest, isGone } of later) {
    if (newest === null) remove.run(epochId, role, keyId)
    else {
      const ended = isGone ? newest : null
      revive.run({ epochId, role, keyId, newest, ended, gone: codeOf(stepStatusCodes, 'gone') })
    }
  }
}
