import type { KeyEvent } from '../../etcd'
import type { LastChange, LiveKey } from '../../store'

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
  if (recorded.isDelete) {
    return found === undefined ? null : `${key} was recorded as deleted at ${revision}, but etcd still has it`
  }
  const recordedText = `${key} was recorded with version ${recorded.version} at ${revision}`
  if (found === undefined) return `${recordedText}, but etcd does not have it`
  if (found.version !== recorded.version) return `${recordedText}, but etcd has version ${found.version}`
  if (found.modRevision !== recorded.revision || found.createRevision !== recorded.createRevision) {
    return `${recordedText}, but etcd has another write from revision ${found.modRevision}`
  }
  return isSameValue(recorded, found) ? null : `${recordedText}, but etcd has a different value`
}

/** Redacted values are compared only by length, because the redaction rules and key may have changed. */
function isSameValue({ value, fingerprint, valueBytes }: LastChange, found: KeyEvent): boolean {
  if (value === null || fingerprint !== null) return valueBytes === found.value.byteLength
  return Buffer.compare(value, found.value) === 0
}

export interface HistoryMismatch {
  readonly reason: string
  /**
   * Null if the contradiction is certain. Otherwise, the revision of a change to the key that etcd has and the
   * recording lacks. The watch may have lost that event, so it is a contradiction only if another change is recorded at
   * this revision.
   */
  readonly ifRecordedAt: bigint | null
}

/**
 * Compares a key that was read at a later revision with its recorded state. `known` is undefined if the key is not live
 * in the recorded history, which is complete up to `through`.
 */
export function contradictionInSnapshot(
  found: KeyEvent,
  known: LiveKey | undefined,
  through: bigint,
): HistoryMismatch | null {
  const key = formatKey(found.key)
  const unrecordedChange = (revision: bigint): HistoryMismatch | null =>
    revision > through
      ? null
      : { reason: `revision ${revision} changed ${key} in etcd, but another key was recorded`, ifRecordedAt: revision }
  if (known === undefined) return unrecordedChange(found.createRevision)
  const isImpossible =
    found.modRevision < known.modRevision ||
    (found.createRevision === known.createRevision
      ? found.modRevision === known.modRevision
        ? found.version !== known.version
        : found.version <= known.version
      : found.createRevision <= known.modRevision)
  if (isImpossible) {
    const reason = `${key} was recorded with version ${known.version} at revision ${known.modRevision}, but etcd has version ${found.version} from revision ${found.modRevision}`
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
