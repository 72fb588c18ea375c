import { formatDuration, formatMetric } from '@/app/_client/format'
import type { AlertMeasure, AlertRule } from '@/lib/contract'
import { alertStateCatalogue } from '@/lib/contract/plain'

export function measureText(measure: AlertMeasure, expression: string): string {
  switch (measure.kind) {
    case 'state':
      return withWindow(alertStateCatalogue[measure.state].label, measure.windowMs)
    case 'changes':
      // Every revision is a group of its own, so the window does not decide what is reported.
      if (measure.by.includes('revision')) return `Changes${selectorText(measure.where)}`
      return withWindow(`Changes${selectorText(measure.where)}`, measure.windowMs)
    case 'metric': {
      const across =
        measure.across === 'each'
          ? 'each member'
          : `${measure.across} ${measure.by?.length ? `by ${measure.by.join(', ')}` : 'of all members'}`
      const windowed = measure.agg === 'last' ? undefined : measure.windowMs
      return `${withWindow(`${measure.metric} ${measure.agg}`, windowed)}, ${across}`
    }
    case 'promql':
      return shortExpression(measure.expr)
    case 'expression':
      return measure.expression.op === 'state'
        ? withWindow(alertStateCatalogue[measure.expression.state].label, measure.expression.windowMs)
        : shortExpression(expression)
  }
}

/** Shortens a PromQL expression for display by removing the `job` matchers, which every selector repeats. */
export const shortExpression = (expression: string): string =>
  expression.replace(/job[=!]~"[^"]*"(, )?/g, '').replaceAll('{}', '')

function withWindow(text: string, windowMs: number | undefined): string {
  return windowMs === undefined ? text : `${text} over ${formatDuration(windowMs)}`
}

function selectorText(where: Extract<AlertMeasure, { kind: 'changes' }>['where']): string {
  const parts = [
    where.resources === undefined ? '' : ` of ${where.resources.join(', ')}`,
    where.name === undefined ? '' : ` named ${where.name}`,
    where.namespaces === undefined ? '' : ` in ${where.namespaces.join(', ')}`,
    where.prefix === undefined ? '' : ` under ${where.prefix}`,
    where.path === undefined ? '' : ` in ${where.path}`,
    where.key === undefined ? '' : ` of ${where.key}`,
    where.search === undefined ? '' : ` with “${where.search}”`,
    where.user === undefined ? '' : ` from “${where.user}”`,
    where.ops === undefined ? '' : ` (${where.ops.join(', ')})`,
    where.people ? ' by people' : '',
    where.authors === undefined ? '' : ` by ${where.authors.map((name) => name.replace(/^-/, 'not ')).join(', ')}`,
    where.managers === undefined ? '' : ` by ${where.managers.join(', ')}`,
    where.notManagers === undefined ? '' : ` not by ${where.notManagers.join(', ')}`,
  ]
  return parts.join('')
}

/** Formats a template for display in a list: "‹member›: WAL fsync p99 is ‹value›". */
export function templatePreview(template: string): string {
  return template.replace(/\{\{\s*\$?(?:labels\.)?(\w+)\s*(?:\|[^{}]*)?\}\}/g, '‹$1›')
}

/** Formats the thresholds, such as "> 500 ms for 10 min (warning), > 1 s for 10 min (critical)". */
export function thresholdsText(rule: Pick<AlertRule, 'comparison' | 'thresholds' | 'unit'>): string {
  return rule.thresholds
    .map(({ severity, value, forMs }) => {
      const pending = forMs === 0 ? '' : ` for ${formatDuration(forMs)}`
      const reached = rule.comparison === 'any' ? 'any result' : `${rule.comparison} ${formatMetric(value, rule.unit)}`
      return `${reached}${pending} (${severity})`
    })
    .join(', ')
}
