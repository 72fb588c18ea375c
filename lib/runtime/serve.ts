import { hostname } from 'node:os'
import { join } from 'node:path'
import { createAccess } from '../access/access'
import { hasAdmin, makeSignInLink } from '../access/signInLink'
import { shownDatabase } from '../config/databaseUrl'
import { demoCluster, demoClusterName } from '../config/demoCluster'
import type { ClusterSettings, Settings } from '../config/settings'
import type { Clock } from '../core/clock'
import { ScopeError } from '../core/errors'
import type { Log } from '../core/log'
import { isLoopback } from '../core/loopback'
import { createOwnNames } from '../http/ownNames'
import { RejectedBatches } from '../http/rejectedBatches'
import { newestSeq } from '../live'
import { maskedReader } from '../query/redaction/maskedReader'
import { provideServing } from '../query/service/serving'
import { openServerStores, type ServerStores } from '../store'
import { addressLine, addressOf, clusterLine, dataLine, firstAdminLine, openWarning } from './announce'
import { checkSettingsRules } from './checkSettingsRules'
import { loadFingerprintKey, loadSecretKeys, prepareDataFolder } from './dataFolder'
import { createEtcdNow } from './etcdNow'
import { keepAddressesBy } from './keptAddresses'
import { prepareDatabase } from './prepareDatabase'
import { renewSecrets } from './renewSecrets'
import { type SupervisedChild, superviseChild } from './supervisedChild'
import { tellRedaction } from './tellRedaction'
import { watchStorage } from './watchStorage'
import { startWebServer } from './webServer'

export interface ServeOptions {
  readonly settings: Settings
  readonly env: NodeJS.ProcessEnv
  /** Where `.next` and `dist` lie. */
  readonly projectDir: string
  readonly version: string
  readonly dev: boolean
  readonly clock: Clock
  readonly log: Log
  /** Called once when a part failed in a way that only a person can mend. */
  readonly onFatal: (error: Error) => void
}

export interface Service {
  /** The pages, then the collector, the demo and the alert engine. Idempotent, about five seconds at most. */
  stop(): Promise<void>
}

/** The clusters with their addresses, as they are known now: the demo's comes when it has started. */
interface Watched {
  clusters: readonly ClusterSettings[]
}

/** Starts what the role asks for, in an order in which each part finds what it needs. */
export async function serve(options: ServeOptions): Promise<Service> {
  const { settings, clock, log } = options
  const closers: (() => Promise<void>)[] = []
  const watched: Watched = { clusters: settings.clusters }
  let stopped: Promise<void> | null = null
  const stop = () => {
    stopped ??= (async () => {
      for (const close of closers.toReversed()) await close()
    })()
    return stopped
  }
  try {
    checkSettingsRules(settings)
    prepareDataFolder(settings.dataDir)
    loadFingerprintKey(settings)
    await prepareDatabase(settings, clock, log)
    const stores = await openServerStores({ databaseUrl: settings.databaseUrl })
    closers.push(stores.close)
    await renewSecrets(stores, loadSecretKeys(settings), log)
    if (settings.role !== 'web') closers.push(startAlerts(options), ...startCollection(options, watched))
    if (settings.role !== 'web') {
      const { reader } = stores
      closers.push(tellRedaction({ ...settings, reader, clock, log }), watchStorage({ settings, reader, clock, log }))
    }
    if (settings.role !== 'collector') closers.push(...(await startWeb(options, watched, stores)))
    else log(dataLine(settings))
    return { stop }
  } catch (error) {
    await stop()
    throw error
  }
}

/** The engine of the alert rules. It outlives the collector, whose silence it tells of. */
function startAlerts(options: ServeOptions): () => Promise<void> {
  const alerts = superviseChild({
    name: 'alert engine',
    script: join(options.projectDir, 'dist/alerts.js'),
    // Names are resolved in threads that wait for dead name servers: enough of them, so that no channel waits for another.
    env: { ...options.env, UV_THREADPOOL_SIZE: '16' },
    greeting: () => null,
    onReport: (report) => {
      if (report.type !== 'failed') return
      if (report.permanent) options.onFatal(new ScopeError('INTERNAL', report.message))
      else options.log(`alerts: ${report.message}`, 'error')
    },
    clock: options.clock,
    log: options.log,
    stopWithinMs: 2500,
  })
  return alerts.stop
}

