import { creating } from './admissionSituations'
import { flagFile, type Problem, podPatch, pool, type Shop, situationOf, specOf, variable } from './benchmarkShop'
import { operator } from './cluster'
import { breakByUpgrade, helm, manifest } from './helmSituations'
import { containerPatch, type Scene, workloadSpec } from './scene'

/**
 * Thirty problems of the SREGym benchmark (https://github.com/SREGym/SREGym, MIT), rebuilt with our own manifests.
 * The keys are its problem IDs. tests/acceptance/README.md says how they were drawn.
 */

const hostname = 'kubernetes.io/hostname'
const crashing = 'CrashLoopBackOff'
const hostPort = { ports: [{ containerPort: 8080, hostPort: 9400 }] }
const wrongProbe = { httpGet: { path: '/ready', port: 9090 } }
const sidecar = (name: string, fields: object) =>
  podPatch({ containers: [{ name: 'app' }, { name, image: `registry.example/${name}:1.0.0`, ...fields }] })
const mounting = (source: object, mount = {}) => ({
  volumes: [{ name: 'data', ...source }],
  containers: [{ name: 'app', volumeMounts: [{ name: 'data', mountPath: '/data', ...mount }] }],
})
const recreated = (patch: object, symptom?: Problem['symptom']): Problem => ({
  symptom,
  fault: ({ recreate, api }) => recreate(api, patch),
})
const unavailable = ({ scene, api }: Shop) => scene.until(api, ({ status }) => status.unavailableReplicas)
const enable =
  (flag: string) =>
  async ({ patch, restart, files, backend, api }: Shop) => {
    await patch(files, { data: flagFile(flag) })
    for (const ref of [backend, api]) await restart(ref)
  }
const rejecting = (text: string, change: Problem['fault']): Problem => ({
  symptom: ({ scene, api }) => scene.rejected(api, text),
  async fault(shop) {
    await change(shop)
    await shop.scene.pause(2_000)
    await shop.scene.needNewPod(shop.api, ['delete'])
  },
})
const webhook = ({ namespace, stage }: Scene, name: string, service: object, fields = {}) => ({
  name: `${name}.example.com`,
  clientConfig: { caBundle: stage.cluster.webhooks.caBundle, service: { name: 'admission', ...service } },
  namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': namespace } },
  rules: creating('', 'pods'),
  sideEffects: 'None',
  admissionReviewVersions: ['v1'],
  ...fields,
})
const backendChart = (tls: string) => ({
  'templates/files.yaml': manifest('v1', 'ConfigMap', 'files', { data: { 'server.conf': `tls = ${tls}\n` } }),
  'templates/backend.yaml': manifest('apps/v1', 'Deployment', 'backend', { spec: specOf('backend') }),
})

function daemonSet(scene: Scene, name: string, container = {}) {
  const spec = { ...workloadSpec(name, { pool, container }), replicas: undefined }
  return scene.create('daemonsets', name, { spec }, scene.owner, 'kube-system')
}

/** Creates a claim on a volume that only the first Node can reach. Returns the Pod fields that mount it. */
async function localClaim({ scene, create }: Shop) {
  const common = { storageClassName: scene.namespace, accessModes: ['ReadWriteOnce'] }
  const size = { storage: '2Gi' }
  const nodeSelectorTerms = [{ matchExpressions: [{ key: hostname, operator: 'In', values: [`${pool}-1`] }] }]
  await create('persistentvolumes', scene.namespace, {
    spec: { ...common, capacity: size, local: { path: '/data' }, nodeAffinity: { required: { nodeSelectorTerms } } },
  })
  await create('persistentvolumeclaims', 'data', { spec: { ...common, resources: { requests: size } } })
  return mounting({ persistentVolumeClaim: { claimName: 'data' } })
}

/** Starts an operator that copies the size of a custom resource to its StatefulSet. */
async function startOperator({ scene }: Shop) {
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }
  const versions = [{ name: 'v1', served: true, storage: true, schema }]
  await scene.create('customresourcedefinitions', 'ledgers.shop.example', {
    spec: { group: 'shop.example', scope: 'Namespaced', names: { plural: 'ledgers', kind: 'Ledger' }, versions },
  })
  await scene.pause(6_000)
  const type = { apiVersion: 'shop.example/v1', kind: 'Ledger' }
  const ledger = await scene.create('ledgers', 'main', { ...type, spec: { sql: { replicas: 2 } } })
  const ownerReferences = [{ ...type, name: 'main', uid: (await scene.get(ledger)).metadata.uid, controller: true }]
  const spec = workloadSpec('sql', { pool: 'ledger', container: { resources: { requests: { cpu: '600m' } } } })
  const set = await scene.create('statefulsets', 'sql', { metadata: { ownerReferences }, spec }, operator)
  scene.keepSending(2_000, async () => {
    const { replicas } = (await scene.get(ledger)).spec.sql
    if (replicas === spec.replicas) return
    spec.replicas = replicas
    await scene.stage.cluster.call(operator, 'PATCH', set.url, { spec: { replicas } })
  })
}

