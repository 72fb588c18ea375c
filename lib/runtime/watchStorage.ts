import { statfs } from 'node:fs/promises'
import { hostname } from 'node:os'
import { loadChannels } from '../alerts/notify/channels/loadChannels'
import { type DirectAlert, DirectAlerts } from '../alerts/notify/directAlerts'
import type { Settings } from '../config/settings'
import type { Clock } from '../core/clock'
import { errorMessage } from '../core/errors'
import type { Log } from '../core/log'
import { nextTick } from '../core/time/scheduler'
import { formatBytes } from '../format/units'
import type { ChannelRow, StoreReader } from '../store'
import { JobWaker } from '../store/jobWaker'
import { loadSecretKeys } from './dataFolder'
import { trackStalledRecordings } from './stalledRecordings'

interface Options {
  readonly configuration: { readonly settings: Settings }
  readonly reader: Pick<StoreReader, 'engine' | 'writeError' | 'channels' | 'clusters'>
  readonly clock: Clock
  readonly log: Log
}

const checkEveryMs = 10_000
/** The alert fires only after this long, because a database restart or failover is usually over by then. */
const failingForMs = 20_000

/** Notifies when etcdscope's database fails or its disk is nearly full. Returns a function that stops the checks. */
export function watchStorage({ configuration, reader, clock, log }: Options): () => Promise<void> {
  const { settings } = configuration
  const stop = new AbortController()
  const { externalUrl } = settings.alerts.notify
  const instance = hostname()
  const alerts = new DirectAlerts({
    instance,
    externalUrl,
    log,
    // The senders are imported lazily, because most processes never send a storage alert.
    deliver: async (...message) =>
      (await import('./prepareNotifier')).deliverOf(configuration.settings, clock)(...message),
  })
  const keys = loadSecretKeys(settings)
  let stored: ChannelRow[] = []
  let failingSinceMs: number | null = null
  let workerFailingSinceMs: number | null = null
  /** Set while the alert fires. */
  let stalledOf: ReturnType<typeof trackStalledRecordings> | null = null

  const waker = new JobWaker('settings', clock, stop.signal)
  async function readChannels(): Promise<void> {
    stored = await reader.channels()
  }

  /** Returns why the alert has to stay although the database is writable, or null. */
  async function whyStalled(): Promise<string | null> {
    if (stalledOf === null) return null
    const names = new Set(configuration.settings.clusters.map(({ name }) => name))
    const recorded = (await reader.clusters()).filter(({ name, archivedMs }) => names.has(name) && archivedMs == null)
    const [first, ...others] = stalledOf(recorded, clock.nowMs())
    if (first === undefined) return null
    const more = others.length > 0 ? ` and ${others.length} more` : ''
    return `The database is writable again, but the recording of ${first.name}${more} has not resumed.`
  }

  async function check(): Promise<void> {
    const startedMs = clock.nowMs()
    const writeError = await reader.writeError('locks').catch(errorMessage)
    const cause = writeError ?? (await whyStalled().catch(errorMessage))
    // The stored channels are cached, so that they can still be notified while the database cannot be read.
    if (writeError === null) await waker.runIfAnnounced(readChannels).catch(() => undefined)
    failingSinceMs = cause === null ? null : (failingSinceMs ?? startedMs)
    const firing: DirectAlert[] = []
    if (cause === null) stalledOf = null
    if (failingSinceMs !== null && clock.nowMs() - failingSinceMs >= failingForMs) {
      if (writeError !== null) stalledOf = trackStalledRecordings(clock.nowMs())
      firing.push({
        rule: 'etcdscopeStorageFailing',
        severity: 'critical',
        summary: 'etcdscope cannot write to its database',
        description: `Changes are not recorded, and other alerts may not be sent, until this is fixed. Cause: ${cause}`,
      })
    }
    const clusters = cause === null && reader.engine === 'postgresql' ? await reader.clusters().catch(() => []) : []
    const lost = clusters.filter(({ storageError }) => storageError !== undefined)
    workerFailingSinceMs = lost.length === 0 ? null : (workerFailingSinceMs ?? startedMs)
    if (workerFailingSinceMs !== null && clock.nowMs() - workerFailingSinceMs >= failingForMs) {
      firing.push({
        rule: 'etcdscopeStorageFailing',
        severity: 'critical',
        summary: `etcdscope cannot store the history of ${lost.length} of its ${clusters.length} clusters`,
        description: `They are not recorded, and their rules are not evaluated. ${lost[0]?.name}: ${lost[0]?.storageError}`,
      })
    }
    if (reader.engine === 'sqlite')
      firing.push(...lowSpace(await statfs(settings.dataDir).catch(() => null), settings.dataDir))
    const configured = configuration.settings.alerts.notify.channels
    const channels = await loadChannels({ channels: async () => stored }, keys, configured)
    if (!stop.signal.aborted) await alerts.update(firing, channels, clock.nowMs())
  }

  async function run(): Promise<void> {
    for (; !stop.signal.aborted; await nextTick(clock, checkEveryMs, stop.signal))
      await check().catch((error) => log(`The storage check failed: ${errorMessage(error)}`, 'warn'))
  }
  void run()
  return async () => stop.abort()
}

const lowShare = 0.1
const lowBytes = 2 * 1024 ** 3

export function lowSpace(
  disk: { bsize: number; blocks: number; bavail: number } | null,
  folder: string,
): DirectAlert[] {
  if (disk === null || disk.bavail >= lowShare * disk.blocks || disk.bavail * disk.bsize >= lowBytes) return []
  return [
    {
      rule: 'etcdscopeDiskSpaceLow',
      severity: 'warning',
      summary: `The disk of etcdscope's database has ${formatBytes(disk.bavail * disk.bsize)} free`,
      description: `Recording stops when ${folder} is full. Enlarge the volume, or shorten the retention in Settings, which always keeps the last hour. Retention frees space only inside the database file, so it does not end this warning.`,
    },
  ]
}
