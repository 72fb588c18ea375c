import type { RedactionSubject } from '../../kubernetes/redact/subject'
import type { KeyRule, Profile } from '../profile'

/** The backend's `path` option sets the root. A custom root is recognized if its last segment contains "vault". */
const root = /vault[^/]*\/$/i
const areas = ['logical', 'auth', 'audit', 'namespaces', 'sys', 'core']
const otherRoot = new RegExp(`vault[^/]*/(?=(${areas.join('|')})/)`, 'i')

/** Returns the part of a key below Vault's root, or null if the key is not Vault's. */
function pathOf({ text, isKubernetesKey }: RedactionSubject): string | null {
  const found = /^\/?vault\//.exec(text) ?? (isKubernetesKey ? null : otherRoot.exec(text))
  return found && text.slice(found.index + found[0].length)
}

function isVaultValue(subject: RedactionSubject): boolean {
  const path = pathOf(subject)
  return path !== null && !/^core\/lock(\/|$)/.test(path)
}

const usualKey = new RegExp(`^/?vault/(${areas.join('|')})/`)

/** Vault's ciphertext starts with the number of its key in four bytes, followed by the version of its format. */
const isCiphertext = (value: Buffer) => value[0] === 0 && value[1] === 0 && (value[4] === 1 || value[4] === 2)

/** Another value under another root or directory can belong to any program with such a name. */
const isCertain = ({ text }: RedactionSubject, value: Buffer) => usualKey.test(text) || isCiphertext(value)

const status = (area: string): KeyRule => ({ key: `${area}/{name...}`, root, resource: 'internal', type: 'status' })
const entries = (area: string): KeyRule => ({
  key: `${area}/{name...}`,
  root,
  resource: 'entries',
  nameOf: ({ parts }) => [area, ...parts].join('/'),
})

/** Vault with the etcd backend. Values are redacted, or history would keep the ciphertext of destroyed secrets. */
export const vault: Profile = {
  name: 'vault',
  title: 'Vault',
  keys: [
    // A node creates its key empty. When it gets the lock, it writes a random ID.
    {
      key: 'core/lock/{lease}',
      resource: 'leaders',
      role: 'candidate',
      isNamedByLease: true,
      nameOf: ({ application }) => application,
      summaryOf: () => 'a node became active',
    },
    ...['core/leader', 'core/cluster', 'sys/expire', 'sys/token', 'sys/counters'].map(status),
    { key: '/vault/{name...}', resource: 'entries' },
    ...areas.map(entries),
  ],
  redaction: [{ name: 'vault', applies: isVaultValue, isCertain, whole: true }],
}
