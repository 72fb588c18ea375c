import { requestOf } from '../../audit/requestOf'
import { createChangeWriter } from '../../collector'
import { createIngest } from '../../collector/ingest/ingest'
import { createRecordingDescriber } from '../../collector/ingest/recordingDescriber'
import { transactionsOf } from '../../collector/recording/eventBatch'
import { type DemoMessage, demoCluster, demoHistoryMs } from '../../config/clusters/demoCluster'
import type { DemoStep } from '../../contract'
import { type Clock, systemClock } from '../../core/clock'
import { AppError } from '../../core/errors'
import { hexOfId } from '../../core/int64'
import { ownerName } from '../../core/system/ownerName'
import { scrapeMetrics } from '../../etcd'
import { analyzeStored } from '../../history/analysis/analyzeStored'
import { createLogIngest } from '../../logs/logIngest'
import {
  type ClusterRef,
  type Ownership,
  openAlertStore,
  openAuditStore,
  openOperatorWriter,
  openReader,
  openWriter,
  type StoreWriter,
} from '../../store'
import { findLeader, moveLeader } from '../etcd/leadership'
import type { LocalCluster } from '../etcd/localCluster'
import { simulatedMaxFiles } from '../etcd/metricModel'
import { createRandom } from '../random'
import { type GeneratedWrites, generateWrites } from './generateWrites'
import { memberLog } from './memberLog'
import { memberStory, scriptedLeaders } from './memberStory'
import type { HistoryContext } from './past'
import { recordAlerts } from './recordAlerts'
import { recordBackups } from './recordBackups'
import { recordMetrics } from './recordMetrics'
import { recordPolls } from './recordPolls'

export type HistoryTarget = NonNullable<DemoMessage['history']>

interface HistoryOptions {
  readonly seed: number
  readonly clock: Clock
  readonly signal: AbortSignal
  readonly onStep?: (step: DemoStep) => void
}

const leaseMs = 600_000
const { name, kubernetesPrefixes } = demoCluster([])
/**
 * Generates the demo's history and records it with the collector's own code. It also loads the final state of that
 * history into the empty etcd cluster. The collector can then continue without starting a new epoch. See ADR 0038.
 */
export async function recordHistory(
  { databaseUrl, fingerprintKey, secretKey }: HistoryTarget,
  starting: Promise<LocalCluster>,
  { seed, clock, signal, onStep = () => {} }: HistoryOptions,
): Promise<void> {
  const endMs = clock.nowMs()
  const fromMs = endMs - demoHistoryMs
  onStep('generate')
  const writes = await generateWrites(seed, endMs)
  onStep('changes')
  const etcd = await starting
  const clusterId = hexOfId(
    BigInt((await retried(() => findLeader(etcd.endpoints))).statuses[0]?.header.cluster_id ?? 0),
  )
  // The clock is fixed at the start of the history, so that the cluster's first epoch starts then.
  const writer = await openWriter({ databaseUrl, clock: { ...clock, nowMs: () => fromMs } })
  const reader = await openReader({ databaseUrl })
  const audit = await openAuditStore({ databaseUrl, clock })
  const alerts = await openAlertStore({ databaseUrl, clock })
  try {
    const cluster = await emptyCluster(writer, { databaseUrl, clock })
    const ownership = cluster && (await writer.acquire(cluster, ownerName(), leaseMs, clock.nowMs()))
    // Another instance is recording its own demo in this database.
    if (cluster === null || ownership === null) return
    const owned = { writer, cluster, ownership }
    const storeWrites = async () => {
      await recordChanges(owned, writes, { clusterId, fromMs, fingerprintKey, secretKey })
      onStep('workloads')
      await createIngest(writer, clock).deriveStored({ cluster, ownership }, fingerprintKey, signal)
      // The collector matches these requests to the changes as soon as it starts.
      await audit.append(
        cluster,
        writes.auditEvents.flatMap((event) => requestOf(event) ?? []),
      )
    }
    const [{ members, term }] = await Promise.all([fill(etcd, writes), storeWrites()]).finally(() =>
      writer.release(cluster, ownership),
    )
    onStep('members')
    const live = await retried(() => scrapeMetrics(etcd.endpoints[0] ?? '', null))
    const story = memberStory(endMs, term)
    const random = createRandom(seed).next
    const past: HistoryContext = {
      writer,
      cluster,
      fromMs,
      toMs: clock.nowMs(),
      story,
      members,
      maxFiles: live.find((one) => one.name === 'process_max_fds')?.series[0]?.value ?? simulatedMaxFiles,
      readings: writes.readings,
      random,
    }
    await recordMetrics(past)
    await recordPolls(past)
    await recordBackups(past, reader, audit)
    for (const [index, member] of members.entries()) {
      const source = { member: member.name, type: 'import', name: 'generated history' } as const
      const log = createLogIngest({ store: audit, cluster, scope: null, kubernetesPrefixes }, source)
      await log.add(memberLog(past, index), { nowMs: past.toMs })
      await log.report(null)
    }
    onStep('incidents')
    await analyzeStored({ databaseUrl, reader, signal, clock: { ...clock, nowMs: () => past.toMs } }, name)
    onStep('alerts')
    await recordAlerts(past, reader, alerts, signal)
    // Add member polls for the time that the steps above took. Otherwise, that time would appear as not observed.
    await recordPolls({ ...past, fromMs: past.toMs, toMs: clock.nowMs() })
  } finally {
    await Promise.all([alerts, audit, reader, writer].map((store) => store.close()))
  }
}

