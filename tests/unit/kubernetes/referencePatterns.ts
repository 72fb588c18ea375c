import { placeholderOf } from '@/lib/kubernetes/redact/placeholder'
import type { TextPattern } from '@/lib/kubernetes/redact/redactText'

/**
 * The text patterns as they were before they were optimized. They are slow on large or crafted input, but they define
 * what must be redacted, so tests compare the product with them. Do not update this file along with the product.
 */

const inlinePlaceholder = (secret: string, key: Uint8Array) => `[${placeholderOf(secret, key)}]`

const unescaped = (text: string) =>
  text.replace(/\\+(?:u(00[0-9a-f]{2})|(\/)|[nrt])/gi, (_, code, slash) =>
    code === undefined ? (slash ?? '') : String.fromCharCode(Number.parseInt(code, 16)),
  )

const boundary = (word: string) => `-----${word} [A-Z0-9 ]{0,20}PRIVATE KEY(?: BLOCK)?-----`
/** Matches a PEM private key, even if it is split into a JSON list of lines or lacks its END line. */
const pem = new RegExp(
  String.raw`${boundary('BEGIN')}((?:[A-Za-z0-9+/=\s:,.()#>]+|-(?!--)|\\+(?:[nrt/]|u00[0-9a-fA-F]{2})|\\*",\s*\\*"(?=[\w+/=-]*(?:\\|",|"\s*\])|-----END)){0,4000})(?:${boundary('END')})?`,
  'g',
)
const base64Run =
  /(?:[A-Za-z0-9+/]{16,}(?:\r?\n[ \t]*|\\+(?:r\\+)?n *|\\+\/)?|(?<=\\\/)[A-Za-z0-9+]{0,15}(?:\\+\/)?(?=[A-Za-z0-9+\\=])){1,20000}[A-Za-z0-9+/]{0,15}={0,2}/g
/** The shortest PEM key, Ed25519, takes 160 characters in base64. */
const minBase64 = 128

const anyBoundary = (word: string) => `-----${word}[A-Z0-9 +%]{1,30}PRIVATE(?:[ +]|%20)KEY[A-Z0-9 +%]{0,8}-----`
/** Everything between the boundaries, whatever separates the lines: XML entities, percent escapes or program code. */
const pemSpan = new RegExp(
  `${anyBoundary('BEGIN')}((?:(?!-----(?:BEGIN|END))[^]){0,20000})(${anyBoundary('END')})?`,
  'g',
)

