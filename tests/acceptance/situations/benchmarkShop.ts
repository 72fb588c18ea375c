import { crashLoop, notReady, type Program } from './runtime'
import { containerPatch, isGone, type Ref, type Scene, type Situation, workloadSpec } from './scene'

/** The application and the steps that the situations in benchmarkSituations.ts share. */

export const pool = 'general-shop'
export const variable = (name: string, value: string) => containerPatch({ env: [{ name, value }] })
export const podPatch = (spec: object) => ({ spec: { template: { spec } } })
export const flagFile = (enabled = '') => {
  const names = ['rejectCarts', 'reportUnready', 'rejectOffers', 'busyOffers']
  const flags = Object.fromEntries(names.map((name) => [name, { serve: name === enabled ? 'on' : 'off' }]))
  return { 'flags.json': JSON.stringify(flags, null, 2) }
}

/** `web` calls `api`, which calls `backend`. Depending on the situation, that is a database, a broker or a flag server. */
export function specOf(name: string) {
  const next = { web: 'api', api: 'backend' }[name]
  const inputs = next
    ? { env: [{ name: 'UPSTREAM', value: `${next}:80` }], envFrom: [{ configMapRef: { name: 'settings' } }] }
    : { volumeMounts: [{ name: 'files', mountPath: '/etc/backend' }] }
  const pod = next ? {} : { volumes: [{ name: 'files', configMap: { name: 'files' } }] }
  const container = { command: [name], ports: [{ containerPort: 8080 }], ...inputs }
  return workloadSpec(name, { replicas: 1, pool, pod, container })
}

async function installBackend(scene: Scene) {
  await scene.create('configmaps', 'files', { data: flagFile() })
  await scene.create('deployments', 'backend', { spec: specOf('backend') })
}

function shopProgram(): Program {
  let isFlooded = false
  let servedFlags = {}
  return ({ env, files }, pod) => {
    const [app, sidecar] = pod.spec.containers
    if (files['flags.json']) servedFlags = JSON.parse(files['flags.json'])
    if (pod.spec.initContainers) return { reason: 'PodInitializing' }
    if (sidecar?.ports?.[0].containerPort === 8080) return crashLoop(pod, 1, 'Error', sidecar.name)
    if (app.image.endsWith(':9.0.0') || files['server.conf']?.includes('tls = required')) return crashLoop(pod)
    if (files['api.json'] && !JSON.parse(files['api.json']).store) return crashLoop(pod, 2)
    if (app.livenessProbe && app.livenessProbe.httpGet.port !== 8080) {
      const refused = `Liveness probe failed: dial tcp ${pod.status.podIP}:9090: connect: connection refused`
      const killed = crashLoop(pod, 137)
      return { ...killed, warnings: [['Unhealthy', refused], ...killed.warnings] }
    }
    if (env.MAX_MESSAGE_MB && isFlooded) return crashLoop(pod, 137, 'OOMKilled')
    if (sidecar?.name === 'publisher') isFlooded = true
    return app.readinessProbe && servedFlags.reportUnready?.serve === 'on' ? notReady : undefined
  }
}

/** The culprit's actions. Every write that carries the fault counts as the cause. Restarts and scaling do not. */
function culpritOf(scene: Scene) {
  const { culprit, stage } = scene
  const changes = []
  const blame = ({ key }: Ref, revision: string) => {
    changes.push({ key, revision })
    scene.blame(culprit, changes)
  }
  const routine = (ref: Ref, patch: object) => scene.patch(ref, patch, culprit)
  const scale = (ref: Ref, replicas: number) => routine(ref, { spec: { replicas } })
  const patch = async (ref: Ref, body: object) => blame(ref, (await routine(ref, body)).metadata.resourceVersion)
  async function create(plural: string, name: string, body: object, namespace?: string) {
    const ref = scene.ref(plural, name, namespace)
    const collection = ref.url.slice(0, ref.url.lastIndexOf('/'))
    const { metadata } = await stage.cluster.call(culprit, 'POST', collection, { ...body, metadata: { name } })
    blame(ref, metadata.resourceVersion)
  }
  return {
    routine,
    scale,
    patch,
    create,
    restart(ref: Ref) {
      const annotations = { 'kubectl.kubernetes.io/restartedAt': new Date().toISOString() }
      return routine(ref, { spec: { template: { metadata: { annotations } } } })
    },
    async setImage(ref: Ref, image: string) {
      await scale(ref, 0)
      await patch(ref, containerPatch({ image }))
      await scale(ref, 1)
    },
    /** Deletes a Deployment and creates it again with the patch applied. */
    async recreate(ref: Ref, body: object) {
      const { spec, metadata } = await routine({ ...ref, url: `${ref.url}?dryRun=All` }, body)
      await stage.cluster.call(culprit, 'DELETE', ref.url)
      await scene.until(ref, isGone)
      blame(ref, (await stage.writesTo(ref.key, metadata.resourceVersion)).at(-1))
      await create('deployments', ref.name, { spec })
    },
  }
}

