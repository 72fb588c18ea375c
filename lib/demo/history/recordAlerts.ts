import { openClusterView } from '../../alerts'
import { builtInRules } from '../../alerts/builtin'
import { ClusterRules } from '../../alerts/engine/clusterRules'
import type { EventFeeds } from '../../alerts/engine/eventFeeds'
import { appliesTo } from '../../alerts/engine/ruleCache'
import { eventSourceOf } from '../../alerts/evaluation/changeSource'
import { replayChanges } from '../../alerts/evaluation/replayChanges'
import { maxStepOf } from '../../alerts/evaluation/stateMachine'
import { effectiveRules } from '../../alerts/rules/effectiveRules'
import { ownerName } from '../../core/system/ownerName'
import type { AlertStore, ClusterRef, StoreReader } from '../../store'
import type { HistoryContext } from './past'

const cycleMs = 60_000
const leaseMs = 30_000
/** To save time, rules are evaluated only over the end of the history, where the scenarios raise alerts. */
const evaluatedMs = 24 * 60_000

/** Evaluates the alert rules through the generated history, so that its alerts have their real start times. */
export async function recordAlerts(past: HistoryContext, reader: StoreReader, store: AlertStore, signal: AbortSignal) {
  const { cluster, toMs } = past
  const share = (ids: number[], ttlMs: number) =>
    store.shareAlerts(owner, ids, ttlMs, { evaluatedMs: null, error: null })
  const owner = ownerName()
  const [lease] = (await share([cluster.id], leaseMs)).leases
  try {
    // Another instance is evaluating this cluster's rules.
    if (lease === undefined) return
    const rules = new ClusterRules(
      cluster,
      openClusterView(reader, cluster, { aheadMs: evaluatedMs }),
      await store.openAlerts(cluster.id),
      replayedFeeds(reader, cluster),
    )
    rules.setRules(
      effectiveRules(builtInRules, await reader.alertRules()).filter((one) => appliesTo(one, cluster.name)),
    )
    for (let nowMs = toMs - evaluatedMs; nowMs <= toMs; nowMs += cycleMs) {
      const refreshAfterMs = nowMs === toMs ? 0 : Number.MAX_VALUE
      const { alerts, steps, commit } = await rules.evaluateCycle(
        { nowMs, maxStepMs: maxStepOf(cycleMs), signal },
        refreshAfterMs,
      )
      if (alerts.length > 0) await store.writeEvaluation(lease, { alerts, steps, faults: null })
      commit()
    }
  } finally {
    await share([], 0)
  }
}

/** The whole history is already stored, so each cycle gets the changes of its own minute. */
function replayedFeeds(reader: StoreReader, cluster: ClusterRef): Pick<EventFeeds, 'read'> {
  let readMs: number | undefined
  return {
    async read(all, { nowMs, signal }) {
      const rules = new Map()
      for (const { id, rule } of all) {
        const source = eventSourceOf(rule)?.(reader, cluster)
        if (source === undefined) continue
        const range = { fromMs: readMs ?? nowMs - source.windowMs, toMs: nowMs }
        rules.set(id, { source, changes: await replayChanges({ reader, cluster, signal, ...range }, source) })
      }
      readMs = nowMs
      return { rules, errors: new Map(), feeds: undefined, dueMs: Number.POSITIVE_INFINITY, commit() {} }
    },
  }
}
