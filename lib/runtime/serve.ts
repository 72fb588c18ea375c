import { hostname } from 'node:os'
import { join } from 'node:path'
import { createAccess } from '../access/access'
import { ownerLinkPath } from '../access/ownerCredentials'
import { createSignInLink, hasAdmin } from '../access/signInLink'
import { withQuotes } from '../alerts/quotes/withQuotes'
import { pluginCredentials } from '../apiserver/pluginCredentials'
import { demoCluster, demoClusterName } from '../config/clusters/demoCluster'
import { readFlag } from '../config/environment'
import { displayDatabaseUrl } from '../config/server/databaseUrl'
import { listenerUrl } from '../config/server/listenAddress'
import type { ClusterSettings, Settings } from '../config/settings'
import type { Clock } from '../core/clock'
import { AppError } from '../core/errors'
import type { Log } from '../core/log'
import { isLoopback } from '../core/system/loopback'
import { ownerName } from '../core/system/ownerName'
import { shareAcceptedTime } from '../core/time/steadyClock'
import { createHostPolicy } from '../http/hostPolicy'
import { RejectedBatches } from '../http/rejectedBatches'
import { newestSeq } from '../live'
import { provideServerContext, updateServerContext } from '../query/service/serverContext'
import { maskedReader } from '../redaction/maskedReader'
import { sealOpener } from '../redaction/sealOpener'
import { announceCommit, openReader, openServerStores, openWriter, type ServerStores, type StoreReader } from '../store'
import { withAddressMasking } from './addressMasking'
import type { Configuration } from './configuration'
import { announceInstance } from './connect/runningInstance'
import { webConnector } from './connect/webConnector'
import { loadFingerprintKey, loadSecretKeys, prepareDataFolder, provideFingerprintKey } from './dataFolder'
import { setDefaultRetention } from './defaultRetention'
import { type DemoProcess, startDemoProcess } from './demoProcess'
import { deleteDemoHistory, demoMessageFor, untilDemoIsRecorded } from './demoStart'
import { forwardJobCommits } from './forwardJobCommits'
import { keepDiskReserve, unlessUnwritable } from './fullDisk'
import { largeValueThread } from './largeValues'
import { logRedactionWarnings } from './logRedactionWarnings'
import type { AlertThreadData, ChildReport, ConfigureMessage } from './messages'
import { loadOwnerKey } from './ownerKey'
import { mayLogLink, recognizesBrowser } from './ownerLink'
import { makeDatabasePrivate } from './privateDatabase'
import { reencryptSecrets } from './reencryptSecrets'
import { renewSeals } from './renewSeals'
import { addressLine, clusterLine, dataLine, firstAdminLine, openWarning, ownerLinkLine } from './startupLines'
import { startProcess, startThread, superviseChild } from './supervisedChild'
import { watchStorage } from './watchStorage'
import { startWebServer } from './webServer'

export interface ServeOptions {
  readonly configuration: Configuration
  readonly env: NodeJS.ProcessEnv
  /** The directory that contains `.next` and `dist`. */
  readonly projectDir: string
  readonly version: string
  readonly dev: boolean
  readonly clock: Clock
  readonly log: Log
  /** Called once the dashboard serves pages. `link` is null unless the owner's browser needs one. */
  readonly onServing: (dashboard: { url: string; link: string | null }, reader: StoreReader) => void
  /** Called once if a component fails in a way that needs user action. */
  readonly onFatal: (error: Error) => void
}

export interface RunningServer {
  /** Stops the web server, collector, demo and alert engine in order, within about 5 s. It is idempotent. */
  stop(): Promise<void>
  reload(): void
}

