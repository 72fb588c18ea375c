import { builtInRules } from '@/lib/alerts/builtin'
import { ClusterRules } from '@/lib/alerts/engine/clusterRules'
import { readChangeCounters } from '@/lib/alerts/engine/commitWatcher'
import { endCheckOf } from '@/lib/alerts/engine/endCheck'
import { RuleCache } from '@/lib/alerts/engine/ruleCache'
import { sourceCheckOf } from '@/lib/alerts/engine/sourceCheck'
import { openClusterView } from '@/lib/alerts/evaluation/clusterView'
import { maxStepOf } from '@/lib/alerts/evaluation/stateMachine'
import { openAlertStore, openReader } from '@/lib/store'
import { openIncidentStore } from '@/lib/store/sql/openStores'
import { plannedMessages } from '../alerts/plannedMessages'
import { leaseMs, type ReplayedDay } from './replayedDay'

/**
 * Does the work of the alerts thread one cycle at a time: it records problems, evaluates the built-in rules about
 * conditions, and notifies one channel. It has its own reader, so a new one remembers only what the database has.
 */
export async function startAlertsThread({ options, cluster }: ReplayedDay, Recorder) {
  const reader = await openReader(options)
  const [incidents, alerts] = [await openIncidentStore(options), await openAlertStore(options)]
  const recorder = new Recorder(reader, incidents, cluster)
  const ownership = await alerts.acquireAlerts('test', leaseMs)
  const rules = new ClusterRules(
    cluster,
    openClusterView(reader, cluster),
    await alerts.openAlerts(cluster.id),
    undefined,
    sourceCheckOf(reader, cluster),
    endCheckOf(reader, cluster),
  )
  const cache = new RuleCache(reader, builtInRules)
  await cache.refresh()
  // A replay has no samples, and this rule fires without them.
  rules.setRules(cache.rules('measures', cluster).filter(({ rule }) => rule.name !== 'etcdscopeSourceUnreachable'))
  const channel = await plannedMessages(reader, options, ownership)
  let lastMs = options.clock.nowMs()

  return {
    catchUp: () => recorder.catchUp(options.clock.nowMs()),
    /** Returns the messages that the channel gets. */
    async cycle() {
      const nowMs = options.clock.nowMs()
      await recorder.recordPresent(nowMs)
      const counters = (await readChangeCounters(reader)).get(cluster.name)
      const maxStepMs = maxStepOf(nowMs - lastMs)
      lastMs = nowMs
      const cycle = await rules.evaluateCycle({ nowMs, maxStepMs, counters, signal: AbortSignal.any([]) }, 0)
      if (cycle.faults.length > 0) throw new Error(cycle.faults[0].error)
      await alerts.writeEvaluation(ownership, cycle)
      cycle.commit()
      return channel.at(nowMs)
    },
    stop: () => Promise.all([channel.close(), alerts.close(), incidents.close(), reader.close()]),
  }
}
