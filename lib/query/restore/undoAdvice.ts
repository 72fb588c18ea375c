import type { ObjectHistory } from '../../explain/objectHistory'
import { workloadResources } from '../../explain/ownership'
import { lastDeployed, releaseIn, releaseOf } from '../../explain/rules/release'
import { isReverted } from '../../explain/suspects'
import type { ObjectChange } from '../../explain/version'
import { sh } from '../../format/shellQuote'
import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import { isSame, labelsOf, objectsIn } from '../../kubernetes/dependencies/paths'
import { entriesOf, podSpecOf, referencesOf, templateOf } from '../../kubernetes/dependencies/podSpec'
import { deleteCommandOf, isShellSafe } from './deleteCommand'

/** Decides how a change can be undone, and what else its rollback needs. */

/** Helm 4 uses server-side apply, which fails on a field that another manager has set. */
export const isAppliedByHelm = (object: JsonObject | null | undefined): boolean =>
  objectsIn(object, 'metadata.managedFields').some(
    ({ manager, operation }) => manager === 'helm' && operation === 'Apply',
  )

/** The release revision that made a change. `target` is the revision to return to, or null if Helm has none. */
export async function helmTargetOf(history: ObjectHistory, change: ObjectChange) {
  const release = releaseIn(change.row) ?? (await releaseOf(history, change))
  if (release === null || !isShellSafe(release.name) || !isShellSafe(release.namespace)) return null
  const target = await lastDeployed(history, release, change.revision)
  // Helm keeps a limited number of revisions.
  const isKept =
    target !== null &&
    (await lastDeployed(history, { ...release, version: target + 1 }, history.now.revision)) === target
  return { ...release, target: isKept ? target : null }
}

export async function canRollBack(history: ObjectHistory, change: ObjectChange): Promise<boolean> {
  const { key, revision, row, before, after } = change
  if (await isReverted(history, change)) return false
  if ((await helmTargetOf(history, change))?.target) return true
  if (
    releaseIn(row) !== null ||
    (row.resource === 'pods' && objectsIn(before?.object, 'metadata.ownerReferences').length > 0)
  )
    return false
  // The earlier value of a redacted object, such as a Secret, is not stored.
  if (before !== null) return after === null || row.fingerprint === null
  const created = await history.rowAt(key, revision)
  return created !== null && deleteCommandOf(created, [history.root])?.isCommand === true
}

/** Admission reads these when it creates a Pod. */
const admissionInputs = ['limitranges', 'mutatingwebhookconfigurations', 'serviceaccounts']

/** Names the Pods that keep the effect of these writes after their rollback. */
export async function restartWarnings(history: ObjectHistory, writes: readonly ObjectChange[]): Promise<string[]> {
  const alters = ({ before, after }: ObjectChange, part: (object: JsonObject) => unknown) =>
    before !== null && after !== null && !isSame(part(before.object), part(after.object))
  const rolledOut = writes.filter((one) => alters(one, templateOf))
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
      if (!reads || rolledOut.some(({ key }) => key === one.key)) continue
      const command =
        one.resource === 'statefulsets'
          ? `delete those Pods of StatefulSet ${one.name}.`
          : `run: ${sh`kubectl rollout restart ${`${one.resource}/${one.name}`} -n ${namespace ?? 'default'}`}`
      warnings.push(`Pods that read the changed values keep them until they restart. Afterwards, ${command}`)
    }
  }
  return [...new Set(warnings)]
}
