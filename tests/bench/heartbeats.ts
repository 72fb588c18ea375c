import { Etcd3, type IOptions } from 'etcd3'
import { encodeObject } from '../../lib/demo/kube/encodeObject'

/** Returns the key and value of the Nth write. */
export type Heartbeat = (count: number) => readonly [string, Uint8Array | string]

/** The kubelets of ten Nodes renew their Leases in turn. */
export const leaseRenewal: Heartbeat = (count) => {
  const name = `node-${count % 10}`
  const now = new Date().toISOString()
  const creationTimestamp = '2026-01-01T00:00:00Z'
  const fieldsV1 = { 'f:spec': { 'f:holderIdentity': {}, 'f:leaseDurationSeconds': {}, 'f:renewTime': {} } }
  const apiVersion = 'coordination.k8s.io/v1'
  const write = { manager: 'kubelet', operation: 'Update', apiVersion, time: `${now.slice(0, 19)}Z` }
  const managedFields = [{ ...write, fieldsType: 'FieldsV1', fieldsV1 }]
  const lease = {
    apiVersion,
    kind: 'Lease',
    metadata: { name, namespace: 'kube-node-lease', uid: name, creationTimestamp, managedFields },
    spec: { holderIdentity: name, leaseDurationSeconds: 40, renewTime: now.replace('Z', '000Z') },
  }
  return [`/registry/leases/kube-node-lease/${name}`, encodeObject(lease)]
}

/** Ten instances of an application that has no profile report their progress in turn. */
export const jsonHeartbeat: Heartbeat = (count) => [
  `/workers/status/worker-${count % 10}`,
  JSON.stringify({ state: 'running', position: 1_000 + 64 * count, at: new Date().toISOString() }),
]

/** Writes one heartbeat per second. Returns a function that stops the writes. */
export function writeHeartbeats(options: IOptions, heartbeat: Heartbeat): () => Promise<void> {
  const client = new Etcd3(options)
  let count = 0
  let last: Promise<unknown> = Promise.resolve()
  const timer = setInterval(() => {
    const [key, value] = heartbeat(count++)
    last = client.put(key).value(Buffer.from(value)).exec()
  }, 1_000)
  return async () => {
    clearInterval(timer)
    await last
    client.close()
  }
}
