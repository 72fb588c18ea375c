import { type ApiClient, apiLimits, createApiClient } from '../../apiserver'
import { clusterDefaults } from '../../config/clusters/clusterDefaults'
import type { ClusterSettings, LogSourceSettings } from '../../config/settings'
import { logSourceHeartbeatMs, maxLogLines } from '../../contract/clusters/logKinds'
import type { Clock } from '../../core/clock'
import { AppError, errorMessage } from '../../core/errors'
import { FailureLog } from '../../core/failureLog'
import type { Log } from '../../core/log'
import { linkedAbort } from '../../core/time/linkedAbort'
import { every, nextTick } from '../../core/time/scheduler'
import { knownMembers } from '../../logs/knownMembers'
import { createLogIngest, type LogIngest } from '../../logs/logIngest'
import { maxLogLineLength } from '../../logs/parse/logParser'
import { assumedZoneText } from '../../logs/parse/times'
import type { AsyncReader, ClusterRow, LogSourceId, LogWriter } from '../../store'
import { followFile } from '../followFile'
import { createPodLogReader, type EtcdPod, findPods } from './podLogs'

export interface LogOptions {
  readonly clusters: readonly ClusterSettings[]
  readonly store: LogWriter
  readonly reader: AsyncReader
  readonly clock: Clock
  readonly log: Log
  readonly signal: AbortSignal
}

interface Context extends LogOptions {
  readonly settings: ClusterSettings
  readonly cluster: ClusterRow
  readonly failures: FailureLog
}

const retryMs = 5_000
const listRetryMs = 30_000
const trimEveryMs = 600_000
/** Pods are listed and their streams reopened this often. That also ends a stream that has silently stalled. */
const podSessionMs = 300_000

const keepMsOf = (settings: ClusterSettings) => settings.keepLogsMs ?? clusterDefaults.keepLogsMs

/** Reads the configured sources of etcd's log and deletes old lines, until the signal aborts. */
export async function superviseLogs(options: LogOptions): Promise<void> {
  await Promise.all(
    options.clusters.flatMap((settings) => {
      const failures = new FailureLog((message, level) => options.log(`${settings.name}: ${message}`, level))
      const sources = (settings.logs ?? []).map((source) => follow(source, settings, failures, options))
      return [...sources, every(options.clock, trimEveryMs, options.signal, () => trim(settings, failures, options))]
    }),
  )
}

const trim = (settings: ClusterSettings, failures: FailureLog, { store, reader, clock }: LogOptions) =>
  failures.run('failed to delete old log lines', async () => {
    const cluster = await reader.cluster(settings.name)
    const beforeMs = Math.floor(clock.nowMs() - keepMsOf(settings))
    if (cluster !== null) await store.trimLog(cluster, { beforeMs, maxLines: maxLogLines })
  })

async function follow(source: LogSourceSettings, settings: ClusterSettings, failures: FailureLog, options: LogOptions) {
  const { reader, clock, signal } = options
  const pods = new Map<string, PodSession>()
  const client = settings.kubernetes && createApiClient({ settings: settings.kubernetes, clock, limits: apiLimits })
  while (!signal.aborted) {
    await failures.run("failed to read etcd's log", async () => {
      const cluster = await reader.cluster(settings.name)
      if (cluster === null) return
      const context = { ...options, settings, cluster, failures }
      if ('file' in source) await readFile(source, context)
      else if (client) await readPods(source, client, pods, context)
    })
    await nextTick(clock, retryMs, signal)
  }
}

/** Opens a source. Reading resumes at the returned `sinceMs`, because earlier lines are stored or have expired. */
async function openSource(id: LogSourceId, timeZone: string | undefined, context: Context) {
  const { store, reader, clock, cluster, settings } = context
  const { scope = null, kubernetesPrefixes } = settings
  const stored = (await reader.logSources(cluster)).find((one) => one.name === id.name && one.member === id.member)
  const nowMs = clock.nowMs()
  // Resume no later than when the last line was stored. A member clock that is ahead would otherwise cause lost lines.
  const sinceMs = Math.max(Math.min(stored?.lastLineMs ?? 0, stored?.updatedMs ?? 0), nowMs - keepMsOf(settings))
  return { ingest: createLogIngest({ store, cluster, scope, kubernetesPrefixes }, id, timeZone), sinceMs }
}

