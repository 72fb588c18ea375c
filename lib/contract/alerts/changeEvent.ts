import type { AlertRuleInput } from './alertRule'

/**
 * Tests whether an alert reports a change instead of a condition. Such an alert has the annotations `change_id`,
 * `change_at` and `change_author`. It ends only because its rule's window has passed.
 */
export function isChangeEvent({ annotations }: { readonly annotations: Readonly<Record<string, string>> }): boolean {
  return annotations.change_at !== undefined
}

export type ChangeMeasure = Extract<AlertRuleInput['measure'], { kind: 'changes' }>

/** Returns the measure of a rule that reports each change. Returns null for any other rule, such as one that counts. */
export function eventMeasureOf(rule: AlertRuleInput): ChangeMeasure | null {
  const { measure, missingData } = rule
  if (measure.kind !== 'changes' || !measure.by.includes('revision') || missingData !== 'resolve') return null
  return firesAtFirstChange(rule) ? measure : null
}

/** Whether a single change is enough for a rule that counts changes. */
export function firesAtFirstChange({ comparison, thresholds }: AlertRuleInput): boolean {
  return thresholds.every(
    ({ value, forMs }) =>
      forMs === 0 && (comparison === 'any' || (comparison === '>' && value < 1) || (comparison === '>=' && value <= 1)),
  )
}
