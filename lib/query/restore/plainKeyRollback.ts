import { commandTargetOf, type InputOf } from '../../contract'
import { isKubernetesObject } from '../../core/cluster/resourceLabel'
import { AppError } from '../../core/errors'
import { printKey } from '../../core/text/printedKey'
import { txnCommand } from '../../format/clusterCommands'
import { fileNameOf, sealedReason } from '../../format/credentialFiles'
import type { Scope } from '../../history/common/scope'
import { presentValue } from '../../kubernetes/decode/presentValue'
import type { ChangeRow, ClusterRow, ValueRow } from '../../store/store'
import { printForComparison } from '../values/printForComparison'
import { planTransaction } from './exportSource'
import { latestRowOf } from './exportTarget'
import { lastPermanentVersion, leasedAdvice, versionBeforeLease } from './permanentVersion'
import { leasedReason } from './plainRollback'
import { nothingToApply, type Plan } from './plan'
import { noteLines, txnFile } from './txnFile'
import { conflictAdvice } from './undoAdvice'
import { sealedAdvice } from './unsealing'

/** Prepares the transaction that rolls back one plain key. Returns null for a Kubernetes object or an unknown key. */
export async function plainKeyRollback(
  scope: Scope,
  cluster: ClusterRow,
  key: Uint8Array,
  { undo, related: _related, ...input }: InputOf<'rollback'>,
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
  const base = { ...nothingToApply, patch: null, noPatchReason: 'The key is not a Kubernetes object.' }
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
  const conflict = upTo ? await conflictOf(scope, cluster, change, { live, permanent }) : null
  if (conflict !== null) return { ...base, notes: [], advice: conflictAdvice(change, conflict, plan.to.revision) }
  const { hasCredentials = false } = write
  const name = fileNameOf(upTo ? `undo-r${undo}` : 'rollback', 'txn', hasCredentials)
  const print = (value: Uint8Array | null) =>
    value ? printForComparison(presentValue(key, scope.hideOpened?.value(key, value) ?? value, 0n)).text : ''
  const action = write.value === null ? 'delete' : live === null ? 'create' : 'replace'
  const before = live?.value === null ? '(redacted)\n' : print(live?.value ?? null)
  return {
    ...base,
    file: { name, text: txnFile(cluster, plan, heading), exportQuery: {}, ...(hasCredentials && { hasCredentials }) },
    commands: [txnCommand(commandTargetOf(cluster), name).text],
    objects: [{ title: printKey(key), action, before, after: print(write.value), input: 'objects' }],
    notes,
    advice: [],
  }
}

/** Why a change cannot be undone alone, or null. What became of a leased version is no conflict, because it was to expire. */
async function conflictOf(
  scope: Scope,
  cluster: ClusterRow,
  change: ChangeRow,
  { live, permanent }: { live: ValueRow | null; permanent: ChangeRow | undefined },
): Promise<string | null> {
  if (permanent !== undefined) {
    if (live !== null && live.createRevision !== permanent.createRevision)
      return `it has been created again at revision ${live.createRevision}`
    const last = (await lastPermanentVersion(scope, cluster, change.key)) ?? permanent
    const isSame = last.epoch === permanent.epoch && last.revision === permanent.revision
    return isSame ? null : `it got another permanent value at revision ${last.revision}`
  }
  if (change.op !== 'update') return null
  if (live === null) return 'it has been deleted since'
  if (live.leaseId !== 0n) return `it has a lease at revision ${live.revision}`
  return (await hasValueOf(scope, cluster, change, live))
    ? null
    : `its value has changed again at revision ${live.revision}`
}

/** A plain value is opaque, so every later edit of it is an edit of the same field. */
async function hasValueOf({ reader }: Scope, cluster: ClusterRow, change: ChangeRow, live: ValueRow) {
  const written = await reader.valueAt(cluster, change.epoch, change.key, change.revision)
  const isEqual = (a: Uint8Array | null, b: Uint8Array | null) => (a && b ? Buffer.compare(a, b) === 0 : a === b)
  return !!written && isEqual(live.value, written.value) && isEqual(live.fingerprint, written.fingerprint)
}
