import { isFlag, passwordsInCommands, wordGap } from './commands'
import type { Span } from './field'
import { credentialsInYamlGroups } from './inYamlGroups'
import { isCollection, nameHints, Suspicion, suspicionOf } from './names'
import { passwordsInFile } from './passwordFiles'
import { looksRandom } from './randomText'
import { tokensInText } from './tokenFormats'
import { isCredential } from './values'

/**
 * Finds credentials in files, command lines and connection strings: well-known token formats, and the value after a
 * suspect name. The text is untrusted, so every step is bounded or moves forward.
 */

/** A cleared value can contain further names and values. Once these have read the text this often, none is cleared. */
const maxReadings = 4

const nameHint = new RegExp(nameHints.join('|'), 'gi')
const nameStart = /(?<=([\w.-]{0,100}))/y
const nameEnd = /[\w.-]{0,100}/y

/**
 * Returns the spans in order, without overlaps. In `isProse`, as in the message of an Event, a colon after a name
 * is punctuation.
 */
export function credentialsInText(text: string, isProse: boolean, fileName = ''): Span[] {
  const spans = [
    ...passwordsInFile(fileName, text),
    ...tokensInText(text),
    ...passwordsInCommands(text),
    ...credentialsInYamlGroups(text),
  ]
  let allowance = maxReadings * text.length
  nameHint.lastIndex = 0
  for (let hint = nameHint.exec(text); hint !== null; hint = nameHint.exec(text)) {
    const start = hint.index - (matchAt(nameStart, text, hint.index)?.[1]?.length ?? 0)
    const end = hint.index + (matchAt(nameEnd, text, hint.index)?.[0].length ?? 0)
    const name = text.slice(start, end)
    const span = suspicionOf(name) === Suspicion.none ? null : valueAfter(text, [start, end], isProse)
    const value = span === null ? '' : text.slice(...span)
    allowance -= value.length
    const isFound =
      span !== null &&
      value !== '' &&
      (allowance < 0 || (isValue(text, span, name) && isCredential(name, value, 'text')))
    if (isFound) spans.push(span)
    nameHint.lastIndex = isFound ? span[1] : end
  }
  return merged(spans)
}