export type Shop = Record<'web' | 'api' | 'backend' | 'files', Ref> & ReturnType<typeof culpritOf> & { scene: Scene }

export interface Problem {
  /** The Deployment whose template other users edit. The default is `api`. */
  readonly target?: string
  /** The object to explain. The default is the target if it has a symptom, and otherwise `web`. */
  readonly subject?: [plural: string, name: string]
  /** A text in a Pod's status, or a function that waits for the symptom. Without it, Pods stay ready. */
  readonly symptom?: string | ((shop: Shop) => Promise<unknown>)
  readonly install?: (scene: Scene) => Promise<unknown>
  readonly prepare?: (shop: Shop) => Promise<unknown>
  readonly fault: (shop: Shop) => Promise<unknown>
}

export const situationOf =
  ({ target = 'api', subject, symptom, install = installBackend, prepare, fault }: Problem): Situation =>
  async (scene) => {
    scene.program(shopProgram())
    const [web, api, backend, edited] = ['web', 'api', 'backend', target].map((name) => scene.ref('deployments', name))
    const files = scene.ref('configmaps', 'files')
    const settings = await scene.create('configmaps', 'settings', { data: { PAGE_SIZE: '20', GREETING: 'Hello' } })
    await install(scene)
    for (const { name } of [api, web]) await scene.create('deployments', name, { spec: specOf(name) })
    for (const { name } of [backend, api, web]) await scene.service(name, { app: name })
    for (const ref of [backend, api, web]) await scene.ready(ref)
    const shop = { scene, web, api, backend, files, ...culpritOf(scene) }
    await prepare?.(shop)
    await scene.pause(40_000)

    /** Other users edit the template and a ConfigMap in a random order. */
    async function editNearby(round: number) {
      const template = scene.pick([
        variable('SUPPORT_TEAM', `team-${round}`),
        containerPatch({ resources: { requests: { cpu: `${10 + round}m` } } }),
        { spec: { template: { metadata: { annotations: { ticket: `OPS-${round}` } } } } },
      ])
      const configuration = scene.pick([
        [settings, { data: { PAGE_SIZE: `${round}5` } }],
        [settings, { data: { GREETING: `Sale ends in ${round} days` } }],
        [files, { data: { 'motd.txt': `Maintenance in week ${round}` } }],
      ])
      const edits = [[edited, template], configuration]
      for (const [ref, patch] of scene.pick([edits, edits.toReversed()])) {
        const { code } = await scene.stage.cluster.send(scene.owner, 'GET', ref.url)
        if (code !== 404) await scene.patch(ref, patch)
        await scene.pause(scene.pick([2_000, 8_000]))
      }
    }
    await editNearby(1)
    await scene.ready(edited)
    scene.healthy(edited)
    await scene.pause()
    await fault(shop)
    await scene.pause(3_000)
    // Users do not know the exact time, so the reported time can be after the next harmless edits.
    const sinceMs = Date.now() + scene.pick([0, 5_000, 15_000])
    await editNearby(2)
    const asked = subject ? scene.ref(...subject) : symptom ? edited : web
    if (symptom === undefined) {
      await scene.ready(edited)
      await scene.pause(15_000)
      return scene.reported(asked, sinceMs)
    }
    await (typeof symptom === 'string' ? scene.podWith(symptom) : symptom(shop))
    await scene.after(asked)
  }
