/**
 * Reads two versions of a JSON or YAML text for a comparison. A text is accepted only if nothing but its layout and
 * comments is lost, so two equal results mean the same to every reader (ADR 0096).
 */
import { Lexer } from 'yaml'
import { isLosslessJson } from '../../core/json/exactJson'
import { placeholderPattern } from '../../core/text/placeholderText'
import { parseContainer } from './recogniseValue'
import { createYamlParser, type YamlParser, yamlDocumentsOf } from './yamlContainer'

const maxJsonLength = 256 * 1024

/** Returns both documents, or null unless both texts are JSON or YAML. */
export type DocumentReader = (before: string, after: string) => readonly [unknown, unknown] | null

/** All pairs share a limit of `maxYamlLength` characters, because YAML is about a hundred times slower than JSON. */
export function createDocumentReader(maxYamlLength?: number): DocumentReader {
  const parseYaml = createYamlParser({ maxLength: maxYamlLength, scalarOf })
  return (before, after) => {
    if (![before, after].every(mayBeDocument)) return null
    const old = exactJson(before)
    const fresh = old === undefined ? undefined : exactJson(after)
    if (fresh !== undefined) return [old, fresh]
    const from = exactYaml(before, parseYaml)
    const to = from && exactYaml(after, parseYaml)
    if (from === null || to === null) return null
    return from.length === 1 && to.length === 1 ? [from[0], to[0]] : [from, to]
  }
}

/** Keeps the parser away from scripts, certificates and other text. A single line such as `a: b` is an ordinary value. */
export function mayBeDocument(text: string): boolean {
  const trimmed = text.trim()
  if (text.length > maxJsonLength) return false
  if (/^[{[]/.test(trimmed)) return /[\]}]$/.test(trimmed)
  const first = /^[ \t]*[^\s#].{0,200}/m.exec(text)?.[0].trim() ?? ''
  return text.includes('\n') && /^(---|-|[^\s=]+:)(\s|$)/.test(first)
}

function exactJson(text: string): unknown {
  const parsed = parseContainer(text)
  return parsed !== undefined && isLosslessJson(text, parsed) ? parsed : undefined
}

/** YAML would read a placeholder as a list of three texts, so private characters stand in for its punctuation. */
const placeholder = new RegExp(String.raw`\[?${placeholderPattern}\]?`, 'g')
const punctuation = '[],'
const standIns = '\uE000\uE001\uE002'
const translate = (text: string, from: string, to: string) =>
  [...from].reduce((result, one, at) => result.replaceAll(one, to.charAt(at)), text)
const hideInPlaceholder = (text: string) =>
  text.startsWith('[') && text.endsWith(']')
    ? translate(text, punctuation, standIns)
    : translate(text, ',', standIns.charAt(2))

function exactYaml(text: string, parse: YamlParser): unknown[] | null {
  if (/[\uE000-\uE002]|\\(u|U0000)e00[012]/i.test(text)) return null
  const isBlank = (document: string) => !/^[ \t]*[^\s#]/m.test(document)
  const documents = yamlDocumentsOf(text.replace(placeholder, hideInPlaceholder))
    .filter((document, at) => at > 0 || !isBlank(document))
    .map((document) => (isBlank(document) ? null : parse(document)))
  return documents.includes(undefined) ? null : documents
}

/** Without quotes, YAML 1.1 or 1.2 reads these as something other than text. */
const typedForms = [
  /^(|~|null|true|false|y|n|yes|no|on|off|=|[-+]?\.(inf|nan))$/i,
  /^[-+]?((\d[\d_:]*(\.[\d_]*)?|\.\d[\d_]*)(e[-+]?\d+)?|0[xob][\da-f_]+)$/i,
  /^\d{4}-\d\d?-\d\d?/,
]

/** Scalars stay as written, so no number is rounded. Quotes stay where they matter: `80` differs from `"80"`. */
function scalarOf(source: string, isPlain: boolean): string {
  const text = translate(source, standIns, punctuation)
  if (isPlain) return text === '' || text === '~' ? 'null' : text
  return text.startsWith('"') || text === '<<' || typedForms.some((form) => form.test(text)) ? `"${text}"` : text
}

/** Each comment of a YAML text, with the number of scalars before it. */
export function commentsOf(text: string): { readonly text: string; readonly place: number }[] {
  if (!/(^|\s)#/.test(text)) return []
  const scalarMark = '\x1f'
  const tokens = [...new Lexer().lex(text)]
  let place = 0
  return tokens.flatMap((token, at) => {
    if (tokens[at - 1] === scalarMark) return []
    if (token === scalarMark || /^["']/.test(token)) place++
    return token.startsWith('#') ? [{ text: token.trim(), place }] : []
  })
}
