import type { SampleInput } from '../../store'
import type { ClusterObservation } from '../members/polling/knownMembers'
import { type AuthCalls, callsIn } from './authCalls'

/** What one round of scrapes shows about etcd's users and roles, without a request for them. */
export interface AuthSigns {
  readonly startedMs: number
  readonly clusterId: string | null
  /** The newest auth revision. Null if no member that has a leader reported one. */
  readonly revision: number | null
  /** Enabling authentication does not move the revision. Only the member that took the call counts it. */
  readonly wasEnabled: boolean
  /** Since the last round. Null unless those of every member were counted. */
  readonly calls: AuthCalls | null
  readonly isLockedOut: boolean
  /** Where the users and roles can be read now. */
  readonly endpoints: readonly string[]
}

export function authSigns(
  samples: readonly SampleInput[],
  { clusterId, members }: ClusterObservation,
  configured: readonly string[],
  startedMs: number,
): AuthSigns {
  const voters = members.filter(({ name, isLearner, isForeign }) => name !== '' && !isLearner && !isForeign)
  const of = (name: string) => samples.filter(({ metric }) => metric === name)
  // A member without a leader can be arbitrarily far behind.
  const led = new Set(of('etcd_server_has_leader').flatMap(({ labels, value }) => (value ? labels.member_id : [])))
  const revisions = of('etcd_debugging_auth_revision').filter(({ labels }) => led.has(labels.member_id))
  const counted = new Set(samples.flatMap(({ kind, labels }) => (kind === 'counter' ? labels.member_id : [])))
  const handled = of('grpc_server_handled_total')
  const reachable = voters.flatMap(({ endpoint, healthy }) => (healthy === false ? [] : (endpoint ?? [])))
  const isLockedOut = reachable.length === 0 && voters.some((member) => member.isLockedOut)
  return {
    startedMs,
    clusterId,
    revision: Math.max(0, ...revisions.map(({ value }) => value)) || null,
    wasEnabled: handled.some(({ labels, value }) => labels.grpc_method === 'AuthEnable' && value > 0),
    calls: voters.every(({ id }) => counted.has(id)) ? callsIn(handled) : null,
    isLockedOut,
    endpoints: isLockedOut ? configured : reachable,
  }
}
