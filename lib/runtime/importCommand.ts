import { resolve } from 'node:path'
import type { ZodType } from 'zod'
import { importAudit } from '../archive/importAudit'
import { importLog } from '../archive/importLog'
import { importMetrics } from '../archive/importMetrics'
import { importSnapshot } from '../archive/importSnapshot'
import { type MetricReadOptions, parseMatch } from '../archive/metrics/importedSeries'
import { clusterDefaults, clusterNamePattern, clusterNameRule } from '../config/clusters/clusterDefaults'
import { combinedRedaction } from '../config/clusters/redactSettings'
import { logMemberName, logTimeZone, retentionClass, retentionPolicy } from '../contract'
import { type Clock, systemClock } from '../core/clock'
import { AppError } from '../core/errors'
import { logLine as log } from '../core/log'
import { reduceV8BackgroundWork } from '../core/system/v8Flags'
import { parseInstant } from '../core/time/instant'
import { formatBytes, formatSpan, plural } from '../format/units'
import { analyzeStored } from '../history/analysis/analyzeStored'
import { clusterOf } from '../history/common/scope'
import { assumedZoneText } from '../logs/parse/times'
import { logTargetOf } from '../query/logs/logTarget'
import {
  type AuditRequest,
  type AuditStore,
  openAuditStore,
  openReader,
  openWriter,
  type StoreReader,
  type StoreWriter,
} from '../store'
import { withAddressMasking } from './addressMasking'
import { loadSecretKeys, prepareDataFolder, provideFingerprintKey } from './dataFolder'
import { logEnvFile, readSettings } from './readSettings'
import { onStopSignals } from './stopSignals'

interface ImportRequest {
  readonly file: string
  readonly cluster: string
}

/** Implements `etcdscope import-snapshot`. Imports can run while a server is running, and can be resumed. */
export async function importSnapshotFile(request: ImportRequest): Promise<void> {
  await runImport(request.cluster, async ({ settings, env, ...context }) => {
    const result = await importSnapshot({
      ...context,
      file: resolve(request.file),
      settings: { name: request.cluster, ...combinedRedaction(settings.clusters) },
      fingerprintKey: await provideFingerprintKey(settings, context.writer),
      secretKey: loadSecretKeys(settings)[0],
      env,
      log,
    })
    const isUpToDate = result.fromRevision > result.throughRevision
    const outcome = isUpToDate ? `already contains everything in ${request.file},` : 'is recorded'
    log(`${request.cluster} ${outcome} up to revision ${result.throughRevision}.`)
    await warnOfPolicy(context.reader, request.cluster)
  })
}

/** An archive keeps everything, unless a policy was set for it in Settings. */
async function warnOfPolicy(reader: StoreReader, name: string): Promise<void> {
  const cluster = await reader.cluster(name)
  const policy = retentionPolicy.safeParse(cluster && (await reader.uiPolicy(cluster))?.policy).data
  if (policy === undefined) return
  const limits = retentionClass.options.flatMap((kind) => {
    const keptMs = policy[`${kind}Ms`]
    return keptMs === null ? [] : `${kind} older than ${formatSpan(keptMs)}`
  })
  if (limits.length === 0) return
  if (policy.maxDatabaseBytes !== null)
    limits.push(`the oldest others of these classes above ${formatBytes(policy.maxDatabaseBytes)}`)
  log(
    `The retention policy of ${name} also applies to imported changes. Every hour, and at the collector's start, it ` +
      `removes ${limits.join(', ')}. Change it in Settings to keep them.`,
    'warn',
  )
}

/** Implements `etcdscope import-metrics`, which imports Prometheus samples. */
export async function importMetricsFile(request: ImportRequest & MetricsFlags): Promise<void> {
  const reading = parseMetricsFlags(request)
  await runImport(request.cluster, async (context) => {
    const { file, cluster } = request
    const result = await importMetrics({ ...context, file: resolve(file), cluster, reading, log })
    const range = [result.fromMs, result.toMs].map((ms) => new Date(ms).toISOString())
    log(
      `${cluster}: imported metrics for ${result.members.join(', ')} from ${range[0]} to ${range[1]} ` +
        `(${samplesText(result.samples)}).`,
    )
    for (const sentence of result.skipped) log(sentence)
  })
}

/** Implements `etcdscope import-audit`, which imports an API server audit log. */
export async function importAuditFile(
  request: ImportRequest & { readonly sourceCluster?: string | undefined },
): Promise<void> {
  await runImport(request.cluster, async ({ settings, store, reader, clock, signal }) => {
    const { file, cluster, sourceCluster } = request
    const keepMs = settings.clusters.find(({ name }) => name === cluster)?.audit?.keepMs ?? clusterDefaults.auditKeepMs
    const keptSinceMs = clock.nowMs() - keepMs
    let [expired, oldestMs] = [0, Number.POSITIVE_INFINITY]
    const onRequest = ({ atMs }: AuditRequest) => {
      if (atMs < keptSinceMs) expired++
      oldestMs = Math.min(oldestMs, atMs)
    }
    const result = await importAudit({
      file: resolve(file),
      cluster,
      sourceCluster,
      onRequest,
      store,
      reader,
      log,
      signal,
    })
    const { stored, doubles, skipped, isJoined } = result
    log(`${cluster}: imported ${plural(stored, 'audit request')}${duplicatesText(doubles)}.`)
    for (const sentence of skipped) log(sentence)
    // Retention does not apply to an archived cluster, which the import has already matched.
    if (isJoined) return
    log('The collector matches the requests to changes in the background, or at its next start.')
    const setting = `the cluster's audit.keep setting (${formatSpan(keepMs)})`
    if (expired === 0)
      return log(`Under ${setting}, the oldest request is kept until ${new Date(oldestMs + keepMs).toISOString()}.`)
    log(
      `${plural(expired, 'request is', 'requests are')} older than ${setting}, and will be removed within an hour ` +
        "or at the collector's next start. To prevent that, raise audit.keep and import the file again.",
      'warn',
    )
  })
}

