import { randomUUID } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import { z } from 'zod'
import { parseYaml } from '../../config/configFile'
import { type AlertRuleInput, type AnswerOf, alertRuleInput, type InputOf } from '../../contract'
import { ScopeError } from '../../core/errors'
import { printYaml } from '../../core/printYaml'
import type { Scope, WriteScope } from '../../query/common/scope'
import { builtInRules } from '../builtin'
import { checkRule } from '../rules/checkRule'
import { builtinId, type EffectiveRule } from '../rules/effectiveRules'
import { recordedMetrics, rulesInForce } from './alertRules'

/** Exports the rules that users created or edited, in the format of the configuration file. */

export async function alertRuleCode(scope: Scope): Promise<string> {
  const rules = (await rulesInForce(scope)).filter(isOfPeople).map(({ rule }) => withoutDefaults(rule))
  return printYaml({ alerts: { rules } })
}

const isOfPeople = ({ source, modified }: EffectiveRule) => source === 'database' || modified

/** Omits the fields that have their default value. */
function withoutDefaults(rule: AlertRuleInput): object {
  const { name, measure, comparison, thresholds } = rule
  const plain = new Map(Object.entries(alertRuleInput.parse({ name, measure, comparison, thresholds })))
  const always = new Set(['name', 'measure', 'comparison', 'thresholds'])
  return Object.fromEntries(
    Object.entries(rule).filter(([field, value]) => always.has(field) || !isDeepStrictEqual(value, plain.get(field))),
  )
}

const ruleCode = z.object({ alerts: z.object({ rules: z.array(z.unknown()) }) })
const named = z.object({ name: z.string().max(200) })
const maxRules = 2_000
/** Validation allocates memory for each error, and YAML aliases can expand a short text into a million errors. */
const maxValuesOfRule = 20_000

/** Validates all rules before it saves any. With `check`, it saves nothing. */
export async function importAlertRules(
  scope: WriteScope,
  { body }: InputOf<'importAlertRules'>,
): Promise<AnswerOf<'importAlertRules'>> {
  const wanted = rulesOf(body.yaml)
  const metrics = await recordedMetrics(scope)
  const clusters = new Set((await scope.reader.clusters()).map(({ name }) => name))
  const present = new Map((await rulesInForce(scope)).map((one) => [one.rule.name, one]))
  const originals = new Map(builtInRules.map((rule) => [rule.name, rule]))
  const answer = {
    created: [] as string[],
    changed: [] as string[],
    unchanged: [] as string[],
    removed: [] as string[],
  }
  const saves: (() => Promise<unknown>)[] = []
  for (const rule of wanted) {
    const there = present.get(rule.name)
    refuse(rule, there, clusters)
    checkRule(rule, metrics)
    if (there !== undefined && isDeepStrictEqual(there.rule, rule)) {
      answer.unchanged.push(rule.name)
      continue
    }
    answer[there === undefined ? 'created' : 'changed'].push(rule.name)
    const source = originals.has(rule.name) ? ('builtin' as const) : ('database' as const)
    const id = there?.id ?? (source === 'builtin' ? builtinId(rule.name) : `rule-${randomUUID()}`)
    saves.push(() => scope.operator.saveAlertRule({ id, name: rule.name, source, document: rule }))
  }
  const names = new Set(wanted.map(({ name }) => name))
  for (const one of body.replace ? present.values() : []) {
    if (!isOfPeople(one) || names.has(one.rule.name)) continue
    answer.removed.push(one.rule.name)
    saves.push(() => scope.operator.deleteAlertRule(one.id))
  }
  if (!body.check) for (const save of saves) await save()
  return answer
}

function rulesOf(text: string): AlertRuleInput[] {
  const { value, fault } = parseYaml(text)
  if (fault !== null) throw bad(`Invalid YAML at ${fault.at}: ${fault.reason}.`)
  const read = ruleCode.safeParse(value)
  if (!read.success) throw bad('The YAML must contain an alerts.rules list, as in an export or the configuration file.')
  const { length } = read.data.alerts.rules
  if (length > maxRules) throw bad(`alerts.rules has ${length} rules. The maximum is ${maxRules}.`)
  const rules = read.data.alerts.rules.map((written, at) => {
    if (valuesIn(written) > maxValuesOfRule) throw bad(`alerts.rules[${at}] has more than ${maxValuesOfRule} values.`)
    const rule = alertRuleInput.safeParse(written)
    if (rule.success) return rule.data
    const [issue] = rule.error.issues
    const { data } = named.safeParse(written)
    const name = data === undefined ? '' : ` (${data.name})`
    throw bad(
      `alerts.rules[${at}]${name} is invalid at ${issue?.path.join('.') || 'the top level'}: ${issue?.message}.`,
    )
  })
  const twice = rules.find(({ name }, at) => rules.findIndex((one) => one.name === name) !== at)
  if (twice !== undefined) throw bad(`alerts.rules has two rules named ${twice.name}.`)
  return rules
}

/** Counts the values in a parsed document. `parseYaml` limits the recursion depth. */
function valuesIn(value: unknown): number {
  const parts = typeof value === 'object' && value !== null ? Object.values(value) : []
  return parts.reduce<number>((sum, part) => sum + valuesIn(part), 1)
}

function refuse(rule: AlertRuleInput, there: EffectiveRule | undefined, clusters: ReadonlySet<string>): void {
  if (there?.source === 'settings')
    throw bad(`${rule.name} is defined in the configuration file and can only be changed there.`)
  const unknown = rule.clusters.find((name) => !clusters.has(name))
  if (unknown !== undefined) throw bad(`${rule.name} refers to the unknown cluster ${unknown}.`)
}

const bad = (sentence: string) => new ScopeError('BAD_REQUEST', sentence, { subject: 'yaml' })
