import { createBoundedCache } from '../../../core/boundedCache'

/** Decides how strongly a name suggests a credential. `values.ts` decides whether the value clears it (ADR 0101). */

/** A name is suspect if it contains one of these, in any case. */
export const nameHints =
  'pass pw psw secret token cred key auth salt pepper cookie session signature licen webhook dsn honeycomb'.split(' ')

/** From the weakest to the strongest. The stronger the suspicion, the fewer kinds of values clear it. */
export const Suspicion = {
  none: 0,
  /** The name is about something else, as in `TOKEN_ISSUER` and `KEYCLOAK_USER`. */
  mention: 1,
  /** It is often that of a setting, as in `JOIN_KEY` and `auth`. */
  doubtful: 2,
  /** A credential's word has an unknown word after it, as in `TOKEN_PROD` and `TOKEN_EXPIRES_IN`. */
  qualified: 3,
  credential: 4,
  password: 5,
} as const
export type Suspicion = (typeof Suspicion)[keyof typeof Suspicion]

/** These patterns read a name as lowercase words, separated by spaces. A word can end with a hint, as in `sshpass`. */
const anyOf = (words: string) => `(?:${words.trim().split(/\s+/).join('|')})`

const hint = new RegExp(nameHints.join('|').replace('key', '(?<!val|mon)key(?!cloak|space|word|board)'))
const passwordWord = String.raw`(?:pass ?(?:wo?r?d|phrase|code)|(?<!by|com)pass|pwd?|pswd?)s?\d*\b`
const keyOwner = anyOf('api access account app auth encryption license master private secret shared signing')
const credentialWord = String.raw`(?:secret|token|credential|^authorization|\bcred|${keyOwner} ?key)s?\d*\b|(?:salt|pepper|(?:master|redis|rediscli|neo4 ?j) ?auth|erlang cookie|honeycomb team)$`
const hasPassword = new RegExp(passwordWord)
const hasCredential = new RegExp(credentialWord)
const endsWithPassword = new RegExp(`(?:${passwordWord})$`)
const endsWithCredential = new RegExp(`(?:${passwordWord}|${credentialWord})$`)

/** These words say only how a credential is written. */
const transparent = /(?: (?:value|base|b?ase64|b64|string|\d+))+$/
/** A name that ends with one of these describes a credential. A list is needed only where the value is a word. */
const describes = new RegExp(
  String.raw`(?:name|ref|path|file|ttl)s?$|\b${anyOf(`
    age algorithm annotation audience claim class cmd command day dir env expiry field filter format header holder id
    issuer iteration kind label leader length level lifetime message method minute mode namespace pattern phase policy
    prefix reason regex scope second selector state status stdin strategy suffix template timeout type ur[il] version
  `)}s?$|^(?:no|ask|skip) \w+$`,
)
/** One of these can own a credential, as in `PASSWORD_BACKEND`, or be the subject, as in `SECRETS_BACKEND`. */
const namesParty = new RegExp(
  String.raw`\b${anyOf('backend controller driver host manager mount provider region service source store')}$`,
)
/** These hold the name of a Secret or of its entry. */
const refers = new RegExp(
  String.raw`\b${anyOf('existing tls ssl pull ca certs? certificate credentials')} secrets?$|existing secret .*key$`,
)
const isLookupKey = new RegExp(
  `(?:^|${anyOf('password label topology taint sort partition routing cache hash idempotency time message name id')} )keys?$`,
)
/** Their values look generated, but are no secret. Such a token is a position. */
const isPublic = new RegExp(
  String.raw`\bpub(?:lic)? ?keys?$|\b${anyOf('page next continue continuation resume fencing')} token$|initial cluster token$`,
)

export const patchedValue = /\/(?:env\/\d+\/value|(?:args|command)\/(?:\d+|-))$/

const maxNameLength = 200
const suspicions = createBoundedCache<string, Suspicion>(1024 * 1024)

export function suspicionOf(name: string): Suspicion {
  const end = name.slice(-maxNameLength)
  const known = suspicions.get(end)
  if (known !== undefined) return known
  const suspicion = classify(end)
  suspicions.set(end, suspicion, end.length)
  return suspicion
}

export const wordsOf = (name: string): string =>
  name
    .replace(/([a-z\d])(?=[A-Z])|([A-Z])(?=[A-Z][a-z]{2})/g, '$& ')
    .toLowerCase()
    .replace(/[^a-z\d]+/g, ' ')
    .trim()

function classify(name: string): Suspicion {
  // A JSON patch does not say which variable or argument it sets.
  if (patchedValue.test(name)) return Suspicion.qualified
  // The domain of an annotation names its owner, as in `external-secrets.io/managed`.
  const own = name.slice(name.lastIndexOf('/') + 1)
  const words = wordsOf(own).replace(transparent, '')
  if (!hint.test(words) || isPublic.test(words)) return Suspicion.none
  if (describes.test(words) || refers.test(words) || name.startsWith('checksum/')) return Suspicion.mention
  // `ALLOW_EMPTY_PASSWORD=1` is a switch.
  if (endsWithPassword.test(words)) return /\b(?:empty|random) /.test(words) ? Suspicion.credential : Suspicion.password
  if (own !== name && /secrets?$/.test(words)) return Suspicion.mention
  if (endsWithCredential.test(words)) return words.endsWith('tokens') ? Suspicion.qualified : Suspicion.credential
  if (isLookupKey.test(words)) return Suspicion.mention
  if (hasPassword.test(words)) return Suspicion.credential
  if (hasCredential.test(words)) {
    const isInFolder = /s\.[^.]*$/.test(name)
    return own !== name || (namesParty.test(words) && !isInFolder) ? Suspicion.mention : Suspicion.qualified
  }
  return /(?:keys?|auth|cookie)$/.test(words) ? Suspicion.doubtful : Suspicion.mention
}

/** Whether a name has a hint, but says that its value is something else, such as a lifetime. */
export const describesCredential = (name: string): boolean => describes.test(wordsOf(name.slice(-maxNameLength)))

/** Whether each field of an object with this name is a credential, as in `passwords: {app: …}`. */
export const isCollection = (name: string): boolean =>
  /(?:password|token|key|secret)s$/i.test(name) && suspicionOf(name) >= Suspicion.qualified

/** The name of a plain key's value. A folder such as `/tokens/` names the keys below it, at any depth. */
export function nameOfKey(key: string): string {
  const folders = key.split('/')
  const last = folders.pop() ?? ''
  // Leader changes are read from the holder's name.
  if (suspicionOf(last) >= Suspicion.credential || last === 'leader') return last
  if (last === 'key') return `${folders.at(-1)}.key`
  const folder = folders.findLast(
    (one) => suspicionOf(one) >= Suspicion.qualified && endsWithCredential.test(wordsOf(one)),
  )
  if (folder !== undefined) return `${folder}.${last}`
  return suspicionOf(last) === Suspicion.none && folders.some(suspicionOf) ? mentioningName : last
}

/** Stands for a name that is suspect only because of where it is. */
export const mentioningName = 'key in a folder'
