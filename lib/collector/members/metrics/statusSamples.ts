import { type MemberExit, memberExitsMetric, stallMetric } from '../../../contract'
import { maxBigInt } from '../../../core/int64'
import type { SampleInput } from '../../../store'
import type { ListedMember } from '../memberTransport'
import type { KnownMember } from '../polling/knownMembers'
import { sortedLabels } from './scrape'

const promptStatusMs = 30

/**
 * Returns the samples that come from Status and not from `/metrics`. `up` follows the Prometheus convention. The others
 * have the etcdscope prefix, because the collector measures them. A member that is down has only `up` = 0 and the
 * reason. A member about which this poll has no evidence has no samples.
 */
export function statusSamples(members: readonly KnownMember[], isOverloaded = false): SampleInput[] {
  const indexes = members.flatMap((m) =>
    m.liveness === 'answered' && m.status?.raftIndex != null ? m.status.raftIndex : [],
  )
  const head = indexes.length > 0 ? indexes.reduce(maxBigInt) : null
  return members.flatMap((member) => {
    const labels = sortedLabels({ member: member.name, member_id: member.id })
    const gauge = (metric: string, value: number): SampleInput => ({ metric, labels, kind: 'gauge', value, spanMs: 0 })
    const { liveness, status, latencyMs } = member
    const connectError = (more: Record<string, string>) => ({
      ...gauge('etcdscope_member_connect_error', 1),
      labels: sortedLabels({ ...labels, ...more }),
    })
    if (member.isLockedOut) return [gauge('up', 1), connectError({ reason: 'auth' })]
    if (liveness === 'silent') {
      // The status document has only the current error, so its class is stored for the diagnosis of past incidents.
      const reason = member.connectError
      const error = reason ? [connectError({ reason, ...(member.failsAtOwnAddress && { address: 'advertised' }) })] : []
      return member.name === '' ? [] : [gauge('up', 0), ...error]
    }
    // The peers' report of a lost connection gives a 0, so a series without their good news would count only failures.
    if (liveness === 'busy' || (liveness === 'unobserved' && member.healthy === true)) return [gauge('up', 1)]
    if (liveness !== 'answered' || status === null) return []
    const samples = [
      gauge('up', 1),
      gauge('etcdscope_raft_term', Number(status.raftTerm)),
      gauge('etcdscope_revision', Number(status.revision)),
    ]
    const { raftAppliedIndex } = status
    if (head !== null && raftAppliedIndex !== null) {
      // Entries that the most advanced member has and this member has not applied. It is normally close to 0.
      samples.push(gauge('etcdscope_raft_lag_entries', Math.max(0, Number(head - raftAppliedIndex))))
    }
    // Omit a high latency while the collector is overloaded. The delay may be its own, and could open a false incident.
    if (latencyMs !== null && !(isOverloaded && latencyMs >= promptStatusMs))
      samples.push(gauge('etcdscope_status_latency_seconds', latencyMs / 1000))
    return samples
  })
}

export function exitSample({ id, name }: Pick<ListedMember, 'id' | 'name'>, exit: MemberExit): SampleInput {
  const labels = sortedLabels({ exit, member: name, member_id: id })
  // A counter's sample needs a period. A short one keeps the event in the step in which it happened.
  return { metric: memberExitsMetric, labels, kind: 'counter', value: 1, spanMs: 1_000 }
}

/** Returns the sample for a collector stall of `durationMs` that has just ended. That interval was not observed. */
export function stallSample(durationMs: number): SampleInput {
  return { metric: stallMetric, labels: {}, kind: 'gauge', value: durationMs / 1000, spanMs: 0 }
}
