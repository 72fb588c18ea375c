import { hasPlaceholder } from '../placeholder'
import { nameHints, patchedValue, Suspicion, suspicionOf, wordsOf } from './names'
import { isWords, looksRandom } from './randomText'

/**
 * Decides whether a value clears the suspicion of its name. A wrong guess is only sealed, while a miss is stored in
 * clear text, so the value must evidently be a setting, or a reference that is plausible in its place.
 */

/** `text` is a file or a script, and `object` is a field of a Kubernetes object that its schema names. */
export type Place = 'value' | 'text' | 'object'

const hasHint = (text: string) => nameHints.some((hint) => text.toLowerCase().includes(hint))
const matches = (pattern: RegExp) => (value: string) => pattern.test(value)

const isSwitch = matches(
  /^(?:true|false|yes|no|on|off|none|null|nil|~|enabled|disabled|required|optional|auto|include|omit|same-origin|\*+|["']{2})$/i,
)
const isTemplate = matches(
  /^(?:\$\(.*\)|\$\{.*\}|\$__\w+\{.*\}|\{\{.*\}\}|<%.*%>|%\(?\w*\)?[sv]|\$?[a-z][\w+]*:\/\/\S*|(?:arn|vault|file|FILE|env):\S+)$/s,
)
const variable = /^(?:\$\$?([\w.:-]+)|<([\w .-]+)>|%(\w+)%|\{(\w*)\}|(YOUR_[A-Z_]+))$/

/** A password can begin with `$` or `<` too, so the rest must read like the name of a variable. */
function isVariable(value: string, place: Place): boolean {
  const [, ofShell, ...others] = variable.exec(value) ?? []
  const name = ofShell ?? others.find((one) => one !== undefined)
  if (name === undefined || !isWords(name)) return false
  const isOneCase = !/[a-z]/.test(name) || /^[a-z][^A-Z]*$/.test(name)
  return (
    name === '' ||
    /[_.: -]/.test(name) ||
    (isOneCase && hasHint(name)) ||
    (place === 'text' && /^[A-Z]+$|^\d$/.test(name))
  )
}

/** As in `backup:$DB_PASSWORD`. Kubernetes expands only the form with parentheses. */
const containsVariable = (value: string, place: Place) =>
  (place === 'text' ? /\$(?:[({]\w+[)}]|[A-Z]+_[A-Z])/ : /\$\(\w+\)/).test(value) && isWords(value)

export const isReference = (value: string, place: Place): boolean =>
  isTemplate(value) || isVariable(value, place) || containsVariable(value, place)

const isPath = (value: string) => /^(?:~|\.{1,2}|\$\{?\w+\}?)?(?:\/[\w.@*-]+)+\/?$/.test(value) && !looksRandom(value)
/** As in Vault's `secret/data/shop`. */
const isRelativePath = (value: string) => /^[\w.-]+(?:\/[\w.-]+)+$/.test(value) && isWords(value)
/** A password can begin with a slash too. */
const isUsualPath = (value: string) =>
  isPath(value) &&
  (/^(?:[~.$]|\/(?:etc|run|var|mnt|opt|home|tmp|app|data)\b)|\.[a-z]{2,5}$/.test(value) ||
    (isWords(value) && hasHint(value.slice(value.indexOf('/', 1)))))

/** A key of SSH, or a certificate or public key as PEM in base64. */
const isPublicKey = matches(/^(?:(?:ssh|ecdsa)-[\w-]+ AAAA|LS0tLS1CRUdJTiB(?:DRVJU|QVUJM))/)
const isMeasure = matches(
  /^-?\d{1,2}(?:\.\d+)?$|^(?:\d{1,6}(?:ms|s|m|h|d))+$|^\d{1,6}[KMG]i?B?$|^\d{4}-\d\d-\d\d(?:T[\d:.Z+-]+)?$/,
)
const isNumeric = matches(/^-?\d{1,9}(?:\.\d+)?$|^(?:[\d*/,?-]{1,30} ){4,5}[\w*/,?-]{1,30}$|^@[a-z]+(?: \d+[smh])?$/)
const isAddress = matches(
  /^(?:\d{1,3}(?:\.\d{1,3}){3}(?:\/\d{1,2})?,?)+$|^(?:[a-z\d-]+\.)+[a-z\d-]+:\d{2,5}$|^(?:[\w.+-]+@)?(?:[a-z\d-]+\.)+(?:com|org|net|io|local|svc|example)$/,
)
const isOneMechanism = matches(
  /^(?:argon2(?:id?|d)?|[bs]crypt|pbkdf2|md5|(?:scram-|hmac-?)?sha-?\d{1,3}|[ehpr]s\d{3}|aes[\w-]{0,8}|rsa|ed25519|jwt|oidc|oauth2?|ldap|kerberos|kubernetes|anonymous|basic|bearer|digest|plain|login|simple|sasl|m?tls|request(?:ed)?|id)$/i,
)

const isMechanism = (value: string) => value.split(',').every(isOneMechanism)

/** As in `createdAt` and `orders.created`, but not in `changeme` and `my-secret-key`. */
const isIdentifier = (value: string) =>
  /^[\w./-]+$/.test(value) && isWords(value) && wordsOf(value).includes(' ') && !hasHint(value)

/** As in the cookie `session-id=readiness-probe`. */
const isAssignment = (value: string) => /^[\w-]+=[\w-]+$/.test(value) && isWords(value)

/** A command or a sentence is also searched for the credentials in it. */
const isReadable = (value: string) =>
  /\s/.test(value) ? !value.split(/\s/).some(looksRandom) : isWords(value) && !/^[a-z]{5,}\d$/i.test(value)

/** What clears each suspicion, in addition to what clears the stronger ones. */
const evidence: readonly (readonly [Suspicion, (value: string, place: Place) => boolean])[] = [
  [Suspicion.password, isSwitch],
  [Suspicion.password, isReference],
  [Suspicion.password, isUsualPath],
  [Suspicion.credential, isPublicKey],
  [Suspicion.credential, isMeasure],
  [Suspicion.credential, isMechanism],
  [Suspicion.qualified, isNumeric],
  [Suspicion.qualified, isAddress],
  [Suspicion.qualified, isPath],
  [Suspicion.qualified, isRelativePath],
  [Suspicion.doubtful, isIdentifier],
  [Suspicion.doubtful, isAssignment],
  [Suspicion.mention, isReadable],
]

/** No setting is longer. The limit also keeps each check short. */
const maxSettingLength = 2_000

export function isCredential(name: string, value: string, place: Place): boolean {
  const suspicion = suspicionOf(name)
  if (suspicion === Suspicion.none || value === '' || hasPlaceholder(value)) return false
  if (value.length > maxSettingLength)
    return !isPublicKey(value) && (suspicion > Suspicion.mention || !isReadable(value.slice(0, maxSettingLength)))
  // Whoever knows the address of a webhook can post to it.
  if (/^https?:/.test(value) && /webhook(?:.?ur[li])?s?$/i.test(name))
    return !isWords(value.replace(/^.*?\/\/[^/]*/, ''))
  if (isExpectedReference(name, value, place)) return false
  return !evidence.some(([strongest, clears]) => suspicion <= strongest && clears(value, place))
}

/** A digest, a commit, the working directory, a flag in a patch, or the name of a Secret in a custom resource, as in `configSecret: shop-config`. */
function isExpectedReference(name: string, value: string, place: Place): boolean {
  if (patchedValue.test(name) && /^--[a-z]/.test(value)) return true
  if (name === 'PWD') return isPath(value)
  if (
    /^checksum\/|(?:checksum|digest|fingerprint|(?:secrets?|data).?(?:hash|sha|uid)|tag|version|revision)$/i.test(name)
  )
    return /^(?:\w+:)?[\da-f-]+$/i.test(value)
  return (
    place === 'object' &&
    /(?<!client|app|shared|jwt|api|session|cookie|hmac)(?:secrets?|secrets\.\w+|tokenKey)$/i.test(name) &&
    /^[a-z\d]+(?:[./-][a-z\d]+)+$|^token$/.test(value) &&
    isWords(value)
  )
}
