import { type Edit, edited, type Hide, type Hints, type Span } from './field'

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
  /** The nearest name with a hint around it. */
  readonly hinted: Token | null
  /** The name of the current field. */
  last: Token | null
  expectsName: boolean
  /** The content of `name` or `key`, which can come after `value`. */
  label: Token | null
  /** The `path` of a JSON patch. */
  pointer: Token | null
  /** The elements of a list, or the contents of `value`. They are checked at the end. */
  values: Token[] | null
  command: Token[] | null
  args: Token[] | null
}

const none: readonly string[] = []
const noName: Token = { start: 0, end: 0, hasHint: false }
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
  function check(token: Token, name: Token | null, owner: Container | null, previous = none, isLabelled = false): void {
    const { name: parent = null, hinted = null, outer = null } = owner ?? {}
    if (!token.hasHint && !name?.hasHint && previous.length === 0 && !parent?.hasHint && !hinted && topName === '')
      return
    const field = {
      name: name === token || name === noName ? '' : name === null ? topName : read(name),
      parent: parent === null ? topName : read(parent),
      outer: hinted === null ? topName : read(hinted),
      isInElement: outer?.isList === true,
      isLabelled,
      isNumber: bytes[token.start] !== quote,
      previous,
    }
    const content = read(token)
    const hidden = hide(content, field)
    if (hidden !== content) edits.push({ ...token, bytes: Buffer.from(JSON.stringify(hidden)) })
  }

  function checkList(tokens: readonly Token[], name: Token | null, owner: Container | null): void {
    const previous: string[] = []
    for (const token of tokens) {
      check(token, name, owner, previous)
      if (token.hasHint || previous.length > 0) previous.push(read(token))
    }
  }

  function add(token: Token, within: Container): void {
    const { last } = within
    if (!within.isList && within.expectsName) {
      within.last = token
      // The field sets of `managedFields` repeat the names of variables, without their values.
      if (token.hasHint && !/^"[fk]:/.test(text.slice(token.start, token.start + 3))) check(token, token, within)
    } else if (within.isList || is(last, '"value"') || is(last, '"Value"')) {
      within.values ??= []
      within.values.push(token)
    } else {
      if (labels.some((label) => is(last, label))) within.label ??= token
      else if (token.hasHint && is(last, '"path"')) within.pointer = token
      check(token, last, within)
    }
  }

  function close(closed: Container): void {
    const { outer, name, values, command, args } = closed
    const label = closed.label ?? closed.pointer
    if (!closed.isList) {
      for (const value of values ?? []) check(value, label ?? name, closed, none, true)
      // With sorted names, `args` comes first.
      if (command !== null || args !== null) checkList([...(command ?? []), ...(args ?? [])], noName, closed)
    } else if (outer?.isList === false && outer.command === null && is(name, '"command"')) outer.command = values
    else if (outer?.isList === false && outer.args === null && is(name, '"args"')) outer.args = values
    else if (values !== null) checkList(values, name, outer)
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
          hinted: within?.name?.hasHint ? within.name : (within?.hinted ?? null),
          last: null,
          expectsName: true,
          label: null,
          pointer: null,
          values: null,
          command: null,
          args: null,
        }
      } else if (code <= 0x20) continue
      else if (within === null) return null
      else if (code === quote) {
        const end = endOfString(text, at)
        if (end === 0) return null
        add({ start: at, end, hasHint: hints.areWithin(at, end) }, within)
        at = end - 1
      } else if (code === 0x7d || code === 0x5d) {
        close(within)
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

const documentStart = /\{\s{0,80}"|\[\s{0,80}\{\s{0,80}"/g
const structure = /["[\]{}]/g

/** The JSON documents within other text, such as a command with a patch. They may be invalid. */
export function jsonDocumentsIn(text: string): Span[] {
  const spans: Span[] = []
  documentStart.lastIndex = 0
  for (let match = documentStart.exec(text); match !== null; match = documentStart.exec(text)) {
    structure.lastIndex = match.index
    let depth = 0
    do {
      const { 0: sign, index = 0 } = structure.exec(text) ?? {}
      if (sign === '"') structure.lastIndex = endOfString(text, index)
      else depth += sign === '[' || sign === '{' ? 1 : -1
      // Nothing after an open document is searched, which keeps the time linear.
      if (structure.lastIndex === 0) return spans
    } while (depth > 0)
    spans.push([match.index, structure.lastIndex])
    documentStart.lastIndex = structure.lastIndex
  }
  return spans
}
