/**
 * Summarises how the value of one key differs between two clusters. The two objects were created independently, so only
 * user-defined fields are compared. netSummary.ts compares two versions of the same object instead.
 */
import { areComparable } from '../core/text/placeholderText'
import type { JsonObject } from '../kubernetes/decode/decodeObject'
import { describeAcrossKeys } from '../kubernetes/describe/acrossKeys'
import type { NetDescription } from '../kubernetes/describe/netSummary'
import { changeOfObject } from '../kubernetes/describe/objectChange'
import { updateSummary } from '../kubernetes/describe/objectSummary'
import { unknownChange } from '../kubernetes/describe/unknownParts'
import { compareFingerprints, readFingerprint } from '../kubernetes/redact/fingerprint'
import { entriesSummary } from '../kubernetes/redact/secretEntries'
import { plainUpdate } from './plainSummary'

export interface ClusterSide {
  /** Null if only a fingerprint is stored. */
  readonly value: Uint8Array | null
  readonly fingerprint: Uint8Array | null
  /** The user-defined fields. Null for a non-Kubernetes value, and for an object that a controller generates. */
  readonly object: JsonObject | null
  readonly isObject: boolean
  /** A key with a lease is a session or a lock, not configuration. */
  readonly isLeased: boolean
}

/** `names` are the cluster names. Returns null if the values are equal or only generated objects exist. */
export function describeBetween(
  key: string,
  names: readonly [string, string],
  before: ClusterSide | null,
  after: ClusterSide | null,
): NetDescription | null {
  const sides = [before, after].filter((side) => side !== null)
  if (sides.every(({ isObject, object }) => isObject && object === null)) return null
  const described = differenceOf(key, names, before, after)
  return described !== null && sides.every(({ isLeased }) => isLeased)
    ? { ...described, significance: 'heartbeat' }
    : described
}

function differenceOf(
  key: string,
  [first, second]: readonly [string, string],
  before: ClusterSide | null,
  after: ClusterSide | null,
): NetDescription | null {
  if (before === null || after === null) {
    return { summary: `only in ${before === null ? second : first}`, significance: 'spec' }
  }
  if (before.fingerprint !== null || after.fingerprint !== null) return betweenRedacted(before, after)
  const unknown = before.value && after.value && !areComparable(before.value, after.value) ? unknownChange : null
  if (before.object !== null && after.object !== null) return betweenObjects(before.object, after.object) ?? unknown
  const [isFirstGenerated, isSecondGenerated] = [before, after].map(
    ({ isObject, object }) => isObject && object === null,
  )
  if (isFirstGenerated !== isSecondGenerated) {
    const [generatedIn, writtenIn] = isFirstGenerated ? [first, second] : [second, first]
    return { summary: `made by its owner in ${generatedIn}, written by people in ${writtenIn}`, significance: 'spec' }
  }
  if (before.value === null || after.value === null || Buffer.compare(before.value, after.value) === 0) return null
  return unknown ?? { summary: plainUpdate(key, before.value, after.value).summary, significance: 'spec' }
}

function betweenObjects(before: JsonObject, after: JsonObject): NetDescription | null {
  const difference = changeOfObject(before, after)
  if (difference.desired.length + difference.metadata.length === 0) return null
  const kind = typeof after.kind === 'string' ? after.kind : ''
  return {
    summary: (updateSummary(kind, difference, after, before) ?? 'differs').slice(0, 300),
    significance: difference.desired.length > 0 ? 'spec' : 'metadata',
  }
}

/** Compares redacted values by fingerprint. All clusters share one fingerprint key, so equal values match. */
function betweenRedacted(before: ClusterSide, after: ClusterSide): NetDescription | null {
  if (before.fingerprint === null || after.fingerprint === null)
    return { summary: 'redacted in one of the two clusters, not comparable', significance: 'spec' }
  const compared = compareFingerprints(before.fingerprint, after.fingerprint)
  if (compared === 'unknown')
    return { ...describeAcrossKeys(before.fingerprint, after.fingerprint), significance: 'spec' }
  if (compared !== 'changed') return null
  const [old, now] = [readFingerprint(before.fingerprint), readFingerprint(after.fingerprint)]
  return { summary: entriesSummary(old.entries, now.entries) ?? 'redacted values differ', significance: 'spec' }
}
