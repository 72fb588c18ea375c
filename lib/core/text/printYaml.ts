import { isJsonObject } from '../json/jsonObject'
import { type CodeLine, codeText, type Token } from './codeLine'

/**
 * Prints a value as YAML with two-space indentation, indented lists and block scalars for multi-line strings. A string
 * is quoted if a YAML 1.1 or 1.2 parser would read it as another type.
 */
export const printYaml = (value: unknown): string => `${codeText(yamlLines(value))}\n`

export function yamlLines(value: unknown): readonly CodeLine[] {
  return linesOf(value, 0)
}

const isContainer = (value: unknown): boolean => isJsonObject(value) || Array.isArray(value)

function linesOf(value: unknown, indent: number): CodeLine[] {
  if (Array.isArray(value))
    return value.length === 0 ? [singleTokenLine(indent, 'mark', '[]')] : listLines(value, indent)
  if (isJsonObject(value)) {
    const entries = Object.entries(value).filter(([, inner]) => inner !== undefined)
    return entries.length === 0
      ? [singleTokenLine(indent, 'mark', '{}')]
      : entries.flatMap((entry) => entryLines(entry, indent))
  }
  return scalarLines(value, indent, indent)
}

const singleTokenLine = (indent: number, kind: Token[0], text: string): CodeLine => ({ indent, tokens: [[kind, text]] })

function listLines(items: readonly unknown[], indent: number): CodeLine[] {
  return items.flatMap((item) => {
    const [first, ...rest] = isContainer(item) ? linesOf(item, indent + 2) : scalarLines(item, indent, indent)
    return first === undefined ? [] : [{ indent, tokens: [['mark', '- '] as const, ...first.tokens] }, ...rest]
  })
}

const isBlock = (value: unknown): boolean =>
  Array.isArray(value) ? value.length > 0 : isJsonObject(value) && Object.keys(value).length > 0

function entryLines([name, value]: readonly [string, unknown], indent: number): CodeLine[] {
  const lead: Token[] = [
    ['key', isPlain(name) ? name : quoted(name)],
    ['mark', ':'],
  ]
  if (isBlock(value)) return [{ indent, tokens: lead }, ...linesOf(value, indent + 2)]
  const [first, ...rest] = isContainer(value) ? linesOf(value, 0) : scalarLines(value, 0, indent)
  return [{ indent, tokens: [...lead, ['plain', ' '], ...(first?.tokens ?? [])] }, ...rest]
}

/** Prints a scalar. The lines of a multi-line string are indented two spaces more than `parent`. */
function scalarLines(value: unknown, indent: number, parent: number): CodeLine[] {
  if (typeof value === 'number') return [singleTokenLine(indent, 'number', numberText(value))]
  if (typeof value === 'bigint') return [singleTokenLine(indent, 'number', String(value))]
  if (typeof value !== 'string')
    return [singleTokenLine(indent, 'word', value === true ? 'true' : value === false ? 'false' : 'null')]
  if (isBlockText(value)) return blockLines(value, indent, parent + 2)
  return [singleTokenLine(indent, 'string', isPlain(value) ? value : quoted(value))]
}

function numberText(value: number): string {
  if (Number.isNaN(value)) return '.nan'
  if (!Number.isFinite(value)) return value < 0 ? '-.inf' : '.inf'
  return Object.is(value, -0) ? '-0' : String(value)
}

/** Printable characters that YAML allows without an escape. */
const printable = /^[\t\n\x20-\x7e\u00a0-\u2027\u202a-\ud7ff\ue000-\ufefe\uff00-\ufffd\u{10000}-\u{10ffff}]*$/u

/** Multi-line strings are easier to read as block scalars than with `\n` escapes. */
function isBlockText(text: string): boolean {
  return text.includes('\n') && /\S/.test(text) && printable.test(text)
}

function blockLines(text: string, indent: number, inner: number): CodeLine[] {
  const body = text.replace(/\n+$/, '')
  const ends = text.length - body.length
  const lines = body.split('\n').concat(Array.from({ length: Math.max(0, ends - 1) }, () => ''))
  return [
    singleTokenLine(indent, 'mark', `|${/^\s/.test(text) ? 2 : ''}${ends === 0 ? '-' : ends === 1 ? '' : '+'}`),
    ...lines.map(
      (line): CodeLine => (line === '' ? { indent: 0, tokens: [] } : singleTokenLine(inner, 'string', line)),
    ),
  ]
}

/** Unquoted scalars that YAML 1.1 or 1.2 reads as null, a boolean, a number, a timestamp or a merge key. */
const nonStringPatterns = [
  /^(~|null|true|false|yes|no|on|off|y|n|<<|=)$/i,
  /^[-+]?(0b[01_]+|0o?[0-7_]+|0x[\da-f_]+|\d[\d_]*)$/i,
  /^[-+]?(\.\d[\d_]*|\d[\d_]*(\.[\d_]*)?)(e[-+]?\d+)?$/i,
  /^[-+]?\d[\d_]*(:[0-5]?\d)+(\.[\d_]*)?$/,
  /^[-+]?\.(inf|nan)$/i,
  /^\.$/,
  /^\d{4}-\d\d?-\d\d?([Tt ]|$)/,
] as const

function quoted(text: string): string {
  const isSingle = text.includes('"') && !text.includes("'") && !text.includes('\n') && printable.test(text)
  return isSingle ? `'${text}'` : yamlSafeJson(JSON.stringify(text))
}

/** Escapes JSON text so that a YAML parser reads the same strings from it. */
export const yamlSafeJson = (json: string): string => json.replace(unescaped, escaped)

/** Characters that JSON does not escape, but that YAML forbids or treats as line breaks. */
const unescaped = /[\x7f-\x9f\u2028\u2029\ufeff\ufffe\uffff]/g
const escaped = (character: string) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`

/** A fast path for most names and values, which never need quotes. */
const surelyPlain = /^[A-Za-z][\w./-]{5,}$/

function isPlain(text: string): boolean {
  if (surelyPlain.test(text)) return true
  if (text === '' || text.trim() !== text || /[\n\t]/.test(text) || !printable.test(text)) return false
  if (/^[,[\]{}#&*!|>'"%@`]|^[-?:]( |$)|^(---|\.\.\.)|: | #|:$/.test(text)) return false
  return !nonStringPatterns.some((pattern) => pattern.test(text))
}
