import { onTestFinished } from 'vitest'
import { builtInRules } from '@/lib/alerts/builtin'
import { ClusterRules } from '@/lib/alerts/engine/clusterRules'
import { endCheckOf } from '@/lib/alerts/engine/endCheck'
import { EventFeeds } from '@/lib/alerts/engine/eventFeeds'
import { openClusterView } from '@/lib/alerts/evaluation/clusterView'
import { effectiveRules } from '@/lib/alerts/rules/effectiveRules'
import { handlers } from '@/lib/api/handlers'
import { createDescriber } from '@/lib/applications'
import { createAttributor } from '@/lib/audit/attribution/attributor'
import { requestOf } from '@/lib/audit/requestOf'
import { createChangeWriter } from '@/lib/collector/ingest/changeWriter'
import { endpoints } from '@/lib/contract'
import { systemClock } from '@/lib/core/clock'
import { ProblemRecorder } from '@/lib/history/problems/record/problemRecorder'
import { openAlertStore, openAuditStore, openIncidentStore } from '@/lib/store'
import { createDeriver } from '@/lib/workloads/deriver'
import { testDatabase } from '../../unit/store/testDatabase'
import { firedAlerts, quoting } from '../alerts/sentTexts'
import { liveStatus } from './liveStatus'

export interface ReplayedWrite {
  readonly atMs: number
  /** It defaults to the next one. */
  readonly revision?: number
  readonly key: string
  /** Null for a deletion. */
  readonly value: Buffer | null
}

export interface Replay {
  /** The defaults are `prod` and a new database. */
  readonly name?: string
  readonly databaseUrl?: string
  /** What exists when recording begins. */
  readonly setup?: readonly ReplayedWrite[]
  readonly startMs: number
  readonly writes: readonly ReplayedWrite[]
  /** Events as the API server logs them. Each arrives with the first step after its request. */
  readonly audit?: readonly object[]
  readonly settings?: object
  /** Defaults to the built-in rules that are enabled. */
  readonly rules?: readonly object[]
  /** If set, the objects of `setup` have no known version or creation, as from an API server. */
  readonly isListed?: boolean
  /** If set, problems are searched only once a request needs them, as after an upgrade. */
  readonly withoutProblems?: boolean
  /** Returns fields that replace those in the description of a write. */
  readonly overrule?: (write: ReplayedWrite) => object | undefined
}

const enabledRules = builtInRules.filter(({ enabled }) => enabled)
const reachable = { metric: 'etcdscope_source_reachable', labels: {}, kind: 'gauge', value: 1, spanMs: 0 } as const

