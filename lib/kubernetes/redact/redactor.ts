import type { RedactionDefault, RedactionRules } from '../../core/cluster/redactionRule'
import { stringifyExactJson } from '../../core/json/exactJson'
import { cborAsJson, isCbor } from '../decode/cbor'
import { bufferOf, isJsonObject, isKubernetesProtobuf, type JsonObject } from '../decode/decodeObject'
import { objectTypeOf } from '../decode/objectType'
import {
  isSecretKeyText,
  keyPrefixes,
  type ParsedKey,
  parseKeyText,
  plainResourceOfText,
  textOfKey,
} from '../decode/parseKey'
import { plainText } from '../decode/plainText'
import { parseContainer, recogniseValue } from '../decode/recogniseValue'
import type { DefaultRule } from './defaultRules'
import { base64Field, createCredentialHider } from './detect/hideCredentials'
import { nameOfKey } from './detect/names'
import { embeddedSecretIn, hidePossibleSecrets, isSecretValue } from './embeddedSecrets'
import { hasPlaceholder, isPlaceholder, placeholderOf, secondHandPlaceholder } from './placeholder'
import { compileRules, noRules, type RedactionPlan } from './redactionRules'
import { PathNotEvaluated, type PathSegments, replaceAll } from './redactPaths'
import type { TextPattern } from './redactText'
import { withSeparateFields } from './separateFields'
import type { RedactionSubject } from './subject'
import { withSubmittedNames } from './submittedElements'

/** Decides which parts of a value may be stored. Recording, masking on read and purging all use it. */

export interface RedactorOptions {
  /** The Kubernetes key prefixes. The defaults of Kubernetes and OpenShift are always included. */
  readonly prefixes: readonly string[]
  /** At least 16 bytes. Fingerprints are comparable only under the same key. */
  readonly fingerprintKey: Uint8Array
  readonly redact?: RedactionRules | undefined
}

/**
 * What to store for a value. Null means the unchanged value. Bytes are the value with placeholders for its redacted
 * parts. `secret` means only a fingerprint and the Secret's metadata. `whole` means only a fingerprint.
 */
export type Redacted = Uint8Array | 'secret' | 'whole' | null

export interface KeySubject extends RedactionSubject {
  /** The key as text, or an empty string if it is not printable. */
  readonly printable: string
  readonly parsed: ParsedKey | null
  readonly isSecret: boolean
}

export interface Redactor {
  /** Pass null as `value` if only the key is known. */
  subjectOf(key: Uint8Array, value: Uint8Array | null): KeySubject
  /** Applies `destroy` and then `hideGuesses`. */
  redact(subject: KeySubject, value: Uint8Array): Redacted
  /** Removes what must never be recovered: Secrets, private keys, and what a rule names. */
  destroy(subject: KeySubject, value: Uint8Array): Redacted
  /**
   * Replaces what only looks like a credential or a Secret. The caller seals the original. Null if there is nothing.
   * What the stored version `previous` has sealed stays sealed.
   */
  hideGuesses(subject: KeySubject, value: Uint8Array, previous?: Uint8Array | null): Uint8Array | null
  /** Whether a rule selects this key by its prefix, resource or kind. Patterns for every value do not count. */
  covers(subject: KeySubject): boolean
  /** Like `covers`, but without the defaults and the profiles. */
  coversByRule(subject: KeySubject): boolean
  /** Applies the patterns that are enabled for every value. */
  redactText(text: string): string
}

