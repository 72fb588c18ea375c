/**
 * Redaction of parts of a value by path: what a rule names is replaced by its length and keyed fingerprint before
 * anything else sees the value; the rest stays readable. Names are taken as widely as people type them: in any case,
 * with the dots of a name left unquoted, with a list on the way, and with a string on the way that may hold what is
 * meant. Pure.
 */
import { parseExactJson, stringifyExactJson } from '../../core/exactJson'
import type { PathStep } from '../../core/jsonPath'
import { isJsonObject } from '../decode/decodeObject'
import { recogniseValue } from '../decode/recogniseValue'
import { fingerprintOfEntry } from './fingerprint'

/**
 * The value as it may be stored: `whole` when it cannot be read (then no part may be kept), null when none of the
 * paths leads to anything in it.
 */
export function redactParts(
  paths: readonly (readonly PathStep[])[],
  value: Uint8Array,
  fingerprintKey: Uint8Array,
): Uint8Array | 'whole' | null {
  if (paths.length === 0) return null
  const recognised = recogniseValue(value)
  if (recognised.encoding !== 'kubernetes' && recognised.encoding !== 'json') return 'whole'
  const redact = (part: unknown) => (isRedactedText(part) ? null : redactedText(part, fingerprintKey))
  const found = replaceAll(recognised.object, paths.map(wordsOf), redact)
  return found === 0 ? null : Buffer.from(stringifyExactJson(recognised.object))
}

/** How many parts of a stored value a path leads to, redacted and not. */
export function partsAt(path: readonly PathStep[], value: Uint8Array): { redacted: number; inClear: number } {
  const recognised = recogniseValue(value)
  const parts = { redacted: 0, inClear: 0 }
  if (recognised.encoding !== 'kubernetes' && recognised.encoding !== 'json') return parts
  replace(recognised.object, wordsOf(path), (part) => {
    parts[isRedactedText(part) ? 'redacted' : 'inClear']++
    return null
  })
  return parts
}

/** What stands in place of a part; null: it stays. Two rules may name the same. */
type Redact = (part: unknown) => string | null

/** A path as it is compared: one word for each part between dots and slashes, null for everything at a level. */
type Words = readonly (string | null)[]

function wordsOf(path: readonly PathStep[]): Words {
  return path.flatMap<string | null>((step) => (typeof step === 'object' ? [null] : wordsOfName(String(step))))
}

function wordsOfName(name: string): readonly string[] {
  return name
    .toLowerCase()
    .split(/[./]+/)
    .filter((word) => word !== '')
}

/** Tools keep copies of what was applied in annotations: as JSON, or packed so that nobody can look into them. */
function replaceAll(object: unknown, paths: readonly Words[], redact: Redact): number {
  let found = 0
  for (const path of paths) found += replace(object, path, redact)
  const annotations = isJsonObject(object) && isJsonObject(object.metadata) ? object.metadata.annotations : null
  if (!isJsonObject(annotations)) return found
  for (const [name, text] of Object.entries(annotations)) {
    if (typeof text !== 'string') continue
    const copy = /^\s*\{\s*"/.test(text) ? parsed(text) : packed.test(text) ? null : undefined
    if (copy === undefined) continue
    const inside = copy === null ? 1 : replaceAll(copy, paths, redact)
    if (inside > 0) annotations[name] = copy === null ? (redact(text) ?? text) : stringifyExactJson(copy)
    found += inside
  }
  return found
}

/** gzip in base64. */
const packed = /^H4sI/

function parsed(text: string): unknown {
  try {
    return parseExactJson(text)
  } catch {
    return null // not readable, so what it holds is not known
  }
}

/** Replaces what the path leads to, in place; how much that was. */
function replace(within: unknown, path: Words, redact: Redact): number {
  if (typeof within !== 'object' || within === null || path.length === 0) return 0
  const container = within as Record<string, unknown>
  let found = 0
  for (const [name, part] of Object.entries(container)) {
    const taken = wordsTaken(name, path, Array.isArray(within))
    if (taken === null || part === null) continue
    const rest = path.slice(taken)
    if (rest.length > 0 && typeof part === 'object') found += replace(part, rest, redact)
    else if (rest.length === 0 || mayHold(part, rest, path[0] === null)) {
      const redacted = redact(part)
      if (redacted === null) continue
      container[name] = redacted
      found++
    }
  }
  return found
}

/** How many words of the path lead through this field or element; null: the path does not lead here. */
function wordsTaken(name: string, path: Words, isElement: boolean): number | null {
  if (path[0] === null) return 1
  // `users.password` of a list of users means the password of each.
  if (isElement) return /^\d+$/.test(path[0] ?? '') ? (path[0] === name ? 1 : null) : 0
  const words = wordsOfName(name)
  return words.length > 0 && words.every((word, i) => path[i] === word) ? words.length : null
}

/** The path goes on inside a text: JSON, YAML or whatever it is. Beside what a star names stands much that is not meant. */
function mayHold(part: unknown, rest: Words, byStar: boolean): boolean {
  if (!byStar || isRedactedText(part)) return true
  return typeof part === 'string' && rest.every((word) => word === null || part.toLowerCase().includes(word))
}

function redactedText(part: unknown, key: Uint8Array): string {
  const bytes = Buffer.from(typeof part === 'string' ? part : stringifyExactJson(part))
  return `redacted, ${bytes.length} B, fingerprint ${fingerprintOfEntry(key, bytes).toString('hex')}`
}

function isRedactedText(part: unknown): boolean {
  return typeof part === 'string' && /^redacted, \d+ B, fingerprint [0-9a-f]{16}$/.test(part)
}
