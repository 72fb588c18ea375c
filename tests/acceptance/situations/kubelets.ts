import { setTimeout as sleep } from 'node:timers/promises'
import type { Cluster } from './cluster'
import { createRuntime, type Outcome } from './runtime'

/**
 * Simulates the kubelets: it registers Nodes, renews their Leases, and reports the status and Events of their Pods. The
 * order of the states follows the recordings of a real kubelet in tests/fixtures/kubernetes/lab.
 */

export type Kubelets = Awaited<ReturnType<typeof startKubelets>>

const leases = '/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases'
const strategicMerge = { 'content-type': 'application/strategic-merge-patch+json' }
const now = () => new Date().toISOString().replace(/\.\d+/, '')
const microTime = () => new Date().toISOString().replace('Z', '000Z')

/** Each name in `nodes` has the form `POOL-NUMBER`. The Node gets `POOL` as the value of its `pool` label. */
export async function startKubelets(cluster: Cluster, nodes: readonly string[], signal: AbortSignal) {
  const pods = cluster.mirror('/api/v1/pods')
  const runtime = createRuntime(cluster)
  /** What was last reported for each Pod, by UID. */
  const reported = new Map<string, { outcome: Outcome | null; restarts: number; atMs: number; ip: string }>()
  const sent = new Map<string, { name: string; count: number }>()
  await Promise.all(nodes.map(register))

  async function register(name: string) {
    const capacity = { cpu: name.startsWith('general') ? '16' : '2', memory: '32Gi', pods: '110' }
    const times = { lastHeartbeatTime: now(), lastTransitionTime: now() }
    const conditions = [{ type: 'Ready', status: 'True', reason: 'KubeletReady', ...times }]
    await cluster.call(`system:node:${name}`, 'POST', '/api/v1/nodes', {
      metadata: { name, labels: { 'kubernetes.io/hostname': name, pool: name.replace(/-\d+$/, '') } },
      status: { capacity, allocatable: capacity, conditions, nodeInfo: { kubeletVersion: 'v1.34.3' } },
    })
    const spec = { holderIdentity: name, leaseDurationSeconds: 40, renewTime: microTime() }
    await cluster.call(`system:node:${name}`, 'POST', leases, { metadata: { name }, spec })
  }

  const renew = (name: string) =>
    cluster.call(`system:node:${name}`, 'PATCH', `${leases}/${name}`, { spec: { renewTime: microTime() } })

  async function sync(pod) {
    const { name, namespace, uid, deletionTimestamp } = pod.metadata
    const { nodeName, containers } = pod.spec
    const [user, url] = [`system:node:${nodeName}`, `/api/v1/namespaces/${namespace}/pods/${name}`]
    const ip = `10.244.${reported.size >> 7}.${(reported.size & 127) + 1}`
    const last = reported.get(uid) ?? { outcome: null, restarts: 0, atMs: 0, ip }
    reported.set(uid, last)
    const outcome = deletionTimestamp ? stopped : runtime.run(pod, last.outcome)
    // A container that keeps exiting is restarted with an exponential back-off.
    const isRestart = outcome.exit !== undefined && Date.now() - last.atMs > 5_000 * 2 ** last.restarts
    if (outcome.reason === last.outcome?.reason && !isRestart) return
    Object.assign(last, { outcome, atMs: Date.now(), restarts: last.restarts + Number(isRestart) })

    // A crashing container first runs, is ready unless it has a probe, and is reported as exited before its back-off.
    const isProbed = containers.some(({ readinessProbe }) => readinessProbe)
    for (const reason of [...(outcome.exit ? [isProbed ? 'NotReady' : 'Ready', 'Exited'] : []), outcome.reason]) {
      const status = statusOf(pod, { ...outcome, reason }, last)
      pod = (await cluster.send(user, 'PATCH', `${url}/status`, { metadata: { uid }, status }, strategicMerge)).body
      if (pod.kind !== 'Pod') return
    }
    if (deletionTimestamp) await cluster.send(user, 'DELETE', url, { gracePeriodSeconds: 0, preconditions: { uid } })
    const fieldPath = `spec.containers{${outcome.container ?? containers[0].name}}`
    for (const [reason, message] of outcome.warnings ?? []) {
      // A repeated Event raises the count of the first.
      const events = `/api/v1/namespaces/${namespace}/events`
      const known = sent.get(uid + message)
      if (known !== undefined) {
        await cluster.send(user, 'PATCH', `${events}/${known.name}`, { count: ++known.count, lastTimestamp: now() })
        continue
      }
      const event = { name: `${name}.${process.hrtime.bigint().toString(16)}`, count: 1 }
      sent.set(uid + message, event)
      await cluster.send(user, 'POST', events, {
        metadata: { name: event.name },
        involvedObject: { apiVersion: 'v1', kind: 'Pod', namespace, name, uid, fieldPath },
        type: 'Warning',
        reason,
        message,
        count: 1,
        firstTimestamp: now(),
        lastTimestamp: now(),
        source: { component: 'kubelet', host: nodeName },
      })
    }
  }

  async function repeat(everyMs: number, work: () => Promise<unknown>[]) {
    while (await sleep(everyMs, true, { signal }).catch(() => false)) await Promise.all(work())
  }
  const stoppedLoops = Promise.all([
    repeat(15_000, () => nodes.map(renew)),
    repeat(700, () => [...pods.values()].filter(({ spec }) => spec.nodeName).map(sync)),
  ])
  return { pods, programs: runtime.programs, stopped: stoppedLoops }
}

