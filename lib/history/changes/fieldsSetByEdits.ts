import { createHash } from 'node:crypto'
import { createBoundedCache } from '../../core/boundedCache'
import { stringifyExactJson } from '../../core/json/exactJson'
import { isEqualJson } from '../../core/json/isEqualJson'
import { DecodedObjectCache } from '../../kubernetes/decode/decodedObjectCache'
import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import { objectAt } from '../../kubernetes/decode/fields'
import { metadataOf } from '../../kubernetes/decode/identity'
import { isHook } from '../../kubernetes/dependencies/syncs'
import { readFingerprint } from '../../kubernetes/redact/fingerprint'
import { entryPlaceholders } from '../../kubernetes/redact/placeholder'
import type { ChangeRow, ClusterRef, StoreReader, ValueRow } from '../../store/store'
import { keptContentAt } from '../common/keptValue'
import { perReader } from '../common/readerCache'
import { structuralDiff } from '../values/structuralDiff'
import { existence } from './intendedReversions'

/** Finds the fields that an edit set. A value serves only for comparisons. It is empty if the field was removed. */

export type FieldsSet = readonly [field: string, value: string, changesStatus?: boolean][]

type Reader = Pick<StoreReader, 'valueAt'>

/** Open tabs and rules examine the same edits again. */
const examined = perReader(() => createBoundedCache<string, FieldsSet>(2 * 1024 * 1024))
/** A longer value is replaced by its digest. */
const maxValueLength = 64

/** The changes must be of one key, and newest first. `purges` is the store's count from before this call. */
export async function fieldsSetByEdits(
  reader: Reader,
  cluster: ClusterRef,
  purges: number,
  changes: readonly ChangeRow[],
): Promise<FieldsSet[]> {
  const cache = examined(reader)
  const idOf = ({ epoch, revision, ordinal, atMs }: ChangeRow) =>
    [cluster.id, purges, epoch, revision, ordinal, atMs].join()
  const found = new Map(changes.map((change) => [change, cache.get(idOf(change))]))
  const missing = changes.filter((change) => found.get(change) === undefined)
  const versionAt = ({ epoch, key }: ChangeRow, revision: bigint) =>
    keptContentAt(reader, cluster, epoch, key, revision)
  const written = missing.map((change) => versionAt(change, change.revision))
  const replaced = missing.map((change, at) =>
    isNextVersion(missing[at + 1], change) ? written[at + 1] : versionAt(change, change.revision - 1n),
  )
  const [afters, befores] = await Promise.all([Promise.all(written), Promise.all(replaced)])
  const objectOf = createVersionDecoder()
  for (const [at, change] of missing.entries()) {
    const after = objectOf(afters[at])
    const fields = fieldsSetBy(change.op, objectOf(befores[at]), after)
    found.set(change, fields)
    cache.set(idOf(change), fields, JSON.stringify(fields).length)
  }
  return changes.map((change) => found.get(change) ?? [])
}

const isNextVersion = (older: ChangeRow | undefined, { op, createRevision, version }: ChangeRow) =>
  op === 'update' && older?.createRevision === createRevision && older.version === version - 1n

/** Versions share the decoded fields that are equal, which makes them cheap to decode and to compare. */
function createVersionDecoder() {
  const decoder = new DecodedObjectCache()
  return (row: ValueRow | null | undefined): JsonObject | null => {
    if (row?.value == null) return secretStandIn(row?.fingerprint ?? null)
    const decoded = decoder.decode('', row.value)
    decoder.keep('', row.value, decoded)
    return decoded.object ?? secretStandIn(row.fingerprint)
  }
}

function comparable(value: unknown): string {
  const json = value === undefined ? '' : stringifyExactJson(value)
  return json.length <= maxValueLength ? json : createHash('sha256').update(json).digest('base64')
}

function fieldsSetBy(op: ChangeRow['op'], before: JsonObject | null, after: JsonObject | null): FieldsSet {
  // Every deployment re-creates its hooks, which is not a conflict.
  if (op !== 'update') return isHook(after ?? before) ? [] : [[existence, op]]
  if (before === null || after === null) return []
  const fields = structuralDiff(writableFields(before), writableFields(after)).map(
    (step) => [step.path, comparable(step.after)] as const,
  )
  // An added element can have the index of a removed one.
  const changesStatus = !isEqualJson(before.status, after.status)
  return [...new Map(fields)].map(([field, value]) => [field, value, changesStatus])
}

function writableFields({ status: _status, ...object }: JsonObject): JsonObject {
  const {
    generation: _generation,
    managedFields: _managers,
    resourceVersion: _version,
    ...metadata
  } = metadataOf(object)
  // Each taint is a field of its own, also if it is the first or the last one.
  const spec = object.kind === 'Node' && { spec: { taints: [], ...objectAt(object, 'spec') } }
  return { ...object, metadata, ...spec }
}

/** Builds an object to compare in place of a redacted Secret, with fingerprints as its values. */
function secretStandIn(fingerprint: Uint8Array | null): JsonObject | null {
  if (fingerprint === null) return null
  const parsed = readFingerprint(fingerprint)
  return { metadata: { ...parsed.secret?.metadata }, data: entryPlaceholders(parsed) ?? {} }
}
