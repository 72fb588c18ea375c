import { commandTargetOf, type RollbackAdvice } from '../../contract'
import { isKubernetesObject } from '../../core/cluster/resourceLabel'
import { readObjectChange } from '../../explain/lastBreak'
import { keyTextOf, type ObjectHistory } from '../../explain/objectHistory'
import { operationOf, writerOf } from '../../explain/operation'
import { workloadResources } from '../../explain/ownership'
import type { ObjectChange } from '../../explain/version'
import { kubectl } from '../../format/clusterCommands'
import { kindLabelOfResource } from '../../format/kindLabel'
import { sh } from '../../format/shellQuote'
import { plural } from '../../format/units'
import { operationAround } from '../../history/changes/operationAround'
import type { Scope } from '../../history/common/scope'
import { helmTargetOf } from '../../history/restore/canRollBack'
import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import { isSame, labelsOf, objectsIn } from '../../kubernetes/dependencies/paths'
import { entriesOf, podSpecOf, referencesOf, templateOf } from '../../kubernetes/dependencies/podSpec'
import { isSyncManager } from '../../kubernetes/dependencies/syncs'
import { keepRedacted } from '../../kubernetes/restore/keepRedacted'
import type { ChangeRow } from '../../store/store'

/** Decides how a change can be undone, and what else its rollback needs. */

export const adviceOf = (kind: RollbackAdvice['kind'], ...texts: string[]): RollbackAdvice[] =>
  texts.map((text) => ({ kind, text }))

/** Helm 4 uses server-side apply, which fails on a field that another manager has set. */
export const isAppliedByHelm = (object: JsonObject | null | undefined): boolean =>
  objectsIn(object, 'metadata.managedFields').some(
    ({ manager, operation }) => manager === 'helm' && operation === 'Apply',
  )

/** Says how to undo the whole operation of a change, for a patch or a manifest that covers only its object. */
export async function operationAdvice(
  scope: Scope,
  history: ObjectHistory,
  change: ObjectChange,
): Promise<RollbackAdvice[]> {
  const release = await helmTargetOf(history, change)
  if (release?.target == null) return leftOutAdvice(await undoneOperation(scope, history, change), [change])
  const text = `Helm made this change. To roll back the whole release ${release.name} instead, undo revision ${change.revision} without a patch.`
  return adviceOf('helm', text)
}

const maxNamedObjects = 5

export const titleOf = ({ resource, namespace, name }: Pick<ChangeRow, 'resource' | 'namespace' | 'name'>): string =>
  name === null
    ? 'the key'
    : `${kindLabelOfResource(resource ?? '')} ${namespace === null ? '' : `${namespace}/`}${name}`

/** `reason` is a clause about the object or key. `restored` is the revision to which the undo would return. */
export const conflictAdvice = (change: ChangeRow, reason: string, restored = change.revision - 1n): RollbackAdvice[] =>
  adviceOf(
    'conflict',
    `Revision ${change.revision} of ${isKubernetesObject(change) ? titleOf(change) : 'the key'} cannot be undone alone, because ${reason}. ` +
      `Restoring its state at revision ${restored} would also revert the later changes.`,
  )

interface UndoneOperation {
  /** The writes that an undo can cover, oldest first. */
  readonly writes: readonly ObjectChange[]
  /** Only their time ties the writes of a command together. */
  readonly isGuess: boolean
  /** What no undo of the operation covers. */
  readonly doubts: readonly string[]
}

export function undoneOperation(scope: Scope, history: ObjectHistory, change: ObjectChange): Promise<UndoneOperation> {
  return history.cached(`undone ${change.revision}`, async () => {
    const tool = (await writerOf(history, change))?.tool
    const isUnseen = tool === undefined && isSyncManager(change.row.manager) && change.row.atSource !== 'observed'
    const unseen = 'The sync can have made further changes, which were not recorded as a part of it.'
    // Helm's rollback also undoes the earlier attempts of a run.
    if (tool !== 'sync' && tool !== 'command')
      return { writes: await operationOf(history, change), isGuess: false, doubts: isUnseen ? [unseen] : [] }
    const { writes, isTruncated } = await operationAround(scope, history.cluster, change.row)
    const others = writes.filter(({ row }) => row.revision !== change.revision)
    // The earlier version of a hook would run an old migration again.
    const hooks = others.filter(({ grouping }) => grouping?.operation?.isHook)
    const undone = others.filter((one) => !hooks.includes(one) && one.grouping?.operation?.tool !== 'drain')
    const read = await Promise.all(undone.map(({ row }) => readObjectChange(history, row)))
    const names = [...new Set(hooks.map(titleOf))].slice(0, maxNamedObjects).join(', ')
    return {
      writes: [change, ...read].sort((a, b) => Number(a.revision - b.revision)),
      isGuess: tool === 'command',
      doubts: [
        ...(hooks.length > 0 ? [`What its hooks did is not undone: ${names}.`] : []),
        ...(isTruncated ? ['The operation is so large that it can have more changes, which this does not undo.'] : []),
      ],
    }
  })
}

