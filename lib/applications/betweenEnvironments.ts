/**
 * Summarises how the value of one key differs between two environments. The two objects were created independently, so only
 * user-defined fields are compared. netSummary.ts compares two versions of the same object instead.
 */
import { areComparable } from '../core/text/placeholderText'
import { isJsonObject, type JsonObject, kindOf } from '../kubernetes/decode/decodeObject'
import { describeAcrossKeys } from '../kubernetes/describe/acrossKeys'
import type { NetDescription } from '../kubernetes/describe/netSummary'
import { changeOfObject } from '../kubernetes/describe/objectChange'
import { inReadingOrder, truncateSummary, updateSummary } from '../kubernetes/describe/objectSummary'
import { unknownChange } from '../kubernetes/describe/unknownParts'
import { compareFingerprints, readFingerprint } from '../kubernetes/redact/fingerprint'
import { entriesSummary } from '../kubernetes/redact/secretEntries'
import { type ComparedFields, comparedEntries, comparedFields, comparedValues, firstFields } from './comparedFields'
import { withoutOwnerMarks } from './ownerMarks'
import { plainUpdate } from './plainSummary'

export interface ClusterSide {
  /** Null if only a fingerprint is stored. */
  readonly value: Uint8Array | null
  readonly fingerprint: Uint8Array | null
  /** The user-defined fields. Null for a non-Kubernetes value, and for an object that a controller generates. */
  readonly object: JsonObject | null
  readonly isObject: boolean
  readonly isLeased: boolean
  /** A leased key that is a lock, a session or a member, and so is not configuration. */
  readonly isSession: boolean
  /** Helm's record of one revision of a release, which no other environment shares. */
  readonly isHelmRecord: boolean
}

type Between = NetDescription & ComparedFields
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
): Between | null {
  const sides = [before, after].filter((side) => side !== null)
  if (sides.every(({ isObject, object }) => isObject && object === null)) return null
  const described = differenceOf(environments, before, after)
  if (before !== null && after !== null && !before.isObject && before.isLeased !== after.isLeased) {
    const lease = `has a lease only in ${environments[before.isLeased ? 0 : 1].name}`
    return { summary: described === null ? lease : `${lease}; ${described.summary}`, significance: 'spec' }
  }
  if (described === null) return null
  if (sides.every(({ isSession }) => isSession)) return { ...described, significance: 'heartbeat' }
  return sides.every(({ isHelmRecord }) => isHelmRecord) ? { ...described, significance: 'status' } : described
}

function differenceOf(
  environments: Environments,
  before: ClusterSide | null,
  after: ClusterSide | null,
): Between | null {
  const [{ name: first }, { name: second }] = environments
  if (before === null || after === null) {
    return { summary: `only in ${before === null ? second : first}`, significance: 'spec' }
  }
  if (before.fingerprint !== null || after.fingerprint !== null) return betweenRedacted(environments, before, after)
  const unknown = before.value && after.value && !areComparable(before.value, after.value) ? unknownChange : null
  if (before.object !== null && after.object !== null) {
    const described = betweenObjects(environments, before.object, after.object)
    return described === null || described.significance === 'status' ? (unknown ?? described) : described
  }
  const [isFirstGenerated, isSecondGenerated] = [before, after].map(
    ({ isObject, object }) => isObject && object === null,
  )
  if (isFirstGenerated !== isSecondGenerated) {
    const [generatedIn, writtenIn] = isFirstGenerated ? [first, second] : [second, first]
    return { summary: `made by its owner in ${generatedIn}, written by people in ${writtenIn}`, significance: 'spec' }
  }
  if (before.value === null || after.value === null || Buffer.compare(before.value, after.value) === 0) return null
  const { summary } = plainUpdate(before.value, after.value)
  return unknown ?? { summary, significance: 'spec', ...comparedValues(before.value, after.value) }
}

const onlyNamespace = { summary: "differs only in the namespace's name", significance: 'status' } as const
const onlyOwner = { summary: 'differs only in the name of what deploys it', significance: 'status' } as const
const namespaceLabel = /^(meta\.helm\.sh\/release-namespace|kubernetes\.io\/metadata\.name)$/

/**
 * Returns `mine`, with each text taken from `theirs` if each of the two refers to its own namespace. Only Kubernetes' own
 * notations count, because any other text that is named after its environment, such as a profile, is a real setting.
 */
function withNamespaceOf(environments: Environments, mine: unknown, theirs: unknown, field = ''): unknown {
  const [{ namespace: first }, { namespace: second }] = environments
  if (first === undefined || second === undefined || first === second) return mine
  if (typeof mine === 'string') {
    const name = RegExp.escape(first)
    const reference = String.raw`(?<=\.)${name}(?=\.svc(\.cluster\.local)?(?![\w.-]))|(?<=system:serviceaccounts?:)${name}(?![\w-])`
    return mine.replace(new RegExp(reference, 'g'), () => second) === theirs ? theirs : mine
  }
  if (Array.isArray(mine) && Array.isArray(theirs))
    return mine.map((item, at) => withNamespaceOf(environments, item, theirs[at], field))
  if (!isJsonObject(mine) || !isJsonObject(theirs)) return mine
  const isReference = field === 'subjects' || /Refs?$/.test(field)
  const namesNamespace = (name: string) => (isReference && name === 'namespace') || namespaceLabel.test(name)
  return Object.fromEntries(
    Object.entries(mine).map(([name, value]) => [
      name,
      namesNamespace(name) && value === first && theirs[name] === second
        ? second
        : withNamespaceOf(environments, value, theirs[name], name),
    ]),
  )
}

function betweenObjects(environments: Environments, before: JsonObject, after: JsonObject): Between | null {
  const named = withNamespaceOf(environments, before, after) as JsonObject
  const difference = changeOfObject(...withoutOwnerMarks(named, after))
  const { desired, metadata } = difference
  if (desired.length + metadata.length === 0) {
    const marks = changeOfObject(named, after).metadata
    if (marks.length > 0) return { ...onlyOwner, ...comparedFields(marks) }
    return changeOfObject(before, named).desired.length > 0 ? onlyNamespace : null
  }
  return {
    summary: (updateSummary(kindOf(after), difference, after, named) ?? 'differs').slice(0, 300),
    significance: desired.length > 0 ? 'spec' : 'metadata',
    ...comparedFields([...inReadingOrder(desired), ...metadata]),
  }
}

/** Compares redacted values by fingerprint. All clusters share one fingerprint key, so equal values match. */
function betweenRedacted(environments: Environments, before: ClusterSide, after: ClusterSide): Between | null {
  if (before.fingerprint === null || after.fingerprint === null)
    return { summary: 'redacted in only one of the two, not comparable', significance: 'spec' }
  const compared = compareFingerprints(before.fingerprint, after.fingerprint)
  if (compared === 'unknown')
    return { ...describeAcrossKeys(before.fingerprint, after.fingerprint), significance: 'spec' }
  const [old, now] = [readFingerprint(before.fingerprint), readFingerprint(after.fingerprint)]
  const kept = old.secret && now.secret && betweenObjects(environments, { ...old.secret }, { ...now.secret })
  if (compared !== 'changed') return kept
  const edited = kept?.significance === 'status' ? null : kept
  const summaries = [entriesSummary(old.entries, now.entries), edited?.summary].filter(Boolean)
  const fields = [...comparedEntries(old.entries, now.entries), ...(edited?.fields ?? [])]
  return {
    summary: truncateSummary(summaries.join(', ')) || 'redacted values differ',
    significance: 'spec',
    ...firstFields(fields, edited?.hasMoreFields),
  }
}
