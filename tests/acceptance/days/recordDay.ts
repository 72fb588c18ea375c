import { setTimeout as sleep } from 'node:timers/promises'
import type { DayRecording } from '../../support/days/dayRecording'
import { seededRandom } from '../../support/generators/seededRandom'
import type { Cluster } from '../situations/cluster'
import { startKubelets } from '../situations/kubelets'
import { recordSituations, type Site } from '../situations/recordSituations'
import type { Scene } from '../situations/scene'
import { beyondCapacity, faultStories, lastingStories, webhookGone } from './faultStories'
import { nodes } from './nodePools'
import { routineStories } from './routineStories'
import { type Day, type Story, Team } from './team'

/**
 * Plays one day on a real control plane. All namespaces are set up first. Then the acts follow each other, and the
 * stories of one act play at the same time.
 */

const domains =
  `checkout payments inventory shipping catalog identity billing loyalty returns pricing fulfilment analytics
  marketing warehouse procurement subscriptions recommendations onboarding compliance localization forecasting partners
  invoicing moderation`.split(/\s+/)
const subjects = 'order-history fraud-scoring address-lookup price-import session-token tax-report gift-card'.split(' ')
const roles = 'api-gateway event-consumer batch-worker web-frontend cache-warmer sync-agent grpc-server'.split(' ')

export async function recordDay(seed: number, { hasFaults = true, pace = 1 } = {}): Promise<DayRecording> {
  const random = seededRandom(seed)
  const shuffled = <T>(items: T[]) =>
    items
      .map((item) => ({ item, rank: random() }))
      .sort((a, b) => a.rank - b.rank)
      .map(({ item }) => item)
  const names = shuffled(subjects.flatMap((subject) => roles.map((role) => `${subject}-${role}`)))
  const namespaces = shuffled(domains.map((domain) => `${domain}-platform-production`))
  const acts = hasFaults ? actsWithFaults(seed) : [Object.values(routineStories)]

  const day = { pace, faults: [], routine: [], newName: () => names.pop() } as Day
  const scripts = new Map<Story, () => Promise<void>>()
  const situations = acts.flat().map((story) => {
    const setUp = async (scene: Scene) => void scripts.set(story, await story(new Team(scene, day)))
    return [story === webhookGone ? 'podguard' : namespaces.pop(), setUp]
  })
  const failures: string[] = []
  const site: Site = {
    nodes,
    start(cluster, nodes, signal) {
      day.read = mirrorObjects(cluster)
      return startFailingKubelets(cluster, nodes, signal, day)
    },
    async run(setUps) {
      await Promise.all(setUps.map(([, setUp], index) => sleep(index * 500).then(setUp)))
      for (const act of acts) {
        await sleep(20_000 * pace)
        await Promise.all(
          act.map((story) =>
            scripts
              .get(story)?.()
              .catch((error) => failures.push(String(error))),
          ),
        )
      }
      // A calm day has one act. The rest of it is quiet.
      if (!hasFaults) await sleep(280_000 * pace)
    },
  }
  const recording = await recordSituations(seed, Object.fromEntries(situations), site)
  return { ...recording, failures: [...recording.failures, ...failures], faults: day.faults, routine: day.routine }
}

/** An odd and an even seed differ in the order of their acts, and in the fault that stays. */
function actsWithFaults(seed: number): Story[][] {
  const busy = [...Object.values(faultStories), webhookGone, ...Object.values(routineStories)]
  const { blockedDrain, lastingProbe, lastingSelector } = lastingStories
  return seed % 2 === 1
    ? [[beyondCapacity], busy, [blockedDrain, lastingProbe]]
    : [busy, [beyondCapacity], [blockedDrain, lastingSelector]]
}

function mirrorObjects(cluster: Cluster): Day['read'] {
  const mirrors = {
    deployments: cluster.mirror('/apis/apps/v1/deployments'),
    statefulsets: cluster.mirror('/apis/apps/v1/statefulsets'),
    endpoints: cluster.mirror('/api/v1/endpoints'),
    minions: cluster.mirror('/api/v1/nodes'),
  }
  return ({ key }) => {
    const [resource, ...path] = key.split('/').slice(2)
    return mirrors[resource].get(`${path.at(-2)}/${path.at(-1)}`)
  }
}

/** The requests of a Node that is down are dropped, so the real node controller notices the failure. */
async function startFailingKubelets(cluster: Cluster, nodes: readonly string[], signal: AbortSignal, day: Day) {
  const down = new Set<string>()
  const dropping =
    (send) =>
    async (user: string, ...request) =>
      down.has(user) ? { code: 0, body: {} } : send(user, ...request)
  const network = { ...cluster, send: dropping(cluster.send), call: dropping(cluster.call) }
  const kubelets = await startKubelets(network, nodes, signal)

  day.setNodeDown = async (name, isDown) => {
    const user = `system:node:${name}`
    if (isDown) return void down.add(user)
    down.delete(user)
    const now = new Date().toISOString().replace(/\.\d+/, '')
    const report = (url: string, fields = {}) => {
      const conditions = [{ type: 'Ready', status: 'True', lastTransitionTime: now, ...fields }]
      const type = { 'content-type': 'application/strategic-merge-patch+json' }
      return cluster.call(user, 'PATCH', `${url}/status`, { status: { conditions } }, type)
    }
    const message = 'kubelet is posting ready status'
    await report(`/api/v1/nodes/${name}`, { reason: 'KubeletReady', message, lastHeartbeatTime: now })
    // The node controller marks Pods as not ready for as long as it has not seen the Node's new status.
    await sleep(6_000)
    for (const { metadata, spec } of kubelets.pods.values())
      if (spec.nodeName === name) await report(`/api/v1/namespaces/${metadata.namespace}/pods/${metadata.name}`)
  }
  return kubelets
}
