import { isDeepStrictEqual } from 'node:util'
import type { z } from 'zod'
import { type AlertRuleInput, alertRuleInput, type Severity } from '../contract'
import { prometheusAlert, prometheusRecord, type RuleImportOptions } from '../contract/alerts/prometheusRules'
import { thresholdProblem } from '../contract/alerts/thresholdProblem'
import { groupBy } from '../core/groupBy'
import { isJsonObject } from '../core/json/jsonObject'
import { v2ApiMetrics } from './exposedMetrics'
import { metricsNamedBy } from './namedMetrics'
import { type Rewriting, rewritePromql } from './rewrite'
import { PositionedError } from './syntax'
import { translatePromql } from './translate'

/** Converts Prometheus alerting rules to etcdscope's rules. */

export type Path = readonly (string | number)[]

export interface RuleProblem {
  readonly path: Path
  /** A clause that describes what is wrong. */
  readonly reason: string
}

export interface FoundRule {
  readonly raw: unknown
  readonly groupLabels?: Readonly<Record<string, string>> | undefined
  /** Returns the location of a field of the rule. */
  readonly where: (path: Path) => string
  /** Set if the rule's group or document is invalid. It is a sentence with the location. */
  readonly problem?: string | undefined
  /** Set if the problem is that the file could not be read, so that any number of rules can be missing. */
  readonly isUnreadable?: boolean
}

export interface ReadRules {
  /** `at` is the location of the rule. Names may repeat. */
  readonly rules: { readonly rule: AlertRuleInput; readonly at: string }[]
  /** The rules that cannot be converted. */
  readonly skipped: { name: string | null; reason: string }[]
  readonly notes: string[]
}

/** Converts each alert to a rule with one threshold. */
export function convertRules(found: readonly FoundRule[], options: RuleImportOptions): ReadRules {
  const { rules, skipped, notes }: ReadRules = { rules: [], skipped: [], notes: [] }
  const records = found.map(({ raw, groupLabels, problem }) => {
    const record = problem === undefined ? prometheusRecord.safeParse(raw).data : undefined
    return record && { ...record, labels: { ...groupLabels, ...record.labels } }
  })
  const recordings = groupBy(
    records.filter((one) => one !== undefined),
    ({ record }) => record,
  )
  const rewriting = {
    matchers: new Map(Object.entries(options.matchers ?? {})),
    recordings,
    used: new Set<string>(),
    work: 0,
  }
  const severities = new Map(Object.entries(options.severities ?? {}))
  const severityOf = (written: string): Severity => {
    const known =
      severities.get(written) ?? (['critical', 'info'] as const).find((one) => severityNames[one].test(written))
    const severity = known ?? 'warning'
    if (severity !== written) notes.push(`The severity ${JSON.stringify(written.slice(0, 100))} becomes ${severity}.`)
    return severity
  }
  for (const { raw, groupLabels = {}, where, problem } of found.filter((_, index) => records[index] === undefined)) {
    const name = isJsonObject(raw) && typeof raw.alert === 'string' ? raw.alert.slice(0, 200) : null
    const result = problem ?? convertRule(raw, groupLabels, rewriting, severityOf)
    if (typeof result === 'string') skipped.push({ name, reason: result })
    else if ('reason' in result) skipped.push({ name, reason: `${where(result.path)}: ${result.reason}.` })
    else rules.push({ rule: result, at: where([]) })
  }
  for (const { rule } of rules) {
    const outdated = [...metricsNamedBy([rule])].filter((metric) => v2ApiMetrics.test(metric))
    if (outdated.length === 0) continue
    notes.push(
      `The rule ${rule.name} reads ${outdated.join(' and ')}, which only the v2 API reports. It gets no data unless ` +
        'etcd 3.4 or 3.5 runs with --enable-v2. Use the grpc_server metrics instead.',
    )
  }
  for (const name of recordings.keys()) {
    const outcome = rewriting.used.has(name)
      ? 'expanded in the alerts that use it'
      : 'skipped, because no alert uses it'
    notes.push(`The recording rule ${name} is ${outcome}.`)
  }
  return { rules, skipped, notes: [...new Set(notes)] }
}

export function problemOf({ issues: [issue] }: z.ZodError, path: Path): RuleProblem {
  const inner = (issue?.path ?? []).map((part) => (typeof part === 'symbol' ? String(part) : part))
  return { path: [...path, ...inner], reason: issue?.message ?? 'invalid value' }
}

const severityNames = {
  critical: /^(critical|crit|pager?|error|high|major|fatal|emergency|disaster|blocker|urgent|(p|s|sev)[01])$/i,
  info: /^(info|information|informational|notice|low|none|(p|s|sev)[45])$/i,
}

function convertRule(
  raw: unknown,
  groupLabels: Readonly<Record<string, string>>,
  rewriting: Rewriting,
  severityOf: (written: string) => Severity,
): AlertRuleInput | RuleProblem {
  const parsed = prometheusAlert.safeParse(raw)
  if (!parsed.success) return problemOf(parsed.error, [])
  const { alert, for: forMs, keep_firing_for: keepFiringForMs } = parsed.data
  const { severity: written = 'warning', ...labels } = { ...groupLabels, ...parsed.data.labels }
  const severity = severityOf(written)
  const { runbook_url: runbookUrl, ...others } = parsed.data.annotations
  const isLink = !runbookUrl?.includes('{{') && alertRuleInput.shape.runbookUrl.safeParse(runbookUrl).success
  let { expr } = parsed.data
  try {
    expr = rewritePromql(expr, rewriting)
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
