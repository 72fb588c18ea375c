import { EventEmitter, on } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createDescriber } from '@/lib/applications'
import { createAttributor } from '@/lib/audit/attribution/attributor'
import { requestOf } from '@/lib/audit/requestOf'
import { createCollectorStatus } from '@/lib/collector/collectorStatus'
import { createChangeWriter } from '@/lib/collector/ingest/changeWriter'
import type { SessionItem } from '@/lib/collector/recording/recorder'
import { superviseRecording } from '@/lib/collector/recording/superviseRecording'
import { systemClock } from '@/lib/core/clock'
import { FailureLog } from '@/lib/core/failureLog'
import { openAuditStore, openReader, openWriter } from '@/lib/store'
import { createDeriver } from '@/lib/workloads/deriver'
import { emptyDatabase } from '../history/emptyDatabase'
import { liveStatus } from '../history/liveStatus'
import type { DayRecording } from './dayRecording'

/** Feeds a recorded day to the collector, the deriver and the attributor, on a clock that only the test advances. */

export type DaySource = 'etcd' | 'apiserver'
export type ReplayedDay = Awaited<ReturnType<typeof openDay>>

export const leaseMs = 24 * 3_600_000
const fingerprintKey = Buffer.alloc(32, 1)
const log = () => undefined

export async function openDay(recording: DayRecording, source: DaySource) {
  const folder = mkdtempSync(join(tmpdir(), 'etcdscope-day-'))
  const { snapshot, items } = recording.sources[source]
  const waiting = { items: [...items], audit: [...recording.audit] }
  const startMs = snapshot?.atMs ?? items.find(({ kind }) => kind === 'events').receivedAtMs
  let nowMs = startMs
  const options = { databaseUrl: await emptyDatabase(folder), clock: { ...systemClock, nowMs: () => nowMs } }
  const [writer, reader, audit] = [await openWriter(options), await openReader(options), await openAuditStore(options)]
  const cluster = await writer.ensureCluster('prod', source, false)
  const lease = await writer.acquire(cluster, 'test', leaseMs, nowMs)

  async function* pages() {
    yield* snapshot.pages
  }

  /** `knownUntilMs` is when the previous collector stopped. */
  function startCollector(knownUntilMs?: number) {
    const stopping = new AbortController()
    const { signal } = stopping
    const context = { cluster, writer, clock: options.clock, signal, log, ownership: () => lease }
    const deriver = createDeriver({ ...context, fingerprintKey })
    const attributor = createAttributor({ reader, store: audit, cluster, signal })
    const watch = new EventEmitter()
    const batches = on(watch, 'batch', { close: ['end'] })
    const contact = {
      clusterId: 'c0ffee',
      headRevision: recording.lastRevision,
      missed: async ({ revision }) =>
        revision > 0n || snapshot === null ? null : { gapKind: 'lost', ...snapshot, pages: pages() },
      async *watch() {
        for await (const [batch] of batches) yield* batch
      },
    }
    const running = superviseRecording(
      { contact: async () => contact },
      {
        ...context,
        knownUntilMs: () => knownUntilMs,
        changeWriter: createChangeWriter(
          writer,
          createDescriber({ prefixes: ['/registry'], fingerprintKey }),
          deriver.wake,
        ),
        status: {
          ...createCollectorStatus(options.clock.nowMs, log),
          // The collector would otherwise retry forever.
          failed(error) {
            throw error
          },
        },
        failureLog: new FailureLog(log),
      },
    )
    return {
      async store(batch: readonly SessionItem[]) {
        const stored = Promise.withResolvers<void>()
        watch.emit('batch', [...batch, { kind: 'after', run: async () => stored.resolve() }])
        await Promise.race([stored.promise, running])
        await deriver.catchUp()
      },
      attribute: () => attributor.run(),
      async stop() {
        stopping.abort()
        watch.emit('end')
        await running
      },
    }
  }
  let collector = startCollector()
  // The first read of the keyspace must be dated before the day.
  await collector.store([])

  /** Stores what the cluster has written up to this time. `deliver` can alter how a watch item arrives. */
  async function advance(toMs: number, deliver = (item: SessionItem) => item) {
    nowMs = toMs
    const due = takeWhile(waiting.items, ({ receivedAtMs = 0 }) => receivedAtMs <= toMs)
    // A recording has one gap, and not its kind.
    await collector.store(due.map((item) => (item.kind === 'gap' ? { gapKind: 'first-list', ...item } : deliver(item))))
    const revision = String((await writer.cursor(cluster)).revision)
    const fields = { clusterId: 'c0ffee', since: new Date(startMs).toISOString(), revision, storedRevision: revision }
    await writer.writeStatusDocument(cluster, liveStatus(toMs, fields))
    const events = takeWhile(waiting.audit, ({ stageTimestamp }) => Date.parse(stageTimestamp) <= toMs)
    await audit.append(
      cluster,
      events.flatMap((event) => requestOf(event) ?? []),
    )
    await collector.attribute()
  }

  return {
    options,
    cluster,
    reader,
    startMs,
    advance: (toMs: number) => advance(toMs),
    /** Stops the collector now, and starts another at this time. It gets what it missed as a backlog, without times. */
    async restartAt(toMs: number) {
      await collector.stop()
      const stoppedMs = nowMs
      nowMs = toMs
      collector = startCollector(stoppedMs)
      await advance(toMs, (item) => ({ ...item, receivedAtMs: toMs, catchingUp: true }))
    },
    async [Symbol.asyncDispose]() {
      await collector.stop()
      await Promise.all([audit.close(), reader.close(), writer.close()])
      rmSync(folder, { recursive: true, force: true })
    },
  }
}

function takeWhile<T>(queue: T[], isDue: (item: T) => boolean): T[] {
  const end = queue.findIndex((item) => !isDue(item))
  return queue.splice(0, end === -1 ? queue.length : end)
}
