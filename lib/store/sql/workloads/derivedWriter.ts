import { AppError } from '@/lib/core/errors'
import { maxBigInt } from '@/lib/core/int64'
import { causeCodes, codeOf, healthCodes, outcomeCodes, podPhaseCodes, roleCodes, stepStatusCodes } from '../../codes'
import type { DerivedBatch } from '../../interfaces/workloads'
import type { ChangeCounterWriter } from '../clusters/changeCounters'
import { findEpochId } from '../clusters/epochReader'
import type { LabelWriter } from '../clusters/labels'
import type { OwnershipTable } from '../clusters/ownership'
import { text } from '../engine/columns'
import type { Statements } from '../engine/statements'
import { sweepState } from '../retention/sweepLease'
import { deleteProvisional } from './provisionalWorkloads'
import { columnsOfRun, textOfFailures, textOfInsights, textOfReplaced } from './workloadColumns'

/** The primary key of the tables that have a row per object and revision. */
const stepKey = 'key_id, epoch_id, revision'

/**
 * Stores derived rows and the derivation's progress in one transaction. Existing rows of the same revision are
 * replaced, so a derivation can be repeated.
 */
export function writeDerivedInTransaction(
  parts: { statements: Statements; labels: LabelWriter; owners: OwnershipTable; counters: ChangeCounterWriter },
  batch: DerivedBatch,
): void {
  const { statements, labels, owners, counters } = parts
  owners.check(batch.cluster.id, batch.ownership)
  const epochId = epochIdOf(statements, batch.cluster.id, batch.epoch)

  const track = statements.upsert(
    'workload',
    'epoch_id, role, key_id',
    'kind_id, group_id, first_revision, ended_revision',
  )
  for (const one of batch.tracked) {
    const [kindId, groupId] = [labels.idOf(one.kind), labels.idOf(one.group)]
    track.save({ ...one, epochId, role: codeOf(roleCodes, one.role), kindId, groupId })
  }
  const step = statements.upsert(
    'workload_step',
    stepKey,
    'at_ms, status, since, generation, observed, desired, current, updated, ready, available, reason_id, health, health_since, health_reason_id, run, series',
  )
  for (const one of batch.steps) {
    step.save({
      ...one,
      epochId,
      status: codeOf(stepStatusCodes, one.status),
      since: one.atMs - one.sinceMs,
      observed: one.observedGeneration,
      reasonId: labels.idOf(one.reason),
      health: codeOf(healthCodes, one.health),
      healthSince: one.atMs - one.healthSinceMs,
      healthReasonId: labels.idOf(one.healthReason),
      ...columnsOfRun(one.run),
    })
  }
  const insight = statements.upsert('workload_insight', stepKey, 'insights')
  const before = statements
    .select(text.orNull('insights'))
    .from('workload_insight WHERE key_id = ? AND epoch_id = ? AND revision < ? ORDER BY revision DESC LIMIT 1')
  const remove = statements.run('DELETE FROM workload_insight WHERE key_id = ? AND epoch_id = ? AND revision = ?')
  for (const { keyId, revision, insights } of batch.insights) {
    // No row is needed if there were and still are no insights. Delete any row that an earlier derivation wrote.
    const isIdle = insights.length === 0 && (before.get(keyId, epochId, revision) ?? null) === null
    if (isIdle) remove.run(keyId, epochId, revision)
    else insight.run(keyId, epochId, revision, textOfInsights(insights))
  }
  const podStep = statements.upsert('pod_step', stepKey, 'at_ms, phase, status, restarts, reason_id')
  for (const one of batch.podSteps) {
    const [phase, status] = [codeOf(podPhaseCodes, one.phase), codeOf(stepStatusCodes, one.status)]
    podStep.save({ ...one, epochId, phase, status, reasonId: labels.idOf(one.reason) })
  }
  const rollout = statements.upsert(
    'rollout',
    'key_id, epoch_id, from_revision',
    'generation, started_ms, cause, outcome, ended_revision, ended_ms, converged_ms, replaced, template, failures, replaced_at',
  )
  for (const one of batch.rollouts) {
    rollout.save({
      ...one,
      epochId,
      cause: codeOf(causeCodes, one.cause),
      outcome: codeOf(outcomeCodes, one.outcome),
      replaced: one.replacedAt.length,
      failures: textOfFailures(one.failures),
      replacedAt: textOfReplaced(one.replacedAt),
    })
  }
  const owned = statements.upsert(
    'owned_object',
    'owner_id, epoch_id, key_id, from_revision',
    'from_ms, to_revision, to_ms, node_id',
  )
  for (const one of batch.owned) owned.save({ ...one, epochId, nodeId: labels.idOf(one.node) })
  markChanged(statements, epochId, batch)
  statements
    .upsert('derivation', 'epoch_id', 'through, late_seq, rules')
    .run(epochId, batch.through, batch.chainSeq, batch.rules)
  if (batch.checkpoint && batch.checkpoint.purges === statements.selectExpressions(sweepState.purges).get()) {
    const { page, pageCount, bytes } = batch.checkpoint
    statements
      .run('DELETE FROM workload_checkpoint WHERE cluster_id = ? AND page >= ?')
      .run(batch.cluster.id, pageCount)
    statements.upsert('workload_checkpoint', 'cluster_id, page', 'bytes').run(batch.cluster.id, page, bytes)
  }
  if (batch.endsProvisional) deleteProvisional(statements, batch.cluster.id)
  const rows = [batch.tracked, batch.steps, batch.insights, batch.podSteps, batch.rollouts, batch.owned]
  if (batch.endsProvisional || rows.some((list) => list.length > 0))
    counters.bump(batch.cluster.id, 'workloads', `${batch.epoch}:${batch.through}`)
}

/**
 * Tells the readers which of their kept list rows are outdated. A batch need not advance `through`, so the mark is
 * always above the object's previous mark and the stored `through`, which a reader may already have seen.
 */
function markChanged(statements: Statements, epochId: number, batch: DerivedBatch): void {
  const keyIds = new Set(
    [...batch.tracked, ...batch.steps, ...batch.insights, ...batch.rollouts].map(({ keyId }) => keyId),
  )
  if (keyIds.size === 0) return
  const newest = [...batch.steps, ...batch.insights].reduce((max, one) => maxBigInt(max, one.revision), batch.through)
  const { inIntegers, inLiterals } = statements.dialect
  statements
    .run(`UPDATE workload SET changed_revision = max(max(changed_revision + 1, ?),
         coalesce((SELECT through FROM derivation WHERE epoch_id = ?), 0) + 1)
       WHERE epoch_id = ? AND role ${inLiterals([...roleCodes.keys()])} AND key_id ${inIntegers}`)
    .run(newest, epochId, epochId, JSON.stringify([...keyIds]))
}

export function epochIdOf(statements: Statements, clusterId: number, epoch: number): number {
  const id = findEpochId(statements, clusterId, epoch)
  if (id === undefined) throw new AppError('INTERNAL', `Cluster ${clusterId} has no epoch ${epoch}.`)
  return id
}
