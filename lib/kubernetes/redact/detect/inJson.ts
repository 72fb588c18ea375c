import { type Edit, edited, type Hide, type Hints } from './field'

/**
 * Passes the strings of a JSON text to the detector, and replaces them where they stand. The layout stays, and so does
 * the first of two fields with one name, which a parser would drop.
 */

/** A string with its quotes, or a number. */
interface Token {
  readonly start: number
  readonly end: number
  readonly hasHint: boolean
}

interface Container {
  readonly outer: Container | null
  readonly isList: boolean
  /** Null at the top. An element of a list has the list's name. */
  readonly name: Token | null
  /** The name of the current field, or the previous element of a list. */
  last: Token | null
  expectsName: boolean
  /** The content of `name` or `key`, which can come after `value`. */
  label: Token | null
  values: Token[] | null
}

const [quote, backslash, comma, colon] = [0x22, 0x5c, 0x2c, 0x3a]
const isLiteral = Uint8Array.from({ length: 256 }, (_, code) =>
  Number(/[\d.+Etruefalsn-]/.test(String.fromCharCode(code))),
)

/** `text` is `bytes` as Latin-1. Returns `bytes` itself if nothing is hidden, and null if they are not JSON. */
export function hideInJson(bytes: Buffer, text: string, topName: string, hints: Hints, hide: Hide): Buffer | null {
  const edits: Edit[] = []
  let within = null as Container | null
  const read = ({ start, end }: Token): string =>
    bytes[start] === quote ? JSON.parse(bytes.toString('utf8', start, end)) : text.slice(start, end)
  const is = (token: Token | null, name: string) =>
    token !== null && token.end - token.start === name.length && text.startsWith(name, token.start)

  /** A null name is the name of the whole text. */
  function check(token: Token, name: Token | null, parent: Token | null, previous: Token | null = null): void {
    if (!token.hasHint && !name?.hasHint && !previous?.hasHint && !(parent?.hasHint ?? topName !== '')) return
    const field = {
      name: name === token ? '' : name === null ? topName : read(name),
      parent: parent === null ? topName : read(parent),
      isInElement: within?.outer?.isList === true,
      previous: previous === null ? '' : read(previous),
    }
    // A number is a setting, such as a lifetime, unless it is called a password.
    if (bytes[token.start] !== quote && !/password$/i.test(field.name)) return
    const content = read(token)
    const hidden = hide(content, field)
    if (hidden !== content) edits.push({ ...token, bytes: Buffer.from(JSON.stringify(hidden)) })
  }

  function add(token: Token, within: Container): void {
    const { last, name } = within
    if (within.isList) {
      check(token, name, within.outer?.name ?? null, last)
      within.last = token
    } else if (within.expectsName) {
      within.last = token
      // The field sets of `managedFields` repeat the names of variables, without their values.
      if (token.hasHint && !/^"[fk]:/.test(text.slice(token.start, token.start + 3))) check(token, token, name)
    } else if (is(last, '"value"') || is(last, '"Value"')) {
      within.values ??= []
      within.values.push(token)
    } else {
      if (labels.some((label) => is(last, label))) within.label ??= token
      check(token, last, name)
    }
  }

  try {
    for (let at = 0; at < text.length; at++) {
      const code = text.charCodeAt(at)
      if (code === 0x7b || code === 0x5b) {
        const name: Token | null = within === null ? null : within.isList ? within.name : within.last
        within = {
          outer: within,
          isList: code === 0x5b,
          name,
          last: null,
          expectsName: true,
          label: null,
          values: null,
        }
      } else if (code <= 0x20) continue
      else if (within === null) return null
      else if (code === quote) {
        const end = endOfString(text, at)
        if (end === 0) return null
        add({ start: at, end, hasHint: hints.areWithin(at, end) }, within)
        at = end - 1
      } else if (code === 0x7d || code === 0x5d) {
        if (within.values !== null)
          for (const value of within.values) check(value, within.label ?? within.name, within.name)
        within = within.outer
      } else if (code === comma || code === colon) within.expectsName = code === comma
      else if (isLiteral[code] === 1) {
        const start = at
        while (isLiteral[text.charCodeAt(at + 1)] === 1) at++
        if (code <= 0x39) add({ start, end: at + 1, hasHint: false }, within)
      } else return null
    }
  } catch (error) {
    if (error instanceof SyntaxError) return null
    throw error
  }
  if (within !== null) return null
  return edits.length === 0 ? bytes : edited(bytes, edits)
}

const labels = ['"name"', '"key"', '"Name"', '"Key"']

/** Returns 0 if the string does not end. */
function endOfString(text: string, start: number): number {
  for (let at = text.indexOf('"', start + 1); at >= 0; at = text.indexOf('"', at + 1)) {
    let before = at - 1
    while (text.charCodeAt(before) === backslash) before--
    if ((at - before) % 2 === 1) return at + 1
  }
  return 0
}
