import { commandTargetOf, type InputOf, type RollbackResponse } from '../../contract'
import { AppError, badRequest } from '../../core/errors'
import { isEqualJson } from '../../core/json/isEqualJson'
import { keyIfGiven, keyRange } from '../../core/text/keyBytes'
import { readObjectChange } from '../../explain/lastBreak'
import type { ObjectChange } from '../../explain/version'
import { type ContextTarget, kubectl } from '../../format/clusterCommands'
import { credentialsNotice, fileNameOf } from '../../format/credentialFiles'
import { latestLabel, outdatedWarnings } from '../../format/outdated'
import { approximateUndoWarning, expiredObjectsWarning, unknownObjectsWarning } from '../../format/pruned'
import { sh } from '../../format/shellQuote'
import { routineOfPeople } from '../../history/audit/authorFilter'
import { freshnessOf } from '../../history/common/freshness'
import { keptValueAt } from '../../history/common/keptValue'
import { kubernetesPrefixesOf } from '../../history/common/kubernetesPrefixes'
import { prunedAt } from '../../history/common/pruned'
import { manifestOf, recordedObject } from '../../history/common/recordedObject'
import { clusterOf, type Scope } from '../../history/common/scope'
import { withStoredKey } from '../../history/common/storedKey'
import { deleteCommandOf, deletionOf, uidOf } from '../../history/restore/deleteCommand'
import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import { metadataOf } from '../../kubernetes/decode/identity'
import { parseKey } from '../../kubernetes/decode/parseKey'
import { needsRecreation } from '../../kubernetes/restore/immutableFields'
import { keepRedacted } from '../../kubernetes/restore/keepRedacted'
import { restoreRank } from '../../kubernetes/restore/restoreOrder'
import type { ChangeRow, ClusterRow, ValueRow } from '../../store/store'
import { deletionRequestOf } from '../audit/deletionRequestOf'
import { staleCaveats } from '../caveats/gapCaveats'
import { unifiedDiff } from '../values/unifiedDiff'
import { checkedCommands, replaceCommandOf, revertOf, type Written } from './checkedCommands'
import { epochHistory } from './epochHistory'
import { comment } from './exportLines'
import { exportSourceOf, fileStem } from './exportSource'
import { type ExportTarget, latestRowOf, latestStateOf } from './exportTarget'
import { helmRollback } from './helm/helmRollback'
import { returningToChart } from './helm/returningToChart'
import { partsHaveCredentials } from './openedCredentials'
import { overwriteWarnings } from './overwriteWarnings'
import { plainKeyRollback } from './plainKeyRollback'
import { nothingToApply, type Plan, type Preview } from './plan'
import { prefixOfInstances } from './prerequisites'
import { inputOf, previewOf } from './previewOf'
import { pinnedTextOf, plainTextOf, restorePieces, waitCommandOf } from './restoreFile'
import { scalingWarnings } from './scalingWarnings'
import { discardedEdits, editsAfter, patchFor } from './singleChange'
import {
  adviceOf,
  conflictAdvice,
  leftOutAdvice,
  operationAdvice,
  restartWarnings,
  titleOf,
  undoneOperation,
} from './undoAdvice'
import { undoUpdates } from './undoUpdate'
import { sealedAdvice, unsealedIfAsked } from './unsealing'
import { withoutMarks } from './withoutMarks'

/** Prepares a rollback. The preview, the warnings and the commands are all derived from the documents of its file. */

const maxFileChars = 4 * 1024 * 1024
const maxObjects = 50
const maxNotes = 20

type Input = InputOf<'rollback'>

