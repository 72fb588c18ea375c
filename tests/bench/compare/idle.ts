import { setTimeout as sleep } from 'node:timers/promises'
import { startEtcd } from '../../support/etcd/etcdServer'
import { cpuSeconds, processesUnder, pssMiB } from '../measure'
import { type Figure, pick, together, type Version, withCleanup } from './versions'

/** Startup work, such as compilation and the first rollups, has ended after this time. */
const settleMs = 60_000
const [rounds, roundSeconds] = [3, 60]

/** Each version watches an idle cluster of three members. */
export async function idle(versions: readonly Version[]): Promise<Figure[]> {
  const runs = await together(versions, 1, (version) =>
    withCleanup(async (defer) => {
      const etcd = await startEtcd({ version: '3.5', members: 3 })
      defer(etcd.stop)
      const product = await version.start({ ETCDCTL_ENDPOINTS: etcd.endpoints.join(',') })
      defer(product.dispose)
      await sleep(settleMs)
      const ours = processesUnder(product.serverPid())
      const members = etcd.members.map(({ pid }) => pid)
      const [samples] = await together([ours], rounds, async () => {
        const before = [ours, members].map(cpuSeconds)
        await sleep(roundSeconds * 1000)
        const [cpu, membersCpu] = [ours, members].map((pids, at) => cpuSeconds(pids) - before[at])
        return { cpu, membersCpu, memory: ours.reduce((sum, pid) => sum + pssMiB(pid), 0) }
      })
      return samples
    }),
  )
  const results = runs.map(([samples]) => samples)
  return [
    {
      name: 'Idle CPU, over three idle members together',
      rounds: pick(results, (r) => r.cpu / r.membersCpu),
      atMost: 0.6,
    },
    { name: '  % of a core', rounds: pick(results, (r) => (100 * r.cpu) / roundSeconds) },
    { name: 'Idle memory (PSS), MiB', rounds: pick(results, (r) => r.memory), atMost: 260 },
  ]
}
