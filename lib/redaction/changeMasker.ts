import { createDescriber, type Describer } from '../applications'
import { busyNote } from '../applications/describePlain'
import { profilesWith } from '../applications/profiles'
import { recognize } from '../applications/recognize'
import type { DescriberOptions } from '../applications/redactor'
import type { ClusterRedaction } from '../config/clusters/redactSettings'
import { hasMark } from '../contract/history/kinds'
import { versionAt } from '../history/applications/applicationKeys'
import { plainResourceOfText, textOfKey } from '../kubernetes/decode/parseKey'
import { outsideWritePrefix } from '../kubernetes/describe/outsideWrite'
import { deletionFields } from '../kubernetes/redact/quotedFields'
import type { Redactor } from '../kubernetes/redact/redactor'
import type { ClusterRef, PurgeCandidate, PurgedFields, StoreReader, ValueRow } from '../store'
import { canRedact, hasOwnRules } from './canRedact'
import { mayQuoteRedacted } from './mayQuoteRedacted'
import { traceText } from './traceText'

export interface MaskedChange {
  readonly fields: PurgedFields
  /**
   * Set if the previous version has expired, so that the hidden summary can be harmless. `kept` is what a purge stores
   * by default, or null to leave the change as it is.
   */
  readonly unchecked?: { readonly kept: PurgedFields | null }
}

/** Returns null if the change stays as it is. */
export type ChangeMasker = (change: PurgeCandidate) => Promise<MaskedChange | null>

