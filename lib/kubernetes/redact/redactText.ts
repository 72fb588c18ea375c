import { replaceCertainWebKeys } from './certainWebKeys'
import { looksLikeToken } from './detect/tokenFormats'
import { isReference } from './detect/values'
import { mentionsWebKey, replaceDerKeys, replacePossibleWebKeys } from './keyForms'
import { inlinePlaceholder } from './placeholder'

/**
 * Finds credentials in any text by their format. The patterns accept escapes because the text can be JSON, or JSON
 * nested in JSON. The input is untrusted, so every pattern must run in linear time. In particular, the alternatives of
 * a repeated group must not match the same text.
 */

export interface TextPattern {
  /** A quick check on the raw bytes. False means that `redact` would change nothing. */
  mayMatch(bytes: Buffer): boolean
  redact(text: string, fingerprintKey: Uint8Array): string
  /** Whether `redact` can miss something in the raw bytes of protobuf that it finds in the decoded object. */
  needsDecoding?(latin1: string): boolean
}

/** Decodes JSON escapes. The lookbehind keeps the time linear by matching a run of backslashes only from its start. */
const unescaped = (text: string) =>
  text.replace(/\\(?<!\\\\)\\*(?:u(00[0-9a-f]{2})|(\/)|[nrt])/gi, (_, code, slash) =>
    code === undefined ? (slash ?? '') : String.fromCharCode(Number.parseInt(code, 16)),
  )

const boundary = (word: string) => `-----${word} [A-Z0-9 ]{0,20}PRIVATE KEY(?: BLOCK)?-----`
/** Matches a PEM private key, even if it is split into a JSON list of lines or lacks its END line. */
const pem = new RegExp(
  String.raw`${boundary('BEGIN')}((?:[A-Za-z0-9+/=\s:,.()#>]+|-(?!--)|\\+(?:[nrt/]|u00[0-9a-fA-F]{2})|\\*",\s*\\*"(?=[\w+/=-]*(?:\\|",|"\s*\])|-----END)){0,4000})(?:${boundary('END')})?`,
  'g',
)
const base64Run =
  /(?:[A-Za-z0-9+/]{16}[A-Za-z0-9+/]*(?:\r?\n[ \t]*|\\+(?:r\\+)?n *|\\+\/)?|(?<=\\\/)[A-Za-z0-9+]{0,15}(?:\\+\/)?(?=[A-Za-z0-9+\\=])){1,20000}[A-Za-z0-9+/]{0,15}={0,2}/g
/** A safe lower bound for the base64 length of a PEM key. The shortest key, Ed25519, takes 160 characters. */
const minBase64 = 128

const anyBoundary = (word: string) => `-----${word}[A-Z0-9 +%]{1,30}PRIVATE(?:[ +]|%20)KEY[A-Z0-9 +%]{0,8}-----`
/** Matches all text from BEGIN to END, even if XML entities, percent escapes or program code separate the lines. */
const pemSpan = new RegExp(
  `${anyBoundary('BEGIN')}((?:(?!-----(?:BEGIN|END))[^]){0,20000})(${anyBoundary('END')})?`,
  'g',
)

function redactPem(text: string, key: Uint8Array): string {
  if (!text.includes('PRIVATE')) return text
  return text.replace(pemSpan, (span, body: string, end: string | undefined) => {
    const redacted = redactPlainPem(span, key)
    const isDone = redacted !== span && (end === undefined || !redacted.endsWith(end))
    return isDone || !/^.{0,200}?[A-Za-z0-9+/%]{40}/s.test(body) ? redacted : inlinePlaceholder(span, key)
  })
}

