import { describeNet, type NetDescription, type NetSide, type NetSubject } from '../kubernetes/describe/netSummary'
import { describeUpdate } from './describePlain'
import { plainCreateSummary } from './plainSummary'
import type { Profile } from './profile'
import { recognize } from './recognize'

/** The net difference between two stored versions of any key. */
export function describeDifference(
  profiles: readonly Profile[],
  subject: NetSubject & { readonly leaseId: bigint },
  before: NetSide,
  after: NetSide,
): NetDescription {
  return describeNet(subject, before, after, (old, now) => {
    const values = [now, old].filter((value) => value !== null)
    const found = recognize(profiles, { key: subject.key, leaseId: subject.leaseId, values })
    if (old !== null && now !== null) {
      const { significance, summary } = describeUpdate(old, now, found, subject.leaseId)
      return { significance, summary }
    }
    const type = found?.rule.type
    const isEvent = type === 'event' || found?.rule.role !== undefined || (type === undefined && subject.leaseId !== 0n)
    const significance = isEvent ? 'metadata' : type === 'status' || type === 'heartbeat' ? type : 'spec'
    return { significance, summary: now === null ? 'deleted' : plainCreateSummary(now) }
  })
}
