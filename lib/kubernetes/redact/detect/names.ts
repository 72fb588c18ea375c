import { looksLikeToken } from '../credentials'
import { hasPlaceholder } from '../placeholder'

/**
 * Decides from a name and its value whether the value is a credential. A wrong guess is only sealed, while a miss is
 * stored in clear text, so a name counts unless something shows that it is a setting or a reference.
 */

/** Every name that {@link kindOfName} accepts has a match. */
export const nameHint =
  'pass|pw|secret|token|credential|authorization|(?:api|access|private|encryption|signing|license|master)[-_.]?key'

/** These patterns read a name as lowercase words, separated by spaces. */
const credentialWord =
  '(?:(?:pass(?:word|wd|phrase)|secret|token|credential|(?:api|access|private|encryption|signing|license|master|secret) ?key)s?\\d*|\\b(?:pass|pwd?)\\d*|requirepass|^authorization)'
const hasCredentialWord = new RegExp(`${credentialWord}\\b`)
const endsWithCredentialWord = new RegExp(`${credentialWord}$`)
const anyOf = (words: string) => words.trim().split(/\s+/).join('|')

/** A name that ends with one of these describes a credential, such as its location or lifetime. */
const describes = new RegExp(
  `(?:name|ref|path|file|ttl|\\b(?:${anyOf(`
    account action addr address age alg algorithm annotation arn at attempt attribute audience auth backend bucket cache
    checksum claim class client cmd command config controller count day dir directory disabled domain driver duration
    enable enabled encoding encryption endpoint engine env expiration expire expiry field filter folder format generation
    generator group header holder host hour id image initialize interval issuer kind label leader len length level
    lifetime limit location lock manager max message method min minute mode mount ms namespace operator option owner
    param parameter pattern period phase plugin policies policy port prefix project prompt provider reason reference
    regex region required resource retries role rotation scope sec second selector server service size source state
    status stdin store strategy suffix tag template time timeout timestamp type uid uri url user validity var variable
    version volume sh py js lua tpl tmpl
  `)}))s?$`,
)
/** These words make a name that of a position, a quantity or a switch. */
const qualifies = new RegExp(
  `\\b(?:${anyOf('initial cluster page next continue continuation resume fencing idempotency max min num')}) tokens?$|` +
    `(?:^| )(?:${anyOf('no ask use skip enable disable require allow checksum')}) |(?:proxy|cgi|grpc) pass$|secrets? hash$`,
)
/** Such a name usually holds the name of a Secret or of its entry, as in `tlsSecret` or `passwordKey`. */
const refers = new RegExp(
  `^secrets?$|\\b(?:${anyOf('existing tls ssl pull ca cert certs certificate credentials password token key')}) secrets?$|` +
    '(?:password|token|credentials?|existing secret) key$',
)
const camelCaseSecret =
  /^(?!.*(?:client|app|shared|jwt|api|signing|session|cookie|consumer|hmac))[a-z].*Secrets?$|^authorization$/

/** `doubtful` is a credential only if its value is not a name. */
type NameKind = 'password' | 'credential' | 'doubtful' | null

const maxNameLength = 200
const maxMemoized = 4096
const kinds = new Map<string, NameKind>()

export function kindOfName(name: string): NameKind {
  if (name.length > maxNameLength) return null
  const known = kinds.get(name)
  if (known !== undefined) return known
  if (kinds.size >= maxMemoized) kinds.clear()
  const kind = classify(name)
  kinds.set(name, kind)
  return kind
}

const wordsOf = (name: string) =>
  name
    .replace(/([a-z\d])(?=[A-Z])|([A-Z])(?=[A-Z][a-z]{2})/g, '$& ')
    .toLowerCase()
    .replace(/[^a-z\d]+/g, ' ')
    .trim()

function classify(name: string): NameKind {
  // The domain of an annotation names its owner, as in `external-secrets.io/managed`.
  const own = name.startsWith('checksum/') ? '' : name.slice(name.lastIndexOf('/') + 1)
  const words = wordsOf(own)
  if (!hasCredentialWord.test(words) || describes.test(words) || qualifies.test(words)) return null
  if (/(pass(word|wd|phrase)?|pwd?)$/.test(words)) return 'password'
  if (own !== name)
    return endsWithCredentialWord.test(words) ? (/secrets?$/.test(words) ? 'doubtful' : 'credential') : null
  return refers.test(words) || camelCaseSecret.test(name) ? 'doubtful' : 'credential'
}

/** The name of a plain key's value. A folder such as `/tokens/` names its keys, but `/token-service/` does not. */
export function nameOfKey(key: string): string {
  const [folder = '', last = ''] = `/${key}`.split('/').slice(-2)
  return endsWithCredentialWord.test(wordsOf(folder.slice(-maxNameLength))) ? `${folder}.${last}` : last
}

const setting = /^(?:true|false|yes|no|on|off|none|null|nil|~|enabled|disabled|required|optional|auto|\*+|["']{2})$/i
const quantity = /^-?\d{1,3}(?:\.\d+)?$|^(?:\d{1,6}(?:ms|s|m|h|d))+$|^\d{4}-\d\d-\d\d(?:T[\d:.Z+-]+)?$/
const reference = new RegExp(
  [
    // Variables of shells, Kubernetes, Argo CD, Grafana and Spring, and templates.
    String.raw`^\$(?:\(.*\)|\{.*\}|\$?[A-Z_][A-Z\d_]*|[a-z][\w-]*(?:[.:][\w.-]+)+|[a-z]+(?:_[a-z]+)+|\d|__\w+\{.*\})$`,
    String.raw`^(?:\{\{.*\}\}|<.*>|%\(?\w*\)?[sv]|%\w+%|\{\w*\})$`,
    // Locations.
    String.raw`^(?:\$?[a-z][\w+]*://[^\s]*|(?:arn|vault|file|env):\S+|[a-z\d.-]+\.[a-z\d-]+:\d{2,5})$`,
  ].join('|'),
  's',
)
const path = /^(?:~|\.{1,2}|\$\{?\w+\}?)?(?:\/[\w.@*-]+)+\/?$/
const objectName = /^[a-z\d][a-z\d._/-]*$|^[A-Z][a-z]*(?:[A-Z][a-z]*)*$|^[A-Z][A-Z_]*$/

export function isCredential(name: string, value: string): boolean {
  const kind = kindOfName(name)
  if (kind === null || value === '' || hasPlaceholder(value) || setting.test(value)) return false
  if (isReference(value) || (kind !== 'password' && quantity.test(value))) return false
  return kind !== 'doubtful' || !objectName.test(value) || looksLikeToken(value)
}

/** A key in base64 can start with a slash too. */
const isReference = (value: string) =>
  reference.test(value) || isNameOfVariable(value) || (path.test(value) && !looksLikeToken(value))

/** As in `$token` and `YOUR_TOKEN`. */
const isNameOfVariable = (value: string) =>
  /^(?:\$[a-z]{1,40}|[A-Z][A-Z_]{0,60}_[A-Z]{1,20})$/.test(value) && endsWithCredentialWord.test(wordsOf(value))
