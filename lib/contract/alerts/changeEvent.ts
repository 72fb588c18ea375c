import type { AlertRuleInput } from './alertRule'

/** Tests whether an alert announces a change instead of a condition. It ends only because its rule's window has passed. */
export const isChangeEvent = ({ change }: { readonly change?: object | undefined }): boolean => change !== undefined

/** Whether an alert reports grants among etcd's own users and roles. They have no revision, and so no record of a change. */
export const isEtcdGrant = ({ labels }: { readonly labels: Readonly<Record<string, string>> }): boolean =>
  labels.auth_change !== undefined

/** A notice says that something was changed, and not that something is wrong. Its severity only selects its channels. */
export const isNotice = (alert: Parameters<typeof isChangeEvent>[0] & Parameters<typeof isEtcdGrant>[0]): boolean =>
  isChangeEvent(alert) || isEtcdGrant(alert)

/** A user's rule with the same measure keeps one alert per object, because its labels must not change. */
const builtInEventRules = ['ConfigurationChanged', 'RBACWidened', 'WriteOutsideApiserver']

/** Whether each change is an alert of its own, with the label `revision`. */
export function hasAlertPerChange(rule: AlertRuleInput): boolean {
  const { name, measure, missingData } = rule
  if (missingData !== 'resolve' || measuresRate(rule)) return false
  return builtInEventRules.includes(name) || (measure.kind === 'changes' && measure.by.includes('revision'))
}

type Condition = Pick<AlertRuleInput, 'comparison' | 'thresholds'>

/** Whether a single change reaches the threshold of a rule that counts changes. */
export function isReachedByOneChange(
  comparison: Condition['comparison'],
  { value, forMs }: Condition['thresholds'][number],
): boolean {
  if (forMs !== 0) return false
  return comparison === 'any' || (comparison === '>' && value < 1) || (comparison === '>=' && value <= 1)
}

export const firesAtFirstChange = ({ comparison, thresholds }: Condition): boolean =>
  thresholds.some((threshold) => isReachedByOneChange(comparison, threshold))

/** Whether one of the rule's thresholds needs more than a single change. */
export const measuresRate = ({ comparison, thresholds }: Condition): boolean =>
  thresholds.some((threshold) => !isReachedByOneChange(comparison, threshold))
