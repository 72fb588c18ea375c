import { z } from 'zod'
import { type AnswerOf, coversResource, type InputOf } from '../../contract'
import { scopeText } from '../../core/cluster/recordingScope'
import { AppError, badRequest } from '../../core/errors'
import { bytesOfText, type KeyBounds, keyRange, prefixRange } from '../../core/text/keyBytes'
import { unreadableCause } from '../../format/unreadable'
import { addCaveat } from '../../history/common/caveats'
import { keptContentAt } from '../../history/common/keptValue'
import { kubernetesPrefixesOf } from '../../history/common/kubernetesPrefixes'
import { readCursor, writeCursor } from '../../history/common/pageCursor'
import { readInBatches } from '../../history/common/readInBatches'
import { snapshotOf } from '../../history/common/recordedSnapshot'
import { resolveCoveredPoint } from '../../history/common/resolvePoint'
import { clusterOf, type Scope } from '../../history/common/scope'
import { builtInResources } from '../../kubernetes/decode/builtInResources'
import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import { keyPrefixes, type ParsedKey, parseKeyText } from '../../kubernetes/decode/parseKey'
import { matchesFields, parseFieldSelector } from '../../kubernetes/dependencies/fieldSelector'
import { parseSelector } from '../../kubernetes/dependencies/parseSelector'
import { labelsOf } from '../../kubernetes/dependencies/paths'
import { matchesSelector } from '../../kubernetes/dependencies/selectors'
import { withoutField } from '../../kubernetes/restore/boundFields'
import type { ClusterRow, KeyAtRow } from '../../store/store'
import { readsKeysAt } from '../caveats/reads'
import { decodedObject, outlineOf, type ServedObject } from './servedObject'

/** These bound the work of one request, also if a selector matches nothing. */
const maxKeys = 1_000
const maxBytes = 8 * 1024 * 1024

const approximateNote =
  'Retention removed routine writes, so some objects are shown in their last kept version. Their status may have differed.'
const omittedNote = 'Retention removed the state of some objects at that time, so they are not listed.'
const unreadNote = 'The values of some objects are encrypted or not stored, so they have only a name.'

/** Lists the Kubernetes objects of one resource at a point in history, in key order. */
export async function objects(scope: Scope, input: InputOf<'objects'>): Promise<AnswerOf<'objects'>> {
  const cluster = await clusterOf(scope, input.cluster)
  const isSelected = selectionOf(input)
  const folder = folderOf(scope, cluster, input.prefix)
  const key = input.name === undefined ? undefined : bytesOfText(input.prefix + input.name)
  const range = key ? keyRange(key) : prefixRange(input.prefix)
  const point = await pointOf(scope, cluster, input, range)
  requireNamespaceInScope(cluster, point.epoch, folder)
  await readsKeysAt(scope, cluster, key ? { key } : { keyRange: range }, [{ ...point, at: input.at }])

  const [after] = readCursor(input.cursor, 'objects', z.tuple([z.string()])) ?? []
  const limit = input.labelSelector || input.fieldSelector ? maxKeys : input.limit
  const page = { limit: limit + 1, afterKey: after === undefined ? null : bytesOfText(after), withUnknown: true }
  const keys = await scope.reader.keysAt(cluster, point.epoch, point.revision, range, page)
  if (keys.length === 0 && after === undefined) requireReadable(scope, cluster, folder)

  async function read(listed: KeyAtRow): Promise<ServedObject | null> {
    const row = await keptContentAt(scope.reader, cluster, point.epoch, listed.key, point.revision)
    if (row === undefined && key) throw notCovered('Retention removed the state of this object at that time.')
    if (row === undefined) addCaveat(scope, 'expired', omittedNote)
    if (!row || row.op === 'delete') return null
    if (row.isApproximate) addCaveat(scope, 'retention', approximateNote)
    const served = decodedObject(row) ?? (await outlineOf(scope, cluster, row))
    if (!served.object.kind && !served.object.type) addCaveat(scope, 'scope', unreadNote)
    if (input.managedFields === 'true') return served
    return { ...served, object: withoutField(served.object, ['metadata', 'managedFields']) }
  }

  const items: ServedObject[] = []
  let count = 0
  for await (const served of readInBatches(withinBytes(keys.slice(0, limit)), read)) {
    scope.signal?.throwIfAborted()
    count++
    if (served !== null && isSelected(served.object) && items.push(served) === input.limit) break
  }
  const last = count < keys.length ? keys[count - 1] : undefined
  return { items, nextCursor: last ? writeCursor('objects', [Buffer.from(last.key).toString()]) : null }
}

