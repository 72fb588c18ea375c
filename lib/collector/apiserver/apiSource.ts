import { apiLimits, createApiClient, ResourceFailures, RestoredError } from '../../apiserver'
import { isClusterProblem } from '../../contract'
import { earlierScope } from '../../core/cluster/recordingScope'
import { unreadableSentences } from '../../format/unreadable'
import type { RecordSource } from '../recording/recordSource'
import { clusterIdOf, takeInventory, versionOf } from './apiInventory'
import { initialSnapshot } from './initialSnapshot'
import type { ApiSourceOptions, SourceContext } from './sourceContext'
import { watchSession } from './watchSession'

/** Records a cluster through its API server, in revision order, for users who have no access to etcd. */
export function createApiSource(options: ApiSourceOptions): RecordSource {
  const { limits = apiLimits, clock, kubernetes, view, settings, cluster, log } = options
  const client = options.client ?? createApiClient({ settings: kubernetes, clock, limits })
  const failures = new ResourceFailures((all, changed) => {
    view.setUnreadable(all)
    if (changed === undefined) return
    log(`${cluster.name}: ${unreadableSentences([changed]).join(' ')}`, isClusterProblem(changed) ? 'warn' : 'info')
  })
  const source: SourceContext = { ...options, client, limits, failures }
  /**
   * After a scope change, the first list uses the last revision that the old scope recorded. That revision may have
   * expired, so it is tried only once. Later attempts list at the head.
   */
  let hasResumed = false
  return {
    async contact(signal) {
      const context = { client, limits, clock, signal }
      const inventory = await takeInventory(settings, context)
      options.onHeadRead?.(inventory.head.candidates)
      const head = inventory.head.latest
      const clusterId = await clusterIdOf({ ...context, compareWith: inventory.head.read })
      view.identified({ clusterId, version: await versionOf(client, signal), revision: head })
      return {
        clusterId,
        headRevision: head,
        // Only a new epoch needs a full list here. Later, the stream of each resource detects and reports its own gaps.
        async missed({ epoch, revision, resumesAfter }) {
          if (revision > 0n) return null
          const resumes = !hasResumed && resumesAfter !== undefined && resumesAfter <= head
          hasResumed = true
          const start = { epoch, revision: resumes ? resumesAfter : undefined }
          const snapshot = await initialSnapshot(source, inventory, start, context)
          return resumes ? { ...snapshot, gapReason: earlierScope } : snapshot
        },
        async *watch(cursor, until) {
          try {
            if (head < cursor.revision)
              throw new RestoredError(`the newest revision fell from ${cursor.revision} to ${head}`)
            yield* watchSession(source, inventory, cursor, until)
          } catch (error) {
            if (!(error instanceof RestoredError)) throw error
            const etcdClusterId = clusterId ?? cursor.etcdClusterId ?? 'unknown'
            yield { kind: 'restored', etcdClusterId, headRevision: head, reason: error.reason }
          }
        },
      }
    },
  }
}