function redactPlainPem(text: string, key: Uint8Array): string {
  return text.replace(pem, (match, body: string) => {
    const content = unescaped(body).replace(/[\s\\",]/g, '')
    // A match without key data is kept, because documentation often mentions the BEGIN line.
    if (!/[A-Za-z0-9+/]{40}/.test(unescaped(body))) return match
    return inlinePlaceholder(content, key)
  })
}

/**
 * Builds a lookup table for a character class. On random text, a table is several times faster than a regular
 * expression, because it avoids unpredictable branches.
 */
const tableOf = (characters: RegExp) =>
  Uint8Array.from({ length: 256 }, (_, code) => Number(characters.test(String.fromCharCode(code))))
/** Every character that `base64Run` can match, except the padding. */
const isRunCharacter = tableOf(/[A-Za-z0-9+/\\ \t\r\n]/)
const maxPadding = 2

type KeyTest = (decoded: string) => boolean

/**
 * Replaces each run of base64 that contains a private key. The `base64Run` pattern is slow, so it is applied only to
 * long spans of `isRunCharacter` characters. To find a span, the scan jumps ahead by the minimum length and reads
 * backward. At the first character that cannot be in a span, it jumps again, so most ordinary text is never read.
 */
function replaceEncodedKeys(text: string, depth: number, hasKey: KeyTest, replace: (run: string) => string): string {
  let replaced = ''
  let copiedTo = 0
  for (let start = 0; start + minBase64 - maxPadding <= text.length;) {
    let end = start + minBase64 - maxPadding
    let at = end - 1
    while (at >= start && isRunCharacter[text.charCodeAt(at)] === 1) at--
    if (at >= start) {
      start = at + 1
      continue
    }
    while (end < text.length && isRunCharacter[text.charCodeAt(end)] === 1) end++
    for (let padding = 0; padding < maxPadding && text[end] === '='; padding++) end++
    const span = text.slice(start, end)
    // Test the whole span first, and search its runs only if it encodes a key. A span with escapes is always searched.
    if (span.includes('\\') || encodesKey(span, depth, hasKey)) {
      replaced += text.slice(copiedTo, start)
      replaced += span.replace(base64Run, (run) =>
        run.length >= minBase64 && encodesKey(run, depth, hasKey) ? replace(run) : run,
      )
      copiedTo = end
    }
    start = end
  }
  return replaced + text.slice(copiedTo)
}

/** Matches `PRIVATE KEY` or `"kty"` in base64. Each has three encodings, depending on its offset in a 3-byte group. */
const encodedMarker = /UFJJVkFURSBLRV|BSSVZBVEUgS0VZ|QUklWQVRFIEtFW|Imt0eS|JrdHki|ia3R5I/
/** The characters with which a 4-character base64 group starts if its first byte is ASCII. */
const startsAscii = tableOf(/[A-Za-f]/)
/** If the shortest base64 key is encoded in base64 again, it takes at least this many 4-character groups. */
const groupsPerRun = (minBase64 - maxPadding) / 3

/** A quick test for whether base64 text may decode to a long run of ASCII. On random data, it reads few characters. */
function mayEncodeRun(compact: string): boolean {
  const reach = 4 * (groupsPerRun - 1)
  for (let offset = 0; offset < 4; offset++) {
    for (let start = offset; start + reach < compact.length;) {
      let at = start + reach
      while (at >= start && startsAscii[compact.charCodeAt(at)] === 1) at -= 4
      if (at < start) return true
      start = at + 4
    }
  }
  return false
}

/** Checks whether base64 text hides a private key, directly or in up to `depth` further layers of base64. */
function encodesKey(encoded: string, depth: number, hasKey: KeyTest): boolean {
  const compact = (encoded.includes('\\') ? unescaped(encoded) : encoded).replace(/\s/g, '')
  // Return early if the quick tests find no sign of a key. Text with escapes is always decoded: unescaping can leave
  // stray characters, which could hide a key from the quick tests but which the base64 decoder ignores.
  if (!encoded.includes('\\') && !encodedMarker.test(compact) && !(depth > 0 && mayEncodeRun(compact))) return false
  // Try all four alignments, because unrelated characters may precede the base64 text.
  return [0, 1, 2, 3].some((offset) => {
    const text = Buffer.from(compact.slice(offset), 'base64').toString('latin1')
    if (hasKey(text)) return true
    return depth > 0 && replaceEncodedKeys(text, depth - 1, hasKey, () => '') !== text
  })
}

const isBase64Byte = tableOf(/[A-Za-z0-9+/\\]/)
const isBase64NonCapital = tableOf(/[a-z0-9+/\\]/)
/** The shortest usual line length of wrapped base64. */
const base64Line = 60

/** Looks for a line of base64, scanning backward to skip most bytes. Requires a capital letter to skip hex digests. */
function hasBase64Line(bytes: Buffer): boolean {
  for (let start = 0; start + base64Line <= bytes.length;) {
    let at = start + base64Line - 1
    while (at >= start && isBase64Byte[bytes[at] as number] === 1) at--
    if (at < start) {
      do at++
      while (at < bytes.length && isBase64NonCapital[bytes[at] as number] === 1)
      if (at < bytes.length && isBase64Byte[bytes[at] as number] === 1) return true
    }
    start = at + 1
  }
  return false
}

type WebKeyReplacer = typeof replacePossibleWebKeys

function redactKeys(text: string, key: Uint8Array, replaceWebKeys: WebKeyReplacer): string {
  const placeholder = (secret: string) => inlinePlaceholder(unescaped(secret).replace(/\s/g, ''), key)
  return replaceDerKeys(replaceWebKeys(redactPem(text, key), placeholder), placeholder)
}

const [privateKey, webKeyType] = [Buffer.from('PRIVATE'), Buffer.from('kty')]

const keyPattern = (
  replaceWebKeys: WebKeyReplacer,
  hasPem: (decoded: string, key: Uint8Array) => boolean,
): TextPattern => ({
  mayMatch: (bytes) => bytes.includes(privateKey) || bytes.includes(webKeyType) || hasBase64Line(bytes),
  // Decode up to two layers of base64: a kubeconfig contains base64 keys and can itself be base64-encoded.
  redact: (text, key) =>
    replaceEncodedKeys(
      redactKeys(text, key, replaceWebKeys),
      1,
      (decoded) => hasPem(decoded, key) || replaceWebKeys(decoded, () => '') !== decoded,
      (run) => {
        const [, content = '', after = ''] = /^(.*?)((?:\s|\\+[nr]){0,200})$/s.exec(run.slice(-200)) ?? []
        return inlinePlaceholder(unescaped(run.slice(0, -200) + content).replace(/\s/g, ''), key) + after
      },
    ),
})

export const privateKeys: TextPattern = {
  ...keyPattern(replaceCertainWebKeys, (decoded, key) => redactPem(decoded, key) !== decoded),
  needsDecoding: mentionsWebKey,
}
/** Also matches base64 that only mentions a key or has a damaged one, and the fields of a web key that are not in one mapping. */
export const possiblePrivateKeys = keyPattern(replacePossibleWebKeys, (decoded) => decoded.includes('PRIVATE KEY'))

/** Matches the start of a template or a placeholder, and example passwords from documentation. */
const example = /^(?:\{\{.*|\[redacted.*|\[[a-z_ -]*\]|\*+|pass|passwd|password|pwd)$/
const isNoPassword = (text: string) => example.test(text) || isReference(text, 'text')
const escapes = String.raw`\\+u00[0-9a-f]{2}`
const slash = String.raw`\\*/`
const withSlashes = String.raw`(?:[^\s"\\@:]|\\+/|${escapes})+`
/** `host:port/path@` looks like a password that begins with digits and a slash. These signs show that it is a port. */
const isPort = [
  String.raw`(?<=(?:https?|wss?|oci):\\{0,8}/\\{0,8}/(?:[\w.-]{0,128}\.[\w-]{1,63}|localhost):|[)}]:)`,
  String.raw`[^\s"@]{0,200}?(?:/@|[?&][\w.-]{1,40}=)`,
  String.raw`\$[({]|%[sdv]|\{|\\{0,8}/\\{0,8}/`,
].join('|')
/** Matches the password in `://user:password@`. It can contain `@` or `/`. */
const userInfo = new RegExp(
  String.raw`(:${slash}${slash}[^\s"\\/:[]{0,128}:)((?!\d+[?#])(?:[^\s"\\/]|${escapes})+|(?:(?!\d*[\\/?#]|[$%{])|(?!${isPort}))${withSlashes})(?=@(?!sha(?:256|512):)[\w[$%/{(])`,
  'g',
)
const parameter = (names: string) =>
  new RegExp(
    String.raw`((?:[?&;]|\\u0026)(?:amp;)?(?:${names})=)(\{(?:(?!=\{)[^"}]|\}\})+\}(?!\})|(?:[^\s"'\\&;<,]|<(?!\\*/)|,(?![\w.-]{1,40}=)|${slash})+)`,
    'gi',
  )
const queryPassword = parameter(
  String.raw`[\w.-]{0,40}password|passwd|secret-access-key|sig|(?:x-[a-z]{1,8}-)?signature|x-amz-security-token`,
)
/** The names are listed, because `page_token` and the like are positions in a list. */
const queryToken = parameter('(?:(?:access|api|auth|bearer|id|private|refresh)[_-]?)?token|api[_-]?key|client_secret')
/** No token starts like a variable, so this matches more than `isNoPassword` does. */
const notAToken = /^([$<{[:#*]|%.?[sv]$|[A-Z_]+$|(true|false|null|none|token|\d{1,3})$)/

/** Matches a user name without a password, or in front of a redacted one. Other schemes have IDs in this place. */
const httpUser = new RegExp(String.raw`(https?:${slash}${slash})([\w.~+=-]{14,})(?=:?@|:\[redacted, )`, 'gi')

/** Rejects an `@/` that starts a value, as in `alias:path=@/lib`. Bundlers and curl write paths that way. */
const notAPathValue = String.raw`(?!(?=@\\*/)(?<=:[a-z][a-z_.-]{2,40}=|[:=(,]'))`
const goHost = String.raw`\([\w.:$(){}[\]-]{2,260}\)${slash}`
const goDatabase = String.raw`${slash}(?:\?|\$[({]?)?\w{2}(?![\w-]{0,64}(?:\.|${slash}))`
/** The less an address has, the more text must precede it, because random bytes have `@/` too. */
const beforeGoAddress = new RegExp(
  [
    String.raw`(?=@(?:tcp[46]?|unix)\()`,
    String.raw`(?=@(?:${goHost}|${goDatabase}))${notAPathValue}(?<=[\w)}]{2}:[!-~]{3,512}|[!-?A-~]{512})`,
    String.raw`(?=@${slash}(?![\w.-]{2}))${notAPathValue}(?<=[\w)}]{3}:[!-~]{6,512})`,
  ].join('|'),
)
/** Reads backward from `lastIndex` to the start of a word. Control characters separate the fields of protobuf. */
const lastWord = /(?<=((?:\\{1,8}(?:\/|u00[0-9a-f]{2})|[!#-[\]-\uffff])*))/y
/** The colon must not belong to a scheme, a port or a shell variable's default, and no variable may follow it. */
const goPassword = new RegExp(
  String.raw`([\w)}]:)(?!(?<=\$\{\w{1,128}:)|${slash}${slash}|(?<=@\w{0,4}\(\S{1,260}:)\d+\)|\$[{(])(.+)`,
)

/** Redacts the password in Go's `user:password@tcp(host)`. */
function redactGoPasswords(text: string, key: Uint8Array): string {
  const parts = text.split(beforeGoAddress)
  const redacted = parts.slice(0, -1).map((part) => {
    lastWord.lastIndex = part.length
    const word = lastWord.exec(part)?.[1] ?? ''
    return part.slice(0, part.length - word.length) + word.replace(goPassword, replacePassword(key))
  })
  return redacted.join('') + parts.at(-1)
}

const oraclePassword = /(jdbc:oracle:\w{1,10}:[^\s"\\/@]{1,128}\\*\/)([^\s@]{1,512}|(?:(?!jdbc:)[^\s@])+)(?=@)/g

const replacePassword = (key: Uint8Array) => (match: string, before: string, password: string) =>
  isNoPassword(unescaped(password)) ? match : before + inlinePlaceholder(unescaped(password), key)

const replaceToken = (key: Uint8Array) => (match: string, before: string, token: string) =>
  notAToken.test(unescaped(token)) ? match : before + inlinePlaceholder(unescaped(token), key)

const scheme = Buffer.from('://')
const otherMarkers = ['\\/', 'jdbc:oracle:', '@tcp', '@unix(', '@(', '@/'].map((marker) => Buffer.from(marker))

/** Whether `@` or `=` follows a URL scheme before the URL ends. Most URLs, such as container IDs, have neither. */
function mayHaveUrlPassword(bytes: Buffer): boolean {
  for (let at = bytes.indexOf(scheme); at >= 0; at = bytes.indexOf(scheme, at)) {
    for (let byte = bytes[at] as number; byte > 0x20 && byte !== 0x22; byte = bytes[++at] as number) {
      if (byte === 0x40 || byte === 0x3d) return true
    }
  }
  return otherMarkers.some((marker) => bytes.includes(marker))
}

export const urlPasswords: TextPattern = {
  mayMatch: mayHaveUrlPassword,
  redact(text, key) {
    const inUrls = text
      .replace(oraclePassword, replacePassword(key))
      .replace(userInfo, replacePassword(key))
      .replace(httpUser, (match, before, user) =>
        looksLikeToken(user) ? before + inlinePlaceholder(user, key) : match,
      )
      // A placeholder has spaces, and does not end its URL.
      .replace(/:\\*\/\\*\/(?:\[redacted, \d+ B, fingerprint |[^\s"])+/g, (url) =>
        url.replace(queryPassword, replacePassword(key)).replace(queryToken, replaceToken(key)),
      )
    return redactGoPasswords(inUrls, key)
  },
}

/** A parameter of a URL is left to `urlPasswords`. */
const postgresqlOption =
  /((?<![?&]|u0026)\b(?:ldapbindpasswd|radiussecrets?|\w*password|\w*secret_access_key|\w*_secret_key|\w*_access_key)=(?:\\+"|')?)((?<=["'])[^"'\\]+|[^\s"'\\]+)/gi

const passwordFlag =
  /((?<=[\s"])--[\w-]{0,40}(?:(?<!no-)password|passphrase|secret|token|(?:secret|access|account|cipher)-(?:key|pass))[ =]{1,8}(?:\\+"|')?)((?<=["'])[^"'\\]+|(?![-[])[^\s"'\\]+)/gi

/** Passwords in `pg_hba` lines, connection strings and archive commands. */
export const postgresqlPasswords: TextPattern = {
  mayMatch: () => true,
  redact: (text, key) =>
    text.replace(postgresqlOption, replacePassword(key)).replace(passwordFlag, replacePassword(key)),
}