/** The demo, where asked for, and the collector, which waits for the demo's endpoints. */
function startCollection(options: ServeOptions, watched: Watched): (() => Promise<void>)[] {
  const { settings, clock, log } = options
  let collector: SupervisedChild | null = null
  let demoEndpoints: string[] | null = null

  const startCollector = (clusters: readonly ClusterSettings[]) => {
    for (const cluster of clusters) log(clusterLine(cluster))
    collector = superviseChild({
      name: 'collector',
      script: join(options.projectDir, 'dist/collector.js'),
      env: options.env,
      greeting: () => ({ type: 'start', demoEndpoints }),
      onReport: (report) => {
        if (report.type !== 'failed') return
        if (report.permanent) options.onFatal(new ScopeError('INTERNAL', report.message))
        else log(`collector: ${report.message}`, 'error')
      },
      clock,
      log,
      stopWithinMs: 2500,
    })
  }
  const stopCollector = async () => collector?.stop()
  if (!settings.demo) {
    startCollector(settings.clusters)
    return [stopCollector]
  }
  const demo = superviseChild({
    name: 'demo',
    script: join(options.projectDir, 'dist/demo.js'),
    env: { ...options.env, ETCDSCOPE_DEMO_DIR: join(settings.dataDir, 'demo') },
    greeting: () => null,
    onReport: (report) => {
      if (report.type === 'failed') {
        if (report.permanent) options.onFatal(new ScopeError('UNSUPPORTED', report.message))
        else log(`demo: ${report.message}`, 'error')
      } else if (report.endpoints !== undefined) {
        // A demo that was started again may have other ports; the collector learns them at its own next start.
        const moved = demoEndpoints !== null && demoEndpoints.join() !== report.endpoints.join()
        demoEndpoints = report.endpoints
        watched.clusters = [demoCluster(report.endpoints)]
        if (moved) void collector?.stop().then(() => startCollector([demoCluster(report.endpoints ?? [])]))
        else if (collector === null) startCollector([demoCluster(report.endpoints)])
      }
    },
    clock,
    log,
    stopWithinMs: 2500,
  })
  return [demo.stop, stopCollector]
}

async function startWeb(
  options: ServeOptions,
  watched: Watched,
  stores: ServerStores,
): Promise<(() => Promise<void>)[]> {
  const { settings, clock, log } = options
  const reader = maskedReader(stores.reader, settings.clusters, loadFingerprintKey(settings))
  const { operator, access: accessStore, audit: auditStore } = await stores.openForWeb()
  const audit = keepAddressesBy(settings.clusters, auditStore)
  const names = createOwnNames({ ...settings, machineName: hostname() })
  const rejected = new RejectedBatches(log)
  const externalUrl = settings.externalUrls.find((url) => url.startsWith('https:')) ?? settings.externalUrls[0] ?? null
  const withdraw = provideServing({
    webhook: { externalUrl, needsToken: settings.access.signIn, rejected },
    reader,
    cancellable: stores.cancellable,
    operator,
    audit,
    access: createAccess({ store: accessStore, operator, clock, settings: settings.access, log }),
    etcd: createEtcdNow(() => watched.clusters, clock, reader),
    notify: { keys: loadSecretKeys(settings), settings: settings.alerts.notify },
    version: options.version,
    startedAtMs: clock.nowMs(),
    settings: {
      databaseUrl: settings.databaseUrl.startsWith('file:')
        ? settings.databaseUrl
        : shownDatabase(settings.databaseUrl),
      clusters: settings.demo ? [{ name: demoClusterName, endpoints: [] }] : settings.clusters,
    },
    names,
  })
  try {
    const web = await startWebServer({
      ...settings,
      names,
      rejected,
      log,
      projectDir: options.projectDir,
      dev: options.dev,
      streamPosition: async () => newestSeq(await reader.pulses()),
    })
    if (web.port !== settings.port && settings.port !== 0) {
      log(`  note      port ${settings.port} is already in use, using ${web.port} instead`)
    }
    log(addressLine({ ...settings, port: web.port }))
    if (settings.access.signIn && !(await hasAdmin(accessStore))) {
      const { path } = await makeSignInLink(operator, null, clock.nowMs())
      log(firstAdminLine(settings.externalUrls[0] ?? addressOf({ ...settings, port: web.port }), path))
    }
    if (!settings.access.signIn && !isLoopback(settings.host)) log(openWarning(), 'warn')
    log(dataLine(settings))
    return [async () => withdraw(), web.stop]
  } catch (error) {
    withdraw()
    throw error
  }
}
