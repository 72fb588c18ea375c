import { breakByUpgrade, deployment, helm, manifest } from './helmSituations'
import { crashLoop, notReady, pullFailure } from './runtime'
import { containerPatch, type Ref, type Scene, type Situation, workloadSpec } from './scene'

/** Situations with a harmless edit that could pass for the cause, or in which every Pod stays ready. */

const envFrom = [{ configMapRef: { name: 'settings' } }]
const variable = (name: string, value: string) => containerPatch({ env: [{ name, value }] })
const routeTo = (name: string) => ({ spec: { defaultBackend: { service: { name, port: { number: 80 } } } } })

/** An Ingress leads to `web`, which calls `cart`, which mounts a file of flags. */
async function shop(scene: Scene) {
  const settings = await scene.create('configmaps', 'settings', { data: { CART: 'cart:80', PAGE_SIZE: '50' } })
  const flags = await scene.create('configmaps', 'flags', { data: { 'flags.yaml': 'newCache: off\nitems: 20\n' } })
  const cart = await scene.workload('cart', {
    replicas: 1,
    pod: { volumes: [{ name: 'flags', configMap: { name: 'flags' } }] },
    container: { volumeMounts: [{ name: 'flags', mountPath: '/etc/flags' }] },
  })
  const cartService = await scene.service('cart', { app: 'cart' })
  const web = await scene.workload('web', { replicas: 1, container: { envFrom } })
  const service = await scene.service('web', { app: 'web' })
  const ingress = await scene.create('ingresses', 'shop', routeTo('web'))
  await scene.pause(30_000)
  return { settings, flags, cart, cartService, web, service, ingress }
}

const readyButBroken =
  (fault: (scene: Scene, objects: Record<string, Ref>) => Promise<unknown>): Situation =>
  async (scene) => {
    const objects = await shop(scene)
    const { web, service, ingress, settings } = objects
    await scene.patch(settings, { data: { PAGE_SIZE: '100' } })
    await scene.pause()
    await fault(scene, objects)
    await scene.patch(web, variable('REGION', 'north'))
    await scene.ready(web)
    const sinceMs = Date.now()
    await scene.pause(3_000)
    for (const subject of [web, service, ingress, scene.ref('namespaces', scene.namespace)])
      scene.reported(subject, sinceMs)
  }

const failsInWeb = (scene: Scene, outcome) =>
  scene.program((inputs, pod) => (pod.metadata.labels.app === 'web' ? outcome(pod, inputs) : undefined))

