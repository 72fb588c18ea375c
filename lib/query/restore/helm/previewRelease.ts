import type { HelmPreview } from '../../../contract'
import { isByPerson } from '../../../contract/history/heartbeats'
import { authorOf } from '../../../format/author'
import { unknownTexts } from '../../../format/helmPreview'
import { authorsOf } from '../../../history/audit/auditItem'
import { prunedAt } from '../../../history/common/pruned'
import { snapshotOf } from '../../../history/common/recordedSnapshot'
import type { JsonObject } from '../../../kubernetes/decode/decodeObject'
import { managersOf } from '../../../kubernetes/describe/managedFields'
import { isHelmManager } from '../../../kubernetes/restore/helm/fieldTree'
import { previewTitleOf } from '../previewOf'
import { titleOf } from '../undoAdvice'
import { type ObjectOutcome, objectOutcome } from './objectOutcome'
import { releaseKeys } from './releaseKeys'
import { type ReleaseContext, type ReleaseObject, releaseObject } from './releaseObject'

/** Predicts the rollback of a whole release from its recorded objects, because Helm's manifests are never stored. */

export type PreviewedObject = ReleaseObject & ObjectOutcome & { readonly title: string }

export interface ReleasePreview extends Pick<HelmPreview, 'edits' | 'unknown'> {
  readonly objects: readonly PreviewedObject[]
  /** Null if the rollback is a client-side one, and nothing shows that the release is managed with Helm 4. */
  readonly isServerSide: boolean | null
}

type Reason = HelmPreview['unknown'][number]['reason']

const isWrittenBy = (operation: 'Apply' | 'Update') => (object: JsonObject | null) =>
  managersOf(object ?? {}).some((entry) => isHelmManager(entry.manager) && entry.operation === operation)

/** A server-side run takes over the fields of earlier patches, so a patch that is left is from this run. */
function wasServerSide(objects: readonly ReleaseObject[], side: 'target' | 'newest'): boolean {
  const rendered = objects.filter((one) => one[side].membership === 'yes').map((one) => one[side].object)
  return rendered.some(isWrittenBy('Apply')) && !rendered.some(isWrittenBy('Update'))
}

/** If the target revision was replaced unobserved, `context.target` is only a stand-in, and no object is predicted. */
export async function previewRelease(context: ReleaseContext, isTargetRecorded: boolean): Promise<ReleasePreview> {
  const { scope, history, release, runs, target, newest } = context
  const points = [history.now.revision, target.toRevision, ...(target.isObserved ? [] : [target.fromRevision])]
  const { keys, isComplete } = await releaseKeys(history, release, runs, points)
  const found = (await Promise.all(keys.map((key) => releaseObject(context, key)))).filter((one) => one !== null)
  const settings = snapshotOf(history.cluster, scope.nowMs)?.document
  const applied = {
    target: { ...target, isServerSide: wasServerSide(found, 'target') },
    newest: { ...newest, isServerSide: wasServerSide(found, 'newest') },
    isPerson: (manager: string) => isByPerson({ manager }, settings),
  }
  const objects = isTargetRecorded
    ? found.map((one) => ({ ...one, ...objectOutcome(one, applied), title: nameOf(one) }))
    : []
  const isHelm4 = found.some((one) => [one.live, one.target.object, one.newest.object].some(isWrittenBy('Apply')))
  const reasons = isTargetRecorded ? await reasonsOfRelease(context, isComplete) : (['no-target'] as const)
  return {
    objects,
    isServerSide: isHelm4 ? applied.target.isServerSide : null,
    edits: await editsOf(context, objects),
    unknown: [
      ...objects.flatMap(({ title, unknown }) => unknown.map((one) => ({ object: title, ...one }))),
      ...[...reasons, 'hooks' as const].map((reason) => ({ object: null, field: null, reason })),
    ].map((one) => ({ ...one, text: unknownTexts[one.reason] })),
  }
}

function nameOf({ row, live, target, newest }: ReleaseObject): string {
  const readable = [live, target.object, newest.object].find((object) => object?.kind !== undefined)
  return readable ? previewTitleOf(readable) : titleOf(row)
}

/** Why objects can be missing from the preview. It does not say whether there are any that the caller may not see. */
async function reasonsOfRelease(
  { scope, history, runs, target }: ReleaseContext,
  isComplete: boolean,
): Promise<Reason[]> {
  const { cluster, now, unreadable } = history
  const horizons = await prunedAt(scope, cluster, [{ epoch: now.epoch, revision: target.toRevision }])
  const isPartial =
    cluster.epochs.at(-1)?.scope !== undefined || unreadable.length > 0 || !(await history.canSee('namespaces', null))
  const isInstallationSeen = runs.some(({ version, isObserved }) => version === 1 && isObserved)
  const reasons: (Reason | false)[] = [
    !target.isObserved && 'late-start',
    target.isObserved && !isInstallationSeen && 'other-namespaces',
    horizons.some((horizon) => horizon.class === 'configuration') && 'retention',
    isPartial && 'not-visible',
    !isComplete && 'limit',
  ]
  return reasons.filter((reason) => reason !== false)
}

async function editsOf(
  { scope, history }: ReleaseContext,
  objects: readonly PreviewedObject[],
): Promise<HelmPreview['edits']> {
  const edits = objects.flatMap(({ title, edits, writes }) =>
    edits.map((edit) => ({ ...edit, title, row: writes.find(({ revision }) => revision === edit.revision)?.row })),
  )
  const byOf = await authorsOf(scope, history.cluster, [...new Set(edits.flatMap(({ row }) => row ?? []))])
  return edits.map(({ title, field, outcome, revision, manager, row }) => {
    // Whoever restores a deleted object with its owners is not the author of its fields.
    if (row?.op === 'create' && manager !== null && manager !== row.manager)
      return { object: title, field, outcome, author: manager, revision: null }
    const by = row && byOf(row)
    const writer = row?.op === 'delete' ? null : (row?.manager ?? manager)
    const author = by ? authorOf(by) : writer
    return { object: title, field, outcome, author, revision: revision === null ? null : String(revision) }
  })
}
