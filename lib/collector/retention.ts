import type { ClusterSettings } from '../config/settings'
import { type RetentionClass, type RetentionPolicy, retentionPolicy } from '../contract'
import type { Clock } from '../core/clock'
import { errorMessage } from '../core/errors'
import { FailureLog } from '../core/failureLog'
import type { Log } from '../core/log'
import { nextTick } from '../core/time/scheduler'
import { withLease } from '../core/time/withLease'
import type { ClusterRef, Ownership, StoreWriter } from '../store'
import { cutoffsOf, isReplacedByFile, retentionClasses } from '../store/interfaces/retention'

/**
 * Runs retention in the collector, which is the only writer of history: at startup, hourly, and soon after a policy
 * changes in the UI. Each step is short and followed by a longer pause, so that recording has priority. A policy in the
 * configuration file replaces the one from Settings.
 */

const runIntervalMs = 3_600_000
const policyPollMs = 4_000
const pauseMs = 60
/** The size limit never removes the last hour, because users are viewing it. */
const keptForSizeMs = 3_600_000
/** The fraction of a retention class's time range that is removed before the size is checked again. */
const shrinkStepFraction = 1 / 8

export interface RetentionOptions {
  /** The configured clusters. The property is read again for each run, because a reload changes it. */
  readonly clusters: readonly ClusterSettings[]
  readonly writer: StoreWriter
  readonly owner: string
  readonly clock: Clock
  readonly log: Log
  readonly signal: AbortSignal
}

interface ClusterPolicy {
  readonly cluster: ClusterRef
  readonly policy: RetentionPolicy
}

/** Resolves when the signal aborts. A failure in one cluster does not affect the others. */
export async function superviseRetention(options: RetentionOptions): Promise<void> {
  const { clock, signal, log } = options
  const failureLog = new FailureLog(log)
  const ran = new Map<number, { atMs: number; policy: string }>()
  for (; !signal.aborted; await nextTick(clock, policyPollMs, signal)) {
    await failureLog.run('retention', async () => {
      for (const due of await policiesOf(options)) {
        const last = ran.get(due.cluster.id)
        const text = JSON.stringify(due.policy)
        if (last !== undefined && last.policy === text && clock.nowMs() - last.atMs < runIntervalMs) continue
        if (signal.aborted || !(await runOnce(due, options))) continue
        ran.set(due.cluster.id, { atMs: clock.nowMs(), policy: text })
      }
    })
  }
}

/** Returns the clusters whose policy sets at least one limit. */
async function policiesOf({ clusters, writer }: RetentionOptions): Promise<ClusterPolicy[]> {
  const configured = new Map(clusters.map((settings) => [settings.name, settings]))
  const due: ClusterPolicy[] = []
  for (const { cluster, policy: uiPolicy, setMs } of await writer.uiPolicies()) {
    const settings = configured.get(cluster.name)
    const policy = settings?.retention ?? retentionPolicy.safeParse(uiPolicy).data
    if (policy === undefined) continue
    if (settings === undefined && isReplacedByFile(setMs, await writer.snapshotDocument(cluster))) continue
    due.push({ cluster, policy })
  }
  return due.filter(({ policy }) => Object.values(policy).some((limit) => limit !== null))
}

/** Returns false if another collector holds the cluster's lease. */
async function runOnce(due: ClusterPolicy, options: RetentionOptions): Promise<boolean> {
  const { writer, clock, owner } = options
  const { cluster } = due
  const isWatched = () => options.clusters.some(({ name }) => name === cluster.name)
  const result = await withLease(
    {
      clock,
      signal: options.signal,
      acquire: (ttlMs) => writer.acquire(cluster, owner, ttlMs, clock.nowMs()),
      // Keep the lease of a watched cluster, because this collector's recording holds the same lease.
      release: async (held) => isWatched() || writer.release(cluster, held),
    },
    (ownership, signal) => applyPolicy(due, ownership, { ...options, signal }),
  )
  return result !== null
}