/** Describes an exposed change again from its redacted values (ADR 0003). `reader` must return the values as stored. */
export function createChangeMasker(
  reader: StoreReader,
  cluster: ClusterRef,
  redaction: ClusterRedaction,
  redactor: Redactor,
  options: DescriberOptions,
  mayQuoteGuess: (key: Uint8Array, summary: string | null, atMs: number) => boolean,
): ChangeMasker {
  const describer = createDescriber(options)
  const profiles = profilesWith(options.profiles)
  let withoutRules: Describer | undefined
  function describerWithoutRules(): Describer {
    withoutRules ??= createDescriber({ ...options, redact: undefined })
    return withoutRules
  }
  const isExposed = (key: Uint8Array, value: Uint8Array | null) =>
    value !== null && redactor.redact(redactor.subjectOf(key, value), value) !== null
  const isRedacted = ({ key, value, fingerprint }: ValueRow) => fingerprint !== null || isExposed(key, value)
  const maskText = (text: string | null) => text && redactor.redactText(text)

  const versionBefore = ({ epoch, key, revision }: PurgeCandidate) =>
    versionAt({ reader, cluster, epoch }, key, revision - 1n)

  async function previousOf(change: PurgeCandidate) {
    const row = change.op === 'create' ? null : await versionBefore(change)
    return row?.op === 'delete' ? null : row
  }

  function describe(change: PurgeCandidate, stored: ValueRow | null, by = describer, isInOrder = false): PurgedFields {
    const { op, key, value, valueBytes, leaseId, epoch, revision } = change
    const created = { op: 'put', key, leaseId, created: true, previous: null, previousFingerprint: null } as const
    const previous =
      stored?.value && isExposed(key, stored.value) ? by.describe({ ...created, value: stored.value }) : stored
    const now = by.describe({
      op: op === 'delete' ? 'delete' : 'put',
      key,
      value: value ?? new Uint8Array(),
      valueBytes,
      leaseId,
      created: op === 'create',
      previous: previous?.value ?? null,
      previousFingerprint: previous?.fingerprint ?? null,
      previousLeaseId: stored?.leaseId ?? leaseId,
      ...(isInOrder && { position: { epoch, revision } }),
    })
    // Keep the "written outside the apiserver" prefix. Such a write can be detected only while it is recorded.
    const wasOutside = hasMark(change, 'outside-write') && !now.marks?.includes('outside-write')
    const note = change.summary?.endsWith(busyNote) ? busyNote : ''
    // The describer counts each read as a write, so only the stored summary says whether the key became busy.
    const summary = now.summary && `${now.summary.replace(busyNote, '')}${note}`
    return {
      value: now.value,
      // Prefer the stored fingerprint, because it was computed from the original value in etcd.
      fingerprint: change.fingerprint ?? now.fingerprint,
      summary: wasOutside ? `${outsideWritePrefix}: ${summary}` : summary,
      marks: change.marks,
      holders: now.holders,
    }
  }

  /** Whether the summary may quote a redacted value that only the previous version has. */
  async function quotesRemoved(change: PurgeCandidate): Promise<boolean> {
    const { key, value, op, summary, atMs } = change
    // A credential can have been replaced by a reference.
    if (op === 'update' && value !== null && mayQuoteGuess(key, summary, atMs)) {
      const previous = await previousOf(change)
      if (previous !== null && isRedacted(previous)) return true
    }
    const isPossible = op === 'delete' ? hasOwnRules(redaction) : value !== null && hasMark(change, 'value-removed')
    if (op === 'create' || !isPossible) return false
    const subject = redactor.subjectOf(key, value)
    if (!redactor.covers(subject)) return false
    if (op === 'delete' && subject.parsed !== null && !canRedact(redaction, subject.parsed, deletionFields))
      return false
    const previous = await previousOf(change)
    return previous === null || isRedacted(previous)
  }

  function withPatterns(change: PurgeCandidate): PurgedFields {
    const holders = change.holders
    return {
      value: change.value,
      fingerprint: change.fingerprint,
      summary: maskText(change.summary),
      marks: change.marks,
      holders: holders && { ...holders, from: maskText(holders.from), to: maskText(holders.to) },
    }
  }

  /** Whether the summary is the one that the change gets without a previous version, and without the user's rules. */
  function needsNoPrevious(change: PurgeCandidate): boolean {
    // A deletion's row does not say whether its key had a lease.
    const leaseIds = change.op === 'delete' ? [change.leaseId, 1n] : [change.leaseId]
    const summaries = leaseIds.map((leaseId) => describe({ ...change, leaseId }, null, describerWithoutRules()).summary)
    return summaries.includes(change.summary)
  }

  /** The creation of a leader key can also name the holder before it. */
  function mayBeHandover(change: PurgeCandidate): boolean {
    const { key, op, value, leaseId } = change
    if (op !== 'create' || value === null || !hasOwnRules(redaction) || !describer.isPlain(key)) return false
    const found = recognize(profiles, { key: textOfKey(key), leaseId, values: [value] })
    if (found?.rule.role !== 'leader') return false
    // A key that was recorded before its profile existed has an ordinary summary.
    if (found.rule.resource !== undefined && change.resource === plainResourceOfText(textOfKey(key))) return false
    return redactor.covers(redactor.subjectOf(key, value)) && !needsNoPrevious(change)
  }

  async function maskHandover(change: PurgeCandidate, hasNewValue: boolean): Promise<MaskedChange> {
    const alone = describe(change, null)
    const stored = hasNewValue ? { ...alone, summary: maskText(change.summary) } : withPatterns(change)
    const deletion = await versionBefore(change)
    const released = deletion?.op === 'delete' ? await previousOf(deletion) : null
    if (deletion !== null && released !== null) {
      if (!hasNewValue && !isRedacted(released)) return { fields: stored }
      // The describer remembers the holder of the deleted key.
      describe(deletion, released, describer, true)
      return { fields: { ...stored, summary: describe(change, null, describer, true).summary } }
    }
    const fields = { ...stored, summary: alone.summary }
    const hidesNewHolder = alone.summary !== describe(change, null, describerWithoutRules()).summary
    if (hidesNewHolder || alone.summary === change.summary) return { fields }
    // The earlier name has expired, and can have come from a redacted field that this value does not have.
    return { fields, unchecked: { kept: hasNewValue || hasOtherTexts(change, stored) ? stored : null } }
  }

  return async (change) => {
    const { key, op, summary } = change
    const hasNewValue = isExposed(key, change.value)
    const changed = (fields: PurgedFields) => (hasNewValue || hasOtherTexts(change, fields) ? fields : null)
    const checked = (fields: PurgedFields) => (changed(fields) === null ? null : { fields })
    if (mayBeHandover(change)) {
      const masked = await maskHandover(change, hasNewValue)
      return changed(masked.fields) && masked
    }
    if (!hasNewValue && !(await quotesRemoved(change))) return checked(withPatterns(change))
    // A summary that follows from the key alone quotes no value.
    if (op === 'delete' && needsNoPrevious(change)) return checked(withPatterns(change))

    const previous = await previousOf(change)
    const described = describe(change, previous)
    const { value, fingerprint } = hasNewValue ? described : change
    const fields = { ...described, value, fingerprint }
    const isWhollyRedacted = hasNewValue && value === null
    if (previous !== null || op === 'create' || isWhollyRedacted || summary === null) return checked(fields)
    if (!hasOtherTexts(change, fields) || needsNoPrevious(change)) return checked(fields)

    // The previous version has expired.
    const kept = { ...withPatterns(change), value, fingerprint }
    const versions = change.value && value && ([change.value, value] as const)
    if (versions && !hasMark(change, 'value-removed') && !mayQuoteRedacted(summary, ...versions)) return checked(kept)
    if (change.value && traceText(redactor, key, change.value, summary).isRemoved) return checked(fields)
    // Only a pattern applies to this key, and it finds its matches in the summary too.
    if (!redactor.covers(redactor.subjectOf(key, change.value))) return checked(kept)
    // The mark keeps the summary hidden after the value is purged.
    const marks = [...new Set([...change.marks, 'value-removed'] as const)]
    return { fields, unchecked: { kept: changed(hasNewValue ? { ...kept, marks } : kept) } }
  }
}

function hasOtherTexts(change: PurgeCandidate, { summary, holders }: PurgedFields): boolean {
  const stored = change.holders
  return summary !== change.summary || holders?.from !== stored?.from || holders?.to !== stored?.to
}
