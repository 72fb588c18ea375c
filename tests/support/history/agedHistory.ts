import { createDescriber } from '../../../lib/applications'
import { createAttributor } from '../../../lib/audit/attribution/attributor'
import { requestOf } from '../../../lib/audit/requestOf'
import { createChangeWriter } from '../../../lib/collector/ingest/changeWriter'
import { superviseRetention } from '../../../lib/collector/retention'
import { clusterDefaults } from '../../../lib/config/clusters/clusterDefaults'
import { type RetentionPolicy, recommendedRetention } from '../../../lib/contract'
import { type Clock, systemClock } from '../../../lib/core/clock'
import { dayMs, hourMs } from '../../../lib/core/time/lengths'
import { openAuditStore, openReader, openWriter, type StoreWriter } from '../../../lib/store'
import { createDeriver } from '../../../lib/workloads/deriver'
import type { WrittenBatch } from './agedCluster'
import { indexHistory } from './indexHistory'

/** Records, derives, attributes and prunes the writes of `agedCluster.ts` with the collector's own code. */

export const agedName = 'aged'
const owner = 'aged history'

/** Pauses between steps are skipped. Longer sleeps, such as that before a lease is renewed, are real. */
const clockOf = (nowMs: () => number): Clock => ({
  nowMs,
  sleep: (ms, signal) => (ms < 100 ? new Promise(setImmediate) : systemClock.sleep(ms, signal)),
})

/** Runs the collector's hourly retention once, at the given time. */
export async function runRetention(
  writer: StoreWriter,
  atMs: number,
  policy: RetentionPolicy = recommendedRetention,
  name = agedName,
  settings: object = {},
) {
  const stop = new AbortController()
  const failures: string[] = []
  // The census is the last step of a run.
  const takeCensus: StoreWriter['takeCensus'] = (...args) => writer.takeCensus(...args).then(() => stop.abort())
  await superviseRetention({
    clusters: [{ name, retention: policy, ...settings }],
    writer: { ...writer, takeCensus },
    owner,
    clock: clockOf(() => atMs),
    log(message) {
      if (/retention removed|size limit|its limit/.test(message)) return
      failures.push(message)
      stop.abort()
    },
    signal: stop.signal,
  })
  if (failures.length > 0) throw new Error(failures.join('\n'))
}

export async function openAgedHistory(databaseUrl: string, fromMs: number) {
  let nowMs = fromMs
  const clock = clockOf(() => nowMs)
  const { signal } = new AbortController()
  const writer = await openWriter({ databaseUrl, clock })
  const reader = await openReader({ databaseUrl })
  const audit = await openAuditStore({ databaseUrl, clock })
  const cluster = await writer.ensureCluster(agedName, 'etcd', false)
  const acquire = () => writer.acquire(cluster, owner, 1_000 * dayMs, nowMs)
  let ownership = await acquire()
  await writer.setEpochClusterId(cluster, ownership, 'a9ed')
  const deriver = createDeriver({
    fingerprintKey: Buffer.alloc(32, 1),
    cluster,
    writer,
    ownership: () => ownership,
    clock,
    signal,
    log: () => {},
  })
  const describer = createDescriber({ prefixes: [], fingerprintKey: Buffer.alloc(32) })
  const changes = createChangeWriter(writer, describer, deriver.wake)
  const attributor = createAttributor({ reader, store: audit, cluster, signal })
  let [after, caughtUpMs] = [0n, fromMs]

  async function catchUp(): Promise<void> {
    await deriver.catchUp()
    await attributor.run()
    caughtUpMs = nowMs
  }

  return {
    writer,
    reader,
    cluster,
    /** Records the batches up to the first that reaches `untilMs`. A later call continues with the next one. */
    async record(batches: Iterator<WrittenBatch>, untilMs = Number.POSITIVE_INFINITY): Promise<void> {
      while (nowMs < untilMs) {
        const { done, value } = batches.next()
        if (done) break
        const { atMs, commits, auditEvents } = value
        nowMs = atMs
        const revisionTimes = new Map(commits.map((one) => [one.revision, one.atMs]))
        const timing = { receivedAtMs: commits[0]?.atMs, lastAtMs: null, catchingUp: false, revisionTimes }
        const [events, through] = [commits.flatMap((one) => one.events), commits.at(-1)?.revision ?? after]
        if (through > after) await changes.append({ cluster, ownership, epoch: 1 }, { events, timing, after, through })
        after = through
        await audit.append(
          cluster,
          auditEvents.flatMap((event) => requestOf(event) ?? []),
        )
        if (nowMs - caughtUpMs >= 2 * hourMs) await catchUp()
      }
      await catchUp()
    },
    async expire(atMs = nowMs, policy?: RetentionPolicy): Promise<void> {
      await audit.drop(cluster, atMs - clusterDefaults.auditKeepMs)
      await runRetention(writer, atMs, policy)
      ownership = await acquire()
      await indexHistory({ databaseUrl, reader, cluster })
    },
    async close(): Promise<void> {
      await writer.release(cluster, ownership)
      for (const store of [audit, reader, writer]) await store.close()
    },
  }
}

/** Records all batches. Retention runs every ten days, and at the end. */
export async function writeAgedHistory(
  databaseUrl: string,
  batches: Iterator<WrittenBatch>,
  fromMs: number,
  toMs: number,
) {
  const history = await openAgedHistory(databaseUrl, fromMs)
  for (let atMs = fromMs; atMs < toMs; atMs += 10 * dayMs) {
    await history.record(batches, atMs + 10 * dayMs)
    await history.expire()
  }
  await history.close()
}
