import { once } from 'node:events'
import { Agent, request } from 'node:https'
import { json } from 'node:stream/consumers'
import { onTestFinished } from 'vitest'
import type { ControlPlane } from '../../support/kubernetes/controlPlane'

const deployments = '/apis/apps/v1/namespaces/default/deployments'
const configMaps = '/api/v1/namespaces/default/configmaps'
const slices = '/apis/discovery.k8s.io/v1/namespaces/default/endpointslices'
const leases = '/apis/coordination.k8s.io/v1/namespaces/kube-system/leases'
const endpoints = [{ addresses: ['10.0.0.1'], conditions: { ready: true } }]

/** Writes to the cluster without the laptop's VPN, and simulates its controllers. */
export async function colleagueOf(plane: ControlPlane) {
  const agent = new Agent({ ca: plane.etcd.certificates.ca, keepAlive: true })
  onTestFinished(() => agent.destroy())
  async function send(method: string, route: string, body?: object): Promise<string> {
    const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json'
    const headers = { authorization: 'Bearer token-of-ada', 'content-type': type, 'user-agent': 'kubectl' }
    const sent = request(plane.address + route, { method, headers, agent }).end(JSON.stringify(body))
    const [response] = await once(sent, 'response')
    const answer = await json(response)
    if (response.statusCode >= 300) throw new Error(`${method} ${route}: ${answer.message}`)
    return answer.metadata.resourceVersion
  }
  await send('POST', leases, { metadata: { name: 'node' }, spec: { holderIdentity: 'node' } })
  return {
    renewLease: () =>
      send('PATCH', `${leases}/node`, { spec: { renewTime: new Date().toISOString().replace('Z', '000Z') } }),

    /** Starts a rollout, empties a Service and begins a deletion. Returns the last revision. */
    async breakObjects(name: string) {
      const labels = { app: name }
      const template = { metadata: { labels }, spec: { containers: [{ name, image: 'shop:1' }] } }
      await send('POST', deployments, { metadata: { name }, spec: { selector: { matchLabels: labels }, template } })
      const service = { selector: { serves: name }, ports: [{ port: 80 }] }
      await send('POST', '/api/v1/namespaces/default/services', { metadata: { name }, spec: service })
      const metadata = { name, labels: { 'kubernetes.io/service-name': name } }
      await send('POST', slices, { metadata, addressType: 'IPv4', endpoints, ports: [{ port: 80 }] })
      await send('PATCH', `${slices}/${name}`, { endpoints: [] })
      await send('POST', configMaps, { metadata: { name, finalizers: ['example.com/cleanup'] } })
      return send('DELETE', `${configMaps}/${name}`)
    },

    async repairObjects(name: string) {
      const conditions = [
        { type: 'Available', status: 'True', reason: 'MinimumReplicasAvailable' },
        { type: 'Progressing', status: 'True', reason: 'NewReplicaSetAvailable' },
      ]
      const counts = { replicas: 1, updatedReplicas: 1, readyReplicas: 1, availableReplicas: 1 }
      await send('PATCH', `${deployments}/${name}/status`, { status: { observedGeneration: 1, ...counts, conditions } })
      await send('PATCH', `${slices}/${name}`, { endpoints })
      await send('PATCH', `${configMaps}/${name}`, { metadata: { finalizers: null } })
    },

    /** Grants a role, and changes the configuration in kube-system. */
    async makeAuditedChanges(name: string) {
      const apiGroup = 'rbac.authorization.k8s.io'
      await send('POST', `/apis/${apiGroup}/v1/clusterrolebindings`, {
        metadata: { name },
        roleRef: { apiGroup, kind: 'ClusterRole', name: 'view' },
        subjects: [{ apiGroup, kind: 'User', name: 'eve' }],
      })
      await send('POST', '/api/v1/namespaces/kube-system/configmaps', { metadata: { name }, data: { a: '1' } })
    },
  }
}