export async function rollback(given: Scope, typed: Input): Promise<RollbackResponse> {
  const cluster = withoutMarks(await clusterOf(given, typed.cluster), given.nowMs)
  const input = await withStoredKey(given, cluster, typed)
  const scope = await unsealedIfAsked(given, cluster, 'Rollback', input)
  const key = keyIfGiven(input)
  const plan = (key && (await plainKeyRollback(scope, cluster, key, input))) ?? (await prepare(scope, cluster, input))
  const { rewrites = [], patch, noPatchReason, unchanged, truncated, objects, related, transaction, notes, helm } = plan
  const found = { objects, unchanged, truncated, noPatchReason, ...checkedCommands(plan, cluster) }
  const status = { freshness: freshnessOf(cluster, scope.nowMs) }
  const parsed =
    key && found.objects.length + found.unchanged <= 1 && rewrites.length <= 1
      ? parseKey(key, kubernetesPrefixesOf(scope, cluster))
      : null
  const read = parsed ? inputOf(parsed) : 'objects'
  const outdated = adviceOf('outdated', ...outdatedWarnings(status, read, ...found.objects.map((one) => one.input)))
  const history = rewrites[0] && epochHistory(scope, cluster, rewrites[0].row.key)
  const restarts = history ? await restartWarnings(history, rewrites) : []
  const scalings = history && found.file ? await scalingWarnings(history, rewrites) : []
  const advice = [...outdated, ...scalings, ...found.advice, ...restarts]
  return {
    ...found,
    // The notes of a transaction have the notice already.
    file: notes ? found.file : withNotice(found.file),
    ...(related && { related }),
    ...(transaction && { transaction }),
    ...(notes && { notes }),
    ...(helm && { helm }),
    ...((plan.sealed || advice.some(({ kind }) => kind === 'sealed')) && { sealed: true }),
    commandTarget: commandTargetOf(cluster),
    objects: found.objects.map((one) => withDiff(one, latestLabel(status, one.input))),
    advice,
    ...(patch && { patch: { ...patch, advice: [...outdated, ...patch.advice] } }),
  }
}

const withNotice = (file: RollbackResponse['file']) =>
  file?.hasCredentials && file.text !== null ? { ...file, text: comment(credentialsNotice) + file.text } : file

async function prepare(scope: Scope, cluster: ClusterRow, input: Input): Promise<Plan> {
  if (input.undo !== undefined) return undo(scope, cluster, input, BigInt(input.undo))
  const found = await restore(scope, cluster, input)
  const [key, point] = [keyIfGiven(input), found.file?.exportQuery]
  if (key === null || point?.at === undefined || found.objects.length === 0) return found
  const [first] = await editsAfter(scope, cluster, { key, epoch: Number(point.epoch), revision: BigInt(point.at) })
  if (first === undefined) return found
  const history = epochHistory(scope, cluster, key, first.epoch)
  const aboutOperation = await operationAdvice(scope, history, await readObjectChange(history, first))
  const advice = [...aboutOperation, ...found.advice]
  const discarded = await discardedEdits(scope, cluster, first)
  if (discarded === null) return { ...found, advice }
  const offer = await patchFor(scope, cluster, first, aboutOperation)
  return { ...found, advice: [...advice, ...adviceOf('later-changes', discarded)], ...offer }
}