/** Starts the components of the configured role in dependency order. */
export async function serve(options: ServeOptions): Promise<RunningServer> {
  const { configuration, clock, log } = options
  const { settings } = configuration
  const closers: (() => Promise<void>)[] = []
  let stopped: Promise<void> | null = null
  const stop = () => {
    stopped ??= (async () => {
      for (const close of closers.toReversed()) await close()
    })()
    return stopped
  }
  try {
    prepareDataFolder(settings.dataDir)
    makeDatabasePrivate(settings.databaseUrl, log)
    // Opening a writer creates and migrates the database.
    const writer = await openWriter({ databaseUrl: settings.databaseUrl, clock, log })
    await provideFingerprintKey(settings, writer).finally(() => writer.close())
    closers.push(keepDiskReserve(settings.databaseUrl, clock, log))
    // The demo starts first, because generating its history takes longer than everything else.
    const demo = settings.demo && settings.role !== 'web' ? await startDemo(options) : null
    if (demo !== null) closers.push(demo.stop)
    // The `web` role has no local collector to announce commits, so it polls the database more often.
    const pollMs = settings.role === 'web' ? 250 : 1_000
    let isStarting = true
    const opening = openServerStores({ databaseUrl: settings.databaseUrl, pollMs, isStarting: () => isStarting, log })
    // Next.js loads while the store threads start. The web server reports a failure to load it.
    if (settings.role !== 'collector') import('next').catch(() => {})
    const stores = await opening
    closers.push(stores.close)
    await unlessUnwritable(
      setDefaultRetention(settings, stores, clock, log),
      'New clusters have no retention policy.',
      log,
    )
    await unlessUnwritable(
      reencryptSecrets(stores, loadSecretKeys(settings), log),
      'Channel secrets still need the old key.',
      log,
    )
    await unlessUnwritable(
      renewSeals(stores.reader, settings, loadSecretKeys(settings), options),
      'Sealed credentials still need the old key.',
      log,
    )
    // This listener comes before the collector's, which would create the new clusters without a policy.
    configuration.onReload(async (next, before) => {
      const clusters = newClusters(next, before)
      await setDefaultRetention({ ...next, clusters }, stores, clock, log)
    })
    const alerting = settings.role === 'web' ? null : prepareAlerting(options, stores)
    if (alerting !== null) {
      closers.push(alerting.stop, startCollection(options, demo, alerting.onHistoryReady))
      const secretKeys = loadSecretKeys(settings)
      closers.push(logRedactionWarnings({ configuration, reader: stores.reader, secretKeys, clock, log }))
    }
    if (settings.role === 'collector') {
      alerting?.onLinksKnown()
      log(dataLine(settings))
    } else closers.push(...(await startWeb(options, demo, stores, alerting)))
    const watching = new AbortController()
    void configuration.watch(watching.signal)
    const dropDemo = (now: Settings) => void deleteDemoHistory(now, stores, clock, log, watching.signal)
    dropDemo(settings)
    configuration.onReload(dropDemo)
    closers.push(async () => watching.abort())
    isStarting = false
    return { stop, reload: () => void (stopped ?? configuration.reload()) }
  } catch (error) {
    await stop()
    throw error
  }
}

const newClusters = (next: Settings, before: Settings) => next.clusters.filter((one) => !before.clusters.includes(one))

function handleReport(name: string, report: ChildReport, { log, onFatal }: ServeOptions): void {
  if (report.type === 'commit') announceCommit(report.topics)
  if (report.type === 'clock') shareAcceptedTime(report.nowMs)
  if (report.type !== 'failed') return
  if (report.permanent) onFatal(new AppError('INTERNAL', report.message))
  else log(`${name}: ${report.message}`, 'error')
}

/**
 * Starts everything that sends notifications once their links are known, which needs the web server's port. In the
 * demo, the alert engine also waits for the generated history, and takes over the generated alerts.
 */
function prepareAlerting(options: ServeOptions, stores: ServerStores) {
  const { configuration, clock, log } = options
  let isHistoryReady = !configuration.settings.demo
  let areLinksKnown = false
  let alerts: ReturnType<typeof startAlerts> | undefined
  let stopWatching: (() => Promise<void>) | undefined
  function startWhatIsReady(): void {
    if (!areLinksKnown) return
    stopWatching ??= watchStorage({ configuration, reader: stores.reader, clock, log })
    if (isHistoryReady) alerts ??= startAlerts(options, stores)
  }
  return {
    onLinksKnown(): void {
      areLinksKnown = true
      startWhatIsReady()
    },
    onHistoryReady(): void {
      isHistoryReady = true
      startWhatIsReady()
    },
    async stop(): Promise<void> {
      await stopWatching?.()
      await alerts?.stop()
    },
  }
}

/** Starts the alert engine in a thread, where it cannot delay pages and outlives the collector (ADR 0033). */
function startAlerts(options: ServeOptions, stores: ServerStores) {
  // A restarted thread reuses this owner name, so it does not have to wait for its previous leases to expire.
  const owner = ownerName()
  const alerts = superviseChild({
    name: 'alert engine',
    start() {
      const workerData: AlertThreadData = { owner, storePort: stores.connect() }
      return startThread(join(options.projectDir, 'dist/alerts.js'), {
        env: options.env,
        workerData,
        transferList: [workerData.storePort],
        resourceLimits: { maxYoungGenerationSizeMb: 6 },
      })
    },
    message: (): ConfigureMessage => ({ ...options.configuration.inputs, demoEndpoints: null }),
    // No failure of the alert engine stops the web server.
    onReport: (report) => report.type === 'failed' && options.log(`alerts: ${report.message}`, 'error'),
    clock: options.clock,
    log: options.log,
  })
  options.configuration.onReload(alerts.configure)
  return alerts
}