/** Names the objects of an operation that an undo of only the `undone` writes leaves as they are. */
export function leftOutAdvice(
  { writes, isGuess, doubts }: UndoneOperation,
  undone: readonly ObjectChange[],
): RollbackAdvice[] {
  const keys = new Set(undone.map(({ key }) => key))
  const others = [...new Map(writes.flatMap(({ key, row }) => (keys.has(key) ? [] : [[key, titleOf(row)]]))).values()]
  const names = `${others.length > maxNamedObjects ? 'Among them' : 'Left out'}: ${others.slice(0, maxNamedObjects).join(', ')}`
  const writer = isGuess ? 'The same command, or another at that time,' : 'The same operation'
  const text = `${writer} wrote ${plural(others.length, 'other object')}, which this does not undo. ${names}.`
  return adviceOf('operation', ...(others.length > 0 ? [text] : []), ...doubts)
}

/** Admission reads these when it creates a Pod. */
const admissionInputs = ['limitranges', 'mutatingwebhookconfigurations', 'serviceaccounts']

/** What a rollback does to one object. A side is null if the object does not exist there. */
export interface Rewrite {
  readonly row: Pick<ChangeRow, 'key' | 'resource' | 'namespace' | 'name'>
  readonly live: JsonObject | null
  readonly restored: JsonObject | null
}

/** Names the Pods that these writes do not reach. */
export async function restartWarnings(history: ObjectHistory, writes: readonly Rewrite[]): Promise<RollbackAdvice[]> {
  const alters = ({ live, restored }: Rewrite, part: (object: JsonObject) => unknown) =>
    live !== null && restored !== null && !isSame(part(live), part(restored))
  const restarts = new Map<string, RollbackAdvice>()
  // The commands leave a redacted part as it is.
  const rolledOut = writes.filter(({ row, live, restored }) =>
    alters({ row, live, restored: live && restored && keepRedacted(restored, live) }, templateOf),
  )
  const warnings = rolledOut
    .filter(({ row }) => row.resource === 'statefulsets' || row.resource === 'cronjobs')
    .map(
      ({ row: { resource, name } }) =>
        `Afterwards, delete the failing ${resource === 'cronjobs' ? 'Jobs' : 'Pods'} of ${name}. Kubernetes does not replace them.`,
    )
  for (const write of writes) {
    const { resource, namespace, name } = write.row
    if (admissionInputs.includes(resource ?? '') || (resource === 'namespaces' && alters(write, labelsOf)))
      warnings.push(
        'Pods that were created since the change keep what admission added to them until they are replaced.',
      )
    if (!alters(write, entriesOf)) continue
    const lists = await Promise.all(workloadResources.map((one) => history.all(one, namespace, history.now.revision)))
    for (const one of lists.flat()) {
      const reads = referencesOf(podSpecOf(one.object)).some((used) => used.resource === resource && used.name === name)
      if (!reads || rolledOut.some(({ row }) => keyTextOf(row) === one.key)) continue
      const stale = 'Pods that read the changed values keep them until they restart. Afterwards,'
      const { text } =
        sh`${kubectl(commandTargetOf(history.cluster))} rollout restart ${`${one.resource}/${one.name}`} -n ${namespace ?? 'default'}`
      if (one.resource === 'statefulsets') warnings.push(`${stale} delete those Pods of StatefulSet ${one.name}.`)
      else restarts.set(text, { kind: 'restart', text: `${stale} run: ${text}`, command: text })
    }
  }
  return [...adviceOf('restart', ...new Set(warnings)), ...restarts.values()]
}
