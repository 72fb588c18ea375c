import type { InputOf, RollbackResponse } from '../../contract'
import { AppError, badRequest } from '../../core/errors'
import { keyIfGiven, keyRange } from '../../core/text/keyBytes'
import { printYaml } from '../../core/text/printYaml'
import { shellQuote } from '../../format/shellQuote'
import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import { textAt } from '../../kubernetes/decode/fields'
import { metadataOf } from '../../kubernetes/decode/identity'
import { restorableObject } from '../../kubernetes/restore/restorableObject'
import type { ChangeRow, ClusterRow, ValueRow } from '../../store/store'
import { deletionRequestOf } from '../audit/deletionRequestOf'
import { exportSourceOf, fileStem } from '../changes/export'
import { kubernetesPrefixesOf } from '../common/kubernetesPrefixes'
import { clusterOf, type Scope } from '../common/scope'
import { unifiedDiff } from '../values/unifiedDiff'
import { deleteCommandOf, isShellSafe } from './deleteCommand'
import { type ExportTarget, latestStateOf } from './exportTarget'
import { overwriteWarnings } from './overwriteWarnings'
import { prefixOfInstances } from './prerequisites'
import { recordedObject } from './recordedObject'
import { restorePieces, waitCommandOf } from './restoreFile'

/** Prepares a rollback. The preview, the warnings and the commands are all derived from the documents of its file. */

const maxFileChars = 4 * 1024 * 1024
const maxObjects = 50
const maxNotes = 20

type Input = InputOf<'rollback'>
type Preview = RollbackResponse['objects'][number]

const nothingToApply = { file: null, commands: [], objects: [], unchanged: 0, truncated: false }

export async function rollback(scope: Scope, input: Input): Promise<RollbackResponse> {
  const cluster = await clusterOf(scope, input.cluster)
  return input.undo === undefined ? restore(scope, cluster, input) : undo(scope, cluster, input, BigInt(input.undo))
}

async function undo(scope: Scope, cluster: ClusterRow, input: Input, revision: bigint): Promise<RollbackResponse> {
  const key = keyIfGiven(input)
  if (key === null) throw badRequest('key', 'key is required when undo is specified.')
  const epoch = input.epoch ?? cluster.epochs.at(-1)?.epoch ?? 1
  const latestUpTo = async (toRevision: bigint) =>
    (await scope.reader.changes(cluster, { key, epoch, toRevision }, { order: 'desc', limit: 1, after: null }))[0]
  const change = await latestUpTo(revision)
  if (change?.revision !== revision)
    throw new AppError('NOT_FOUND', `Revision ${revision} did not change this key.`, { subject: 'undo' })
  const helmRollback = helmRollbackOf(change)
  if (helmRollback !== null) return helmRollback

  // Restore the object from before its deletion was requested, because later versions are already terminating.
  const first = (await deletionRequestOf(scope.reader, cluster, change)) ?? change
  const previous = await latestUpTo(first.revision - 1n)
  if (previous === undefined || previous.op === 'delete') {
    if (first.op === 'create' && first.origin === 'watch') return undoCreation(scope, cluster, first)
    throw new AppError('NOT_FOUND', 'The version before this change is not recorded.', { subject: 'undo' })
  }
  const base = { cluster: input.cluster, epoch }
  const contents = (await latestStateOf(scope, { cluster }, change)).isExisting
    ? null
    : await contentsOf(scope, cluster, first)
  if (contents !== null) return restore(scope, cluster, { ...base, ...contents, at: String(first.revision - 1n) }, key)

  const found = await restore(scope, cluster, { ...input, ...base, at: String(previous.revision) })
  if (found.objects.length === 0 || !(await isEditedAfter(scope, cluster, change))) return found
  const warning = 'The object has changed again since then. The rollback also reverts those changes.'
  return { ...found, warnings: [...found.warnings, warning] }
}

