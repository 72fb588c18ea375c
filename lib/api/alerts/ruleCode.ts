import { randomUUID } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import { z } from 'zod'
import type { LabelledCluster } from '../../alerts/evaluation/scrapeTarget'
import { checkPaths } from '../../alerts/rules/checkPaths'
import { unknownTemplateLabels, unmatchedMatchers } from '../../alerts/rules/checkPromql'
import { checkRule } from '../../alerts/rules/checkRule'
import type { EffectiveRule } from '../../alerts/rules/effectiveRules'
import { problemsText, rulesOfFile, templateAdvice } from '../../config/alerts/prometheusRules'
import { parseYaml } from '../../config/file/configFile'
import { type AlertRuleInput, alertRuleInput, type InputOf, type ResponseOf } from '../../contract'
import { issueText, plainIssues } from '../../contract/api/plainIssues'
import { AppError, badRequest } from '../../core/errors'
import { isJsonObject } from '../../core/json/jsonObject'
import { printYaml } from '../../core/text/printYaml'
import type { Scope } from '../../history/common/scope'
import { convertRules, type ReadRules, withUniqueNames } from '../../promql/ruleGroups'
import type { WriteScope } from '../../query/common/writeScope'
import { labelledClusters, loadEffectiveRules, recordedMetrics, savedRule } from './alertRules'

/** Exports the rules that users created or edited, in the format of the configuration file. */

export async function alertRuleCode(scope: Scope): Promise<string> {
  const rules = (await loadEffectiveRules(scope)).filter(isCustomized).map(({ rule }) => withoutDefaults(rule))
  return printYaml({ alerts: { rules } })
}

const isCustomized = ({ source, modified }: EffectiveRule) => source === 'database' || modified

/** Omits the fields that have their default value. */
function withoutDefaults(rule: AlertRuleInput): object {
  const { name, measure, comparison, thresholds } = rule
  const defaults = new Map(Object.entries(alertRuleInput.parse({ name, measure, comparison, thresholds })))
  const requiredFields = new Set(['name', 'measure', 'comparison', 'thresholds'])
  return Object.fromEntries(
    Object.entries(rule).filter(
      ([field, value]) => requiredFields.has(field) || !isDeepStrictEqual(value, defaults.get(field)),
    ),
  )
}

type Outcome = 'created' | 'changed' | 'unchanged' | 'removed'
const ruleCode = z.object({ alerts: z.object({ rules: z.array(z.unknown()) }) })
const named = z.object({ name: z.string().max(200) })
const maxRules = 2_000
/** Limits the memory that validation errors use. YAML aliases can expand a short text into a million invalid values. */
const maxValuesPerRule = 20_000

/** Validates all rules before it saves any. With `check`, it saves nothing. */
export async function importAlertRules(
  scope: WriteScope,
  { body }: InputOf<'importAlertRules'>,
): Promise<ResponseOf<'importAlertRules'>> {
  const labelled = await labelledClusters(scope)
  const metrics = await recordedMetrics(scope)
  const clusters = new Set(labelled.map(({ name }) => name))
  const existingByName = new Map((await loadEffectiveRules(scope)).map((one) => [one.rule.name, one]))
  const parsed = parseRules(body)
  const { imported, ...remarks } = Array.isArray(parsed)
    ? { imported: parsed, skipped: [], notes: [], unmatched: [] }
    : checkedPrometheusRules(parsed, labelled, (rule) => checkImportable(rule, existingByName.get(rule.name), clusters))
  if (remarks.skipped.length > 0) {
    const problems = problemsText(remarks.skipped)
    if (imported.length === 0 && !(body.check && body.skipUnsupported)) throw invalidYaml(problems)
    if (!body.skipUnsupported) throw invalidYaml(`${problems}\nTo import only the valid rules, set skipUnsupported.`)
    if (body.replace)
      throw invalidYaml(`${problems}\nreplace cannot skip rules, because it would delete their saved versions.`)
  }
  const result: Record<Outcome, string[]> = { created: [], changed: [], unchanged: [], removed: [] }
  const saves: (() => Promise<unknown>)[] = []
  for (const rule of imported) {
    const existing = existingByName.get(rule.name)
    checkImportable(rule, existing, clusters)
    checkRule(rule, metrics, labelled)
    checkPaths(rule, existing?.rule)
    if (existing !== undefined && isDeepStrictEqual(existing.rule, rule)) {
      result.unchanged.push(rule.name)
      continue
    }
    result[existing === undefined ? 'created' : 'changed'].push(rule.name)
    saves.push(() => scope.operator.saveAlertRule(savedRule(existing?.id ?? `rule-${randomUUID()}`, rule)))
  }
  const names = new Set(imported.map(({ name }) => name))
  for (const one of body.replace ? existingByName.values() : []) {
    if (!isCustomized(one) || names.has(one.rule.name)) continue
    result.removed.push(one.rule.name)
    saves.push(() => scope.operator.deleteAlertRule(one.id))
  }
  if (!body.check) for (const save of saves) await save()
  return { ...result, ...remarks }
}

