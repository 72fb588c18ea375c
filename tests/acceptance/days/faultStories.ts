import { creating, webhookBackend } from '../situations/admissionSituations'
import { helm, manifest } from '../situations/helmSituations'
import { containerPatch, type Ref } from '../situations/scene'
import { pools } from './nodePools'
import { port, probe, type Story, type Symptom, type Team } from './team'

/** Faults and their repairs. A story's waits add up to less than eight minutes. */

/** A short progress deadline makes a rule fire while a short fault lasts, so that there is a message to compare. */
const impatient = { progressDeadlineSeconds: 45 }

const variable = (name: string, from: string, source: string, key: string) => ({
  env: [{ name, valueFrom: { [from]: { name: source, key } } }],
})

/** A user patches an object, and somebody else reverts that a minute or two later. */
async function revertedEdit(team: Team, name: string, ref: Ref, [bad, good]: object[], ...symptoms: Symptom[]) {
  const fault = team.fault(name, await team.patch(team.scene.culprit, ref, bad), ...symptoms)
  await fault.visible()
  await team.wait(80, 120)
  await fault.end(await team.patch(team.scene.other(), ref, good))
}

const selecting = (app: string) => ({ spec: { selector: { app } } })
const resources = (resources: object) => containerPatch({ resources })

/** It plays alone, so no write of a workload, Pod or Node prompts another look at the Deployment. */
export const beyondCapacity: Story = async (team) => {
  const container = { resources: { requests: { cpu: '600m' } } }
  const { workload } = await team.application({ pool: pools.full, replicas: 3, container })
  return async () => {
    const cause = await team.scale(workload, 6, team.scene.culprit)
    const fault = team.fault('scaling beyond capacity', cause, team.unconverged(workload))
    await fault.visible()
    await team.wait(160, 175)
    await fault.end(await team.scale(workload, 3))
  }
}

/** Its namespace must be one that the webhook server has a certificate for. */
export const webhookGone: Story = async (team) => {
  const { scene, day } = team
  const namespace = 'customer-notifications-production'
  const { backend, service, webhook } = await webhookBackend(scene, '/', creating('', 'pods'), [namespace])
  const { workload } = await team.application({ namespace })
  const configuration = await scene.create('validatingwebhookconfigurations', day.newName(), { webhooks: [webhook] })
  return async () => {
    await team.wait(0, 120)
    const unreachable = team.unreachable(service)
    const cause = await team.scale(backend, 0, scene.culprit)
    const symptoms: Symptom[] = [[configuration, unreachable[1]], unreachable, team.unconverged(workload)]
    const fault = team.fault('webhook without a backend', cause, ...symptoms)
    await team.wait(30, 40)
    await team.routine('scaling', team.scale(workload, 3))
    await fault.visible()
    await team.wait(115, 125)
    await fault.end(await team.scale(backend, 1))
  }
}

