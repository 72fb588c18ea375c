import { hasPlaceholder } from './placeholder'

/**
 * Heuristics that detect probable credentials. A change summary never quotes one, because summaries are read, searched
 * and sent more widely than values. They reject more than `detect` seals.
 */

/** Names that strongly suggest a credential. */
const credentialName =
  /pass(word|wd|phrase)|(^|[^a-z])(pass|pwd?)([^a-z]|$)|secret|token|credential|^authorization$|(api|access|private|encryption|signing|license|master)[-_.]?key/i
/** Names whose values are often harmless, but are too risky to quote in a summary. */
const doubtfulName =
  /pass|auth|cookie|session|salt|signature|dsn|connection[-_.]?string|webhook|(^|[^a-z])keys?([^a-z]|$)/i
/** Names that describe a credential without containing it, such as its location or lifetime. */
const harmlessName =
  /(name|ref|path|file|ttl|seconds|timeout|enabled|rotation|policy|mode|type|class|count|size|endpoint|url_?prefix)$/i

const tokenPrefix = /^(gh[pousr]_|github_pat_|gl(pat|dt|ptt|rt)-|xox[abprs]-|hvs\.|[sr]k_(live|test)_)[\w-]{10}/
const uuid = /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i

/** Whether a word is a token and not a name. It is strict, because it also decides what is redacted. */
export function looksLikeToken(word: string): boolean {
  if (tokenPrefix.test(word) || uuid.test(word) || /^(?=.*\d)(?=.*[a-z])[a-z\d]{32,}$/i.test(word)) return true
  // The generated parts of Kubernetes names, and those of a UUID, are shorter.
  const runs = word.match(/[a-z\d]{13,}/gi)?.join('-') ?? ''
  // A name consists of a few long words. Random text changes between capitals, small letters and digits much more often.
  const pieces = runs.match(/[A-Z]?[a-z]+|[A-Z]+(?![a-z])|\d+/g) ?? []
  return pieces.length >= 7 && pieces.join('').length < 3.5 * pieces.length
}

/** Rejects an `@/` that starts a value, as in `alias:path=@/lib`. Bundlers and curl write paths that way. */
export const notAPathValue = String.raw`(?!(?=@\\*/)(?<=:[a-z][a-z_.-]{2,40}=|[:=(,]'))`
/** Matches Go's `user:password@(host)/database` and `user:password@/database`. */
const shortGoAddress = String.raw`^[^\s:"]+:(?!//|"|\$[({])\S*[^\s"]${notAPathValue}@[(/]`
const credentialFormats =
  /-----BEGIN |:\/\/[^/\s:@]*:[^/\s@]+@|^[^\s:]+:\S+@tcp\(|^eyJ[\w-]+\.[\w-]+|^(AKIA|ASIA)[A-Z0-9]{12,}|\b(gh[pousr]|glpat|xox[abprs]|sk|hvs)[-_][\w-]{10,}|hooks\.slack\.com\/services\/|\bmysql\w* [^\n]{0,200}?(?<= )-p[^\s$"']|\b(Bearer|Basic) [\w+/=.-]{12,}/
const credentialValue = new RegExp(`${credentialFormats.source}|${shortGoAddress}`)
const credentialWords = '(?:password|passwd|pwd|secret|token|(?:api|access|secret)[-_.]?key)'
const mentioned = new RegExp(String.raw`${credentialWords}["']?\s*[:=]`, 'i')

export function mayQuote(name: string, value: string): boolean {
  if ((credentialName.test(name) || doubtfulName.test(name)) && !harmlessName.test(name)) return false
  return !credentialValue.test(value) && !mentioned.test(value) && !isRandom(value) && !hasPlaceholder(value)
}

/**
 * Also rejects a name such as `paymentKey`, and 32 hexadecimal digits. These signs are too weak for {@link mayQuote},
 * which also decides whether a whole ConfigMap is redacted. Commits and digests have other lengths.
 */
export const mayQuoteChanged = (name: string, value: string): boolean =>
  mayQuote(name, value) && !/(?<!topology)Keys?(?![a-zA-Z])/.test(name) && !/\b[\da-f]{32}\b/i.test(value)

/** Only flags may be quoted, because a bare argument can be the value of a preceding flag such as `--password`. */
export function mayQuoteArgument(argument: string): boolean {
  const [, flag, value] = /^(--[\w.-]+|-\w(?==|$))(?:=(.*))?$/s.exec(argument) ?? []
  return flag !== undefined && (value === undefined || mayQuote(flag, value))
}

/** Masks the values in `password=x` and the like, so that free text such as an Event's message can be quoted. */
export function withoutAssignedCredentials(text: string): string {
  return text.replace(new RegExp(String.raw`(${credentialWords}=)\S+`, 'gi'), '$1…')
}

/** Masks the probable credentials in text that a person wrote, and keeps the words around them. */
export function withoutCredentials(text: string): string {
  return text
    .replace(/-----BEGIN [A-Z ]*PRIVATE KEY.*?(-----END [A-Z ]*-----|$)|(?<=\bBearer |: Basic )[\w+/=.-]{12,}/gs, '…')
    .replace(
      new RegExp(String.raw`(${credentialWords}["']?[ \t]*[:=][ \t]*)("[^"\n]*"|'[^'\n]*'|(?!…)\S+)`, 'gi'),
      '$1…',
    )
    .replace(/[^\s"'`]+/g, (word) => (credentialValue.test(word) ? '…' : word))
}

/** Matches long tokens of digits and mixed-case letters. Image digests contain a colon and do not match. */
function isRandom(value: string): boolean {
  return /^[A-Za-z0-9+/_=-]{24,}$/.test(value) && /\d/.test(value) && /[a-z]/.test(value) && /[A-Z]/.test(value)
}
