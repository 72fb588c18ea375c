import { workerData } from 'node:worker_threads'
import { openClusterView } from '../alerts'
import { builtInRules } from '../alerts/builtin'
import { type EngineSettings, runAlertEngine } from '../alerts/engine'
import { withoutBackfill } from '../alerts/engine/withoutBackfill'
import { demoClusterName } from '../config/clusters/demoCluster'
import { logFormat } from '../config/server/logFormat'
import type { Settings } from '../config/settings'
import { logLine as log, openLog } from '../core/log'
import { steadyClock } from '../core/time/steadyClock'
import { runRecorders } from '../history/analysis/runRecorders'
import { maskedReader } from '../redaction/maskedReader'
import { openAlertStores } from '../store'
import { runChild } from './childEntry'
import { receiveSettings } from './childSettings'
import { loadFingerprintKey } from './dataFolder'
import type { AlertThreadData } from './messages'
import { prepareNotifier } from './prepareNotifier'
import { startTracing } from './startTracing'

/** The entry point of the main process's thread that evaluates rules and sends notifications. */
runChild(async (child) => {
  openLog('alerts', logFormat(process.env))
  const { owner, storePort }: AlertThreadData = workerData
  // The port closes when the database thread fails. `exit` ends only this thread, which restarts with a new port.
  storePort.once('close', () => process.exit(1))
  const received = await receiveSettings(child)
  if (received === null) return
  let { settings } = received
  let configured = engineSettingsOf(settings)
  const endTracing = await startTracing('alerts', process.env)
  const stores = await openAlertStores({ databaseUrl: settings.databaseUrl, clock: steadyClock }, storePort)
  const fingerprintKey = loadFingerprintKey(settings)
  const reader = maskedReader(stores.reader, () => settings.clusters, fingerprintKey)
  const liveReader = withoutBackfill(reader, (name) =>
    settings.clusters.some((cluster) => cluster.name === name && cluster.prometheus !== undefined),
  )
  const notifier = prepareNotifier({ settings, reader, writer: stores.outbox, clock: steadyClock, log })
  const engine = runAlertEngine({
    reader,
    store: stores.alerts,
    clock: steadyClock,
    signal: child.signal,
    owner,
    builtins: builtInRules,
    settings: () => configured,
    openView: (cluster) => openClusterView(liveReader, cluster),
    runAsCoordinator: notifier.run,
    runWithLeases: (share) =>
      runRecorders({
        ...share,
        reader,
        store: stores.incidents,
        index: stores,
        clock: steadyClock,
        signal: child.signal,
        log,
      }),
    log,
  })
  const reloads = received.follow((next) => {
    settings = next
    configured = engineSettingsOf(next)
    notifier.configure(next)
  })
  await Promise.all([engine, reloads])
  await stores.close()
  await endTracing()
})

function engineSettingsOf({ demo, clusters, alerts }: Settings): EngineSettings {
  return {
    clusters: demo ? [demoClusterName] : clusters.map(({ name }) => name),
    rules: alerts.rules.map(({ rule }) => rule),
    intervalMs: alerts.intervalMs,
  }
}
