import { execFile } from 'node:child_process'
import path from 'node:path'
import { promisify } from 'node:util'
import { describeRemedy, type Remedy } from '../../../lib/explain/remedy'

import { program } from '../../support/processes/programs'
import { containerPatch, type Ref, type Scene, type Situation } from './scene'

/**
 * Rollouts that Kubernetes never completes, and their opposites. Each blocked one runs the command that etcdscope
 * prints, and fails unless the workload becomes ready.
 */

const hostname = 'kubernetes.io/hostname'
const image = (tag: string) => containerPatch({ image: `registry.example/web:${tag}` })
const withPort = (hostPort: number) => ({
  replicas: 1,
  pod: { nodeSelector: { [hostname]: 'general-1' } },
  container: { ports: [{ containerPort: 8080, hostPort }] },
})
const ownPods = { labelSelector: { matchLabels: { app: 'web' } }, topologyKey: hostname }

async function unblock(scene: Scene, web: Ref, remedy: Remedy): Promise<void> {
  await scene.pause(15_000)
  scene.broken(web)
  await scene.pause()
  const { cluster } = scene.stage
  const { command } = describeRemedy(remedy, { context: 'test' })
  const env = {
    PATH: path.dirname(program('kubectl')),
    KUBECONFIG: cluster.plane.kubeconfig,
    HOME: cluster.file('home'),
  }
  await promisify(execFile)('/bin/sh', ['-c', command], { env })
  await ends(scene, web)
}

async function ends(scene: Scene, web: Ref): Promise<void> {
  await scene.ready(web)
  await scene.pause(3_000)
  scene.healthy(web)
}

async function deadlock(scene: Scene, web: Ref, type: 'recreate' | 'stop-first'): Promise<void> {
  await scene.pause(3_000)
  await scene.patch(web, image('1.5.0'))
  await unblock(scene, web, { type, namespace: scene.namespace, name: 'web' })
}

async function brokenStatefulSet(scene: Scene, spec: object = {}): Promise<Ref> {
  const web = await scene.workload('web', { plural: 'statefulsets', replicas: 3, spec })
  await scene.pause(3_000)
  await scene.breakByPatch(web, image('missing'))
  await scene.podWith('ImagePullBackOff')
  return web
}

const keptPod =
  (tag: string): Situation =>
  async (scene) => {
    const web = await brokenStatefulSet(scene)
    await scene.patch(web, image(tag))
    const { labels } = (await scene.get(scene.ref('pods', 'web-2'))).metadata
    const templateHash = labels['controller-revision-hash']
    await unblock(scene, web, { type: 'delete-pod', namespace: scene.namespace, name: 'web-2', templateHash })
  }

/** Plays the CSI driver. The controller manager decides what is attached where, and reports the conflict. */
async function attachedClaim(scene: Scene): Promise<void> {
  const { cluster } = scene.stage
  const annotations = { 'volumes.kubernetes.io/controller-managed-attach-detach': 'true' }
  for (const node of ['general-1', 'general-2'])
    await scene.patch(scene.ref('nodes', node), { metadata: { annotations } })
  const common = { accessModes: ['ReadWriteOnce'], storageClassName: '' }
  const csi = { driver: 'disk.example', volumeHandle: 'disk-1' }
  await scene.create('persistentvolumes', 'disk-1', { spec: { ...common, capacity: { storage: '1Gi' }, csi } })
  const spec = { ...common, volumeName: 'disk-1', resources: { requests: { storage: '1Gi' } } }
  await scene.until(
    await scene.create('persistentvolumeclaims', 'data', { spec }),
    ({ status }) => status.phase === 'Bound',
  )
  const url = '/apis/storage.k8s.io/v1/volumeattachments'
  let attachedTo: string[] = []
  scene.keepSending(500, async () => {
    const { items } = await cluster.call(scene.owner, 'GET', url)
    for (const { metadata, status } of items)
      if (!status.attached)
        await cluster.send(scene.owner, 'PATCH', `${url}/${metadata.name}/status`, { status: { attached: true } })
    attachedTo = items.map(({ spec }) => spec.nodeName)
  })
  scene.program((_inputs, { spec }) =>
    attachedTo.includes(spec.nodeName) ? undefined : { reason: 'ContainerCreating' },
  )
}

export const blockedSituations: Record<string, Situation> = {
  async 'blocked-volume'(scene) {
    await attachedClaim(scene)
    const spread = { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, podAffinityTerm: ownPods }] }
    const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }]
    const web = await scene.workload('web', { replicas: 1, pod: { volumes, affinity: { podAntiAffinity: spread } } })
    await deadlock(scene, web, 'recreate')
  },

  'blocked-port': async (scene) => deadlock(scene, await scene.workload('web', withPort(8071)), 'recreate'),

  async 'blocked-affinity'(scene) {
    const affinity = { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [ownPods] } }
    await deadlock(scene, await scene.workload('web', { pod: { affinity } }), 'stop-first')
  },

  /** The new port is held by another workload, so no strategy helps. */
  async 'blocked-foreign-port'(scene) {
    await scene.workload('proxy', withPort(8072))
    const web = await scene.workload('web', withPort(8073))
    await scene.pause(3_000)
    await scene.breakByPatch(web, containerPatch({ ports: [{ containerPort: 8080, hostPort: 8072 }] }))
    await scene.podWith('free ports')
    await scene.pause(3_000)
    scene.broken(web)
  },

  /** With Recreate, the old Pod has released its port, so the image is to blame. */
  async 'blocked-image'(scene) {
    const web = await scene.workload('web', { ...withPort(8074), spec: { strategy: { type: 'Recreate' } } })
    await scene.pause(3_000)
    await scene.breakByPatch(web, image('missing'))
    await scene.podWith('ImagePullBackOff')
    await scene.pause(3_000)
    scene.broken(web)
  },

  'blocked-corrected': keptPod('1.5.0'),
  'blocked-reverted': keptPod('1.4.0'),

  /** The template has changed again, but a new Pod would fail like the old one. */
  async 'blocked-uncorrected'(scene) {
    const web = await brokenStatefulSet(scene)
    await scene.patch(web, containerPatch({ env: [{ name: 'MODE', value: 'fast' }] }))
    await scene.pause(5_000)
    scene.broken(web)
  },

  /** With this policy, the controller replaces the failing Pod itself. */
  async 'blocked-parallel'(scene) {
    const web = await brokenStatefulSet(scene, { podManagementPolicy: 'Parallel' })
    await scene.patch(web, image('1.5.0'))
    await ends(scene, web)
  },
}