/** Implements `etcdscope import-log`, which imports the log of one etcd member. */
export async function importLogFile(
  request: ImportRequest & { readonly member: string | undefined; readonly timeZone: string | undefined },
): Promise<void> {
  const [member, timeZone] = [
    checked('member', logMemberName, request.member),
    checked('time-zone', logTimeZone, request.timeZone),
  ]
  await runImport(request.cluster, async ({ settings, store, reader, clock, signal }) => {
    const scope = {
      reader,
      nowMs: clock.nowMs(),
      version: '',
      redacted: Object.fromEntries(settings.clusters.map((one) => [one.name, one])),
    }
    const cluster = await clusterOf(scope, request.cluster)
    const target = logTargetOf(scope, cluster, store)
    const result = await importLog({
      ...target,
      cluster,
      file: resolve(request.file),
      member,
      timeZone,
      nowMs: scope.nowMs,
      signal,
    })
    const { stored, duplicates, dropped, skipped, trimmed } = result
    log(`${cluster.name}: imported ${plural(stored, 'log line')} of ${result.member}${duplicatesText(duplicates)}.`)
    if (dropped > 0) log(`Dropped ${plural(dropped, 'repetitive line')} above the flood limits.`)
    for (const sentence of skipped) log(sentence)
    if (result.advice !== null) log(result.advice)
    if (result.assumedZone !== null)
      log(`The log ${assumedZoneText(result.assumedZone, 'these times are wrong, and other imports need --time-zone')}`)
    if (trimmed > 0) log(`Deleted the oldest ${plural(trimmed, 'line')}, because the cluster exceeded its limit.`)
    // Lines expire only in a configured cluster, and their age counts from the import.
    const configured = settings.clusters.find(({ name }) => name === cluster.name)
    if (configured === undefined || stored === 0) return
    const keepMs = configured.keepLogsMs ?? clusterDefaults.keepLogsMs
    const until = new Date(scope.nowMs + keepMs).toISOString()
    log(`Under the cluster's keepLogs setting (${formatSpan(keepMs)}), the imported lines are kept until ${until}.`)
  })
}

function checked(flag: string, schema: ZodType<string>, value: string | undefined): string | undefined {
  const { data, error } = schema.optional().safeParse(value)
  if (error === undefined) return data
  throw new AppError('BAD_SETTING', `--${flag} must be ${error.issues[0]?.message}.`, { subject: flag })
}

const duplicatesText = (count: number) => (count === 0 ? '' : ` and skipped ${plural(count, 'duplicate')}`)
const samplesText = (count: number) => `${count} ${count === 1 ? 'sample' : 'samples'}`

interface MetricsFlags {
  readonly match: string | undefined
  readonly instance: string | undefined
  readonly time: string | undefined
}

function parseMetricsFlags({ match, instance, time }: MetricsFlags): MetricReadOptions {
  const atMs = time === undefined ? null : parseInstant(time, Date.now(), '--time')
  return { match: parseMatch(match), instance: instance ?? null, atMs }
}

interface ImportContext extends ReturnType<typeof readSettings> {
  readonly store: AuditStore
  readonly writer: StoreWriter
  readonly reader: StoreReader
  readonly clock: Clock
  readonly signal: AbortSignal
}

async function runImport(cluster: string, work: (context: ImportContext) => Promise<void>) {
  const { settings, env } = readSettings(process.env, logEnvFile)
  if (!clusterNamePattern.test(cluster)) {
    throw new AppError('BAD_SETTING', `--cluster: the name must consist of ${clusterNameRule}.`, {
      subject: 'cluster',
    })
  }
  reduceV8BackgroundWork()
  const abort = new AbortController()
  onStopSignals({ onStop: () => abort.abort(), onForce: () => process.exit(130) })
  prepareDataFolder(settings.dataDir)
  const { databaseUrl } = settings
  const writer = await openWriter({ databaseUrl, clock: systemClock, log })
  const reader = await openReader({ databaseUrl })
  const store = withAddressMasking(settings.clusters, await openAuditStore({ databaseUrl, clock: systemClock }))
  const analyze = () => analyzeStored({ databaseUrl, clock: systemClock, reader, signal: abort.signal }, cluster)
  try {
    // Existing data is analyzed first, so that the import counts as later evidence.
    await analyze()
    await work({ settings, env, store, writer, reader, clock: systemClock, signal: abort.signal })
    await analyze()
  } catch (error) {
    if (!abort.signal.aborted) throw error
    log('The import was interrupted. Imported data is kept. Run the same command to resume.')
    process.exitCode = 130
  } finally {
    for (const opened of [store, reader, writer]) await opened.close()
  }
}