function redactPem(text: string, key: Uint8Array): string {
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

/** Checks whether base64 text hides a private key. It decodes twice, because a kubeconfig can be in base64 itself. */
function encodesPem(encoded: string, depth = 1): boolean {
  const compact = unescaped(encoded).replace(/\s/g, '')
  // A run can begin with a few unrelated characters, which shifts the encoding.
  return [0, 1, 2, 3].some((offset) => {
    const text = Buffer.from(compact.slice(offset), 'base64').toString('latin1')
    if (text.includes('PRIVATE KEY')) return true
    return (
      depth > 0 && (text.match(base64Run) ?? []).some((run) => run.length >= minBase64 && encodesPem(run, depth - 1))
    )
  })
}

const isBase64Byte = Uint8Array.from({ length: 256 }, (_, byte) =>
  Number(/[A-Za-z0-9+/\\]/.test(String.fromCharCode(byte))),
)
/** The shortest usual line length of wrapped base64. */
const base64Line = 60

/** Looks for a line of base64. Scanning backward skips most bytes, and requiring a capital excludes SHA-256 digests. */
function hasBase64Line(bytes: Buffer): boolean {
  for (let start = 0; start + base64Line <= bytes.length;) {
    let [at, hasCapital] = [start + base64Line - 1, false]
    for (let byte = bytes[at] as number; at >= start && isBase64Byte[byte] === 1; byte = bytes[--at] as number) {
      hasCapital ||= byte >= 0x41 && byte <= 0x5a
    }
    if (at < start && hasCapital) return true
    start = at < start ? start + base64Line / 2 : at + 1
  }
  return false
}

const privateKey = Buffer.from('PRIVATE')

export const privateKeys: TextPattern = {
  mayMatch: (bytes) => bytes.includes(privateKey) || hasBase64Line(bytes),
  redact: (text, key) =>
    redactPem(text, key).replace(base64Run, (run) => {
      if (run.length < minBase64 || !encodesPem(run)) return run
      const [, content = '', after = ''] = /^(.*?)((?:\s|\\+[nr]){0,200})$/s.exec(run.slice(-200)) ?? []
      return inlinePlaceholder(unescaped(run.slice(0, -200) + content).replace(/\s/g, ''), key) + after
    }),
}

/** Matches variable references, templates and example passwords from documentation. */
const notAPassword =
  /^(\$[A-Z_][A-Z0-9_]*|\$\{.*\}|\$\(.*\)|\{\{.*|\{\w*\}|%.?[sv]|<.*>|\[.*|\*+|pass|passwd|password|pwd)$/
const escapes = String.raw`\\+u00[0-9a-f]{2}`
const slash = String.raw`\\*/`
/** A path that ends with `/@`, a query, a template, or a second scheme. The texts have no host with a port. */
const isPort = String.raw`[^\s"@]*(?:/@|[?&][\w.-]+=)|\$[({]|%[sdv]|\{|${slash}${slash}`
/** Matches the password in `://user:password@`. It can contain `@` or `/`. */
const userInfo = new RegExp(
  String.raw`(:${slash}${slash}[^\s"\\/:[]{0,128}:)((?!\d+[?#])(?:[^\s"\\/]|${escapes})+|(?!(?=\d*[\\/?#]|[$%{])(?:${isPort}))(?:[^\s"\\@:]|${slash}|${escapes})+)(?=@(?!sha(?:256|512):)[\w[$%/{(])`,
  'g',
)
const queryPassword = new RegExp(
  String.raw`((?:[?&;]|\\u0026)(?:amp;)?(?:[\w.-]{0,40}password|passwd|secret-access-key|sig)=)(\{(?:[^"}]|\}\}){1,512}\}(?!\})|(?:[^\s"'\\&;<,]|<(?!\\*/)|,(?![\w.-]{1,40}=)|${slash}){1,512})`,
  'gi',
)

const oraclePassword = /(jdbc:oracle:\w{1,10}:[^\s"\\/@]{1,128}\\*\/)([^\s@]{1,512})(?=@)/g

const replacePassword = (key: Uint8Array) => (match: string, before: string, password: string) =>
  notAPassword.test(unescaped(password)) ? match : before + inlinePlaceholder(unescaped(password), key)

const [scheme, escapedScheme, oracleScheme] = [Buffer.from('://'), Buffer.from('\\/'), Buffer.from('jdbc:oracle:')]

/** Whether `@` or `=` follows a URL scheme before the URL ends. Most URLs, such as container IDs, have neither. */
function mayHaveUrlPassword(bytes: Buffer): boolean {
  for (let at = bytes.indexOf(scheme); at >= 0; at = bytes.indexOf(scheme, at)) {
    for (let byte = bytes[at] as number; byte > 0x20 && byte !== 0x22; byte = bytes[++at] as number) {
      if (byte === 0x40 || byte === 0x3d) return true
    }
  }
  return bytes.includes(escapedScheme) || bytes.includes(oracleScheme)
}

export const urlPasswords: TextPattern = {
  mayMatch: mayHaveUrlPassword,
  redact: (text, key) =>
    text
      .replace(oraclePassword, replacePassword(key))
      .replace(userInfo, replacePassword(key))
      .replace(/:\\*\/\\*\/(?:\[redacted, \d+ B, fingerprint |[^\s"]){1,4096}/g, (url) =>
        url.replace(queryPassword, replacePassword(key)),
      ),
}
