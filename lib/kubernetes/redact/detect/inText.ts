import { looksLikeToken } from '../credentials'
import type { Span } from './field'
import { isCollection, isCredential, kindOfName, nameHints } from './names'
import { passwordsInFile } from './passwordFiles'

/**
 * Finds credentials in files, command lines and connection strings: well-known token formats, and the value after a
 * credential's name. The text is untrusted, so every step is bounded or moves forward.
 */

const maxValue = 8192

/** Every match of `formats` contains one of these. */
export const formatHints = [
  ...'eyJ AKIA ASIA ghp_ gho_ ghu_ ghs_ ghr_ github_pat_ glpat- gldt- glptt- glrt- sk- sk_ rk_ hvs. hvs_ hvs-'.split(
    ' ',
  ),
  ...'xoxa- xoxb- xoxp- xoxr- xoxs- hooks.slack /webhooks mysql redis-cli'.split(' '),
  ...['Bearer ', 'Basic ', 'curl ', 'IDENTIFIED ', 'stats auth'],
]

/** A word of a command line, without its quotes, unless it has a variable. */
const argument = String.raw`["']?((?<=')[^'$\n]+|(?<=")[^"$\n]+|(?<!["'])[^\s$"'[][^\s"']*)`

/** Each alternative has one group, which ends the match and is the credential. */
const formats = new RegExp(
  [
    String.raw`(?<![\w-])(eyJ[\w-]{8,}\.[\w-]{2,}(?:\.[\w-]+)?)`,
    String.raw`\b((?:AKIA|ASIA)[A-Z\d]{12,}\b|(?:gh[pousr]_|github_pat_|gl(?:pat|dt|ptt|rt)-|xox[abprs]-|[sr]k_(?:live|test)_)[\w-]{10,})`,
    // Names such as `sk-learn-server` have these prefixes too, but no capitals and no long random part.
    String.raw`(?<![\w-])((?:sk[-_]|hvs[._-])(?=[\w-]{0,200}?(?:[A-Z]|[a-z\d]{20}))[\w-]{10,})`,
    String.raw`hooks\.slack\.com/services/([\w/]{10,})`,
    String.raw`\b(?:Bearer|Basic) ((?=[\w+/.-]{0,200}?(?:[\d=]|[a-z][A-Z]\w?[A-Z]))[\w+/=.~-]{12,})`,
    String.raw`discord\w{0,3}\.com/api/webhooks/\d{1,30}/([\w-]{10,})`,
    String.raw`(?:\bmysql\w* [^\n]{0,200}?(?<= )-p|\bredis-cli [^\n]{0,200}?(?<= )-a |\bIDENTIFIED (?:WITH \w{1,40} )?BY (?=["']))${argument}`,
    String.raw`(?:\bcurl [^\n]{0,200}?(?<= )(?:-u|--user) ["']?|\bstats auth )[\w.@-]{1,100}:([^\s$"'[{<][^\s"']*)`,
  ].join('|'),
  'g',
)

const nameHint = new RegExp(nameHints.join('|').replaceAll('.', '\\.'), 'gi')
const nameStart = /(?<=([\w.-]{0,100}))/y
const nameEnd = /[\w.-]{0,100}/y

/**
 * Returns the spans in order, without overlaps. In `isProse`, as in the message of an Event, a colon after a name
 * is punctuation.
 */
