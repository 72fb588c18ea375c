/** Finds private keys that have no PEM boundaries. As in redactText.ts, the patterns accept escapes and run in linear time. */

/** The private parameters of a JSON Web Key (RFC 7518, section 6). `k` is a symmetric key. */
export const privateWebKeyFields = ['d', 'p', 'q', 'dp', 'dq', 'qi', 'k']

const quote = String.raw`\\{0,15}["']?`
const assignment = String.raw`${quote} {0,8}[:=](?:\s|\\{1,8}n|[>|]-?){0,80}${quote}`
const webKeyType = new RegExp(`kty${assignment}(?:RSA|EC|OKP|oct)`)
const webKeyField = new RegExp(
  String.raw`((?<=^|[^\w-]|\\[nt])(?:${privateWebKeyFields.join('|')})${assignment})([\w+/-]{16}[\w+/-]*={0,2})`,
  'g',
)

export const mentionsWebKey = (text: string): boolean => webKeyType.test(text)

/** Replaces what can be a private parameter of a JSON Web Key, wherever the text has it. The public ones stay readable. */
export function replacePossibleWebKeys(text: string, replace: (secret: string) => string): string {
  return mentionsWebKey(text) ? text.replace(webKeyField, (_, name, secret) => name + replace(secret)) : text
}

/** How the base64 of a DER key begins. Certificates and public keys lack the version number that these encode. */
const derStarts = [
  'MII.{3}IBAAK[BC]', // PKCS #1
  'MII.{3}IBADA[NL]BgkqhkiG9w0BAQ', // PKCS #8 with RSA
  'MI[GH].AgEAMB.GByqGSM49', // PKCS #8 with an elliptic curve
  'M..CAQAwE.YHKoZIzj0', // The same without the public key, as Java writes it
  'M..CAQAwBQYDK2V', // PKCS #8 with Ed25519 and related curves
  'MH.CAQEEI', // SEC 1 with 256 bits
  'MI[GH].AgEBB[DE]', // SEC 1 with larger curves
]
const base64Character = String.raw`(?:[A-Za-z0-9+/]|\\{1,8}/)`
const nextLine = String.raw`(?:[\r\n]|\\{1,8}[rn]){1,2} {0,80}${base64Character}{16,80}(?=={0,2}(?:[\r\n"'\\]|$))`
const derKey = new RegExp(`(?:${derStarts.join('|')})${base64Character}{30,20000}(?:${nextLine}){0,300}={0,2}`, 'g')

export const replaceDerKeys = (text: string, replace: (secret: string) => string): string =>
  text.replace(derKey, (secret) => replace(secret))
