import { setTimeout as sleep } from 'node:timers/promises'
import type { Action, Fault, RoutineAction } from '../../support/days/dayRecording'
import { until } from '../../support/until'
import { notReady } from '../situations/runtime'
import { containerPatch, type Ref, type Scene, workloadSpec } from '../situations/scene'

/** The people who run one namespace. Everything that they do, and every symptom that follows, enters the ground truth. */

/** What the teams of one day share. */
export interface Day {
  /** Multiplies every wait. A fixture needs 1, and less is for trying a script. */
  readonly pace: number
  readonly faults: Fault[]
  readonly routine: RoutineAction[]
  /** Returns a name that no other application of the day has. */
  newName(): string
  /** Returns the object as the API server last reported it. */
  read(ref: Ref)
  setNodeDown(name: string, isDown: boolean): Promise<void>
}

/** An object, and whether it shows the symptom. */
export type Symptom = readonly [Ref, () => boolean]

const pollMs = 250
/** Controllers retry a rejected Pod with a back-off that reaches minutes. */
const recoveryLimitMs = 240_000
export const port = 8080
export const probe = (port: number) => ({ httpGet: { path: '/ready', port } })

export class Team {
  readonly scene: Scene
  readonly day: Day
  #release = 4

  constructor(scene: Scene, day: Day) {
    this.scene = scene
    this.day = day
  }

  /** Waits for a seeded number of seconds between the bounds. */
  wait(least: number, most = least): Promise<void> {
    const seconds = this.scene.pick(Array.from({ length: most - least + 1 }, (_, index) => least + index))
    return sleep(seconds * 1_000 * this.day.pace)
  }

  /** Makes the new Pods of this namespace fail their readiness probe at first. */
  startsIn(seconds: number): void {
    const readyMs = ({ metadata }) => Date.parse(metadata.creationTimestamp) + seconds * 1_000 * this.day.pace
    this.scene.program((_inputs, pod) => (Date.now() < readyMs(pod) ? notReady : undefined))
  }

  spec(name: string, options = {}) {
    const container = { ports: [{ containerPort: port }], readinessProbe: probe(port), ...options.container }
    return workloadSpec(name, { ...options, container })
  }

  /** CI creates a workload and its Service. Resolves when the Pods are ready. */
  async application(options = {}) {
    const { scene } = this
    const { plural = 'deployments', namespace, hasIngress = false } = options
    const name = this.day.newName()
    const create = (what: string, spec: object) => scene.create(what, name, { spec }, 'ci', namespace)
    const defaultBackend = { service: { name, port: { number: 80 } } }
    const ingress = hasIngress ? await create('ingresses', { defaultBackend }) : null
    const service = await create('services', { selector: { app: name }, ports: [{ port: 80, targetPort: port }] })
    const workload = await create(plural, this.spec(name, options))
    await this.settled(workload)
    return { name, workload, service, ingress }
  }

  settled(workload: Ref) {
    return until(`${workload.key} to converge`, () => hasConverged(this.day.read(workload)), recoveryLimitMs)
  }

  async patch(user: string, ref: Ref, patch: object): Promise<Action> {
    const { metadata } = await this.scene.patch(ref, patch, user)
    return { user, atMs: Date.now(), changes: [{ key: ref.key, revision: metadata.resourceVersion }] }
  }

  async create(user: string, plural: string, name: string, body: object): Promise<Action> {
    const ref = await this.scene.create(plural, name, body, user)
    const { metadata } = await this.scene.get(ref)
    return { user, atMs: Date.now(), changes: [{ key: ref.key, revision: metadata.resourceVersion }] }
  }

  delete(user: string, ref: Ref): Promise<Action> {
    return this.act(user, [ref], () => this.scene.stage.cluster.call(user, 'DELETE', ref.url))
  }

  /** For work whose response has no revisions. The objects must be at rest, so that their next write is the user's. */
  async act(user: string, refs: readonly Ref[], work: () => Promise<unknown>): Promise<Action> {
    const { cluster, writesTo } = this.scene.stage
    const before = await Promise.all(refs.map(({ url }) => cluster.send(user, 'GET', url)))
    await work()
    const atMs = Date.now()
    const changes = refs.map(async ({ key }, index) => {
      const [revision] = await writesTo(key, before[index].body.metadata.resourceVersion ?? '0')
      return { key, revision }
    })
    return { user, atMs, changes: await Promise.all(changes) }
  }

