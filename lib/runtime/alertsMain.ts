import { openClusterView } from '../alerts'
import { builtInRules } from '../alerts/builtin'
import { type EngineSettings, runAlertEngine } from '../alerts/engine'
import { demoClusterName } from '../config/clusters/demoCluster'
import { logFormat } from '../config/server/logFormat'
import type { Settings } from '../config/settings'
import { logLine as log, openLog } from '../core/log'
import { ownerName } from '../core/system/ownerName'
import { steadyClock } from '../core/time/steadyClock'
import { maskedReader } from '../query/redaction/maskedReader'
import { openAlertStores } from '../store'
import { runChild } from './childEntry'
import { receiveSettings } from './childSettings'
import { loadFingerprintKey } from './dataFolder'
import { prepareNotifier } from './prepareNotifier'
import { startTracing } from './startTracing'

/**
 * The entry point of the process that evaluates rules and sends notifications. It shares only the database with the
 * collector, so that it can report a dead collector.
 */
runChild(async (child) => {
  openLog('alerts', logFormat(process.env))
  const received = await receiveSettings(child)
  if (received === null) return
  let { settings } = received
  let configured = engineSettingsOf(settings)
  const endTracing = await startTracing('alerts', process.env)
  const stores = await openAlertStores(settings.databaseUrl)
  const reader = maskedReader(stores.reader, () => settings.clusters, loadFingerprintKey(settings))
  const notifier = prepareNotifier({ settings, reader, writer: stores.outbox, clock: steadyClock, log })
  child.report({ type: 'ready' })
  const engine = runAlertEngine({
    reader,
    store: stores.alerts,
    clock: steadyClock,
    signal: child.signal,
    owner: ownerName(),
    builtins: builtInRules,
    settings: () => configured,
    openView: (cluster) => openClusterView(reader, cluster),
    runAsCoordinator: notifier.run,
    onTransitions: notifier.wake,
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
