import type { AlertRuleInput } from './alertRule'

export const leaderChurnRule = 'etcdUnexplainedLeaderChurn'

/** The condition of the built-in rule, and of the template for a new one. */
export const leaderChurnCondition: Pick<AlertRuleInput, 'measure' | 'comparison' | 'thresholds'> = {
  measure: { kind: 'state', state: 'unplanned-leader-changes', windowMs: 15 * 60_000 },
  comparison: '>=',
  thresholds: [
    { severity: 'warning', value: 3, forMs: 30_000 },
    { severity: 'critical', value: 6, forMs: 30_000 },
  ],
}
