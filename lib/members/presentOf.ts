import { hasPartialMemberList, quorumOf } from '../contract'
import type { ClusterRow } from '../store'
import type { Present } from './endOf'
import { snapshotOf } from './statusDocument'

const noContact: Present = {
  members: [],
  alarms: [],
  alarmsKnown: false,
  isListComplete: false,
  hasQuorum: false,
  hasSpareVoter: false,
}

/** Reads the collector's latest status. Returns null if no source observes the members of the cluster. */
export function presentOf(row: ClusterRow | null, nowMs: number): Present | null {
  if (!row?.snapshot) return null
  const snapshot = snapshotOf(row, nowMs)
  if (snapshot === null) return noContact
  const { members, formerMembers = [], state, readsMemberMetrics, confirmed, healthy, servedAt } = snapshot.document
  const hasSource = row.source === 'etcd' || (readsMemberMetrics && members.length + formerMembers.length > 0)
  if (state === 'archived' || !hasSource) return null
  if (!snapshot.fresh || state === 'stopped') return noContact
  // A write or a consistent read needs a quorum, so it shows one even if no member is observed.
  if (confirmed?.members?.isOverdue) return { ...noContact, hasQuorum: servedAt !== undefined }
  const quorum = quorumOf(members, healthy, hasPartialMemberList(snapshot.document))
  return {
    members,
    alarms: snapshot.document.alarms,
    alarmsKnown: snapshot.document.alarmsKnown,
    isListComplete: quorum.state === 'available' && !quorum.isPartial,
    hasQuorum: quorum.state === 'available' || servedAt !== undefined,
    hasSpareVoter: quorum.tolerates > 0,
  }
}