/** Runs `read`, and keeps the source's state current while it runs and if it fails. */
async function withState(
  ingest: LogIngest,
  name: string,
  context: Context,
  read: (onRead: () => Promise<void>) => Promise<void>,
) {
  const { clock, signal, failures } = context
  const operation = `failed to read the log of ${name}`
  const done = new AbortController()
  const heartbeat = every(clock, logSourceHeartbeatMs, done.signal, () =>
    failures.run(operation, () => ingest.report(null)),
  )
  const error = await read(async () => {
    failures.succeeded(operation)
    await ingest.report(null)
  }).catch((failure: unknown) => errorMessage(failure))
  done.abort()
  await heartbeat
  if (error === undefined || signal.aborted) return
  failures.failed(operation, new AppError('UNREACHABLE', `${operation}: ${error}`))
  await ingest.report(error)
}

async function readFile({ member, file, timeZone }: Extract<LogSourceSettings, { file: string }>, context: Context) {
  const { clock, signal, settings, log } = context
  const { ingest, sinceMs } = await openSource({ member, type: 'file', name: file }, timeZone, context)
  let hasNamedZone = false
  await withState(ingest, file, context, (onRead) =>
    followFile({
      file,
      sinceMs,
      maxLineLength: maxLogLineLength,
      clock,
      signal,
      onSkipped: ingest.skip,
      async onLines(lines, isLive) {
        await ingest.add(lines, { nowMs: clock.nowMs(), isLive, sinceMs })
        const zone = hasNamedZone ? null : ingest.assumedZone()
        if (zone !== null)
          log(`${settings.name}: ${file} ${assumedZoneText(zone, 'set timeZone on the source')}`, 'warn')
        hasNamedZone ||= zone !== null
        await onRead()
      },
    }),
  )
}

type PodSource = Exclude<LogSourceSettings, { file: string }>
/** Reads one Pod's log until its container stops or the signal aborts. */
type PodSession = (signal: AbortSignal) => Promise<void>

async function readPods(source: PodSource, client: ApiClient, sessions: Map<string, PodSession>, context: Context) {
  const { store, cluster, clock, signal } = context
  const lookup = {
    member: source.member ?? '',
    type: 'pod',
    name: `${source.namespace}/${source.pod ?? source.podSelector}`,
  } as const
  const names = knownMembers(cluster).map(({ name }) => name)
  const pods = await findPods(client, source, names, signal).catch(async (error: unknown) => {
    if (signal.aborted) return []
    await store.updateLogSource(cluster, {
      ...lookup,
      lines: 0,
      unrecognized: 0,
      lastLineMs: null,
      error: errorMessage(error),
    })
    throw error
  })
  if (source.pod === undefined && pods.length > 0) await store.removeLogSource(cluster, lookup)
  const previous = new Map(sessions)
  sessions.clear()
  for (const found of pods) {
    const pod = { ...found, member: source.member ?? found.member }
    const key = JSON.stringify(pod)
    sessions.set(key, previous.get(key) ?? (await openPod(client, pod, context)))
  }
  const ended = linkedAbort(signal)
  const stop = ended.signal
  const reading = [...sessions.values()].map(async (read) => {
    while (!stop.aborted) {
      await context.failures.run("failed to save the state of a Pod's log", () => read(stop))
      await nextTick(clock, retryMs, stop)
    }
  })
  if (pods.length > 0) await clock.sleep(podSessionMs, signal)
  // An API server cannot open a stream while etcd has no quorum, so the open ones are kept until it works again.
  const isFailing = (error: unknown) => !(error instanceof AppError && error.code === 'NOT_FOUND')
  while (!signal.aborted && (await findPods(client, source, names, signal).then(() => false, isFailing)))
    await clock.sleep(listRetryMs, signal)
  ended.abort()
  await Promise.all(reading)
}

async function openPod(client: ApiClient, pod: EtcdPod, context: Context): Promise<PodSession> {
  const name = `${pod.namespace}/${pod.pod}`
  const { ingest, sinceMs } = await openSource({ member: pod.member, type: 'pod', name }, undefined, context)
  const read = createPodLogReader(client, pod, sinceMs)
  return (signal) =>
    withState(ingest, `Pod ${name}`, { ...context, signal }, (onRead) =>
      read(signal, async (lines) => {
        await ingest.add(lines, { nowMs: context.clock.nowMs() })
        await onRead()
      }),
    )
}