async function startDemo(options: ServeOptions): Promise<DemoProcess> {
  const { configuration, clock, log } = options
  // The demo does not wait for the store's threads, which take a second to start.
  const reader = await openReader({ databaseUrl: configuration.settings.databaseUrl })
  const message = await demoMessageFor(configuration.settings, reader, clock, log).finally(() => reader.close())
  return startDemoProcess({
    ...options,
    dataDir: configuration.settings.dataDir,
    message,
    onReport: (report) => handleReport('demo', report, options),
  })
}

/** Starts the collector, and returns a function that stops it. In demo mode, it waits for the demo's endpoints. */
function startCollection(options: ServeOptions, demo: DemoProcess | null, onDemoReady: () => void) {
  const { configuration, clock, log } = options
  const logClusters = (clusters: readonly ClusterSettings[]) => {
    for (const cluster of clusters) log(clusterLine(cluster))
  }
  const startCollector = () =>
    superviseChild({
      name: 'collector',
      start: () => forwardJobCommits(startProcess(join(options.projectDir, 'dist/collector.js'), options.env)),
      message: (): ConfigureMessage => ({
        ...configuration.inputs,
        demoEndpoints: demo?.endpoints ?? null,
        pluginCredentials,
      }),
      onReport: (report) => handleReport('collector', report, options),
      clock,
      log,
    })
  if (demo === null) logClusters(configuration.settings.clusters)
  let collector = startCollector()
  let isStopped = false
  configuration.onReload(async (next, before) => {
    if (next.demo) return
    if (!before.demo) {
      logClusters(newClusters(next, before))
      return collector.configure()
    }
    // The first real cluster replaces the demo.
    await collector.stop()
    void demo?.stop()
    if (isStopped) return
    onDemoReady()
    logClusters(next.clusters)
    collector = startCollector()
  })
  let hadEndpoints = false
  demo?.onEndpoints(async (endpoints) => {
    if (isStopped || !configuration.settings.demo) return
    onDemoReady()
    logClusters([demoCluster(endpoints)])
    if (!hadEndpoints) {
      hadEndpoints = true
      return collector.configure()
    }
    // A restarted demo has different ports, which requires a restart of the collector.
    await collector.stop()
    if (!isStopped && configuration.settings.demo) collector = startCollector()
  })
  return () => {
    isStopped = true
    return collector.stop()
  }
}