/** Keeps at least one key. */
function withinBytes(keys: readonly KeyAtRow[]): readonly KeyAtRow[] {
  let bytes = 0
  return keys.filter(({ valueBytes }) => {
    bytes += valueBytes
    return bytes - valueBytes < maxBytes
  })
}

function selectionOf({ labelSelector = '', fieldSelector = '' }: InputOf<'objects'>) {
  const labels = parseSelector(labelSelector)
  if (typeof labels === 'string') throw badRequest('labelSelector', labels)
  const fields = parseFieldSelector(fieldSelector)
  return (object: JsonObject) => matchesFields(fields, object) && matchesSelector(labels, labelsOf(object))
}

/** `namespace` is null for a cluster-scoped resource, and undefined if the prefix leaves it open. */
type Folder = Pick<ParsedKey, 'resource' | 'group'> & { readonly namespace: string | null | undefined }

function folderOf(scope: Scope, cluster: ClusterRow, prefix: string): Folder {
  const roots = keyPrefixes(kubernetesPrefixesOf(scope, cluster))
  const direct = parseKeyText(`${prefix}x`, roots)
  const parsed = direct ?? parseKeyText(`${prefix}x/x`, roots)
  if (parsed === null || !prefix.endsWith('/'))
    throw badRequest('prefix', 'prefix must be that of a Kubernetes resource, such as /registry/pods/.')
  const isBuiltIn = [...builtInResources.values()].some(({ resource }) => resource === parsed.resource)
  return { ...parsed, namespace: direct?.namespace ?? (direct !== null && isBuiltIn ? null : undefined) }
}

async function pointOf(
  scope: Scope,
  cluster: ClusterRow,
  { at, revision, epoch }: InputOf<'objects'>,
  range: KeyBounds,
) {
  const asked = await resolveCoveredPoint(scope, cluster, at, { epoch, range })
  if (revision === undefined) return asked
  return { ...(await resolveCoveredPoint(scope, cluster, revision, { epoch, range })), uncertain: asked.uncertain }
}

const notCovered = (message: string) => new AppError('NOT_COVERED', message, { detail: { nearest: null } })

/** The resolution of a point checks only the key prefixes of a scope. */
function requireNamespaceInScope({ epochs }: ClusterRow, epoch: number, { namespace }: Folder): void {
  const recorded = epochs.find((one) => one.epoch === epoch)?.scope
  if (recorded === undefined || namespace === undefined) return
  const isIncluded = recorded.namespaces.length === 0 || recorded.namespaces.includes(namespace ?? '')
  if (isIncluded && !recorded.excludeNamespaces.includes(namespace ?? '')) return
  throw notCovered(`These objects are outside the recorded scope, which is ${scopeText(recorded)}.`)
}

/** A resource that could never be read has no keys, which does not mean that it had no objects. */
function requireReadable(scope: Scope, cluster: ClusterRow, { resource, group, namespace }: Folder): void {
  const { unreadable = [], outdatedResources = [] } = snapshotOf(cluster, scope.nowMs)?.document ?? {}
  const name = resource.includes('.') || group === '' ? resource : `${resource}.${group}`
  const found = unreadable.find((one) => {
    const [plural = '', within] = one.resource.split('/').reverse()
    const isAsked = coversResource(plural, name) && !one.except?.includes(name)
    const wasRecorded = outdatedResources.some((other) => other.resource === one.resource)
    return isAsked && !wasRecorded && (within === undefined || within === (namespace ?? within))
  })
  if (found) throw notCovered(`${found.resource} is not recorded: ${unreadableCause(found)}.`)
}
