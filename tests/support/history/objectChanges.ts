import type { ChangeInput } from '../../../lib/store'
import { recordedChanges } from './workloadDatabase'

/** Returns a function that describes the next write of a cluster, which gets the next revision. */
export function objectWriter() {
  const events = []
  return (key: string, object: object, atMs: number): ChangeInput => {
    const modRevision = BigInt(events.length + 1)
    const earlier = events.filter((event) => String(event.key) === key)
    events.push({
      op: 'put',
      key: Buffer.from(key),
      value: Buffer.from(JSON.stringify(object)),
      leaseId: 0n,
      modRevision,
      version: BigInt(earlier.length + 1),
      createRevision: earlier[0]?.modRevision ?? modRevision,
    })
    return { ...recordedChanges(events).at(-1), atMs }
  }
}

export const nodeLease = (atMs: number): [key: string, object: object] => [
  '/registry/leases/kube-node-lease/node',
  {
    apiVersion: 'coordination.k8s.io/v1',
    kind: 'Lease',
    metadata: { name: 'node' },
    spec: { holderIdentity: 'node', renewTime: new Date(atMs).toISOString() },
  },
]

export const node = (ready: 'True' | 'False'): [key: string, object: object] => [
  '/registry/minions/node',
  {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name: 'node', uid: 'node' },
    status: { conditions: [{ type: 'Ready', status: ready }] },
  },
]

/** Wraps a store, and lists the name of each method that is called. */
export function counted<Store extends object>(store: Store, calls: string[]): Store {
  return new Proxy(store, {
    get(target, name) {
      const member = Reflect.get(target, name)
      if (typeof member !== 'function') return member
      return (...args: unknown[]) => {
        calls.push(String(name))
        return member.apply(target, args)
      }
    },
  })
}