async function undo(scope: Scope, cluster: ClusterRow, input: Input, revision: bigint): Promise<Plan> {
  const key = keyIfGiven(input)
  if (key === null) throw badRequest('key', 'key is required when undo is specified.')
  if (input.only === 'true') throw badRequest('only', 'only is for plain keys. For a Kubernetes object, use its patch.')
  const history = epochHistory(scope, cluster, key, input.epoch)
  const [row] = await history.changes({ key, toRevision: revision }, 1)
  if (row?.revision !== revision) {
    // This read fails with the reason if retention may have removed such a change.
    await scope.reader.valueAt(cluster, history.now.epoch, key, revision)
    throw new AppError('NOT_FOUND', `Revision ${revision} did not change this key.`, { subject: 'undo' })
  }
  const change = await readObjectChange(history, row)
  const operation = await undoneOperation(scope, history, change)
  const related = operation.isGuess ? operation.writes.length - 1 : 0
  const writes = related > 0 && input.related !== 'true' ? [change] : operation.writes
  let found = await helmRollback(scope, history, change, writes)
  const undone = new Map<string, Plan>()
  if (found === null) {
    const rankOf = (one: ObjectChange) => restoreRank(one.row.key, kubernetesPrefixesOf(scope, cluster))
    for (const write of firstWrites(writes).sort((a, b) => rankOf(a) - rankOf(b))) {
      const selection = write.key === change.key ? input : { cluster: input.cluster, at: input.at, key: write.key }
      const further = writes.filter((one) => one.key === write.key && one !== write).map(({ row }) => row)
      undone.set(write.key, await undoWrite(scope, cluster, selection, write, further))
    }
    const stem = fileStem(cluster.name, { what: 'rollback', point: { epoch: change.row.epoch, revision } })
    const plan = combined([...undone.values()], stem)
    found = { ...plan, related, advice: [...leftOutAdvice(operation, writes), ...plan.advice] }
  }
  const offer = await patchFor(scope, cluster, row, await operationAdvice(scope, history, change))
  if (found.commands.length === 0) return { ...found, ...offer, file: found.needsCompletion ? found.file : null }
  // Helm also writes objects that the undone run left alone.
  if (found.helm !== undefined) return { ...found, ...offer }
  const present = epochHistory(scope, cluster, key)
  const rewrites = await Promise.all(
    firstWrites(writes)
      .filter((write) => undone.get(write.key)?.commands.length !== 0)
      .map(async ({ key, row, before }) => ({
        row,
        live: (await present.at(key, present.now.revision))?.object ?? null,
        restored: undone.get(key)?.undone ?? before?.object ?? null,
      })),
  )
  return { ...found, rewrites, ...offer }
}

const firstWrites = (writes: readonly ObjectChange[]) =>
  writes.filter((one) => one === writes.find(({ key }) => key === one.key))

/** Joins the rollbacks of an operation's writes into one file and one list of commands. */
function combined(parts: readonly Plan[], stem: string): Plan {
  if (parts.length === 1 && parts[0] !== undefined) return parts[0]
  const inFile = parts.filter(({ file, commands, needsCompletion }) => file && (commands.length > 0 || needsCompletion))
  const files = inFile.flatMap(({ file }) => file ?? [])
  if (files.some(({ text }) => text === null))
    throw badRequest(
      'undo',
      'This operation is too large for one file. Roll back each namespace or prefix to a time before it.',
    )
  const hasCredentials = files.some((file) => file.hasCredentials)
  const name = fileNameOf(stem, 'yaml', hasCredentials)
  const text = files.map((file) => file.text).join('---\n')
  const lists = parts.map(({ commands }) => commands.map((one) => one.replace(/ -f \S+\.yaml$/, ` -f ${name}`)))
  // The longest list has the commands that must be repeated, in their order.
  const [longest = []] = lists.toSorted((a, b) => b.length - a.length)
  const commands = [...new Set(lists.flat().filter((one) => !longest.includes(one))), ...longest]
  const objects = parts.flatMap((one) => one.objects)
  const isMixed = ['create', 'replace'].every((wanted) => objects.some(({ action }) => action === wanted))
  const advice = [...parts.flatMap((one) => one.advice), ...(isMixed ? adviceOf('manifest', mixedWarning) : [])]
  return {
    file: files[0] === undefined ? null : { ...files[0], name, text, ...(hasCredentials && { hasCredentials }) },
    commands,
    written: inFile.flatMap(({ written = [] }) => written),
    pinnedText: inFile.map(({ pinnedText }) => pinnedText).join('---\n'),
    needsCompletion: inFile.some(({ needsCompletion }) => needsCompletion),
    objects: objects.slice(0, maxObjects),
    unchanged:
      commands.length === 0 && !advice.some(({ kind }) => kind === 'manual' || kind === 'conflict' || kind === 'sealed')
        ? parts.reduce((sum, one) => sum + one.unchanged, 0)
        : 0,
    truncated: objects.length > maxObjects || parts.some(({ truncated }) => truncated),
    advice: [
      ...adviceOf(
        'operation',
        `The rollback covers ${parts.length} objects that seem to be from one operation. Check each in the diff.`,
      ),
      ...new Map(advice.map((one) => [one.text, one])).values(),
    ],
  }
}

