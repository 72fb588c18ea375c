import { type Ref, type Scene, type Situation, workloadSpec } from './scene'

/** Situations in which the API server rejects or alters new objects. */

const only = (...values: string[]) => ({
  matchExpressions: [{ key: 'kubernetes.io/metadata.name', operator: 'In', values }],
})
export const creating = (group: string, resource: string) => [
  { apiGroups: [group], apiVersions: ['v1'], operations: ['CREATE'], resources: [resource] },
]

/** Starts a webhook's backend in the scene's namespace, and creates the namespaces that the webhook applies to. */
export async function webhookBackend(scene: Scene, path: string, rules: object[], namespaces: string[]) {
  const backend = await scene.workload('admission', { replicas: 1 })
  const service = await scene.service('admission', { app: 'admission' }, 443)
  for (const name of namespaces) await scene.create('namespaces', name)
  const { caBundle } = scene.stage.cluster.webhooks
  const webhook = {
    name: `${scene.namespace}.example.com`,
    clientConfig: { caBundle, service: { namespace: scene.namespace, name: 'admission', path } },
    rules,
    namespaceSelector: only(...namespaces),
    failurePolicy: 'Fail',
    sideEffects: 'None',
    admissionReviewVersions: ['v1'],
  }
  await scene.pause()
  return { backend, service, webhook }
}

export async function revealRejection(scene: Scene, workload: Ref, text: string) {
  // The pause lets the change reach the cache from which admission plugins read their configuration.
  await scene.pause(2_000)
  await scene.needNewPod(workload)
  await scene.rejected(workload, text)
  await scene.after(workload)
}

export const admissionSituations: Record<string, Situation> = {
  async podguard(scene) {
    const { backend, service, webhook } = await webhookBackend(scene, '/', creating('', 'pods'), ['mail', 'billing'])
    const configuration = await scene.create('validatingwebhookconfigurations', 'podguard', { webhooks: [webhook] })
    const victims = await Promise.all([
      scene.workload('mailer', { namespace: 'mail' }),
      scene.workload('invoices', { namespace: 'billing' }),
    ])
    await scene.before(configuration, backend, service, ...victims)
    await scene.breakByPatch(backend, { spec: { replicas: 0 } })
    await scene.harmless(configuration, service)
    for (const victim of victims) await scene.needNewPod(victim, ['scale'])
    for (const victim of victims) await scene.rejected(victim, 'no endpoints available')
    await scene.after(...victims, configuration)
  },

  async certs(scene) {
    const { service, webhook } = await webhookBackend(scene, '/', creating('', 'pods'), ['search'])
    const configuration = await scene.create('mutatingwebhookconfigurations', 'certs', { webhooks: [webhook] })
    const indexer = await scene.workload('indexer', { namespace: 'search' })
    await scene.before(indexer, configuration, service)
    await scene.breakByDelete(service)
    await scene.harmless(configuration)
    await revealRejection(scene, indexer, 'failed calling webhook')
  },

  async injector(scene) {
    const { webhook } = await webhookBackend(scene, '/stamp', creating('apps', 'replicasets'), ['runaway'])
    await scene.breakByCreate('mutatingwebhookconfigurations', 'injector', { webhooks: [webhook] })
    const api = await scene.create('deployments', 'api', { spec: workloadSpec('api') }, scene.other(), 'runaway')
    await scene.until(api, ({ status }) => status.collisionCount >= 10)
    await scene.after(api)
  },

  async 'quota-lowered'(scene) {
    const quota = await scene.create('resourcequotas', 'compute', { spec: { hard: { pods: '10' } } })
    const web = await scene.workload('web')
    await scene.before(web, quota)
    await scene.breakByPatch(quota, { spec: { hard: { pods: '1' } } })
    await revealRejection(scene, web, 'exceeded quota')
  },

  async 'limit-range'(scene) {
    const web = await scene.workload('web')
    await scene.before(web)
    await scene.breakByCreate('limitranges', 'caps', {
      spec: { limits: [{ type: 'Container', max: { memory: '128Mi' } }] },
    })
    await revealRejection(scene, web, 'maximum memory usage')
  },

  async 'pod-security'(scene) {
    const web = await scene.workload('web')
    const namespace = scene.ref('namespaces', scene.namespace)
    await scene.before(web, namespace)
    await scene.breakByPatch(namespace, {
      metadata: { labels: { 'pod-security.kubernetes.io/enforce': 'restricted' } },
    })
    await revealRejection(scene, web, 'violates PodSecurity')
  },

  async 'admission-policy'(scene) {
    const validations = [{ expression: "'team' in object.metadata.labels", message: 'Pods need the label team.' }]
    const policy = await scene.create('validatingadmissionpolicies', 'team-label', {
      spec: { matchConstraints: { resourceRules: creating('', 'pods') }, validations },
    })
    const binding = await scene.create('validatingadmissionpolicybindings', 'team-label', {
      spec: {
        policyName: policy.name,
        validationActions: ['Warn'],
        matchResources: { namespaceSelector: only(scene.namespace) },
      },
    })
    const web = await scene.workload('web')
    await scene.before(web, binding, policy)
    await scene.breakByPatch(binding, { spec: { validationActions: ['Deny'] } })
    await scene.harmless(policy)
    await revealRejection(scene, web, 'ValidatingAdmissionPolicy')
  },

  async 'account-deleted'(scene) {
    const account = await scene.create('serviceaccounts', 'web')
    const web = await scene.workload('web', { pod: { serviceAccountName: 'web' } })
    await scene.before(web, account)
    await scene.breakByDelete(account)
    await revealRejection(scene, web, 'error looking up service account')
  },

  async 'priority-deleted'(scene) {
    const priority = await scene.create('priorityclasses', 'business', { value: 100 })
    const web = await scene.workload('web', { pod: { priorityClassName: 'business' } })
    await scene.before(web, priority)
    await scene.breakByDelete(priority)
    await revealRejection(scene, web, 'no PriorityClass')
  },
}
