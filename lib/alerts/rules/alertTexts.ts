import type { AlertRuleInput, Wording } from '../../contract'
import { compileTemplate } from '../../promql/goTemplate'
import { withSummaryQuote } from '../evaluation/changeLabels'
import type { Details, Labels } from '../evaluation/measured'
import type { AlertState } from '../evaluation/ruleState'
import { shownLabels } from '../evaluation/shownNames'
import { annotationPlaceholders } from './checkRule'
import { defaultSummary } from './defaultSummary'
import { windowText } from './ruleWindow'
import { valueText, wordingOf } from './template'
import { hasQuotes, textOf, truncated } from './wording'

/** Fills a rule's templates for one alert. `summary` and `annotations` have no recorded text, and `wordings` refer to it. */
export function alertTexts(rule: AlertRuleInput, cluster: string, state: AlertState, unit: string) {
  const { labels, texts } = filledTexts(rule, state, plainValues({ ...state, cluster, unit, rule: rule.name }, rule))
  // A custom summary describes one change, and would hide that others are left out.
  const isOverflow = state.changes !== undefined && state.labels.omitted !== undefined
  const summary =
    (isOverflow ? undefined : texts.summary) ??
    defaultSummary(rule, cluster, { ...state, labels: shownLabels(state) }, unit)
  const quoting = Object.entries({ ...texts, summary }).filter(([, text]) => hasQuotes(text))
  return {
    labels,
    summary: textOf(summary),
    annotations: mapped({ ...texts, ...(isOverflow && { summary }) }, (text) => textOf(text)),
    wordings: quoting.length === 0 ? undefined : Object.fromEntries(quoting),
  }
}

interface Numbers extends Pick<AlertState, 'value' | 'threshold' | 'severity'> {
  readonly cluster: string
  readonly rule: string
  readonly unit: string
}

/** The placeholders of a rule's templates, except the labels. */
export const plainValues = ({ value, threshold, unit, cluster, severity, rule }: Numbers, of?: AlertRuleInput) => ({
  value: valueText(value, unit),
  threshold: valueText(threshold, unit),
  window: of === undefined ? '' : windowText(of.measure),
  cluster,
  severity,
  rule,
})

const mapped = <From, To>(texts: Readonly<Record<string, From>>, map: (text: From) => To): Record<string, To> =>
  Object.fromEntries(Object.entries(texts).map(([name, text]) => [name, map(text)]))

/** In a PromQL rule, labels and annotations are Go templates, as in Prometheus. */
function filledTexts(
  rule: AlertRuleInput,
  { labels, details, value }: AlertState,
  plain: Labels,
): { labels: Labels; texts: Record<string, Wording> } {
  const shown = shownLabels({ labels, details })
  if (rule.measure.kind !== 'promql') {
    // The label `name` stands in for a name that is taken from a value.
    const name: Details = typeof details.name === 'object' ? { name: details.name } : {}
    const values = { plain, labels: { ...withSummaryQuote(details), ...shown, ...name, ...rule.labels } }
    // A measure's own message, such as the check that failed, is the description unless the rule has one.
    const { description = '{{ labels.message }}' } = rule.annotations
    const annotations = { ...rule.annotations, ...(details.message !== undefined && { description }) }
    return { labels: { ...labels, ...rule.labels }, texts: mapped(annotations, (text) => wordingOf(text, values)) }
  }
  const data = {
    value: value ?? Number.NaN,
    externalLabels: mapped(details, (detail) => textOf([detail])),
    placeholder: (name: string) => plain[name] ?? '',
  }
  const fill = (text: string, own: Labels) =>
    truncated(compileTemplate(text, annotationPlaceholders)({ ...data, labels: own }))
  return {
    labels: { ...labels, ...mapped(rule.labels, (text) => fill(text, labels)) },
    texts: mapped(rule.annotations, (text) => [fill(text, shown)]),
  }
}
