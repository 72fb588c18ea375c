/**
 * Summarises how the value of one key differs between two environments. The two objects were created independently, so only
 * user-defined fields are compared. netSummary.ts compares two versions of the same object instead.
 */
import { areComparable } from '../core/text/placeholderText'
import { isJsonObject, type JsonObject } from '../kubernetes/decode/decodeObject'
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
  /** Helm's record of one revision of a release, which no other environment shares. */
  readonly isHelmRecord: boolean
}

type Environments = readonly [Environment, Environment]
interface Environment {
  readonly name: string
  readonly namespace: string | undefined
}

/** Returns null if the values are equal or only generated objects exist. What always differs counts as routine. */
export function describeBetween(
  environments: Environments,
  before: ClusterSide | null,
  after: ClusterSide | null,
): NetDescription | null {
  const sides = [before, after].filter((side) => side !== null)
  if (sides.every(({ isObject, object }) => isObject && object === null)) return null
  const described = differenceOf(environments, before, after)
  if (before !== null && after !== null && !before.isObject && before.isLeased !== after.isLeased) {
    const lease = `has a lease only in ${environments[before.isLeased ? 0 : 1].name}`
    return { summary: described === null ? lease : `${lease}; ${described.summary}`, significance: 'spec' }
  }
  if (described === null) return null
  if (sides.every(({ isLeased }) => isLeased)) return { ...described, significance: 'heartbeat' }
  return sides.every(({ isHelmRecord }) => isHelmRecord) ? { ...described, significance: 'status' } : described
}

function differenceOf(
  environments: Environments,
  before: ClusterSide | null,
  after: ClusterSide | null,
): NetDescription | null {
  const [{ name: first }, { name: second }] = environments
  if (before === null || after === null) {
    return { summary: `only in ${before === null ? second : first}`, significance: 'spec' }
  }
  if (before.fingerprint !== null || after.fingerprint !== null) return betweenRedacted(before, after)
  const unknown = before.value && after.value && !areComparable(before.value, after.value) ? unknownChange : null
  if (before.object !== null && after.object !== null) {
    const named = withNamespaceOf(environments, before.object, after.object) as JsonObject
    const ofName = betweenObjects(before.object, named) && onlyNamespace
    return betweenObjects(named, after.object) ?? unknown ?? ofName
  }
  const [isFirstGenerated, isSecondGenerated] = [before, after].map(
    ({ isObject, object }) => isObject && object === null,
  )
  if (isFirstGenerated !== isSecondGenerated) {
    const [generatedIn, writtenIn] = isFirstGenerated ? [first, second] : [second, first]
    return { summary: `made by its owner in ${generatedIn}, written by people in ${writtenIn}`, significance: 'spec' }
  }
  if (before.value === null || after.value === null || Buffer.compare(before.value, after.value) === 0) return null
  return unknown ?? { summary: plainUpdate(before.value, after.value).summary, significance: 'spec' }
}

/** An image or a branch that is named after its environment is other code. */
const namesRelease = /image|tag|version|revision|branch/i
const onlyNamespace = { summary: "differs only in the namespace's name", significance: 'status' } as const

/** Returns `mine`, with each text taken from `theirs` if the two differ only in the name of their namespace. */
function withNamespaceOf(environments: Environments, mine: unknown, theirs: unknown): unknown {
  const [{ namespace: first }, { namespace: second }] = environments
  if (first === undefined || second === undefined || first === second) return mine
  if (typeof mine === 'string') {
    const parts = mine.split(/([./:])/).map((part) => (part === first ? second : part))
    return parts.join('') === theirs ? theirs : mine
  }
  if (Array.isArray(mine) && Array.isArray(theirs))
    return mine.map((item, at) => withNamespaceOf(environments, item, theirs[at]))
  if (!isJsonObject(mine) || !isJsonObject(theirs)) return mine
  return Object.fromEntries(
    Object.entries(mine).map(([name, value]) => [
      name,
      namesRelease.test(name) ? value : withNamespaceOf(environments, value, theirs[name]),
    ]),
  )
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
    return { summary: 'redacted in only one of the two, not comparable', significance: 'spec' }
  const compared = compareFingerprints(before.fingerprint, after.fingerprint)
  if (compared === 'unknown')
    return { ...describeAcrossKeys(before.fingerprint, after.fingerprint), significance: 'spec' }
  if (compared !== 'changed') return null
  const [old, now] = [readFingerprint(before.fingerprint), readFingerprint(after.fingerprint)]
  return { summary: entriesSummary(old.entries, now.entries) ?? 'redacted values differ', significance: 'spec' }
}
