import { AppError, errorMessage } from '../../core/errors'
import type { FailureLog } from '../../core/failureLog'
import { dayMs } from '../../core/time/lengths'
import { linkedAbort } from '../../core/time/linkedAbort'
import { every, nextTick } from '../../core/time/scheduler'
import { leaseRenewMs, leaseTtlMs, withLease } from '../../core/time/withLease'
import type { EvaluationReport, Ownership } from '../../store'
import { settingsId } from '../rules/effectiveRules'
import { endedAlert, transitionRow } from './alertRows'
import type { ClusterLeases } from './clusterLeases'
import type { EngineOptions, EngineSettings } from './options'

/**
 * One instance per database is the coordinator. It stores the rules of the configuration file, sends notifications
 * and deletes old alerts.
 */

export interface CoordinatorOptions extends EngineOptions {
  readonly failureLog: FailureLog
  readonly share: ClusterLeases
  readonly report: () => EvaluationReport
  /** Called once the configured rules are stored, or when another process is the coordinator. */
  readonly onRules: () => void
}

const cleanUpEveryMs = 600_000
/** Alerts that fired are kept for as long as the metric samples with the lowest resolution. */
const resolvedKeptMs = 400 * dayMs
const cancelledKeptMs = 7 * dayMs

export const evaluationFailure = 'cannot evaluate alert rules'

export async function runCoordinator(options: CoordinatorOptions): Promise<void> {
  const { store, clock, signal, log, failureLog } = options
  const acquire = (ttlMs: number) => store.acquireAlerts(options.owner, ttlMs)
  const release = (ownership: Ownership) => store.releaseAlerts(ownership)

  async function renew(ownership: Ownership, ttlMs: number) {
    const ownReport = options.report()
    const reports = [ownReport, ...(options.share.latest?.others ?? [])]
    const times = reports.flatMap(({ evaluatedMs }) => evaluatedMs ?? [])
    const evaluatedMs = ownReport.evaluatedMs === null ? null : Math.min(...times)
    const error = reports.find((report) => report.error !== null)?.error ?? null
    await store.reportEngine(ownership, { evaluatedMs, error, ttlMs })
    failureLog.succeeded(evaluationFailure)
    return ownership
  }

  for (let wasStandby = false; !signal.aborted; await nextTick(clock, leaseRenewMs, signal)) {
    try {
      const result = await withLease({ clock, signal, acquire, renew, release }, (lease, held) =>
        coordinate(lease(), held, options),
      )
      if (result === null && !wasStandby) log('another process is sending notifications, standing by')
      wasStandby = result === null
      if (wasStandby) options.onRules()
    } catch (error) {
      if (error instanceof AppError && error.code === 'NOT_OWNER') log(errorMessage(error))
      else failureLog.failed(evaluationFailure, error)
    }
  }
}

async function coordinate(ownership: Ownership, held: AbortSignal, options: CoordinatorOptions): Promise<void> {
  const { store, clock, share } = options
  const stop = linkedAbort(held)
  const { signal } = stop

  let storedRules: EngineSettings['rules'] | null = null
  let configured: string | null = null
  /**
   * Stores the configured rules at startup and after a reload. Whenever the set of configured clusters changes, it also
   * ends the alerts of clusters that are no longer in the set. That includes a reload by another instance.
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

  await syncConfiguration()
  options.onRules()
  // The first task that fails stops the others. The lease is released after all have stopped.
  const tasks = [
    every(clock, leaseRenewMs, signal, syncConfiguration),
    every(clock, cleanUpEveryMs, signal, cleanUp),
    options.runAsCoordinator?.(() => ownership, signal),
  ]
  const results = await Promise.allSettled(tasks.map((task) => task?.finally(() => stop.abort())))
  for (const result of results) if (result.status === 'rejected') throw result.reason
}

const keyOf = (clusterIds: readonly number[]) => clusterIds.toSorted().join()

/** Ends the alerts of clusters that no process is configured for. Returns the IDs of the configured clusters. */
async function endOrphanedAlerts(ownership: Ownership, options: CoordinatorOptions): Promise<readonly number[]> {
  const { store, reader, clock, share } = options
  const open = await store.openAlerts()
  // Read the configured clusters after the alerts. Otherwise, an alert from a process that started in between would
  // appear to belong to no configured cluster, and would be ended.
  const { configured } = await share.renew(leaseTtlMs, options.report())
  const atMs = clock.nowMs()
  const alerts = open
    .filter(({ cluster }) => !configured.includes(cluster.id))
    .map((alert) => endedAlert(alert, atMs, 'not-recorded'))
  const faults = await reader.ruleErrors()
  const kept = faults.filter(({ clusterId }) => configured.includes(clusterId))
  if (alerts.length === 0 && kept.length === faults.length) return configured
  const steps = alerts.map((alert) => transitionRow(alert, alert.phase, atMs))
  await store.writeEvaluation(ownership, { alerts, steps, faults: kept.length === faults.length ? null : kept })
  return configured
}
