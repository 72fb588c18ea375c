/**
 * Compiles the configured redaction rules. Matches by resource and kind are cached, so each change costs only a few
 * comparisons. An ambiguous rule covers every meaning: the prefix `app/` matches both `app/x` and `/app/x`.
 */
import type { RedactionRule, RedactionRules } from '../../core/cluster/redactionRule'
import { decodeStored } from '../decode/decodedObjectCache'
import { isJsonObject, type JsonObject } from '../decode/decodeObject'
import { objectAt } from '../decode/fields'
import { keyPrefixes } from '../decode/parseKey'
import { matchesObjectType, matchesResource } from '../decode/typedResource'
import { podTemplateCopies, statusCopies } from './copies'
import { originFinder } from './copyOrigin'
import { isRiskyName, mayBeCredential } from './credentials'
import { type DefaultRule, defaultRules } from './defaultRules'
import { isCredential } from './detect/values'
import { pathsInCopy } from './pathsInCopy'
import { type PathSegments, segmentsOf, segmentsOfName } from './redactPaths'
import type { TextPattern } from './redactText'
import type { RedactionSubject } from './subject'

export const noRules: RedactionRules = { rules: [], credentialConfigMaps: false }

type PathFinder = (object: JsonObject, fingerprintKey: Uint8Array) => readonly PathSegments[]

/** The parts of a value to redact. */
export interface RedactionPlan {
  /** Paths whose values are redacted regardless of their type. Most come from the user's rules. */
  readonly paths: readonly PathSegments[]
  /** These find where admission can have moved the fields at `paths`. */
  readonly finders: readonly PathFinder[]
  /** Paths from the default rules whose values are redacted only if they are strings. */
  readonly fields: readonly PathSegments[]
  readonly patterns: readonly TextPattern[]
}

export interface CompiledRules {
  planFor(subject: RedactionSubject, value: Buffer): RedactionPlan | 'whole'
  /** The parts to seal, because their rules only might apply. */
  guessedPlanFor(subject: RedactionSubject, value: Buffer): RedactionPlan | 'whole'
  covers(subject: RedactionSubject): boolean
  /** Like `covers`, but without the defaults and the profiles. */
  coversByRule(subject: RedactionSubject): boolean
  /** The patterns that apply to every value. */
  readonly patterns: readonly TextPattern[]
}

type Covers = (subject: RedactionSubject) => boolean

interface PathRule {
  readonly covers: Covers
  readonly path: PathSegments
  readonly finder?: PathFinder
}

/** `prefixes` are the Kubernetes key prefixes, as keyPrefixes returns them. */
export function compileRules(
  settings: RedactionRules,
  prefixes: readonly string[],
  profileRules: readonly DefaultRule[],
): CompiledRules {
  const { rules, credentialConfigMaps, disabledDefaults = [] } = settings
  const whole = rules.filter(({ path }) => path === null).map((rule) => matcherOf(rule, prefixes))
  const parts = rules.flatMap((rule) => pathRulesOf(rule, prefixes))
  const defaults = [...defaultRules, ...profileRules].filter(
    ({ name }) => name === undefined || !disabledDefaults.includes(name),
  )
  const specific = defaults.filter(({ applies }) => applies !== undefined)
  const guessing = defaults.filter(({ isCertain }) => isCertain !== undefined)
  const everywhere = defaults.filter(({ applies }) => applies === undefined)
  const patterns = everywhere.flatMap(({ isCertain, text }) => (isCertain === undefined && text ? text : []))
  const general: RedactionPlan = { paths: [], finders: [], fields: [], patterns }
  const isConfigMap = ({ resource, type }: RedactionSubject) => resource === 'configmaps' || type?.kind === 'ConfigMap'
  const coversByRule: Covers = (subject) =>
    whole.some((covers) => covers(subject)) ||
    parts.some(({ covers }) => covers(subject)) ||
    (credentialConfigMaps && isConfigMap(subject))
  return {
    patterns: everywhere.flatMap(({ text }) => text ?? []),
    planFor(subject, value) {
      if (whole.some((covers) => covers(subject))) return 'whole'
      if (
        isConfigMap(subject) &&
        (helmRelease.test(subject.text) || (credentialConfigMaps && containsCredential(value)))
      )
        return 'whole'
      const applicable = specific.filter(
        ({ applies, isCertain }) => applies?.(subject, value) && (isCertain?.(subject, value) ?? true),
      )
      if (applicable.length + parts.length === 0) return general
      const covering = parts.filter(({ covers }) => covers(subject))
      return planOf(applicable, covering, patterns)
    },
    guessedPlanFor(subject, value) {
      const guessed = guessing.filter(
        ({ applies, isCertain }) => (applies?.(subject, value) ?? true) && !isCertain?.(subject, value),
      )
      return planOf(guessed, [], [])
    },
    covers: (subject) => coversByRule(subject) || specific.some(({ applies }) => applies?.(subject, null)),
    coversByRule,
  }
}