export function credentialsInText(text: string, isProse: boolean, fileName = ''): Span[] {
  const spans = passwordsInFile(fileName, text)
  for (const match of text.matchAll(formats)) {
    const [found = ''] = match.slice(1).filter((group) => group !== undefined)
    const end = match.index + match[0].length
    if (!found.startsWith('[redacted, ')) spans.push([end - found.length, end])
  }
  nameHint.lastIndex = 0
  for (let hint = nameHint.exec(text); hint !== null; hint = nameHint.exec(text)) {
    const start = hint.index - (matchAt(nameStart, text, hint.index)?.[1]?.length ?? 0)
    const end = hint.index + (matchAt(nameEnd, text, hint.index)?.[0].length ?? 0)
    const name = text.slice(start, end)
    const value = kindOfName(name) === null ? null : valueAfter(text, [start, end], isProse)
    const isFound = value !== null && isCredential(name, text.slice(...value))
    if (isFound) spans.push(value)
    nameHint.lastIndex = isFound ? value[1] : end
  }
  return merged(spans)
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
const forms: readonly { readonly between: RegExp; readonly after?: RegExp; readonly inProse?: true }[] = [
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
  // PASSWORD 'x' in SQL
  { between: /(?<=password) {1,8}(?=')/iy, after: /(?<=\b(?:WITH|LOGIN|ENCRYPTED) )/iy },
  // The default of a shell variable.
  { between: /:[-=]/y, after: /(?<=\$\{)/y, inProse: true },
  // A header in nginx, and a line of .netrc.
  { between: / {1,80}/y, after: /(?<=_header {1,8}|\bmachine \S{1,200} login \S{1,100} )/y },
  // --password x
  {
    between:
      /(?<=(?:^|\s)--?[\w.-]{3,100})(?:[ \t]{1,8}|[ \t]{1,8}\\\n[ \t]{0,80})(?![-|&>;\\]|(?:is|was|must|and|or|flag|option) )/y,
    inProse: true,
  },
  // The same in a YAML list.
  { between: /(?<=- ["']?--[\w.-]{3,100})["']?\r?\n[ \t]{0,80}- (?!["']?-)/y },
  // requirepass x
  {
    between:
      /(?<=(?:requirepass|masterauth|password|passwd|_Passwd|_Password))[ \t]{1,80}(?=\S{1,200}[ \t]{0,8}(?:\r?\n|$))/y,
    after: /(?<=(?:^|\n)[ \t]{0,80})/y,
  },
]

const scheme = /(?:Bearer|Basic|Token) /y
const element = new RegExp(`>([^<\\n]{1,${maxValue}})</`, 'y')
/** The words of a YAML list, which become one placeholder. */
const item = String.raw`[^\s#$[{]\S{0,500}(?<!:)(?=\r?\n|$)`
const items = new RegExp(String.raw`:\r?\n( {0,80})- (${item}(?:\r?\n\1- ${item}){0,200})`, 'y')

function valueAfter(text: string, [start, end]: Span, isProse: boolean): Span | null {
  const name = text.slice(start, end)
  const list = isCollection(name) ? matchAt(items, text, end) : null
  if (list !== null) return spanOf(list, 0)
  if (text[start - 1] === '<') return spanOf(matchAt(element, text, end), 2)
  for (const { between, after, inProse } of forms) {
    const gap = isProse && !inProse ? null : matchAt(between, text, end)
    if (gap === null || (after !== undefined && matchAt(after, text, start) === null)) continue
    // A shell ends `PASSWORD=x` at the first space. Other files continue a value to the end of its line.
    const fillsLine =
      after === variableName || (matchAt(lineStart, text, start) !== null && !/^[A-Z\d_]+=$/.test(name + gap[0]))
    const at = end + gap[0].length
    return valueAt(
      text,
      at + (matchAt(scheme, text, at)?.[0].length ?? 0),
      fillsLine && !isProse && !/["']/.test(text[start - 1] ?? ''),
    )
  }
  return null
}

const quoted = new RegExp(
  String.raw`"((?:[^"\\\n]|\\.){0,${maxValue}})"|'((?:[^'\n]|''){0,${maxValue}})'|\\"([^"\n]{0,${maxValue}}?)\\"`,
  'y',
)
/** A YAML block scalar. Its lines are indented at least as much as the first. */
const block = /[|>][+-]?[ \t]{0,8}\r?\n( {1,80})(\S[^\n]*(?:\n\1[^\n]*){0,200})/y
/** A word ends at a closing quote, and before the next setting of a connection string. */
const word = String.raw`(?:(?!\\*["'](?![\w!@#$%^&*+=-])|[;&,](?:[\w .-]{1,30}=|\s|$))\S){1,${maxValue}}`
const oneWord = new RegExp(word, 'y')
const restOfLine = new RegExp(String.raw`${word}(?:,?[ \t]{1,8}(?![#|&\\-]|//|[\w.-]{1,60}[=:])${word}){0,40}`, 'y')
/** A reference that has spaces, a call or index in a script, a nested structure, or a YAML anchor, alias or tag. */
const notAValue = /\$?\{[{ "']|\$[({]|`|\[redacted, |[[{](?:\s|$|["'\]}])|[&*][a-z_-]+(?:\s|$)|![A-Za-z]+ |#(?:\s|$)/y
const expression =
  /^[A-Za-z_][\w.]*(?:[([]["']|\([\w., =]*\)|\($)|^(?:self|this|args|os|process|config|request)\.[\w.]+$/

function valueAt(text: string, at: number, fillsLine: boolean): Span | null {
  const inQuotes = matchAt(quoted, text, at)
  if (inQuotes !== null) return spanOf(inQuotes, text[at] === '\\' ? 2 : 1)
  const lines = matchAt(block, text, at)
  if (lines !== null) return /^[[{]|: /.test(lines[2] ?? '') ? null : spanOf(lines, 0)
  if (matchAt(notAValue, text, at) !== null) return null
  const [found = ''] = matchAt(fillsLine ? restOfLine : oneWord, text, at) ?? []
  const value = found.replace(found.includes('{') || found.includes('(') ? /$/ : /[})]{1,8}$/, '')
  return value === '' || (expression.test(value) && !looksLikeToken(value)) ? null : [at, at + value.length]
}

/** The span of a match's last group, which is followed by `closing` characters. */
function spanOf(match: RegExpExecArray | null, closing: number): Span | null {
  if (match === null) return null
  const end = match.index + match[0].length - closing
  return [end - (match.findLast((group) => group !== undefined)?.length ?? 0), end]
}
