import { encodeObject } from '@/lib/demo/kube/encodeObject'
import type { WatchItem } from '@/lib/etcd'

export const leaseKey = '/registry/leases/kube-node-lease/node'

export function leaseValue(spec: object = {}): Buffer {
  const lease = {
    apiVersion: 'coordination.k8s.io/v1',
    kind: 'Lease',
    metadata: { name: 'node' },
    spec: { holderIdentity: 'node', leaseDurationSeconds: 40, ...spec },
  }
  return encodeObject(lease)
}

/** Builds the watch item of one live write. A null value deletes the key. */
export function writeOf(revision: bigint, key: string, value: Uint8Array | null, receivedAtMs = 0): WatchItem {
  const event = {
    type: value === null ? 'delete' : 'put',
    key: Buffer.from(key),
    value: value ?? Buffer.alloc(0),
    modRevision: revision,
    createRevision: 2n,
    version: 2n,
    leaseId: 0n,
  } as const
  return { kind: 'events', events: [event], through: revision, receivedAtMs, catchingUp: false }
}
