import { type AlertRuleInput, firesAtFirstChange, isReachedByOneChange } from '../../contract'
import { severityRank } from '../../format/severity'

/** A threshold that needs several changes counts them across revisions, because one revision changes a key only once. */

/** Splits a rule that one change fires. `burst` has its higher thresholds, and is null if there are none. */
export function splitAtBurst(rule: AlertRuleInput): { announcing: AlertRuleInput; burst: AlertRuleInput | null } {
  const reached = rule.thresholds.filter((threshold) => isReachedByOneChange(rule.comparison, threshold))
  const rank = Math.max(...reached.map(({ severity }) => severityRank[severity]))
  const higher = rule.thresholds.filter(({ severity }) => severityRank[severity] > rank)
  return {
    announcing: { ...rule, thresholds: rule.thresholds.filter((threshold) => !higher.includes(threshold)) },
    burst:
      higher.length === 0
        ? null
        : { ...rule, measure: reachableMeasure({ ...rule, thresholds: higher }), thresholds: higher },
  }
}

export const groupsByRevision = ({ measure }: AlertRuleInput): boolean =>
  measure.kind === 'changes' && measure.by.includes('revision')

/** Ignores `revision` if no threshold could be reached with it. Without an object, it measures a transaction's size. */
export function reachableMeasure(rule: AlertRuleInput): AlertRuleInput['measure'] {
  const { measure, comparison } = rule
  const isPerObject = measure.kind === 'changes' && measure.by.some((field) => field === 'name' || field === 'key')
  const thresholds = rule.thresholds.map((threshold) => ({ ...threshold, forMs: 0 }))
  const needsSeveral = (comparison === '>' || comparison === '>=') && !firesAtFirstChange({ comparison, thresholds })
  return isPerObject && needsSeveral ? acrossRevisions(rule) : measure
}

const acrossRevisions = ({ measure }: AlertRuleInput): AlertRuleInput['measure'] =>
  measure.kind === 'changes' ? { ...measure, by: measure.by.filter((field) => field !== 'revision') } : measure
