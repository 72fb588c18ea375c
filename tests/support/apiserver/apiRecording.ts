import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { type ApiLimits, apiLimits } from '../../../lib/apiserver'
import { createDescriber } from '../../../lib/applications'
import { createChangeWriter } from '../../../lib/collector'
import { createApiSource } from '../../../lib/collector/apiserver/apiSource'
import { type ApiView, createApiView } from '../../../lib/collector/apiserver/apiView'
import { type CollectorStatus, createCollectorStatus } from '../../../lib/collector/collectorStatus'
import type { RecordSource } from '../../../lib/collector/recording/recordSource'
import { superviseRecording } from '../../../lib/collector/recording/superviseRecording'
import type { KubernetesSettings } from '../../../lib/config/settings'
import { systemClock } from '../../../lib/core/clock'
import type { RecordingScope } from '../../../lib/core/cluster/recordingScope'
import { FailureLog } from '../../../lib/core/failureLog'
import { type ClusterRef, openReader, openWriter, type StoreReader, type StoreWriter } from '../../../lib/store'
import { clusterSettings, testClusterName } from '../collector/collectorHarness'
import { keepOutputOf } from '../evidence'
import { untilValue } from '../until'

/** Records one API server into a temporary store, with the same components that the collector uses. */
export interface ApiRecording {
  readonly folder: string
  readonly databaseUrl: string
  readonly reader: StoreReader
  readonly writer: StoreWriter
  readonly cluster: ClusterRef
  readonly log: readonly string[]
  readonly view: ApiView
  readonly status: CollectorStatus
  start(): void
  stop(): Promise<void>
  recorded(revision: bigint): Promise<void>
  dispose(): Promise<void>
}

/** Shorter timeouts that keep tests fast without changing the order of events. */
export const quickLimits: ApiLimits = {
  ...apiLimits,
  pageObjects: 40,
  holdMs: 60,
  holdUnopenedMs: 400,
  settleMs: 20,
  discoverSoonMs: 10,
  frontiersEveryMs: 50,
  reportFailureAfterMs: 50,
  stableWatchMs: 50,
  retryAloneMs: 200,
  rediscoverMs: 100,
  credentialMs: 5_000,
  pluginRetryMs: 50,
}

export async function kubeconfigFor(
  folder: string,
  url: string,
  parts: { readonly cluster?: object; readonly user?: object } = {},
): Promise<KubernetesSettings> {
  const file = path.join(folder, 'kubeconfig')
  const cluster = {
    server: url,
    ...(url.startsWith('http:') ? { 'insecure-skip-tls-verify': true } : {}),
    ...parts.cluster,
  }
  // JSON is valid YAML.
  const content = {
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': 'test',
    clusters: [{ name: 'test', cluster }],
    contexts: [{ name: 'test', context: { cluster: 'test', user: 'tester' } }],
    users: [{ name: 'tester', user: parts.user ?? {} }],
  }
  await writeFile(file, JSON.stringify(content))
  return { kubeconfig: file, context: null }
}

export async function createApiRecording(
  url: string,
  options: {
    readonly limits?: Partial<ApiLimits>
    readonly user?: object
    readonly cluster?: object
    readonly scope?: RecordingScope
    readonly kubernetes?: KubernetesSettings
    /** Lets a test observe what the source delivers. */
    readonly wrapSource?: (source: RecordSource) => RecordSource
  } = {},
): Promise<ApiRecording> {
  const folder = await mkdtemp(path.join(tmpdir(), 'etcdscope-api-'))
  const databaseUrl = `file:${path.join(folder, 'etcdscope.db')}`
  const kubernetes = options.kubernetes ?? (await kubeconfigFor(folder, url, options))
  const writer = await openWriter({ databaseUrl, clock: systemClock })
  const reader = await openReader({ databaseUrl })
  const settings = clusterSettings([], { kubernetes, ...(options.scope && { scope: options.scope }) })
  const cluster = await writer.ensureCluster(testClusterName, 'apiserver', false)
  const ownership = await writer.acquire(cluster, 'test', 3_600_000, systemClock.nowMs())
  if (ownership === null) throw new Error('the fresh lease was refused')
  const log: string[] = []
  keepOutputOf('collector', () => log.join('\n'))
  const view = createApiView()
  const status = createCollectorStatus(
    () => systemClock.nowMs(),
    () => undefined,
  )
  let running: { abort: AbortController; ended: Promise<void> } | null = null

  const recording: ApiRecording = {
    folder,
    databaseUrl,
    reader,
    writer,
    cluster,
    log,
    view,
    status,
    start() {
      const abort = new AbortController()
      const recording = {
        cluster,
        ownership: () => ownership,
        writer,
        changeWriter: createChangeWriter(
          writer,
          createDescriber({ prefixes: settings.kubernetesPrefixes, fingerprintKey: Buffer.alloc(32, 7) }),
        ),
        status,
        clock: systemClock,
        signal: abort.signal,
        log: (message: string) => void log.push(message),
        failureLog: new FailureLog((message) => log.push(message)),
      }
      const limits = { ...quickLimits, ...options.limits }
      const source = createApiSource({ ...recording, settings, kubernetes, view, limits })
      const ended = superviseRecording(options.wrapSource?.(source) ?? source, recording)
      running = { abort, ended }
    },
    async stop() {
      running?.abort.abort()
      await running?.ended
      running = null
    },
    async recorded(revision) {
      await untilValue(
        `revision ${revision} to be recorded`,
        async () => (await reader.cluster(testClusterName))?.epochs.at(-1),
        (epoch) => (epoch?.storedRevision ?? -1n) >= revision,
      )
    },
    async dispose() {
      await recording.stop()
      await reader.close()
      await writer.close()
      await rm(folder, { recursive: true, force: true })
    },
  }
  return recording
}
