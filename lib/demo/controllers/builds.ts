import { ownerReference } from '../kube/objectStore'
import type { PipelineRun } from '../kube/objects'
import { imageOf, platformNamespace } from '../story/names'
import { podOf, podTemplate } from './podTemplates'
import { type Controller, managers, type World } from './world'

/** Runs a CI pipeline as Tekton does, with the endpoint that a network plugin adds to each of its Pods. */

const namespace = platformNamespace
const [trigger, tekton, cilium] = [
  { manager: 'eventlistenersink' },
  { manager: 'controller' },
  { manager: 'cilium-agent' },
]
const keptBuilds = 3
const template = podTemplate({
  labels: { app: 'build' },
  image: imageOf('builder', '1.4.0'),
  restartPolicy: 'OnFailure',
})

/** A build of the branch `broken` fails, and is never pruned. */
export function startBuild({ objects, random }: World, branch = 'main'): void {
  const name = `build-${random.suffix(5)}`
  const metadata = { name, generateName: 'build-', namespace, labels: { app: 'build', branch } }
  objects.create('PipelineRun', { metadata, spec: { pipelineRef: { name: 'build' } } }, trigger)
  const succeeded = objects.list('PipelineRun').filter(({ status }) => status?.conditions[0]?.status === 'True')
  succeeded.sort((a, b) => a.metadata.creationTimestamp.localeCompare(b.metadata.creationTimestamp))
  for (const build of succeeded.slice(0, -keptBuilds)) {
    objects.remove(build, trigger)
    for (const pod of objects.ownedBy('Pod', build)) objects.remove(pod, managers.controllerManager)
  }
}

export const builds: Controller = (world) => {
  for (const build of world.objects.takeChanged('PipelineRun')) {
    if (build.status === undefined) start(world, build)
    else if (build.status.completionTime === undefined) finish(world, build, build.status.startTime)
  }
}

function start({ objects }: World, build: PipelineRun): void {
  const name = `${build.metadata.name}-pod`
  const pod = objects.create('Pod', podOf(build, template, { name }), tekton)
  const ownerReferences = [{ ...ownerReference(pod), controller: false }]
  objects.create('CiliumEndpoint', { metadata: { name, namespace, ownerReferences } }, cilium)
  objects.update<'Pod'>(pod, tekton, (draft) => {
    draft.metadata.annotations = { 'tekton.dev/ready': 'READY' }
  })
  objects.replace<'PipelineRun', 'status'>(build, { ...tekton, subresource: 'status' }, 'status', {
    startTime: objects.time(),
    conditions: [{ type: 'Succeeded', status: 'Unknown', reason: 'Running' }],
  })
}

function finish({ objects }: World, build: PipelineRun, startTime: string): void {
  const [pod] = objects.ownedBy('Pod', build)
  if (pod !== undefined && pod.status.phase !== 'Succeeded') return
  const endpoint = objects.get('CiliumEndpoint', namespace, `${build.metadata.name}-pod`)
  if (endpoint !== null) objects.remove(endpoint, cilium)
  const hasFailed = pod === undefined || build.metadata.labels?.branch === 'broken'
  objects.replace<'PipelineRun', 'status'>(build, { ...tekton, subresource: 'status' }, 'status', {
    startTime,
    completionTime: objects.time(),
    conditions: [
      { type: 'Succeeded', status: hasFailed ? 'False' : 'True', reason: hasFailed ? 'Failed' : 'Succeeded' },
    ],
  })
}
