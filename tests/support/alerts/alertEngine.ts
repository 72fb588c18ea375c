import { openClusterView } from '../../../lib/alerts'
import { builtInRules } from '../../../lib/alerts/builtin'
import { runAlertEngine } from '../../../lib/alerts/engine'
import { type AlertRuleInput, alertRuleInput } from '../../../lib/contract'
import { systemClock } from '../../../lib/core/clock'
import { ownerName } from '../../../lib/core/system/ownerName'
import { type AlertTransitionRow, openAlertStore, openReader } from '../../../lib/store'
import { testClusterName } from '../collector/collectorHarness'
import { untilValue } from '../until'

/** An alert engine that runs in the test process on a collector's database. It is wired up as in the product. */
export interface RunningAlerts {
  readonly log: readonly string[]
  /** Returns all alert transitions so far, oldest first. */
  steps(): Promise<AlertTransitionRow[]>
  /** Waits for a transition of the rule at or after `fromMs`. */
  step(
    rule: string,
    kind: AlertTransitionRow['kind'],
    fromMs: number,
    matchesAlert?: (alert: AlertTransitionRow['alert']) => boolean,
  ): Promise<AlertTransitionRow>
  stop(): Promise<void>
}

export async function startAlerts(
  databaseUrl: string,
  rules: readonly AlertRuleInput[] = [],
  intervalMs = 1_000,
): Promise<RunningAlerts> {
  const reader = await openReader({ databaseUrl })
  const store = await openAlertStore({ databaseUrl, clock: systemClock })
  const abort = new AbortController()
  const log: string[] = []
  const settings = { clusters: [testClusterName], rules, intervalMs }
  const running = runAlertEngine({
    reader,
    store,
    clock: systemClock,
    signal: abort.signal,
    owner: ownerName(),
    builtins: builtInRules,
    settings: () => settings,
    openView: (cluster) => openClusterView(reader, cluster),
    log: (message) => log.push(message),
  })
  const steps = async () => (await reader.alertTransitionsAfter(0, 10_000)).filter(({ kind }) => kind !== 'changes')
  return {
    log,
    steps,
    step: (rule, kind, fromMs, matchesAlert = () => true) => {
      const matches = (one: AlertTransitionRow) =>
        one.alert.rule === rule && one.kind === kind && one.atMs >= fromMs && matchesAlert(one.alert)
      const what = `${rule} to be ${kind} (${log.slice(-2).join('; ')})`
      return untilValue(what, steps, (all) => all.some(matches)).then((all) => all.find(matches))
    },
    async stop() {
      abort.abort()
      await running
      await store.close()
      await reader.close()
    },
  }
}

/** Creates a rule that by default fires immediately for any value above zero. */
export function testRule(name: string, overrides: Record<string, unknown>): AlertRuleInput {
  return alertRuleInput.parse({
    name,
    comparison: '>',
    thresholds: [{ severity: 'info', value: 0 }],
    ...overrides,
  })
}
