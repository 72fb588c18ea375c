import type { Significance } from '../../contract/history/change'
import { isEqualJson } from '../../core/json/isEqualJson'
import { readFingerprint } from '../redact/fingerprint'
import { entriesSummary, type SecretEntry } from '../redact/secretEntries'
import { unknownChange, withUnknownParts } from './unknownParts'

/** Describes two redacted values whose fingerprints have different keys, by their names, lengths and labels. */
export function describeAcrossKeys(
  before: Uint8Array,
  after: Uint8Array,
): { readonly significance: Significance; readonly summary: string } {
  const [old, now] = [readFingerprint(before), readFingerprint(after)]
  const summary = entriesSummary(byLength(old.entries), byLength(now.entries))
  if (summary !== null) return withUnknownParts({ significance: 'spec', summary })
  if (old.secret === null || now.secret === null || isEqualJson(old.secret.metadata, now.secret.metadata))
    return unknownChange
  return withUnknownParts({ significance: 'metadata', summary: 'labels or other metadata changed' })
}

const byLength = (entries: readonly SecretEntry[] | null) =>
  entries?.map((entry) => ({ ...entry, fingerprint: Buffer.from(String(entry.valueBytes)) })) ?? null
