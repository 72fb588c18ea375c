import { type AlertRuleInput, isChangeEvent } from '../../../contract'
import type { StoreReader } from '../../../store'
import { builtInNamed, builtInRules } from '../../builtin'
import { effectiveRules } from '../../rules/effectiveRules'
import { valueText } from '../../rules/template'
import type { Brief, NotifiedAlert } from '../notification'

/** Returns a function that finds the rule of an alert. It reads the rules once. */
export function ruleFinder(reader: StoreReader) {
  let rules: Promise<ReturnType<typeof effectiveRules>> | undefined
  return async (alert: NotifiedAlert): Promise<AlertRuleInput | undefined> => {
    rules ??= reader.alertRules().then((rows) => effectiveRules(builtInRules, rows))
    return (await rules).find((one) => one.unused === null && one.rule.name === alert.rule)?.rule
  }
}

/** Adds the step of a built-in rule, and whatever a user has written into the rule. */
export function withRuleTexts(alert: NotifiedAlert, rule: AlertRuleInput | undefined, caution: string | null): Brief {
  const { brief, annotations, value, threshold, unit, comparison } = alert
  const builtIn = builtInNamed(alert.rule)
  const own = (name: string) =>
    rule && rule.annotations[name] !== builtIn?.rule.annotations[name] ? annotations[name] : undefined
  const limit = comparison === 'any' ? '' : ` (threshold ${valueText(threshold, unit)})`
  const needsValue = own('summary') && !isChangeEvent(alert) && !alert.labels.incident
  const impact = [brief?.impact, own('description'), needsValue && `The value is ${valueText(value, unit)}${limit}.`]
    .filter(Boolean)
    .join(' ')
  const ruleStep = caution ? `${caution} ${builtIn?.nextStep}` : builtIn?.nextStep
  const next = brief?.next ? [brief.next, own('runbook')].join(' ').trim() : (own('runbook') ?? ruleStep)
  return { ...brief, ...(impact && { impact }), next: alert.isOver ? undefined : next }
}