  async routine(name: string, action: Promise<Action>): Promise<void> {
    this.day.routine.push({ name, ...(await action) })
  }

  setImage(workload: Ref, tag: string): Promise<Action> {
    return this.patch('ci', workload, containerPatch({ image: `registry.example/${workload.name}:${tag}` }))
  }

  /** CI deploys a version that works. */
  async deploy(workload: Ref, name = 'deploy'): Promise<void> {
    await this.routine(name, this.setImage(workload, `1.${++this.#release}.0`))
    await sleep(1_000)
    await this.settled(workload)
  }

  scale(workload: Ref, replicas: number, user = this.scene.other()): Promise<Action> {
    return this.patch(user, workload, { spec: { replicas } })
  }

  restart(workload: Ref): Promise<void> {
    const annotations = { 'kubectl.kubernetes.io/restartedAt': new Date().toISOString() }
    const patch = { spec: { template: { metadata: { annotations } } } }
    return this.routine('restart', this.patch(this.scene.other(), workload, patch))
  }

  cordon(node: Ref, user: string, unschedulable = true): Promise<void> {
    return this.routine(unschedulable ? 'cordon' : 'uncordon', this.patch(user, node, { spec: { unschedulable } }))
  }

  podsOn(node: Ref) {
    return this.scene.pods().filter(({ spec }) => spec.nodeName === node.name)
  }

  /** Sends one round of the evictions of `kubectl drain`, and returns how many a PodDisruptionBudget refused. */
  async evict(node: Ref, user: string): Promise<number> {
    let refused = 0
    for (const { name } of this.podsOn(node).map(({ metadata }) => metadata)) {
      const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name } }
      const url = `${this.scene.ref('pods', name).url}/eviction`
      if ((await this.scene.stage.cluster.send(user, 'POST', url, eviction)).code === 429) refused++
    }
    return refused
  }

  unconverged(workload: Ref): Symptom {
    return [workload, () => !hasConverged(this.day.read(workload))]
  }

  /** The Service has no ready endpoint on the port that its Pods listen on. */
  unreachable(service: Ref): Symptom {
    const endpoints = { key: service.key.replace('/services/specs/', '/endpoints/') }
    const serves = ({ addresses, ports }) => addresses && ports.some((one) => one.port === port)
    return [service, () => !this.day.read(endpoints)?.subsets?.some(serves)]
  }

  /** Adds a fault to the ground truth, and notes from now on when its objects show their symptoms. */
  fault(name: string, cause: Action | null, ...symptoms: Symptom[]) {
    const fault: Fault = { name, cause, fix: null, objects: symptoms.map(([{ key }]) => ({ key, spans: [] })) }
    this.day.faults.push(fault)
    const timer = setInterval(() => {
      for (const [index, [, isVisible]] of symptoms.entries()) {
        const { spans } = fault.objects[index]
        const isOpen = spans.at(-1)?.toMs === null
        if (isVisible() === isOpen) continue
        if (isOpen) spans.at(-1).toMs = Date.now()
        else spans.push({ fromMs: Date.now(), toMs: null })
      }
    }, pollMs)
    this.scene.stage.signal.addEventListener('abort', () => clearInterval(timer))
    const allAre = (isOpen: boolean) => fault.objects.every(({ spans }) => (spans.at(-1)?.toMs === null) === isOpen)
    const gone = () => until(`the symptoms of ${name} to end`, () => allAre(false), recoveryLimitMs)
    return {
      visible: () => until(`the symptoms of ${name}`, () => allAre(true)),
      gone,
      async end(fix: Action | null) {
        fault.fix = fix
        await gone()
        clearInterval(timer)
      },
    }
  }
}

function hasConverged(workload): boolean {
  if (workload === undefined) return false
  const { metadata, spec, status } = workload
  const counts = [status.replicas, status.updatedReplicas, status.readyReplicas]
  return status.observedGeneration === metadata.generation && counts.every((count = 0) => count === spec.replicas)
}

/** Sets a namespace up, and returns the script that plays in it later. */
export type Story = (team: Team) => Promise<() => Promise<void>>