function parseRules({ yaml: text, ...options }: InputOf<'importAlertRules'>['body']): AlertRuleInput[] | ReadRules {
  const { value, fault } = parseYaml(text)
  const read = ruleCode.safeParse(value)
  if (!read.success || read.data.alerts.rules.some((one) => isJsonObject(one) && 'alert' in one)) {
    // Several YAML documents are a parse error here, but valid in a Prometheus rule file, which is tried next.
    if (fault !== null && !/^---/m.test(text))
      throw invalidYaml(`Invalid YAML at ${fault.at}: ${fault.reason}.${templateAdvice(text)}`)
    const found = rulesOfFile('File', text)
    if (found === null) throw invalidYaml('The YAML must contain Prometheus rules or an alerts.rules list.')
    if (found.length > maxRules) throw invalidYaml(`The file has ${found.length} rules. The maximum is ${maxRules}.`)
    return convertRules(found, options)
  }
  const { length } = read.data.alerts.rules
  if (length > maxRules) throw invalidYaml(`alerts.rules has ${length} rules. The maximum is ${maxRules}.`)
  const rules = read.data.alerts.rules.map((raw, index) => {
    if (countValues(raw) > maxValuesPerRule)
      throw invalidYaml(`alerts.rules[${index}] has more than ${maxValuesPerRule} values.`)
    const rule = alertRuleInput.safeParse(raw, plainIssues)
    if (rule.success) return rule.data
    const [issue] = rule.error.issues
    const { data } = named.safeParse(raw)
    const name = data === undefined ? '' : ` (${data.name})`
    throw invalidYaml(
      `alerts.rules[${index}]${name} is invalid at ${issue?.path.join('.') || 'the top level'}: ${issueText(issue)}.`,
    )
  })
  const duplicate = rules.find(({ name }, index) => rules.findIndex((one) => one.name === name) !== index)
  if (duplicate !== undefined) throw invalidYaml(`alerts.rules has two rules named ${duplicate.name}.`)
  return rules
}

/** Moves the rules that are invalid for these clusters to `skipped`. */
function checkedPrometheusRules(
  { rules, skipped, notes }: ReadRules,
  clusters: readonly LabelledCluster[],
  check: (rule: AlertRuleInput) => void,
) {
  const unmatched = new Set<string>()
  const valid = rules.filter(({ rule, at }) => {
    const own = unmatchedMatchers(rule, clusters)
    for (const matcher of own) unmatched.add(matcher)
    try {
      check(rule)
      checkRule(rule, new Set(), clusters)
    } catch (error) {
      if (!(error instanceof AppError)) throw error
      const reason = error.subject === 'yaml' ? error.message : `${at}.${error.message.replace(/^measure\./, '')}`
      skipped.push({ name: rule.name, reason })
      return false
    }
    notes.push(...own.map((matcher) => `In ${rule.name}, no member matches ${matcher}.`))
    notes.push(
      ...unknownTemplateLabels(rule, clusters).map(
        (name) => `$labels.${name} is empty unless the cluster has that label.`,
      ),
    )
    return true
  })
  return {
    imported: withUniqueNames(valid).map(({ rule }) => rule),
    skipped,
    notes: [...new Set(notes)],
    unmatched: [...unmatched],
  }
}

/** Counts the values in a parsed document. The recursion is safe, because `parseYaml` limits the nesting depth. */
function countValues(value: unknown): number {
  const parts = typeof value === 'object' && value !== null ? Object.values(value) : []
  return parts.reduce<number>((sum, part) => sum + countValues(part), 1)
}

function checkImportable(
  rule: AlertRuleInput,
  existing: EffectiveRule | undefined,
  clusters: ReadonlySet<string>,
): void {
  if (existing?.source === 'settings')
    throw invalidYaml(`${rule.name} is defined in the configuration file and can only be changed there.`)
  const unknown = rule.clusters.find((name) => !clusters.has(name))
  if (unknown !== undefined) throw invalidYaml(`${rule.name} refers to the unknown cluster ${unknown}.`)
}

const invalidYaml = (message: string) => badRequest('yaml', message)
