import { type Document, isNode, LineCounter, parseDocument } from 'yaml'
import { z } from 'zod'
import type { AppError } from '../../core/errors'
import type { Path } from '../../promql/ruleGroups'
import { badSetting } from '../badSetting'
import { type ConfigFile, configFile } from '../schema/configSchema'
import { nearestName } from './nearestName'
import { lengthError, structureError, tooDeep, type YamlError } from './yamlLimits'

/** The validated configuration file. */
export interface ReadConfig {
  readonly content: ConfigFile
  /** Returns the location of a value, such as `file.yaml line 4 column 7, clusters[0].tls.caFile`. */
  where(path: Path): string
}

/**
 * Parses and validates the YAML text. It throws the first error with its file, line, column and path. Errors never
 * quote values, because any value could be a misplaced password.
 */
export function readConfig(fileName: string, yamlText: string): ReadConfig {
  const { document, value, lines, fault } = parseYaml(yamlText)
  if (fault !== null) {
    const at = `${fileName} ${fault.at}`
    throw badSetting(at, `${at} is not valid YAML: ${fault.reason}.`)
  }
  const where = (path: Path) => formatLocation(fileName, document, lines, path)
  const parsed = configFile.safeParse(value, { error: suggestKey })
  if (parsed.success) return { content: parsed.data, where }
  const issue = parsed.error.issues[0]
  if (issue === undefined) throw badSetting(fileName, `${fileName} is not a valid configuration.`)
  throw errorFromIssue(issue, where)
}

/** Returns the YAML document, its plain value and its first error. The error never quotes the text. */
export function parseYaml(text: string) {
  const lines = new LineCounter()
  const tooLong = lengthError(text)
  // The library's check for duplicate keys takes quadratic time, so `structureError` checks them instead.
  const options = { lineCounter: lines, prettyErrors: false, merge: true, uniqueKeys: false }
  const document = parseDocument(tooLong === null ? text : '', options)
  const failed = (fault: { at: string; reason: string }) => ({ document, lines, value: null, fault })
  if (tooLong !== null) return failed(located(text, tooLong))
  // The parser only warns about a line that begins with %. That line causes the next error, so report the warning.
  const broken = document.warnings.find(({ code }) => code === 'BAD_DIRECTIVE') ?? document.errors[0]
  const fault = broken === undefined ? structureError(document) : { offset: broken.pos[0], reason: yamlReason(broken) }
  // Check for non-breaking spaces even without an error: a list that is indented with them parses as one string.
  const copied = fault === null && !/^\u00a0/m.test(text) ? null : findPasteArtifact(text)
  if (copied !== null) return failed(copied)
  if (fault !== null) return failed(located(text, jinjaTagAt(text, fault) ?? fault))
  try {
    const value: unknown = document.toJS({ maxAliasCount: -1 })
    return { document, lines, value, fault: null }
  } catch {
    return failed(
      located(text, { offset: Math.max(0, text.indexOf('<<')), reason: 'only mappings can be merged with <<' }),
    )
  }
}

function located(text: string, { offset, reason }: YamlError) {
  const before = text.slice(0, offset)
  return { at: `line ${before.split('\n').length} column ${offset - before.lastIndexOf('\n')}`, reason }
}

