import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { expect } from 'vitest'
import { openClusterView } from '@/lib/alerts'
import { runAlertEngine } from '@/lib/alerts/engine'
import { startNotifier } from '@/lib/alerts/notify/startNotifier'
import { createAttributor } from '@/lib/audit/attribution/attributor'
import { redactOf } from '@/lib/config/clusters/redactSettings'
import { channelInput } from '@/lib/contract'
import { purgeHistory } from '@/lib/runtime/purgeHistory'
import { openAlertStore, openAuditStore, openNotifyStore } from '@/lib/store'
import { createDeriver } from '@/lib/workloads/deriver'
import { clusterSettings } from '../collector/collectorHarness'
import { configMapRequest } from '../history/auditEvents'
import { openTables } from '../history/databaseTables'
import { eachChangeRule } from '../history/feedHistory'
import { allChanges } from '../history/readHistory'
import { until } from '../until'
import { leaseKey, menuKey } from './scriptedCluster'
import { fingerprintKey, type ScriptedRecorder, secretKey } from './scriptedRecorder'
import { stopRealTime } from './stopRealTime'

/** The parts of a short life of a database. Each starts from a copy of an earlier one, with cold caches. */

export interface Stage {
  readonly after?: string
  /** The revision that is recorded at its end. */
  readonly head: bigint
  /** The revisions that are compacted before they are recorded. */
  readonly gaps: readonly (readonly [from: bigint, to: bigint])[]
  /** `faulty` runs its argument while statements fail. The stage checks what is particular to it. */
  run(recorder: ScriptedRecorder, faulty: (work: () => Promise<unknown>) => Promise<void>): Promise<void>
  /** If set, the statements before the first that matches never fail. */
  readonly failsFrom?: RegExp
  /** The keys whose changes the stage may remove or redact. */
  readonly alters?: readonly string[]
}

const { signal } = new AbortController()
const pause = async () => {}
const firstGap = [1n, 12n] as const
const bothGaps = [firstGap, [47n, 60n]] as const

const recording = (head: bigint, compacted: bigint, revisionsPerBatch = 12): Pick<Stage, 'head' | 'run'> => ({
  head,
  run: (recorder, faulty) => faulty(() => recorder.record({ head, compacted, revisionsPerBatch })),
})
const afterResync = { after: 'resync', head: 66n, gaps: bothGaps }

export const stages: Record<string, Stage> = {
  'first read': { ...recording(22n, 12n), gaps: [firstGap] },
  watch: { ...recording(46n, 12n), after: 'first read', gaps: [firstGap] },
  resync: { ...recording(66n, 60n), after: 'watch', gaps: bothGaps },
  // One transaction that fills a page of summaries. Up to its link, it only repeats the statements of the watch.
  backfill: {
    ...recording(560n, 12n, 1_000),
    failsFrom: /INSERT INTO chain_link/,
    after: 'first read',
    gaps: [firstGap],
  },
  derivation: { ...afterResync, run: derive },
  attribution: { ...afterResync, run: attribute },
  retention: { ...afterResync, run: prune, alters: [leaseKey] },
  purge: { ...afterResync, run: purge, alters: [menuKey] },
  alert: { ...afterResync, head: 74n, run: alert },
}

const changesOf = async ({ reader, cluster }: ScriptedRecorder, key: string) =>
  (await allChanges(reader, cluster, 1)).filter((change) => Buffer.from(change.key).toString() === key)

async function derive(recorder: ScriptedRecorder, faulty) {
  const { writer, cluster, ownership, clock } = recorder
  const deriver = createDeriver({
    writer,
    cluster,
    clock,
    fingerprintKey,
    signal,
    ownership: () => ownership,
    log() {},
  })
  await faulty(() => recorder.retry(deriver.catchUp))
  const tables = openTables(recorder.databaseUrl)
  const desired = tables.column('SELECT DISTINCT desired FROM workload_step WHERE desired IS NOT NULL ORDER BY desired')
  tables.close()
  expect(desired).toEqual([7, 15, 23, 31, 39, 55, 63])
}

async function attribute(recorder: ScriptedRecorder, faulty) {
  const { reader, cluster, databaseUrl, clock } = recorder
  // Only the last of a batch is close enough to its request.
  const written = Map.groupBy(await changesOf(recorder, menuKey), ({ atMs }) => atMs)
  const changes = [...written.values()].flat().filter(({ origin }) => origin === 'watch')
  const requests = changes.map(({ revision, atMs }, at) =>
    configMapRequest({
      user: `user${revision}`,
      verb: 'update',
      atMs: atMs - 200 + at * 20,
      returns: Number(revision),
    }),
  )
  const store = await openAuditStore({ databaseUrl, clock })
  try {
    const attributor = createAttributor({ reader, store, cluster, signal })
    await faulty(async () => {
      for (const some of [requests.slice(0, 2), requests.slice(2)]) {
        await recorder.retry(() => store.append(cluster, some))
        await recorder.retry(() => attributor.run())
      }
    })
  } finally {
    await store.close()
  }
  const authors = await reader.authorsOf(cluster, changes)
  expect(authors.map((author) => author?.request.user)).toEqual(['user19', 'user27', 'user35', 'user43'])
  expect((await reader.auditSpan(cluster)).requests).toBe(4)
  expect((await reader.verifyAudit(cluster)).firstBad).toBeNull()
}

