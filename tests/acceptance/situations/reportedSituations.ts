import { until } from '../../support/until'
import { creating, revealRejection, webhookBackend } from './admissionSituations'
import { provisioner } from './cluster'
import { lostEndpoints, sendAs } from './platformSituations'
import { containerPatch, type Situation } from './scene'

/** Situations from public reports. Each comment names the GitHub issue or pull request that describes the failure. */

export const reportedSituations: Record<string, Situation> = {
  /** newrelic/helm-charts#105: an upgrade clears the CA bundle that a Job had filled in. */
  async 'ca-bundle'(scene) {
    const { backend, webhook } = await webhookBackend(scene, '/', creating('', 'pods'), ['orders'])
    const configuration = await scene.create('mutatingwebhookconfigurations', 'ca-bundle', { webhooks: [webhook] })
    const api = await scene.workload('api', { namespace: 'orders' })
    await scene.before(api, configuration, backend)
    await scene.breakByPatch(configuration, { webhooks: [{ name: webhook.name, clientConfig: { caBundle: null } }] })
    await scene.harmless(backend)
    await revealRejection(scene, api, 'x509')
  },

  /** m3o/backend#378: a new quota requires a limit that the Pods do not have. */
  async 'quota-needs-limits'(scene) {
    const web = await scene.workload('web')
    await scene.before(web)
    await scene.breakByCreate('resourcequotas', 'compute', { spec: { hard: { 'limits.cpu': '20' } } })
    await revealRejection(scene, web, 'must specify limits.cpu')
  },

  /** alibaba/kt-connect#172: the new Pods lack the port name that the Service targets. */
  async 'port-name'(scene) {
    const web = await scene.workload('web', { container: { ports: [{ name: 'http', containerPort: 8080 }] } })
    const spec = { selector: { app: 'web' }, ports: [{ port: 80, targetPort: 'http' }] }
    await scene.before(await scene.create('services', 'web', { spec }), web)
    await scene.breakByPatch(web, containerPatch({ ports: [{ name: null, containerPort: 8080 }] }))
    await lostEndpoints(scene)
  },

  /** kubernetes/kubernetes#23886: a claim is deleted while it is in use, and the Pod is replaced later. */
  async 'claim-deleted'(scene) {
    const [shared, size] = [{ storageClassName: '', accessModes: ['ReadWriteOnce'] }, { storage: '1Gi' }]
    const volume = { ...shared, capacity: size, csi: { driver: 'disk.csi.example', volumeHandle: 'uploads' } }
    await scene.create('persistentvolumes', 'uploads', { spec: volume }, provisioner)
    const claim = await scene.create('persistentvolumeclaims', 'uploads', {
      spec: { ...shared, volumeName: 'uploads', resources: { requests: size } },
    })
    const web = await scene.workload('web', {
      replicas: 1,
      pod: { volumes: [{ name: 'uploads', persistentVolumeClaim: { claimName: 'uploads' } }] },
      container: { volumeMounts: [{ name: 'uploads', mountPath: '/uploads' }] },
    })
    await scene.before(web, claim)
    // The deletion of the claim completes only when the Pod that uses it is gone, so both steps run concurrently.
    await Promise.all([scene.breakByDelete(claim), scene.pause(6_000).then(() => scene.needNewPod(web, ['delete']))])
    await scene.podWith('Unschedulable')
    await scene.after(web)
  },

  /** linkerd/linkerd2#1292: a second installation replaces the subject of a shared ClusterRoleBinding. */
  async 'second-install'(scene) {
    const account = await scene.create('serviceaccounts', 'sync')
    const rules = [{ apiGroups: [''], resources: ['services'], verbs: ['list'] }]
    const role = await scene.create('clusterroles', 'sync', { rules })
    const subject = { kind: 'ServiceAccount', name: 'sync', namespace: scene.namespace }
    const binding = await scene.create('clusterrolebindings', 'sync', {
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'sync' },
      subjects: [subject],
    })
    const lastCode = await sendAs(scene, account, '/api/v1/services?limit=1')
    await scene.before(account, role, binding)
    await scene.breakByPatch(binding, { subjects: [{ ...subject, namespace: 'staging' }] })
    await until('the client to be denied', () => lastCode() === 403)
    await scene.harmless(role)
    await scene.after(account)
  },
}
