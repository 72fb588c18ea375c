import { compareState } from '../../collector'
import { Membership } from '../../collector/etcd/membership'
import type { ClusterSettings } from '../../config/settings'
import { errorMessage } from '../../core/errors'
import { keyFieldsOf } from '../../core/text/keyBytes'
import { connectMember, linearizableRead } from '../../etcd'
import { scopeFilter } from '../../kubernetes'
import type { StoreReader } from '../../store'
import type { EtcdComparison } from './source'

/** Compares the latest recorded state with the first endpoint that responds. Null if nothing is recorded. */
export async function compareWithEtcd(settings: ClusterSettings, reader: StoreReader): Promise<EtcdComparison | null> {
  let failure = 'no endpoint is set'
  const snapshot = (await reader.cluster(settings.name))?.snapshot
  for (const endpoint of new Membership(settings.endpoints, snapshot?.document).endpoints) {
    const connection = connectMember(endpoint, settings)
    try {
      const header = await linearizableRead(connection)
      const cluster = await reader.cluster(settings.name)
      const newest = cluster?.epochs.at(-1)
      if (cluster === null || newest === undefined) return null
      if (header.clusterId !== newest.etcdClusterId) {
        failure = `${endpoint} belongs to another cluster now`
        continue
      }
      const { epoch, storedRevision: revision } = newest
      const inScope = scopeFilter(newest.scope ?? null, settings.kubernetesPrefixes)
      const { keys, firstDifference } = await compareState(connection, reader, cluster, { epoch, revision }, inScope)
      const difference = firstDifference && { ...keyFieldsOf(firstDifference.key), reason: firstDifference.reason }
      return { revision: String(revision), keys, difference }
    } catch (error) {
      failure = errorMessage(error)
    } finally {
      connection.close()
    }
  }
  return { failure }
}
