/**
 * Locates parts of a JSON text without reformatting it, so that numbers above 2^53, field order and float notation stay
 * as the API server wrote them. The text must already have been accepted by `JSON.parse`.
 */

export interface JsonMember {
  /** The offset of the name's opening quote. */
  readonly nameAt: number
  readonly from: number
  /** The offset just after the value. */
  readonly to: number
}

/** Finds a member of the object that starts at `at`, or returns null. The last duplicate wins, as in JSON.parse. */
export function memberOf(text: string, at: number, name: string): JsonMember | null {
  const quoted = JSON.stringify(name)
  let found: JsonMember | null = null
  let i = skipSpace(text, at + 1)
  while (text[i] === '"') {
    const nameEnd = stringEnd(text, i)
    const from = skipSpace(text, skipSpace(text, nameEnd) + 1)
    const to = valueEnd(text, from)
    if (nameEnd - i === quoted.length && text.startsWith(quoted, i)) found = { nameAt: i, from, to }
    i = skipSpace(text, to)
    if (text[i] !== ',') break
    i = skipSpace(text, i + 1)
  }
  return found
}

export function* elementsOf(text: string, at: number): Generator<{ readonly from: number; readonly to: number }> {
  let from = skipSpace(text, at + 1)
  while (from < text.length && text[from] !== ']') {
    const to = valueEnd(text, from)
    yield { from, to }
    const next = skipSpace(text, to)
    if (text[next] !== ',') return
    from = skipSpace(text, next + 1)
  }
}

/** Removes the member at `path`, together with its comma. */
export function withoutMember(text: string, path: readonly string[]): string {
  let at = skipSpace(text, 0)
  let member: JsonMember | null = null
  for (const name of path) {
    if (text[at] !== '{') return text
    member = memberOf(text, at, name)
    if (member === null) return text
    at = member.from
  }
  if (member === null) return text
  const after = skipSpace(text, member.to)
  if (text[after] === ',') return text.slice(0, member.nameAt) + text.slice(skipSpace(text, after + 1))
  const before = text.lastIndexOf(',', member.nameAt)
  const isOnlyMember = text.slice(before + 1, member.nameAt).trim() !== ''
  return text.slice(0, isOnlyMember ? member.nameAt : before) + text.slice(member.to)
}

function valueEnd(text: string, from: number): number {
  const first = text[from]
  if (first === '"') return stringEnd(text, from)
  if (first === '{' || first === '[') return containerEnd(text, from)
  let i = from
  while (i < text.length && !',]} \n\r\t'.includes(text[i] as string)) i++
  return i
}

function containerEnd(text: string, from: number): number {
  let depth = 0
  for (let i = from; i < text.length; i++) {
    const code = text.charCodeAt(i)
    if (code === 0x22) i = stringEnd(text, i) - 1
    else if (code === 0x7b || code === 0x5b) depth++
    else if (code === 0x7d || code === 0x5d) {
      depth--
      if (depth === 0) return i + 1
    }
  }
  return text.length
}

/** Returns the offset after the closing quote, which is the first one preceded by an even number of backslashes. */
function stringEnd(text: string, quote: number): number {
  for (let end = text.indexOf('"', quote + 1); end !== -1; end = text.indexOf('"', end + 1)) {
    let escapes = 0
    while (text[end - 1 - escapes] === '\\') escapes++
    if (escapes % 2 === 0) return end + 1
  }
  return text.length
}

function skipSpace(text: string, from: number): number {
  let i = from
  while (text[i] === ' ' || text[i] === '\n' || text[i] === '\r' || text[i] === '\t') i++
  return i
}
