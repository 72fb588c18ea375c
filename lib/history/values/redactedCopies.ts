/** Compares two wholly redacted values in different environments, where UIDs and namespaces make all stored bytes differ. */
import { withoutOwnerMarks } from '../../applications/ownerMarks'
import { notComparable } from '../../core/text/placeholderText'
import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import { objectAt } from '../../kubernetes/decode/fields'
import { metadataOf } from '../../kubernetes/decode/identity'
import { compareFingerprints, contentFingerprintOf } from '../../kubernetes/redact/fingerprint'
import type { ValueRow } from '../../store/store'
import type { ComparedVersion } from './comparableVersions'
import { secretMetadataOf } from './entriesOf'
import { redactedEntries, redactedText } from './redactedText'

type Version = ValueRow | null | undefined

const onlyFingerprintOf = (row: Version) => (row?.value === null && row.op !== 'delete' ? row.fingerprint : null)

/** Names what was not recorded of two such values, and so can differ unseen. Null if there is nothing. */
export function notComparedOf(before: Version, after: Version): string | null {
  const old = onlyFingerprintOf(before)
  const now = onlyFingerprintOf(after)
  if (!before || !after || old === null || now === null) return null
  const compared = compareFingerprints(old, now)
  if (compared === 'same') return null
  if (secretMetadataOf(before) && secretMetadataOf(after)) return 'most annotations of Secrets'
  return compared === 'rewritten' ? 'the labels and annotations of wholly redacted objects' : null
}

export interface RedactedCopy {
  readonly text: string
  readonly object: JsonObject | undefined
}

/** Formats what `compare` compares: the content, and a Secret's type and labels. Null unless both are wholly redacted. */
export function redactedCopies(
  before: ComparedVersion | null,
  after: ComparedVersion | null,
): [RedactedCopy, RedactedCopy] | null {
  const old = onlyFingerprintOf(before)
  const now = onlyFingerprintOf(after)
  if (before === null || after === null || old === null || now === null) return null
  const first = secretMetadataOf(before)
  const second = secretMetadataOf(after)
  const kept: readonly [JsonObject, JsonObject] =
    first && second ? withoutOwnerMarks({ ...first }, { ...second }) : [{}, {}]
  const isChanged = compareFingerprints(old, now) === 'changed'
  const copyOf = (row: ComparedVersion, fingerprint: Uint8Array, secret: JsonObject): RedactedCopy => {
    const [heading = '', ...entries] = redactedText(row).trimEnd().split('\n')
    const content = row.isIncomparable ? notComparable : contentFingerprintOf(fingerprint)
    // The size includes the metadata, so it can differ although the content does not.
    const lines = [isChanged ? heading : `redacted, fingerprint ${content}`, ...entries, ...linesOf(secret)]
    const data = redactedEntries(row)
    return { text: `${lines.join('\n')}\n`, object: data === null ? undefined : { ...secret, data } }
  }
  return [copyOf(before, old, kept[0]), copyOf(after, now, kept[1])]
}

/** Each name has a space, which the name of an entry cannot have. */
function linesOf(secret: JsonObject): string[] {
  const fields = ['type', 'immutable'].flatMap((name) => (name in secret ? `Secret ${name}: ${secret[name]}` : []))
  const named = (noun: string) =>
    Object.entries(objectAt(metadataOf(secret), `${noun}s`))
      .map(([name, value]) => `${noun} ${name}: ${JSON.stringify(value).slice(1, -1)}`)
      .sort()
  return [...fields, ...named('label'), ...named('annotation')]
}
