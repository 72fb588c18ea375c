import { join } from 'node:path'
import { Auth } from './auth'
import { Cluster, type ClusterOptions } from './cluster'
import { compactPeriodically } from './compactPeriodically'
import { type Faults, noFaults } from './faults'
import type { Keyspace } from './keyspace'
import type { Member } from './member'
import { MemberDisk } from './memberDisk'
import { bind, type MemberServer, serve } from './memberServer'
import type { ServiceContext } from './services/node'
import { Watchers } from './watchers'

/**
 * An in-process etcd cluster that speaks the real protocol to real clients. Time, randomness and faults are injected.
 * With a real clock it replaces etcd in the demo. With a simulated clock it drives the fault tests of the recorder.
 */

export type { SimulatedElection } from './cluster'
export { etcdError } from './etcdError'
export { type Faults, grpcProxyFaults, noFaults } from './faults'
export { type Commit, Keyspace, textOfKey } from './keyspace'
export type { Member } from './member'
export { readSavedState } from './memberDisk'

export interface SimulationOptions extends Omit<ClusterOptions, 'members'> {
  /** The member names. The first member is the initial leader. */
  readonly names: readonly string[]
  /** One client port per member. Defaults to free ports. */
  readonly ports?: readonly number[]
  readonly version?: string
  /** Each member saves its state in a subfolder with its name, for `readSavedState`. If omitted, nothing is saved. */
  readonly folder?: string
  /** Called once when a member can no longer write to its folder. */
  readonly onDiskFailure?: (name: string, error: unknown) => void
  /** How much history is kept, like `--auto-compaction-retention`. If omitted, all of it is kept. */
  readonly keptMs?: number
  /** A member rejects writes above this size, like `--quota-backend-bytes`. */
  readonly quotaBytes?: number
  /** The size above which watch responses are fragmented. Defaults to etcd's request limit plus gRPC overhead. */
  readonly fragmentBytes?: number
  /** The faults to inject for each member. Defaults to none. */
  readonly faultsOf?: (name: string) => Faults
  readonly moreMetrics?: ServiceContext['moreMetrics']
}

export interface SimulatedEtcd {
  readonly cluster: Cluster
  readonly auth: Auth
  readonly endpoints: readonly string[]
  resetConnections(member: Member): void
  /** If false, clients cannot reach the member, but it stays connected to its peers. */
  setReachable(member: Member, isReachable: boolean): void
  stop(member: Member, how?: 'asked' | 'killed'): void
  start(member: Member): void
  /** Restarts all members from an earlier state. With the same token, the cluster ID stays the same. */
  restore(backup: Keyspace, token: string): void
  close(): Promise<void>
}

export async function startSimulatedEtcd(options: SimulationOptions): Promise<SimulatedEtcd> {
  const { names, clock, random, ports = [], version = '3.5.21', faultsOf = () => noFaults } = options
  const { fragmentBytes = 2 * 1024 * 1024, quotaBytes = 2 * 1024 ** 3, folder, onDiskFailure, keptMs } = options
  const bound = await Promise.all(names.map((_, i) => bind(ports[i] ?? 0)))
  const endpoints = bound.map(({ port }) => `http://127.0.0.1:${port}`)
  const members = names.map((name, i) => ({
    name,
    clientUrl: endpoints[i] ?? '',
    // Nothing listens at this URL, because the members communicate within this process.
    peerUrl: `http://${name}.simulated:2380`,
  }))
  const cluster = new Cluster({ ...options, members })
  const auth = new Auth(random)
  const ended = new AbortController()
  const servers = new Map<Member, MemberServer>()
  const disks = new Map<Member, MemberDisk>()
  if (folder !== undefined) {
    for (const member of cluster.members) {
      const { name } = member.config
      disks.set(member, new MemberDisk(join(folder, name), member, (error) => onDiskFailure?.(name, error)))
    }
  }
  if (keptMs !== undefined) void compactPeriodically(cluster, keptMs, ended.signal)
  bound.forEach(({ listener }, i) => {
    const member = cluster.members[i]
    if (member === undefined) return
    const watchers = new Watchers(member, clock, ended.signal)
    const limits = { fragmentBytes, quotaBytes, moreMetrics: options.moreMetrics }
    const faults = faultsOf(member.config.name)
    const node = { cluster, member, watchers, auth, faults, version, ...limits }
    servers.set(member, serve(listener, node, random))
  })
  const unreachable = new Set<Member>()
  const updateServer = (member: Member) => servers.get(member)?.setDown(!member.isRunning || unreachable.has(member))
  return {
    cluster,
    auth,
    endpoints,
    resetConnections: (member) => servers.get(member)?.resetConnections(),
    setReachable(member, isReachable) {
      if (isReachable) unreachable.delete(member)
      else unreachable.add(member)
      updateServer(member)
    },
    stop(member, how) {
      cluster.stop(member, how)
      updateServer(member)
    },
    start(member) {
      cluster.start(member)
      updateServer(member)
    },
    restore(backup, token) {
      for (const server of servers.values()) server.setDown(true)
      cluster.restore(backup, token)
      for (const member of cluster.members) updateServer(member)
    },
    async close() {
      ended.abort()
      cluster.close()
      await Promise.all([...servers.values(), ...disks.values()].map((part) => part.close()))
    },
  }
}
