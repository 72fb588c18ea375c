import type { KeyEvent } from '../../etcd'
import type { LastChange, StoreWriter } from '../../store'

/**
 * Detects that a cluster's history differs from the recorded one. That happens if the cluster was restored from a
 * backup or runs on a copy of its data, and has reused recorded revisions. Its ID, head and term may look unchanged.
 *
 * The only proof is a recorded change that the cluster's own history rules out. Later writes and deletes prove nothing.
 * A change that is missing from the recording proves nothing either, because some etcd versions lose watch events.
 */

/**
 * Compares a recorded change with the key in the cluster at the same revision. `found` is undefined if the key did not
 * exist. Returns a description of the contradiction, or null.
 */
export function contradictionAtRevision(recorded: LastChange, found: KeyEvent | undefined): string | null {
  const key = formatKey(recorded.key)
  const revision = `revision ${recorded.revision}`
  if (recorded.isDelete) return found === undefined ? null : `${revision} deleted ${key} in the record and holds it now`
  const recordedText = `${revision} held ${key} version ${recorded.version} in the record`
  if (found === undefined) return `${recordedText} and does not hold it now`
  if (found.version !== recorded.version) return `${recordedText} and holds version ${found.version} now`
  if (found.modRevision !== recorded.revision || found.createRevision !== recorded.createRevision) {
    return `${recordedText} and holds one that was written at revision ${found.modRevision} now`
  }
  return isSameValue(recorded, found) ? null : `${recordedText} and holds another value now`
}

/** Redacted values are compared only by length, because the redaction rules and key may have changed. */
function isSameValue({ value, fingerprint, valueBytes }: LastChange, found: KeyEvent): boolean {
  if (value === null || fingerprint !== null) return valueBytes === found.value.byteLength
  return Buffer.compare(value, found.value) === 0
}

export interface Contradiction {
  readonly reason: string
  /**
   * Set if the key has a change at this revision that was not recorded. The watch may have lost that event, so the
   * history conflicts only if a different change is recorded at the revision. Null if the conflict is certain.
   */
  readonly ifRecordedAt: bigint | null
}

type LiveKey = Awaited<ReturnType<StoreWriter['liveKeys']>>[number]

/**
 * Compares a key that was read at a later revision with its recorded state. `known` is undefined if the key is not live
 * in the recorded history, which is complete up to `through`.
 */
export function contradictionInSnapshot(
  found: KeyEvent,
  known: LiveKey | undefined,
  through: bigint,
): Contradiction | null {
  const key = formatKey(found.key)
  const unrecordedChange = (revision: bigint): Contradiction | null =>
    revision > through
      ? null
      : { reason: `revision ${revision} changed something else in the record and ${key} now`, ifRecordedAt: revision }
  if (known === undefined) return unrecordedChange(found.createRevision)
  const isImpossible =
    found.modRevision < known.modRevision ||
    (found.createRevision === known.createRevision
      ? found.modRevision === known.modRevision
        ? found.version !== known.version
        : found.version <= known.version
      : found.createRevision <= known.modRevision)
  if (isImpossible) {
    const reason = `revision ${known.modRevision} held ${key} version ${known.version} in the record, and it is version ${found.version} of revision ${found.modRevision} now`
    return { reason, ifRecordedAt: null }
  }
  if (found.modRevision === known.modRevision) return null
  return unrecordedChange(found.createRevision === known.createRevision ? found.modRevision : found.createRevision)
}

/** Formats key bytes as one line of text for a message. */
function formatKey(key: Uint8Array): string {
  const text = Buffer.from(key)
    .toString('utf8')
    .replace(/\p{Cc}/gu, '·')
  return text.length <= 200 ? text : `${text.slice(0, 200)}…`
}
