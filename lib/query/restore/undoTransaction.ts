import { isKubernetesObject } from '../../core/cluster/resourceLabel'
import { printKey } from '../../core/text/printedKey'
import { sealedReason } from '../../format/credentialFiles'
import { plural } from '../../format/units'
import { keptValueAt } from '../../history/common/keptValue'
import { mapInBatches } from '../../history/common/mapInBatches'
import { scopeNotice } from '../../history/common/recordedScope'
import { resolveCoveredPoint } from '../../history/common/resolvePoint'
import type { Scope } from '../../history/common/scope'
import type { ChangeRow, ClusterRow, ValueRow } from '../../store/store'
import { staleCaveats } from '../caveats/gapCaveats'
import { latestRowOf } from './exportTarget'
import { versionBeforeLease } from './permanentVersion'
import { hasValueOf, plainConflictOf } from './plainConflict'
import {
  applicationStateReason,
  leasedReason,
  maxKeys,
  type RollbackWrite,
  requireWithinLimits,
  skipReason,
  writeOf,
} from './plainRollback'
import type { Plan } from './plan'
import { noteLines } from './txnFile'
import { txnPlan } from './txnPlan'
import { adviceOf } from './undoAdvice'
import { sealedAdvice } from './unsealing'

/** Undoes every write of one revision, or none of them (ADR 0078). */

const maxNamed = 5

/** The deletions that a read of all keys finds share its revision too, but are no transaction. */
export async function keysOfTransaction({ reader }: Scope, cluster: ClusterRow, change: ChangeRow) {
  const { epoch, revision, origin } = change
  if (origin !== 'watch') return [change]
  const filter = { epoch, fromRevision: revision, toRevision: revision }
  const rows = await reader.changes(cluster, filter, { order: 'asc', limit: maxKeys + 1, after: null })
  return rows.filter((row) => row.origin === 'watch' && !isKubernetesObject(row))
}

type Step = { readonly key: Uint8Array } & (
  | { readonly write: RollbackWrite; readonly isApproximate: boolean }
  | { readonly conflict: string }
  | { readonly reason: string }
  | { readonly isUnchanged: true }
)

export async function undoTransaction(
  scope: Scope,
  cluster: ClusterRow,
  named: ChangeRow,
  changes: readonly ChangeRow[],
): Promise<Partial<Plan> & Pick<Plan, 'advice'>> {
  const { epoch, revision } = named
  requireWithinLimits(changes.length, 0)
  // Otherwise, keys that are not recorded yet would count as absent.
  const from = await resolveCoveredPoint(scope, cluster, 'now', {})
  let bytes = 0
  const steps = await mapInBatches(changes, async (change) => {
    const step = await undoKey(scope, cluster, change, change.ordinal === named.ordinal)
    bytes += 'write' in step ? (step.write.value?.length ?? 0) : 0
    requireWithinLimits(0, bytes)
    return step
  })
  const listOf = (texts: readonly string[]) =>
    `${texts.slice(0, maxNamed).join('; ')}${texts.length > maxNamed ? `; and ${texts.length - maxNamed} more` : ''}`
  const conflicts = steps.flatMap((step) => ('conflict' in step ? `${printKey(step.key)}: ${step.conflict}` : []))
  if (conflicts.length > 0) {
    const text = `The transaction of revision ${revision} cannot be undone as a whole. ${listOf(conflicts)}.`
    return { notes: [], advice: adviceOf('conflict', text) }
  }
  const undone = steps.filter((step) => 'write' in step)
  const leftOut = steps.filter((step) => 'reason' in step)
  const to = { epoch, revision: revision - 1n }
  const plan = {
    from,
    to,
    writes: undone.map(({ write }) => write),
    leftOut,
    isApproximate: undone.some(({ isApproximate }) => isApproximate),
  }
  const stale = await staleCaveats(scope, cluster, undefined, to)
  const heading = [
    `etcdscope ${scope.version} undo of a transaction in cluster ${cluster.name}: review it before use`,
    ...[scopeNotice(cluster, epoch) ?? [], stale.map(({ text }) => text)].flat(),
  ]
  const missing = (changes.at(-1)?.ordinal ?? 0) + 1 - changes.length
  const reasons = leftOut.map(({ key, reason }) => `${printKey(key)}: ${reason}`)
  const advice = [
    ...adviceOf('operation', `Revision ${revision} wrote ${plural(changes.length, 'key')} in one transaction.`),
    ...adviceOf(
      'manual',
      ...(missing > 0
        ? [`At least ${plural(missing, 'other write')} of it cannot be undone, for lack of a record.`]
        : []),
      ...(reasons.length > 0 ? [`The undo leaves out ${plural(reasons.length, 'key')}. ${listOf(reasons)}.`] : []),
    ),
    ...sealedAdvice(
      scope,
      leftOut.flatMap(({ key, reason }) => (reason === sealedReason ? printKey(key) : [])),
    ),
  ]
  const unchanged = steps.length - undone.length - leftOut.length
  // Half an undo could delete the only copy of a key that was moved. A client's own keys never belong to an undo.
  if (missing > 0 || leftOut.some(({ reason }) => ![leasedReason, applicationStateReason].includes(reason))) {
    const text = 'The transaction cannot be undone as a whole, so there is no command. Undo its keys one by one.'
    return { notes: [], advice: [...advice, ...adviceOf('manual', text)] }
  }
  if (undone.length === 0)
    return { notes: noteLines(plan, heading), advice, unchanged: leftOut.length === 0 ? unchanged : 0 }
  const found = await txnPlan(scope, cluster, plan, heading, `undo-r${revision}`)
  return { ...found, unchanged, advice: [...advice, ...found.advice] }
}

async function undoKey(scope: Scope, cluster: ClusterRow, change: ChangeRow, isNamed: boolean): Promise<Step> {
  const { key, epoch, op } = change
  const permanent = await versionBeforeLease(scope, cluster, change)
  const [kept, live] = await Promise.all([
    op === 'create'
      ? null
      : keptValueAt(scope.reader, cluster, epoch, key, permanent?.revision ?? change.revision - 1n),
    latestRowOf(scope, cluster, key),
  ])
  if (kept === undefined || (op !== 'create' && (kept === null || kept.op === 'delete')))
    return { key, reason: 'its earlier version is not recorded' }
  if (isSameValue(kept, live)) return { key, isUnchanged: true }
  const reason = skipReason(cluster, kept, live, isNamed)
  if (reason !== null) return { key, reason }
  const conflict =
    op === 'update' || permanent !== undefined
      ? await plainConflictOf(scope, cluster, change, { live, permanent })
      : live !== null && (op === 'delete' || !(await hasValueOf(scope, cluster, change, live)))
        ? `it was written again at revision ${live.revision}`
        : null
  if (conflict !== null) return { key, conflict }
  return { key, write: writeOf(scope, key, kept, live), isApproximate: kept?.isApproximate === true }
}

function isSameValue(a: ValueRow | null, b: ValueRow | null): boolean {
  if (a === null || b === null) return a === b
  const isEqual = (x: Uint8Array | null, y: Uint8Array | null) => (x && y ? Buffer.compare(x, y) === 0 : x === y)
  return a.leaseId === b.leaseId && isEqual(a.value, b.value) && isEqual(a.fingerprint, b.fingerprint)
}
