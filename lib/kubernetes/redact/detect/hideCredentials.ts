import { stringifyExactJson } from '../../../core/json/exactJson'
import { wordFinder } from '../../../core/text/wordFinder'
import { isKubernetesProtobuf } from '../../decode/decodeObject'
import { encryptionOf } from '../../decode/encryptionAtRest'
import { plainText } from '../../decode/plainText'
import { recogniseValue } from '../../decode/recogniseValue'
import { hasPlaceholder, inlinePlaceholder, placeholderOf } from '../placeholder'
import { urlPasswords } from '../redactText'
import { base64TextIn } from './base64Text'
import { commandHints, isFlag, passwordsInCommands } from './commands'
import { createEarlierSeals, lacksPlaceholders } from './earlierSeals'
import { type Field, type Hide, Hints, type Span } from './field'
import { isOfSchema, judgedName } from './fieldNames'
import { hideInJson, jsonDocumentsIn } from './inJson'
import { hideInProtobuf } from './inProtobuf'
import { credentialsInText } from './inText'
import { nameHints, Suspicion, suspicionOf } from './names'
import { fileHints, isPasswordFile } from './passwordFiles'
import { formatHints } from './tokenFormats'
import { isCredential, type Place } from './values'

/** Replaces what looks like a credential with its placeholder, and changes nothing else. Its findings are sealed. */

/** Which of the two defaults are on. */
export interface Detectors {
  readonly urlPasswords: boolean
  readonly credentials: boolean
}

const urlHints = ['://', '\\/', '@(', '@/', '@\\', '@tcp', '@unix', 'jdbc:oracle']
export const findHints = wordFinder([
  ...nameHints,
  ...formatHints,
  ...commandHints,
  ...fileHints,
  ...urlHints,
  ...['/env/', '/args/', '/command/'],
  'binaryData',
])

function hintsIn(bytes: Buffer): Hints {
  const offsets = findHints(bytes)
  const encoded = base64TextIn(bytes)
  return new Hints(
    encoded.length === 0 ? offsets : offsets.concat(encoded.map(([start]) => start)).sort((a, b) => a - b),
  )
}

