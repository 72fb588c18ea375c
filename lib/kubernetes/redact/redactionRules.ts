/**
 * Compiles the configured redaction rules. Matches by resource and kind are cached, so each change costs only a few
 * comparisons. An ambiguous rule covers both interpretations.
 */
import type { RedactionDefault, RedactionRule } from '../../core/redactionRule'
import { decodeValue } from '../decode/decodedObjects'
import { isJsonObject } from '../decode/decodeObject'
import { keyPrefixes } from '../decode/parseKey'
import { meansResource, meansType } from '../decode/typedResource'
import { podTemplateCopies, statusCopies } from './copies'
import { mayQuote } from './credentials'
import { type DefaultRule, defaultRules } from './defaultRules'
import { type Words, wordsOf, wordsOfName } from './redactPaths'
import type { TextPattern } from './redactText'
import type { Subject } from './subject'

/** What to redact in addition to Secrets, which are always redacted. */
export interface RedactionRules {
  readonly rules: readonly RedactionRule[]
  /** Whether to redact ConfigMaps that have an entry whose name or value looks like a credential. */
  readonly credentialConfigMaps: boolean
  readonly disabledDefaults?: readonly RedactionDefault[]
}

export const noRules: RedactionRules = { rules: [], credentialConfigMaps: false }

/** The parts of a value to redact. */
export interface Plan {
  /** From the user's rules. */
  readonly paths: readonly Words[]
  /** From the defaults. They match only strings. */
  readonly fields: readonly Words[]
  readonly patterns: readonly TextPattern[]
}

export interface CompiledRules {
  planFor(subject: Subject, value: Buffer): Plan | 'whole'
  covers(subject: Subject): boolean
  /** The patterns that apply to every value. */
  readonly patterns: readonly TextPattern[]
}

type Covers = (subject: Subject) => boolean

/** `prefixes` are the Kubernetes key prefixes, as keyPrefixes returns them. */
export function compileRules(
  settings: RedactionRules,
  prefixes: readonly string[],
  ofApplications: readonly DefaultRule[],
): CompiledRules {
  const { rules, credentialConfigMaps, disabledDefaults = [] } = settings
  const whole = rules.filter(({ path }) => path === null).map((rule) => coverOf(rule, prefixes))
  const parts = rules.flatMap((rule) => pathRulesOf(rule, prefixes))
  const defaults = [...defaultRules, ...ofApplications].filter(
    ({ name }) => name === undefined || !disabledDefaults.includes(name),
  )
  const specific = defaults.filter(({ applies }) => applies !== undefined)
  const patterns = defaults.flatMap(({ applies, text }) => (applies === undefined && text ? text : []))
  const general: Plan = { paths: [], fields: [], patterns }
  const isConfigMap = ({ resource, type }: Subject) => resource === 'configmaps' || type?.kind === 'ConfigMap'
  return {
    patterns,
    planFor(subject, value) {
      if (whole.some((covers) => covers(subject))) return 'whole'
      if (isConfigMap(subject) && (helmRelease.test(subject.text) || (credentialConfigMaps && holdsCredential(value))))
        return 'whole'
      const own = specific.filter(({ applies }) => applies?.(subject, value))
      if (own.length + parts.length === 0) return general
      if (own.some((rule) => rule.whole)) return 'whole'
      return {
        paths: [
          ...parts.filter(({ covers }) => covers(subject)).map(({ path }) => path),
          ...own.flatMap(({ paths = [] }) => paths.map(wordsOfName)),
        ],
        fields: own.flatMap(({ fields = [] }) => fields.map(wordsOfName)),
        patterns: [...patterns, ...own.flatMap(({ text }) => text ?? [])],
      }
    },
    covers: (subject) =>
      whole.some((covers) => covers(subject)) ||
      parts.some(({ covers }) => covers(subject)) ||
      specific.some(({ applies }) => applies?.(subject, null)) ||
      (credentialConfigMaps && isConfigMap(subject)),
  }
}

function pathRulesOf(rule: RedactionRule, prefixes: readonly string[]): { path: Words; covers: Covers }[] {
  if (rule.path === null) return []
  const [words, covers] = [wordsOf(rule.path), coverOf(rule, prefixes)]
  return [
    ...[words, ...statusCopies(words)].map((path) => ({ path, covers })),
    ...podTemplateCopies(words).map(({ resource, path }) => ({
      path,
      covers: (subject: Subject) =>
        (subject.type === null ? subject.resource : `${subject.type.kind.toLowerCase()}s`) === resource,
    })),
  ]
}

/** Returns a predicate that matches the rule against a key or the object stored under it. */
function coverOf({ resource, keyPrefix }: RedactionRule, prefixes: readonly string[]): Covers {
  if (keyPrefix !== null) return ({ text }) => isBelow(text, keyPrefix, prefixes)
  if (resource === null) return () => false
  const byResource = remembered((word) => meansResource(resource, word))
  const byType = remembered((type) => {
    const [apiVersion = '', kind = ''] = type.split(' ')
    return meansType(resource, { apiVersion, kind })
  })
  return ({ resource: word, type }) =>
    (word !== null && byResource(word)) || (type !== null && byType(`${type.apiVersion} ${type.kind}`))
}

/**
 * Matches the prefix with or without leading slashes, or relative to a Kubernetes prefix. etcd allows both
 * `app/tokens/x` and `/app/tokens/x`, and users write `secrets/x` for `/registry/secrets/x`.
 */
function isBelow(text: string, prefix: string, kubernetes: readonly string[]): boolean {
  let start = 0
  while (text.charCodeAt(start) === slash) start++
  if (text.startsWith(prefix, start)) return true
  return kubernetes.some((each) => text.startsWith(each) && text.startsWith(prefix, each.length))
}

/** Returns the non-overlapping key prefixes that {@link isUnderPrefix} matches. */
export function prefixesBelow(prefix: string, kubernetes: readonly string[]): readonly string[] {
  const all = ['', '/', ...keyPrefixes(kubernetes)].map((each) => each + prefix)
  return all.filter((one, i) => !all.some((other, j) => one.startsWith(other) && (one !== other || j < i)))
}

const slash = 0x2f
const maxRemembered = 4096

/** The cache is bounded because resource and kind names come from untrusted keys and values. */
function remembered(ask: (word: string) => boolean): (word: string) => boolean {
  const known = new Map<string, boolean>()
  return (word) => {
    const held = known.get(word)
    if (held !== undefined) return held
    if (known.size >= maxRemembered) known.clear()
    const answer = ask(word)
    known.set(word, answer)
    return answer
  }
}

/** Helm can be configured to store releases, including their rendered Secrets, in ConfigMaps. */
const helmRelease = /(?:^|\/)sh\.helm\.release\.v\d+\.[^/]*$/

const lastApplied = 'kubectl.kubernetes.io/last-applied-configuration'

function holdsCredential(value: Uint8Array): boolean {
  const { object } = decodeValue(value)
  const { data, binaryData, metadata } = object ?? {}
  const annotations = isJsonObject(metadata) && isJsonObject(metadata.annotations) ? metadata.annotations : {}
  const texts = Object.entries({ ...(isJsonObject(data) ? data : {}), '': annotations[lastApplied] })
  return (
    texts.some(([name, text]) => typeof text === 'string' && !mayQuote(name, text)) ||
    // Only the names of binary entries are checked, because all of their values would look random.
    (isJsonObject(binaryData) && Object.keys(binaryData).some((name) => !mayQuote(name, '')))
  )
}
