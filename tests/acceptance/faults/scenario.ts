import type { ChildProcess } from 'node:child_process'
import type { ClusterOptions, FaultCluster, Node } from './faultCluster'

/** The context of one run of a scenario. All random choices come from the seed. */
export interface Run {
  readonly cluster: FaultCluster
  /** The member that the fault targets. If it is a follower, `others[0]` is the leader. */
  readonly target: Node
  readonly others: readonly [Node, Node]
  /** Returns an integer in the range, and notes it in the recording as the severity of the fault. */
  pick(name: string, min: number, max: number): number
  /** Waits until the scheduled end of the fault. */
  hold(): Promise<void>
  /** Repeats `step` until the scheduled end of the fault, at most once per interval. Errors are ignored. */
  repeat(intervalMs: number, step: (count: number) => unknown): Promise<void>
}

export interface Scenario {
  readonly name: string
  /** The kinds of incident cause that count as a correct diagnosis. Empty for a harmless scenario. */
  readonly kinds: readonly string[]
  /** Kinds that are true but less specific. They count as neither right nor wrong. */
  readonly vagueKinds?: readonly string[]
  /** Without it, the seed decides. */
  readonly version?: '3.4' | '3.5'
  /** The role of the target. Without it, the seed decides. */
  readonly role?: 'leader' | 'follower'
  /** The members that the reported cause must name, by default the target. An empty list accepts any members. */
  readonly members?: (run: Run) => readonly Node[]
  readonly cluster?: ClusterOptions
  /** The time between two requests of the ordinary load to one member. Without it, the seed decides. */
  readonly requestIntervalMs?: number
  readonly hashIntervalMs?: number
  /** The password with which the collector logs in as root. */
  readonly password?: string
  /** Runs before the collector starts. */
  prepare?(run: Run): Promise<unknown>
  /** Injects the fault, and repairs it before it resolves. */
  inject(run: Run, collector: ChildProcess): Promise<unknown>
}
