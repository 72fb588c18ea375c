import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { openClusterView } from '@/lib/alerts'
import { builtInRules } from '@/lib/alerts/builtin'
import { runAlertEngine } from '@/lib/alerts/engine'
import { startCollector } from '@/lib/collector'
import { loadSettings } from '@/lib/config/loadSettings'
import type { Settings } from '@/lib/config/settings'
import { systemClock as clock } from '@/lib/core/clock'
import { runRecorders } from '@/lib/history/analysis/runRecorders'
import { maskedReader } from '@/lib/redaction/maskedReader'
import { prepareNotifier } from '@/lib/runtime/prepareNotifier'
import { type SimulatedEtcd, startSimulatedEtcd, textOfKey } from '@/lib/simulation'
import type { StoreReader, StoreWriter } from '@/lib/store'
import { openAlertStore, openBlockStore, openIncidentStore, openNotifyStore, openReader, openWriter } from '@/lib/store'
import { seededRandom } from '../../../support/generators/seededRandom'
import { liveKeysAt, type RecordedEvent, readRecordedHistory } from '../../../support/history/recordedHistory'
import { memberNames } from '../runWorld'
import { installVirtualTime } from '../virtualTime'
import { startWorkCounter, type Work, type WorkCounter } from './workCounter'

/** Runs the collector and the alerts thread's jobs with the default settings, in one thread and in virtual time. */

export type Phases = Record<'idleMinute' | 'thousandChanges', Work>

/** Adds work to the product, to verify that the budgets notice it. */
type Plant = (writer: StoreWriter, reader: StoreReader) => StoreWriter

/** The changes are those of the Kubernetes fixture from this position on. They include rollouts and failing Pods. */
const firstChange = 6_000
/** The fixture was recorded shortly before this time. */
const startMs = Date.UTC(2026, 10, 22, 13)
/** The first read is done and the cluster counts as quiet after this time. */
export const settleMs = 125_000
const changeEveryMs = 20
/** The phase goes on for this long after the last change, to include the work that follows a change. */
const drainMs = 10_000
const fingerprintKey = Buffer.alloc(32, 7)

export const measureWork = (plant?: Plant): Promise<Phases> => withCountedWork((...parts) => runPhases(...parts, plant))

export async function withCountedWork<T>(
  scenario: (etcd: SimulatedEtcd, folder: string, counter: WorkCounter) => Promise<T>,
): Promise<T> {
  const folder = mkdtempSync(path.join(tmpdir(), 'etcdscope-work-'))
  const counter = await startWorkCounter()
  const random = seededRandom(1)
  // A file operation that has just ended is still listed, and virtual time would take it for a lasting one.
  await new Promise(setImmediate)
  const time = installVirtualTime({ startMs, random })
  const run = async () => {
    const etcd = await startSimulatedEtcd({ names: memberNames, clock, random })
    try {
      return await scenario(etcd, folder, counter)
    } finally {
      await etcd.close()
    }
  }
  try {
    return await time.run(run(), 600_000)
  } finally {
    time.end()
    await counter.stop()
    rmSync(folder, { recursive: true, force: true })
  }
}

async function runPhases(etcd: SimulatedEtcd, folder: string, counter: WorkCounter, plant?: Plant): Promise<Phases> {
  const history = readRecordedHistory()
  await write(etcd, [...liveKeysAt(history, history[firstChange - 1].modRevision).values()])
  const variables = { ETCDCTL_ENDPOINTS: etcd.endpoints.join() }
  const defaultDatabase = path.join(folder, 'etcdscope.db')
  const settings = loadSettings(variables, { variables, cwd: folder, defaultDatabase })
  const product = await startProduct(settings, plant)
  try {
    await clock.sleep(settleMs)
    await counter.take()
    await clock.sleep(60_000)
    const idleMinute = await counter.take()
    for (const event of history.slice(firstChange, firstChange + 1_000)) {
      await Promise.all([write(etcd, [event]), clock.sleep(changeEveryMs)])
    }
    await clock.sleep(drainMs)
    const thousandChanges = await counter.take()
    // A product that has stopped working would otherwise look cheap.
    const stored = (await product.reader.cluster(settings.clusters[0].name))?.epochs.at(-1)?.storedRevision
    const head = etcd.cluster.leader.state.keyspace.revision
    if (stored !== head) throw new Error(`The history ends at revision ${stored} instead of ${head}.`)
    if (product.failures.length > 0) throw new Error(`The product logged failures:\n${product.failures.join('\n')}`)
    return { idleMinute, thousandChanges }
  } finally {
    await product.stop()
  }
}

const write = ({ cluster }: SimulatedEtcd, events: readonly RecordedEvent[]) =>
  cluster.propose(cluster.leader, ({ keyspace }) => ({
    response: null,
    commit: keyspace.write((transaction) => {
      for (const { op, key, value } of events) {
        if (op === 'put') transaction.put(key, value, 0n)
        else transaction.delete(textOfKey(key))
      }
    }),
  }))

/** Wires the parts as `collectorMain.ts` and `alertsMain.ts` do. */
export async function startProduct(settings: Settings, plant: Plant = (writer) => writer) {
  const { clusters, databaseUrl } = settings
  const options = { databaseUrl, clock }
  const failures: string[] = []
  const log = (message: string, level = 'info') => void (level !== 'info' && failures.push(message))
  const stores = {
    writer: await openWriter(options),
    ofCollector: await openReader(options),
    ofAlerts: await openReader(options),
    alerts: await openAlertStore(options),
    outbox: await openNotifyStore(options),
    incidents: await openIncidentStore(options),
    blocks: await openBlockStore(options),
  }
  const writer = plant(stores.writer, stores.ofCollector)
  const collector = startCollector({
    clusters,
    writer,
    reader: stores.ofCollector,
    fingerprintKey,
    secretKey: Buffer.alloc(32, 8),
    clock,
    log,
  })
  const reader = maskedReader(stores.ofAlerts, clusters, fingerprintKey)
  const abort = new AbortController()
  const shared = { reader, clock, log, signal: abort.signal }
  const configured = { clusters: clusters.map(({ name }) => name), rules: [], intervalMs: settings.alerts.intervalMs }
  const engine = runAlertEngine({
    ...shared,
    store: stores.alerts,
    owner: 'work budget',
    builtins: builtInRules,
    settings: () => configured,
    openView: (cluster) => openClusterView(reader, cluster),
    runAsCoordinator: prepareNotifier({ ...shared, settings, writer: stores.outbox }).run,
    runWithLeases: (share) =>
      runRecorders({ ...share, ...shared, store: stores.incidents, index: { ...stores, reader: stores.ofAlerts } }),
  })
  return {
    reader,
    failures,
    async stop() {
      abort.abort()
      await Promise.all([engine, collector.stop()])
      for (const store of Object.values(stores)) await store.close()
    },
  }
}
