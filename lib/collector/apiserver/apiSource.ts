import {
  apiLimits,
  causeOf,
  createApiClient,
  HeadReader,
  isAboutResource,
  isSpecific,
  ResourceFailures,
  RestoredError,
} from '../../apiserver'
import { linkedAbort } from '../../core/time/linkedAbort'
import { unreadableSentences, unreadableWarnings } from '../../format/unreadable'
import { withContinuedGap } from '../recording/continuedEpoch'
import type { RecordSource } from '../recording/recordSource'
import { clusterIdOf, takeInventory, versionOf } from './apiInventory'
import { apiPages } from './apiPages'
import { withClockWitness } from './clockWitness'
import { ClusterGuard } from './clusterGuard'
import { hasHistoryOf } from './hasHistoryOf'
import { initialSnapshot } from './initialSnapshot'
import { lacksRecordedObjects } from './lacksRecordedObjects'
import { prefixOf } from './resourceScope'
import type { ApiSourceOptions, SourceContext } from './sourceContext'
import { watchSession } from './watchSession'

/** Records a cluster through its API server, in revision order, for users who have no access to etcd. */
export function createApiSource(options: ApiSourceOptions): RecordSource {
  const { limits = apiLimits, clock, kubernetes, view, settings, cluster, log } = options
  const client = withClockWitness(options.client ?? createApiClient({ settings: kubernetes, clock, limits }), clock)
  const failures = new ResourceFailures((all, changed) => {
    view.setUnreadable(all)
    if (changed === undefined) return
    const [warning] = unreadableWarnings([changed])
    log(`${cluster.name}: ${warning ?? unreadableSentences([changed]).join(' ')}`, warning ? 'warn' : 'info')
  })
  failures.resume(options.unreadableBefore ?? [])
  /**
   * The first list of an epoch that continues another uses the last revision of that one. That revision may have
   * expired, so each epoch tries it only once. Later attempts list at the head.
   */
  let resumedEpoch: number | null = null
  /** A user who is limited to namespaces cannot read the ID. Repeating that request would fill the audit log. */
  let hasReadId = false
  /** Where the last watch session found the recorded cluster. */
  let watched: { readonly destination: string | null; readonly clusterId: string | null } | undefined
  return {
    async contact(signal) {
      const unguarded = { client, limits, clock, signal }
      const sentMs = clock.nowMs()
      const found = await takeInventory(settings, unguarded)
      options.onHeadRead?.(found.head.candidates)
      const head = found.head.latest
      options.onHead?.(head, sentMs)
      const destination = client.destination()
      const readId = () => clusterIdOf({ ...unguarded, compareWith: found.head.read })
      const guard = new ClusterGuard(client, async () => !hasReadId || (await readId()) === clusterId)
      const clusterId = await readId()
      hasReadId ||= clusterId !== null
      const context = { ...unguarded, client: guard.client() }
      const source: SourceContext = { ...options, client: context.client, limits, failures }
      const inventory = { ...found, head: new HeadReader(found.head.candidates, context, head) }
      view.identified({ clusterId, version: await versionOf(client, signal), revision: head })
      return {
        clusterId,
        headRevision: head,
        hasHistoryOf: (cursor) => hasHistoryOf(source, { ...inventory, clusterId }, cursor, context),
        // Only a new epoch needs a full list here. Later, the stream of each resource detects and reports its own gaps.
        async missed(cursor) {
          const { epoch, revision, resumesAfter } = cursor
          if (revision > 0n) return null
          const resumes = resumedEpoch !== epoch && resumesAfter !== undefined && resumesAfter <= head
          resumedEpoch = epoch
          const start = { epoch, revision: resumes ? resumesAfter : undefined }
          return withContinuedGap(await initialSnapshot(source, inventory, start, context), cursor)
        },
        async *keysAt({ revision }) {
          for (const resource of inventory.served.values()) {
            const range = { resource, keyPrefix: prefixOf(settings, resource) }
            try {
              yield* apiPages(range, revision, { ...context, compareWith: inventory.head.read })
            } catch (error) {
              // The watch names a resource with such a cause, and lists it when it works again.
              if (!isAboutResource(error) || !isSpecific(causeOf(error))) throw error
            }
          }
        },
        async *watch(cursor, until) {
          const etcdClusterId = clusterId ?? cursor.etcdClusterId
          const session = linkedAbort(until, guard.signal)
          try {
            const hasMoved = watched !== undefined && watched.destination !== destination
            const isInDoubt = clusterId === null && (watched === undefined || watched.clusterId !== null || hasMoved)
            const isReplaced = isInDoubt && (await lacksRecordedObjects(source, inventory, cursor, hasMoved, context))
            watched = { destination, clusterId }
            if (isReplaced) {
              const reason = 'the context leads to another cluster, which has none of the recorded objects'
              yield { kind: 'restored', epochKind: 'replaced', etcdClusterId: null, headRevision: head, reason }
              return
            }
            if (head < cursor.revision)
              throw new RestoredError(`the newest revision fell from ${cursor.revision} to ${head}`, head)
            yield* watchSession(source, inventory, cursor, session.signal)
          } catch (error) {
            // The next contact identifies the cluster.
            if (guard.signal.aborted) return
            if (!(error instanceof RestoredError)) throw error
            const { fellTo, reason } = error
            yield { kind: 'restored', epochKind: 'restored', etcdClusterId, headRevision: head, fellTo, reason }
          } finally {
            session.release()
          }
        },
      }
    },
  }
}
