import { keepAll, retentionPolicy } from '../contract'
import { AppError } from '../core/errors'
import { FailureLog } from '../core/failureLog'
import { undecidedRetentionText } from '../format/undecidedRetention'
import { effectivePolicy } from '../store/interfaces/effectivePolicy'
import { isReplacedByFile } from '../store/interfaces/retention'
import { JobWaker } from '../store/jobWaker'
import { type ClusterPolicy, type RetentionOptions, RetentionRun } from './retentionRun'
import { enforceSizeLimits } from './sizeLimit'

/**
 * Runs retention in the collector, which is the only writer of history: at startup, hourly, and soon after a policy
 * changes in the UI. Each step is short and followed by a longer pause, so that recording has priority. A policy in the
 * configuration file replaces the one from Settings.
 */

const runIntervalMs = 3_600_000
/** The wait after an error of the size limit. Its retry includes all clusters that have a limit. */
const retryMs = 60_000
/** How often the time is compared with the next run. A single long timer would stand still while the machine sleeps. */
const tickMs = 4_000

/** Resolves when the signal aborts. A failure in one cluster does not affect the others. */
export async function superviseRetention(options: RetentionOptions): Promise<void> {
  const { clock, signal, log } = options
  const failureLog = new FailureLog(log)
  const ran = new Map<number, { nextMs: number; policy: string }>()
  const isDue = ({ cluster, policy }: ClusterPolicy) => {
    const last = ran.get(cluster.id)
    return last?.policy !== JSON.stringify(policy) || clock.nowMs() >= last.nextMs
  }
  const operationOf = ({ cluster }: RetentionRun) => `${cluster.name}: retention`
  /** Returns null if another collector holds the cluster's lease, or the run failed. */
  async function attempt(run: RetentionRun, work: () => Promise<boolean>): Promise<RetentionRun | null> {
    try {
      return (await work()) ? run : null
    } catch (error) {
      failureLog.failed(operationOf(run), error)
      await run.fail(error)
      return null
    }
  }
  const warned = new Map<number, string | undefined>()
  async function start(due: ClusterPolicy) {
    const { cluster, warning } = due
    if (warning !== undefined && warned.get(cluster.id) !== warning) log(`${cluster.name}: ${warning}`, 'warn')
    warned.set(cluster.id, warning)
    const run = new RetentionRun(due, options)
    return signal.aborted ? null : attempt(run, () => run.applyAges())
  }
  async function finish(run: RetentionRun) {
    if ((await attempt(run, () => run.finish())) === null) return
    if (run.error === undefined) failureLog.succeeded(operationOf(run))
    else failureLog.failed(operationOf(run), run.error)
    const nextMs = clock.nowMs() + (run.error === undefined ? runIntervalMs : retryMs)
    ran.set(run.cluster.id, { nextMs, policy: JSON.stringify(run.policy) })
  }
  const waker = new JobWaker('settings', clock, signal)
  let known: { clusters: RetentionOptions['clusters']; policies: ClusterPolicy[] } | null = null
  /** The policies are read again if the settings or the configuration have changed, and before every run. */
  async function currentPolicies(): Promise<ClusterPolicy[]> {
    await waker.runIfAnnounced(async () => {
      known = null
    })
    const { clusters } = options
    if (known !== null && isSameList(known.clusters, clusters) && !known.policies.some(isDue)) return known.policies
    const policies = await policiesOf(options)
    // A new cluster gets its row only when its recording starts.
    const isComplete = clusters.every(({ name }) => policies.some(({ cluster }) => cluster.name === name))
    known = isComplete ? { clusters, policies } : null
    return policies
  }
  for (; !signal.aborted; await waker.nextTick(tickMs)) {
    await failureLog.run('retention', async () => {
      const policies = await currentPolicies()
      const limited: RetentionRun[] = []
      const due = policies.filter(isDue)
      for (const each of due) {
        const run = await start(each)
        if (run === null) continue
        if (run.policy.maxDatabaseBytes === null) await finish(run)
        else limited.push(run)
      }
      if (limited.length === 0) return
      // All clusters share the database, so those with a size limit always run together.
      for (const each of policies) {
        const run = each.policy.maxDatabaseBytes === null || due.includes(each) ? null : await start(each)
        if (run !== null) limited.push(run)
      }
      try {
        await enforceSizeLimits(limited, { writer: options.writer, clock, policies })
      } catch (error) {
        for (const run of limited) await run.fail(error)
        throw error
      }
      for (const run of limited) await finish(run)
    })
  }
}

const isSameList = (a: readonly unknown[], b: readonly unknown[]) =>
  a.length === b.length && a.every((item, at) => item === b[at])

/** Returns the policy of each cluster. A class that the file names is decided, even if the file omits it again later. */
async function policiesOf({ clusters, writer }: RetentionOptions): Promise<ClusterPolicy[]> {
  const configured = new Map(clusters.map((settings) => [settings.name, settings]))
  const due: ClusterPolicy[] = []
  for (const { cluster, policy: uiPolicy, setMs, undecided: before } of await writer.uiPolicies()) {
    const settings = configured.get(cluster.name)
    const file = settings?.retention
    const saved = retentionPolicy.safeParse(uiPolicy).data
    const undecided = (before ?? []).filter((name) => file === undefined || file.omitted?.includes(name))
    if (undecided.length < (before?.length ?? 0))
      await writer.setUndecidedClasses(cluster.id, undecided).catch(unlessUnwritable)
    const effective = effectivePolicy({ file, saved, undecided }) ?? (settings && { policy: keepAll, undecided: [] })
    if (effective === undefined) continue
    if (settings === undefined && isReplacedByFile(setMs, await writer.snapshotDocument(cluster))) continue
    const warning = effective.undecided.length > 0 && undecidedRetentionText(effective.undecided, file !== undefined)
    due.push({ cluster, policy: effective.policy, ...(warning && { warning }) })
  }
  return due
}

/** Naming a period is how an admin frees a full disk, so retention must run even if that cannot be noted yet. */
function unlessUnwritable(error: unknown): void {
  if (!(error instanceof AppError && error.code === 'STORE_UNWRITABLE')) throw error
}
