import { commandTargetOf, type RollbackAdvice, type RollbackResponse } from '../../contract'
import { isByPerson } from '../../contract/history/heartbeats'
import { groupBy } from '../../core/groupBy'
import { stringifyExactJson } from '../../core/json/exactJson'
import { yamlSafeJson } from '../../core/text/printYaml'
import { authorOf } from '../../format/author'
import { credentialsNotice, fileNameOf } from '../../format/credentialFiles'
import { approximateUndoWarning } from '../../format/pruned'
import { sh } from '../../format/shellQuote'
import { plural } from '../../format/units'
import { authorsOf } from '../../history/audit/auditItem'
import { routineOfPeople } from '../../history/audit/authorFilter'
import { snapshotOf } from '../../history/common/recordedSnapshot'
import type { Scope } from '../../history/common/scope'
import { changeOfObject } from '../../kubernetes/describe/objectChange'
import { applicablePatch } from '../../kubernetes/restore/applicablePatch'
import { mayReclaimVolume } from '../../kubernetes/restore/boundFields'
import { restoresChartValues } from '../../kubernetes/restore/helm/restoresChartValues'
import { needsRecreation } from '../../kubernetes/restore/immutableFields'
import { obstacleOfPatch } from '../../kubernetes/restore/obstacles'
import { undoPatch } from '../../kubernetes/restore/undoPatch'
import type { ChangeRow, ClusterRow } from '../../store/store'
import { staleCaveats } from '../caveats/gapCaveats'
import { epochHistory } from './epochHistory'
import { latestStateOf } from './exportTarget'
import { patchHasCredentials } from './openedCredentials'
import { overwriteWarnings } from './overwriteWarnings'
import { patchCommandOf } from './patchCommand'
import { adviceOf, isAppliedByHelm, restartWarnings } from './undoAdvice'
import { versionsAround } from './undoUpdate'

/** Separates one change of an object from the edits that followed it. */

const maxListedEdits = 5
const maxCountedEdits = 1_000
const helmConflictWarning =
  'kubectl becomes the owner of the patched fields. A Helm upgrade that changes them needs --force-conflicts.'

/** The first edits of a key after a revision. Metadata that the control plane maintains does not count. */
export async function editsAfter(
  { reader, nowMs }: Scope,
  cluster: ClusterRow,
  { key, epoch, revision }: Pick<ChangeRow, 'key' | 'epoch' | 'revision'>,
): Promise<ChangeRow[]> {
  const routine = await routineOfPeople({ reader, nowMs }, cluster)
  const filter = { key, epoch, routine, fromRevision: revision + 1n, ops: ['create', 'update'] } as const
  const page = { order: 'asc', limit: maxCountedEdits, after: null } as const
  const [spec, metadata] = [
    await reader.changes(cluster, { ...filter, significances: ['spec'] }, page),
    await reader.changes(cluster, { ...filter, significances: ['metadata'] }, page),
  ]
  return [...spec, ...metadata.filter(({ manager }) => manager !== 'kube-controller-manager')]
    .sort((a, b) => Number(a.revision - b.revision))
    .slice(0, maxCountedEdits)
}

/** Names the edits after a change, which a whole rollback discards. Returns null if there are none. */
export async function discardedEdits(scope: Scope, cluster: ClusterRow, change: ChangeRow): Promise<string | null> {
  const later = await editsAfter(scope, cluster, change)
  if (later.length === 0) return null
  const byOf = await authorsOf(scope, cluster, later)
  const writerOf = (row: ChangeRow) => {
    const by = byOf(row)
    return by ? authorOf(by) : (row.manager ?? 'an unknown author')
  }
  const settings = snapshotOf(cluster, scope.nowMs)?.document
  const ofPeople = later.filter((row) => isByPerson({ manager: row.manager, by: byOf(row) }, settings))
  const firstOfEach = (rows: readonly ChangeRow[]) =>
    [...groupBy(rows, writerOf).values()].flatMap((own) => own.slice(0, 1))
  // The rewrites of an operator must not displace a person's edit, so a long list has only the first of them.
  const ordered = [
    ...firstOfEach(ofPeople),
    ...ofPeople,
    ...(later.length > maxListedEdits ? firstOfEach(later) : later),
  ]
  const listed = [...new Set(ordered)].slice(0, maxListedEdits)
  const edits = listed.map(
    (row) => `revision ${row.revision} by ${writerOf(row)}${row.summary ? ` (${row.summary})` : ''}`,
  )
  const count = `${later.length === maxCountedEdits ? 'at least ' : ''}${plural(later.length, 'later change')}`
  return `The rollback also reverts ${count}${later.length > listed.length ? ', among them' : ''}: ${edits.join('; ')}.`
}

