import { commandTargetOf, type RollbackAdvice, type RollbackResponse } from '../../contract'
import { stringifyExactJson } from '../../core/json/exactJson'
import { yamlSafeJson } from '../../core/text/printYaml'
import { type ContextTarget, kubectl } from '../../format/clusterCommands'
import { operands, sh } from '../../format/shellQuote'
import { manifestOf } from '../../history/common/recordedObject'
import { deleteBeforeCreationOf } from '../../history/restore/deleteCommand'
import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import { objectAt, textAt } from '../../kubernetes/decode/fields'
import { metadataOf } from '../../kubernetes/decode/identity'
import { applicablePatch } from '../../kubernetes/restore/applicablePatch'
import { mayReclaimVolume } from '../../kubernetes/restore/boundFields'
import { isIncomplete, obstacleOfPatch } from '../../kubernetes/restore/obstacles'
import { type PatchOperation, pointer, undoPatch } from '../../kubernetes/restore/undoPatch'
import type { ClusterRow } from '../../store/store'
import { previewPointOf } from './exportTarget'
import { patchCommandOf } from './patchCommand'
import { adviceOf, isAppliedByHelm } from './undoAdvice'

/** Makes the commands of a rollback fail instead of overwriting an edit that its preview does not show (ADR 0078). */

/** Larger rollbacks are applied from their file, because nobody could review or paste their commands. */
const maxPatchedObjects = 20
const maxPatchBytes = 16_000
/** For an object that the file cannot restore, and for a patch that is read from the file. Linux accepts 128 KiB in one argument. */
const maxOnlyPatchBytes = 100_000

/** An object that the rollback reverts or re-creates. */
export interface Written {
  /** False if `create` restores it. If it has a `live` version nevertheless, that is deleted first. */
  readonly isExisting: boolean
  readonly live: JsonObject | null
  readonly recorded: JsonObject
  readonly document: JsonObject
  /** An incomplete object is commented out in the file, and only a patch can restore it. */
  readonly isInFile: boolean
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
  const existing = written.filter(({ isExisting }) => isExisting)
  const inFile = existing.filter(({ isInFile }) => isInFile)
  const mayPatchAll = file.text !== null && inFile.length <= maxPatchedObjects
  const candidates = existing.filter((object) => mayPatchAll || !inFile.includes(object))
  const reverts = new Map(candidates.map((object) => [object, revertOf(object, target)]))
  // `replace` applies the whole file, so it restores either all of its objects or none.
  const isPinned = !mayPatchAll || inFile.some((object) => reverts.get(object) === null)
  const patched = existing.filter((object) => !isPinned || !inFile.includes(object))
  const created = written.filter(({ isExisting }) => !isExisting)
  const deletions = created.flatMap(({ live }) => (live ? deleteBeforeCreationOf(live, file.name, target) : []))
  const text = isPinned ? pinnedText : file.text
  const handovers = new Map(
    written
      .filter(({ recorded }) => isAppliedByHelm(recorded))
      .map((object, at) => {
        // A file that is downloaded separately has no place for the patch.
        const json = text === null || (isPinned && !patched.includes(object)) ? null : handoverOf(object)
        return [object, json === null ? null : { json, marker: `#owners-${at + 1} ` }]
      }),
  )
  const lines = [...handovers.values()].flatMap((one) => (one === null ? [] : `${one.marker}${one.json}\n`))
  const withHandover = (object: Written, revert: string | null | undefined) => {
    const handover = handovers.get(object)
    if (!handover) return revert ?? []
    // The file is read first, so that nothing is written without it.
    const read = sh`owners=$(sed -n ${`s/^${handover.marker}//p`} ${operands(file.name)})`
    return [read, ...(revert ? [revert] : []), sh`${patchCommandOf(object.document, target)} -p "$owners"`].join(' && ')
  }
  return {
    file: {
      ...file,
      text: lines.length === 0 ? text : `${text}${handoverHeading}${lines.join('')}`,
      ...(isPinned && { exportQuery: { ...file.exportQuery, pinned: previewPointOf(cluster) } }),
    },
    commands: [
      ...patched.flatMap((object) => withHandover(object, reverts.get(object))),
      ...deletions,
      ...commands.filter((command) => isPinned || command !== replaceCommandOf(file.name, target)),
      ...created.flatMap((object) => withHandover(object, null)),
    ],
    advice: [
      ...advice,
      ...adviceOf('manifest', ...(isPinned ? [pinnedWarning] : []), ...(deletions.length > 0 ? [deletionWarning] : [])),
      ...handoverAdvice([...handovers.values()]),
    ],
  }
}

