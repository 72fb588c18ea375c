import { minuteMs } from '../../core/time/lengths'
import { startBuild } from '../controllers/builds'
import { badTags } from '../controllers/imageBehaviour'
import { setNodeReady } from '../controllers/nodes'
import type { World } from '../controllers/world'
import type { ConfigMap, Deployment, KubeObject } from '../kube/objects'
import { argo, fakeSecretValue } from './initialWorld'
import { nextVersion } from './nextVersion'

/** An action that a user or tool performs on the cluster. Some episodes schedule a follow-up action. */
export interface DemoEpisode {
  /** The delay before the first run. Later runs are about `everyMs` apart. */
  readonly firstMs: number
  readonly everyMs: number
  run(world: World, schedule: ScheduleAction): void
}

export type ScheduleAction = (delayMs: number, action: () => void) => void

/** The shop's recurring episodes. The first release comes early, so that a new user sees a live rollout. */
export const episodes: readonly DemoEpisode[] = [
  { firstMs: 30_000, everyMs: 11 * minuteMs, run: release },
  { firstMs: 4 * minuteMs, everyMs: 12 * minuteMs, run: scale },
  { firstMs: 45_000, everyMs: 5 * minuteMs, run: editConfig },
  { firstMs: 3 * minuteMs, everyMs: 15 * minuteMs, run: rotateSecret },
  { firstMs: 2 * minuteMs, everyMs: 6 * minuteMs, run: (world) => startBuild(world) },
  { firstMs: 65 * minuteMs, everyMs: 90 * minuteMs, run: upgradeAgents },
]

/** Recurring episodes skip these applications, so that the scenarios in script.ts are easy to follow. */
const isScripted = ({ metadata }: KubeObject) => /^(checkout|notifier|recommendations)/.test(metadata.name)

/** Picks a Deployment that is fully rolled out and available. */
function stableDeployment(world: World): Deployment | null {
  const stable = world.objects
    .list('Deployment')
    .filter((one) => !isScripted(one))
    .filter(
      ({ spec, status, metadata }) =>
        status.availableReplicas === spec.replicas &&
        status.updatedReplicas === spec.replicas &&
        status.observedGeneration === metadata.generation,
    )
  return stable.length === 0 ? null : world.random.pick(stable)
}

export const releaseOf = (world: World, name: string): void =>
  deployNext(world, world.objects.get('Deployment', 'shop', name))

function release(world: World): void {
  deployNext(world, stableDeployment(world))
}

function deployNext(world: World, deployment: Deployment | null): void {
  if (deployment === null) return
  world.objects.update<'Deployment'>(deployment, argo, (draft) => {
    const container = draft.spec.template.spec.containers[0]
    if (container !== undefined) container.image = nextVersion(container.image)
  })
}

function scale(world: World): void {
  const deployment = stableDeployment(world)
  if (deployment === null || deployment.metadata.name === 'storefront') return
  world.objects.update<'Deployment'>(deployment, { manager: 'kubectl', subresource: 'scale' }, (draft) => {
    const up = draft.spec.replicas < 3 || (draft.spec.replicas < 6 && world.random.chance(0.4))
    draft.spec.replicas += up ? 1 : -1
  })
}

/** Deploys a release that cannot start, and rolls it back after about two minutes. */
export function badRelease(world: World, schedule: ScheduleAction, behaviour: keyof typeof badTags): void {
  const deployment = stableDeployment(world)
  if (deployment === null) return
  const before = structuredClone(deployment.spec.template)
  world.objects.update<'Deployment'>(deployment, { manager: 'kubectl-set' }, (draft) => {
    const container = draft.spec.template.spec.containers[0]
    if (container !== undefined) container.image = `${nextVersion(container.image)}${badTags[behaviour]}`
  })
  schedule(100_000 + world.random.integer(0, 30_000), () => {
    const present = world.objects.get('Deployment', deployment.metadata.namespace, deployment.metadata.name)
    if (present === null) return
    world.objects.update<'Deployment'>(present, { manager: 'kubectl-rollout' }, (draft) => {
      draft.spec.template = before
    })
  })
}

function editConfig(world: World): void {
  editConfigOf(world, world.random.pick(world.objects.list('ConfigMap').filter((one) => !isScripted(one))))
}

export function editConfigOf({ objects, random }: World, config: ConfigMap | null): void {
  if (config === null) return
  const isManual = random.chance(0.4)
  objects.update<'ConfigMap'>(config, isManual ? { manager: 'kubectl-edit' } : argo, (draft) => {
    const yaml = draft.data['app.yaml'] ?? ''
    const edit = random.integer(0, 2)
    if (edit === 0) draft.data['app.yaml'] = yaml.replace(/timeoutMs: \d+/, `timeoutMs: ${random.integer(200, 3_000)}`)
    else if (edit === 1) {
      const level = yaml.includes('logLevel: info') ? 'debug' : 'info'
      draft.data['app.yaml'] = yaml.replace(/logLevel: \w+/, `logLevel: ${level}`)
    } else
      draft.data['app.yaml'] = yaml.replace(
        /retries: (\d+)/,
        (_, count: string) => `retries: ${(Number(count) % 6) + 1}`,
      )
  })
}

function rotateSecret(world: World): void {
  const { objects, random } = world
  const credentials = objects.list('Secret').filter((one) => one.type === 'Opaque' && !isScripted(one))
  objects.update<'Secret'>(random.pick(credentials), { manager: 'external-secrets' }, (draft) => {
    draft.data.password = fakeSecretValue(`not-a-real-password-${random.suffix(8)}`)
    draft.metadata.annotations = { ...draft.metadata.annotations, 'external-secrets.io/rotated-at': objects.time() }
  })
}

function upgradeAgents(world: World): void {
  const agents = world.random.pick(world.objects.list('DaemonSet'))
  world.objects.update<'DaemonSet'>(agents, { manager: 'kubectl-set' }, (draft) => {
    const container = draft.spec.template.spec.containers[0]
    if (container !== undefined) container.image = nextVersion(container.image)
  })
}

/** Makes a worker NotReady and cordons it for 30 seconds. */
export function disruptNode(world: World, schedule: ScheduleAction): void {
  const name = `worker-${world.random.integer(1, 4)}`
  const cordon = (unschedulable: boolean) => {
    const node = world.objects.get('Node', undefined, name)
    if (node === null) return
    setNodeReady(world, node, !unschedulable)
    world.objects.update<'Node'>(node, { manager: 'kubectl-cordon' }, (draft) => {
      if (unschedulable) draft.spec.unschedulable = true
      else delete draft.spec.unschedulable
    })
  }
  cordon(true)
  schedule(30_000, () => cordon(false))
}