/** `further` has the operation's later writes of the same object. */
async function undoWrite(
  scope: Scope,
  cluster: ClusterRow,
  input: Input,
  { row: change, before }: ObjectChange,
  further: readonly ChangeRow[],
): Promise<Plan> {
  const { key, epoch } = change
  const latestUpTo = async (toRevision: bigint) =>
    (await scope.reader.changes(cluster, { key, epoch, toRevision }, { order: 'desc', limit: 1, after: null }))[0]
  // Restore the object from before its deletion was requested, because later versions are already terminating.
  const request = await deletionRequestOf(scope.reader, cluster, change)
  // The undo of an edit leaves a routine deletion alone, such as that of a Job's Pod.
  const isRoutine = request?.significance === 'status' && change.significance !== 'status' && change.op === 'update'
  const first = request === null || isRoutine ? change : request
  const previous = await latestUpTo(change.op === 'create' && before !== null ? before.revision : first.revision - 1n)
  const kept = previous?.op === 'delete' ? undefined : previous
  if (kept === undefined) {
    if (first.op === 'create' && first.origin === 'watch') return undoCreation(scope, cluster, first)
    const isPruned =
      first.op !== 'create' && (await keptValueAt(scope.reader, cluster, epoch, key, first.revision - 1n)) === undefined
    if (!isPruned)
      throw new AppError('NOT_FOUND', 'The version before this change is not recorded.', { subject: 'undo' })
  }
  const isUpdate =
    first === change && [change, ...further].every((one) => one.op === 'update' && !requestsDeletion(one))
  const undone = isUpdate ? await undoUpdates(scope, cluster, [change, ...further]) : {}
  if ('conflict' in undone) return { ...nothingToApply, advice: conflictAdvice(change, undone.conflict) }
  const base = { cluster: input.cluster, epoch }
  const contents = (await latestStateOf(scope, { cluster }, change)).isExisting
    ? null
    : await contentsOf(scope, cluster, first)
  if (contents !== null)
    return restore(scope, cluster, { ...base, ...contents, at: String(first.revision - 1n) }, { alsoKey: key })

  // For a re-creation, the deletion has replaced the version that is restored.
  const replacing = (first.op === 'create' && (await latestUpTo(first.revision - 1n))) || first
  const replaced = await keptValueAt(scope.reader, cluster, epoch, key, replacing.revision - 1n)
  if (replaced === undefined || kept === undefined) {
    const lastKept = kept === undefined ? '' : ` Its last kept version has revision ${kept.revision}.`
    const warning = `Retention removed the version of ${titleOf(change)} before this change, so it is not rolled back.${lastKept}`
    return { ...nothingToApply, advice: adviceOf('manual', warning) }
  }
  // Reading at the later revision makes the file say that its version is approximate.
  const at = String(replaced?.isApproximate ? replacing.revision - 1n : kept.revision)
  const found = await restore(scope, cluster, { ...input, ...base, at }, { undone: undone.object })
  if (found.objects.length === 0) return found
  const advice = isUpdate
    ? adviceOf('manifest', ...(change.origin === 'watch' ? [] : [gapWarning]))
    : await laterChangesAdvice(scope, cluster, change)
  const stale = await staleCaveats(scope, cluster, key, { epoch, revision: replacing.revision - 1n })
  const doubts = adviceOf('manifest', ...stale.map(({ text }) => text))
  return { ...found, undone: undone.object, advice: [...found.advice, ...doubts, ...advice] }
}

const requestsDeletion = ({ marks }: ChangeRow) => marks?.includes('deletion-requested') === true
const gapWarning = 'The change was found after a gap, so it can consist of several edits. All of them are undone.'

async function laterChangesAdvice(scope: Scope, cluster: ClusterRow, change: ChangeRow) {
  if (!(await isEditedAfter(scope, cluster, change))) return []
  const discarded = (await discardedEdits(scope, cluster, change)) ?? 'The rollback also reverts those changes.'
  return adviceOf('later-changes', `${titleOf(change)} has changed again since then. ${discarded}`)
}

