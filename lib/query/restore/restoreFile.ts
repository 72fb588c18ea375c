import { commandTargetOf } from '../../contract'
import { isEqualJson } from '../../core/json/isEqualJson'
import { byteText } from '../../core/text/byteText'
import { textOfBytes } from '../../core/text/keyBytes'
import { timeOf } from '../../core/time/instant'
import { derivedResources } from '../../explain/operation'
import { type ContextTarget, contextNote, kubectl } from '../../format/clusterCommands'
import { approximateUndoWarning } from '../../format/pruned'
import { sh } from '../../format/shellQuote'
import { keptValueAt } from '../../history/common/keptValue'
import { kubernetesPrefixesOf } from '../../history/common/kubernetesPrefixes'
import { prunedAt } from '../../history/common/pruned'
import { isOfApp, manifestOf } from '../../history/common/recordedObject'
import { recordedIn, scopeNotice } from '../../history/common/recordedScope'
import type { Scope } from '../../history/common/scope'
import { deleteCommandOf } from '../../history/restore/deleteCommand'
import { parseKey } from '../../kubernetes/decode/parseKey'
import { isShortLivedResource, restoreRank } from '../../kubernetes/restore/restoreOrder'
import type { KeyAtRow, ValueRow } from '../../store/store'
import { type AppMembers, appMembersOf, isMember, isSelected } from './appMembers'
import { comment, pinnedText, restorePart, unknownPart, type YamlPart } from './exportLines'
import {
  asPreviewed,
  type ExportSelection,
  type ExportTarget,
  latestStateOf,
  listKeysIn,
  readRow,
} from './exportTarget'
import { type FilePart, objectHasCredentials } from './openedCredentials'
import { definitionsOfApp, deletedVersionOf, prefixOfInstances, prerequisiteKeysOf } from './prerequisites'
import { titleOf } from './undoAdvice'

/** The maximum number of objects listed as created after the target revision. */
const maxLaterObjects = 500

/** A key to export. Either its value is already loaded (`row`), or it is loaded later from `entry`. */
type Listed = { readonly key: Uint8Array } & (
  | { readonly row: ValueRow }
  | { readonly entry: KeyAtRow; readonly selection: ExportSelection }
)

/** A part of the file, with what a preview needs to know about it. */
interface Piece extends FilePart {
  /** The header of a file with preconditions, which has other commands. */
  readonly pinnedHeader?: string
  /** The recorded version that this part restores, and the current state of its key. */
  readonly source?: YamlPart & {
    readonly row: ValueRow
    readonly live: Awaited<ReturnType<typeof latestStateOf>>
    /** Only a rollback compares the two. */
    readonly isUnchanged: boolean
  }
  /** The deleted CustomResourceDefinitions that other objects in the file need. */
  readonly definitions?: readonly ValueRow[]
  readonly warnings?: readonly string[]
  /** The title of an object that is left out because its state is unknown. */
  readonly unknown?: string
}

/**
 * Returns the generator of a rollback manifest, with dependencies first. Objects that should not be re-created are listed
 * in comments only. The last line contains the totals, so its absence shows that a download was truncated.
 */
export function restoreFile(
  scope: Scope,
  target: ExportTarget,
  { owned, pinned }: { owned: boolean; pinned?: string | undefined },
): () => AsyncGenerator<FilePart> {
  const cluster = pinned === undefined ? target.cluster : asPreviewed(target.cluster, pinned)
  return async function* () {
    for await (const piece of restorePieces(scope, { ...target, cluster }, { owned, isRollback: pinned !== undefined }))
      yield { ...piece, text: pinned === undefined ? plainTextOf(piece) : pinnedTextOf(piece) }
  }
}

export const pinnedTextOf = ({ text, pinnedHeader = text, source }: Piece): string =>
  source === undefined ? pinnedHeader : pinnedText({ ...source, text }, source.live.revision ?? source.row.revision)

/** A commented-out object always has its precondition, because only `replace` can revert it. */
export const plainTextOf = (piece: Piece): string =>
  piece.source?.needsCompletion && piece.source.live.isExisting ? pinnedTextOf(piece) : piece.text