type PatchOffer = Pick<RollbackResponse, 'patch' | 'noPatchReason' | 'sealed'>

const noPatch = (noPatchReason: string): PatchOffer => ({ patch: null, noPatchReason })

/** Returns a patch that undoes only this change, or the reason why there is none. */
export async function patchFor(
  scope: Scope,
  cluster: ClusterRow,
  change: ChangeRow,
  aboutOperation: readonly RollbackAdvice[],
): Promise<PatchOffer> {
  const { key, revision, name } = change
  if (name === null) return noPatch('The key is not a Kubernetes object.')
  if (change.op !== 'update') return noPatch(`The change is a ${change.op === 'create' ? 'creation' : 'deletion'}.`)
  const stale = await staleCaveats(scope, cluster, key, { epoch: change.epoch, revision: revision - 1n })
  if (change.origin !== 'watch' || stale.length > 0)
    return noPatch('The change was found after a gap, so it can consist of several edits.')
  const { rows, before, after } = await versionsAround(scope, cluster, change)
  if (rows.some((row) => !row)) return noPatch('The version before or after the change is not recorded.')
  const { isExisting, object: live } = await latestStateOf(scope, { cluster }, change)
  if (!isExisting) return noPatch('The object has been deleted.')
  if (before === null || after === null || live === null)
    return noPatch('The whole value of the object is redacted or cannot be decoded.')
  if (before.apiVersion !== live.apiVersion || after.apiVersion !== live.apiVersion)
    return noPatch('The object is now stored in another API version.')
  const { operations: wanted, conflicts, patched } = undoPatch({ before, after, live })
  const operations = applicablePatch(wanted, live)
  const subject = { revision: String(revision), summary: change.summary ?? '', conflicts }
  if (conflicts.length > 0) return { patch: { ...subject, file: null, command: null, advice: [...aboutOperation] } }
  if (operations.length === 0) return noPatch('The change is already undone, or changed only what the server manages.')
  if (mayReclaimVolume(live, operations))
    return noPatch("A patch of a volume's claim or reclaim policy can delete its disk. Roll back the whole object.")
  if (needsRecreation(patched, live)) return noPatch('The ConfigMap is immutable.')
  const obstacle = obstacleOfPatch(operations)
  if (obstacle !== null) return { ...noPatch(obstacle), ...(rows[0]?.isSealed && { sealed: true }) }
  const advice = [
    ...aboutOperation,
    ...(rows[0]?.isApproximate ? adviceOf('manifest', approximateUndoWarning) : []),
    ...(await overwriteWarnings(scope, cluster, [live], restoresChartValues(after, before) ? [live] : [])),
    ...(isAppliedByHelm(live) ? adviceOf('helm', helmConflictWarning) : []),
    // The patch leaves later edits alone, so only the fields of this change can need a restart.
    ...(await restartWarnings(epochHistory(scope, cluster, key), [{ row: change, live: after, restored: before }])),
  ]
  const hasCredentials = patchHasCredentials(scope, key, { before, after, live }, wanted)
  // JSON has no comments, but RFC 6902 allows further members in an operation.
  const lines = operations.map((one, at) => (hasCredentials && at === 0 ? { comment: credentialsNotice, ...one } : one))
  const file = {
    name: fileNameOf(`undo-r${revision}${change.ordinal === 0 ? '' : `-${change.ordinal}`}`, 'json', hasCredentials),
    ...(hasCredentials && { hasCredentials }),
    // kubectl reads a patch as YAML.
    text: `[\n${lines.map((operation) => `  ${yamlSafeJson(stringifyExactJson(operation))}`).join(',\n')}\n]\n`,
  }
  const command = sh`${patchCommandOf(live, commandTargetOf(cluster))} --patch-file ${file.name}`.text
  const later = changeOfObject(after, live)
  return { patch: { ...subject, advice, file, command, isLatest: later.desired.length + later.metadata.length === 0 } }
}
