import { demoHistoryMs } from '../../config/clusters/demoCluster'
import { startBuild } from '../controllers/builds'
import type { World } from '../controllers/world'
import { grantClusterAdmin, revokeClusterAdmin, widenDeployRole } from './access'
import { pinDatabaseSessions, upgradePostgresRelease } from './database'
import { badRelease, type DemoEpisode, disruptNode, editConfigOf, releaseOf } from './episodes'
import { argo, setupSteps } from './initialWorld'
import { platformNamespace } from './names'
import { installRecommendations, production, staging, upgradeRecommendations } from './recommendations'

/** A one-time event in the sample shop's generated history. Events of etcd itself are in `history/memberStory.ts`. */
export interface Scene {
  /** The time since the start of the script. */
  readonly atMs: number
  readonly run: DemoEpisode['run']
  readonly isSetup?: true
}

/** Installs the shop one part at a time. A single burst of writes would dwarf everything else in the charts. */
export const setupScript = (everyMs: number): Scene[] =>
  setupSteps.map((run, index) => ({ atMs: index * everyMs, run, isSetup: true }))

const minutesAgo = (minutes: number, run: Scene['run']): Scene => ({ atMs: demoHistoryMs - minutes * 60_000, run })

export const historyScript: readonly Scene[] = [
  ...setupScript(35_000),
  minutesAgo(58, (world) => installRecommendations(world, staging, '0.10.7')),
  minutesAgo(55, (world) => releaseOf(world, 'checkout')),
  minutesAgo(52, (world) => installRecommendations(world, production, '0.10.6')),
  minutesAgo(49, widenDeployRole),
  minutesAgo(45, (world, schedule) => badRelease(world, schedule, 'missing')),
  minutesAgo(38, (world) => startBuild(world, 'broken')),
  minutesAgo(34, disruptNode),
  minutesAgo(30, fightOverReplicas),
  minutesAgo(26, (world, schedule) => badRelease(world, schedule, 'crashing')),
  minutesAgo(22, grantClusterAdmin),
  minutesAgo(19, revokeClusterAdmin),
  minutesAgo(17, upgradePostgresRelease),
  minutesAgo(14.5, (world) => editConfigOf(world, world.objects.get('ConfigMap', 'shop', 'payments-config'))),
  minutesAgo(14, renamePaymentsUrl),
  minutesAgo(12, (world) => upgradeRecommendations(world, staging, '0.10.8')),
  minutesAgo(10, pinDatabaseSessions),
  minutesAgo(8, (world) => upgradeRecommendations(world, production, '0.10.7')),
  minutesAgo(6, (world) => releaseOf(world, 'checkout')),
]

/** Running Pods keep their environment, so this edit breaks nothing until the next release of checkout. */
function renamePaymentsUrl({ objects }: World): void {
  const config = objects.get('ConfigMap', 'shop', 'checkout-config')
  if (config === null) return
  objects.update<'ConfigMap'>(config, { manager: 'kubectl-edit' }, (draft) => {
    const { PAYMENTS_URL = '', ...others } = draft.data
    draft.data = { ...others, PAYMENT_URL: PAYMENTS_URL }
    draft.data['app.yaml'] = draft.data['app.yaml']?.replace(/timeoutMs: \d+/, 'timeoutMs: 5000') ?? ''
  })
}

/** A user scales a Deployment by hand several times, and Argo CD restores the count from Git each time. */
function fightOverReplicas(...[{ objects }, schedule]: Parameters<Scene['run']>): void {
  for (let turn = 0; turn < 8; turn++) {
    schedule(turn * 15_000, () => {
      const deployment = objects.get('Deployment', platformNamespace, 'notifier')
      if (deployment === null) return
      const isManual = turn % 2 === 0
      objects.update<'Deployment'>(deployment, isManual ? { manager: 'kubectl-patch' } : argo, (draft) => {
        draft.spec.replicas = isManual ? 2 : 1
      })
    })
  }
}
