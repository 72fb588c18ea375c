import { seededRandom } from './seededRandom'

/** Puts the names of public charts into objects. A chart has no real credential, so those get values that people use. */

const alphanumeric = 'abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789'
const words = ['tango', 'winter', 'falcon', 'changeme', 'letmein', 'marmalade', 'sunshine', 'dragon']

function valueMakers(random: () => number) {
  const pick = (list) => list[Math.floor(random() * list.length)]
  const of = (letters: string, length: number) => Array.from({ length }, () => pick([...letters])).join('')
  const hex = (length: number) => of('0123456789abcdef', length)
  return {
    password: [
      () => of(alphanumeric, 10),
      () => of(`${alphanumeric}!#$%&*+-/<>?@^_`, 16),
      () => pick(words) + of('0123456789', 4),
      () => pick(words),
      () => of('0123456789', 8),
    ],
    token: [
      () => hex(32),
      () => of(alphanumeric, 20),
      () => `${of(`${alphanumeric}+/`, 43)}=`,
      () => [8, 4, 4, 4, 12].map(hex).join('-'),
      () => pick(words) + of('0123456789', 4),
    ],
  }
}

/** Each credential without a value gets five. */
export function credentialsWithValues(credentials) {
  const makers = valueMakers(seededRandom(168))
  return credentials.flatMap((one) =>
    one.value === undefined ? makers[one.kind].map((make) => ({ ...one, value: make() })) : [one],
  )
}

export function objectWith({ place, name, value }) {
  const metadata = { name: 'web', namespace: 'shop' }
  if (place === 'configmap') return { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { [name]: value } }
  const own = place === 'flag' ? { args: [`${name}=${value}`] } : { env: [{ name, value }] }
  return { apiVersion: 'v1', kind: 'Pod', metadata, spec: { containers: [{ name: 'web', ...own }] } }
}
