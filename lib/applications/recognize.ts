import { escapeRegExp } from '../core/text/escapeRegExp'
import { bufferOf } from '../kubernetes/decode/decodeObject'
import { plainText } from '../kubernetes/decode/plainText'
import { parseContainer } from '../kubernetes/decode/recogniseValue'
import { mayBeCredential } from '../kubernetes/redact/credentials'
import { isPlaceholder } from '../kubernetes/redact/placeholder'
import { compilePattern, type KeyPattern, literalOf, type PatternMatch } from './keyPattern'
import { fieldOf, type KeyRule, type Profile } from './profile'

export interface Recognized extends PatternMatch {
  readonly profile: Profile
  readonly rule: KeyRule
}

export interface PlainKey {
  readonly key: string
  /** 0n if the key has no lease. */
  readonly leaseId: bigint
  /** The current and previous values. Redacted values are omitted. */
  readonly values: readonly Uint8Array[]
}

/** Only the start of a value is searched. */
const searchedBytes = 16 * 1024

const patterns = new WeakMap<KeyRule, KeyPattern>()

export function patternOf(rule: KeyRule): KeyPattern {
  const pattern = patterns.get(rule) ?? compilePattern(rule.key)
  patterns.set(rule, pattern)
  return pattern
}

interface Candidate {
  readonly profile: Profile
  readonly rule: KeyRule
  readonly pattern: KeyPattern
}

/** Speeds up matching. If `anyLiteral` rejects a key, only the rules without literal text (`general`) are tried. */
interface RuleIndex {
  readonly anyLiteral: RegExp
  readonly all: readonly Candidate[]
  readonly general: readonly Candidate[]
}

const indexes = new WeakMap<readonly Profile[], RuleIndex>()

function indexOf(profiles: readonly Profile[]): RuleIndex {
  const known = indexes.get(profiles)
  if (known !== undefined) return known
  const all = profiles.flatMap((profile) => profile.keys.map((rule) => ({ profile, rule, pattern: patternOf(rule) })))
  const literals = all.map(({ rule }) => literalOf(rule.key))
  const anyLiteral = new RegExp(literals.filter(Boolean).map(escapeRegExp).join('|'))
  const index = { anyLiteral, all, general: all.filter((_, at) => literals[at] === '') }
  indexes.set(profiles, index)
  return index
}

const searchedText = (value: Uint8Array) => bufferOf(value).toString('utf8', 0, searchedBytes)

/** Finds the first rule for a key. The result does not depend on what was recorded before. */
export function recognize(profiles: readonly Profile[], { key, leaseId, values }: PlainKey): Recognized | null {
  const { anyLiteral, all, general } = indexOf(profiles)
  let texts: string[] = []
  for (const { profile, rule, pattern } of anyLiteral.test(key) ? all : general) {
    const { leased, contains, value, root } = rule
    if (leased !== undefined && leased !== (leaseId !== 0n)) continue
    const match = pattern(key, leaseId)
    if (match === null) continue
    if (texts.length === 0 && (contains ?? value) !== undefined) texts = values.map(searchedText)
    if (contains !== undefined && !texts.some((text) => text.includes(contains))) continue
    const isConfirmed = root?.test(match.root) || (value && texts.some((text) => value.test(text)))
    if (isConfirmed || (root === undefined && value === undefined)) return { ...match, profile, rule }
  }
  return null
}

/** Returns `profile/resource`. The slash prevents a clash with Kubernetes resources and unrecognized keys. */
export const resourceOf = (profile: Profile, rule: KeyRule): string | null =>
  rule.resource === undefined ? null : `${profile.name}/${rule.resource}`

/** The last segment of a root. A number, such as a Citus group, is kept together with the segment before it. */
export const applicationName = (root: string): string => /[^/]+(\/\d+)?(?=\/$)/.exec(root)?.[0] ?? '/'

const maxNameLength = 100

/** Returns the value or its name field, or an empty text. */
function nameTextOf(rule: KeyRule, value: Uint8Array | null): string {
  const text = value === null || value.length > 4 * searchedBytes ? null : plainText(value)
  const json = text === null ? undefined : parseContainer(text)
  const fields = rule.nameField !== undefined ? [rule.nameField] : rule.role === undefined ? [] : usualNameFields
  const found =
    json === undefined
      ? rule.role === undefined
        ? null
        : text
      : fields.map((field) => fieldOf(json, field)).find(Boolean)
  return typeof found === 'string' || typeof found === 'number' ? String(found).trim() : ''
}

/** Returns the value or its name field, if that is a short text that does not look like a credential. */
export function nameInValue(rule: KeyRule, value: Uint8Array | null): string | null {
  const name = nameTextOf(rule, value)
  return name !== '' && name.length <= maxNameLength && !name.includes('\n') && !mayBeCredential(name) ? name : null
}

const usualNameFields = ['holderIdentity', 'holder', 'leader', 'name', 'Name', 'id', 'ID', 'address', 'addr', 'host']

/** The name under which the History page lists the key. */
export function objectName({ rule, root, parts }: Recognized, value: Uint8Array | null): string {
  const application = applicationName(root)
  const inValue = rule.role === undefined ? nameInValue(rule, value) : null
  return (rule.nameOf?.({ root, application, parts }) ?? inValue ?? parts.join('/')).slice(0, 300) || application
}

/** Holders can share a lease or have none, so a redacted name is replaced by the end of its fingerprint. */
function holderInValue(rule: KeyRule, value: Uint8Array | null): string | null {
  const name = nameInValue(rule, value)
  if (name !== null) return name
  const text = nameTextOf(rule, value)
  return isPlaceholder(text) ? `redacted ${text.slice(-8)}` : null
}

/** Returns the name of the client that a leader, candidate, lock or instance key represents. */
export function claimantOf({ rule, parts }: Recognized, value: Uint8Array | null, leaseId: bigint): string {
  const isNamedByKey = rule.role === 'instance' && rule.nameField === undefined && !rule.key.includes('{lease')
  const named = isNamedByKey ? parts.join('/') : rule.isNamedByLease ? null : holderInValue(rule, value)
  return named || (leaseId === 0n ? parts.join('/') || 'unknown' : `lease ${leaseId.toString(16)}`)
}
