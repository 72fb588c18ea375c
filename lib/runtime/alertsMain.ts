import { openClusterView } from '../alerts'
import { builtInRules } from '../alerts/builtin'
import { runAlertEngine } from '../alerts/engine'
import { demoClusterName } from '../config/demoCluster'
import { logFormat } from '../config/logFormat'
import { logLine as log, openLog } from '../core/log'
import { ownerName } from '../core/ownerName'
import { steadyClock } from '../core/steadyClock'
import { maskedReader } from '../query/redaction/maskedReader'
import { openAlertStores } from '../store'
import { runChild } from './childEntry'
import { loadFingerprintKey } from './dataFolder'
import { prepareNotifier } from './prepareNotifier'
import { readSettings } from './readSettings'
import { startTracing } from './startTracing'

/**
 * The process that evaluates the rules and sends what they say. It reads the record as the pages do and shares nothing
 * with the collector, whose silence is one of the things that it tells of.
 */
runChild(async ({ signal, report }) => {
  openLog('alerts', logFormat(process.env))
  const { settings } = readSettings(process.env)
  const { databaseUrl } = settings
  const endTracing = await startTracing('alerts', process.env)
  const stores = await openAlertStores(databaseUrl)
  const reader = maskedReader(stores.reader, settings.clusters, loadFingerprintKey(settings))
  const notifier = prepareNotifier({ settings, reader, writer: stores.outbox, clock: steadyClock, log })
  report({ type: 'ready' })
  await runAlertEngine({
    reader,
    store: stores.alerts,
    clock: steadyClock,
    signal,
    owner: ownerName(),
    clusters: settings.demo ? [demoClusterName] : settings.clusters.map((cluster) => cluster.name),
    builtins: builtInRules,
    settingsRules: settings.alerts.rules.map(({ rule }) => rule),
    intervalMs: settings.alerts.intervalMs,
    openView: (cluster) => openClusterView(reader, cluster),
    alongside: notifier.run,
    onSteps: notifier.wake,
    log,
  })
  await stores.close()
  await endTracing()
})
