import { randomUUID } from 'node:crypto'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { simulatedVersion } from '../../core/cluster/simulatedEtcd'
import { errorMessage } from '../../core/errors'
import { areFree, freePorts } from '../../core/system/freePorts'
import { readSavedState, startSimulatedEtcd } from '../../simulation'
import { clusterFilePath, readClusterFile, writeClusterFile } from './clusterFile'
import { type LocalCluster, type LocalClusterOptions, memberNames, quotaBytes, retentionMinutes } from './localCluster'
import { modelledMetricsText } from './metricModel'
import { commandLineOf } from './processes'

/**
 * Runs the demo's members in this process, for machines without etcd. They save their state in the folder, so the next
 * start resumes the same cluster, even after a crash.
 */
export async function startSimulatedCluster(options: LocalClusterOptions): Promise<LocalCluster> {
  const { folder, clock, log } = options
  const earlier = options.startsOver ? null : readClusterFile(clusterFilePath(folder))
  const savedState = earlier?.simulated ? await readSavedState(memberNames.map((name) => join(folder, name))) : null
  if (savedState === null) {
    if (earlier !== null) log('Cannot reuse the demo cluster from the last run. Creating a new one.')
    rmSync(folder, { recursive: true, force: true })
  }
  const seed = savedState === null ? options.seed : (earlier?.seed ?? options.seed)
  const token = (savedState === null ? null : earlier?.simulated?.token) ?? randomUUID()
  const earlierPorts = savedState === null ? [] : (earlier?.members ?? []).map(({ clientPort }) => clientPort)
  const canReusePorts = earlierPorts.length === memberNames.length && (await areFree(earlierPorts))
  const ports = canReusePorts ? earlierPorts : await freePorts(memberNames.length)

  const etcd = await startSimulatedEtcd({
    names: memberNames,
    ports,
    clock,
    random: Math.random,
    version: simulatedVersion,
    token,
    savedState,
    folder,
    onDiskFailure: (name, error) => log(`The demo member ${name} cannot save its state: ${errorMessage(error)}`),
    keptMs: retentionMinutes * 60_000,
    quotaBytes,
    moreMetrics: modelledMetricsText(clock),
  })
  const shutdown = new AbortController()
  const write = (owner: { pid: number; commandLine: string } | null) => {
    const members = memberNames.map((name, i) => ({ name, clientPort: ports[i] ?? 0, peerPort: 0, pid: null }))
    writeClusterFile(clusterFilePath(folder), { version: 1, seed, simulated: { token }, owner, members })
  }
  write({ pid: process.pid, commandLine: commandLineOf(process.pid) ?? '' })
  return {
    isSimulated: true,
    endpoints: etcd.endpoints,
    names: memberNames,
    seed,
    load: async (keyspace) => etcd.restore(keyspace, token),
    async restartMember(index, how, downtimeMs) {
      const member = etcd.cluster.members[index]
      if (member === undefined) return
      etcd.stop(member, how === 'stopped' ? 'asked' : 'killed')
      await clock.sleep(downtimeMs, shutdown.signal)
      if (!shutdown.signal.aborted) etcd.start(member)
    },
    async stop() {
      shutdown.abort()
      await etcd.close()
      write(null)
    },
  }
}