async function isEditedAfter(scope: Scope, cluster: ClusterRow, change: ChangeRow): Promise<boolean> {
  const { key, epoch, revision } = change
  const routine = await routineOfPeople(scope, cluster)
  const hasLater = async (significance: 'spec' | 'metadata') => {
    const filter = {
      key,
      epoch,
      fromRevision: revision + 1n,
      ops: ['create', 'update'],
      significances: [significance],
      routine,
    } as const
    return (await scope.reader.changes(cluster, filter, { order: 'asc', limit: 1, after: null })).length > 0
  }
  if (await hasLater('spec')) return true
  if (epoch === cluster.epochs.at(-1)?.epoch && !(await hasLater('metadata'))) return false
  // Controllers also write metadata. Ignore such writes if the rollback manifest would be the same.
  const row = await scope.reader.valueAt(cluster, epoch, key, revision)
  const then = row && recordedObject(row)
  const { isExisting, object: live } = await latestStateOf(scope, { cluster }, change)
  if (!isExisting) return change.op !== 'delete'
  return then === null || live === null || !isEqualJson(manifestOf(then), manifestOf(live))
}

/** Selects the objects that were deleted together with a Namespace or a CustomResourceDefinition. */
async function contentsOf({ reader }: Scope, cluster: ClusterRow, { key, resource, name, epoch, revision }: ChangeRow) {
  const prefix = prefixOfInstances(key)
  if (prefix !== null) return { prefix }
  if (resource !== 'namespaces' || name === null) return null
  const inside = { epoch, namespaces: [name], toRevision: revision }
  const [any] = await reader.changes(cluster, inside, { order: 'desc', limit: 1, after: null })
  return any === undefined ? null : { namespace: name }
}

async function undoCreation(scope: Scope, cluster: ClusterRow, change: ChangeRow): Promise<Plan> {
  const title = titleOf(change)
  const manual = (text: string) => ({ ...nothingToApply, advice: adviceOf('manual', text) })
  const created = await scope.reader.valueAt(cluster, change.epoch, change.key, change.revision)
  const live = await latestRowOf(scope, cluster, change.key)
  if (created === null || live === null) return manual(`${title} has already been deleted.`)
  const isSame = isSameObject(created, live)
  if (isSame === false)
    return manual(`${title} has already been deleted. The present object of that name is another one, so it is kept.`)
  if (isSame === null)
    return manual(`It is unknown whether ${title} is still the object that this change created. Check it yourself.`)
  const prefixes = kubernetesPrefixesOf(scope, cluster)
  const object = recordedObject(live)
  const advice = await overwriteWarnings(scope, cluster, object === null ? [] : [object])
  const deletion = deleteCommandOf(created, prefixes) && deletionOf(live, prefixes, commandTargetOf(cluster))
  if (deletion === null || deletion.command === null) {
    const reason =
      deletion === null
        ? 'Delete it manually if its owner does not need it.'
        : `Review it and delete it manually: ${deletion.reason}.`
    return { ...nothingToApply, advice: [...adviceOf('manual', `This change created ${title}. ${reason}`), ...advice] }
  }
  return {
    ...nothingToApply,
    commands: [deletion.command],
    objects: object === null ? [] : [previewOf(scope, change, object, null)],
    advice: [...advice, ...(await laterChangesAdvice(scope, cluster, change))],
  }
}

/** Returns null if that is unknown. A revision of creation is 0 if the API server listed the object. */
function isSameObject(created: ValueRow, live: ValueRow): boolean | null {
  const createdUid = uidOf(created)
  const liveUid = uidOf(live)
  if (createdUid !== null && liveUid !== null) return createdUid === liveUid
  if (live.createRevision > 0n) return live.createRevision === created.revision
  return live.revision === created.revision || null
}

