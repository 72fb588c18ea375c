import { withQuotes } from '../../alerts/quotes/withQuotes'
import { downloads, type Handlers, handlers } from '../../api/handlers'
import type { Settings } from '../../config/settings'
import { systemClock } from '../../core/clock'
import { errorMessage } from '../../core/errors'
import type { Log } from '../../core/log'
import { accountName } from '../../core/system/accountName'
import type { Scope } from '../../history/common/scope'
import { LiveHub } from '../../live'
import { maskedReader } from '../../redaction/maskedReader'
import { existingFingerprintKey, existingSecretKeys } from '../../runtime/dataFolder'
import { directSeals } from '../../runtime/directSeals'
import { discoverEndpoints } from '../../runtime/readSettings'
import { openOperatorWriter, openReader, upgradeDatabase } from '../../store'
import { checkedInput } from './parameters'
import { requireExistingDatabase } from './requireExistingDatabase'
import type { ChangeNotification, QueryEndpoint, Source } from './source'

const queries: Handlers<QueryEndpoint, Scope> = handlers

/** Short enough for `--follow` to appear immediate. */
const pollIntervalMs = 100
const incidentReads = ['incidents', 'incident', 'report', 'recovery', 'summary', 'reportOfAll']
/** A running server reports its evaluations more often than this. */
const engineSilenceMs = 30_000
/** A busy week takes an hour to analyze. A caveat names what is left. */
const maxAnalysisMs = 10_000

/** A source that reads the database directly, with or without a running server. */
export async function openDatabaseSource(options: {
  readonly settings: Pick<Settings, 'databaseUrl' | 'clusters' | 'dataDir' | 'fingerprintKey' | 'secretKeys' | 'alerts'>
  readonly version: string
  readonly signal: AbortSignal
  /** Receives the progress of an upgrade. */
  readonly log?: Log
}): Promise<Source> {
  const { settings, version, signal } = options
  const { databaseUrl } = settings
  const { externalUrl } = settings.alerts.notify
  requireExistingDatabase(databaseUrl)
  await upgradeDatabase({ databaseUrl, clock: systemClock, log: options.log })
  const reader = await openReader({ databaseUrl, waitMs: 0 })
  const hub = new LiveHub(reader, { pollMs: pollIntervalMs })
  const fingerprintKey = existingFingerprintKey(settings, { isRequired: false })
  const masked = withQuotes(maskedReader(reader, settings.clusters, fingerprintKey), systemClock, options.log)
  // Whoever can read the database and its keys is an admin.
  const keys = { fingerprintKey, secretKeys: existingSecretKeys(settings) }
  const seals = directSeals(reader, { ...settings, ...keys }, `${accountName()} (command line)`)
  const etcd = {
    async survey(cluster: string) {
      const { createLiveEtcd } = await import('../../runtime/liveEtcd')
      const { clusters } = await discoverEndpoints({
        clusters: settings.clusters.filter(({ name }) => name === cluster),
      })
      return await createLiveEtcd(() => clusters, systemClock, reader).survey(cluster)
    },
  }
  const scope = (): Scope => ({ reader: masked, version, signal, etcd, seals, externalUrl, nowMs: systemClock.nowMs() })
  /** Without a running server, nothing else analyzes the data of an earlier version or ends an open incident. */
  async function analyzeFor(name: string, parameters: object) {
    if (!incidentReads.includes(name)) return
    const { evaluatedMs } = await reader.alertEngine()
    if (systemClock.nowMs() - (evaluatedMs ?? 0) < engineSilenceMs || (await reader.writeError()) !== null) return
    const { analyzeStored } = await import('../../history/analysis/analyzeStored')
    const named = 'cluster' in parameters && parameters.cluster
    const names = named ? String(named).split(',') : (await reader.clusters()).map((cluster) => cluster.name)
    const onlyEtcd = name === 'recovery' || (name === 'incidents' && !('about' in parameters && parameters.about))
    const untilMs = systemClock.nowMs() + maxAnalysisMs
    for (const one of names)
      await analyzeStored({ databaseUrl, clock: systemClock, reader: masked, signal, onlyEtcd, untilMs }, one)
  }
  return {
    async request(name, parameters) {
      signal.throwIfAborted()
      await analyzeFor(name, parameters)
      return (await queries[name]())(scope(), checkedInput(name, parameters))
    },
    async *download(name, parameters, onCaveats) {
      await analyzeFor(name, parameters)
      const { pieces, caveats } = await downloads[name](scope(), checkedInput(name, parameters))
      onCaveats?.(caveats)
      yield* pieces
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
    async acceptRole(cluster) {
      const { acceptRole } = await import('../../query/service/acceptRole')
      const operator = await openOperatorWriter({ databaseUrl, clock: systemClock })
      return acceptRole({ ...scope(), operator }, { cluster }).finally(() => operator.close())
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
