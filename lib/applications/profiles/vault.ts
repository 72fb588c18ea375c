import { keyMatches } from '../../kubernetes/redact/defaultRules'
import type { KeyRule, Profile } from '../profile'

const status = (area: string): KeyRule => ({ key: `/vault/${area}/{name...}`, resource: 'internal', type: 'status' })

/** Vault with the etcd backend. Its values are redacted, because their ciphertext would preserve destroyed secrets. */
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
  ],
  redaction: [{ name: 'vault', applies: keyMatches(/^\/?vault\/(?!core\/lock(\/|$))/), whole: true }],
}
