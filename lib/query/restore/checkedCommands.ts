import { commandTargetOf, type RollbackAdvice, type RollbackResponse } from '../../contract'
import { stringifyExactJson } from '../../core/json/exactJson'
import { yamlSafeJson } from '../../core/text/printYaml'
import { type ContextTarget, kubectl } from '../../format/clusterCommands'
import { sh } from '../../format/shellQuote'
import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import { objectAt, textAt } from '../../kubernetes/decode/fields'
import { metadataOf } from '../../kubernetes/decode/identity'
import { mayReclaimVolume } from '../../kubernetes/restore/boundFields'
import { obstacleOfPatch } from '../../kubernetes/restore/obstacles'
import { type PatchOperation, pointer, undoPatch } from '../../kubernetes/restore/undoPatch'
import type { ClusterRow } from '../../store/store'
import { previewPointOf } from './exportTarget'
import { patchCommandOf } from './patchCommand'
import { manifestOf } from './recordedObject'
import { adviceOf, isAppliedByHelm } from './undoAdvice'

/** Makes the commands of a rollback fail instead of overwriting an edit that its preview does not show (ADR 0078). */

/** Larger rollbacks are applied from their file, because nobody could review or paste their commands. */
const maxPatchedObjects = 20
const maxPatchChars = 16_000

/** An object that the rollback reverts or re-creates. */
export interface Written {
  readonly isExisting: boolean
  readonly live: JsonObject | null
  readonly recorded: JsonObject
  readonly document: JsonObject
}

export interface UncheckedPlan extends Pick<RollbackResponse, 'file' | 'commands' | 'advice'> {
  readonly written?: readonly Written[]
  /** The text of the file with a resource version in each object. */
  readonly pinnedText?: string | null
}

export const replaceCommandOf = (fileName: string, target: ContextTarget): string =>
  sh`${kubectl(target)} replace -f ${fileName}`.text

/** Turns the plan's `replace` into a patch for each object. If that is not possible, its file gets preconditions. */
export function checkedCommands(
  { file, commands, advice, written = [], pinnedText = null }: UncheckedPlan,
  cluster: ClusterRow,
): Pick<RollbackResponse, 'file' | 'commands' | 'advice'> {
  const target = commandTargetOf(cluster)
  if (file === null) return { file, commands, advice }
  const ofHelm = written.filter(({ recorded }) => isAppliedByHelm(recorded))
  const others = commands.filter((command) => command !== replaceCommandOf(file.name, target))
  const existing = written.filter(({ isExisting }) => isExisting)
  const reverts = file.text === null || existing.length > maxPatchedObjects ? null : revertsOf(existing, target)
  if (reverts === null) {
    const pinned = { ...file, text: pinnedText, exportQuery: { ...file.exportQuery, pinned: previewPointOf(cluster) } }
    const warnings = adviceOf('manifest', pinnedWarning, ...(ofHelm.length > 0 ? [forceWarning] : []))
    return { file: pinned, commands, advice: [...advice, ...warnings] }
  }
  const handovers = new Map(ofHelm.map((object) => [object, handoverOf(object, target)]))
  return {
    file,
    commands: [
      ...[...reverts].map(([object, revert]) => [revert, handovers.get(object)].filter(Boolean).join(' && ')),
      ...others,
      ...ofHelm.flatMap((object) => (object.isExisting ? [] : (handovers.get(object) ?? []))),
    ],
    advice: [...advice, ...handoverAdvice([...handovers.values()])],
  }
}

const pinnedWarning =
  'replace reports an error for an object that was written after this preview, even if only its status changed. ' +
  'After a conflict, prepare the rollback again.'
const forceWarning = 'Run the next Helm upgrade with --force-conflicts.'
const handoverWarning =
  'The patch of managedFields returns the fields to Helm. It fails after another edit. Without it, the next upgrade fails with a conflict.'

function handoverAdvice(handovers: readonly (string | null)[]): RollbackAdvice[] {
  return handovers.length === 0 ? [] : adviceOf('manifest', handovers.includes(null) ? forceWarning : handoverWarning)
}

/** Returns null unless every object has a patch, because `replace` would apply the whole file. */
function revertsOf(objects: readonly Written[], target: ContextTarget): Map<Written, string> | null {
  const reverts = new Map<Written, string>()
  for (const object of objects) {
    const { live, document } = object
    const uid = live && textAt(metadataOf(live), 'uid')
    if (live === null || uid === null || live.apiVersion !== document.apiVersion) return null
    const { operations } = undoPatch({ before: document, after: manifestOf(live), live })
    const command = inlinePatchOf(live, [{ op: 'test', path: '/metadata/uid', value: uid }, ...operations], target)
    if (operations.length === 0 || command === null || mayReclaimVolume(live, operations)) return null
    reverts.set(object, command)
  }
  return reverts
}

/** kubectl becomes the owner of the fields that it writes, so a second write restores the recorded owners. */
function handoverOf({ isExisting, recorded, document }: Written, target: ContextTarget): string | null {
  const handover = { op: 'add', path: '/metadata/managedFields', value: metadataOf(recorded).managedFields } as const
  if (isExisting) return inlinePatchOf(document, [...contentTests(recorded, document), handover], target)
  const release = textAt(objectAt(metadataOf(document), 'annotations'), 'meta.helm.sh/release-name')
  if (release === null) return null
  // This also runs if `create` has failed, because Helm or someone else has taken the name.
  const tests: PatchOperation[] = [
    { op: 'test', path: '/metadata/annotations/meta.helm.sh~1release-name', value: release },
    // Entries of server-side apply come first.
    { op: 'test', path: '/metadata/managedFields/0/operation', value: 'Update' },
  ]
  return inlinePatchOf(document, [...tests, handover], target)
}

/** The recorded owners fit only the recorded content. Helm would overwrite a later edit that it was made the owner of. */
function contentTests(recorded: JsonObject, document: JsonObject): PatchOperation[] {
  const test = (value: unknown, ...names: string[]): PatchOperation => ({
    op: 'test',
    path: names.reduce(pointer, ''),
    value,
  })
  const { apiVersion: _apiVersion, kind: _kind, metadata: _metadata, ...sections } = document
  const { labels } = metadataOf(recorded)
  // Controllers change their own annotations in response to the rollback.
  const annotations = Object.entries(objectAt(metadataOf(document), 'annotations'))
  return [
    ...Object.keys(sections).map((name) => test(recorded[name], name)),
    ...(labels === undefined ? [] : [test(labels, 'metadata', 'labels')]),
    ...annotations.map(([name, value]) => test(value, 'metadata', 'annotations', name)),
  ]
}

function inlinePatchOf(object: JsonObject, operations: readonly PatchOperation[], target: ContextTarget) {
  // kubectl reads a patch as YAML. The other escapes keep the command printable and within plain quotes.
  const json = yamlSafeJson(stringifyExactJson(operations)).replace(
    /[`\u00a0\p{Bidi_Control}]/gu,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
  if (json.length > maxPatchChars || obstacleOfPatch(operations) !== null) return null
  return sh`${patchCommandOf(object, target)} -p ${json}`.text
}