/** Call `createRedactor` in `lib/applications` instead. It adds the redaction rules of the application profiles. */
export function redactorOf(
  { fingerprintKey, ...options }: RedactorOptions,
  profileRules: readonly DefaultRule[],
  hasKnownLayout: (key: string, value: Uint8Array) => boolean,
): Redactor {
  const prefixes = keyPrefixes(options.prefixes)
  const rules = compileRules(options.redact ?? noRules, prefixes, profileRules)
  const isOn = (name: RedactionDefault) => !options.redact?.disabledDefaults?.includes(name)
  const detectors = { urlPasswords: isOn('urlPasswords'), credentials: isOn('credentials') }
  const hider = createCredentialHider(detectors, fingerprintKey)
  // A schema is documentation, and has only the names of credentials.
  const schemaHider = createCredentialHider({ ...detectors, credentials: false }, fingerprintKey)

  function destroy(subject: KeySubject, stored: Uint8Array): Redacted {
    const value = asJsonIfCbor(stored)
    if (value === null) return 'whole'
    const plan = rules.planFor(subject, bufferOf(value))
    if (plan === 'whole') return 'whole'
    // A Secret's data is never stored, so a path rule must be meant for its metadata. `whole` drops the metadata too.
    if (subject.isSecret) return plan.paths.length === 0 ? 'secret' : 'whole'
    if (embeddedSecretIn(value, subject.type) === 'certain') return 'whole'
    return redactParts(plan, bufferOf(value), fingerprintKey)
  }

  /** Hides what might be a Secret, and what a rule names that only might apply. */
  function hideDoubts(subject: KeySubject, value: Buffer): Redacted {
    const plan = rules.guessedPlanFor(subject, value)
    const byRule = plan === 'whole' ? plan : redactParts(plan, value, fingerprintKey)
    if (typeof byRule === 'string') return byRule
    return hidePossibleSecrets(bufferOf(byRule ?? value), subject.type, fingerprintKey) ?? byRule
  }

  /** The folders of a known application name its instances, such as a Patroni cluster `auth`, whose state must stay readable. */
  function nameOfPlainKey(key: string, value: Uint8Array): string {
    const name = nameOfKey(key)
    const last = key.slice(key.lastIndexOf('/') + 1)
    return name !== last && hasKnownLayout(key, value) ? last : name
  }

  function hideGuesses(subject: KeySubject, stored: Uint8Array, previous: Uint8Array | null = null): Uint8Array | null {
    const { type, isKubernetesKey, printable } = subject
    const value = bufferOf(asJsonIfCbor(stored) ?? stored)
    const hidden = hideDoubts(subject, value)
    if (typeof hidden === 'string') {
      const text = plainText(value) ?? value.toString('latin1')
      return isPlaceholder(text) ? null : Buffer.from(placeholderOf(text, fingerprintKey))
    }
    const name = isKubernetesKey || type !== null ? '' : nameOfPlainKey(printable, value)
    const { inValue } = type?.kind === 'CustomResourceDefinition' ? schemaHider : hider
    return inValue(bufferOf(hidden ?? value), name, previous && bufferOf(previous)) ?? hidden
  }

  return {
    destroy,
    hideGuesses,
    subjectOf(key, value) {
      const printable = textOfKey(key)
      const parsed = parseKeyText(printable, prefixes)
      // A non-printable key must still be recognized as a Secret's key.
      const text = printable === '' ? bufferOf(key).toString('latin1', 0, 1024) : printable
      const type = value === null ? null : objectTypeOf(value)
      const resource = parsed?.resource ?? plainResourceOfText(printable)
      const isSecret =
        isSecretKeyText(text, prefixes) || (value !== null && type !== null && isSecretValue(value, type))
      return { text, printable, parsed, resource, type, isSecret, isKubernetesKey: parsed !== null }
    },
    redact(subject, value) {
      const kept = destroy(subject, value)
      return typeof kept === 'string' ? kept : (hideGuesses(subject, kept ?? value) ?? kept)
    },
    covers: rules.covers,
    coversByRule: rules.coversByRule,
    redactText: (text) => hider.inFreeText(applyPatterns(rules.patterns, text, fingerprintKey)),
  }
}

/** The rules see CBOR as JSON, which is also what is stored if they redact a part. They cannot check invalid CBOR. */
const asJsonIfCbor = (value: Uint8Array) => (isCbor(value) ? cborAsJson(value) : value)

function redactParts(plan: RedactionPlan, value: Buffer, key: Uint8Array): Redacted {
  const byPath = plan.paths.length + plan.fields.length === 0 ? null : redactPaths(plan, value, key)
  if (byPath === 'whole') return byPath
  const patterns = plan.patterns.filter(({ mayMatch }) => mayMatch(value))
  return (patterns.length === 0 ? null : redactPatterns(patterns, byPath ?? value, key)) ?? byPath
}

/** Empty strings and APISIX references such as `$secret://…` are not credentials, so they stay readable. */
const isCredential = (part: unknown) => typeof part === 'string' && !/^$|^\$(secret|env):\/\//i.test(part)

