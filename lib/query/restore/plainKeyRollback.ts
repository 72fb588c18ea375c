import type { InputOf } from '../../contract'
import { isKubernetesObject } from '../../core/cluster/resourceLabel'
import { AppError } from '../../core/errors'
import { printKey } from '../../core/text/printedKey'
import { sealedReason } from '../../format/credentialFiles'
import type { Scope } from '../../history/common/scope'
import type { ClusterRow } from '../../store/store'
import { planTransaction } from './exportSource'
import { latestRowOf } from './exportTarget'
import { leasedAdvice, versionBeforeLease } from './permanentVersion'
import { plainConflictOf } from './plainConflict'
import { leasedReason } from './plainRollback'
import { nothingToApply, type Plan } from './plan'
import { noteLines } from './txnFile'
import { txnPlan } from './txnPlan'
import { conflictAdvice } from './undoAdvice'
import { keysOfTransaction, undoTransaction } from './undoTransaction'
import { sealedAdvice } from './unsealing'

/** Prepares the transaction that rolls back a plain key. Returns null for a Kubernetes object or an unknown key. */
export async function plainKeyRollback(
  scope: Scope,
  cluster: ClusterRow,
  key: Uint8Array,
  { undo, related: _related, only, ...input }: InputOf<'rollback'>,
): Promise<Plan | null> {
  const upTo = undo !== undefined && {
    epoch: input.epoch ?? cluster.epochs.at(-1)?.epoch ?? 1,
    toRevision: BigInt(undo),
  }
  const [change] = await scope.reader.changes(cluster, { key, ...upTo }, { order: 'desc', limit: 1, after: null })
  if (change === undefined || isKubernetesObject(change) || (upTo && change.revision !== upTo.toRevision)) return null
  const permanent = upTo ? await versionBeforeLease(scope, cluster, change) : undefined
  if (upTo && permanent === undefined && change.op === 'create' && change.origin !== 'watch')
    throw new AppError('NOT_FOUND', 'The version before this change is not recorded.', { subject: 'undo' })
  const point = upTo && { at: String(permanent?.revision ?? change.revision - 1n), epoch: change.epoch }
  const { plan, heading } = await planTransaction(scope, cluster, { ...input, ...point })
  // The keys of a lease also end in one revision, but the undo of a session must not bring back the others.
  const isSession = plan.leftOut[0]?.reason === leasedReason
  const written = upTo && !isSession ? await keysOfTransaction(scope, cluster, change) : []
  const base = {
    ...nothingToApply,
    patch: null,
    noPatchReason: 'The key is not a Kubernetes object.',
    ...(written.length > 1 && { transaction: written.length }),
  }
  if (written.length > 1 && only !== 'true')
    return { ...base, ...(await undoTransaction(scope, cluster, change, written)) }
  const [write] = plan.writes
  const notes = noteLines(plan, heading)
  if (write === undefined) {
    const reason = plan.leftOut[0]?.reason
    const advice =
      reason === leasedReason
        ? await leasedAdvice(scope, cluster, key, plan.to)
        : sealedAdvice(scope, reason === sealedReason ? [printKey(key)] : [])
    return { ...base, notes, advice, unchanged: reason === undefined ? 1 : 0 }
  }
  const live = await latestRowOf(scope, cluster, key)
  const conflict = upTo ? await plainConflictOf(scope, cluster, change, { live, permanent }) : null
  if (conflict !== null) return { ...base, notes: [], advice: conflictAdvice(change, conflict, plan.to.revision) }
  return { ...base, ...(await txnPlan(scope, cluster, plan, heading, upTo ? `undo-r${undo}` : 'rollback')) }
}
