import { errorMessage, ScopeError } from '../../core/errors'
import type { FailureLog } from '../../core/failureLog'
import type { EvaluationReport, Ownership } from '../../store'
import { settingsId } from '../rules/effectiveRules'
import { endedAlert, transitionRow } from './alertRows'
import type { ClusterShare } from './clusterShare'
import { type EngineOptions, type EngineSettings, leaseRenewMs, leaseTtlMs } from './options'

/**
 * One alert process per database is the coordinator. It stores the rules of the configuration file, sends notifications
 * and deletes old alerts.
 */

export interface CoordinatorOptions extends EngineOptions {
  readonly failureLog: FailureLog
  readonly share: ClusterShare
  readonly report: () => EvaluationReport
  /** Called once the configured rules are stored, or when another process is the coordinator. */
  readonly onRules: () => void
}

const retryAfterMs = 2_000
const cleanUpEveryMs = 600_000
const dayMs = 86_400_000
/** Alerts that fired are kept for as long as the metric samples with the lowest resolution. */
const resolvedKeptMs = 400 * dayMs
const cancelledKeptMs = 7 * dayMs

export const evaluationFailure = 'cannot evaluate alert rules'

export async function runCoordinator(options: CoordinatorOptions): Promise<void> {
  const { store, clock, signal, log, failureLog } = options
  let isStandby = false
  while (!signal.aborted) {
    try {
      const ownership = await store.acquireAlerts(options.owner, leaseTtlMs)
      if (ownership === null && !isStandby) log('another process is sending notifications, standing by')
      isStandby = ownership === null
      if (ownership !== null) await coordinate(ownership, options)
      else {
        options.onRules()
        await clock.sleep(leaseRenewMs, signal)
      }
    } catch (error) {
      failureLog.failed(evaluationFailure, error)
      await clock.sleep(retryAfterMs, signal)
    }
  }
}

async function coordinate(ownership: Ownership, options: CoordinatorOptions): Promise<void> {
  const { store, clock, log, share } = options
  const stop = new AbortController()
  const signal = AbortSignal.any([options.signal, stop.signal])

  async function every(intervalMs: number, work: () => Promise<unknown>) {
    while (!signal.aborted) {
      await clock.sleep(intervalMs, signal)
      if (!signal.aborted) await work()
    }
  }

  async function renew() {
    const ownReport = options.report()
    const reports = [ownReport, ...(share.latest?.others ?? [])]
    const times = reports.flatMap(({ evaluatedMs }) => evaluatedMs ?? [])
    const evaluatedMs = ownReport.evaluatedMs === null ? null : Math.min(...times)
    const error = reports.find((report) => report.error !== null)?.error ?? null
    await store.reportEngine(ownership, { evaluatedMs, error, ttlMs: leaseTtlMs })
    options.failureLog.succeeded(evaluationFailure)
    await syncConfiguration()
  }

  let storedRules: EngineSettings['rules'] | null = null
  let configured: string | null = null
  /**
   * Applies the configuration at startup and after a reload. A reload by another instance is detected as a change in
   * the configured clusters.
   */
  async function syncConfiguration() {
    const { rules } = options.settings()
    if (rules !== storedRules) {
      const rows = rules.map((rule) => ({ id: settingsId(rule.name), name: rule.name, document: rule }))
      await store.replaceSettingsRules(ownership, rows)
      storedRules = rules
    }
    if (configured !== keyOf(share.latest?.configured ?? []))
      configured = keyOf(await endOrphanedAlerts(ownership, options))
  }

  async function cleanUp() {
    const nowMs = clock.nowMs()
    const before = { resolvedMs: nowMs - resolvedKeptMs, cancelledMs: nowMs - cancelledKeptMs }
    while (!signal.aborted && (await store.dropAlerts(ownership, before)) > 0) await new Promise(setImmediate)
    await endOrphanedAlerts(ownership, options)
  }

  try {
    await syncConfiguration()
    options.onRules()
    // The first task that fails stops the others. The lease is released after all have stopped.
    const tasks = [
      every(leaseRenewMs, renew),
      every(cleanUpEveryMs, cleanUp),
      options.runAsCoordinator?.(() => ownership, signal),
    ]
    const results = await Promise.allSettled(tasks.map((task) => task?.finally(() => stop.abort())))
    for (const result of results) if (result.status === 'rejected') throw result.reason
  } catch (error) {
    if (!(error instanceof ScopeError && error.code === 'NOT_OWNER')) throw error
    log(errorMessage(error))
  } finally {
    await store.releaseAlerts(ownership)
  }
}

const keyOf = (clusterIds: readonly number[]) => clusterIds.toSorted().join()

/** Ends the alerts of clusters that no process is configured for. Returns the IDs of the configured clusters. */
async function endOrphanedAlerts(ownership: Ownership, options: CoordinatorOptions): Promise<readonly number[]> {
  const { store, reader, clock, share } = options
  const open = await store.openAlerts()
  // The configured clusters are read after the alerts, so that they cover every process that opened one of the alerts.
  const { configured } = await share.renew(leaseTtlMs, options.report())
  const atMs = clock.nowMs()
  const alerts = open.filter(({ cluster }) => !configured.includes(cluster.id)).map((alert) => endedAlert(alert, atMs))
  const faults = await reader.ruleFaults()
  const kept = faults.filter(({ clusterId }) => configured.includes(clusterId))
  if (alerts.length === 0 && kept.length === faults.length) return configured
  const steps = alerts.map((alert) => transitionRow(alert, alert.phase, atMs))
  await store.writeEvaluation(ownership, { alerts, steps, faults: kept.length === faults.length ? null : kept })
  return configured
}
