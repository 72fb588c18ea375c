import { FailureLog } from '../../core/failureLog'
import { nextTick } from '../../core/time/scheduler'
import { leaseRenewMs, leaseTtlMs } from '../../core/time/withLease'
import type { EvaluationReport } from '../../store'
import { ClusterLeases } from './clusterLeases'
import { evaluationFailure, runCoordinator } from './coordinator'
import type { EngineOptions, EngineSettings } from './options'
import { RuleCache, type RuleGroup } from './ruleCache'
import { runRuleLoop } from './ruleLoop'

export type { EngineOptions, EngineSettings }

/** Rules about key changes (`events`) have their own loop, so that the slower `measures` rules do not delay them. */
const loops = {
  events: { topics: ['changes'], spacingMs: 100 },
  measures: { topics: ['metrics', 'members', 'leader', 'state'], spacingMs: 200 },
} as const
const newClusterCheckMs = 500

/** Evaluates the rules of the clusters that this process leases. On abort, it releases the leases and then resolves. */
export async function runAlertEngine(options: EngineOptions): Promise<void> {
  const { clock, signal } = options
  const failureLog = new FailureLog(options.log)
  const share = new ClusterLeases(options)
  const ruleCache = new RuleCache(options.reader, options.builtins)
  const evaluatedMs = new Map<RuleGroup, number>()
  const errors = new Map<RuleGroup | 'incidents', string>()
  const report = (): EvaluationReport => ({
    evaluatedMs: evaluatedMs.size < 2 ? null : Math.min(...evaluatedMs.values()),
    error: [...errors.values()][0] ?? null,
  })
  const renew = () => failureLog.run(evaluationFailure, async () => void (await share.renew(leaseTtlMs, report())))

  async function renewLeases() {
    while (!signal.aborted) {
      await nextTick(clock, share.knowsAll ? leaseRenewMs : newClusterCheckMs, signal)
      if (!signal.aborted) await renew()
    }
  }
  const loop = (group: RuleGroup) =>
    runRuleLoop({
      ...options,
      ...loops[group],
      group,
      failureLog,
      ruleCache,
      leased: () => share.leased,
      onCycle(outcome) {
        if ('error' in outcome) return void errors.set(group, outcome.error)
        errors.delete(group)
        evaluatedMs.set(group, outcome.evaluatedMs)
      },
    })

  let onRules = () => {}
  const rulesStored = new Promise<void>((resolve) => {
    onRules = resolve
  })
  const coordinating = runCoordinator({ ...options, failureLog, share, report, onRules })
  await Promise.race([rulesStored, coordinating])
  await renew()
  const recording = options.runWithLeases?.({
    leased: () => share.leased.map(({ cluster }) => cluster),
    configured: () => share.latest?.configured ?? [],
    onCycle: (error) => (error === null ? errors.delete('incidents') : errors.set('incidents', error)),
  })
  await Promise.all([coordinating, recording, renewLeases(), loop('events'), loop('measures')])
  await failureLog.run(evaluationFailure, () => share.release())
}