/** Deletes the history of an earlier run, which the new one would overlap. Returns null if another instance uses it. */
async function emptyCluster(writer: StoreWriter, options: { databaseUrl: string; clock: Clock }) {
  const earlier = await writer.ensureCluster(name, 'etcd', true)
  if ((await writer.cursor(earlier)).etcdClusterId === null) return earlier
  const operator = await openOperatorWriter(options)
  try {
    await operator.as('etcdscope (demo)').deleteCluster(earlier)
  } catch (error) {
    if (error instanceof AppError && error.code === 'BAD_REQUEST') return null
    throw error
  } finally {
    await operator.close()
  }
  return writer.ensureCluster(name, 'etcd', true)
}

async function recordChanges(
  { writer, cluster, ownership }: { writer: StoreWriter; cluster: ClusterRef; ownership: Ownership },
  { commits, keyspace }: GeneratedWrites,
  { clusterId, fromMs, ...keys }: { clusterId: string; fromMs: number } & Omit<HistoryTarget, 'databaseUrl'>,
): Promise<void> {
  await writer.setEpochClusterId(cluster, ownership, clusterId)
  const target = { cluster, ownership, epoch: (await writer.cursor(cluster)).epoch }
  const describer = await createRecordingDescriber(writer, cluster, { prefixes: kubernetesPrefixes, ...keys })
  const changeWriter = createChangeWriter(writer, describer)
  const timing = {
    receivedAtMs: fromMs,
    lastAtMs: null,
    catchingUp: false,
    revisionTimes: new Map(commits.map(({ revision, atMs }) => [revision, atMs])),
  }
  const all = { ...timing, events: commits.flatMap(({ events }) => events), through: keyspace.revision }
  let after = 0n
  for (const { events, through } of transactionsOf(all)) {
    await changeWriter.append(target, { events, timing, after, through })
    after = through
  }
}

/** Loads the generated keys. Then moves leadership until the Raft term and the leader fit the generated history. */
async function fill(etcd: LocalCluster, { keyspace, commits }: GeneratedWrites) {
  const { endpoints, names } = etcd
  await etcd.load(keyspace, commits)
  let found = await retried(() => findLeader(endpoints))
  const termOf = ({ statuses, index }: typeof found) => BigInt(statuses[index]?.raftTerm ?? 0)
  const last = scriptedLeaders.at(-1) ?? 0
  // A new cluster starts in term 2.
  while (termOf(found) < 2 + scriptedLeaders.length || found.index !== last) {
    found = await retried(async () => {
      const before = await findLeader(endpoints)
      const { index, memberIds } = before
      await moveLeader(endpoints, index, memberIds[index === last ? (last + 1) % names.length : last] ?? '0')
      return retried(async () => {
        const after = await findLeader(endpoints)
        // A new leader reports the previous term until it has applied its first entry.
        if (termOf(after) <= termOf(before)) throw new Error('the new leader does not report its term')
        return after
      })
    })
  }
  const members = found.statuses.map(({ header, dbSize }, index) => ({
    id: hexOfId(BigInt(header.member_id)),
    name: names[index] ?? '',
    dbSizeBytes: Number(dbSize),
  }))
  return { members, term: termOf(found) }
}

/** Retries a call, because on a busy machine the members can start an unplanned election at any time. */
async function retried<T>(call: () => Promise<T>, tries = 20): Promise<T> {
  try {
    return await call()
  } catch (error) {
    if (tries === 1) throw error
    await systemClock.sleep(500)
    return retried(call, tries - 1)
  }
}
