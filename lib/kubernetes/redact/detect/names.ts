import { createBoundedCache } from '../../../core/boundedCache'
import { looksLikeToken } from '../credentials'
import { hasPlaceholder } from '../placeholder'

/**
 * Decides from a name and its value whether the value is a credential. A wrong guess is only sealed, while a miss is
 * stored in clear text, so a name counts unless something shows that it is a setting or a reference.
 */

/** Every name that {@link kindOfName} accepts contains one of these, in any case. */
export const nameHints = [
  ...'pass pw secret token credential auth salt cookie honeycomb'.split(' '),
  ...'api access account private encryption signing license master - _ .'.split(' ').map((word) => `${word}key`),
]

/** These patterns read a name as lowercase words, separated by spaces. */
const credentialWord =
  '(?:(?:pass(?:word|wd|phrase)|secret|token|credential|(?:api|access|account|auth|private|encryption|signing|license|master|secret) ?key)s?\\d*|\\b(?:pass|pwd?)\\d*|(?:require|db|pg)pass|masterauth|honeycomb team|erlang cookie|(?:redis|rediscli|neo4j) auth|^authorization)'
const hasCredentialWord = new RegExp(`${credentialWord}\\b`)
const endsWithCredentialWord = new RegExp(`${credentialWord}$`)
const anyOf = (words: string) => words.trim().split(/\s+/).join('|')

const endsWith = (words: string) => `\\b(?:${anyOf(words)})s?$`

/** A name that ends with one of these describes a credential, such as its location or lifetime. */
const describes = new RegExp(
  `(?:name|ref|path|file|ttl)s?$|${endsWith(`
    addr address age alg algorithm annotation arn at attempt attribute audience checksum claim class cmd command count
    day dir directory disabled duration enable enabled encoding encryption endpoint expiration expire expiry field filter
    folder format generation header holder hour id initialize interval issuer kind label leader len length level lifetime
    limit location lock max message method min minute mode mount ms namespace option param parameter pattern period phase
    policies policy port prefix prompt reason reference regex required retries rotation scope sec second selector size
    state status stdin strategy suffix tag template time timeout timestamp type uid uri url validity var variable version
    sh py js lua tpl tmpl
  `)}`,
)
/** One of these can be the owner of a credential, as in `PASSWORD_USER`, or the subject, as in `SECRETS_BACKEND`. */
const namesParty = new RegExp(
  endsWith(`
    account action auth backend bucket cache client config controller domain driver engine env generator group host image
    manager operator owner plugin project provider region resource role server service source store user volume
  `),
)
/** These words make a name that of a position, a quantity or a switch. */
const qualifies =
  /\b(?:initial(?: cluster)?|page|next|continue|continuation|resume|fencing|idempotency|max|min|num) tokens?$|^(?:no|ask|skip) \w+$|\bchecksum |secrets? hash$/
/** Such a name usually holds the name of a Secret or of its entry, as in `tlsSecret` or `passwordKey`. */
const refers = new RegExp(
  `^secrets?$|\\b(?:${anyOf('existing tls ssl pull ca cert certs certificate credentials')}) secrets?$|` +
    '(?:password|credentials?|existing secret) key$',
)
const camelCaseReference =
  /^(?!.*(?:client|app|shared|jwt|api|access|refresh|signing|session|cookie|consumer|hmac))[a-z].*(?:Secrets?|[tT]okenKey)$|^authorization$/

/** Such a name usually holds a setting, as in `SORT_KEY` or `auth`. */
const mayNameCredential = /(?<!pub|public|cache|idempotency)[-_.]key$|(?:auth|salt|cookie)$/i

/** `doubtful` is a credential only if its value is not a name, and `unlikely` only if its value looks like one. */
type NameKind = 'password' | 'credential' | 'doubtful' | 'unlikely' | null

const maxNameLength = 200
const kinds = createBoundedCache<string, NameKind>(1024 * 1024)

export function kindOfName(name: string): NameKind {
  if (name.length > maxNameLength) return null
  const known = kinds.get(name)
  if (known !== undefined) return known
  const kind = classify(name)
  kinds.set(name, kind, name.length)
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
  if (!hasCredentialWord.test(words)) return mayNameCredential.test(own) ? 'unlikely' : null
  if (describes.test(words) || qualifies.test(words)) return null
  if (/(pass(word|wd|phrase)?|pwd?)$/.test(words)) return 'password'
  if (own !== name)
    return endsWithCredentialWord.test(words) ? (/secrets?$/.test(words) ? 'doubtful' : 'credential') : null
  if (namesParty.test(words)) return /password|s\.[^.]*$/i.test(name) ? 'credential' : 'doubtful'
  return refers.test(words) || camelCaseReference.test(name) ? 'doubtful' : 'credential'
}

/** Whether each field of an object with this name is a credential, as in `passwords: {app: …}`. */
export const isCollection = (name: string): boolean =>
  /(?:password|token|key)s$/i.test(name) && kindOfName(name) === 'credential'

/** The name of a plain key's value. A folder such as `/tokens/` names its keys, but `/token-service/` does not. */
export function nameOfKey(key: string): string {
  const [folder = '', last = ''] = `/${key}`.split('/').slice(-2)
  return endsWithCredentialWord.test(wordsOf(folder.slice(-maxNameLength))) ? `${folder}.${last}` : last
}

const setting =
  /^(?:true|false|yes|no|on|off|none|null|nil|~|enabled|disabled|required|optional|auto|include|omit|same-origin|\*+|["']{2})$/i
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
const objectName = /^[a-z\d][a-z\d._/:@-]*$|^[A-Z][a-z]*(?:[A-Z][a-z]*)*$|^[A-Z][A-Z_]*$/
const userAndPassword = /^[\w.@-]{1,100}:(?![\d$]\d*$|\$)\S+$/

export function isCredential(name: string, value: string): boolean {
  const kind = kindOfName(name)
  if (kind === null || value === '' || hasPlaceholder(value) || setting.test(value)) return false
  // A key in base64 can start with a slash too, and so can a password.
  const isLocation =
    path.test(value) && !looksLikeToken(value) && (kind !== 'password' || name === 'PWD' || /.\//.test(value))
  if (isLocation || reference.test(value) || isNameOfVariable(value) || (kind !== 'password' && quantity.test(value)))
    return false
  if (kind === 'unlikely') return looksLikeToken(value) || (/auth$/i.test(name) && userAndPassword.test(value))
  return kind !== 'doubtful' || !objectName.test(value) || looksLikeToken(value)
}

/** As in `$token` and `YOUR_TOKEN`. */
const isNameOfVariable = (value: string) =>
  /^(?:\$[a-z]{1,40}|[A-Z][A-Z_]{0,60}_[A-Z]{1,20})$/.test(value) && endsWithCredentialWord.test(wordsOf(value))
