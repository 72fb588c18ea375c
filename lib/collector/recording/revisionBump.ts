import { minRevisionBump } from '../../core/cluster/minRevisionBump'

/** When the recording last had every write of an epoch, and the newest revision then. */
export interface LastSeen {
  readonly atMs: number
  readonly revision: bigint
}

/** The writes that an outage can hide. The bump that etcd recommends is still noticed after an outage of 12 hours. */
const maxRevisionsPerSecond = 20_000

/**
 * Detects a restore with `--bump-revision` from a revision that writes cannot have reached. No key shows such a restore
 * if it lost only new keys, because those look like keys that were deleted during a gap. Returns the proof, or null.
 */
export function revisionBump(seen: LastSeen | undefined, head: bigint, nowMs: number): string | null {
  if (seen === undefined) return null
  const seconds = Math.ceil(Math.max(0, nowMs - seen.atMs) / 1000)
  if (head - seen.revision <= minRevisionBump + BigInt(seconds * maxRevisionsPerSecond)) return null
  return `the revision was bumped from ${seen.revision} to ${head} within ${seconds} s`
}
