import { setTimeout as sleep } from 'node:timers/promises'
import { until } from '../../support/until'
import type { Run, Scenario } from './scenario'

/** A follower of etcd 3.4, which has no pre-vote by default, loses its peers repeatedly. These have a fixed length. */

const dropped = Number.POSITIVE_INFINITY
const cutMs = 15_000
const pauseMs = 30_000

const withoutPreVote = (electionTimeoutMs: number): Pick<Scenario, 'version' | 'role' | 'cluster'> => ({
  version: '3.4',
  role: 'follower',
  cluster: {
    isProxied: true,
    flags: [`--election-timeout=${electionTimeoutMs}`, `--heartbeat-interval=${electionTimeoutMs / 10}`],
  },
})

function cutOff({ cluster, target }: Run): void {
  cluster.network.impair((...ends) => (ends.includes(target.index) ? dropped : 0))
}

async function flap(run: Run, times: number): Promise<void> {
  for (let count = 0; count < times; count++) {
    cutOff(run)
    await sleep(cutMs)
    run.cluster.network.heal()
    await sleep(pauseMs)
  }
}

export const electionFaults: readonly Scenario[] = [
  { name: 'flaky-follower', kinds: ['member-rejoin'], ...withoutPreVote(2_500), inject: (run) => flap(run, 5) },
  {
    // With the election timeout of k3s and RKE2, one lost round of votes already takes ten seconds.
    name: 'flaky-follower-long-elections',
    kinds: ['member-rejoin'],
    ...withoutPreVote(5_000),
    inject: (run) => flap(run, 4),
  },
  {
    name: 'crash-beside-flaky-follower',
    kinds: ['quorum-lost', 'member-crash'],
    members: () => [],
    ...withoutPreVote(2_500),
    async inject(run) {
      await flap(run, 2)
      const leader = await run.cluster.leader()
      const { etcd } = run.others.find((node) => node !== leader) ?? leader
      cutOff(run)
      await sleep(cutMs / 2)
      await etcd.kill('SIGKILL')
      await sleep(pauseMs)
      run.cluster.network.heal()
      etcd.spawn()
    },
  },
  {
    // Every member runs and the term has just jumped, as in a forced election, but no vote can arrive.
    name: 'partition-in-forced-election',
    kinds: ['quorum-lost'],
    members: () => [],
    ...withoutPreVote(2_500),
    async inject(run) {
      const { cluster } = run
      await flap(run, 2)
      const { client } = await cluster.leader()
      cutOff(run)
      await sleep(cutMs)
      cluster.network.heal()
      await until('the leader to step down', async () => (await client.maintenance.status()).leader === '0')
      cluster.network.impair(() => dropped)
      await sleep(pauseMs)
      cluster.network.heal()
    },
  },
]
