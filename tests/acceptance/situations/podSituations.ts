import { crashLoop } from './runtime'
import { containerPatch, isGone, type Situation } from './scene'

/** Situations in which Pods do not start, stop working or are deleted. Each name is also a namespace. */

const badRollout =
  (fields: object, symptom: string): Situation =>
  async (scene) => {
    const web = await scene.workload('web', { container: { readinessProbe: probe(8080) } })
    await scene.before(web)
    await scene.breakByPatch(web, containerPatch(fields))
    await scene.podWith(symptom)
    await scene.needNewPod(web, ['scale', 'restart'])
    await scene.after(web)
  }

const probe = (port: number) => ({ httpGet: { path: '/ready', port } })
const variable = (name: string, source: string, key: string, from: string) => ({
  env: [{ name, valueFrom: { [from]: { name: source, key } } }],
})

export const podSituations: Record<string, Situation> = {
  'image-tag': badRollout({ image: 'registry.example/web:1.5' }, 'ImagePullBackOff'),
  'memory-limit': badRollout({ resources: { limits: { memory: '32Mi' } } }, 'OOMKilled'),
  'cpu-request': badRollout({ resources: { requests: { cpu: '50' } } }, 'Insufficient cpu'),
  'readiness-port': badRollout({ readinessProbe: probe(8081) }, '"ready":false,"restartCount":0,"image"'),

  async 'configmap-deleted'(scene) {
    const settings = await scene.create('configmaps', 'settings', { data: { 'app.ini': 'workers=4' } })
    const web = await scene.workload('web', {
      pod: { volumes: [{ name: 'settings', configMap: { name: 'settings' } }] },
      container: { volumeMounts: [{ name: 'settings', mountPath: '/etc/app' }] },
    })
    await scene.before(web, settings)
    await scene.breakByDelete(settings)
    await scene.needNewPod(web)
    await scene.after(web, await scene.podWith('ContainerCreating'))
  },

  async 'configmap-value'(scene) {
    const settings = await scene.create('configmaps', 'settings', { data: { host: 'db.shop.svc' } })
    const web = await scene.workload('web', { container: variable('DB_HOST', 'settings', 'host', 'configMapKeyRef') })
    await scene.before(web, settings)
    await scene.breakByPatch(settings, { data: { host: 'db.shpo.svc' } })
    await scene.needNewPod(web)
    await scene.podWith('CrashLoopBackOff')
    await scene.after(web)
  },

  async 'secret-key'(scene) {
    const secret = await scene.create('secrets', 'mail', { stringData: { user: 'mailer', token: 'example' } })
    const mailer = await scene.workload('mailer', { container: variable('TOKEN', 'mail', 'token', 'secretKeyRef') })
    await scene.before(mailer, secret)
    await scene.breakByPatch(secret, { data: { token: null }, stringData: { 'api-token': 'example' } })
    await scene.needNewPod(mailer)
    await scene.after(mailer, await scene.podWith('CreateContainerConfigError'))
  },

  async 'pull-secret'(scene) {
    const stringData = { '.dockerconfigjson': '{"auths":{}}' }
    const secret = await scene.create('secrets', 'registry', { type: 'kubernetes.io/dockerconfigjson', stringData })
    const web = await scene.workload('web', { pod: { imagePullSecrets: [{ name: 'registry' }] } })
    await scene.before(web, secret)
    await scene.breakByDelete(secret)
    await scene.needNewPod(web)
    await scene.podWith('ImagePullBackOff')
    await scene.after(web)
  },

  async 'owner-deleted'(scene) {
    const web = await scene.workload('web')
    const pod = await scene.podWith('Running')
    await scene.before(pod, web)
    await scene.breakByDelete(web)
    await scene.until(pod, isGone)
    await scene.pause()
    scene.broken(pod)
  },

  async 'namespace-deleted'(scene) {
    const settings = await scene.create('configmaps', 'settings', { data: { mode: 'on' } })
    const web = await scene.workload('web')
    const namespace = scene.ref('namespaces', scene.namespace)
    await scene.before(web, settings, namespace)
    await scene.breakByDelete(namespace)
    scene.broken(settings)
    scene.broken(web)
  },

  /** No change causes this failure, so every named cause is wrong. */
  async 'outside-failure'(scene) {
    const settings = await scene.create('configmaps', 'settings', { data: { mode: 'on' } })
    const web = await scene.workload('web', { container: variable('MODE', 'settings', 'mode', 'configMapKeyRef') })
    await scene.before(web, settings)
    await scene.needNewPod(web, ['scale'])
    await scene.ready(web)
    await scene.pause(20_000)
    scene.program((_inputs, pod) => crashLoop(pod))
    await scene.podWith('CrashLoopBackOff')
    await scene.after(web)
  },

  async 'routine-work'(scene) {
    const web = await scene.workload('web')
    const service = await scene.service('web', { app: 'web' })
    await scene.before(service, web)
    await scene.patch(web, containerPatch({ image: 'registry.example/web:1.5.0' }))
    await scene.ready(web)
    await scene.before(web, service)
    await scene.patch(web, containerPatch({ image: 'registry.example/web:latest' }))
    await scene.podWith('ImagePullBackOff')
    await scene.patch(web, containerPatch({ image: 'registry.example/web:1.5.1' }))
    await scene.ready(web)
    await scene.before(web)
    scene.healthy(service)
    scene.healthy(scene.ref('nodes', 'general-1'))
  },
}
