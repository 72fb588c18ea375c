import type { KeyRule, Profile } from '../profile'

const path = 'calico/resources/v3/projectcalico.org'
const desired = `bgpconfigurations bgpfilters bgppeers felixconfigurations globalnetworkpolicies globalnetworksets
  hostendpoints ippools ipreservations networkpolicies networksets nodes tiers`.split(/\s+/)

/** Calico with the etcd datastore. Users write the resources in `desired`, and Calico's agents write the rest. */
export const calico: Profile = {
  name: 'calico',
  title: 'Calico',
  keys: [
    ...desired.map((resource): KeyRule => ({ key: `${path}/${resource}/{name...}`, resource })),
    ...['workloadendpoints', 'profiles'].map(
      (resource): KeyRule => ({ key: `${path}/${resource}/{name...}`, resource, type: 'status' }),
    ),
    { key: `${path}/{name...}`, resource: 'resources' },
    { key: 'calico/ipam/v2/{name...}', resource: 'ipam', type: 'status' },
    { key: 'calico/felix/{name...}', resource: 'felix', type: 'heartbeat' },
  ],
}
