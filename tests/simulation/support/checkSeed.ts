import { compareMembers } from './compareMembers'
import { compareRecord } from './compareRecord'
import type { GroundTruth } from './groundTruth'
import type { SharedDatabase, WorldResult } from './runWorld'
import { runSeed } from './schedule'

export interface CheckResult {
  /** One message per violation. Empty if the history matches the ground truth. */
  readonly violations: readonly string[]
  /** The injected faults and the collector's log, with simulated timestamps. */
  readonly log: readonly string[]
}

/** Runs a seed's schedule, and compares everything that was recorded with the ground truth. */
export async function checkSeed(database: SharedDatabase, seed: number): Promise<CheckResult> {
  return await checkWorld(database, await runSeed(database, seed))
}

export async function checkWorld(
  database: SharedDatabase,
  { result, cluster, log }: WorldResult<GroundTruth>,
): Promise<CheckResult> {
  const violations = [
    ...(await compareRecord(database.reader, cluster, result)),
    ...(await compareMembers(database.reader, cluster, result)),
  ]
  return { violations, log }
}