function planOf(
  defaults: readonly DefaultRule[],
  covering: readonly PathRule[],
  patterns: readonly TextPattern[],
): RedactionPlan | 'whole' {
  if (defaults.some((rule) => rule.whole)) return 'whole'
  return {
    paths: [...covering.map(({ path }) => path), ...defaults.flatMap(({ paths = [] }) => paths)],
    finders: covering.flatMap(({ finder }) => finder ?? []),
    fields: defaults.flatMap(({ fields = [] }) => fields.map(segmentsOfName)),
    patterns: [...patterns, ...defaults.flatMap(({ text }) => text ?? [])],
  }
}

function pathRulesOf(rule: RedactionRule, prefixes: readonly string[]): PathRule[] {
  if (rule.path === null) return []
  const [segments, covers] = [segmentsOf(rule.path), matcherOf(rule, prefixes)]
  const originOf = originFinder(rule, prefixes)
  return [
    ...[segments, ...statusCopies(segments)].map((path) => ({ path, covers })),
    ...podTemplateCopies(segments).map(({ resource, path }) => ({
      path,
      ...((resource === 'pods' || resource === 'jobs') && {
        finder: (object: JsonObject, fingerprintKey: Uint8Array) => {
          const origin = originOf(resource, objectAt(object, 'metadata'))
          return pathsInCopy(path, { resource, origin, object, fingerprintKey })
        },
      }),
      covers: (subject: RedactionSubject) =>
        (subject.type === null ? subject.resource : `${subject.type.kind.toLowerCase()}s`) === resource,
    })),
  ]
}

/** Returns a predicate that matches the rule against a key or the object stored under it. */
function matcherOf({ resource, keyPrefix }: RedactionRule, prefixes: readonly string[]): Covers {
  if (keyPrefix !== null) return ({ text }) => isUnderPrefix(text, keyPrefix, prefixes)
  if (resource === null) return () => false
  const byResource = memoize((name) => matchesResource(resource, name))
  const byType = memoize((type) => {
    const [apiVersion = '', kind = ''] = type.split(' ')
    return matchesObjectType(resource, { apiVersion, kind })
  })
  return ({ resource: name, type }) =>
    (name !== null && byResource(name)) || (type !== null && byType(`${type.apiVersion} ${type.kind}`))
}

/**
 * Matches the prefix with or without leading slashes, or relative to a Kubernetes prefix. etcd allows both
 * `app/tokens/x` and `/app/tokens/x`, and users write `secrets/x` for `/registry/secrets/x`.
 */
function isUnderPrefix(text: string, prefix: string, kubernetes: readonly string[]): boolean {
  let start = 0
  while (text.charCodeAt(start) === slash) start++
  if (text.startsWith(prefix, start)) return true
  return kubernetes.some((each) => text.startsWith(each) && text.startsWith(prefix, each.length))
}

/** Returns the non-overlapping key prefixes that {@link isUnderPrefix} matches. */
export function matchedPrefixes(prefix: string, kubernetes: readonly string[]): readonly string[] {
  const all = ['', '/', ...keyPrefixes(kubernetes)].map((each) => each + prefix)
  return all.filter((one, i) => !all.some((other, j) => one.startsWith(other) && (one !== other || j < i)))
}

const slash = 0x2f
const maxMemoized = 4096

/** The cache is bounded because resource and kind names come from untrusted keys and values. */
function memoize(compute: (name: string) => boolean): (name: string) => boolean {
  const known = new Map<string, boolean>()
  return (name) => {
    const cached = known.get(name)
    if (cached !== undefined) return cached
    if (known.size >= maxMemoized) known.clear()
    const result = compute(name)
    known.set(name, result)
    return result
  }
}

/** Helm can be configured to store releases, including their rendered Secrets, in ConfigMaps. */
const helmRelease = /(?:^|\/)sh\.helm\.release\.v\d+\.[^/]*$/

const lastApplied = 'kubectl.kubernetes.io/last-applied-configuration'

function containsCredential(value: Uint8Array): boolean {
  const { object } = decodeStored(value)
  const { data, binaryData, metadata } = object ?? {}
  const annotations = isJsonObject(metadata) && isJsonObject(metadata.annotations) ? metadata.annotations : {}
  const texts = Object.entries({ ...(isJsonObject(data) ? data : {}), '': annotations[lastApplied] })
  return (
    texts.some(
      ([name, text]) =>
        typeof text === 'string' && (isRiskyName(name) || isCredential(name, text, 'value') || mayBeCredential(text)),
    ) ||
    // For binary entries, check only the names. Their base64 values would all look like random tokens.
    (isJsonObject(binaryData) && Object.keys(binaryData).some(isRiskyName))
  )
}