const prose = /^(?:message|note|reason|description|summary)$/
const startsLikeJson = /^\s{0,64}[[{]/
/** The limit on JSON and base64 within strings. Deeper documents are read as text. */
const maxNesting = 4
/** The words of a list that can make the next one a password. */
const maxCommandLength = 320
/** Further from its program, a password needs a flag. */
const maxPosition = 8
const maxRemembered = 500
const maxRememberedLength = 200

const replaced = (text: string, spans: readonly Span[], replace: (part: string) => string): string =>
  spans
    .map(([start, end], at) => text.slice(spans[at - 1]?.[1] ?? 0, start) + replace(text.slice(start, end)))
    .join('') + text.slice(spans.at(-1)?.[1] ?? 0)

export function createCredentialHider(detectors: Detectors, key: Uint8Array) {
  const inline = (part: string) => inlinePlaceholder(part, key)

  const inText = (text: string, isProse: boolean, fileName = '') =>
    replaced(text, credentialsInText(text, isProse, fileName), inline)

  /** Most strings with a hint are in every version of many objects, such as the path of a service account's token. */
  const harmless = new Set<string>()

  function inFile(text: string, name: string, nesting: number): string {
    if (text.length > maxRememberedLength || nesting > 0 || prose.test(name) || isPasswordFile(name))
      return inUnknownFile(text, name, nesting)
    if (harmless.has(text)) return text
    const hidden = inUnknownFile(text, name, nesting)
    if (harmless.size === maxRemembered) harmless.clear()
    if (hidden === text) harmless.add(text)
    return hidden
  }

  /** Also examines the JSON and the base64 in a text. */
  function inUnknownFile(text: string, name: string, nesting: number): string {
    const hidden = inText(text, prose.test(name), name)
    if (nesting >= maxNesting) return hidden
    const withoutJson = replaced(
      hidden,
      jsonDocumentsIn(hidden),
      (json) => inJson(Buffer.from(json), '', nesting + 1)?.toString() ?? json,
    )
    return replaced(withoutJson, base64TextIn(Buffer.from(withoutJson, 'latin1')), (encoded) => {
      if (!encodesCredential(encoded, name, nesting)) return encoded
      return encoded === text ? placeholderOf(encoded, key) : inline(encoded)
    })
  }

  function encodesCredential(encoded: string, name: string, nesting: number): boolean {
    const bytes = Buffer.from(encoded, 'base64')
    const latin1 = bytes.toString('latin1')
    if (/[^\t\n\r -\xff]/.test(latin1)) return inBinary(latin1) !== latin1
    return inFile(inUrls(latin1), name, nesting + 1) !== latin1
  }

  // Each pattern for URLs has `:/` or `@`.
  const inUrls = (text: string) =>
    detectors.urlPasswords && /:\\*\/|@/.test(text) ? urlPasswords.redact(text, key) : text

  /** The patterns for URLs read a string with its JSON escapes. A fingerprint depends on that. */
  function inUrlsOfString(text: string): string {
    if (!detectors.urlPasswords || !urlPasswords.mayMatch(Buffer.from(text))) return text
    try {
      return JSON.parse(inUrls(JSON.stringify(text)))
    } catch {
      return placeholderOf(text, key) // The match has ended within an escape.
    }
  }

  /** Returns the rest of a list's element from where the elements before it make it a password. */
  function inCommand(text: string, previous: readonly string[]): string {
    const command = `${previous
      .slice(-maxCommandLength / 8)
      .join(' ')
      .slice(-maxCommandLength)} `
    // A shell would need quotes around the element.
    const [start] =
      passwordsInCommands(command + text.replace(/[\s"']/g, '_')).find(([at]) => at >= command.length) ?? []
    if (start === undefined || hasPlaceholder(text) || passwordsInCommands(text).length > 0) return text
    const at = start - command.length
    if (!isCredential('password', text.slice(at), 'value')) return text
    return at === 0 ? placeholderOf(text, key) : text.slice(0, at) + inline(text.slice(at))
  }

  function inString(text: string, field: Field, nesting: number, isObject = false): string {
    if (!detectors.credentials) return text
    const { name, parent, previous, isNumber } = field
    const before = previous.at(-1) ?? ''
    const flag = /^--?[\w.-]+$/.test(before) && !isFlag(text) ? before : ''
    const ownName = judgedName(field, isObject)
    const judged = suspicionOf(flag) > suspicionOf(ownName) ? flag : ownName
    const suspicion = suspicionOf(judged)
    // A number in JSON is a setting, such as a lifetime, unless it is called a password.
    if (isNumber && !(suspicion >= Suspicion.credential && /pass|pw/i.test(judged))) return text
    const nested = nesting < maxNesting && startsLikeJson.test(text) && inJson(Buffer.from(text), ownName, nesting + 1)
    if (nested) return nested.toString()
    const line = text.trim()
    // Several lines are a file, whose other settings must stay readable, unless they have none.
    const isFile = line.includes('\n') && (/[= ]/.test(line) || /\.\w+$/.test(name))
    const place: Place = isObject && isOfSchema(field) && parent !== 'data' ? 'object' : 'value'
    const isWhole = !isFile && isCredential(judged, line, place)
    if (isWhole && suspicion > Suspicion.mention) return placeholderOf(text, key)
    if (parent === 'binaryData' && encodesCredential(text, name, nesting)) return placeholderOf(text, key)
    const mayBeArgument =
      previous.length > 0 && (previous.length <= maxPosition || before.startsWith('-') || text.startsWith('-'))
    const hidden = inFile(mayBeArgument ? inCommand(text, previous) : text, name, nesting)
    // Where the credential is known to be a part, as in the URL of a webhook, the rest stays readable.
    return isWhole && hidden === text ? placeholderOf(text, key) : hidden
  }

  const inField: Hide = (text, field) => inString(inUrlsOfString(text), field, 0, true)

  function inJson(bytes: Buffer, name: string, nesting: number, hints = hintsIn(bytes)): Buffer | null {
    const text = bytes.toString('latin1')
    const isObject = text.includes('"apiVersion"')
    const hide: Hide = (inner, field) =>
      inString(nesting === 0 ? inUrlsOfString(inner) : inner, field, nesting, isObject)
    return hideInJson(bytes, text, suspicionOf(name) === Suspicion.none ? '' : name, hints, hide)
  }

  /** Stores the object as JSON, where a field of bytes or an unknown field can be replaced by a placeholder. */
  function inDecoded(value: Buffer): Buffer | null {
    const recognised = recogniseValue(value)
    if (recognised.encoding !== 'kubernetes') return null
    const json = Buffer.from(stringifyExactJson(recognised.object))
    const hidden = (inJson(json, '', 0) ?? json).toString().replace(base64Field, (field, encoded) => {
      const bytes = Buffer.from(encoded, 'base64').toString('latin1')
      return inBinary(bytes) === bytes ? field : placeholderOf(encoded, key)
    })
    return hidden === json.toString() ? value : Buffer.from(hidden)
  }

  /** For text whose structure is unknown, such as a summary. */
  const inFreeText = (text: string) => (detectors.credentials ? inText(inUrls(text), true) : inUrls(text))

  /** Random bytes spell `pw=` now and then, but not within a longer text. */
  const inBinary = (latin1: string) =>
    detectors.credentials ? inUrls(latin1).replace(/[ -~]{12,}/g, (run) => inText(run, true)) : inUrls(latin1)

  function inValue(value: Buffer, name: string): Buffer {
    const hints = hintsIn(value)
    const suspicion = detectors.credentials ? suspicionOf(name) : Suspicion.none
    const isCalm = hints.isEmpty && suspicion === Suspicion.none && !isPasswordFile(name)
    if (isCalm || encryptionOf(value) !== null) return value
    const object = isKubernetesProtobuf(value) && (hideInProtobuf(value, hints, inField) ?? inDecoded(value))
    if (object) return object
    const json = startsLikeJson.test(value.toString('latin1', 0, 65)) && inJson(value, name, 0, hints)
    if (json) return json
    const plain = plainText(value)
    if (plain !== null)
      return Buffer.from(inString(inUrls(plain), { name, isLabelled: true, parent: '', previous: [] }, 1))
    const text = value.toString('latin1')
    return suspicion > Suspicion.doubtful
      ? Buffer.from(placeholderOf(text, key))
      : Buffer.from(inBinary(text), 'latin1')
  }

  return {
    inFreeText,
    /** `name` is the name that a plain key gives its value. `previous` is its stored version before. Returns null if nothing is hidden. */
    inValue(value: Buffer, name: string, previous: Buffer | null = null): Buffer | null {
      let hidden = inValue(value, name)
      if (previous !== null && lacksPlaceholders(hidden, previous)) {
        const { collect, repeat } = createEarlierSeals(key)
        eachString(previous, name, collect)
        hidden = inValue(eachString(value, name, repeat), name)
      }
      return hidden === value || hidden.equals(value) ? null : hidden
    },
  }
}

const findPlaceholders = wordFinder(['redacted, '])

/** Passes on the strings that can have a credential or a placeholder. */
function eachString(value: Buffer, name: string, hide: Hide): Buffer {
  const hints = new Hints([...findHints(value), ...findPlaceholders(value)].sort((a, b) => a - b))
  if (isKubernetesProtobuf(value)) return hideInProtobuf(value, hints, hide) ?? value
  const text = plainText(value)
  if (text === null) return value
  const json = startsLikeJson.test(text) && hideInJson(value, value.toString('latin1'), name, hints, hide)
  return json || Buffer.from(hide(text, { name: '', parent: '', previous: [] }))
}

export const base64Field = /(?<=[:,[]")(?:base64:)?([A-Za-z0-9+/]{12,}={0,2})(?=")/g
