import type { KeyRule, Profile } from '../profile'

const byRoot: Pick<KeyRule, 'nameOf'> = { nameOf: ({ root }) => root.replace(/\/$/, '') }
const lock = { resource: 'locks', role: 'lock', title: 'Lock', ...byRoot } as const
const instance = { resource: 'instances', role: 'instance', title: 'Service', ...byRoot } as const

/** Key layouts that many applications share. This profile is tried last. */
export const conventions: Profile = {
  name: 'app',
  keys: [
    { key: 'leader', leased: true, resource: 'leaders', role: 'leader', title: 'Leader key' },
    // Vitess locks.
    { key: '{leaseDecimal}', root: /\/locks\/$/, ...lock },
    // etcd's concurrency package. A candidate has a value, and a lock has none.
    { key: '{lease}', value: /./s, resource: 'elections', role: 'candidate', title: 'Election', ...byRoot },
    { key: '{lease}', ...lock },
    // Service registration in go-zero.
    { key: '{leaseDecimal}', ...instance },
    // gRPC naming, whose lease is optional.
    { key: '{instance}', value: /^\{\s*"Op"\s*:\s*0\s*,\s*"Addr"/, nameField: 'Addr', ...instance },
    {
      key: '{instance}',
      leased: true,
      value: /^(\w+:\/\/)?[\w.[\]:-]+:\d{2,5}\/?$|^\{.*"(addr|address|endpoints?)"\s*:/is,
      ...instance,
    },
    // Progress markers of Kubernetes and of TiDB's placement driver.
    { key: 'compact_rev_key', type: 'heartbeat' },
    ...['timestamp', 'alloc_id', 'gc/safe_point', 'raft/min_resolved_ts'].map(
      (marker): KeyRule => ({ key: `/pd/{cluster}/${marker}`, type: 'heartbeat' }),
    ),
    { key: '/tidb/server/minstartts/{server}', type: 'heartbeat' },
  ],
}
