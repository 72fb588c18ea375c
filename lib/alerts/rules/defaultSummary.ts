import type { AlertMeasure, AlertRuleInput, Wording } from '../../contract'
import { plural } from '../../format/units'
import { changeWording } from '../evaluation/changeLabels'
import { unknownAuthor } from '../evaluation/changeTally'
import type { AlertState } from '../evaluation/ruleState'
import { windowText } from './ruleWindow'
import { valueText } from './template'
import { joined, worded } from './wording'

/** Builds the summary of a rule that has none: "prod: Churn: 4 leader changes in the last hour (threshold 3)". */
export function defaultSummary(
  { name, measure, comparison }: AlertRuleInput,
  cluster: string,
  {
    value,
    threshold,
    labels,
    details,
    changes: announced,
  }: Pick<AlertState, 'value' | 'threshold' | 'labels'> & Partial<Pick<AlertState, 'details' | 'changes'>>,
  unit: string,
  isLowerBound = false,
): Wording {
  const series = Object.entries(labels)
    .filter(
      ([label, text]) =>
        text !== '' &&
        label !== 'job' &&
        !(label === 'instance' && labels.member) &&
        !(label === 'member_id' && labels.member) &&
        !(label === 'root' && labels.application),
    )
    // The label `name` stands in for a name that is taken from a value.
    .map(
      ([label, text], at) => worded`${at === 0 ? ' for' : ','} ${label} ${(label === 'name' && details?.name) || text}`,
    )
  const where = joined(series)
  if (value === null) return worded`${cluster}: ${name}: no data${where}`
  const latest = measure.kind === 'changes' && details !== undefined ? changeWording(details) : null
  if (announced && labels.omitted !== undefined) return [overflowSummary(cluster, name, value, labels.author)]
  if (latest !== null && labels.revision !== undefined) return worded`${cluster}: ${name}: ${latest}`
  if (latest !== null && labels.author === unknownAuthor) {
    const counted = `${plural(value, 'change')} without a single known author in the last ${windowText(measure)}`
    return worded`${cluster}: ${name}: ${counted}. Latest: ${latest}`
  }
  // A rule that announces each change starts with the change.
  if (latest !== null && announced?.counts !== undefined)
    return worded`${cluster}: ${name}: ${latest}${value > 1 ? ` (one of ${plural(value, 'change')})` : ''}`
  const event = countedEvent(measure)
  // `details.changes` is preferred, because its text also says how many leader changes have an unknown type.
  const changes = event === 'unplanned leader change' ? details?.changes : undefined
  const bound = isLowerBound ? 'at least ' : ''
  const finding =
    event === null
      ? `${name}: ${bound}${valueText(value, unit)}`
      : worded`${bound}${changes ?? plural(value, event)} in the last ${windowText(measure)}`
  const subject = event === null ? '' : `${name}: `
  const limit = comparison === 'any' ? '' : ` (threshold ${valueText(threshold, unit)})`
  return worded`${cluster}: ${subject}${finding}${where}${limit}${latest === null ? '' : worded`. Latest: ${latest}`}`
}

export const overflowSummary = (cluster: string, rule: string, count: number, author = '') =>
  `${cluster}: ${rule}: at least ${plural(count, 'more change')} by ${author}, which only History lists`

function countedEvent(measure: AlertMeasure): string | null {
  if (measure.kind === 'changes') return 'change'
  if (measure.kind !== 'state') return null
  if (/^(application-)?leader-changes$/.test(measure.state)) return 'leader change'
  return /^unplanned-.*leader-changes$/.test(measure.state) ? 'unplanned leader change' : null
}