const problems: Record<string, Problem> = {
  workload_imbalance: {
    target: 'web',
    async prepare({ scene }) {
      await daemonSet(scene, 'kube-proxy')
      // This fault affects every namespace, so it waits for the other situations.
      await scene.pause(125_000)
    },
    async fault({ scene, patch, restart, scale, web }) {
      const proxy = scene.ref('daemonsets', 'kube-proxy', 'kube-system')
      await patch(proxy, containerPatch({ image: 'registry.example/fork/kube-proxy:1.4.1' }))
      await restart(proxy)
      await scene.pause(5_000)
      await scale(web, 5)
    },
  },
  cumulative_admission_webhook_timeout_hotel_reservation: {
    async prepare({ scene }) {
      const namespace = 'guards'
      await scene.create('namespaces', namespace)
      await scene.workload('admission', { namespace, pool, replicas: 1 })
      const spec = { selector: { app: 'admission' }, ports: [{ port: 443, targetPort: 8080 }] }
      await scene.create('services', 'admission', { spec }, scene.owner, namespace)
      for (const name of ['costs', 'mirrors', 'tracing', 'zones']) {
        const webhooks = [webhook(scene, name, { namespace, path: '/guards' }, { failurePolicy: 'Ignore' })]
        await scene.create('mutatingwebhookconfigurations', name, { webhooks })
      }
    },
    ...rejecting('', async ({ scene, create }) => {
      await create('networkpolicies', 'isolate', { spec: { podSelector: {} } }, 'guards')
      scene.stage.cluster.webhooks.unreachablePaths.add('/guards')
    }),
  },
  sidecar_port_conflict_astronomy_shop: recreated(sidecar('relay', { ports: [{ containerPort: 8080 }] }), crashing),
  readiness_probe_misconfiguration_hotel_reservation: recreated(
    containerPatch({ readinessProbe: wrongProbe }),
    unavailable,
  ),
  liveness_probe_misconfiguration_social_network: recreated(containerPatch({ livenessProbe: wrongProbe }), crashing),
  resource_request_too_small: recreated(containerPatch({ resources: { limits: { memory: '20Mi' } } }), 'OOMKilled'),
  wrong_bin_usage: recreated(containerPatch({ command: ['reports'] })),
  service_port_conflict_hotel_reservation: {
    prepare: ({ scene }) => daemonSet(scene, 'host-metrics', hostPort),
    ...recreated(containerPatch(hostPort), 'free ports'),
  },
  unschedulable_incorrect_port_assignment: {
    symptom: 'Unschedulable',
    async fault({ recreate, routine, api }) {
      await recreate(api, podPatch({ nodeSelector: { [hostname]: 'retired-1' } }))
      await routine(api, variable('UPSTREAM', 'backend:81'))
    },
  },
  persistent_volume_affinity_violation: {
    symptom: 'Unschedulable',
    fault: async (shop) =>
      shop.recreate(shop.api, podPatch({ ...(await localClaim(shop)), nodeSelector: { [hostname]: `${pool}-2` } })),
  },
  duplicate_pvc_mounts_hotel_reservation: {
    symptom: 'anti-affinity',
    async fault(shop) {
      const terms = [{ topologyKey: hostname, labelSelector: { matchLabels: { app: 'api' } } }]
      const affinity = { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: terms } }
      const spec = { ...(await localClaim(shop)), affinity }
      await shop.recreate(shop.api, { spec: { replicas: 2, template: { spec } } })
    },
  },
  kafka_producer_leak: {
    target: 'backend',
    symptom: 'OOMKilled',
    async fault({ patch, backend, api }) {
      await patch(backend, variable('MAX_MESSAGE_MB', '32'))
      await patch(api, sidecar('publisher', { args: ['--broker=backend:80', '--message-mb=16'] }))
    },
  },
  astronomy_shop_cart_service_failure: { fault: enable('rejectCarts') },
  astronomy_shop_ad_service_failure: { target: 'web', fault: enable('rejectOffers') },
  astronomy_shop_ad_service_high_cpu: { subject: ['deployments', 'api'], fault: enable('busyOffers') },
  astronomy_shop_failed_readiness_probe: {
    symptom: unavailable,
    async fault(shop) {
      await enable('reportUnready')(shop)
      await shop.scene.ready(shop.backend)
      await shop.patch(shop.api, containerPatch({ readinessProbe: { httpGet: { port: 8080 } } }))
    },
  },
  missing_env_variable_astronomy_shop: {
    target: 'web',
    fault: ({ patch, web }) => patch(web, containerPatch({ env: [{ name: 'UPSTREAM', $patch: 'delete' }] })),
  },
  auth_miss_mongodb: {
    target: 'backend',
    symptom: crashing,
    install: (scene) => helm(scene, backendChart('off')),
    async fault({ scene, files, backend }) {
      await breakByUpgrade(scene, files, () => helm(scene, backendChart('required'), '--server-side=false'))
      for (const replicas of [0, 1]) {
        await scene.patch(backend, { spec: { replicas } }, 'ci')
        await scene.pause()
      }
    },
  },
  wrong_service_selector_social_network: {
    subject: ['services', 'api'],
    symptom: ({ scene }) => scene.until(scene.ref('endpoints', 'api'), ({ subsets }) => !subsets),
    fault: ({ scene, patch }) => patch(scene.ref('services', 'api'), { spec: { selector: { track: 'stable' } } }),
  },
  cfs_cpu_throttling_hotel_reservation: {
    async fault({ patch, routine, web, api, backend }) {
      const limit = (cpu: string) => containerPatch({ resources: { requests: { cpu }, limits: { cpu } } })
      await patch(api, limit('25m'))
      for (const ref of [web, backend]) await routine(ref, limit('300m'))
    },
  },
  missing_configmap_hotel_reservation: {
    target: 'backend',
    symptom: 'ContainerCreating',
    async fault({ scene, scale, files, backend }) {
      await scene.breakByDelete(files)
      await scale(backend, 0)
      await scene.pause()
      await scale(backend, 1)
    },
  },
  incorrect_image: {
    symptom: 'ImagePullBackOff',
    fault: ({ setImage, api }) => setImage(api, 'registry.example/api:next'),
  },
  update_incompatible_correlated: {
    target: 'backend',
    symptom: crashing,
    prepare: ({ scene }) => scene.workload('archive', { pool, replicas: 1 }),
    async fault({ scene, setImage, backend }) {
      for (const ref of [scene.ref('deployments', 'archive'), backend])
        await setImage(ref, 'registry.example/backend:9.0.0')
    },
  },
  faulty_image_correlated: {
    symptom: crashing,
    async fault({ setImage, web, api, backend }) {
      for (const ref of [web, api, backend]) await setImage(ref, 'registry.example/fork/shop:9.0.0')
    },
  },
  rolling_update_misconfigured_hotel_reservation: {
    symptom: 'PodInitializing',
    async fault({ patch, restart, api }) {
      const strategy = { rollingUpdate: { maxUnavailable: '100%', maxSurge: 0 } }
      const initContainers = [{ name: 'migrate', image: 'registry.example/migrate:1.0.0' }]
      await patch(api, { spec: { strategy, template: { spec: { initContainers } } } })
      await restart(api)
    },
  },
  configmap_drift_hotel_reservation: {
    symptom: crashing,
    async fault({ create, patch, api }) {
      await create('configmaps', 'api', { data: { 'api.json': '{"port": 8080}' } })
      await patch(api, podPatch(mounting({ configMap: { name: 'api' } }, { subPath: 'api.json' })))
    },
  },
  psa_restricted_blocks_recreation_hotel_reservation: rejecting('PodSecurity', ({ scene, patch }) => {
    const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' }
    return patch(scene.ref('namespaces', scene.namespace), { metadata: { labels } })
  }),
  admission_webhook_outage_hotel_reservation: rejecting('failed calling webhook', ({ scene, create }) =>
    create('validatingwebhookconfigurations', 'signer', {
      webhooks: [webhook(scene, 'signer', { namespace: 'signer' })],
    }),
  ),
  operator_overload_replicas: {
    subject: ['statefulsets', 'sql'],
    symptom: 'Insufficient cpu',
    prepare: startOperator,
    fault: ({ scene, patch }) => patch(scene.ref('ledgers', 'main'), { spec: { sql: { replicas: 500 } } }),
  },
  expired_tls_hotel_reservation: {
    target: 'web',
    subject: ['ingresses', 'shop'],
    async fault({ create }) {
      // A placeholder is enough, because etcdscope does not store the values of Secrets.
      const stringData = { 'tls.crt': 'expired', 'tls.key': 'example' }
      await create('secrets', 'certificate', { type: 'kubernetes.io/tls', stringData })
      const defaultBackend = { service: { name: 'web', port: { number: 80 } } }
      await create('ingresses', 'shop', { spec: { defaultBackend, tls: [{ secretName: 'certificate' }] } })
    },
  },
}

export const benchmarkSituations = Object.fromEntries(
  Object.entries(problems).map(([id, problem]) => [`gym-${id.replaceAll('_', '-')}`, situationOf(problem)]),
)
