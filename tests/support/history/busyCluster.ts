import { minuteMs } from '../../../lib/core/time/lengths'
import { managers, type World } from '../../../lib/demo/controllers/world'
import { encodeObject } from '../../../lib/demo/kube/encodeObject'
import { keyOf } from '../../../lib/demo/kube/kinds'
import { editConfigOf, releaseOf } from '../../../lib/demo/story/episodes'
import { createShop } from '../../../lib/demo/story/initialWorld'
import { createCluster, type WrittenBatch } from './agedCluster'

/**
 * A cluster that writes 16 changes a second at its full size: 100 Nodes, 200 Deployments and 10 CronJobs. About 78% of
 * the changes are Leases, 10% Events, 4% Pods and 2% edits. Each batch holds one minute.
 */

export const busyChangesPerSecond = 16
/** Edits one ConfigMap once, in the second minute. */
const rareManager = 'helm'
const stepMs = 10_000

/**
 * `share` scales the numbers of objects and of writes. A wide cluster has 500 namespaces, and its audit log names one of
 * 1,000 kubelets at random. The generator never ends.
 */
export function* busyCluster(fromMs: number, share = 1, isWide = false): Generator<WrittenBatch> {
  const { world, clock, step, read, take } = createCluster(fromMs)
  const { objects, random } = world
  const scaled = (count: number) => Array.from({ length: Math.ceil(count * share) }, (_, at) => at)
  const renewals = [
    ...scaled(100).map((at) => addNode(world, `node-${at}`)),
    ...scaled(25).map((at) => addLease(world, 'kube-system', `operator-${at}`, 'operator')),
  ]
  const teams = scaled(isWide ? 556 : 200).map((at) => ({
    namespace: at % 10 === 0 ? 'shop' : `team-${isWide ? at : at % 10}`,
    name: `app-${at}`,
  }))
  for (const namespace of new Set(teams.map((one) => one.namespace))) {
    if (objects.get('Namespace', undefined, namespace) !== null) continue
    objects.create(
      'Namespace',
      { metadata: { name: namespace }, spec: { finalizers: [] }, status: { phase: 'Active' } },
      managers.apply,
    )
  }
  for (const team of teams) createShop(world, { ...team, replicas: 2, port: 8080, version: '1.0.0' })
  const { spec } = objects.get('CronJob', 'data', 'backup')
  for (const at of scaled(8)) {
    const own = structuredClone({ ...spec, schedule: '*/2 * * * *' })
    own.jobTemplate.spec.template.metadata.labels = { app: `task-${at}` }
    objects.create(
      'CronJob',
      { metadata: { name: `task-${at}`, namespace: 'data' }, spec: own, status: {} },
      managers.apply,
    )
  }
  const released = teams.filter((one) => one.namespace === 'shop')
  for (let minute = 0; ; minute++) {
    for (let offsetMs = 0; offsetMs < minuteMs; offsetMs += stepMs) {
      clock.atMs = Math.max(clock.atMs, fromMs + minute * minuteMs + offsetMs)
      world.timers.forget('cron')
      world.timers.due('cron', 0)
      step()
      for (const renew of renewals) renew()
    }
    for (const _ of scaled(16)) {
      const { namespace, name } = random.pick(teams)
      editConfigOf(world, objects.get('ConfigMap', namespace, `${name}-config`))
    }
    if (random.chance(share)) releaseOf(world, random.pick(released).name)
    if (minute === 1) {
      objects.update(objects.get('ConfigMap', 'shop', 'app-0-config'), { manager: rareManager }, (draft) => {
        draft.data.GREETING = 'Aloha'
      })
    }
    read()
    const batch = take()
    for (const { user } of isWide ? batch.auditEvents : [])
      if (user.username.startsWith('system:node:'))
        user.username = `system:node:node-${Math.floor(random.next() * 1_000)}`
    yield batch
  }
}

function addNode(world: World, name: string): () => void {
  const { spec, status } = world.objects.get('Node', undefined, 'worker-1')
  world.objects.create('Node', structuredClone({ metadata: { name }, spec, status }), managers.kubelet)
  return addLease(world, 'kube-node-lease', name, 'kubelet')
}

/** Returns a function that renews the Lease. It bypasses the object store, which is too slow for millions of writes. */
function addLease({ objects, queue }: World, namespace: string, name: string, manager: string): () => void {
  const spec = { holderIdentity: name, leaseDurationSeconds: 40, renewTime: objects.microTime() }
  const lease = objects.create('Lease', { metadata: { name, namespace }, spec }, { manager })
  const key = keyOf('Lease', namespace, name)
  return () => {
    lease.spec.renewTime = objects.microTime()
    lease.metadata.managedFields[0].time = objects.time()
    queue.put(key, encodeObject(lease))
  }
}
