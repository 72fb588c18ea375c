import { commandTargetOf, type RollbackAdvice } from '../../../contract'
import type { ObjectHistory } from '../../../explain/objectHistory'
import { type Release, releaseIn, releasePrefix } from '../../../explain/rules/release'
import { isReverted } from '../../../explain/suspects'
import type { ObjectChange } from '../../../explain/version'
import { overwrittenEditLines } from '../../../format/helmPreview'
import { routineOfPeople } from '../../../history/audit/authorFilter'
import type { Scope } from '../../../history/common/scope'
import { helmTargetOf } from '../../../history/restore/canRollBack'
import { immutableFieldsRemark } from '../../../kubernetes/restore/immutableFields'
import { epochHistory } from '../epochHistory'
import { overwriteWarnings } from '../overwriteWarnings'
import { nothingToApply, type Plan } from '../plan'
import { previewOf } from '../previewOf'
import { adviceOf } from '../undoAdvice'
import { helmCommand } from './helmCommand'
import { previewRelease, type ReleasePreview } from './previewRelease'
import { releaseRuns } from './releaseRuns'

/** Prepares `helm rollback` for a change that Helm made, with a preview of what Helm will do (ADR 0265). */

const maxObjects = 200

/** Returns null for other changes, and if only a manifest can undo it. `writes` are those of the change's operation. */
export async function helmRollback(
  scope: Scope,
  history: ObjectHistory,
  change: ObjectChange,
  writes: readonly ObjectChange[],
): Promise<Plan | null> {
  const found = await helmTargetOf(history, change)
  if (found === null) return null
  const { name, namespace, version, target } = found
  if (target === null) {
    const warning = `Helm release ${name} has no deployed revision before ${version}. Uninstall or upgrade it.`
    return releaseIn(change.row) === null ? null : { ...nothingToApply, advice: adviceOf('helm', warning) }
  }
  const edits = writes.filter((one) => one === writes.find(({ key }) => key === one.key))
  if ((await Promise.all(edits.map((one) => isReverted(history, one)))).every(Boolean))
    return { ...nothingToApply, unchanged: edits.length, advice: [] }
  return rollbackTo(
    scope,
    epochHistory(scope, history.cluster, change.row.key),
    { name, namespace, version: target },
    version,
  )
}

/** `release` has the revision to return to, and `undone` is the one that made the change. */
async function rollbackTo(scope: Scope, history: ObjectHistory, release: Release, undone: number): Promise<Plan> {
  const { name, namespace, version } = release
  const { cluster, now } = history
  const runs = await releaseRuns(scope, history, release)
  const kept = runs.filter(({ isKept }) => isKept).sort((a, b) => a.version - b.version)
  const newest = kept.at(-1)
  const secret =
    newest && (await history.get('secrets', namespace, `${releasePrefix}${name}.v${newest.version}`, now.revision))
  if (!newest || !secret)
    return { ...nothingToApply, advice: adviceOf('helm', `Helm release ${name} no longer exists.`) }
  const target = kept.find((run) => run.version === version)
  // The objects still show a revision from before the recording until the next one replaces it.
  const isRecorded = target !== undefined && (target.isObserved || (kept[kept.indexOf(target) + 1]?.isObserved ?? true))
  const routine = await routineOfPeople(scope, cluster)
  const context = { scope, history, release, runs, newest, routine, target: isRecorded ? target : newest }
  const preview = await previewRelease(context, isRecorded)
  const { isServerSide, edits, unknown } = preview
  const changed = preview.objects.flatMap(({ row, live, document }) =>
    document === undefined ? [] : { row, live, restored: document },
  )
  const guard = { version: newest.version, resourceVersion: secret.revision }
  const way = isServerSide ? 'server-side apply' : 'a client-side patch'
  return {
    ...nothingToApply,
    commands: [helmCommand(commandTargetOf(cluster), { release, newest: guard, isServerSide })],
    objects: changed.slice(0, maxObjects).map(({ row, live, restored }) => previewOf(scope, row, live, restored)),
    truncated: changed.length > maxObjects,
    rewrites: changed,
    helm: {
      name,
      namespace,
      version: newest.version,
      target: version,
      isServerSide: isServerSide === true,
      edits,
      unknown,
    },
    advice: [
      ...adviceOf(
        'helm',
        `Helm returns release ${name} from revision ${newest.version} to revision ${version}${isRecorded ? `, with ${way}` : ''}.`,
        ...(newest.isPending ? [pendingWarning(newest.version)] : []),
        ...immutableWarnings(preview),
        ...dataWarnings(preview),
      ),
      ...laterChangesAdvice(preview, newest.version > undone ? newest.version : null),
      ...(await overwriteWarnings(
        scope,
        cluster,
        changed.map(({ live, restored }) => live ?? restored).filter((object) => object !== null),
      )),
    ],
  }
}

/** The command stays, because a rollback is also the way out of an interrupted run. */
const pendingWarning = (version: number) =>
  `Revision ${version} is still pending. Stop the Helm that runs it first, or both will write the same objects.`

const immutableWarnings = ({ objects }: ReleasePreview): string[] =>
  objects
    .filter(({ live, document }) => live && document && immutableFieldsRemark(document, live) !== null)
    .map(({ title }) => `The rollback will fail at ${title}, because it changes an immutable field.`)

const holdersOfData = /^(persistentvolume(claim)?s|namespaces|customresourcedefinitions)\b/

/** A long preview can hide a deletion, or end before it. */
const dataWarnings = ({ objects }: ReleasePreview): string[] =>
  objects.flatMap(({ title, row, live, document, unknown }) => {
    const mayDelete = document === null || unknown.some(({ field }) => field === null)
    if (live === null || !mayDelete || !holdersOfData.test(row.resource ?? '')) return []
    return `The rollback ${document === null ? 'deletes' : 'may delete'} ${title}, which can delete its data for good.`
  })

const laterChangesAdvice = ({ edits }: ReleasePreview, laterVersion: number | null): RollbackAdvice[] =>
  adviceOf(
    'later-changes',
    ...(laterVersion === null ? [] : [`The rollback also reverts the later revisions, up to ${laterVersion}.`]),
    ...overwrittenEditLines(edits),
  )