export async function* restorePieces(
  scope: Scope,
  target: ExportTarget,
  options: { owned: boolean; isRollback: boolean },
): AsyncGenerator<Piece> {
  const owned = options.owned || target.row !== null
  const members = await appMembersOf(scope, target, owned)
  const prefixes = kubernetesPrefixesOf(scope, target.cluster)
  const commandTarget = commandTargetOf(target.cluster)
  const isCurrentEpoch = target.cluster.epochs.at(-1)?.epoch === target.point.epoch
  const counts = { object: 0, withheld: 0, other: 0, leftOut: 0 }
  function unknownPiece(key: Uint8Array): Piece {
    counts.other += 1
    const parsed = parseKey(key, prefixes)
    const title = parsed === null ? (textOfBytes(key) ?? Buffer.from(key).toString('base64')) : titleOf(parsed)
    return { text: unknownPart(key).text, unknown: title }
  }
  const listed: Listed[] = target.row === null ? [] : [{ key: target.row.key, row: target.row }]
  for (const selection of target.selections) {
    for await (const entry of listKeysIn(scope, target, selection)) {
      if (owned || !isShortLivedResource(entry.key, prefixes)) listed.push({ key: entry.key, entry, selection })
      else counts.leftOut += 1
    }
  }
  const { needed, ofApp, unknown: unknownPrerequisites } = await prerequisitesOf(scope, target, listed, members)
  const definitions = needed.filter(({ key }) => prefixOfInstances(key) !== null)
  const header = await headerOf(scope, target, definitions)
  const { plain, pinned = plain } = await commandsOf(scope, target)
  yield { text: header(plain), pinnedHeader: header(pinned), definitions }

  const added = new Map([...needed, ...ofApp].map((row) => [textOfBytes(row.key), { key: row.key, row }]))
  const others = listed.filter(({ key }) => !added.has(textOfBytes(key)))
  // These come first, so that they are seen in a long file, and a preview that stops early has all of them.
  const unknown = await unknownKeysOf(scope, target, others)
  for (const { key, row } of unknownPrerequisites) {
    if (row === null) unknown.set(byteText(key), key)
    else {
      const warning = `Retention removed the state of ${titleOf(row)} at that time. Other objects need it, so the file has its next version, of revision ${row.revision}.`
      yield { text: comment(warning), warnings: [warning] }
    }
  }
  const isDerived = (key: Uint8Array) => derivedResources.includes(parseKey(key, prefixes)?.resource ?? '')
  for (const key of [...unknown.values()].sort((a, b) => Number(isDerived(a)) - Number(isDerived(b))))
    yield unknownPiece(key)
  const ranked = [...added.values(), ...others.filter(({ key }) => !unknown.has(byteText(key)))]
    .map((one: Listed) => ({ one, rank: restoreRank(one.key, prefixes) }))
    .sort((a, b) => a.rank - b.rank)
  for (const { one } of ranked) {
    const row = 'row' in one ? one.row : await readRow(scope, target, one.entry)
    if (row === null) yield unknownPiece(one.key)
    else if ('row' in one || isSelected(row, one.selection, members)) {
      const live = await latestStateOf(scope, target, row)
      const part = restorePart(row, live, owned, commandTarget, row === target.row ? target.undone : undefined)
      const document = part.document ?? part.incomplete?.document
      const isSameVersion = isCurrentEpoch && live.revision === row.revision
      const isUnchanged =
        options.isRollback &&
        (isSameVersion || (!!document && !!live.object && isEqualJson(manifestOf(live.object), document)))
      // Otherwise, `create` would bring the object back if someone deletes it after the preview.
      if (isUnchanged && document !== undefined && target.row === null) {
        counts.leftOut += 1
        yield { text: comment(`unchanged: ${titleOf(row)}`), source: { ...part, row, live, isUnchanged } }
        continue
      }
      counts[part.kind] += 1
      const caveat =
        row.isApproximate && part.kind === 'object' ? comment(`${row.name}: ${approximateUndoWarning}`) : ''
      const hasCredentials = objectHasCredentials(scope, row.key, document)
      yield { text: part.text + caveat, hasCredentials, source: { ...part, row, live, isUnchanged } }
    }
  }
  for (const { key, name } of ofApp) {
    const warning = `${name} was deleted with all its objects, also those outside this app: export the prefix ${prefixOfInstances(key)} to restore them`
    yield { text: comment(warning), warnings: [warning] }
  }
  let later = ''
  for await (const line of laterObjects(scope, target, unknown)) later += line
  if (later !== '') yield { text: later, warnings: [laterWarning] }
  const { leftOut } = counts
  const rest = `redacted values withheld ${counts.withheld}, other keys ${counts.other}`
  yield { text: `# end: objects ${counts.object}, ${rest}${leftOut === 0 ? '' : `, left out ${leftOut}`}\n` }
}