export const faultStories: Record<string, Story> = {
  async missingImage(team) {
    const { workload } = await team.application({ replicas: 3, spec: impatient })
    return async () => {
      await team.wait(0, 280)
      const cause = await team.setImage(workload, '1.5.0-rc1')
      const fault = team.fault('missing image', cause, team.unconverged(workload))
      await fault.visible()
      await team.wait(110, 150)
      await fault.end(await team.setImage(workload, '1.4.0'))
    }
  },

  async helmUpgrade(team) {
    const { scene, day } = team
    const workloads = [day.newName(), day.newName()].map((name) => scene.ref('deployments', name))
    const install = (tag: string) => {
      const files = workloads.map(({ name }) => {
        const spec = team.spec(name, { container: { image: `registry.example/${name}:${tag}` }, spec: impatient })
        return [`templates/${name}.yaml`, manifest('apps/v1', 'Deployment', name, { spec })]
      })
      return helm(scene, Object.fromEntries(files))
    }
    const upgrade = async (revision: number, tag: string) => {
      const action = await team.act('ci', workloads, () => install(tag))
      const { key } = scene.ref('secrets', `sh.helm.release.v1.shop.v${revision}`)
      const records = (await scene.stage.writesTo(key, '0')).map((one) => ({ key, revision: one }))
      return { ...action, changes: [...action.changes, ...records] }
    }
    await install('1.4.0')
    await Promise.all(workloads.map((one) => team.settled(one)))
    return async () => {
      await team.wait(0, 280)
      const cause = await upgrade(2, 'v1.5.0')
      const fault = team.fault('Helm upgrade', cause, ...workloads.map((one) => team.unconverged(one)))
      await fault.visible()
      await team.wait(110, 150)
      await fault.end(await upgrade(3, '1.5.0'))
    }
  },

  async targetPort(team) {
    const { workload, service } = await team.application()
    const target = (targetPort: number) => ({ spec: { ports: [{ port: 80, targetPort }] } })
    return async () => {
      await team.wait(0, 100)
      await team.deploy(workload)
      await team.wait(130, 200)
      await revertedEdit(team, 'target port', service, [target(8081), target(port)], team.unreachable(service))
    }
  },

  async deletedConfigMap(team) {
    const { scene, day } = team
    const body = { data: { 'app.ini': 'workers=4' } }
    const settings = await scene.create('configmaps', day.newName(), body, 'ci')
    const { workload } = await team.application({
      pod: { volumes: [{ name: 'settings', configMap: { name: settings.name } }] },
      container: { volumeMounts: [{ name: 'settings', mountPath: '/etc/app' }] },
    })
    return async () => {
      await team.wait(0, 100)
      await team.deploy(workload)
      await team.wait(60, 120)
      const cause = await team.delete(scene.culprit, settings)
      const fault = team.fault('deleted ConfigMap', cause, team.unconverged(workload))
      await team.wait(25, 40)
      const pod = scene.ref('pods', scene.pods()[0].metadata.name)
      await team.routine('deletion of a Pod', team.delete(scene.other(), pod))
      await fault.visible()
      await team.wait(130, 170)
      await fault.end(await team.create(scene.other(), 'configmaps', settings.name, body))
    }
  },

  async selector(team) {
    const { name, service, ingress } = await team.application({ hasIngress: true })
    return async () => {
      await team.wait(0, 320)
      const unreachable = team.unreachable(service)
      const edits = [selecting(`${name}-v2`), selecting(name)]
      await revertedEdit(team, 'Service selector', service, edits, unreachable, [ingress, unreachable[1]])
    }
  },

  async crashingSetting(team) {
    const { scene, day } = team
    const host = (host: string) => ({ data: { host } })
    const settings = await scene.create('configmaps', day.newName(), host('postgres.data.svc'), 'ci')
    const container = variable('DB_HOST', 'configMapKeyRef', settings.name, 'host')
    const { workload } = await team.application({ container })
    return async () => {
      await team.wait(0, 260)
      const cause = await team.patch(scene.culprit, settings, host('postgers.data.svc'))
      const fault = team.fault('ConfigMap edit', cause, team.unconverged(workload))
      await team.wait(20, 30)
      await team.restart(workload)
      await fault.visible()
      await team.wait(80, 140)
      await fault.end(await team.patch(scene.other(), settings, host('postgres.data.svc')))
    }
  },

  async loweredQuota(team) {
    const { scene, day } = team
    const limit = (pods: string) => ({ spec: { hard: { pods } } })
    const quota = await scene.create('resourcequotas', day.newName(), limit('10'))
    const { workload } = await team.application()
    return async () => {
      await team.wait(0, 180)
      const cause = await team.patch(scene.culprit, quota, limit('2'))
      const fault = team.fault('lowered quota', cause, team.unconverged(workload))
      await team.wait(25, 40)
      await team.routine('deploy', team.setImage(workload, '1.5.0'))
      await fault.visible()
      await team.wait(65, 75)
      await fault.end(await team.patch(scene.other(), quota, limit('10')))
    }
  },

  async flappingNode(team) {
    const { scene, day } = team
    const node = scene.ref('nodes', `${pools.failing}-1`)
    const applications = await Promise.all(
      [1, 2].map((replicas) => team.application({ pool: pools.failing, replicas })),
    )
    const isDown = () => day.read(node).status.conditions.find(({ type }) => type === 'Ready').status !== 'True'
    return async () => {
      await team.wait(0, 90)
      const effects = applications.flatMap((one) => [team.unconverged(one.workload), team.unreachable(one.service)])
      const fault = team.fault('flapping Node', null, [node, isDown], ...effects)
      for (let failures = 0; failures < 2; failures++) {
        await day.setNodeDown(node.name, true)
        await fault.visible()
        await team.wait(65, 85)
        await day.setNodeDown(node.name, false)
        await fault.gone()
        // The Node stays ready for another 50 seconds after its last heartbeat.
        await team.wait(15, 25)
      }
      await fault.end(null)
    }
  },

  /** Two faults in one namespace at the same time, which have nothing to do with each other. */
  async overlapping(team) {
    const { scene, day } = team
    const secret = await scene.create('secrets', day.newName(), { stringData: { token: 'example' } }, 'ci')
    const first = await team.application({ container: variable('TOKEN', 'secretKeyRef', secret.name, 'token') })
    const second = await team.application()
    const renameKey = async () => {
      const renamed = { data: { token: null }, stringData: { 'api-token': 'example' } }
      const cause = await team.patch(scene.other(), secret, renamed)
      const fault = team.fault('renamed Secret key', cause, team.unconverged(first.workload))
      await team.wait(5, 10)
      await team.routine('scaling', team.scale(first.workload, 3))
      await fault.visible()
      await team.wait(90, 120)
      await fault.end(await team.patch(scene.other(), secret, { stringData: { token: 'example' } }))
    }
    const requestTooMuch = async () => {
      await team.wait(30, 50)
      const edits = ['50', '50m'].map((cpu) => resources({ requests: { cpu } }))
      await revertedEdit(team, 'CPU request', second.workload, edits, team.unconverged(second.workload))
    }
    return async () => {
      await team.wait(0, 260)
      await Promise.all([renameKey(), requestTooMuch()])
    }
  },

  /** Two causes in one workload, so close together that they could pass for one that flaps. */
  async consecutive(team) {
    const { workload } = await team.application()
    return async () => {
      await team.wait(0, 100)
      const limits = ['32Mi', '256Mi'].map((memory) => resources({ limits: { memory } }))
      await revertedEdit(team, 'memory limit', workload, limits, team.unconverged(workload))
      await team.wait(60, 90)
      const cause = await team.setImage(workload, 'lastest')
      const fault = team.fault('mistyped tag', cause, team.unconverged(workload))
      await fault.visible()
      await team.wait(80, 110)
      await fault.end(await team.setImage(workload, '1.4.0'))
    }
  },
}