async function applyPolicy(due: ClusterPolicy, ownership: () => Ownership, options: RetentionOptions): Promise<void> {
  const { writer, clock, signal, log } = options
  const { cluster, policy } = due
  const pause = () => clock.sleep(pauseMs, signal)
  const startedMs = clock.nowMs()
  const before = await writer.usage()
  const total = { changes: 0, keys: 0 }
  const writeState = async (endedMs: number | null, freedBytes: number, problem: string | null) =>
    writer.writeRetentionState(
      cluster,
      {
        startedAt: new Date(startedMs).toISOString(),
        endedAt: endedMs === null ? null : new Date(endedMs).toISOString(),
        removedChanges: total.changes,
        removedKeys: total.keys,
        freedBytes,
        problem,
      },
      clock.nowMs(),
    )
  const retain = async (cutoffs: Parameters<StoreWriter['retain']>[1]['cutoffs']) => {
    const automation = options.clusters.find(({ name }) => name === cluster.name)?.automation
    const run = { ownership, cutoffs, automation, nowMs: clock.nowMs, pause, signal }
    const done = await writer.retain(cluster, run)
    total.changes += done.removedChanges
    total.keys += done.removedKeys
    if (done.removedChanges > 0 || done.hasUnsweptValues) await writer.sweepValues({ pause, signal, cluster })
    return done
  }
  try {
    const { problem } = await retain(cutoffsOf(policy, clock.nowMs()))
    const sizeProblem = problem ?? (await shrink(due, retain, options))
    const { usedBytes } = await writer.usage()
    await writeState(clock.nowMs(), Math.max(0, before.usedBytes - usedBytes), sizeProblem)
    if (total.changes > 0) log(`${cluster.name}: retention removed ${total.changes} changes`)
  } catch (error) {
    await writeState(clock.nowMs(), 0, errorMessage(error))
    throw error
  }
}

/** Removes the oldest changes, least important class first, until the size fits. Returns a message if it cannot. */
async function shrink(
  { cluster, policy }: ClusterPolicy,
  retain: (cutoffs: Parameters<StoreWriter['retain']>[1]['cutoffs']) => Promise<{ problem: string | null }>,
  { writer, clock, signal }: RetentionOptions,
): Promise<string | null> {
  const limit = policy.maxDatabaseBytes
  if (limit === null) return null
  const { usedBytes: usedBefore, tellsFreed: canEstimateFreeSpace } = await writer.usage()
  if (usedBefore > limit && canEstimateFreeSpace === false)
    return 'The database exceeds its size limit, but PostgreSQL statistics cannot estimate reclaimable space. Use age-based retention.'
  const byAge = cutoffsOf(policy, clock.nowMs())
  const cutoffs: Record<RetentionClass, number | null> = { ...byAge }
  const untilMs = clock.nowMs() - keptForSizeMs
  for (const name of retentionClasses) {
    const oldestMs = (await writer.oldestOfClasses(cluster))[name]
    let fromMs = Math.max(oldestMs ?? untilMs, cutoffs[name] ?? 0)
    const stepMs = Math.max(60_000, Math.ceil((untilMs - fromMs) * shrinkStepFraction))
    while (fromMs < untilMs) {
      if (signal.aborted) return 'The run was stopped.'
      if ((await writer.usage()).usedBytes <= limit) return null
      fromMs = Math.min(untilMs, fromMs + stepMs)
      cutoffs[name] = fromMs
      const { problem } = await retain(cutoffs)
      if (problem !== null) return problem
    }
  }
  const { usedBytes } = await writer.usage()
  if (usedBytes <= limit) return null
  const mib = (bytes: number) => `${Math.ceil(bytes / 2 ** 20)} MiB`
  return `The database uses ${mib(usedBytes)}, which exceeds its limit of ${mib(limit)}. The remaining data is from the last hour, is current state, or belongs to other clusters. Raise the limit or shorten the retention of other clusters.`
}
