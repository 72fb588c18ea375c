/**
 * Replaces the parts of a decoded value that paths lead to. Names match as widely as people type them: in any case, with
 * the dots of a name unquoted, through lists, and into a string that can contain the rest of the path.
 */
import { parseExactJson, stringifyExactJson } from '../../core/exactJson'
import type { PathStep } from '../../core/jsonPath'
import { isJsonObject } from '../decode/decodeObject'
import { recogniseValue } from '../decode/recogniseValue'
import { isUndecodedName } from '../decode/undecoded'
import { isPlaceholder } from './placeholder'

/** One word for each part between dots and slashes. `*` is any field, `**` any depth, and `=x` the element named x. */
export type Words = readonly string[]

export function wordsOf(path: readonly PathStep[]): Words {
  return path.flatMap((step) => {
    if (typeof step !== 'object') return wordsOfName(String(step))
    return 'name' in step ? `=${step.name.toLowerCase()}` : '*'
  })
}

export function wordsOfName(name: string): Words {
  return name
    .toLowerCase()
    .split(/[./]+/)
    .filter((word) => word !== '')
}

/** Returns the replacement for a part, or null to keep it. */
type Redact = (part: unknown) => string | null

/** A path can lead through a field that could not be decoded. */
export class PathNotEvaluated extends Error {}

/** Replaces in place and returns the number of parts. Tools keep copies in annotations, as JSON or compressed. */
export function replaceAll(object: unknown, paths: readonly Words[], redact: Redact): number {
  let found = 0
  for (const path of paths) found += replace(object, path, redact)
  const annotations = isJsonObject(object) && isJsonObject(object.metadata) ? object.metadata.annotations : null
  if (paths.length === 0 || !isJsonObject(annotations)) return found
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

/** How many parts of a stored value a path leads to. */
export function partsAt(path: readonly PathStep[], value: Uint8Array): number {
  const recognised = recogniseValue(value)
  if (recognised.encoding !== 'kubernetes' && recognised.encoding !== 'json') return 0
  try {
    return replace(recognised.object, wordsOf(path), () => '')
  } catch (error) {
    if (error instanceof PathNotEvaluated) return 1
    throw error
  }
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

const maxDepth = 200

function replace(within: unknown, path: Words, redact: Redact, depth = 0): number {
  if (typeof within !== 'object' || within === null || path.length === 0) return 0
  if (depth > maxDepth) throw new PathNotEvaluated()
  if (path[0] === '**') return replaceAtAnyDepth(within, path, redact, depth)
  const container = within as Record<string, unknown>
  let [found, isMatched] = [0, false]
  for (const [name, part] of Object.entries(container)) {
    const taken = wordsTaken(name, part, path, Array.isArray(within))
    isMatched ||= taken !== null
    if (taken === null || part === null) continue
    const rest = path.slice(taken)
    if (rest.length > 0 && typeof part === 'object') found += replace(part, rest, redact, depth + 1)
    else if (rest.length === 0 || mayHold(part, rest, path[0] === '*' || rest[0] === '**')) {
      const redacted = redact(part)
      if (redacted === null) continue
      container[name] = redacted
      found++
    }
  }
  if (!isMatched && Object.keys(container).some(isUndecodedName)) throw new PathNotEvaluated()
  return found
}

function replaceAtAnyDepth(within: object, path: Words, redact: Redact, depth: number): number {
  const rest = path.slice(1)
  const names = Array.isArray(within) ? [] : Object.keys(within)
  const startsHere = names.some((name) => wordsTaken(name, null, rest, false) !== null)
  let found = startsHere ? replace(within, rest, redact, depth + 1) : 0
  for (const part of Object.values(within)) found += replace(part, path, redact, depth + 1)
  return found
}

/** How many words of the path lead through this field or element. Null if the path does not lead here. */
function wordsTaken(name: string, part: unknown, path: Words, isElement: boolean): number | null {
  const [first = ''] = path
  if (first === '*') return 1
  if (isElement && first.startsWith('=')) {
    return isJsonObject(part) && String(part.name).toLowerCase() === first.slice(1) ? 1 : null
  }
  // `users.password` of a list of users means the password of each.
  if (isElement) return /^\d+$/.test(first) ? (first === name ? 1 : null) : 0
  const words = wordsOfName(name)
  return words.length > 0 && words.every((word, i) => path[i] === word) ? words.length : null
}

/** The path continues inside a string, such as YAML. A wildcard also reaches many strings that are not meant. */
function mayHold(part: unknown, rest: Words, byWildcard: boolean): boolean {
  if (!byWildcard || isPlaceholder(part)) return true
  return (
    typeof part === 'string' &&
    rest.every((word) => word[0] === '*' || part.toLowerCase().includes(word.replace(/^=/, '')))
  )
}