async function unknownKeysOf(scope: Scope, target: ExportTarget, listed: readonly Listed[]) {
  const unknown = new Map<string, Uint8Array>()
  for (const item of listed)
    if ('entry' in item && item.entry.unknown && (await readRow(scope, target, item.entry)) === null)
      unknown.set(byteText(item.key), item.key)
  return unknown
}

const laterWarning = 'Some objects were created later and are not deleted. The end of the file lists them.'

/** Finds the deleted objects that the listed ones need, and the deleted definitions of the exported app. */
async function prerequisitesOf(scope: Scope, target: ExportTarget, listed: readonly Listed[], members: AppMembers) {
  const prefixes = kubernetesPrefixesOf(scope, target.cluster)
  const keys = new Set<string>()
  for (const { key } of listed) {
    const parsed = parseKey(key, prefixes)
    if (parsed !== null && isMember(parsed, members))
      for (const needed of prerequisiteKeysOf(key, prefixes)) keys.add(needed)
  }
  const unknown: { key: Uint8Array; row: ValueRow | null }[] = []
  const deletedOf = async (candidates: Iterable<string>) => {
    const rows: ValueRow[] = []
    for (const key of candidates) {
      const version = await deletedVersionOf(scope, target, key)
      if (version?.isUnknown) unknown.push(version)
      if (version?.row) rows.push(version.row)
    }
    return rows
  }
  const appKeys = listed[0] === undefined ? [] : await definitionsOfApp(scope, target, listed[0].key)
  return { needed: await deletedOf(keys), ofApp: await deletedOf(appKeys), unknown }
}

/** Returns the command that waits until the API server serves these definitions, or null if there are none. */
export function waitCommandOf(definitions: readonly ValueRow[], target: ContextTarget): string | null {
  const names = definitions.flatMap(({ name }) => (name !== null ? `crd/${name}` : []))
  return names.length === 0 ? null : sh`${kubectl(target)} wait --for=condition=Established ${names}`.text
}

/** Lists the objects created after the target revision, which must be deleted to complete the rollback. */
async function* laterObjects(
  scope: Scope,
  target: ExportTarget,
  named: ReadonlyMap<string, unknown>,
): AsyncGenerator<string> {
  const present = latestPointOf(target.cluster)
  if (present === null) return
  const isSameEpoch = present.point.epoch === target.point.epoch
  if (isSameEpoch && present.point.revision <= target.point.revision) return
  const wasRecorded = recordedIn(scope, target.cluster, [target.point.epoch])
  const prefixes = kubernetesPrefixesOf(scope, target.cluster)
  let listedCount = 0
  for (const selection of target.selections) {
    for await (const key of listKeysIn(scope, present, selection)) {
      // `createRevision` is 0 if the API server did not expose it.
      const isOld = isSameEpoch && key.createRevision > 0n && key.createRevision <= target.point.revision
      if (isShortLivedResource(key.key, prefixes) || isOld || !wasRecorded(key.key)) continue
      const before = await keptValueAt(scope.reader, target.cluster, target.point.epoch, key.key, target.point.revision)
      if (before ? before.op !== 'delete' : named.has(byteText(key.key))) continue
      const row = await readRow(scope, present, key)
      const isInExport =
        row !== null && isSelected(row, selection, null) && (target.app === null || isOfApp(row, target.app))
      const deletion = isInExport ? deleteCommandOf(row, prefixes, commandTargetOf(target.cluster)) : null
      if (row === null || deletion === null) continue
      if (listedCount === 0)
        yield '# these objects were created later and are not in this file; delete them to complete the rollback:\n'
      if (listedCount === maxLaterObjects) return yield '# … and more\n'
      listedCount += 1
      // An object whose earlier state is unknown may have existed, so its deletion is not advised.
      const review = (reason: string) => `${titleOf(row)}: review manually, ${reason}`
      if (before === undefined)
        yield comment(`  ${review('retention may have removed an earlier object of that name')}`)
      else yield comment(`  ${deletion.command === null ? review(deletion.reason) : deletion.command}`)
    }
  }
}

