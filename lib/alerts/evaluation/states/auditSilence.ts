import { dayMs } from '../../../core/time/lengths'
import { maxAuditSilenceMs } from '../../../store/interfaces/audit'
import { type RecordedState, settledUntil } from './state'

/** After this time, the audit log is taken to be turned off. An import of one old file must not alert for good. */
const maxSilenceMs = dayMs
/** The API server retries a batch of audit events for about 90 seconds. */
const auditDelayMs = 120_000
const sampledChanges = 500
/** A few writes can lack events, because a policy can exclude single users and namespaces. */
const minMissedChanges = 3

/**
 * The seconds since the last audit event, if writes that the log normally covers have gone on without one. It is 0
 * otherwise. A resource is covered if most of its last changes before the silence have an author.
 */
export const auditSilentSeconds: RecordedState = {
  kind: 'record',
  metrics: () => ({}),
  changesWhenQuiet: true,
  follows: 'changes',
  async read(reader, cluster, { toMs }) {
    const lastMs = await reader.lastAuditMs(cluster)
    // A log that begins or continues now needs this long to fall silent.
    if (lastMs === null) return settledUntil(toMs + maxAuditSilenceMs, [])
    if (toMs - lastMs <= maxAuditSilenceMs) return settledUntil(lastMs + maxAuditSilenceMs, [{ labels: {}, value: 0 }])
    let missedSinceMs = Number.POSITIVE_INFINITY
    if (toMs - lastMs < 2 * maxSilenceMs) {
      const newest = { order: 'desc', limit: sampledChanges, after: null } as const
      // Heartbeats can fill the first sample, and many policies exclude them.
      const before = [
        ...(await reader.changes(cluster, { toMs: lastMs }, newest)),
        ...(await reader.changes(cluster, { toMs: lastMs, significances: ['spec', 'metadata'] }, newest)),
      ].filter(({ origin }) => origin === 'watch')
      const named = new Set((await reader.authorNames(cluster, before)).map((one) => `${one.epoch} ${one.revision}`))
      const balance = new Map<string, number>()
      for (const { resource, epoch, revision } of before) {
        if (resource !== null)
          balance.set(resource, (balance.get(resource) ?? 0) + (named.has(`${epoch} ${revision}`) ? 1 : -1))
      }
      const resources = [...balance].flatMap(([resource, sum]) => (sum > 0 ? resource : []))
      const first = { order: 'asc', limit: minMissedChanges, after: null } as const
      const missed =
        resources.length === 0 ? [] : await reader.changes(cluster, { fromMs: lastMs + auditDelayMs, resources }, first)
      missedSinceMs = (missed[minMissedChanges - 1]?.atMs ?? missedSinceMs) + auditDelayMs
    }
    return ({ nowMs }) => {
      const isSilent = nowMs >= missedSinceMs && nowMs - lastMs < maxSilenceMs
      return [{ labels: {}, value: isSilent ? (nowMs - lastMs) / 1000 : 0 }]
    }
  },
}
