import type { AnswerOf, InputOf } from '../../contract'
import { AppError } from '../../core/errors'
import { keyFieldsOf, keyOf, keyRange } from '../../core/text/keyBytes'
import { timeOf } from '../../core/time/instant'
import { approximateValueNote } from '../../format/pruned'
import { addCaveat } from '../../history/common/caveats'
import { resolvePoint } from '../../history/common/resolvePoint'
import { clusterOf, type Scope } from '../../history/common/scope'
import { requireCertain } from '../../history/common/uncertainty'
import { type Content, entriesOf, storedFingerprintOf } from '../../history/values/entriesOf'
import { isJsonObject } from '../../kubernetes/decode/decodeObject'
import { presentValue } from '../../kubernetes/decode/presentValue'
import { alwaysReady } from '../../kubernetes/kinds/objectStatus'
import { statusOf } from '../../kubernetes/kinds/statusOf'
import type { ClusterRow, ValueRow } from '../../store/store'
import { readsState } from '../caveats/reads'
import { sealedFieldsOf, unsealField } from './sealedFields'

/** Values are truncated at this size, because larger ones are unreadable and slow down the browser. */
export const maxDisplayBytes = 2 * 1024 * 1024

/** Returns the value of a key at a point in history. Rejects with NOT_FOUND if the key did not exist. */
export async function value(scope: Scope, input: InputOf<'value'>): Promise<AnswerOf<'value'>> {
  const cluster = await clusterOf(scope, input.cluster)
  const key = keyOf(input)
  const { row, revision } = await versionAt(scope, cluster, key, input.at, { epoch: input.epoch })
  if (!row) throw new AppError('NOT_FOUND', `The key does not exist at revision ${revision}.`, { subject: 'key' })
  if (row.op === 'delete') throw new AppError('NOT_FOUND', `The key ${deletedText(row)}.`, { subject: 'key' })
  const content = contentOf(row, input.raw === 'true')
  if (row.isApproximate) addCaveat(scope, 'retention', approximateValueNote)
  return {
    ...keyFieldsOf(row.key),
    modRevision: String(row.revision),
    createRevision: String(row.createRevision),
    version: String(row.version),
    leaseId: row.leaseId === 0n ? null : String(BigInt.asUintN(64, row.leaseId)),
    at: timeOf(row.atMs),
    valueBytes: row.valueBytes,
    ...content,
    ...(row.isSealed && { sealedFields: sealedFieldsOf(row) }),
    ...(input.unseal !== undefined && { unsealed: await unsealField(scope, cluster, row, input.unseal) }),
    ...(row.isApproximate && { status: null }),
  }
}

/**
 * Returns the newest change of a key at `at`. Inside a gap, it rejects with NOT_COVERED unless the key has a change
 * recorded at exactly that revision. It also rejects if the key changed at an unknown time around `at`.
 */
export async function versionAt(
  scope: Scope,
  cluster: ClusterRow,
  key: Uint8Array,
  at: string,
  options: { parameter?: string; epoch?: number | undefined },
): Promise<{ row: ValueRow | null; revision: bigint; epoch: number }> {
  const point = await resolvePoint(scope, cluster, at, { ...options, range: keyRange(key) })
  const row = await scope.reader.valueAt(cluster, point.epoch, key, point.revision, { orLastKept: true })
  if (point.uncovered && String(row?.revision) !== at) throw point.uncovered
  await requireCertain(scope, cluster, point, { key }, options.parameter)
  await readsState(scope, cluster, { key }, { point: { ...point, at, uncertain: undefined } })
  return { row, revision: point.revision, epoch: point.epoch }
}

/** A deletion that a later read of all keys found has the revision of that read. */
export const deletedText = ({ origin, revision }: ValueRow) =>
  `was deleted at ${origin === 'resync' ? 'or before ' : ''}revision ${revision}`

function contentOf(row: ValueRow, raw: boolean): Content {
  if (row.value === null) {
    return {
      encoding: 'binary',
      redacted: { fingerprint: storedFingerprintOf(row), valueBytes: row.valueBytes, entries: entriesOf(row) },
      truncated: false,
      // A Secret is always reported as ready. Its status depends only on deletionTimestamp, which is not stored.
      status: row.resource === 'secrets' ? alwaysReady() : null,
      note: row.isMasked
        ? 'A redaction rule hides this value. It stays in the database until etcdscope purge removes it.'
        : 'Redacted values are not stored. Their lengths and keyed fingerprints show whether two values are equal.',
    }
  }
  const presented = presentValue(row.key, row.value, row.revision)
  const object = presented.object === undefined ? {} : { object: presented.object }
  const text = presented.text?.slice(0, maxDisplayBytes)
  const withBytes = raw || (text === undefined && presented.object === undefined)
  const bytes = row.value.subarray(0, maxDisplayBytes)
  return {
    encoding: presented.encoding,
    redacted: null,
    note: presented.note,
    status:
      isJsonObject(presented.object) && presented.encoding === 'kubernetes'
        ? statusOf(presented.object, row.atMs)
        : null,
    ...object,
    ...(text === undefined ? {} : { text }),
    ...(withBytes ? { base64: Buffer.from(bytes).toString('base64') } : {}),
    truncated:
      (text !== undefined && text.length < (presented.text ?? '').length) ||
      (withBytes && bytes.length < row.value.length),
  }
}
