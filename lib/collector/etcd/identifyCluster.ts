import type { ClusterSettings } from '../../config/settings'
import type { Clock } from '../../core/clock'
import { AppError } from '../../core/errors'
import { linkedAbort } from '../../core/time/linkedAbort'
import { foreignCluster, linearizableRead, type MemberConnection, mostSpecific, withMember } from '../../etcd'
import type { ClusterRef, StoreWriter } from '../../store'
import { type ClusterCandidate, chooseCluster } from './chooseCluster'
import type { Membership } from './membership'
import { sampleInScope } from './sampleInScope'

interface IdentifyContext {
  readonly settings: ClusterSettings
  readonly cluster: ClusterRef
  readonly writer: Pick<StoreWriter, 'cursor' | 'newest'>
  readonly membership: Membership
  readonly clock: Clock
}

/**
 * How long to wait for the other endpoints after the recorded cluster responds. If no cluster is recorded yet, the
 * first response starts the wait.
 */
const graceMs = 1_000

/** Finds the cluster to record and the endpoints where it responds. Rejects with the cause if there are none. */
export async function identifyCluster(
  context: IdentifyContext,
  signal: AbortSignal,
): Promise<{ readonly clusterId: string; readonly endpoints: readonly string[] }> {
  const { writer, cluster, settings, clock, membership } = context
  const { etcdClusterId: recordedId, epoch } = await writer.cursor(cluster)
  if (recordedId !== null) membership.follow(recordedId)
  const results = await readClusterIds(recordedId, context, signal)
  const endpointsOf = (id: string | null) => [...results.keys()].filter((endpoint) => results.get(endpoint) === id)
  const ids = [...new Set(results.values())].filter((result) => typeof result === 'string')

  const describe = (clusterId: string): Promise<ClusterCandidate> =>
    withMember(endpointsOf(clusterId)[0] ?? '', settings, clock, async (connection) => ({
      clusterId,
      endpoints: endpointsOf(clusterId).filter((endpoint) => membership.configured.includes(endpoint)).length,
      voters: await connection.memberList({ signal }).then(countVoters, unknownIfDenied),
      isRestored: !ids.includes(recordedId ?? '') && (await containsRecordedData(connection, epoch, context)),
    }))
  const recorded = { clusterId: recordedId, endpoints: membership.configured.length, voters: countVoters(membership) }
  const expectedId = recordedId ?? ids[0] ?? null
  const clusterId = ids.every((id) => id === expectedId)
    ? expectedId
    : chooseCluster(recorded, await Promise.all(ids.map(describe)))

  if (clusterId !== null && ids.includes(clusterId)) return { clusterId, endpoints: endpointsOf(clusterId) }
  throw mostSpecific(
    [...results].map(([endpoint, result]) =>
      typeof result === 'string' ? foreignCluster(endpoint, result, clusterId ?? 'unknown') : result,
    ),
  )
}

/** Each endpoint's cluster ID or error, in order of preference. */
async function readClusterIds(recordedId: string | null, context: IdentifyContext, stop: AbortSignal) {
  const { settings, clock, membership } = context
  const done = linkedAbort(stop)
  const { signal } = done
  const reads = membership.endpoints.map(async (endpoint): Promise<[string, string | AppError]> => {
    try {
      const { clusterId } = await withMember(endpoint, settings, clock, (member) =>
        linearizableRead(member, { signal }),
      )
      if (recordedId === null || clusterId === recordedId) void clock.sleep(graceMs, signal).then(() => done.abort())
      return [endpoint, clusterId]
    } catch (error) {
      if (error instanceof AppError) return [endpoint, error]
      throw error
    }
  })
  return new Map(await Promise.all(reads).finally(() => done.abort()))
}

/** A gRPC proxy lists only itself, with ID 0. That entry is not counted, so the result is 0, which means unknown. */
function countVoters({ members }: Pick<Membership, 'members'>): number {
  return members.filter(({ id, isLearner }) => id !== '0' && !isLearner).length
}

/** Returns 0 (unknown) if the member list is denied or unsupported. A timeout is rethrown, not counted as unknown. */
function unknownIfDenied(error: unknown): number {
  if (error instanceof AppError && (error.code === 'PERMISSION_DENIED' || error.code === 'UNSUPPORTED')) return 0
  throw error
}

/** True if most sampled keys match the history in value and revision. A wiped and refilled member does not match. */
async function containsRecordedData(connection: MemberConnection, epoch: number, context: IdentifyContext) {
  const { writer, cluster, settings } = context
  const kvs = await sampleInScope(connection, settings)
  const keys = kvs.map(({ key }) => key)
  const recorded = await writer.newest(cluster, epoch, keys)
  const identical = recorded.filter(({ key, modRevision, version, value, fingerprint }) => {
    const found = kvs.find((kv) => Buffer.compare(kv.key, key) === 0)
    if (found?.modRevision !== modRevision || found.version !== version) return false
    // A redacted value cannot be compared.
    return value === null || fingerprint !== null || Buffer.compare(value, found.value) === 0
  })
  return identical.length * 2 > recorded.length
}