export const inferenceSituations: Record<string, Situation> = {
  'infer-flag': readyButBroken((scene, { flags }) =>
    scene.breakByPatch(flags, { data: { 'flags.yaml': 'newCache: on\nitems: 20\n' } }),
  ),
  'infer-address': readyButBroken((scene, { web }) => scene.breakByPatch(web, variable('CART', 'cart:81'))),
  'infer-protocol': readyButBroken((scene, { cartService }) =>
    scene.breakByPatch(cartService, { spec: { ports: [{ port: 80, protocol: 'UDP' }] } }),
  ),
  'infer-isolated': readyButBroken((scene) =>
    scene.breakByCreate('networkpolicies', 'cart', { spec: { podSelector: { matchLabels: { app: 'cart' } } } }),
  ),

  async 'infer-dns'(scene) {
    const data = (rule: string) => ({ data: { Corefile: `.:53 {\n${rule}  kubernetes cluster.local\n}\n` } })
    const corefile = await scene.create('configmaps', 'coredns', data(''), scene.owner, 'kube-system')
    // Cluster DNS is a suspect in every namespace, so this waits for the other situations.
    await scene.pause(75_000)
    const rule = '  template ANY ANY cart.infer-dns.svc.cluster.local { rcode NXDOMAIN }\n'
    await readyButBroken(() => scene.breakByPatch(corefile, data(rule)))(scene)
  },

  async 'infer-egress'(scene) {
    const { web, settings } = await shop(scene)
    await scene.patch(settings, { data: { PAGE_SIZE: '100' } })
    await scene.breakByCreate('networkpolicies', 'deny', { spec: { podSelector: {}, policyTypes: ['Egress'] } })
    failsInWeb(scene, () => notReady)
    await scene.after(web)
  },

  async 'infer-outside'(scene) {
    const { web, settings } = await shop(scene)
    await scene.patch(settings, { data: { PAGE_SIZE: '100' } })
    await scene.pause()
    failsInWeb(scene, (pod) => crashLoop(pod))
    await scene.podWith('CrashLoopBackOff')
    await scene.pause()
    scene.broken(web)
    await scene.needNewPod(web, ['delete'])
    await scene.after(web)
  },

  async 'infer-registry'(scene) {
    const web = await scene.workload('web', { replicas: 1 })
    failsInWeb(scene, ({ spec }, { env }) => env.REGION && pullFailure(spec.containers[0].image, '502 Bad Gateway'))
    await scene.patch(web, variable('REGION', 'north'))
    await scene.after(web)
  },

  async 'infer-release'(scene) {
    const chart = (tag: string, STORE: string) => ({
      'templates/settings.yaml': manifest('v1', 'ConfigMap', 'settings', { data: { STORE } }),
      'templates/web.yaml': deployment(
        workloadSpec('web', { container: { envFrom, image: `registry.example/web:${tag}` } }),
      ),
    })
    const web = scene.ref('deployments', 'web')
    failsInWeb(scene, (pod, { env }) => (env.STORE === 's3://a' ? undefined : crashLoop(pod)))
    await helm(scene, chart('1.4.0', 's3://a'))
    await scene.ready(web)
    await breakByUpgrade(scene, scene.ref('configmaps', 'settings'), () => helm(scene, chart('1.5.0', 's4://a')))
    await scene.podWith('CrashLoopBackOff')
    await scene.patch(web, variable('DEBUG', 'true'))
    await scene.after(web)
  },

  async 'infer-cronjob'(scene) {
    const secret = await scene.create('secrets', 'store', { stringData: { token: 'example' } })
    const env = [{ name: 'TOKEN', valueFrom: { secretKeyRef: { name: 'store', key: 'token' } } }]
    const { template } = workloadSpec('backup', { container: { env }, pod: { restartPolicy: 'Never' } })
    const spec = { schedule: '* * * * *', concurrencyPolicy: 'Forbid', jobTemplate: { spec: { template } } }
    const backup = await scene.create('cronjobs', 'backup', { spec })
    await scene.breakByPatch(secret, { data: { token: null }, stringData: { key: 'example' } })
    await scene.pause(60_000)
    await scene.podWith('CreateContainerConfigError')
    await scene.after(backup)
  },

  async 'infer-ingress'(scene) {
    const { service, ingress } = await shop(scene)
    await scene.breakByDelete(service)
    await scene.after(ingress)
  },

  async 'infer-autoscaler'(scene) {
    const web = await scene.workload('web')
    const spec = { scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' }, maxReplicas: 4 }
    const autoscaler = await scene.create('horizontalpodautoscalers', 'web', { spec })
    await scene.breakByDelete(web)
    await scene.pause(15_000)
    await scene.after(autoscaler)
  },

  async 'infer-volume'(scene) {
    const common = { storageClassName: '', accessModes: ['ReadWriteMany'] }
    const volume = await scene.create('persistentvolumes', 'shared', {
      spec: { ...common, capacity: { storage: '5Gi' }, hostPath: { path: '/data' } },
    })
    await scene.breakByPatch(volume, { spec: { accessModes: ['ReadWriteOnce'] } })
    await scene.after(
      await scene.create('persistentvolumeclaims', 'data', {
        spec: { ...common, resources: { requests: { storage: '1Gi' } } },
      }),
    )
  },

  async 'infer-namespace'(scene) {
    const settings = await scene.create('configmaps', 'settings')
    await scene.breakByPatch(settings, { metadata: { finalizers: ['example.com/keep'] } })
    const namespace = scene.ref('namespaces', scene.namespace)
    await scene.stage.cluster.call(scene.other(), 'DELETE', namespace.url)
    await scene.after(namespace)
  },
}