async function headerOf(scope: Scope, target: ExportTarget, definitions: readonly ValueRow[]) {
  const { cluster, point } = target
  const writtenMs = await scope.reader.timeOf(cluster, point.epoch, point.revision)
  const thinned = target.row === null ? await prunedAt(scope, cluster, [point]) : []
  const partial = scopeNotice(cluster, point.epoch)
  const missing = thinned.map((each) => `${each.class} up to revision ${each.revision}`).join(', ')
  const commandTarget = commandTargetOf(cluster)
  const wait = waitCommandOf(definitions, commandTarget)
  return (commands: readonly string[]) =>
    [
      `# etcdscope ${scope.version} rollback manifest: review it before use`,
      `# cluster ${cluster.name}, epoch ${point.epoch}, revision ${point.revision}`,
      `# time ${writtenMs === null ? 'unknown' : timeOf(writtenMs)}`,
      ...(target.undone ? ['# this is the present object without the change that followed that revision'] : []),
      ...(missing === '' ? [] : [`# keys may be missing because retention removed changes: ${missing}`]),
      ...(partial === null ? [] : [comment(partial).trimEnd()]),
      ...(target.app === null
        ? []
        : [comment(`includes only the app ${target.app} and the objects it references`).trimEnd()]),
      comment(contextNote(commandTarget)).trimEnd(),
      ...commands,
      ...(wait === null
        ? []
        : [
            '# a deleted CustomResourceDefinition is included, and create can reject its objects until it is established, so then run:',
            `#   ${wait}; ${kubectl(commandTarget)} create -f FILE`,
          ]),
      '# left out: status, other server-managed fields, and the data of Secrets and other redacted values\n',
    ].join('\n')
}

/**
 * Suggests `replace` or `create`, because `kubectl apply` would keep fields that were added later. Only a pinned file
 * gets `replace`, because its preview showed the edits that it reverts, and its preconditions protect all others.
 */
async function commandsOf(scope: Scope, target: ExportTarget): Promise<{ plain: string[]; pinned?: string[] }> {
  const program = kubectl(commandTargetOf(target.cluster))
  if (target.row !== null) {
    const live = await latestStateOf(scope, target, target.row)
    if (!live.isExisting) return { plain: [`# the object no longer exists: ${program} create -f FILE`] }
    if (restorePart(target.row, live, true, undefined, target.undone).document === undefined) return { plain: [] }
    return {
      plain: ['# the object still exists', ...revertNote],
      pinned: [
        `# the object still exists: ${program} replace -f FILE   (apply would keep fields that were added later)`,
      ],
    }
  }
  if (await isAllGone(scope, target))
    return { plain: [`# none of these objects exist any more: ${program} create -f FILE`] }
  const createNote =
    '#   create restores the deleted objects and reports AlreadyExists for the others (an existing Job is reported as invalid)'
  return {
    plain: [`# ${program} create -f FILE`, createNote, ...revertNote],
    pinned: [
      `# ${program} replace -f FILE; ${program} create -f FILE`,
      '#   replace reverts changes, including added fields (apply would keep them), and reports NotFound for deleted objects;',
      createNote,
    ],
  }
}

const revertNote = [
  '# to revert an existing object, use the commands of "etcdscope rollback" or of the Roll back dialog',
  '# WARNING: this file has no preconditions, so replace or apply would overwrite edits that you have not seen',
]

/** Whether none of the exported keys exist now, as after a namespace deletion. Stops at the first key that does. */
async function isAllGone(scope: Scope, target: ExportTarget): Promise<boolean> {
  const now = latestPointOf(target.cluster)
  if (now === null) return false
  for (const selection of target.selections) {
    for await (const { key } of listKeysIn(scope, now, selection)) {
      const before = await keptValueAt(scope.reader, target.cluster, target.point.epoch, key, target.point.revision)
      if (before !== null && before?.op !== 'delete') return false
    }
  }
  return true
}

function latestPointOf(cluster: ExportTarget['cluster']): Pick<ExportTarget, 'cluster' | 'point'> | null {
  const now = cluster.epochs.at(-1)
  return now === undefined ? null : { cluster, point: { epoch: now.epoch, revision: now.storedRevision } }
}
