import { setTimeout as sleep } from 'node:timers/promises'
import { startEtcd } from '../../support/etcd/etcdServer'
import { type IdleTarget, startIdleControlPlane } from '../idleControlPlane'
import { costFigures, costsDuring } from '../idleCost'
import { processesUnder } from '../measure'
import { prometheusName, startMixinPrometheus } from '../mixinPrometheus'
import { waitUntilLive, waitUntilStored } from '../productApi'
import type { Bench, Figures } from '../scenario'
import { roundSeconds, rounds, settleSeconds } from '../settings'
import { together, type Version } from '../versions'

/** The first is usual for Prometheus, and the second is etcdscope's own. */
const peerIntervalsInSeconds = [15, 5]
const peerNames = peerIntervalsInSeconds.map((seconds) => `${prometheusName} at ${seconds} s`)

/** Each version watches its own etcd of three members, which has no writes. */
export async function* idleDirect(bench: Bench): Figures {
  const runs = await together(bench.versions, 1, async (version) => {
    const { endpoints, etcdctl, stop } = await startEtcd({ version: '3.5', members: 3 })
    bench.defer(stop)
    return measureIdle(bench, version, {
      env: { ETCDCTL_ENDPOINTS: endpoints.join(',') },
      scraped: [{ name: 'default', endpoints }],
      change: async () => Number(JSON.parse(await etcdctl('put', '/change', '1', '-w', 'json')).header.revision),
    })
  })
  yield* costFigures('Idle etcd, direct', runs.flat(), peerNames)
}

/** All versions watch one control plane through its API server. */
export async function* idleKubeconfig(bench: Bench): Figures {
  const plane = await startIdleControlPlane(bench, 1)
  const runs = await together(bench.versions, 1, (version) => measureIdle(bench, version, plane))
  yield* costFigures('Idle control plane, through a kubeconfig', runs.flat(), peerNames)
}

async function measureIdle({ versions, folder, defer }: Bench, version: Version, target: IdleTarget) {
  const peers = []
  for (const seconds of versions.length === 1 ? peerIntervalsInSeconds : []) {
    const peer = await startMixinPrometheus(folder, target.scraped, `${seconds}s`)
    defer(peer.stop)
    peers.push(peer)
  }
  const product = await version.start(target.env)
  defer(product.dispose)
  await sleep(settleSeconds(60) * 1000)
  const groups = [processesUnder(product.serverPid()), ...peers.map(({ pid }) => [pid])]
  const [results] = await together([groups], rounds, () => costsDuring(groups, () => sleep(roundSeconds * 1000)))
  // These checks come last, because a request loads code that an unvisited server does not have in memory.
  await waitUntilLive(product)
  await waitUntilStored(product, await target.change())
  for (const { requireScrapes } of peers) await requireScrapes()
  return results.map(([ours, ...peers]) => ({ ours, peers }))
}
