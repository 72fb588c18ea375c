import { randomUUID } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import { z } from 'zod'
import { problemsText, type ReadRules, rulesOfFile } from '../../config/alerts/prometheusRules'
import { parseYaml } from '../../config/file/configFile'
import { type AlertRuleInput, alertRuleInput, type InputOf, type ResponseOf } from '../../contract'
import { AppError, badRequest } from '../../core/errors'
import { printYaml } from '../../core/text/printYaml'
import { withUniqueNames } from '../../promql/ruleGroups'
import type { Scope, WriteScope } from '../../query/common/scope'
import { builtInRules } from '../builtin'
import type { LabelledCluster } from '../evaluation/scrapeTarget'
import { checkRule } from '../rules/checkRule'
import { builtinId, type EffectiveRule } from '../rules/effectiveRules'
import { labelledClusters, loadEffectiveRules, recordedMetrics } from './alertRules'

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
  const imported = parseRules(body.yaml, labelled)
  const metrics = await recordedMetrics(scope)
  const clusters = new Set(labelled.map(({ name }) => name))
  const existingByName = new Map((await loadEffectiveRules(scope)).map((one) => [one.rule.name, one]))
  const originals = new Map(builtInRules.map((rule) => [rule.name, rule]))
  const result: Record<Outcome, string[]> = { created: [], changed: [], unchanged: [], removed: [] }
  const saves: (() => Promise<unknown>)[] = []
  for (const rule of imported) {
    const existing = existingByName.get(rule.name)
    checkImportable(rule, existing, clusters)
    checkRule(rule, metrics, labelled)
    if (existing !== undefined && isDeepStrictEqual(existing.rule, rule)) {
      result.unchanged.push(rule.name)
      continue
    }
    result[existing === undefined ? 'created' : 'changed'].push(rule.name)
    const source = originals.has(rule.name) ? ('builtin' as const) : ('database' as const)
    const id = existing?.id ?? (source === 'builtin' ? builtinId(rule.name) : `rule-${randomUUID()}`)
    saves.push(() => scope.operator.saveAlertRule({ id, name: rule.name, source, document: rule }))
  }
  const names = new Set(imported.map(({ name }) => name))
  for (const one of body.replace ? existingByName.values() : []) {
    if (!isCustomized(one) || names.has(one.rule.name)) continue
    result.removed.push(one.rule.name)
    saves.push(() => scope.operator.deleteAlertRule(one.id))
  }
  if (!body.check) for (const save of saves) await save()
  return result
}

function parseRules(text: string, clusters: readonly LabelledCluster[]): AlertRuleInput[] {
  const { value, fault } = parseYaml(text)
  const read = ruleCode.safeParse(value)
  if (!read.success) {
    // Several YAML documents are a parse error here, but valid in a Prometheus rule file, which is tried next.
    if (fault !== null && !/^---/m.test(text)) throw invalidYaml(`Invalid YAML at ${fault.at}: ${fault.reason}.`)
    const found = rulesOfFile('File', text)
    if (found !== null) return checkedPrometheusRules(found, clusters)
    throw invalidYaml('The YAML must be a Prometheus rule file or a PrometheusRule, or contain an alerts.rules list.')
  }
  const { length } = read.data.alerts.rules
  if (length > maxRules) throw invalidYaml(`alerts.rules has ${length} rules. The maximum is ${maxRules}.`)
  const rules = read.data.alerts.rules.map((raw, index) => {
    if (countValues(raw) > maxValuesPerRule)
      throw invalidYaml(`alerts.rules[${index}] has more than ${maxValuesPerRule} values.`)
    const rule = alertRuleInput.safeParse(raw)
    if (rule.success) return rule.data
    const [issue] = rule.error.issues
    const { data } = named.safeParse(raw)
    const name = data === undefined ? '' : ` (${data.name})`
    throw invalidYaml(
      `alerts.rules[${index}]${name} is invalid at ${issue?.path.join('.') || 'the top level'}: ${issue?.message}.`,
    )
  })
  const duplicate = rules.find(({ name }, index) => rules.findIndex((one) => one.name === name) !== index)
  if (duplicate !== undefined) throw invalidYaml(`alerts.rules has two rules named ${duplicate.name}.`)
  return rules
}

/** Rejects with the location of every invalid rule. */
function checkedPrometheusRules(
  { rules, problems }: ReadRules,
  clusters: readonly LabelledCluster[],
): AlertRuleInput[] {
  if (rules.length > maxRules) throw invalidYaml(`The file has ${rules.length} rules. The maximum is ${maxRules}.`)
  for (const { rule, at } of rules) {
    try {
      checkRule(rule, new Set(), clusters)
    } catch (error) {
      if (!(error instanceof AppError)) throw error
      problems.push(`${at}.${error.message.replace(/^measure\./, '')}`)
    }
  }
  if (problems.length > 0) throw invalidYaml(problemsText(problems))
  return withUniqueNames(rules).map(({ rule }) => rule)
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
