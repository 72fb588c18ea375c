import type { DiffResponse } from '../../contract'
import { incomparableNote, leaseNote } from '../../format/diffNotes'
import { approximateDiffNote } from '../../format/pruned'
import { isJsonObject } from '../../kubernetes/decode/decodeObject'
import { presentValue } from '../../kubernetes/decode/presentValue'
import { isSecretType } from '../../kubernetes/redact/embeddedSecrets'
import { withoutField } from '../../kubernetes/restore/boundFields'
import type { ChangeRow, ClusterRef, StoreReader, ValueRow } from '../../store/store'
import { keptContentAt, withoutStatus } from '../common/keptValue'
import { comparableVersions } from './comparableVersions'
import { secretMetadataOf } from './entriesOf'
import { leaseDifference } from './leaseDifference'
import { redactedEntries, redactedText } from './redactedText'
import { structuralDiff } from './structuralDiff'

export interface ChangedFields {
  /** The changed fields. An empty path stands for the whole value. */
  readonly fields: readonly DiffResponse['changes'][number][]
  /** Why `fields` does not fully describe the change. Null if it does. */
  readonly note: string | null
  /** Present if the change added or removed a lease. */
  readonly lease?: DiffResponse['lease']
}

/** The full values of the fields that a change set or removed. */
export async function changedFields(
  reader: StoreReader,
  cluster: ClusterRef,
  change: ChangeRow,
  isFirstRead = false,
): Promise<ChangedFields> {
  return fieldsBetween(await versionsAround(reader, cluster, change), change, isFirstRead)
}

type Versions = readonly [previous: ValueRow | null, current: ValueRow | null]

export function versionsAround(reader: StoreReader, cluster: ClusterRef, change: ChangeRow): Promise<Versions> {
  const { epoch, key, revision, op } = change
  const read = async (at: bigint) => (await keptContentAt(reader, cluster, epoch, key, at)) ?? null
  return Promise.all([op === 'create' ? null : read(revision - 1n), op === 'delete' ? null : read(revision)])
}

export function fieldsBetween([previous, current]: Versions, change: ChangeRow, isFirstRead = false): ChangedFields {
  const { revision, op, origin } = change
  if (op !== 'delete' && current?.revision !== revision) return { fields: [], note: 'Retention removed the value.' }
  const [old, now] = comparableVersions(previous, current)
  const [before, after] = [contentOf(old), contentOf(now)]
  const lease = leaseDifference(previous, current)
  const notes = [
    lease === undefined ? null : leaseNote(lease),
    op !== 'create' && before.value === undefined ? 'The previous value is unknown.' : null,
    previous?.isApproximate ? approximateDiffNote : null,
    now?.isIncomparable ? incomparableNote : null,
    isFirstRead ? 'This is the state that the first read found. When it was written is not known.' : null,
    origin === 'resync' && !isFirstRead ? 'Found by a re-list after a gap. It can combine several writes.' : null,
    ...new Set([before.note, after.note]),
  ]
  const [from, to] = [before, after].map(({ value }) => (previous?.isApproximate ? withoutStatus(value) : value))
  return {
    fields: structuralDiff(from, to, Number.POSITIVE_INFINITY),
    note: notes.filter((note) => note !== null).join(' ') || null,
    ...(lease && { lease }),
  }
}

interface Content {
  readonly value: unknown
  readonly note: string | null
  /** Set if `value` only stands for the real one. */
  readonly unreadable?: 'redacted' | 'binary'
}

/** A version as changes compare it and searches read it. */
export function contentOf(row: ValueRow | null): Content {
  if (row === null || row.op === 'delete') return { value: undefined, note: null }
  if (row.value === null) {
    const data = redactedEntries(row)
    const value = data === null ? redactedText(row).trimEnd() : { ...secretMetadataOf(row), data }
    return { value, note: 'The value is redacted.', unreadable: 'redacted' }
  }
  const { encoding, object, text, note } = presentValue(row.key, row.value, row.revision)
  // An earlier etcdscope release may have stored a Secret unredacted if it was outside the known key prefixes.
  if (encoding === 'kubernetes' && isJsonObject(object) && isSecretType(object))
    return { value: 'redacted', note: 'The value is redacted.', unreadable: 'redacted' }
  if (encoding === 'kubernetes' && isJsonObject(object)) {
    // `managedFields` and `resourceVersion` are left out, because they change with every write.
    const value = withoutField(withoutField(object, ['metadata', 'managedFields']), ['metadata', 'resourceVersion'])
    return { value, note }
  }
  const value = object ?? text
  if (value !== undefined) return { value, note }
  return { value: { base64: Buffer.from(row.value).toString('base64') }, note, unreadable: 'binary' }
}
