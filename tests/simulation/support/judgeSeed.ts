import { compareMembers } from './compareMembers'
import { compareRecord } from './compareRecord'
import type { PlayedWorld, Shelf } from './runWorld'
import { runSeed } from './schedule'
import type { Witness } from './witness'

export interface Verdict {
  /** One message per violation. Empty if the history matches the ground truth. */
  readonly faults: readonly string[]
  /** The injected faults and the collector's log, with simulated timestamps. */
  readonly log: readonly string[]
}

/** Runs a seed's schedule, and compares everything that was recorded with the ground truth. */
export async function judgeSeed(shelf: Shelf, seed: number): Promise<Verdict> {
  return await judge(shelf, await runSeed(shelf, seed))
}

export async function judge(shelf: Shelf, { result, cluster, log }: PlayedWorld<Witness>): Promise<Verdict> {
  const faults = [
    ...(await compareRecord(shelf.reader, cluster, result)),
    ...(await compareMembers(shelf.reader, cluster, result)),
  ]
  return { faults, log }
}