/** Records writes at their own times, with the collector's writer, the audit log's matcher and the alert engine. */
export async function replayedCluster(replay: Replay) {
  const { setup = [], startMs, writes, audit, settings, rules = enabledRules, isListed, overrule } = replay
  let nowMs = startMs
  const clock = { ...systemClock, nowMs: () => nowMs }
  const database = await testDatabase(clock, replay)
  const { reader, writer, cluster, databaseUrl } = database
  const ownership = await writer.acquire(cluster, 'test', 400 * 86_400_000, nowMs)
  const [auditStore, alerts, incidents] = [
    await openAuditStore({ databaseUrl, clock }),
    await openAlertStore({ databaseUrl, clock }),
    await openIncidentStore({ databaseUrl, clock }),
  ]
  onTestFinished(async () => void (await Promise.all([auditStore.close(), alerts.close(), incidents.close()])))
  const shared = await alerts.shareAlerts('test', [cluster.id], 400 * 86_400_000, { evaluatedMs: null, error: null })
  const { signal } = new AbortController()
  const target = { cluster, epoch: 1, ownership }
  const writeAt = new Map<bigint, ReplayedWrite>()
  function describerOf() {
    const describer = createDescriber({ prefixes: ['/registry'], fingerprintKey: Buffer.alloc(32, 1), ...settings })
    const describe = (change) => ({
      ...describer.describe(change),
      ...(change.position && overrule?.(writeAt.get(change.position.revision))),
    })
    return { ...describer, describe }
  }
  const start = () => ({
    changes: createChangeWriter(writer, describerOf()),
    deriver: createDeriver({
      fingerprintKey: Buffer.alloc(32, 1),
      cluster,
      writer,
      ownership: () => ownership,
      clock,
      signal,
      log: console.log,
    }),
  })
  let collector = start()
  const problems = new ProblemRecorder(reader, incidents, cluster)
  const attributor = createAttributor({ reader, store: auditStore, cluster, signal })
  const engine = new ClusterRules(
    cluster,
    openClusterView(reader, cluster),
    [],
    new EventFeeds(reader, cluster, { ...(await alerts.ruleFeeds(cluster.id)), fromMs: 0 }),
    undefined,
    endCheckOf(reader, cluster),
  )
  engine.setRules(effectiveRules(rules, []))

  const live = new Map()
  let revision = 1n
  function eventOf(write: ReplayedWrite) {
    const { key, value, revision: given } = write
    revision = given === undefined ? revision + 1n : BigInt(given)
    writeAt.set(revision, write)
    const { createRevision = revision, version = 0n } = live.get(key) ?? {}
    const common = { key: Buffer.from(key), modRevision: revision, leaseId: 0n }
    if (value === null) live.delete(key)
    else
      live.set(key, {
        ...common,
        type: 'put',
        value,
        createRevision,
        version: createRevision === 0n ? 0n : version + 1n,
      })
    return live.get(key) ?? { ...common, type: 'delete', value: Buffer.alloc(0), createRevision: 0n, version: 0n }
  }

  for (const write of setup) eventOf(write)
  for (const kv of isListed ? live.values() : []) Object.assign(kv, { createRevision: 0n, version: 0n })
  const kvs = [...live.values()].sort((a, b) => Buffer.compare(a.key, b.key))
  const firstRead = { kvs, fromKey: new Uint8Array(0), nextKey: null, pinned: revision, recordedThrough: 0n }
  await collector.changes.appendPage(target, { ...firstRead, latestMs: startMs })
  const gap = {
    kind: 'first-list',
    fromRevision: 1n,
    toRevision: revision,
    reason: 'First read',
    atMs: startMs,
  } as const
  await collector.changes.finishResync(target, { through: revision, gap })

  const pending = [...writes]
  const requests = (audit ?? []).flatMap((event) => requestOf(event) ?? []).sort((a, b) => a.atMs - b.atMs)
  const takeDue = (list) => list.splice(0, list.findLastIndex(({ atMs }) => atMs <= nowMs) + 1)
  let [lastAtMs, sampledMs] = [startMs, startMs]

  async function step(stepMs: number) {
    const [after, due] = [revision, takeDue(pending)]
    const events = due.map(eventOf)
    const revisionTimes = new Map(events.map(({ modRevision }, at) => [modRevision, due[at].atMs]))
    const timing = { catchingUp: false, receivedAtMs: nowMs, revisionTimes, lastAtMs, hasTimestamps: true }
    if (events.length > 0)
      ({ lastAtMs } = await collector.changes.append(target, { events, timing, after, through: revision }))
    await collector.deriver.catchUp()
    const position = { revision: String(revision), storedRevision: String(revision) }
    await writer.writeStatusDocument(cluster, liveStatus(nowMs, { ...position, ...settings }))
    if (!replay.withoutProblems) await problems.recordPresent(nowMs)
    // A longer time between two samples would count as a pause of the recording.
    for (; rules.length > 0 && sampledMs <= nowMs; sampledMs += 20_000)
      await writer.writeSamples(cluster, sampledMs, [reachable])
    // The rules run first, as they do when the audit log is some seconds late.
    const cycle = await engine.evaluateCycle({ nowMs, maxStepMs: 2 * stepMs, signal }, 5_000)
    await alerts.writeEvaluation(shared.leases[0], cycle)
    cycle.commit()
    const logged = takeDue(requests)
    if (logged.length > 0) await auditStore.append(cluster, logged)
    if (audit !== undefined) await attributor.run()
  }

  async function request(name: string, query: object = {}, caller = quoting(reader)) {
    if (['summary', 'incidents'].includes(name)) await problems.catchUp(nowMs)
    const input = {
      ...query,
      ...endpoints[name].query?.parse(query),
      ...(name !== 'summary' && { cluster: cluster.name }),
    }
    const scope = { reader: caller, nowMs, version: 'test' }
    return endpoints[name].response.parse(await (await handlers[name]())(scope, input))
  }

  await step(1_000)
  return {
    ...database,
    ownership,
    auditStore,
    request,
    revisionOf: (write: ReplayedWrite) => [...writeAt].find(([, known]) => known === write)[0],
    async runUntil(endMs: number, stepMs = 20_000) {
      while (nowMs < endMs) {
        nowMs = Math.min(endMs, nowMs + stepMs)
        await step(stepMs)
      }
    },
    nowMs: () => nowMs,
    /** Records a gap in which no recorded object changed. */
    async skipRevisions(count: number) {
      const lost = {
        ...gap,
        kind: 'lost',
        fromRevision: revision + 1n,
        toRevision: revision + BigInt(count),
        atMs: nowMs,
      }
      revision = lost.toRevision
      await collector.changes.finishResync(target, { through: revision, gap: lost })
    },
    /** Replaces the collector with one that knows only what is stored. */
    restart() {
      collector = start()
    },
    /** The recorded changes that match the parameters of History, newest first. */
    changes: async (query: object = {}) =>
      (await request('changes', { limit: '1000', fromRevision: String(firstRead.pinned + 1n), ...query })).items,
    transitions: () => reader.alertTransitionsAfter(0, 100_000),
    fired: (options?) => firedAlerts(reader, options),
    problems: async () => (await request('problems')).items.flatMap(({ symptoms }) => symptoms),
  }
}