const expression =
  /^[A-Za-z_][\w.]*(?:[([]["']|\([\w., =]*\)|\($)|^(?:self|this|args|os|process|config|request)\.[\w.]+$/

/** Rejects the start of a placeholder, a call or an index in a script, and a flag after a flag. */
function isValue(text: string, [start, end]: Span, name: string): boolean {
  const value = text.slice(start, end)
  if (value.endsWith('[redacted') || value.endsWith('[redacted,')) return false
  if (name.startsWith('-') && text[start - 1] !== '=' && isFlag(value)) return false
  return /["']/.test(text[start - 1] ?? '') || !expression.test(value) || looksRandom(value)
}

function merged(spans: Span[]): Span[] {
  const result: Span[] = []
  for (const span of spans.sort(([a], [b]) => a - b)) {
    const last = result.at(-1)
    if (last === undefined || last[1] <= span[0]) result.push(span)
    else result[result.length - 1] = [last[0], Math.max(last[1], span[1])]
  }
  return result
}

function matchAt(pattern: RegExp, text: string, at: number): RegExpExecArray | null {
  pattern.lastIndex = at
  return pattern.exec(text)
}

const lineStart = /(?<=(?:^|\n)[ \t#-]{0,80}(?:export )?["']?)/y
const entryStart = /(?<=[{,;(] ?|["'])/y
const variableName = /(?<=\b(?:name|key)\\{0,8}["']?: {0,8}\\{0,8}["']?)/iy

/** How a value follows its name. A form gives the text between the two, and where the name must stand. */
interface Form {
  readonly between: RegExp
  readonly after?: RegExp
  readonly inProse?: true
  readonly isXml?: true
}

const forms: readonly Form[] = [
  // password=x
  { between: /=(?![=~>\s])/y, inProse: true },
  // "password": "x", and password = "x"
  { between: /(?:\\*["'][ \t]{0,80}(?::|=>?)|[ \t]{1,80}(?::?=|=>))[ \t]{0,80}(?=\\*["'])/y, inProse: true },
  // password: x, and password = x
  { between: /["']?[ \t]{0,80}(?::[ \t]|=(?![=~]))[ \t]{0,80}/y, after: lineStart },
  { between: /["']?: {1,8}/y, after: entryStart },
  // An environment variable in YAML, or in the JSON or Go syntax that an error quotes.
  {
    between: /\\{0,8}["']?(?:[ \t]{0,8}\r?\n[ \t]{0,80}|, ?)\\{0,8}["']?value\\{0,8}["']?: {0,8}/iy,
    after: variableName,
    inProse: true,
  },
  // define('PASSWORD', 'x'), and <add key="password" value="x"/>
  { between: /["'], ?(?=["'])/y, after: /(?<=\w\( ?["'])/y },
  { between: /["'] {1,8}value=(?=["'])/y, after: /(?<=\b(?:name|key)=["'])/y },
  // <name>password</name><value>x</value>, and <entry key="password">x</entry>
  { between: /<\/(?:name|key)>\s{0,200}<(?:value|string)>/y, after: /(?<=<(?:name|key)>)/y, isXml: true },
  { between: /["']>/y, after: /(?<=\b(?:name|key)=["'])/y, isXml: true },
  // PASSWORD 'x' in SQL
  { between: /(?<=password) {1,8}(?=')/iy, after: /(?<=\b(?:WITH|LOGIN|ENCRYPTED) )/iy },
  // The default of a shell variable.
  { between: /:[-=]/y, after: /(?<=\$\{)/y, inProse: true },
  // The same in Spring. A name without a separator is that of a source, as in `${secret:db}`.
  { between: /(?<=[._-][A-Za-z]{1,100}):(?![?+:]|\d{1,2}[:}])/y, after: /(?<=\$\{)/y, inProse: true },
  // A header in nginx, and a line of .netrc.
  { between: / {1,80}/y, after: /(?<=_header {1,8}|\bmachine \S{1,200} login \S{1,100} )/y },
  // --password x, also in a list
  {
    between: new RegExp(String.raw`${wordGap}(?![|&>;\\]\s|[|&>;\\]{2}|-\s|(?:is|was|must|and|or|flag|option) )`, 'y'),
    after: /(?<=^|[\s,]|[\s,[{]\\{0,8}["']|\[)--?\w/y,
    inProse: true,
  },
  // Splunk_Token x, if the name has several words and the value is the last of its line, and no word or address
  {
    between:
      /(?<=[a-z][._-]\w{0,40}(?:password|token|secret|(?:access|api|secret)[._-]?key))[ \t]{1,80}(?=\S{0,200}\d)(?=[^\s:;]{6,200}[ \t]{0,8}(?:\r?\n|$))/iy,
  },
  // requirepass x
  {
    between:
      /(?<=(?:requirepass|masterauth|password|passwd|_Passwd|_Password))[ \t]{1,80}(?=\S{1,200}[ \t]{0,8}(?:\r?\n|$))/y,
    after: /(?<=(?:^|\n)[ \t]{0,80})/y,
  },
]

const scheme = /(?:Bearer|Basic|Token) /y
const element = /((?:(?!["']>)[^<\n])+)<\//y
/** The words of a YAML list, which become one placeholder. */
const item = String.raw`[^\s#$[{]\S{0,500}(?<!:)(?=\r?\n|$)`
const items = new RegExp(String.raw`:\r?\n( {0,80})- (${item}(?:\r?\n\1- ${item}){0,200})`, 'y')

/** kubectl records its arguments without their quotes. */
const isRecordedCommand = (text: string) => text.startsWith('kubectl ') && text.slice(-200).includes(' --record')

function valueAfter(text: string, [start, end]: Span, isProse: boolean): Span | null {
  const name = text.slice(start, end)
  const list = isCollection(name) ? matchAt(items, text, end) : null
  if (list !== null) return spanOf(list, 0)
  if (text[start - 1] === '<') return text[end] === '>' ? spanOf(matchAt(element, text, end + 1), 2) : null
  for (const { between, after, inProse, isXml } of forms) {
    const gap = isProse && !inProse ? null : matchAt(between, text, end)
    if (gap === null || (after !== undefined && matchAt(after, text, start) === null)) continue
    if (isXml) return spanOf(matchAt(element, text, end + gap[0].length), 2)
    // A shell ends `PASSWORD=x` at the first space. Other files continue a value to the end of its line.
    const fillsLine =
      isRecordedCommand(text) ||
      (after === variableName && gap[0].includes('\n')) ||
      (matchAt(lineStart, text, start) !== null && !/^[A-Z\d_]+=$/.test(name + gap[0]))
    const at = end + gap[0].length
    return valueAt(
      text,
      at + (matchAt(scheme, text, at)?.[0].length ?? 0),
      fillsLine && !isProse && !/["']/.test(text[start - 1] ?? ''),
    )
  }
  return null
}

const quoted = /"([^"\\\n]*(?:\\.[^"\\\n]*)*)"|'([^'\n]*(?:''[^'\n]*)*)'|\\"([^"\n]*?)\\"/y
/** A YAML block scalar. Its lines are indented at least as much as the first. */
const block = /[|>][+-]?[ \t]{0,8}\r?\n( {1,80})(?![[{]|[^\n]*: )(\S[^\n]*(?:\n\1[^\n]*)*)/y
/** A word ends at a closing quote, and before the next setting of a connection string. */
const wordEnd = /\s|\\{0,8}["'](?![\w!@#$%^&*+=-])|[;&,](?:[\w .-]{1,30}=|\s|$)|$/g
const beforeNextWord = /,?[ \t]{1,8}(?![#|&\\-]|\/\/|[\w.-]{1,60}[=:])/y
const maxWords = 40
/** A reference that has spaces, a nested structure, an array of a shell, or a YAML block, anchor, alias or tag. */
const notAValue =
  /\$?\{[{ "']|\$[({]|`|\[redacted, |[[{](?:\s|$|["'\]}])|\([\s)"'-]|[|>][+-]?(?:\s|$)|[&*][a-z_-]+(?:\s|$)|![A-Za-z]+ |#(?:\s|$)/y

function valueAt(text: string, at: number, fillsLine: boolean): Span | null {
  const inQuotes = matchAt(quoted, text, at)
  if (inQuotes !== null) return spanOf(inQuotes, text[at] === '\\' ? 2 : 1)
  const lines = matchAt(block, text, at)
  if (lines !== null) return spanOf(lines, 0)
  if (matchAt(notAValue, text, at) !== null) return null
  const endOfWord = (start: number) => matchAt(wordEnd, text, start)?.index ?? start
  let end = endOfWord(at)
  for (let words = 0; fillsLine && end > at && words < maxWords; words++) {
    const start = end + (matchAt(beforeNextWord, text, end)?.[0].length ?? 0)
    const next = start === end ? start : endOfWord(start)
    if (next === start) break
    end = next
  }
  const found = text.slice(at, end)
  return [at, /[{(]/.test(found) ? end : at + found.replace(/[})][\]})]{0,8}$/, '').length]
}

/** The span of a match's last group, which is followed by `closing` characters. */
function spanOf(match: RegExpExecArray | null, closing: number): Span | null {
  if (match === null) return null
  const end = match.index + match[0].length - closing
  return [end - (match.findLast((group) => group !== undefined)?.length ?? 0), end]
}
