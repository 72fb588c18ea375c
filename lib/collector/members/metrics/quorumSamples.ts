import { type Member, quorumOf } from '../../../contract'
import { peerLabelOf } from '../../../core/cluster/memberName'
import { normalUrl } from '../../../etcd'
import type { SampleInput } from '../../../store'
import { type ClusterObservation, healthFields } from '../polling/knownMembers'
import { gauge } from './scrape'

/** Converts quorum health to samples, so that alerts and backtests agree with the UI. Unknown values are omitted. */
export function quorumSamples(
  { members, foreign, clusterId, isPartial }: ClusterObservation,
  readOk: boolean | null,
): SampleInput[] {
  const health = members.map((one) => ({ id: one.id, name: one.name, ...healthFields(one) }))
  const displaced = members.filter(({ isForeign }) => isForeign)
  /** Names the member whose address it is. A configured endpoint can differ from the advertised URL. */
  function ownerOf(endpoint: string) {
    const advertising = displaced.find(({ clientUrls }) => clientUrls.some((url) => normalUrl(url) === endpoint))
    const owner = advertising ?? (displaced.length === 1 && foreign.length === 1 ? displaced[0] : undefined)
    return owner?.name ? { owner: peerLabelOf(owner) } : {}
  }
  return [
    ...memberQuorumSamples(health, readOk, isPartial),
    ...foreign.map(({ endpoint, clusterId: found }) =>
      gauge('etcdscope_foreign_endpoint', 1, {
        endpoint,
        cluster_id: found,
        expected_cluster_id: clusterId ?? '',
        ...ownerOf(endpoint),
      }),
    ),
  ]
}

export function memberQuorumSamples(
  members: readonly Pick<Member, 'id' | 'name' | keyof ReturnType<typeof healthFields>>[],
  readOk: boolean | null,
  isPartial: boolean | undefined,
): SampleInput[] {
  const { state, voters, healthy, unknown, needed, tolerates } = quorumOf(members, readOk, isPartial)
  const isToleranceKnown = !isPartial && voters > 0 && (unknown === 0 || tolerates > 0 || healthy + unknown <= needed)
  return [
    ...(isPartial ? [] : [gauge('etcdscope_members', voters)]),
    gauge('etcdscope_members_unhealthy', voters - healthy - unknown),
    ...(state === 'unknown' ? [] : [gauge('etcdscope_has_quorum', state === 'available')]),
    ...(isToleranceKnown ? [gauge('etcdscope_failures_tolerated', tolerates)] : []),
    ...members.map(({ id, name, isLearner }) =>
      gauge('etcdscope_member_voting', !isLearner, { member: name || id, member_id: id }),
    ),
  ]
}
