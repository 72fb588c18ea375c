import { alerts } from '../../alerts/handlers/alerts'
import type { Settings } from '../../config/settings'
import type { InputOf, ResponseOf } from '../../contract'
import { systemClock } from '../../core/clock'
import { errorMessage } from '../../core/errors'
import { LiveHub } from '../../live'
import { allChanges } from '../../query/allClusters/allChanges'
import { changes } from '../../query/changes/changes'
import { compare } from '../../query/changes/compare'
import { type Export, exportKeys } from '../../query/changes/export'
import { history } from '../../query/changes/history'
import type { Scope } from '../../query/common/scope'
import { withSlashFallback } from '../../query/common/slashFallback'
import { exportChanges } from '../../query/evidence/exportChanges'
import { explain } from '../../query/explain/explain'
import { incident, incidents } from '../../query/incidents/incidents'
import { logLines } from '../../query/logs/logLines'
import { members } from '../../query/members/members'
import { operatorLog } from '../../query/record/operatorLog'
import { verify } from '../../query/record/verify'
import { maskedReader } from '../../query/redaction/maskedReader'
import { report } from '../../query/report/report'
import { rollback } from '../../query/restore/rollback'
import { listClusters } from '../../query/service/clusters'
import { blame } from '../../query/values/blame'
import { diff } from '../../query/values/diff'
import { keys } from '../../query/values/keys'
import { value } from '../../query/values/value'
import { workloads } from '../../query/workloads/list'
import { existingFingerprintKey } from '../../runtime/dataFolder'
import { discoverEndpoints } from '../../runtime/readSettings'
import { openReader, upgradeDatabase } from '../../store'
import { checkedInput } from './parameters'
import { requireExistingDatabase } from './requireExistingDatabase'
import type { ChangeNotification, Download, QueryEndpoint, Source } from './source'

/** The query of each endpoint. The routes in app/api call the same functions. */
const queries: { readonly [N in QueryEndpoint]: (scope: Scope, input: InputOf<N>) => Promise<ResponseOf<N>> } = {
  clusters: listClusters,
  members,
  incidents,
  incident,
  changes: (scope, input) => withSlashFallback(scope, input, changes),
  allChanges,
  keys: (scope, input) => withSlashFallback(scope, input, keys),
  value: (scope, input) => withSlashFallback(scope, input, value),
  history: (scope, input) => withSlashFallback(scope, input, history),
  compare: (scope, input) => withSlashFallback(scope, input, compare),
  diff: (scope, input) => withSlashFallback(scope, input, diff),
  blame: (scope, input) => withSlashFallback(scope, input, blame),
  rollback,
  workloads,
  explain,
  alerts,
  logLines,
  verify,
  operatorLog,
}

const downloads: { readonly [N in Download]: (scope: Scope, input: InputOf<N>) => Promise<Export> } = {
  export: exportKeys,
  exportChanges,
  report,
}

/** Short enough for `--follow` to appear immediate. */
const pollIntervalMs = 100

/** A source that reads the database directly, with or without a running server. */
export async function openDatabaseSource(options: {
  readonly settings: Pick<Settings, 'databaseUrl' | 'clusters' | 'dataDir' | 'fingerprintKey'>
  readonly version: string
  readonly signal: AbortSignal
}): Promise<Source> {
  const { settings, version, signal } = options
  const { databaseUrl } = settings
  requireExistingDatabase(databaseUrl)
  await upgradeDatabase({ databaseUrl, clock: systemClock })
  const reader = await openReader({ databaseUrl, waitMs: 0 })
  const hub = new LiveHub(reader, { pollMs: pollIntervalMs })
  const masked = maskedReader(reader, settings.clusters, existingFingerprintKey(settings, { isRequired: false }))
  const scope = (): Scope => ({ reader: masked, version, signal, nowMs: systemClock.nowMs() })
  return {
    async request(name, parameters) {
      signal.throwIfAborted()
      return queries[name](scope(), checkedInput(name, parameters))
    },
    async *download(name, parameters) {
      yield* (await downloads[name](scope(), checkedInput(name, parameters))).pieces
    },
    notifications: (cluster, until) => notificationsOf(hub, cluster, until),
    async compareWithEtcd(cluster) {
      const ofCluster = settings.clusters.filter(({ name }) => name === cluster)
      if (ofCluster.length === 0) return null
      const { compareWithEtcd } = await import('./compareWithEtcd')
      try {
        const [found] = (await discoverEndpoints({ clusters: ofCluster })).clusters
        return found === undefined ? null : await compareWithEtcd(found, reader)
      } catch (error) {
        return { failure: errorMessage(error) }
      }
    },
    async close() {
      hub.close()
      await reader.close()
    },
  }
}

async function* notificationsOf(
  hub: LiveHub,
  cluster: string,
  signal: AbortSignal,
): AsyncGenerator<ChangeNotification | null> {
  // Subscribe in a loop, because the hub drops a subscriber that stops reading, such as one behind a paused pager.
  while (!signal.aborted) {
    const subscription = await hub.subscribe({ cluster, isVisible: () => true, lastEventId: null })
    const end = () => subscription.close()
    signal.addEventListener('abort', end, { once: true })
    try {
      yield null
      for (;;) {
        const frames = await subscription.take(systemClock.nowMs, (woken) => woken)
        if (frames === null || signal.aborted) break
        for (const frame of frames) yield frame.event === 'changed' ? frame.data : null
      }
    } finally {
      signal.removeEventListener('abort', end)
      end()
    }
  }
}
