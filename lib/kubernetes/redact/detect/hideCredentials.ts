import { stringifyExactJson } from '../../../core/json/exactJson'
import { wordFinder } from '../../../core/text/wordFinder'
import { isKubernetesProtobuf } from '../../decode/decodeObject'
import { encryptionOf } from '../../decode/encryptionAtRest'
import { plainText } from '../../decode/plainText'
import { recogniseValue } from '../../decode/recogniseValue'
import { inlinePlaceholder, placeholderOf } from '../placeholder'
import { urlPasswords } from '../redactText'
import { type Field, type Hide, Hints } from './field'
import { hideInJson } from './inJson'
import { hideInProtobuf } from './inProtobuf'
import { credentialsInText, formatHints } from './inText'
import { isCollection, isCredential, kindOfName, nameHints } from './names'
import { fileHints, isPasswordFile } from './passwordFiles'

/** Replaces what looks like a credential with its placeholder, and changes nothing else. Its findings are sealed. */

/** Which of the two defaults are on. */
export interface Detectors {
  readonly urlPasswords: boolean
  readonly credentials: boolean
}

const urlHints = ['://', '\\/', '@(', '@/', '@\\', '@tcp', '@unix', 'jdbc:oracle']
export const findHints = wordFinder([...nameHints, ...formatHints, ...fileHints, ...urlHints])

/** The values in these fields select or name other objects. */
const selects = /^(?:labels|selector|taints|tolerations|match\w+|secretKeys)$|(?:Labels|Selector|Refs?)$/
const prose = /^(?:message|note|reason|description|summary)$/
const startsLikeJson = /^\s{0,64}[[{]/
/** The limit on JSON within strings. Deeper documents are read as text. */
const maxNesting = 4

export function createCredentialHider(detectors: Detectors, key: Uint8Array) {
  function inText(text: string, isProse: boolean, fileName = ''): string {
    let [hidden, at] = ['', 0]
    for (const [start, end] of credentialsInText(text, isProse, fileName)) {
      hidden += text.slice(at, start) + inlinePlaceholder(text.slice(start, end), key)
      at = end
    }
    return hidden + text.slice(at)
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

  function inString(text: string, { name, parent, isInElement, previous }: Field, nesting: number): string {
    if (!detectors.credentials) return text
    const flag = /^--?[\w.-]+$/.test(previous) && !text.startsWith('-') ? previous : ''
    // An ExternalSecret lists the entries of its Secret in this way.
    const isReference = selects.test(parent) || (name === 'secretKey' && parent === 'data' && isInElement)
    const ownName = isReference ? '' : name !== '' && isCollection(parent) ? `${parent}.${name}` : name
    const nested = nesting < maxNesting && startsLikeJson.test(text) && inJson(Buffer.from(text), ownName, nesting + 1)
    if (nested) return nested.toString()
    const line = text.trim()
    // Several lines are a file, whose other settings must stay readable, unless they have none.
    const isFile = line.includes('\n') && (/[= ]/.test(line) || /\.\w+$/.test(name))
    const isWhole = !isFile && (isCredential(ownName, line) || isCredential(flag, line))
    return isWhole ? placeholderOf(text, key) : inText(text, prose.test(name), name)
  }

  const inField: Hide = (text, field) => inString(inUrlsOfString(text), field, 0)

  function inJson(bytes: Buffer, name: string, nesting: number): Buffer | null {
    const text = bytes.toString('latin1')
    const hide: Hide = nesting === 0 ? inField : (inner, field) => inString(inner, field, nesting)
    return hideInJson(bytes, text, kindOfName(name) === null ? '' : name, new Hints(findHints(bytes)), hide)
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
    const offsets = findHints(value)
    const isNamed = detectors.credentials && kindOfName(name) !== null
    if ((offsets.length === 0 && !isNamed && !isPasswordFile(name)) || encryptionOf(value) !== null) return value
    const hints = new Hints(offsets)
    const object = isKubernetesProtobuf(value) && (hideInProtobuf(value, hints, inField) ?? inDecoded(value))
    if (object) return object
    const text = value.toString('latin1')
    const json = startsLikeJson.test(text) && hideInJson(value, text, isNamed ? name : '', hints, inField)
    if (json) return json
    const plain = plainText(value)
    if (plain !== null) return Buffer.from(inString(inUrls(plain), { name, parent: '', previous: '' }, maxNesting))
    return isNamed && kindOfName(name) !== 'unlikely'
      ? Buffer.from(placeholderOf(text, key))
      : Buffer.from(inBinary(text), 'latin1')
  }

  return {
    inFreeText,
    /** `name` is the name that a plain key gives its value. Returns null if nothing is hidden. */
    inValue(value: Buffer, name: string): Buffer | null {
      const hidden = inValue(value, name)
      return hidden === value || hidden.equals(value) ? null : hidden
    },
  }
}

export const base64Field = /(?<=[:,[]")(?:base64:)?([A-Za-z0-9+/]{12,}={0,2})(?=")/g
