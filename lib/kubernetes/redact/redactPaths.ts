/**
 * Replaces the parts of a decoded value that match a path. Matching ignores case, accepts unquoted dots in names and
 * descends through lists. If a path may continue inside a string, such as embedded YAML, the whole string is replaced.
 */
import { parseExactJson, stringifyExactJson } from '../../core/json/exactJson'
import type { PathStep } from '../../core/json/jsonPath'
import { isJsonObject } from '../decode/decodeObject'
import { recogniseValue } from '../decode/recogniseValue'
import { isUndecodedName } from '../decode/undecoded'
import { isPlaceholder } from './placeholder'

/** A path split at dots and slashes. `*` matches any field, `**` any depth, and `=x` the element named x. */
export type PathSegments = readonly string[]

/** Whether the segment can select elements of a list. */
export const isSelector = (segment: string): boolean => /^(\d+$|\*$|=)/.test(segment)

/** Makes a path into a list start with a selector. Without one, it selects every element. */
export const withSelector = (path: PathSegments): PathSegments => (isSelector(path[0] ?? '') ? path : ['*', ...path])

export const selectsElement = (selector: string, element: unknown, index: number): boolean =>
  segmentsConsumed(String(index), element, [selector], true) !== null

/** A path must still select an element by its name after another path has replaced that name. */
const replacedNames = new WeakMap<object, unknown>()

export function segmentsOf(path: readonly PathStep[]): PathSegments {
  return path.flatMap((step) => {
    if (typeof step !== 'object') return segmentsOfName(String(step))
    // An element that another field selects is redacted together with all others.
    return 'name' in step && step.by === undefined ? `=${step.name}` : '*'
  })
}

export function segmentsOfName(name: string): PathSegments {
  return name
    .toLowerCase()
    .split(/[./]+/)
    .filter((segment) => segment !== '')
}

/** Returns the replacement for a part, or null to keep it. */
type Redact = (part: unknown) => string | null

/** Thrown if a path cannot be followed, because the value is nested too deeply or has an undecoded field on the way. */
export class PathNotEvaluated extends Error {}

interface Walk {
  readonly redact: Redact
  /** Admission and later edits reorder an object's lists, so an index selects every element in a copy of that object. */
  readonly isCopy: boolean
}

/** Replaces matching parts in place, including JSON or encoded copies in annotations, and counts them. */
export const replaceAll = (object: unknown, paths: readonly PathSegments[], redact: Redact): number =>
  replaceWithCopies(object, paths, { redact, isCopy: false })

function replaceWithCopies(object: unknown, paths: readonly PathSegments[], walk: Walk): number {
  let found = 0
  for (const path of paths) found += replace(object, path, walk)
  const annotations = isJsonObject(object) && isJsonObject(object.metadata) ? object.metadata.annotations : null
  if (paths.length === 0 || !isJsonObject(annotations)) return found
  for (const [name, text] of Object.entries(annotations)) {
    if (typeof text !== 'string') continue
    const isJson = jsonStart.test(text)
    const copy = isJson ? parseOrNull(text) : encodedCopyIn(text)
    if (copy === undefined) continue
    const inside = copy === null ? 1 : replaceWithCopies(copy, paths, { ...walk, isCopy: true })
    if (inside > 0) annotations[name] = isJson && copy !== null ? stringifyExactJson(copy) : (walk.redact(text) ?? text)
    found += inside
  }
  return found
}

/** Counts the parts of a stored value that match a path. */
export function countPartsAt(path: readonly PathStep[], value: Uint8Array, skips?: (part: unknown) => boolean): number {
  const recognised = recogniseValue(value)
  if (recognised.encoding !== 'kubernetes' && recognised.encoding !== 'json') return 0
  try {
    return replace(recognised.object, segmentsOf(path), {
      redact: (part) => (skips?.(part) ? null : ''),
      isCopy: false,
    })
  } catch (error) {
    if (error instanceof PathNotEvaluated) return 1
    throw error
  }
}

