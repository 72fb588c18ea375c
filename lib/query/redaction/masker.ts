import { createDescriber, createRedactor } from '../../applications'
import type { ClusterRedaction } from '../../config/clusters/redactSettings'
import { hasMark, holdersOf, marksOf } from '../../contract/history/kinds'
import { createBoundedCache } from '../../core/boundedCache'
import { AppError } from '../../core/errors'
import { byteText } from '../../core/text/byteText'
import { rbacResources } from '../../kubernetes/dependencies/rbacObjects'
import { outsideWritePrefix } from '../../kubernetes/describe/outsideWrite'
import { grantFields } from '../../kubernetes/redact/quotedFields'
import type { ClusterRef, PurgeCandidate, PurgedFields, StoreReader } from '../../store'
import type { MessageMasker } from '../../store/interfaces/purge'
import { canRedact } from './canRedact'
import { createErrorMasker, type ErrorMasker } from './errorMasker'
import { createMessageMasker } from './messageMasker'

/** Applies the current redaction rules to a stored change. Both masking on read and purging use the result. */
export interface Masker extends MessageMasker {
  /** Null if the change stays as it is. */
  mask(change: PurgeCandidate): Promise<PurgedFields | null>
  /** Whether a redaction rule covers this key. If so, the summaries of its changes may quote redacted text. */
  covers(key: Uint8Array): boolean
  maskSummary(summary: string | null): string | null
  readonly maskError: ErrorMasker
  /** The gains of an alert quote several roles and bindings, so a rule for any of them hides the whole text. */
  readonly hidesGains: boolean
  maskGains(gains: string): string
  /** Whether the user has configured anything beyond the defaults. */
  readonly hasOwnRules: boolean
  maskValue(key: Uint8Array, value: Uint8Array): Uint8Array | null
}

const coveredKeysBytes = 256 * 1024

/** `reader` must return the values as stored, so it cannot be a `maskedReader`. */
export function createMasker(
  reader: StoreReader,
  cluster: ClusterRef,
  redaction: ClusterRedaction,
  fingerprintKey: Uint8Array,
): Masker {
  const { redact, kubernetesPrefixes, profiles } = redaction
  const options = { prefixes: kubernetesPrefixes, redact, profiles, fingerprintKey }
  const [redactor, describer] = [createRedactor(options), createDescriber(options)]
  /** A list of changes repeats few keys. New rules get a new masker, so these results cannot become outdated. */
  const coveredKeys = createBoundedCache<string, boolean>(coveredKeysBytes)
  const redacted = (key: Uint8Array, value: Uint8Array | null) =>
    value && redactor.redact(redactor.subjectOf(key, value), value)
  const coversRbac = rbacResources.some((resource) => canRedact(redaction, { resource }, grantFields))
  const maskSummary = (summary: string | null) => summary && redactor.redactText(summary)

  async function previousOf({ epoch, key, revision, op }: PurgeCandidate) {
    if (op !== 'update') return null
    const row = await reader.valueAt(cluster, epoch, key, revision - 1n).catch((error: unknown) => {
      if (error instanceof AppError && error.code === 'NOT_COVERED') return null
      throw error
    })
    return row?.op === 'delete' ? null : row
  }

  const describe = (
    key: Uint8Array,
    value: Uint8Array,
    leaseId: bigint,
    before: PurgedFields | null,
    created: boolean,
  ) =>
    describer.describe({
      op: 'put',
      key,
      value,
      leaseId,
      created,
      previous: before?.value ?? null,
      previousFingerprint: before?.fingerprint ?? null,
    })

  /** Whether the summary may quote a credential that this change removed, although the new value has none. */
  async function quotesRemoved(change: PurgeCandidate): Promise<boolean> {
    const { key, value, op } = change
    if (op !== 'update' || !hasMark(change, 'value-removed')) return false
    if (!redactor.covers(redactor.subjectOf(key, value))) return false
    const previous = await previousOf(change)
    return previous === null || previous.fingerprint !== null || redacted(key, previous.value) !== null
  }

  return {
    maskSummary,
    ...createMessageMasker(reader, cluster, redaction, redactor),
    maskError: createErrorMasker(reader, cluster, redaction, redactor),
    hasOwnRules: Boolean(redact?.rules.length || redact?.credentialConfigMaps || profiles?.length),
    hidesGains: coversRbac,
    maskGains: (gains) => (coversRbac ? 'Who gained what is redacted.' : redactor.redactText(gains)),
    covers(key) {
      const text = byteText(key)
      const known = coveredKeys.get(text)
      if (known !== undefined) return known
      const isCovered = redactor.covers(redactor.subjectOf(key, null))
      coveredKeys.set(text, isCovered, text.length)
      return isCovered
    },
    maskValue(key, value) {
      const kept = redacted(key, value)
      return typeof kept === 'string' ? null : (kept ?? value)
    },
    async mask(change) {
      const { key, value, fingerprint, leaseId } = change
      const isExposed = redacted(key, value) !== null
      if (value === null || !(isExposed || (await quotesRemoved(change)))) {
        const holders = holdersOf(change)
        return withTexts(
          change,
          maskSummary(change.summary),
          holders && { from: maskSummary(holders.from), to: maskSummary(holders.to) },
        )
      }
      const stored = await previousOf(change)
      const previous =
        stored?.value && redacted(key, stored.value) ? describe(key, stored.value, leaseId, null, true) : stored
      const now = describe(key, value, leaseId, previous, change.op === 'create')
      // Keep the "written outside the apiserver" prefix. Such a write can be detected only while it is recorded.
      const wasOutside = hasMark(change, 'outside-write') && !now.marks?.includes('outside-write')
      const summary = wasOutside ? `${outsideWritePrefix}: ${now.summary}` : now.summary
      if (!isExposed) return withTexts(change, summary, now.holders)
      // Prefer the stored fingerprint, because it was computed from the original value in etcd.
      return {
        value: now.value,
        fingerprint: fingerprint ?? now.fingerprint,
        summary,
        marks: marksOf(change),
        holders: now.holders,
      }
    },
  }
}

/** Returns null if the texts are unchanged. An old row gets its marks, because its new summary no longer defines them. */
function withTexts(
  change: PurgeCandidate,
  summary: string | null,
  holders: PurgedFields['holders'],
): PurgedFields | null {
  const stored = holdersOf(change)
  if (summary === change.summary && holders?.from === stored?.from && holders?.to === stored?.to) return null
  return { value: change.value, fingerprint: change.fingerprint, summary, marks: marksOf(change), holders }
}
