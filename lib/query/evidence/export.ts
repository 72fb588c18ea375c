import type { InputOf } from '../../contract'
import { byteText } from '../../core/text/byteText'
import { prunedAt } from '../../history/common/pruned'
import { clusterOf, type Scope } from '../../history/common/scope'
import { withStoredKey } from '../../history/common/storedKey'
import type { ClusterRow, ValueRow } from '../../store/store'
import { resolvePrefix } from '../common/slashFallback'
import { exportLost } from '../recovery/exportLost'
import { type AppMembers, appMembersOf, isSelected } from '../restore/appMembers'
import { streamedExport, transactionExport } from '../restore/exportFile'
import { ndjsonLine, thinnedLine, uncertainLine, unknownLine } from '../restore/exportLines'
import { type Export, exportSourceOf, fileStem, planTransaction, type Source } from '../restore/exportSource'
import { type ExportSelection, listKeysIn, readRow } from '../restore/exportTarget'
import { type FilePart, valueHasCredentials } from '../restore/openedCredentials'
import { restoreFile } from '../restore/restoreFile'
import { txnFile, txnScript } from '../restore/txnFile'
import { unsealedIfAsked } from '../restore/unsealing'
import { withoutMarks } from '../restore/withoutMarks'
import { uncertainKeys } from '../values/uncertainKeys'

/**
 * Exports a key, prefix, namespace or application as it was at one point in history. An invalid request rejects before
 * the first chunk, with NOT_COVERED, NOT_FOUND or BAD_REQUEST. Later writes are not included.
 */
export async function exportKeys(given: Scope, typed: InputOf<'export'>): Promise<Export> {
  const cluster = withoutMarks(await clusterOf(given, typed.cluster), given.nowMs)
  const stored = await withStoredKey(given, cluster, typed)
  // The list of keys corrects the leading slash of a prefix, so the file would otherwise be empty.
  const input = { ...stored, prefix: await resolvePrefix(given, cluster, stored.prefix) }
  const scope = await unsealedIfAsked(given, cluster, 'Export', input)
  if (input.lost === 'true') return exportLost(scope, cluster, input)
  if (input.format === 'txn' || input.format === 'txn-script') return exportTransaction(scope, cluster, input)
  const isYaml = input.format === 'yaml'
  const source = await exportSourceOf(scope, cluster, input, isYaml)
  const parts = isYaml
    ? restoreFile(scope, source, { owned: input.owned === 'true', pinned: input.pinned })
    : () => ndjsonParts(scope, source)
  return streamedExport(scope, fileStem(cluster.name, source), input.format, parts)
}

async function exportTransaction(scope: Scope, cluster: ClusterRow, input: InputOf<'export'>): Promise<Export> {
  const { plan, heading, ...named } = await planTransaction(scope, cluster, input)
  const text = (input.format === 'txn' ? txnFile : txnScript)(cluster, plan, heading)
  return transactionExport(fileStem(cluster.name, named), input.format, plan, text)
}

function keyPart(scope: Scope, row: ValueRow): FilePart {
  const hasCredentials = valueHasCredentials(scope, row.key, row.value)
  return { text: ndjsonLine(row, hasCredentials), hasCredentials }
}

async function* ndjsonParts(scope: Scope, source: Source): AsyncGenerator<FilePart> {
  if (source.row !== null) yield keyPart(scope, source.row)
  const members = await appMembersOf(scope, source, true)
  for (const selection of source.selections) yield* linesOf(scope, source, selection, members)
  const thinned = source.row === null ? await prunedAt(scope, source.cluster, [source.point]) : []
  const [only, ...others] = source.selections
  if (thinned.length > 0)
    yield { text: thinnedLine(only && others.length === 0 ? only.from : new Uint8Array(), thinned) }
}

async function* linesOf(
  scope: Scope,
  source: Source,
  selection: ExportSelection,
  members: AppMembers,
): AsyncGenerator<FilePart> {
  const { uncertain, cluster } = source
  const listed = new Set<string>()
  for await (const { key, namespace } of uncertain ? uncertainKeys(scope, cluster, uncertain, selection) : []) {
    if (selection.namespace !== undefined && namespace !== selection.namespace) continue
    listed.add(byteText(key))
    yield { text: uncertainLine(key) }
  }
  for await (const key of listKeysIn(scope, source, selection)) {
    if (listed.has(byteText(key.key))) continue
    const row = await readRow(scope, source, key)
    if (row === null) yield { text: unknownLine(key.key) }
    else if (isSelected(row, selection, members)) yield keyPart(scope, row)
  }
}