/** Restores the state at `input.at`. `alsoKey` adds one object to a prefix or namespace. */
async function restore(
  scope: Scope,
  cluster: ClusterRow,
  input: Input,
  { alsoKey, undone }: { alsoKey?: Uint8Array; undone?: JsonObject | undefined } = {},
): Promise<Plan> {
  const source = { ...(await exportSourceOf(scope, cluster, input)), undone }
  const isExtended = alsoKey !== undefined && input.namespace === undefined
  const target = isExtended ? { ...source, selections: [keyRange(alsoKey), ...source.selections] } : source
  const content = await readFile(scope, target)
  const { text, pinnedText, changed, unchanged, notes, unknown, sealed, toFillIn, definitions, hasCredentials } =
    content
  if (undone && text === null) throw badRequest('undo', 'This object is too large for a rollback.')
  const listed = changed.slice(0, maxObjects)
  // A file that is too large to inline is downloaded separately, so the commands must use the download's name.
  const name = fileNameOf((text === null ? fileStem : shortStemOf)(cluster.name, source), 'yaml', hasCredentials)
  // A commented-out object that still exists gets no command, which would fail or seem to have restored it.
  const applied = [...changed, ...toFillIn.filter(({ isExisting }) => !isExisting)]
  const needs = (isExisting: boolean) => text === null || applied.some((object) => object.isExisting === isExisting)
  const commandTarget = commandTargetOf(cluster)
  const create = sh`${kubectl(commandTarget)} create -f ${name}`.text
  const wait = waitCommandOf(definitions, commandTarget)
  const commands = [
    ...(needs(true) ? [replaceCommandOf(name, commandTarget)] : []),
    ...(needs(false) ? [create] : []),
    ...(wait === null ? [] : [wait, create]),
  ]
  const isMixed = needs(false) && needs(true)
  const {
    cluster: _cluster,
    undo: _undo,
    related: _related,
    only: _only,
    ...selection
  } = { ...input, at: target.point.revision, epoch: target.point.epoch }
  const exportQuery = Object.fromEntries(
    Object.entries(undone ? {} : selection).flatMap(([field, value]) =>
      value === undefined ? [] : [[field, String(value)]],
    ),
  )
  const file = { name, text, exportQuery, ...(hasCredentials && { hasCredentials }) }
  return {
    file: commands.length === 0 && notes.length + unknown.length === 0 ? null : file,
    commands,
    written: changed,
    pinnedText,
    needsCompletion: toFillIn.length > 0,
    objects: listed.map(({ row, live, document }) => previewOf(scope, row, live, document)),
    // Clients would say that the current state already matches.
    unchanged: changed.length === 0 && unknown.length > 0 ? 0 : unchanged,
    truncated: text === null || changed.length > listed.length,
    rewrites: changed.flatMap(({ row, live, recorded }) => (live === null ? [] : { row, live, restored: recorded })),
    advice: [
      ...(unknown.length === 0 ? [] : adviceOf('manual', unknownObjectsWarning(unknown))),
      ...sealedAdvice(scope, sealed),
      ...((await prunedAt(scope, cluster, target.row === null ? [target.point] : [])).some(
        (one) => one.class === 'configuration',
      )
        ? adviceOf('manifest', expiredObjectsWarning)
        : []),
      ...(
        await overwriteWarnings(
          scope,
          cluster,
          changed.map(({ live, recorded }) => live ?? recorded),
          await returningToChart(scope, cluster, changed),
        )
      ).slice(0, maxNotes),
      ...adviceOf(
        'manifest',
        ...(changed.some(({ row }) => row.isApproximate) ? [approximateUndoWarning] : []),
        ...notes.slice(0, maxNotes),
        ...(notes.length > maxNotes ? [`The comments in the file have ${notes.length - maxNotes} more notes.`] : []),
        ...(wait === null ? [] : [definitionWarning]),
        ...(isMixed ? [mixedWarning] : []),
      ),
    ],
  }
}

const mixedWarning = 'Expect "already exists" errors from create.'
const partialRemark = 'its redacted fields keep their present values, and the commands restore only the others'
const uncommentRemark =
  'the diff does not show it, so compare the completed object with the present one; replacing it fails after any further write'
