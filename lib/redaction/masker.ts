import { createRedactor } from '../applications'
import type { ClusterRedaction } from '../config/clusters/redactSettings'
import { createBoundedCache } from '../core/boundedCache'
import { byteText } from '../core/text/byteText'
import { findHints } from '../kubernetes/redact/detect/hideCredentials'
import type { KeySubject } from '../kubernetes/redact/redactor'
import type { ChangeRow, ClusterRef, StoreReader } from '../store'
import type { EarlierText } from '../store/interfaces/alerts'
import type { MessageMasker } from '../store/interfaces/purge'
import { type ChangeMasker, createChangeMasker } from './changeMasker'
import { earlierTextMasker } from './earlierTextMasker'
import { createMessageMasker } from './messageMasker'
import { createNameMasker, type NameMasker } from './redactedNames'

/** Applies the current redaction rules to a stored change. Both masking on read and purging use the result. */
export interface Masker extends MessageMasker, NameMasker {
  readonly mask: ChangeMasker
  /** Whether a redaction rule covers this key. If so, the summaries of its changes may quote redacted text. */
  covers(key: Uint8Array): boolean
  /** Whether a summary from before today's detector can quote a credential that only its value shows to be one. */
  mayQuoteGuess(key: Uint8Array, summary: string | null, atMs: number): boolean
  /** Whether more than the defaults for every value can apply to a key. `example` is a value of the same resource. */
  mayMatch(key: Uint8Array, example: Uint8Array | null): boolean
  hidesEarlierText(text: EarlierText): Promise<boolean>
  maskValue(key: Uint8Array, value: Uint8Array): Uint8Array | null
  /** What would be stored of a value today, and what its seal would restore. `original` is null without a seal. What `stored` has sealed stays sealed. */
  split(
    key: Uint8Array,
    value: Uint8Array,
    stored?: Uint8Array | null,
  ): { value: Uint8Array | null; original: Uint8Array | null }
  /** Whether a rule names a part that is already a placeholder. */
  namesPlaceholder(key: Uint8Array, value: Uint8Array): boolean
}

const coveredKeysBytes = 256 * 1024

/** `reader` must return the values as stored, so it cannot be a `maskedReader`. */
export function createMasker(
  reader: StoreReader,
  cluster: ClusterRef,
  redaction: ClusterRedaction,
  fingerprintKey: Uint8Array,
  sealingSinceMs = Number.POSITIVE_INFINITY,
): Masker {
  const { redact, kubernetesPrefixes, profiles } = redaction
  const options = { prefixes: kubernetesPrefixes, redact, profiles, fingerprintKey }
  const redactor = createRedactor(options)
  /** A list of changes repeats few keys. New rules get a new masker, so these results cannot become outdated. */
  const coveredKeys = createBoundedCache<string, boolean>(coveredKeysBytes)
  const types = new WeakMap<Uint8Array, KeySubject['type']>()
  const redacted = (key: Uint8Array, value: Uint8Array | null) =>
    value && redactor.redact(redactor.subjectOf(key, value), value)

  function mayQuoteGuess(key: Uint8Array, summary: string | null, atMs: number): boolean {
    if (summary === null || atMs >= sealingSinceMs) return false
    // The summary of a file quotes its changed lines, without the name above them. Others name their field.
    const { parsed } = redactor.subjectOf(key, null)
    return parsed === null || parsed.resource === 'configmaps' || findHints(Buffer.from(summary)).length > 0
  }

  const mask = createChangeMasker(reader, cluster, redaction, redactor, options, mayQuoteGuess)

  async function hasCredential(change: ChangeRow, isQuoted: boolean): Promise<boolean> {
    const { key, op, summary, atMs, isSealed } = change
    if (isSealed) return true
    if (op === 'delete' || !(isQuoted || mayQuoteGuess(key, summary, atMs))) return false
    return (await mask({ ...change, value: await reader.valueWritten(cluster, change) })) !== null
  }

  return {
    ...createMessageMasker(reader, cluster, redaction, redactor),
    ...createNameMasker(reader, cluster, redaction, redactor),
    mask,
    hidesEarlierText: earlierTextMasker(reader, cluster, redaction, redactor, hasCredential),
    covers(key) {
      const text = byteText(key)
      const known = coveredKeys.get(text)
      if (known !== undefined) return known
      const isCovered = redactor.covers(redactor.subjectOf(key, null))
      coveredKeys.set(text, isCovered, text.length)
      return isCovered
    },
    mayMatch(key, example) {
      const subject = redactor.subjectOf(key, null)
      if (subject.isSecret || redactor.covers(subject)) return true
      // A rule for a resource also matches by the kind in a value. Only Kubernetes keeps each kind under its own keys.
      if (subject.parsed === null)
        return Boolean(redact?.credentialConfigMaps || redact?.rules.some(({ resource }) => resource))
      if (example === null) return false
      if (!types.has(example)) types.set(example, redactor.subjectOf(key, example).type)
      return redactor.covers({ ...subject, type: types.get(example) ?? null })
    },
    mayQuoteGuess,
    split(key, value, stored) {
      const subject = redactor.subjectOf(key, value)
      const kept = redactor.destroy(subject, value) ?? value
      if (typeof kept === 'string') return { value: null, original: null }
      const hidden = redactor.hideGuesses(subject, kept, stored)
      return hidden === null ? { value: kept, original: null } : { value: hidden, original: kept }
    },
    namesPlaceholder(key, value) {
      const subject = redactor.subjectOf(key, value)
      if (!redactor.covers(subject)) return false
      // Rules skip placeholders. The disguise keeps the length, which protobuf needs.
      const disguised = Buffer.from(byteText(value).replaceAll('redacted, ', 'Redacted, '), 'latin1')
      return redactor.destroy(subject, disguised) !== null
    },
    maskValue(key, value) {
      const kept = redacted(key, value)
      return typeof kept === 'string' ? null : (kept ?? value)
    },
  }
}