/** Finds a Jinja tag on the line of an error or on the next. The parser would advise quoting it, which does not help. */
function jinjaTagAt(text: string, { offset }: YamlError): YamlError | null {
  const lineStart = text.lastIndexOf('\n', offset - 1) + 1
  const found = text
    .slice(lineStart)
    .split('\n', 2)
    .join('\n')
    .search(/\{%[-+]? ?[a-z]|\{# /)
  if (found === -1) return null
  return { offset: lineStart + found, reason: 'this is a Jinja tag. Render the template first, or remove its tags' }
}

/** Finds characters left by copying YAML from a web page or chat. The parser would report the wrong line for them. */
function findPasteArtifact(text: string): { at: string; reason: string } | null {
  const index = text.split('\n').findIndex((line) => /^```|^[^#'"]*[\u00a0\u200b]/.test(line))
  if (index === -1) return null
  const reason = text.split('\n')[index]?.startsWith('```')
    ? 'remove the Markdown code fence (```)'
    : 'the line contains a non-breaking or zero-width space. Replace it with a regular space'
  return { at: `line ${index + 1}`, reason }
}

/**
 * Converts a schema issue to an error with its location, without quoting values. The issue must come from a parse with
 * `{ error: suggestKey }`, which supplies the hint for an unknown key.
 */
export function errorFromIssue(issue: z.core.$ZodIssue, where: (path: Path) => string): AppError {
  const path = issue.path.map((part) => (typeof part === 'symbol' ? String(part) : part))
  if (issue.code === 'unrecognized_keys') {
    const key = issue.keys[0] ?? ''
    // `password:hunter2` has no space, so YAML reads all of it as the key. The error must not quote the value.
    const [name = '', value] = key.split(/[:=\s]/)
    if (value !== undefined) {
      return badSetting(where(path), `${where(path)} has an invalid key. Write a colon and a space after "${name}".`)
    }
    const at = where([...path, key])
    return badSetting(at, `${at} is not a known setting. ${issue.message}`)
  }
  const at = where(path)
  return badSetting(at, `${at} ${reasonOf(issue)}.`)
}

function reasonOf(issue: z.core.$ZodIssue): string {
  if (issue.code === 'invalid_type') {
    return 'input' in issue && issue.input === undefined
      ? 'is missing'
      : issue.message.endsWith('received undefined')
        ? 'is missing'
        : issue.expected === 'string' && /received (number|boolean)$/.test(issue.message)
          ? 'must be a string. Put it in quotes'
          : `must be ${describeType(issue.expected)}`
  }
  if (issue.code === 'too_small') return 'must not be empty'
  if (issue.code === 'too_big') return `must be at most ${issue.maximum}`
  if (issue.code === 'invalid_value') return `must be one of ${issue.values.join(', ')}`
  if (issue.code === 'invalid_format') return `must be ${issue.message}`
  return `is not valid: ${issue.message.replaceAll('. ', ': ')}`
}

function describeType(expected: string): string {
  const names: Readonly<Record<string, string>> = {
    array: 'a list',
    object: 'a mapping',
    record: 'a mapping',
    string: 'a string',
    number: 'a number',
    int: 'an integer',
    boolean: 'true or false',
  }
  return names[expected] ?? expected
}

/** Returns the hint for an unknown key: the most similar key of its section, or else all keys of that section. */
export function suggestKey(issue: z.core.$ZodRawIssue): string | undefined {
  if (issue.code !== 'unrecognized_keys' || !(issue.inst instanceof z.ZodObject)) return undefined
  const known = Object.keys(issue.inst.shape)
  const nearest = nearestName(issue.keys[0] ?? '', known)
  return nearest === null ? `Valid keys: ${known.join(', ')}.` : `Did you mean ${nearest}?`
}

export function formatLocation(fileName: string, document: Document.Parsed, lines: LineCounter, path: Path): string {
  const dotted = path.reduce<string>(
    (text, part) => (typeof part === 'number' ? `${text}[${part}]` : text === '' ? part : `${text}.${part}`),
    '',
  )
  // A missing value has no position, so the position of its nearest ancestor is used.
  for (let length = path.length; length > 0; length--) {
    const offset = offsetOf(document, path.slice(0, length))
    if (offset === null) continue
    const { line, col } = lines.linePos(offset)
    return `${fileName} line ${line} column ${col}, ${dotted}`
  }
  return dotted === '' ? fileName : `${fileName}, ${dotted}`
}

function offsetOf(document: Document.Parsed, path: Path): number | null {
  const node = document.getIn(path, true)
  return isNode(node) && node.range ? node.range[0] : null
}

const yamlReasons: Readonly<Record<string, string>> = {
  BAD_INDENT: 'the indentation is not consistent',
  TAB_AS_INDENT: 'tabs are not allowed for indentation. Use spaces',
  MULTIPLE_DOCS: 'a second document (---) begins here. The file must contain only one document',
  BAD_SCALAR_START: 'strings that begin with a special character such as % or @ must be quoted',
  BAD_DIRECTIVE: 'a line that begins with % is a YAML directive. Put the text in quotes',
  RESOURCE_EXHAUSTION: tooDeep,
  MISSING_CHAR: 'a character such as a colon or a closing quote is missing',
  UNEXPECTED_TOKEN: 'unexpected token',
  BAD_ALIAS: 'an alias is not valid',
  BLOCK_AS_IMPLICIT_KEY: 'the line contains a second colon. Put the value in quotes',
}

function yamlReason({ code }: { readonly code: string }): string {
  return yamlReasons[code] ?? code.toLowerCase().replaceAll('_', ' ')
}