function redactPaths(
  { paths, finders, fields }: RedactionPlan,
  value: Buffer,
  key: Uint8Array,
): Buffer | 'whole' | null {
  const recognised = recogniseValue(value)
  if (recognised.encoding !== 'kubernetes' && recognised.encoding !== 'json') {
    // Paths cannot be matched in this value, so redact all of it. An encrypted value is kept if `paths` is empty.
    return paths.length === 0 && recognised.encoding === 'encrypted' ? null : 'whole'
  }
  const wasRedacted = value.includes(' B, fingerprint ')
  const isSecondHand = (part: unknown) => wasRedacted && hasPlaceholder(stringifyExactJson(part))
  const redact = (part: unknown) =>
    isPlaceholder(part) ? null : (isSecondHand(part) ? secondHandPlaceholder : placeholderOf)(part, key)
  const { object } = recognised
  function movedPaths(): PathSegments[] {
    if (finders.length === 0 || !isJsonObject(object)) return []
    const named = withSubmittedNames(object, key)
    return finders.flatMap((finder) => finder(named, key))
  }
  try {
    const found =
      replaceAll(object, [...paths, ...movedPaths()], redact) +
      replaceAll(object, fields, (part) => (isCredential(part) ? redact(part) : null))
    // A rule can remove what the finders read, such as `managedFields`. Reads and purges must not then find more to redact.
    let isSettled = found === 0
    while (!isSettled) isSettled = replaceAll(object, movedPaths(), redact) === 0
    if (found > 0) return Buffer.from(stringifyExactJson(recognised.object))
    // If a JSON object repeats a field name, parsing drops the first field, so a path cannot redact it. The
    // reserialized JSON then has fewer quotes than the original, and the entire value is redacted.
    const mayHide = paths.length > 0 && recognised.encoding === 'json'
    return mayHide && quotesIn(value.toString()) !== quotesIn(stringifyExactJson(recognised.object)) ? 'whole' : null
  } catch (error) {
    // A RangeError means that the value is nested too deeply to be serialized.
    if (error instanceof PathNotEvaluated || error instanceof RangeError) return 'whole'
    throw error
  }
}

const quotesIn = (json: string) => json.replace(/\\./g, '').split('"').length

const applyPatterns = (patterns: readonly TextPattern[], text: string, key: Uint8Array) =>
  patterns.reduce((redacted, pattern) => pattern.redact(redacted, key), text)

function redactPatterns(patterns: readonly TextPattern[], value: Buffer, key: Uint8Array): Redacted {
  const apply = (text: string) => applyPatterns(patterns, text, key)
  const text = plainText(value)
  if (text === null) {
    const raw = value.toString('latin1')
    const isMatch = apply(raw) !== raw
    const needsObject = isKubernetesProtobuf(value) && (isMatch || patterns.some((one) => one.needsDecoding?.(raw)))
    const recognised = needsObject ? recogniseValue(value) : null
    if (recognised?.encoding === 'kubernetes') return redactProtobuf(raw, recognised.object, apply, key)
    return isMatch ? 'whole' : null
  }
  const redacted = apply(text)
  if (redacted === text) return null
  const isBroken = parseContainer(redacted) === undefined && parseContainer(text) !== undefined
  return isBroken ? 'whole' : Buffer.from(redacted)
}

/** Replacing text would break protobuf's length prefixes, so the redacted object is stored as JSON. */
function redactProtobuf(raw: string, object: JsonObject, apply: (text: string) => string, key: Uint8Array): Redacted {
  const json = stringifyExactJson(object)
  // Fields of type bytes are base64 in JSON, so they are decoded and checked separately.
  const redacted = apply(json).replace(base64Field, (field, encoded) => {
    const bytes = Buffer.from(encoded, 'base64').toString('latin1')
    return apply(bytes) === bytes ? field : placeholderOf(encoded, key)
  })
  if (redacted !== json) return parseContainer(redacted) === undefined ? 'whole' : Buffer.from(redacted)
  // A match in the raw bytes can run on into the next field, which makes `password=$(NAME)` look like a password.
  const separated = withSeparateFields(raw, object)
  return apply(separated) === separated ? null : 'whole'
}