const definitionWarning =
  'The file re-creates a deleted CustomResourceDefinition. If the first create reports "no matches for kind", the ' +
  'second creates those objects. Expect "already exists" errors from the second.'

interface Changed extends Written {
  readonly row: ValueRow
}

/** Generates the file and groups its documents by their effect. `text` is null if the file exceeds the limit. */
async function readFile(scope: Scope, target: ExportTarget) {
  const found = {
    text: '' as string | null,
    pinnedText: '' as string | null,
    changed: [] as Changed[],
    unchanged: 0,
    notes: [] as string[],
    unknown: [] as string[],
    /** The titles of the objects that are not fully restored, because a credential is sealed. */
    sealed: [] as string[],
    /** Documents that the user must complete or apply by hand. */
    toFillIn: [] as { isExisting: boolean }[],
    definitions: [] as ValueRow[],
    hasCredentials: false,
  }
  const pieces = () => restorePieces(scope, target, { owned: false, isRollback: true })
  for await (const piece of pieces()) {
    if (piece.hasCredentials) found.hasCredentials = true
    if (piece.unknown !== undefined) found.unknown.push(piece.unknown)
    found.text += plainTextOf(piece)
    found.pinnedText += pinnedTextOf(piece)
    if ((found.text?.length ?? 0) > maxFileChars)
      return { ...found, text: null, pinnedText: null, hasCredentials: await partsHaveCredentials(scope, pieces) }
    found.definitions.push(...(piece.definitions ?? []))
    found.notes.push(...(piece.warnings ?? []))
    if (piece.source === undefined) continue
    const { row, live, incomplete, needsCompletion, isUnchanged, remarks = [] } = piece.source
    const document = piece.source.document ?? incomplete?.document
    const recorded = (row === target.row && target.undone) || recordedObject(row)
    const title = [row.resource, [row.namespace, row.name].filter(Boolean).join('/')].join(' ')
    const note = (texts: readonly string[]) => found.notes.push(...texts.map((text) => `${title}: ${text}`))
    if (isUnchanged) {
      if (document !== undefined || target.row !== null) found.unchanged += 1
      continue
    }
    const isExisting = live.isExisting && !(document && needsRecreation(document, live.object))
    const stored =
      incomplete && isExisting && live.object ? keepRedacted(incomplete.document, manifestOf(live.object)) : document
    const isPartial = stored !== document && !isEqualJson(stored, document)
    const written = stored &&
      recorded && { row, isExisting, live: live.object, recorded, document: stored, isInFile: !incomplete }
    const isRestored = written && hasCommand(written, commandTargetOf(target.cluster))
    if (row.isSealed && incomplete && (isPartial || !isRestored)) found.sealed.push(title)
    if (written && isRestored) {
      found.changed.push(written)
      note([...(incomplete?.remarks ?? remarks), ...(isPartial && !row.isSealed ? [partialRemark] : [])])
      continue
    }
    if (needsCompletion || written) found.toFillIn.push(live)
    note(needsCompletion && live.isExisting ? [...remarks, uncommentRemark] : remarks)
  }
  return found
}

function hasCommand(written: Written, target: ContextTarget): boolean {
  const { isExisting, live, isInFile } = written
  if (!isInFile) return isExisting && revertOf(written, target) !== null
  // A finalizer would keep the name taken after the deletion, so the object could not be created again.
  return isExisting || live === null || metadataOf(live).finalizers === undefined
}

function withDiff({ input: _input, ...preview }: Preview, latest: string): RollbackResponse['objects'][number] {
  const { title: name, before, after } = preview
  const sides = { before: { name, version: latest }, after: { name, version: 'after the rollback' } }
  return { ...preview, ...unifiedDiff(before, after, sides) }
}

/** Builds a name such as `prod-deployments-shop-checkout-r5901`. Objects of other kinds and namespaces can have the same name. */
function shortStemOf(cluster: string, { row, what, point }: ExportTarget & { readonly what: string }): string {
  return fileStem(cluster, { what: row?.name ? [row.resource, row.namespace, row.name].join('/') : what, point })
}
