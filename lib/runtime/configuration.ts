import { resolveSrv } from 'node:dns/promises'
import { describeChanges, reloadedSettings, settingsNeedingRestart } from '../config/changedSettings'
import { withDiscoveredEndpoints } from '../config/clusters/discovery'
import { savedClustersPath } from '../config/clusters/savedClusters'
import { readText } from '../config/environment'
import { type FileContents, withFileContents } from '../config/file/namedFile'
import { loadSettings } from '../config/loadSettings'
import type { Settings } from '../config/settings'
import { unknownVariableWarnings } from '../config/unknownVariables'
import type { ConfigurationStatus } from '../contract'
import type { Clock } from '../core/clock'
import { errorMessage, isTransient } from '../core/errors'
import type { Log } from '../core/log'
import { timeOf } from '../core/time/instant'
import { checkSettingsRules, settingsNotes } from './checkSettingsRules'
import { type FileVersions, readFileVersions } from './fileVersions'
import type { ConfigureMessage, SettingsInput } from './messages'

type Context = Pick<SettingsInput, 'variables' | 'cwd' | 'defaultDatabase'>
type Listener = (settings: Settings, before: Settings) => void | Promise<void>

/** The configuration of the main process. A reload replaces it only after the whole file has passed validation. */
export interface Configuration {
  readonly settings: Settings
  readonly status: ConfigurationStatus
  /** Lets a child process compute the same settings. */
  readonly inputs: Pick<ConfigureMessage, 'started' | 'reloaded'>
  /** Makes default links use the port that the web server opened. Children that already run keep the old links. */
  setListeningPort(port: number): void
  /** Listeners run in the order in which they were added. */
  onReload(listener: Listener): void
  /** Never rejects. Calls that overlap run one after the other. */
  reload(): Promise<void>
  /** Reloads when the configuration file, a file that it names, or the saved clusters change. */
  watch(signal: AbortSignal): Promise<void>
}

const pollMs = 1_000
/** Each watched file lengthens the poll interval by this much, because a fleet can have thousands of certificates. */
const pollMsPerFile = 1
const dnsRetryMs = 30_000

/** Rejects if the configuration is invalid. */
export async function openConfiguration(context: Context, clock: Clock, log: Log): Promise<Configuration> {
  const started: SettingsInput = { ...context, files: new Map(), srvRecords: new Map() }
  let reloaded: SettingsInput | null = null
  // The warnings also follow a failure, because a misspelled variable can be its cause.
  let settings = await load(started, started.srvRecords, log).finally(() => {
    for (const warning of unknownVariableWarnings(context.variables, started.files)) log(warning, 'warn')
  })
  const file = readText(context.variables, 'ETCDSCOPE_CONFIG')
  let status: ConfigurationStatus = { file, loadedAt: timeOf(clock.nowMs()), error: null, needsRestart: [] }
  /** The files that the last load tried to read. A missing file is included, so that creating it causes a reload. */
  let files: FileContents = started.files
  let retryAtMs = Number.POSITIVE_INFINITY
  let queue = Promise.resolve()
  const listeners: Listener[] = []

  async function tryLoad(input: SettingsInput): Promise<Settings | null> {
    retryAtMs = Number.POSITIVE_INFINITY
    try {
      return await load(input, (reloaded ?? started).srvRecords, log)
    } catch (error) {
      if (isTransient(error)) retryAtMs = clock.nowMs() + dnsRetryMs
      status = { ...status, error: errorMessage(error) }
      log(`The configuration was not reloaded, and the previous one stays in effect: ${status.error}`, 'error')
      return null
    } finally {
      files = input.files
    }
  }

  async function reloadNow(): Promise<void> {
    const input: SettingsInput = { ...started, files: new Map(), srvRecords: new Map() }
    const read = await tryLoad(input)
    if (read === null) return
    if (file === null && ![...settings.clusters, ...read.clusters].some(({ isSaved }) => isSaved))
      log('There is no configuration file. Changes to environment variables need a restart.')
    const before = settings
    settings = reloadedSettings(before, read)
    reloaded = input
    status = { file, loadedAt: timeOf(clock.nowMs()), error: null, needsRestart: settingsNeedingRestart(before, read) }
    for (const listener of listeners) {
      try {
        await listener(settings, before)
      } catch (error) {
        log(`A part of the new configuration could not be applied: ${errorMessage(error)}`, 'error')
      }
    }
    log(`Configuration reloaded: ${describeChanges(before, settings).join('; ') || 'nothing to apply'}.`)
    if (status.needsRestart.length > 0)
      log(`Restart etcdscope to apply these settings: ${status.needsRestart.join(', ')}.`, 'warn')
  }

  function setListeningPort(port: number): void {
    if (port === settings.port) return
    started.listeningPort = port
    const { alerts } = withFileContents(started.files, () => loadSettings(started.variables, started))
    const notify = { ...settings.alerts.notify, externalUrl: alerts.notify.externalUrl }
    settings = { ...settings, alerts: { ...settings.alerts, notify } }
  }

  const reload = () => {
    queue = queue.then(reloadNow)
    return queue
  }

  /** Polls the files by path, because change events get lost with symlink swaps, renames and network file systems. */
  async function watch(signal: AbortSignal): Promise<void> {
    let previous: FileVersions | null = null
    let compared: FileVersions | null = null
    while (!signal.aborted) {
      await clock.sleep(pollMs + files.size * pollMsPerFile, signal)
      const current = await readFileVersions(file === null ? [savedClustersPath(settings.dataDir)] : [...files.keys()])
      // The reload waits until two polls agree, because a file may still be being written.
      const isSettled = current.id === previous?.id
      previous = current
      const isRetry = clock.nowMs() >= retryAtMs
      if (signal.aborted || !isSettled || (current.id === compared?.id && !isRetry)) continue
      compared = current
      await queue
      if (isRetry || !(await current.match(files))) await reload()
    }
  }

  return {
    get settings() {
      return settings
    },
    get status() {
      return status
    },
    get inputs() {
      return { started, reloaded }
    },
    setListeningPort,
    onReload: (listener) => void listeners.push(listener),
    reload,
    watch,
  }
}

/** Loads the settings and saves the files and DNS records it read in `input`. `known` has fallback DNS records. */
async function load(input: SettingsInput, known: SettingsInput['srvRecords'], log: Log): Promise<Settings> {
  const settings = checkSettingsRules(withFileContents(input.files, () => loadSettings(input.variables, input)))
  for (const note of settingsNotes(settings)) log(note, 'warn')
  return withDiscoveredEndpoints(settings, async (service) => {
    const records = await resolveSrv(service).catch((error: unknown) => known.get(service) ?? Promise.reject(error))
    input.srvRecords.set(service, records)
    return records
  })
}

/** Computes the settings in a child process, without reading a file or asking DNS. */
export function settingsFrom(input: SettingsInput): Promise<Settings> {
  const settings = checkSettingsRules(withFileContents(input.files, () => loadSettings(input.variables, input)))
  return withDiscoveredEndpoints(settings, async (service) => input.srvRecords.get(service) ?? [])
}