async function isEditedAfter(scope: Scope, cluster: ClusterRow, change: ChangeRow): Promise<boolean> {
  const { key, epoch, revision } = change
  const hasLater = async (significance: 'spec' | 'metadata') => {
    const filter = {
      key,
      epoch,
      fromRevision: revision + 1n,
      ops: ['create', 'update'],
      significances: [significance],
    } as const
    return (await scope.reader.changes(cluster, filter, { order: 'asc', limit: 1, after: null })).length > 0
  }
  if (await hasLater('spec')) return true
  if (!(await hasLater('metadata'))) return false
  // Controllers also write metadata. Ignore such writes if the rollback manifest would be the same.
  const row = await scope.reader.valueAt(cluster, epoch, key, revision)
  const [then, { object: live }] = [row && recordedObject(row), await latestStateOf(scope, { cluster }, change)]
  return then === null || live === null || manifestOf(then) !== manifestOf(live)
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

/** Defers to Helm for a change to a release Secret, as etcdscope does not store its value. Null for other changes. */
function helmRollbackOf({ resource, namespace, name }: ChangeRow): RollbackResponse | null {
  const [, release, version] = /^sh\.helm\.release\.v1\.(.+)\.v(\d{1,9})$/.exec(name ?? '') ?? []
  if (resource !== 'secrets' || release === undefined || namespace === null) return null
  if (!isShellSafe(release) || !isShellSafe(namespace)) return null
  const earlier = Number(version) - 1
  const warning = `Helm stores the manifests of release ${release}, so there is no preview.`
  return earlier === 0
    ? {
        ...nothingToApply,
        warnings: [`This is the first revision of Helm release ${release}. Uninstall or upgrade it.`],
      }
    : { ...nothingToApply, commands: [`helm rollback ${release} ${earlier} -n ${namespace}`], warnings: [warning] }
}

async function undoCreation(scope: Scope, cluster: ClusterRow, change: ChangeRow): Promise<RollbackResponse> {
  const row = await scope.reader.valueAt(cluster, change.epoch, change.key, change.revision)
  const live = await latestStateOf(scope, { cluster }, change)
  if (row === null || !live.isExisting) return { ...nothingToApply, warnings: ['The object has already been deleted.'] }
  const command = deleteCommandOf(row, kubernetesPrefixesOf(scope, cluster))
  const warnings = await overwriteWarnings(scope, cluster, live.object === null ? [] : [live.object])
  if (!command?.isCommand) {
    const reason =
      command === null
        ? 'Delete it manually if its owner does not need it.'
        : 'Deleting it also deletes its contents, so review them first.'
    return { ...nothingToApply, warnings: [`This change created the object. ${reason}`, ...warnings] }
  }
  const objects = live.object === null ? [] : [previewOf(live.object, null)]
  return { ...nothingToApply, commands: [command.text], objects, warnings }
}

/** Restores the state at `input.at`. `alsoKey` adds one object to a prefix or namespace. */
async function restore(
  scope: Scope,
  cluster: ClusterRow,
  input: Input,
  alsoKey?: Uint8Array,
): Promise<RollbackResponse> {
  const source = await exportSourceOf(scope, cluster, input)
  const isExtended = alsoKey !== undefined && input.namespace === undefined
  const target = isExtended ? { ...source, selections: [keyRange(alsoKey), ...source.selections] } : source
  if (target.row?.value != null && target.row.name === null && recordedObject(target.row) === null) {
    const message = 'This key is not a Kubernetes object. Export it in the txn format instead.'
    throw badRequest('key', message)
  }
  const { text, changed, unchanged, notes, toFillIn, definitions } = await readFile(scope, target)
  const listed = changed.slice(0, maxObjects)
  // A file that is too large to inline is downloaded separately, so the commands must use the download's name.
  const name = `${text === null ? fileStem(cluster.name, source) : shortStemOf(source)}.yaml`
  const needs = (isExisting: boolean) =>
    text === null || [...changed, ...toFillIn].some((one) => one.isExisting === isExisting)
  const create = `kubectl create -f ${shellQuote(name)}`
  const wait = waitCommandOf(definitions)
  const commands = [
    ...(needs(true) ? [`kubectl replace -f ${shellQuote(name)}`] : []),
    ...(needs(false) ? [create] : []),
    ...(wait === null ? [] : [wait, create]),
  ]
  const isMixed = needs(false) && (needs(true) || unchanged > 0)
  const {
    cluster: _cluster,
    undo: _undo,
    ...selection
  } = { ...input, at: target.point.revision, epoch: target.point.epoch }
  const exportQuery = Object.fromEntries(
    Object.entries(selection).flatMap(([field, value]) => (value === undefined ? [] : [[field, String(value)]])),
  )
  return {
    file: commands.length === 0 && notes.length === 0 ? null : { name, text, exportQuery },
    commands,
    objects: listed.map(({ live, document }) => previewOf(live, document)),
    unchanged,
    truncated: text === null || changed.length > listed.length,
    warnings: [
      ...(
        await overwriteWarnings(
          scope,
          cluster,
          changed.map(({ live, recorded }) => live ?? recorded),
        )
      ).slice(0, maxNotes),
      ...notes.slice(0, maxNotes),
      ...(notes.length > maxNotes ? [`The comments in the file have ${notes.length - maxNotes} more notes.`] : []),
      ...(wait === null ? [] : [definitionWarning]),
      ...(isMixed ? ['Expect "not found" errors from replace and "already exists" errors from create.'] : []),
    ],
  }
}

const definitionWarning =
  'The file re-creates a deleted CustomResourceDefinition. If the first create reports "no matches for kind", the ' +
  'second creates those objects. Expect "already exists" errors from the second.'

interface Changed {
  readonly isExisting: boolean
  readonly live: JsonObject | null
  readonly recorded: JsonObject
  readonly document: JsonObject
}

/** Generates the file and groups its documents by their effect. `text` is null if the file exceeds the limit. */
async function readFile(scope: Scope, target: ExportTarget) {
  const found = {
    text: '' as string | null,
    changed: [] as Changed[],
    unchanged: 0,
    notes: [] as string[],
    /** Documents that are commented out until the user completes them. */
    toFillIn: [] as { isExisting: boolean }[],
    definitions: [] as ValueRow[],
  }
  const isCurrentEpoch = target.cluster.epochs.at(-1)?.epoch === target.point.epoch
  for await (const piece of restorePieces(scope, target, { owned: false })) {
    found.text += piece.text
    if ((found.text?.length ?? 0) > maxFileChars) return { ...found, text: null }
    found.definitions.push(...(piece.definitions ?? []))
    found.notes.push(...(piece.warnings ?? []))
    if (piece.source === undefined) continue
    const { row, live, document, needsCompletion, remarks = [] } = piece.source
    const recorded = recordedObject(row)
    const title = [row.resource, [row.namespace, row.name].filter(Boolean).join('/')].join(' ')
    const isSameVersion = isCurrentEpoch && live.revision === row.revision
    if (isSameVersion || (document && live.object && manifestOf(live.object) === printYaml(document))) {
      if (document !== undefined || target.row !== null) found.unchanged += 1
      continue
    }
    if (document !== undefined && recorded !== null)
      found.changed.push({ isExisting: live.isExisting, live: live.object, recorded, document })
    else if (needsCompletion) found.toFillIn.push(live)
    found.notes.push(...remarks.map((remark) => `${title}: ${remark}`))
  }
  return found
}

/** Prints a live object in the format of a rollback manifest, so that a diff shows only what the rollback changes. */
const manifestOf = (live: JsonObject) => printYaml(restorableObject(live, live)?.object ?? live)

function previewOf(live: JsonObject | null, document: JsonObject | null): Preview {
  const object = document ?? live ?? {}
  const name = ['namespace', 'name'].flatMap((field) => textAt(metadataOf(object), field) ?? []).join('/')
  const title = `${textAt(object, 'kind')} ${name}`
  const [before, after] = [live === null ? '' : manifestOf(live), document === null ? '' : printYaml(document)]
  const sides = { before: { name: title, version: 'now' }, after: { name: title, version: 'after the rollback' } }
  const action = document === null ? 'delete' : live === null ? 'create' : 'replace'
  return { title, action, before, after, unified: unifiedDiff(before, after, sides) }
}

/** Builds a name such as `checkout-r5901`. */
function shortStemOf({ row, what, point }: ExportTarget & { readonly what: string }): string {
  const name = (row?.name ?? what).replace(/[^\w.]+/g, '-').replace(/^[-.]+|[-.]+$/g, '')
  return `${name.slice(0, 120) || 'rollback'}-r${point.revision}`
}
