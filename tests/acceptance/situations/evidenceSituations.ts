import { crashLoop, notReady } from './runtime'
import { containerPatch, type Situation, workloadSpec } from './scene'

/** Situations that tempt an explanation to state more than was seen, and their opposites. */

const envFrom = [{ configMapRef: { name: 'settings' } }]
const mounted = {
  pod: { volumes: [{ name: 'files', configMap: { name: 'files' } }] },
  container: { envFrom, volumeMounts: [{ name: 'files', mountPath: '/etc/app' }] },
}

export const evidenceSituations: Record<string, Situation> = {
  async 'seen-overwritten'(scene) {
    const settings = await scene.create('configmaps', 'settings', { data: { TIMEOUT: '30s' } })
    const files = await scene.create('configmaps', 'files', { data: { 'app.conf': 'pool 20\nretries 3\n' } })
    const web = await scene.workload('web', { replicas: 1, ...mounted })
    await scene.pause(30_000)
    for (const TIMEOUT of ['25s', '40s']) await scene.patch(settings, { data: { TIMEOUT } })
    for (const pool of [25, 40]) await scene.patch(files, { data: { 'app.conf': `pool ${pool}\nretries 3\n` } })
    scene.program((_inputs, pod) => (pod.spec.containers[0].image.endsWith('2.5.0') ? crashLoop(pod) : undefined))
    await scene.breakByPatch(web, containerPatch({ image: 'registry.example/web:2.5.0' }))
    await scene.after(web)
  },

  async 'seen-kept-line'(scene) {
    await scene.create('configmaps', 'settings', { data: { TIMEOUT: '30s' } })
    const text = (host: string, title: string) => ({ data: { 'app.conf': `host: ${host}\ntitle: ${title}\n` } })
    const files = await scene.create('configmaps', 'files', text('db', 'Shop'))
    const web = await scene.workload('web', { replicas: 1, ...mounted })
    await scene.pause(30_000)
    scene.program(({ files }, pod) => (files['app.conf'].includes('bd') ? crashLoop(pod) : undefined))
    await scene.breakByPatch(files, text('bd', 'Shop'))
    await scene.patch(files, text('bd', 'Store'))
    await scene.needNewPod(web, ['delete'])
    await scene.after(web)
  },

  async 'seen-scaled'(scene) {
    const web = await scene.workload('web')
    await scene.pause(30_000)
    const working = scene.pods().map(({ metadata }) => metadata.uid)
    scene.program((_inputs, { metadata }) => (working.includes(metadata.uid) ? undefined : notReady))
    await scene.breakByPatch(web, { spec: { replicas: 5 } })
    await scene.after(web)
  },

  async 'seen-scaled-earlier'(scene) {
    const web = await scene.workload('web', { replicas: 1 })
    const [first] = scene.pods()
    await scene.patch(web, { spec: { replicas: 2 } })
    await scene.ready(web)
    await scene.pause(35_000)
    scene.program((_inputs, pod) => (pod.metadata.uid === first.metadata.uid ? undefined : crashLoop(pod)))
    await scene.podWith('CrashLoopBackOff')
    await scene.after(web)
  },

  async 'seen-no-port'(scene) {
    const web = await scene.workload('web', {
      replicas: 1,
      container: { ports: [{ containerPort: 8080, hostPort: 8099 }] },
    })
    await scene.pause(10_000)
    await scene.breakByPatch(web, { spec: { replicas: 8 } })
    await scene.podWith('free ports')
    await scene.after(web)
  },

  async 'seen-no-pool'(scene) {
    await scene.after(
      await scene.breakByCreate('deployments', 'web', { spec: workloadSpec('web', { pool: 'absent' }) }),
    )
  },
}
