/**
 * Describes a change of a Secret or another redacted value, and discards the value. The manager and write time are read
 * first. Only fingerprints, Secret entry names and sizes are returned. The last-applied annotation and Helm payloads
 * are part of the value, so they are discarded too.
 */

import type { ChangeOp, Significance } from '../../contract/history/change'
import { decodeStored } from '../decode/decodedObjectCache'
import type { JsonObject } from '../decode/decodeObject'
import { describeReencryption, type Reencryption, reencryption, storedFormOf } from '../decode/encryptionAtRest'
import {
  type Comparison,
  compareFingerprints,
  fingerprintOf,
  type ParsedFingerprint,
  readFingerprint,
} from '../redact/fingerprint'
import { entriesSummary } from '../redact/secretEntries'
import { isHelmReleaseType } from '../redact/secretMetadata'
import { describeAcrossKeys } from './acrossKeys'
import type { ChangeToDescribe, Described } from './described'
import { latestManager } from './managedFields'
import { truncateSummary } from './objectSummary'
import { arrow, deletionRequested, hasDeletionTimestamp } from './phrases'
import { sizeText } from './sizeText'
import { writeTimeOf } from './writeTime'

/** The start of the summary of a value that is redacted as a whole. */
export const redactedValueSummary = 'value redacted'

export function describeRedacted(
  change: ChangeToDescribe,
  of: Pick<Described, 'resource' | 'namespace' | 'name'>,
  fingerprintKey: Uint8Array,
  keepMetadata = false,
): Described {
  const common = { ...of, value: null }
  if (change.op === 'delete') {
    return {
      op: 'delete',
      ...common,
      manager: null,
      significance: 'spec',
      summary: 'deleted, value was redacted',
      fingerprint: null,
      written: null,
    }
  }
  const { object } = decodeStored(change.value)
  const fingerprint = fingerprintOf(fingerprintKey, change.value, object, keepMetadata)
  const compared =
    change.created || change.previousFingerprint === null
      ? null
      : compareFingerprints(change.previousFingerprint, fingerprint)
  const op: ChangeOp = change.created ? 'create' : 'update'
  const encrypted = compared === 'changed' ? detectReencryption(change) : null
  if (encrypted !== null) {
    return { op, ...common, manager: null, ...describeReencryption(encrypted), fingerprint, written: null }
  }
  const { significance, summary } = describeComparison(change, compared, fingerprint)
  return {
    op,
    ...common,
    manager: object === null || compared === 'same' ? null : managerOf(object, change.previousFingerprint, fingerprint),
    significance,
    summary: hasDeletionTimestamp(object) ? `${summary}, ${deletionRequested}` : summary,
    marks: hasDeletionTimestamp(object) ? ['deletion-requested'] : undefined,
    fingerprint,
    written: object === null ? null : writeTimeOf(object, null, change.created),
  }
}

function describeComparison(
  { created, value, valueBytes = value.length, previousFingerprint }: ChangeToDescribe,
  compared: Comparison | null,
  fingerprint: Uint8Array,
): { significance: Significance; summary: string } {
  const sized = (text: string) => `${redactedValueSummary}, ${sizeText(valueBytes)}, ${text}`
  if (compared === null || previousFingerprint === null)
    return { significance: 'spec', summary: sized(created ? 'created' : verbs.changed) }
  if (compared === 'unknown') {
    const { significance, summary } = describeAcrossKeys(previousFingerprint, fingerprint)
    return { significance, summary: truncateSummary(sized(summary)) }
  }
  const entries = compared === 'changed' ? entriesChanged(previousFingerprint, fingerprint) : null
  return { significance: significances[compared], summary: entries ?? sized(verbs[compared]) }
}

/**
 * Detects a change of encryption at rest. The previous value was discarded, so its encryption is read from its
 * fingerprint. A fingerprint records the content length only for an encrypted value.
 */
function detectReencryption({ previousFingerprint, value }: ChangeToDescribe): Reencryption | null {
  if (previousFingerprint === null) return null
  const before = readFingerprint(previousFingerprint)
  // Fingerprints from older etcdscope versions do not include encryption details.
  if (before.encryption === null && before.entries === null) return null
  return reencryption({ encryption: before.encryption, bytes: null }, storedFormOf(value))
}

function entriesChanged(before: Uint8Array, after: Uint8Array): string | null {
  const [old, now] = [readFingerprint(before), readFingerprint(after)]
  return helmSummary(old, now) ?? entriesSummary(old.entries, now.entries)
}

/** Helm keeps a release in a single entry, whose name says nothing. It rewrites that entry with each new status. */
function helmSummary(before: ParsedFingerprint, after: ParsedFingerprint): string | null {
  if (!isHelmReleaseType(after.secret?.type)) return null
  const [from, to] = [before, after].map(({ secret }) => secret?.metadata.labels?.status)
  const shown = from !== undefined && to !== undefined && from !== to ? arrow(from, to) : null
  return shown === null ? null : `Helm release status ${shown}`
}

/** A write that only removes leaves no entry in managedFields, so the newest entry is that of an earlier writer. */
function managerOf(object: JsonObject, previous: Uint8Array | null, current: Uint8Array): string | null {
  if (previous === null) return latestManager(object, [])
  const [before, after] = [readFingerprint(previous), readFingerprint(current)]
  const paths = setPaths(before, after)
  const sizeOf = ({ entries, secret }: ParsedFingerprint) =>
    (entries?.length ?? 0) + Object.keys(secret?.metadata.labels ?? {}).length
  return paths.length === 0 && sizeOf(after) < sizeOf(before) ? null : latestManager(object, paths)
}

/** The labels and entries of a Secret that this write added or replaced. */
function setPaths(before: ParsedFingerprint, after: ParsedFingerprint): string[][] {
  const labels = Object.entries((before.secret && after.secret?.metadata.labels) ?? {}).filter(
    ([name, value]) => before.secret?.metadata.labels?.[name] !== value,
  )
  const entries = ((before.keyTag === after.keyTag && before.entries && after.entries) || []).filter(
    ({ name, fingerprint }) =>
      !before.entries?.some((old) => old.name === name && Buffer.compare(old.fingerprint, fingerprint) === 0),
  )
  return [...labels.map(([name]) => ['metadata', 'labels', name]), ...entries.map(({ name }) => ['data', name])]
}

const significances: Readonly<Record<'same' | 'rewritten' | 'changed', Significance>> = {
  same: 'none',
  rewritten: 'metadata',
  changed: 'spec',
}
const verbs = {
  same: 'rewritten without a change',
  rewritten: 'same content, only labels or other metadata changed',
  changed: 'changed',
} as const
