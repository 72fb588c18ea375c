import { credentialsInText } from './detect/inText'
import { describesCredential, Suspicion, suspicionOf } from './detect/names'
import { tokensInText } from './detect/tokenFormats'
import { hasPlaceholder } from './placeholder'
import { urlPasswords } from './redactText'

/** Asks the detector about text that is not stored as a value, and adds the doubts that are too weak for a seal. */

/** Only the presence of a placeholder matters here, and not its fingerprint. */
const anyKey = new Uint8Array(16)
const hasUrlPassword = (text: string) => urlPasswords.redact(text, anyKey) !== text

/** Matches long tokens of digits and mixed-case letters. Image digests contain a colon and do not match. */
export const isMixedToken = (value: string): boolean =>
  /^[A-Za-z0-9+/_=-]{24,}$/.test(value) && /\d/.test(value) && /[a-z]/.test(value) && /[A-Z]/.test(value)

/** Whether a name alone makes its value too risky for a message. */
export const isRiskyName = (name: string): boolean =>
  suspicionOf(name) !== Suspicion.none && !describesCredential(name) && !/enabled$/i.test(name)

/** For what cannot be taken back or must never be stored, such as a message. It needs no name. */
export function mayBeCredential(text: string): boolean {
  if (hasPlaceholder(text) || isMixedToken(text) || text.includes('-----BEGIN ')) return true
  // The patterns for URLs take a quote for the end of a JSON string.
  const word = /^[^\s[{]+$/.test(text) ? text.replaceAll('"', '_') : text
  return hasUrlPassword(word) || credentialsInText(text, false).length > 0
}

const credentialWords = '(?:password|passwd|pwd|secret|token|(?:api|access|secret)[-_.]?key)'

/** Masks the probable credentials in a note, in which a name can stand anywhere, and keeps the words around them. */
export function withoutCredentials(text: string): string {
  return text
    .replace(/-----BEGIN [A-Z ]*PRIVATE KEY.*?(-----END [A-Z ]*-----|$)|(?<=\bBearer |: Basic )[\w+/=.-]{12,}/gs, '…')
    .replace(
      new RegExp(String.raw`(${credentialWords}["']?[ \t]*[:=][ \t]*)("[^"\n]*"|'[^'\n]*'|(?!…)\S+)`, 'gi'),
      '$1…',
    )
    .replace(/[^\s"'`]+/g, (word) => (tokensInText(word).length > 0 || hasUrlPassword(word) ? '…' : word))
}
