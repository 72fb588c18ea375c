import type { Clock } from '../../core/clock'
import type { Commit, Keyspace } from '../../simulation'

/** The demo's three members. Scenarios use real and simulated members in the same way. */
export interface LocalCluster {
  readonly isSimulated: boolean
  readonly endpoints: readonly string[]
  readonly names: readonly string[]
  readonly seed: number
  /** Loads `keyspace` into an empty cluster, which then has the same revision. `commits` lists every write. */
  load(keyspace: Keyspace, commits: readonly Commit[]): Promise<void>
  /** Stops one member and restarts it after `downtimeMs`. */
  restartMember(index: number, how: 'stopped' | 'killed', downtimeMs: number): Promise<void>
  stop(): Promise<void>
}

export interface LocalClusterOptions {
  /** The cluster's directory. Its contents may be deleted. */
  readonly folder: string
  /** If true, the data of an earlier run is deleted. */
  readonly startsOver: boolean
  readonly seed: number
  readonly clock: Clock
  readonly log: (line: string) => void
  readonly signal: AbortSignal
}

export const memberNames = ['demo-1', 'demo-2', 'demo-3']
/** The compaction retention. etcd keeps at most twice this much history. */
export const retentionMinutes = 10
/** The etcd quota. The demo stays well below it, but it is small enough for the UI to show noticeable usage. */
export const quotaBytes = 64 * 1024 * 1024
