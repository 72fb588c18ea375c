import { type AlertRuleInput, type ChangeRecord, isChangeEvent } from '../../../contract'
import { changeSentence } from '../../../format/changeSentence'
import { shortSummary } from '../../../format/shortSummary'
import { authorExpectation } from '../../../history/audit/auditedTimes'
import { authorsOf } from '../../../history/audit/auditItem'
import { changeWithId } from '../../../history/changes/changeWithId'
import { messageSummaryOf } from '../../../history/changes/messageSummaryOf'
import type { ClusterRow, StoreReader } from '../../../store'
import { detailsOf } from '../../evaluation/changeLabels'
import type { Labels } from '../../evaluation/measured'
import { plainValues } from '../../rules/alertTexts'
import { defaultSummary } from '../../rules/defaultSummary'
import { fillTemplate } from '../../rules/template'
import { textOf } from '../../rules/wording'
import type { NotifiedAlert } from '../notification'

export type DescribedChanges = Partial<Pick<NotifiedAlert, 'summary' | 'annotations' | 'earlierChanges'>>

/**
 * A stored alert describes only its newest change. This describes the other changes of a message, without their values.
 * One that is no longer stored keeps the text that it has.
 */
export async function describedChanges(
  reader: StoreReader,
  cluster: ClusterRow,
  alert: NotifiedAlert,
  rule: AlertRuleInput | undefined,
): Promise<DescribedChanges> {
  async function detailsOfRecord(change: Pick<ChangeRecord, 'id' | 'author'> | undefined): Promise<Labels | null> {
    const row = change && (await changeWithId(reader, cluster, change.id))
    if (!row) return null
    const by = (await authorsOf({ reader }, cluster, [row]))(row)
    const expectsAuthor = change.author === '' && (await authorExpectation(reader, cluster))(row)
    const summary = shortSummary(await messageSummaryOf(reader, cluster, row))
    // These texts are only sent, so they need no quotes.
    const known = Object.entries(detailsOf({ ...row, by, expectsAuthor, isUncertain: false, hasWaited: false }))
    const details = { ...Object.fromEntries(known.map(([name, detail]) => [name, textOf([detail])])), summary }
    return change.author === '' ? details : { ...details, author: change.author }
  }
  const earlierChanges = await Promise.all(
    (alert.earlierChanges ?? []).map(async (entry) => {
      const labels = entry.labels.omitted === undefined ? await detailsOfRecord(entry.change) : null
      if (labels === null) return entry
      const change = entry.change && { ...entry.change, author: labels.author ?? '' }
      return { ...entry, summary: `${cluster.name}: ${changeSentence(labels)}`, labels, change }
    }),
  )
  const newest = alert.change ?? { id: alert.changeId ?? '', author: '' }
  const details = alert.needsDescription ? await detailsOfRecord(newest) : null
  return { ...(alert.earlierChanges && { earlierChanges }), ...(details && textsOf(alert, details, rule)) }
}

function textsOf(alert: NotifiedAlert, details: Labels, rule: AlertRuleInput | undefined) {
  // The label `name` stands in for a name that is taken from a value.
  const labels = { ...details, ...alert.labels, ...(details.name !== undefined && { name: details.name }) }
  const plain = plainValues(alert, rule)
  const values = { plain: { ...plain, ...(alert.isLowerBound && { value: `at least ${plain.value}` }) }, labels }
  const filled = Object.entries(rule?.annotations ?? {}).map(([name, text]) => [name, fillTemplate(text, values)])
  const annotations: Record<string, string> = { ...Object.fromEntries(filled), ...alert.annotations }
  return { annotations, summary: annotations.summary ?? `${leadOf(alert, rule)}${changeSentence(details)}` }
}

/** Returns what precedes the change in a summary. A burst starts with its count. */
function leadOf(alert: NotifiedAlert, rule: AlertRuleInput | undefined): string {
  const { cluster, value, threshold, unit, isLowerBound } = alert
  if (isChangeEvent(alert)) return `${cluster}: ${alert.rule}: `
  if (rule === undefined) return `${alert.summary}. Latest: `
  const added = ['alertname', 'severity', 'cluster', ...Object.keys(rule.labels)]
  const labels = Object.fromEntries(Object.entries(alert.labels).filter(([name]) => !added.includes(name)))
  return `${textOf(defaultSummary(rule, cluster, { value, threshold, labels }, unit, isLowerBound))}. Latest: `
}
