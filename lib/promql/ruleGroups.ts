import { isDeepStrictEqual } from 'node:util'
import type { z } from 'zod'
import { type AlertRuleInput, alertRuleInput, type Severity } from '../contract'
import { prometheusAlert, prometheusGroups } from '../contract/alerts/prometheusRules'
import { thresholdProblem } from '../contract/alerts/thresholdProblem'
import { PositionedError } from './syntax'
import { translatePromql } from './translate'

/** Converts the alerting rules of a Prometheus rule file or a `PrometheusRule` to etcdscope's rules. */

export type Path = readonly (string | number)[]

export interface ConvertedRule {
  readonly rule: AlertRuleInput
  /** The Prometheus rule's location in the YAML document. If several were merged, it is that of the first. */
  readonly path: Path
}

export interface RuleProblem {
  readonly path: Path
  /** A clause that describes what is wrong. */
  readonly reason: string
}

/** Returns the path of each list of rule groups in a YAML document. A `List` can contain several. */
export function groupLists(document: unknown, path: Path = []): { groups: unknown; path: Path }[] {
  if (typeof document !== 'object' || document === null) return []
  if ('groups' in document) return [{ groups: document.groups, path: [...path, 'groups'] }]
  if ('kind' in document && document.kind === 'PrometheusRule' && 'spec' in document) {
    return groupLists(document.spec, [...path, 'spec'])
  }
  if (!('items' in document) || !Array.isArray(document.items)) return []
  return document.items.flatMap((item, index) => groupLists(item, [...path, 'items', index]))
}

/** Converts each alert to a rule with one threshold. */
export function convertGroups(groups: unknown, path: Path): { rules: ConvertedRule[]; problems: RuleProblem[] } {
  const parsed = prometheusGroups.safeParse(groups)
  if (!parsed.success) return { rules: [], problems: [problemOf(parsed.error, path)] }
  const rules: ConvertedRule[] = []
  const problems: RuleProblem[] = []
  for (const [groupIndex, group] of parsed.data.entries()) {
    for (const [index, raw] of group.rules.entries()) {
      const at = [...path, groupIndex, 'rules', index]
      const result = convertRule(raw, group.labels)
      if ('reason' in result) problems.push({ path: [...at, ...result.path], reason: result.reason })
      else rules.push({ rule: result, path: at })
    }
  }
  return { rules, problems }
}

function problemOf({ issues: [issue] }: z.ZodError, path: Path): RuleProblem {
  const inner = (issue?.path ?? []).map((part) => (typeof part === 'symbol' ? String(part) : part))
  return { path: [...path, ...inner], reason: issue?.message ?? 'invalid value' }
}

const severityNames: Readonly<Record<Severity, RegExp>> = {
  critical: /^(critical|crit|page|error|high|major|fatal|emergency|disaster|blocker)$/i,
  warning: /^(warning|warn|ticket|medium|minor)$/i,
  info: /^(info|information|informational|notice|low|none)$/i,
}

function convertRule(
  raw: Readonly<Record<string, unknown>>,
  groupLabels: Readonly<Record<string, string>>,
): AlertRuleInput | RuleProblem {
  if ('record' in raw) {
    return {
      path: ['record'],
      reason: 'recording rules are not supported. Put the expression in the alerts that use it',
    }
  }
  const parsed = prometheusAlert.safeParse(raw)
  if (!parsed.success) return problemOf(parsed.error, [])
  const { alert, expr, for: forMs, keep_firing_for: keepFiringForMs } = parsed.data
  const { severity: written = 'warning', ...labels } = { ...groupLabels, ...parsed.data.labels }
  const severity = (['critical', 'warning', 'info'] as const).find((one) => severityNames[one].test(written))
  if (severity === undefined) return { path: ['labels', 'severity'], reason: 'use critical, warning or info' }
  const { runbook_url: runbookUrl, ...others } = parsed.data.annotations
  const isLink = !runbookUrl?.includes('{{') && alertRuleInput.shape.runbookUrl.safeParse(runbookUrl).success
  try {
    const { threshold } = translatePromql(expr)
    const rule = alertRuleInput.safeParse({
      name: alert,
      measure: { kind: 'promql', expr: threshold?.expr ?? expr.trim() },
      comparison: threshold?.comparison ?? 'any',
      thresholds: [{ severity, value: threshold?.value ?? 0, forMs, ...(keepFiringForMs > 0 && { keepFiringForMs }) }],
      labels,
      ...(isLink ? { annotations: others, runbookUrl } : { annotations: parsed.data.annotations }),
    })
    return rule.success ? rule.data : problemOf(rule.error, [])
  } catch (error) {
    if (error instanceof PositionedError) return { path: ['expr'], reason: error.within(expr) }
    throw error
  }
}

/**
 * Gives each rule a unique name. Rules with the same name are merged if they differ only in `thresholds` and the merged
 * thresholds are valid. Otherwise, the later rule gets its severity as a suffix, as in `HighLatency (critical)`.
 */
export function withUniqueNames<T extends { readonly rule: AlertRuleInput }>(converted: readonly T[]): T[] {
  const byName = new Map<string, T>()
  for (const next of converted) {
    const { name, thresholds } = next.rule
    const first = byName.get(name)
    const merged = first && { ...first.rule, thresholds: [...first.rule.thresholds, ...thresholds] }
    if (
      first &&
      merged &&
      isDeepStrictEqual(comparable(first.rule), comparable(next.rule)) &&
      thresholdProblem(merged) === null
    ) {
      byName.set(name, { ...first, rule: merged })
      continue
    }
    let unique = name
    for (let count = 1; byName.has(unique); count++) {
      unique = `${name.slice(0, 100)} (${thresholds[0]?.severity}${count === 1 ? '' : ` ${count}`})`
    }
    byName.set(unique, { ...next, rule: { ...next.rule, name: unique } })
  }
  return [...byName.values()]
}

const comparable = (rule: AlertRuleInput) => ({ ...rule, thresholds: [] })
