/**
 * Parses Kubernetes keys into resource, namespace and name. Built-in kinds use
 * `<prefix>/<resource>/[<namespace>/]<name>`. Custom resources use `<prefix>/<group>/<plural>/[<namespace>/]<name>`,
 * and are recognised by the dot in the group.
 */

import { type BuiltInResource, builtInResources } from './builtInResources'
import { bufferOf } from './decodeObject'
import { openShiftPrefix, openShiftResources } from './openShiftResources'

export interface ParsedKey {
  /** The API resource name, or `plural.group` for custom resources. */
  readonly resource: string
  /** Empty for the core group and for unknown resources. */
  readonly group: string
  readonly namespace: string | null
  readonly name: string
}

/** The default prefixes of Kubernetes and OpenShift are recognised regardless of the configuration. */
const defaultPrefixes = ['/registry', 'kubernetes.io', openShiftPrefix] as const

/** Kubernetes keys are shorter than this, because a name or namespace has at most 253 characters. */
const maxKeyBytes = 1024

/** Normalises the prefixes for matching: adds the defaults, removes duplicates and ends each with one slash. */
export function keyPrefixes(configured: readonly string[]): readonly string[] {
  const bare = [...configured, ...defaultPrefixes].map((prefix) => prefix.replace(/\/+$/, '')).filter((p) => p !== '')
  // The API server adds a leading slash to a prefix that has none.
  return [...new Set(bare.flatMap((prefix) => [`${prefix}/`, ...(prefix.startsWith('/') ? [] : [`/${prefix}/`])]))]
}

/** Returns null for a key without the Kubernetes layout. `prefixes` do not need to be normalised. */
export function parseKey(key: Uint8Array, prefixes: readonly string[]): ParsedKey | null {
  return parseKeyText(textOfKey(key), normalised(prefixes))
}

/**
 * Returns true for keys under `<prefix>/secrets/`, whose values must never leave the process. The arguments are the
 * results of {@link textOfKey} and {@link keyPrefixes}.
 */
export function isSecretKeyText(text: string, prefixes: readonly string[]): boolean {
  return prefixes.some((prefix) => text.startsWith(prefix) && text.startsWith('secrets/', prefix.length))
}

/** Returns the key as text, or an empty string if it is too long or is not printable UTF-8. */
export function textOfKey(key: Uint8Array): string {
  if (key.length > maxKeyBytes) return ''
  let ascii = true
  for (let i = 0; i < key.length; i++) {
    const byte = key[i] as number
    if (byte < 0x20 || byte === 0x7f) return ''
    if (byte >= 0x80) ascii = false
  }
  const text = bufferOf(key).toString(ascii ? 'latin1' : 'utf8')
  return ascii || !text.includes('\ufffd') ? text : ''
}

export function parseKeyText(text: string, prefixes: readonly string[]): ParsedKey | null {
  for (const prefix of prefixes) {
    if (!text.startsWith(prefix)) continue
    const known = prefix.endsWith(`${openShiftPrefix}/`) ? openShiftResources : builtInResources
    return parsePath(text.slice(prefix.length).split('/'), known)
  }
  return null
}

function parsePath(segments: readonly string[], known: ReadonlyMap<string, BuiltInResource>): ParsedKey | null {
  if (segments.length < 2 || segments.length > 4 || segments.includes('')) return null
  const [first = '', second = ''] = segments
  const pair = known.get(`${first}/${second}`)
  if (pair !== undefined) return toParsedKey(pair.resource, pair.group, pair.namespaced, segments.slice(2))
  const single = known.get(first)
  if (single !== undefined) return toParsedKey(single.resource, single.group, single.namespaced, segments.slice(1))
  if (first.includes('.')) return toParsedKey(`${second}.${first}`, first, null, segments.slice(2))
  return toParsedKey(first, '', null, segments.slice(1))
}

/** If `namespaced` is null (unknown), two segments in `rest` are a namespace and a name, and one is only a name. */
function toParsedKey(
  resource: string,
  group: string,
  namespaced: boolean | null,
  rest: readonly string[],
): ParsedKey | null {
  const [a, b] = rest
  if (a === undefined || rest.length > 2) return null
  if (b === undefined) return namespaced === true ? null : { resource, group, namespace: null, name: a }
  return namespaced === false ? null : { resource, group, namespace: a, name: b }
}

const maxLabelLength = 100

/** Returns a non-Kubernetes key's first segment as its chart label. Null if it is the only segment or too long. */
export function plainResourceOfText(text: string): string | null {
  const end = text.indexOf('/', 1)
  // Keys with a single segment get no label. Each would be its own label, and there can be millions of them.
  return end < 1 || end > maxLabelLength ? null : text.slice(0, end)
}

const normalisedPrefixes = new WeakMap<readonly string[], readonly string[]>()

function normalised(prefixes: readonly string[]): readonly string[] {
  const known = normalisedPrefixes.get(prefixes) ?? keyPrefixes(prefixes)
  normalisedPrefixes.set(prefixes, known)
  return known
}
