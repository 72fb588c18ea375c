import type { AlertRuleInput } from './alertRule'

const ascending = ['info', 'warning', 'critical']

/** Returns the first threshold field that contradicts another threshold, or null. */
export function thresholdProblem({
  thresholds,
  comparison,
}: Pick<AlertRuleInput, 'thresholds' | 'comparison'>): { field: string; reason: string } | null {
  const bySeverity = thresholds
    .map((one, at) => ({ ...one, at, value: comparison === 'any' ? 0 : one.value }))
    .sort((a, b) => ascending.indexOf(a.severity) - ascending.indexOf(b.severity))
  for (const [index, next] of bySeverity.entries()) {
    const problem = (reason: string, field = 'value') => ({ field: `thresholds.${next.at}.${field}`, reason })
    if (!Number.isFinite(next.value)) return problem('the threshold must be a finite number')
    const lower = bySeverity[index - 1]
    if (lower === undefined) continue
    if (lower.severity === next.severity) return problem(`${next.severity} has two thresholds`, 'severity')
    if (comparison === '==' || comparison === '!=') {
      if (lower.value !== next.value || lower.forMs !== next.forMs) continue
      return problem(`${next.severity} and ${lower.severity} would always fire together`)
    }
    const upward = comparison === '>' || comparison === '>='
    if (upward ? next.value < lower.value : next.value > lower.value) {
      return problem(
        `${next.severity} is more severe than ${lower.severity}, so its threshold must be ${upward ? 'above' : 'below'} ${lower.value}`,
      )
    }
    if (next.value === lower.value && next.forMs <= lower.forMs) {
      return problem(
        `${lower.severity} would never be sent, because ${next.severity} has the same threshold and fires at least as early`,
      )
    }
  }
  return null
}