/** A sweep whose end could not be stored keeps its lease for three minutes, which a repeated attempt skips. */
function retrySweep(recorder: ScriptedRecorder, work: () => Promise<unknown>) {
  let attempts = 0
  return recorder.retry(async () => {
    if (attempts++ > 0) {
      const tables = openTables(recorder.databaseUrl)
      try {
        tables.run("UPDATE upkeep SET value = 0 WHERE name = 'sweep until'")
      } finally {
        tables.close()
      }
    }
    return work()
  })
}

async function prune(recorder: ScriptedRecorder, faulty) {
  const { writer, cluster, ownership, clock } = recorder
  const cutoffs = { heartbeats: clock.nowMs(), events: null, status: null, configuration: null }
  const options = { cutoffs, ownership: () => ownership, nowMs: clock.nowMs, pause, signal }
  await faulty(async () => {
    await recorder.retry(() => writer.takeCensus(cluster, ownership, pause, signal))
    expect((await recorder.retry(() => writer.retain(cluster, options))).problem).toBeNull()
    await retrySweep(recorder, () => writer.sweepValues({ pause, signal }))
  })
  const kept = (await changesOf(recorder, leaseKey)).map(({ revision }) => revision)
  expect(kept.at(-1)).toBe(64n)
  expect(kept.length).toBeLessThan(5)
}

async function purge(recorder: ScriptedRecorder, faulty) {
  const { reader, cluster, databaseUrl } = recorder
  const redact = redactOf({ redact: { paths: [{ resource: 'configmaps', path: '.data.recipe' }] } }, () => 'redact')
  const settings = { databaseUrl, clusters: [clusterSettings([], { name: cluster.name, redact })] }
  const request = { settings, fingerprintKey, secretKeys: [secretKey], apply: true, signal }
  await faulty(() => retrySweep(recorder, () => purgeHistory(request)))
  const changes = await changesOf(recorder, menuKey)
  expect(changes).toHaveLength(6)
  for (const { key, revision, summary } of changes) {
    const { value } = await reader.valueAt(cluster, 1, key, revision)
    expect(`${Buffer.from(value)} ${summary}`).not.toContain('tango')
    expect(JSON.parse(Buffer.from(value).toString()).data.n).toBe(String(revision - 2n))
  }
}

/** The engine and the notifier run by themselves. The faults begin when the changes that they must report are stored. */
async function alert(recorder: ScriptedRecorder, faulty) {
  const { cluster, databaseUrl, clock } = recorder
  using time = stopRealTime(clock, recorder.reader)
  const { reader } = time
  const [store, writer] = [await openAlertStore({ databaseUrl, clock }), await openNotifyStore({ databaseUrl, clock })]
  const target = { kind: 'webhook', url: 'http://receiver.test/' }
  const channel = { ...channelInput.parse({ name: 'chat', target, groupWaitMs: 0 }), id: 'chat', fault: null }
  const configured = {
    clusters: [cluster.name],
    rules: [eachChangeRule('Menu', { resources: ['ConfigMap'] })],
    intervalMs: 5_000,
  }
  /** A message that is sent again has the same key. */
  const received = new Map<string, string[]>()
  const stop = new AbortController()
  const shared = { reader, clock, log: (line: string) => void recorder.log.push(line) }
  const engine = runAlertEngine({
    ...{ ...shared, store, signal: stop.signal, owner: 'test', builtins: [] },
    settings: () => configured,
    openView: (own) => openClusterView(reader, own),
    async runAsCoordinator(ownership, ended) {
      const notifier = startNotifier({
        ...{
          ...shared,
          writer,
          ownership,
          externalUrl: 'https://scope.example',
          random: () => 0.5,
          newKey: randomUUID,
        },
        loadChannels: async () => [channel],
        async deliver(_, { key, notification }) {
          received.set(
            key,
            notification.alerts.map(({ labels }) => labels.revision),
          )
          return { ok: true }
        },
      })
      if (!ended.aborted) await once(ended, 'abort')
      await notifier.stop()
    },
  })
  const advance = async (seconds: number, isDone = () => false) => {
    for (let at = 0; at < seconds && !isDone(); at++) {
      await time.advance(1_000)
      if (at % 5 === 4) recorder.onWait()
    }
  }
  try {
    await until('the first evaluation', async () => {
      await advance(1)
      return (await reader.alertEngine())?.evaluatedMs != null
    })
    await recorder.record({ head: 74n, compacted: 60n, revisionsPerBatch: 12 })
    await faulty(() => advance(120, () => received.size > 0))
    await advance(10)
  } finally {
    stop.abort()
    await engine
    await Promise.all([store.close(), writer.close()])
  }
  expect([...received.values()].flat()).toEqual(['67'])
}
