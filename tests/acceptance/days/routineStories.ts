import { setTimeout as sleep } from 'node:timers/promises'
import { until } from '../../support/until'
import type { Ref } from '../situations/scene'
import { pools } from './nodePools'
import type { Story, Team } from './team'

/** Ordinary work that looks alarming for a moment. None of it is a problem. */

/** Drains the Node that runs most of the team's Pods, and returns it to service after a while. */
async function drain(team: Team, pool: string, workload: Ref) {
  const { scene } = team
  const [node] = [1, 2]
    .map((number) => scene.ref('nodes', `${pool}-${number}`))
    .sort((a, b) => team.podsOn(b).length - team.podsOn(a).length)
  const user = scene.other()
  await team.cordon(node, user)
  while ((await team.evict(node, user)) > 0) await sleep(5_000)
  await until('the Node to be empty', () => team.podsOn(node).length === 0)
  await team.settled(workload)
  await team.wait(60, 90)
  await team.cordon(node, user, false)
}

const deployedTwice =
  (name: string, startSeconds: number, options: object): Story =>
  async (team) => {
    team.startsIn(startSeconds)
    const { workload } = await team.application(options)
    return async () => {
      await team.wait(0, 120)
      await team.deploy(workload, name)
      await team.wait(60, 120)
      await team.deploy(workload, name)
    }
  }

export const routineStories: Record<string, Story> = {
  rolling: deployedTwice('rolling deploy', 5, { replicas: 3, hasIngress: true }),
  recreate: deployedTwice('Recreate deploy', 15, {
    replicas: 1,
    hasIngress: true,
    spec: { strategy: { type: 'Recreate' } },
  }),
  statefulSet: deployedTwice('StatefulSet update', 12, { plural: 'statefulsets', replicas: 3 }),
  slowStart: deployedTwice('deploy of slow Pods', 40, { replicas: 2 }),

  async newApplication(team) {
    team.startsIn(40)
    return async () => {
      await team.wait(0, 150)
      const { workload, service, ingress } = await team.application({ hasIngress: true })
      await team.wait(90, 150)
      // The workload goes first, so the Service and the Ingress briefly have no backend.
      for (const ref of [workload, service, ingress]) {
        await team.routine('deletion of an application', team.delete('ci', ref))
        await team.wait(2, 4)
      }
    }
  },

  async scaling(team) {
    team.startsIn(10)
    const { workload } = await team.application()
    return async () => {
      for (const replicas of [5, 1, 3]) {
        await team.wait(40, 110)
        await team.routine('scaling', team.scale(workload, replicas))
      }
      await team.wait(20)
      const label = { metadata: { labels: { 'cost-center': 'cc-4711' } } }
      await team.routine('label edit', team.patch(team.scene.other(), workload, label))
    }
  },

  async slowedDrain(team) {
    team.startsIn(40)
    const { name, workload } = await team.application({ pool: pools.slowed, replicas: 4 })
    const spec = { maxUnavailable: 1, selector: { matchLabels: { app: name } } }
    await team.scene.create('poddisruptionbudgets', name, { spec }, 'ci')
    return async () => {
      await team.wait(0, 150)
      await drain(team, pools.slowed, workload)
    }
  },

  async singleReplicaDrain(team) {
    team.startsIn(15)
    const { workload } = await team.application({ pool: pools.single, replicas: 1 })
    return async () => {
      await team.wait(0, 240)
      await drain(team, pools.single, workload)
    }
  },

  async runs(team) {
    const { scene, day } = team
    const hasFinished = ({ metadata }) => Date.now() > Date.parse(metadata.creationTimestamp) + 12_000
    scene.program((_inputs, pod) => (hasFinished(pod) ? { reason: 'Completed' } : undefined))
    const [migration, report] = [day.newName(), day.newName()]
    const job = (name: string) => ({
      spec: { template: team.spec(name, { pod: { restartPolicy: 'Never' } }).template },
    })
    return async () => {
      await team.wait(0, 90)
      await scene.create('jobs', migration, job(migration), 'ci')
      const spec = { schedule: '* * * * *', jobTemplate: job(report) }
      const cronJob = await scene.create('cronjobs', report, { spec }, 'ci')
      await team.wait(200, 260)
      // A replay lets the clock run on for hours, in which a remaining CronJob would miss its runs.
      await team.routine('deletion of a CronJob', team.delete('ci', cronJob))
    }
  },
}