/** Faults that nobody repairs. Each day has the drain and one of the others. */
export const lastingStories: Record<string, Story> = {
  async blockedDrain(team) {
    const { scene } = team
    const node = scene.ref('nodes', `${pools.blocked}-1`)
    const { name } = await team.application({ pool: pools.blocked })
    const spec = { minAvailable: 1, selector: { matchLabels: { app: name } } }
    const budget = await scene.create('poddisruptionbudgets', name, { spec }, 'ci')
    return async () => {
      let isRefused = false
      const cause = await team.patch(scene.culprit, budget, { spec: { minAvailable: 2 } })
      const fault = team.fault('blocked drain', cause, [node, () => isRefused])
      await scene.until(budget, ({ status }) => status.desiredHealthy === 2)
      await team.wait(15, 20)
      const user = scene.other()
      await team.cordon(node, user)
      scene.keepSending(5_000, async () => {
        isRefused = (await team.evict(node, user)) > 0
      })
      await fault.visible()
      await team.wait(70)
    }
  },

  async lastingProbe(team) {
    const { workload } = await team.application()
    return async () => {
      await team.wait(0, 15)
      const cause = await team.patch('ci', workload, containerPatch({ readinessProbe: probe(8081) }))
      await team.fault('readiness port', cause, team.unconverged(workload)).visible()
      await team.wait(70)
    }
  },

  async lastingSelector(team) {
    const { name, workload, service } = await team.application()
    return async () => {
      await team.deploy(workload)
      await team.wait(20, 25)
      const cause = await team.patch(team.scene.culprit, service, selecting(`${name}-canary`))
      await team.fault('selector after a deploy', cause, team.unreachable(service)).visible()
      await team.wait(60)
    }
  },
}