const jsonStart = /^\s*\{\s*"/
const gzipOrZipBase64 = /^(H4sI|UEsDB)/
const jsonBase64 = /^eyJ[A-Za-z0-9+/]+={0,2}$/

/** Returns null for a compressed text, whose content is unknown, and undefined if the text is not a copy. */
function encodedCopyIn(text: string): unknown {
  if (gzipOrZipBase64.test(text)) return null
  return (jsonBase64.test(text) && parseOrNull(Buffer.from(text, 'base64').toString())) || undefined
}

function parseOrNull(text: string): unknown {
  try {
    return parseExactJson(text)
  } catch {
    return null // The content is unknown, so the caller redacts all of it.
  }
}

const maxDepth = 200

function replace(within: unknown, path: PathSegments, walk: Walk, depth = 0): number {
  if (typeof within !== 'object' || within === null || path.length === 0) return 0
  if (depth > maxDepth) throw new PathNotEvaluated()
  if (path[0] === '**') return replaceAtAnyDepth(within, path, walk, depth)
  const { redact, isCopy } = walk
  const selectsAll = isCopy && /^\d+$/.test(path[0] ?? '')
  const container = within as Record<string, unknown>
  let [found, isMatched] = [0, false]
  for (const [name, part] of Object.entries(container)) {
    const isElement = Array.isArray(within)
    const consumed =
      isElement && (selectsAll || hadSelectedName(part, path, redact))
        ? 1
        : segmentsConsumed(name, part, path, isElement)
    isMatched ||= consumed !== null
    if (consumed === null || part === null) continue
    const rest = path.slice(consumed)
    if (rest.length > 0 && typeof part === 'object') found += replace(part, rest, walk, depth + 1)
    else if (rest.length === 0 || mayContainPath(part, rest, path[0] === '*' || rest[0] === '**')) {
      const redacted = redact(part)
      if (redacted === null) continue
      if (name === 'name') replacedNames.set(container, part)
      container[name] = redacted
      found++
    }
  }
  if (!isMatched && Object.keys(container).some(isUndecodedName)) throw new PathNotEvaluated()
  return found
}

/** A rule can be added after a name was stored redacted. Only its fingerprint then identifies the element. */
function hadSelectedName(element: unknown, [selector = '']: PathSegments, redact: Redact): boolean {
  if (!selector.startsWith('=') || !isJsonObject(element) || !isPlaceholder(element.name)) return false
  const name = selector.slice(1)
  return [name, name.toLowerCase(), name.toUpperCase()].some((spelling) => redact(spelling) === element.name)
}

function replaceAtAnyDepth(within: object, path: PathSegments, walk: Walk, depth: number): number {
  const rest = path.slice(1)
  const names = Array.isArray(within) ? [] : Object.keys(within)
  const startsHere = names.some((name) => segmentsConsumed(name, null, rest, false) !== null)
  let found = startsHere ? replace(within, rest, walk, depth + 1) : 0
  for (const part of Object.values(within)) found += replace(part, path, walk, depth + 1)
  return found
}

/** Returns the number of path segments that this field or element consumes, or null if it does not match. */
function segmentsConsumed(name: string, part: unknown, path: PathSegments, isElement: boolean): number | null {
  const [first = ''] = path
  if (first === '*') return 1
  if (isElement && first.startsWith('=')) {
    return isJsonObject(part) &&
      String(replacedNames.get(part) ?? part.name).toLowerCase() === first.slice(1).toLowerCase()
      ? 1
      : null
  }
  // A list consumes no segment unless the path has an index, so `users.password` matches every user's password.
  if (isElement) return /^\d+$/.test(first) ? (first === name ? 1 : null) : 0
  const segments = segmentsOfName(name)
  return segments.length > 0 && segments.every((segment, i) => path[i] === segment) ? segments.length : null
}

/**
 * Whether the rest of the path may continue inside a string, such as embedded YAML. A wildcard also matches
 * unrelated strings, so a string that a wildcard matched must contain the names of all remaining segments.
 */
function mayContainPath(part: unknown, rest: PathSegments, byWildcard: boolean): boolean {
  if (!byWildcard || isPlaceholder(part)) return true
  return (
    typeof part === 'string' &&
    rest.every((segment) => segment[0] === '*' || part.toLowerCase().includes(segment.replace(/^=/, '').toLowerCase()))
  )
}
