import { joinPages } from '../../audit/joinPages'
import { recordedThrough } from '../../audit/recordedThrough'
import { clusterDefaults } from '../../config/clusterDefaults'
import type { ClusterSettings } from '../../config/settings'
import type { Clock } from '../../core/clock'
import type { Log } from '../../core/log'
import { Troubles } from '../../core/troubles'
import type { AuditStore, ClusterRef, RecordReader } from '../../store'
import { followLog } from './followLog'

/**
 * Audit logs of the watched clusters: follows those that lie in files, joins what came in, by whatever way, to the
 * changes once they are recorded, and lets go what is too old.
 */
export interface AuditOptions {
  readonly clusters: readonly ClusterSettings[]
  readonly store: AuditStore
  readonly reader: RecordReader
  readonly clock: Clock
  readonly log: Log
  readonly signal: AbortSignal
}

const joinEveryMs = 3_000
const dropEveryMs = 3_600_000
const retryMs = 10_000

/** Resolves after the signal. */
export async function superviseAudit(options: AuditOptions): Promise<void> {
  await Promise.all(
    options.clusters.flatMap((cluster) => {
      const troubles = new Troubles((message, level) => options.log(`${cluster.name}: ${message}`, level))
      const file = cluster.audit?.logFile ?? null
      const joining = joinAlong(cluster, troubles, options)
      return file === null ? [joining] : [joining, follow(cluster.name, file, troubles, options)]
    }),
  )
}

async function joinAlong(settings: ClusterSettings, troubles: Troubles, options: AuditOptions): Promise<void> {
  const { store, reader, clock, signal } = options
  let known: ClusterRef | null = null
  let droppedMs = Number.NEGATIVE_INFINITY
  while (!signal.aborted) {
    await troubles.during('failed to match audit events to changes', async () => {
      known ??= await reader.cluster(settings.name)
      if (known === null || (await store.nextOpen(known)) === null) return
      const row = await reader.cluster(settings.name)
      const recordedMs = row === null ? null : recordedThrough(row)
      if (recordedMs !== null) await joinPages({ reader, store, cluster: known, recordedMs, signal })
    })
    await troubles.during('failed to delete expired audit events', async () => {
      const nowMs = clock.nowMs()
      if (known === null || nowMs - droppedMs < dropEveryMs) return
      await store.drop(known, nowMs - (settings.audit?.keepMs ?? clusterDefaults.auditKeepMs))
      droppedMs = nowMs
    })
    await clock.sleep(joinEveryMs, signal)
  }
}

async function follow(name: string, file: string, troubles: Troubles, options: AuditOptions): Promise<void> {
  const { store, reader, clock, signal } = options
  while (!signal.aborted) {
    await troubles.during(`failed to read the audit log ${file}`, async () => {
      const cluster = await reader.cluster(name)
      if (cluster === null) return
      const span = await reader.auditSpan(cluster)
      await followLog({
        file,
        sinceMs: span?.lastMs ?? null,
        clock,
        signal,
        onRequests: async (requests) => void (await store.append(cluster, requests)),
      })
    })
    await clock.sleep(retryMs, signal)
  }
}
