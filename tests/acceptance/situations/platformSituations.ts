import { until } from '../../support/until'
import { provisioner } from './cluster'
import { type Ref, type Scene, type Situation, workloadSpec } from './scene'

/** Situations with Nodes, Services, storage and permissions. */

/** Each situation that changes a Node has its own Node pool. For example, only `cordon` uses `cordon-1`. */
export const nodes = [
  'general-1',
  'general-2',
  'node-label-1',
  'node-taint-1',
  'cordon-1',
  'drain-1',
  'preemption-1',
  'general-shop-1',
  'general-shop-2',
  'ledger-1',
]

const nodeChange =
  (patch: object, evicts = false): Situation =>
  async (scene) => {
    const node = scene.ref('nodes', `${scene.namespace}-1`)
    const web = await scene.workload('web', { pool: scene.namespace })
    await scene.before(web, node)
    await scene.breakByPatch(node, patch)
    if (!evicts) await scene.needNewPod(web)
    await scene.podWith('Unschedulable')
    await scene.after(web)
  }

export async function lostEndpoints(scene: Scene) {
  const endpoints = scene.ref('endpoints', 'web')
  await scene.until(endpoints, ({ subsets = [] }) => !subsets.some(({ addresses }) => addresses))
  await scene.after(scene.ref('services', 'web'))
}

/** Keeps reading a URL with the token of a ServiceAccount. Returns a getter for the last status code. */
export async function sendAs(scene: Scene, account: Ref, url: string) {
  const { cluster } = scene.stage
  const { status } = await cluster.call(scene.owner, 'POST', `${account.url}/token`, { spec: {} })
  const headers = { authorization: `Bearer ${status.token}`, 'user-agent': 'sync/v2.1.0' }
  let code = 0
  await scene.pause()
  scene.keepSending(2_000, async () => {
    code = (await cluster.send('', 'GET', url, undefined, headers)).code
  })
  await until('the client to be allowed', () => code === 200)
  return () => code
}

async function startClient(scene: Scene) {
  const account = await scene.create('serviceaccounts', 'sync')
  const rules = [{ apiGroups: [''], resources: ['configmaps', 'services'], verbs: ['get', 'list'] }]
  const role = await scene.create('roles', 'reader', { rules })
  const binding = await scene.create('rolebindings', 'sync', {
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'Role', name: 'reader' },
    subjects: [{ kind: 'ServiceAccount', name: 'sync', namespace: scene.namespace }],
  })
  const lastCode = await sendAs(scene, account, `/api/v1/namespaces/${scene.namespace}/configmaps`)
  await scene.before(account, role, binding)
  return { account, role, binding, denied: () => until('the client to be denied', () => lastCode() === 403) }
}

export const platformSituations: Record<string, Situation> = {
  'node-label': nodeChange({ metadata: { labels: { pool: null } } }),
  'node-taint': nodeChange({ spec: { taints: [{ key: 'dedicated', value: 'gpu', effect: 'NoExecute' }] } }, true),
  cordon: nodeChange({ spec: { unschedulable: true } }),

  async preemption(scene) {
    const options = { pool: scene.namespace, container: { resources: { requests: { cpu: '900m' } } } }
    const priority = await scene.create('priorityclasses', 'urgent', { value: 1_000 })
    const web = await scene.workload('web', options)
    const spec = workloadSpec('batch', { ...options, replicas: 0, pod: { priorityClassName: priority.name } })
    const batch = await scene.create('deployments', 'batch', { spec })
    await scene.before(web, batch, priority)
    await scene.breakByPatch(batch, { spec: { replicas: 2 } })
    await scene.ready(batch)
    await scene.after(web)
  },

  async drain(scene) {
    const node = scene.ref('nodes', 'drain-1')
    await scene.workload('db', { pool: scene.namespace })
    const spec = { minAvailable: 1, selector: { matchLabels: { app: 'db' } } }
    const budget = await scene.create('poddisruptionbudgets', 'db', { spec })
    await scene.before(node, budget)
    await scene.breakByPatch(budget, { spec: { minAvailable: 2 } })
    await scene.until(budget, ({ status }) => status.desiredHealthy === 2)
    // These are the requests of `kubectl drain`.
    const user = scene.other()
    await scene.patch(node, { spec: { unschedulable: true } }, user)
    for (const { name } of scene.pods().map(({ metadata }) => metadata)) {
      const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name } }
      const url = `${scene.ref('pods', name).url}/eviction`
      scene.keepSending(5_000, () => scene.stage.cluster.send(user, 'POST', url, eviction))
    }
    await scene.pause(15_000)
    await scene.after(node)
  },

  async 'template-label'(scene) {
    const web = await scene.workload('web', { labels: { tier: 'frontend' } })
    await scene.before(await scene.service('web', { tier: 'frontend' }), web)
    await scene.breakByPatch(web, { spec: { template: { metadata: { labels: { tier: null } } } } })
    await lostEndpoints(scene)
  },

  async 'service-selector'(scene) {
    const web = await scene.workload('web')
    const service = await scene.service('web', { app: 'web' })
    await scene.before(service, web)
    await scene.breakByPatch(service, { spec: { selector: { app: 'web-v2' } } })
    await scene.needNewPod(web, ['scale', 'restart'])
    await lostEndpoints(scene)
  },

  async 'backend-deleted'(scene) {
    const web = await scene.workload('web')
    await scene.before(await scene.service('web', { app: 'web' }), web)
    await scene.breakByDelete(web)
    await lostEndpoints(scene)
  },

  async 'storage-class'(scene) {
    const storageClass = await scene.create('storageclasses', 'fast', { provisioner: 'disk.csi.example' })
    const [shared, size] = [{ storageClassName: 'fast', accessModes: ['ReadWriteOnce'] }, { storage: '1Gi' }]
    const volume = { ...shared, capacity: size, csi: { driver: 'disk.csi.example', volumeHandle: 'disk-0' } }
    const claimRef = { namespace: scene.namespace, name: 'data-db-0' }
    const claim = { metadata: { name: 'data' }, spec: { ...shared, resources: { requests: size } } }
    await scene.create('persistentvolumes', 'disk-0', { spec: { ...volume, claimRef } }, provisioner)
    const db = await scene.workload('db', {
      plural: 'statefulsets',
      replicas: 1,
      spec: { volumeClaimTemplates: [claim] },
      container: { volumeMounts: [{ name: 'data', mountPath: '/data' }] },
    })
    await scene.before(db, storageClass)
    await scene.breakByDelete(storageClass)
    await scene.needNewPod(db, ['scale'])
    await scene.podWith('unbound immediate PersistentVolumeClaims')
    await scene.after(db)
  },

  async 'binding-deleted'(scene) {
    const { account, role, binding, denied } = await startClient(scene)
    await scene.breakByDelete(binding)
    await denied()
    await scene.harmless(role)
    await scene.after(account)
  },

  async 'role-narrowed'(scene) {
    const { account, role, binding, denied } = await startClient(scene)
    await scene.breakByPatch(role, { rules: [{ apiGroups: [''], resources: ['services'], verbs: ['get', 'list'] }] })
    await denied()
    await scene.harmless(binding)
    await scene.after(account)
  },
}
