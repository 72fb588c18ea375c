import { type Attributor, createAttributor } from '../../audit/attribution/attributor'
import { clusterDefaults, fleetFactor } from '../../config/clusters/clusterDefaults'
import type { ClusterSettings } from '../../config/settings'
import type { Clock } from '../../core/clock'
import { FailureLog } from '../../core/failureLog'
import type { Log } from '../../core/log'
import { nextTick } from '../../core/time/scheduler'
import type { AsyncReader, AuditStore, ClusterRef } from '../../store'
import { JobWaker } from '../../store/jobWaker'
import { followLog } from './followLog'

export interface AuditOptions {
  readonly clusters: readonly ClusterSettings[]
  readonly store: AuditStore
  readonly reader: AsyncReader
  readonly clock: Clock
  readonly log: Log
  readonly signal: AbortSignal
}

const attributeEveryMs = 4_000
/** Matching changes to audit events pauses for this multiple of its run time, to use at most about 10% of a core. */
const pauseFactor = 9
const maxPauseMs = 30_000
/** A backlog, such as an import, is processed in slices of this length with equally long pauses. */
const budgetMs = 1_000
const dropEveryMs = 3_600_000
const retryMs = 10_000

/** Until aborted, follows audit log files, attributes changes to the stored requests, and deletes expired requests. */
export async function superviseAudit(options: AuditOptions): Promise<void> {
  const failureLogOf = (name: string) => new FailureLog((message, level) => options.log(`${name}: ${message}`, level))
  await Promise.all([
    attributeUnwatched(options, failureLogOf),
    ...options.clusters.flatMap((cluster) => {
      const failureLog = failureLogOf(cluster.name)
      const file = cluster.audit?.logFile ?? null
      const attributing = attributeContinuously(cluster, failureLog, options)
      return file === null ? [attributing] : [attributing, follow(cluster.name, file, failureLog, options)]
    }),
  ])
}

const attributionFailed = 'failed to match audit events to changes'

/** Matches changes to requests once for clusters that are not configured. An upgrade can queue their requests again. */
async function attributeUnwatched(options: AuditOptions, failureLogOf: (name: string) => FailureLog): Promise<void> {
  await failureLogOf('audit').run(attributionFailed, async () => {
    for (const cluster of await options.reader.clusters()) {
      if (!options.clusters.some(({ name }) => name === cluster.name))
        await createAttributor({ ...options, cluster }).run()
    }
  })
}

async function attributeContinuously(
  settings: ClusterSettings,
  failureLog: FailureLog,
  options: AuditOptions,
): Promise<void> {
  const { store, reader, clock, signal } = options
  const intervalMs = attributeEveryMs * (settings.audit === undefined ? fleetFactor(options.clusters.length) : 1)
  let known: ClusterRef | null = null
  let attributor: Attributor | null = null
  let droppedMs = Number.NEGATIVE_INFINITY
  let pauseMs = intervalMs
  /** Returns true if nothing is left to match. An open page waits for the recording, so no announcement closes it. */
  async function attribute(): Promise<boolean> {
    known ??= await reader.cluster(settings.name)
    if (known === null) return false
    if ((await store.openPages(known, { before: null, limit: 1 })).length === 0) return true
    attributor ??= createAttributor({ ...options, cluster: known })
    const startedMs = performance.now()
    const isDone = await attributor.run(budgetMs)
    const tookMs = performance.now() - startedMs
    pauseMs = isDone ? Math.min(maxPauseMs, Math.max(intervalMs, tookMs * pauseFactor)) : tookMs
    return false
  }
  const waker = new JobWaker('audit', clock, signal)
  while (!signal.aborted) {
    pauseMs = intervalMs
    const { hasWork } = waker
    await failureLog.run(attributionFailed, () => waker.runIfAnnounced(attribute))
    await failureLog.run('failed to delete expired audit events', async () => {
      const nowMs = clock.nowMs()
      if (known === null || nowMs - droppedMs < dropEveryMs) return
      const { keepMs = clusterDefaults.auditKeepMs, keepAuthorsMs } = settings.audit ?? {}
      const authorsBeforeMs = keepAuthorsMs === undefined ? undefined : nowMs - keepAuthorsMs
      await store.drop(known, nowMs - keepMs, authorsBeforeMs, settings.automation)
      droppedMs = nowMs
      // Citus announces after the commit, so a process that ends in between announces nothing.
      waker.expectWork()
    })
    // Announcements do not shorten the pause after a run, because a webhook can deliver many batches a second.
    if (pauseMs !== intervalMs) await clock.sleep(pauseMs, signal)
    else if (hasWork) await nextTick(clock, intervalMs, signal)
    else await waker.nextTick(intervalMs)
  }
}

async function follow(name: string, file: string, failureLog: FailureLog, options: AuditOptions): Promise<void> {
  const { store, reader, clock, signal } = options
  while (!signal.aborted) {
    await failureLog.run(`failed to read the audit log ${file}`, async () => {
      const cluster = await reader.cluster(name)
      if (cluster === null) return
      const span = await reader.auditSpan(cluster)
      await followLog({
        file,
        sinceMs: span?.lastMs ?? null,
        clock,
        signal,
        onRequests: async (requests) => void (await store.append(cluster, requests)),
        onSkipped: () => options.log(`${name}: skipped an event in ${file} because it is too large`, 'warn'),
      })
    })
    await clock.sleep(retryMs, signal)
  }
}
