import type { Member } from '../../contract/plain'
import { formatBytes, formatTimestamp } from '../units'

/** Says what a member reported last, such as "leader at 14:02:10, revision 71, Raft index 80, etcd 3.5.30, 20 KiB". */
export function lastKnownText(facts: NonNullable<Member['lastKnown']>, nowMs: number): string {
  const { at, role, revision, raftIndex, version, dbSizeBytes } = facts
  return [
    `${role} at ${formatTimestamp(Date.parse(at), nowMs)}`,
    revision !== null && `revision ${revision}`,
    raftIndex !== null && `Raft index ${raftIndex}`,
    version !== null && `etcd ${version}`,
    dbSizeBytes !== null && formatBytes(dbSizeBytes),
  ]
    .filter(Boolean)
    .join(', ')
}

/** Returns the last known facts of a member that has no current ones. */
export const factsOfSilent = ({ latencyMs, lastKnown }: Member) => (latencyMs === null ? lastKnown : undefined)