async function startWeb(
  options: ServeOptions,
  demo: DemoProcess | null,
  stores: ServerStores,
  alerting: ReturnType<typeof prepareAlerting> | null,
): Promise<(() => Promise<void>)[]> {
  const { configuration, clock, log } = options
  const { settings } = configuration
  const { reader } = stores
  const { operator, access: accessStore, audit: auditStore } = await stores.openForWeb()
  const [fingerprintKey, keys] = [loadFingerprintKey(settings), loadSecretKeys(settings)]
  const isFile = settings.databaseUrl.startsWith('file:')
  const databaseUrl = isFile ? settings.databaseUrl : displayDatabaseUrl(settings.databaseUrl)
  const largeValues = largeValueThread({
    databaseUrl: settings.databaseUrl,
    version: options.version,
    fingerprintKey,
    secretKeys: keys,
  })
  let isDemoStarting = demo !== null
  // Query caches are keyed by reader. Creating a reader on reload discards results that predate a new redaction rule.
  const reloadable = ({ clusters, alerts, demo: isDemo }: Settings) => ({
    reader: withQuotes(maskedReader(reader, clusters, fingerprintKey), clock, log),
    answerElsewhere: largeValues.answerWith(clusters),
    sealOpener: sealOpener(reader, clusters, fingerprintKey, keys),
    audit: withAddressMasking(clusters, auditStore),
    notify: { keys, settings: alerts.notify },
    settings: {
      databaseUrl,
      clusters: isDemo ? [{ name: demoClusterName, endpoints: [] }] : clusters,
      groups: settings.access.groups,
      demoStep: () => (isDemo && isDemoStarting ? demo?.step : undefined),
    },
  })
  const watched = () => (demo?.endpoints ? [demoCluster(demo.endpoints)] : configuration.settings.clusters)
  // The import is lazy because the gRPC libraries take 15 MiB, and few pages query etcd directly.
  const liveEtcd = async () => (await import('./liveEtcd')).createLiveEtcd(watched, clock, reader)
  const names = createHostPolicy({ ...settings, machineName: hostname() })
  const rejected = new RejectedBatches(log)
  const externalUrl = settings.externalUrls.find((url) => url.startsWith('https:')) ?? settings.externalUrls[0] ?? null
  const { signIn, ownerOnly } = settings.access
  const ownerKey = ownerOnly ? loadOwnerKey(settings.dataDir, log) : null
  // The demo also runs on a database that has the history, rules and silences of real clusters.
  const publicDemo = async () =>
    configuration.settings.demo && (await reader.clusters()).every((row) => row.demo) ? demoClusterName : null
  const withdraw = provideServerContext({
    webhook: { externalUrl, needsToken: signIn || ownerOnly, rejected },
    ...reloadable(settings),
    configuration: () => configuration.status,
    cancellable: stores.cancellable,
    operator,
    access: createAccess({ store: accessStore, operator, clock, settings: settings.access, log, ownerKey, publicDemo }),
    etcd: {
      leases: async (...args) => (await liveEtcd()).leases(...args),
      users: async (...args) => (await liveEtcd()).users(...args),
      survey: async (name) => (await liveEtcd()).survey(name),
      check: async (input) => (await liveEtcd()).check(input),
    },
    connector: webConnector(configuration, options.env, reader, clock),
    version: options.version,
    startedAtMs: clock.nowMs(),
    names,
  })
  configuration.onReload((next) => updateServerContext(reloadable(next)))
  const stopped = new AbortController()
  if (demo !== null) {
    void untilDemoIsRecorded(
      () => demo.endpoints !== null || !configuration.settings.demo,
      reader,
      clock,
      stopped.signal,
    ).then(() => {
      isDemoStarting = false
      // Replace the reader to discard query results that were cached while the demo's history was incomplete.
      if (!stopped.signal.aborted) updateServerContext(reloadable(configuration.settings))
    })
  }
  const stopServing = async () => {
    stopped.abort()
    withdraw()
    await largeValues.close()
  }
  try {
    const web = await startWebServer({
      ...settings,
      names,
      rejected,
      log,
      clock,
      version: options.version,
      projectDir: options.projectDir,
      dev: options.dev,
      onListening(port) {
        configuration.setListeningPort(port)
        updateServerContext(reloadable(configuration.settings))
        alerting?.onLinksKnown()
      },
      streamPosition: async () => newestSeq(await reader.changeCounters()),
    })
    if (web.port !== settings.port && settings.port !== 0) {
      log(`  note      port ${settings.port} is already in use, using ${web.port} instead`)
    }
    log(addressLine({ ...settings, port: web.port }))
    const url = settings.externalUrls[0] ?? listenerUrl({ ...settings, port: web.port })
    if (signIn && !(await hasAdmin(accessStore))) {
      // Each replica prints its own link, and the reader of the logs can open any of them.
      const link = createSignInLink(operator, null, clock.nowMs(), { keepsOthers: true })
      const logged = link.then(({ path }) => log(firstAdminLine(url, path)))
      await unlessUnwritable(logged, 'The link for the first admin was not created.', log)
    }
    const newLink = () => ownerKey && `${url}${ownerLinkPath(ownerKey, clock.nowMs())}`
    const needsLink = !recognizesBrowser(options.env)
    if (ownerOnly) log(ownerLinkLine(mayLogLink(needsLink) ? newLink() : null))
    if (!signIn && !isLoopback(settings.host)) log(openWarning(), 'warn')
    log(dataLine(settings))
    options.onServing({ url, link: needsLink ? newLink() : null }, reader)
    // With ETCDSCOPE_DEMO, this instance would ignore a cluster that `etcdscope connect` saves.
    if (readFlag(options.env, 'ETCDSCOPE_DEMO')) return [stopServing, web.stop]
    const withdrawInstance = announceInstance(
      settings.dataDir,
      {
        url: listenerUrl({ ...settings, port: web.port }),
        configFile: configuration.status.file,
        ownerOnly,
        fixedClusters: settings.clusters.flatMap(({ name, isSaved }) => (isSaved ? [] : name)),
      },
      log,
    )
    return [stopServing, web.stop, withdrawInstance]
  } catch (error) {
    await stopServing()
    throw error
  }
}
