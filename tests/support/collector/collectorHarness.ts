import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { type Collector, startCollector } from '../../../lib/collector'
import type { ClusterSettings } from '../../../lib/config/settings'
import { systemClock } from '../../../lib/core/clock'
import { openAuditStore, openReader, openWriter, type StoreReader } from '../../../lib/store'
import type { EtcdCluster } from '../etcd/etcdServer'
import { keepOutputOf } from '../evidence'
import { untilValue } from '../until'

export const testClusterName = 'under-test'

export function clusterSettings(
  endpoints: readonly string[],
  overrides: Partial<ClusterSettings> = {},
): ClusterSettings {
  return {
    name: testClusterName,
    endpoints,
    tls: null,
    auth: null,
    metricsUrls: [],
    statusIntervalMs: 250,
    metricsIntervalMs: 1_000,
    hashIntervalMs: 60_000,
    commitIntervalMs: 20,
    kubernetesPrefixes: ['/registry'],
    demo: false,
    ...overrides,
  }
}

/** A collector that runs in the test process, wired up as in the product. Its store is in a temporary folder. */
export interface CollectorHarness {
  readonly databaseUrl: string
  readonly log: readonly string[]
  /** Starts a collector on the harness's store. Only one collector can run at a time. */
  start(overrides?: Partial<ClusterSettings>): Promise<void>
  stop(): Promise<void>
  reader(): Promise<StoreReader>
  /** Waits until the revision is stored. */
  recorded(revision: bigint, deadlineMs?: number): Promise<void>
  dispose(): Promise<void>
}

export async function createCollectorHarness(
  cluster: Pick<EtcdCluster, 'endpoints'>,
  ownDatabaseUrl?: string,
): Promise<CollectorHarness> {
  const folder = await mkdtemp(path.join(tmpdir(), 'etcdscope-record-'))
  const databaseUrl = ownDatabaseUrl ?? `file:${path.join(folder, 'etcdscope.db')}`
  const log: string[] = []
  keepOutputOf('collector', () => log.join('\n'))
  let running: { collector: Collector; close: () => Promise<void> } | null = null
  let reader: StoreReader | null = null

  const stop = async () => {
    const previous = running
    running = null
    await previous?.collector.stop()
    await previous?.close()
  }
  const openedReader = async (): Promise<StoreReader> => {
    const opened = reader ?? (await openReader({ databaseUrl }))
    reader = opened
    return opened
  }
  return {
    databaseUrl,
    log,
    stop,
    reader: openedReader,
    async start(overrides = {}) {
      if (running !== null) throw new Error('the collector is already running')
      const writer = await openWriter({ databaseUrl, clock: systemClock })
      const logs = overrides.logs && {
        store: await openAuditStore({ databaseUrl, clock: systemClock }),
        reader: await openedReader(),
      }
      const collector = startCollector({
        ...(logs && { audit: () => logs }),
        clusters: [clusterSettings(cluster.endpoints, overrides)],
        writer,
        fingerprintKey: Buffer.alloc(32, 7),
        secretKey: Buffer.alloc(32, 8),
        clock: systemClock,
        log: (message) => log.push(message),
      })
      running = { collector, close: () => writer.close().then(() => logs?.store.close()) }
    },
    async recorded(revision, deadlineMs) {
      const from = await openedReader()
      await untilValue(
        `revision ${revision} to be recorded`,
        async () => (await from.cluster(testClusterName))?.epochs.at(-1),
        (epoch) => (epoch?.storedRevision ?? -1n) >= revision,
        deadlineMs,
      )
    },
    async dispose() {
      await stop()
      await reader?.close()
      await rm(folder, { recursive: true, force: true })
    },
  }
}