const deletionWarning =
  'The commands delete each immutable ConfigMap and create it again. Objects that it owns are deleted with it. Keep the ' +
  'file until create has succeeded.'
const pinnedWarning =
  'replace reports an error for an object that was written after this preview, even if only its status changed. ' +
  'After a conflict, prepare the rollback again.'
const forceWarning = 'Run the next Helm upgrade with --force-conflicts.'
const handoverWarning =
  'A patch of managedFields, at the end of the file, returns the fields to Helm. It fails after another edit. Without it, the next upgrade can fail with a conflict.'
/** No recorded text can imitate such a line, because every other comment has a space after its `#`. */
const handoverHeading = '# The commands read these patches of managedFields, which return the fields to Helm.\n'

function handoverAdvice(handovers: readonly (object | null)[]): RollbackAdvice[] {
  return handovers.length === 0 ? [] : adviceOf('manifest', handovers.includes(null) ? forceWarning : handoverWarning)
}

/** Returns the command that patches an existing object, or null if there is none. */
export function revertOf({ live, recorded, document, isInFile }: Written, target: ContextTarget): string | null {
  const uid = live && textAt(metadataOf(live), 'uid')
  if (live === null || uid === null || live.apiVersion !== document.apiVersion) return null
  const { operations } = undoPatch({ before: document, after: manifestOf(live), live })
  if (operations.length === 0 || mayReclaimVolume(live, operations)) return null
  // The handover cannot test these parts. They become a test of the object's version here, just before it.
  const untestable = isAppliedByHelm(recorded) ? contentTests(recorded, document).filter(isIncomplete) : []
  const all: PatchOperation[] = [{ op: 'test', path: '/metadata/uid', value: uid }, ...untestable, ...operations]
  const json = patchText(live, all, isInFile ? maxPatchBytes : maxOnlyPatchBytes)
  return json === null ? null : sh`${patchCommandOf(live, target)} -p ${json}`.text
}

/** kubectl becomes the owner of the fields that it writes, so a second write restores the recorded owners. */
function handoverOf({ isExisting, recorded, document }: Written): string | null {
  const handover = { op: 'add', path: '/metadata/managedFields', value: metadataOf(recorded).managedFields } as const
  if (isExisting) {
    const testable = contentTests(recorded, document).filter((test) => !isIncomplete(test))
    return patchText(document, [...testable, handover], maxOnlyPatchBytes)
  }
  const release = textAt(objectAt(metadataOf(document), 'annotations'), 'meta.helm.sh/release-name')
  if (release === null) return null
  // This also runs if `create` has failed, because Helm or someone else has taken the name.
  const tests: PatchOperation[] = [
    { op: 'test', path: '/metadata/annotations/meta.helm.sh~1release-name', value: release },
    // Entries of server-side apply come first.
    { op: 'test', path: '/metadata/managedFields/0/operation', value: 'Update' },
  ]
  return patchText(document, [...tests, handover], maxOnlyPatchBytes)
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

function patchText(object: JsonObject, wanted: readonly PatchOperation[], maxBytes: number): string | null {
  const operations = applicablePatch(wanted, object)
  // kubectl reads a patch as YAML. The other escapes keep the command printable and within plain quotes.
  const json = yamlSafeJson(stringifyExactJson(operations)).replace(
    /[`\u00a0\p{Bidi_Control}]/gu,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
  return Buffer.byteLength(json) > maxBytes || obstacleOfPatch(operations) !== null ? null : json
}
