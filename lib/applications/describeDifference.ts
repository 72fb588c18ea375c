import { describeNet, type NetDescription, type NetPlace, type NetSide } from '../kubernetes/describe/netSummary'
import { describeUpdate } from './describePlain'
import { plainCreateSummary } from './plainSummary'
import type { Profile } from './profile'
import { recognize } from './recognize'

/** The net difference between two stored versions of any key. */
export function describeDifference(
  profiles: readonly Profile[],
  place: NetPlace & { readonly leaseId: bigint },
  before: NetSide,
  after: NetSide,
): NetDescription {
  return describeNet(place, before, after, (old, now) => {
    const values = [now, old].filter((value) => value !== null)
    const found = recognize(profiles, { key: place.key, leaseId: place.leaseId, values })
    if (old !== null && now !== null) return describeUpdate(place.key, old, now, found, place.leaseId)
    const type = found?.rule.type
    const isEvent = type === 'event' || found?.rule.role !== undefined || (type === undefined && place.leaseId !== 0n)
    const significance = isEvent ? 'metadata' : type === 'status' || type === 'heartbeat' ? type : 'spec'
    return { significance, summary: now === null ? 'deleted' : plainCreateSummary(now) }
  })
}