/** A program that ends on SIGTERM without handling it leaves its Pod failed. */
const stopped: Outcome = { reason: 'Stopped' }

function statusOf(
  pod,
  { reason, message, exit, container }: Outcome,
  { restarts, ip }: { restarts: number; ip: string },
) {
  const { containers, initContainers } = pod.spec
  const affected = container ? [container] : containers.map(({ name }) => name)
  const ready = reason === 'Ready'
  const started = ready || reason === 'NotReady'
  const times = { startedAt: now(), finishedAt: now() }
  const states = { running: null, waiting: null, terminated: null }
  if (started) states.running = { startedAt: now() }
  else if (reason === 'Completed') states.terminated = { exitCode: 0, reason, ...times }
  else if (reason === 'Exited') states.terminated = { ...exit, ...times }
  else if (reason === 'Stopped') states.terminated = { exitCode: 143, reason: 'Error', ...times }
  else states.waiting = { reason, message }
  const condition = (type: string, isTrue: boolean) => {
    const status = isTrue ? 'True' : 'False'
    const before = pod.status.conditions?.find((one) => one.type === type && one.status === status)
    return {
      type,
      status,
      lastTransitionTime: before?.lastTransitionTime ?? now(),
      reason: isTrue ? null : reason === 'Completed' ? 'PodCompleted' : 'ContainersNotReady',
      message: isTrue || reason === 'Completed' ? null : `containers with unready status: [${affected.join(' ')}]`,
    }
  }
  const hasEnded = reason === 'Completed' || reason === 'Stopped'
  const lastState =
    exit === undefined || (restarts === 0 && !states.waiting) ? {} : { terminated: { ...exit, ...times } }
  const state = Object.fromEntries(Object.entries(states).filter(([, value]) => value !== null))
  const running = ({ name, image }) => ({
    name,
    image,
    imageID: '',
    ready: true,
    started: true,
    restartCount: 0,
    state: { running: { startedAt: pod.status.startTime ?? now() } },
  })
  const isInitializing = reason === 'PodInitializing'
  return {
    phase:
      reason === 'Completed'
        ? 'Succeeded'
        : reason === 'Stopped'
          ? 'Failed'
          : started || exit !== undefined
            ? 'Running'
            : 'Pending',
    startTime: pod.status.startTime ?? now(),
    ...(reason !== 'ContainerCreating' && { podIP: ip, podIPs: [{ ip }] }),
    conditions: [
      {
        ...condition('PodReadyToStartContainers', reason !== 'ContainerCreating' && !hasEnded),
        reason: null,
        message: null,
      },
      condition('Initialized', !isInitializing),
      condition('Ready', ready),
      condition('ContainersReady', ready),
    ],
    ...(isInitializing && { initContainerStatuses: initContainers.map((one) => ({ ...running(one), ready: false })) }),
    containerStatuses: containers.map((one) => ({
      ...running(one),
      ...(affected.includes(one.name) && { ready, started, restartCount: restarts, state, lastState }),
    })),
  }
}
