import type { AlertRuleInput } from '../../contract'
import { printYaml } from '../../core/text/printYaml'
import { durationText } from './durationText'
import { etcdLabelsOf, metricsIn } from './etcdLabels'
import { expressionOf, jsonExpressionOf } from './expressionOf'
import { type NamedMember, UnknownMember, withInstances } from './instances'
import { type PrintedExpression, printExpression, printMeasure } from './promql'
import { windowText } from './ruleWindow'
import { valueText } from './template'
import { unitOf } from './unitOf'

/**
 * Exports the rules that PromQL can express as a Prometheus rule file, with one alert per severity. A header comment
 * lists the other rules and the reason, so that the file is not mistaken for a complete export.
 */
export function ruleFileOf(
  rules: readonly AlertRuleInput[],
  members: readonly NamedMember[],
  otherGroups: readonly object[] = [],
): string {
  const exported: unknown[] = []
  const skipped: string[] = []
  const clusterScoped: string[] = []
  for (const rule of rules) {
    const { text, promql } = printed(rule, members)
    if (!rule.enabled) skipped.push(`${rule.name}: disabled`)
    else if (!promql) skipped.push(`${rule.name}: ${text}`)
    else {
      exported.push(...rule.thresholds.map((threshold) => alertOf(rule, text, threshold)))
      if (rule.clusters.length > 0) clusterScoped.push(`${rule.name}: ${rule.clusters.join(', ')}`)
    }
  }
  const notes: [string, string[]][] = [
    ['Not in this file, because only etcdscope can evaluate them:', skipped],
    [
      'These rules are limited to some clusters in etcdscope. Add a job matcher, or they apply to all clusters.',
      clusterScoped,
    ],
  ]
  const header = notes
    .filter(([, lines]) => lines.length > 0)
    .map(([title, lines]) => [`# ${title}`, ...lines.map(comment), '', ''].join('\n'))
  return header.join('') + printYaml({ groups: [{ name: 'etcdscope', rules: exported }, ...otherGroups] })
}

function printed(rule: AlertRuleInput, members: readonly NamedMember[]): PrintedExpression {
  if (rule.measure.kind === 'promql') return printMeasure(rule)
  try {
    return printExpression(withInstances(jsonExpressionOf(rule.measure), members))
  } catch (error) {
    if (error instanceof UnknownMember) return { text: error.message, promql: false }
    throw error
  }
}

/** YAML forbids control characters, even in comments. */
const comment = (line: string) => `#   ${line.replace(/[\s\p{C}]+/gu, ' ')}`

function alertOf(rule: AlertRuleInput, text: string, threshold: AlertRuleInput['thresholds'][number]) {
  const isPromql = rule.measure.kind === 'promql'
  // If the expression ends in a PromQL comment, the line break keeps the appended text out of that comment.
  const measure = isPromql && text.includes('#') ? `${text}\n` : text
  const compared = rule.comparison === 'any' ? '' : ` ${rule.comparison} ${threshold.value}`
  const ifMissing = rule.missingData === 'fire' ? ` or absent(${measure})` : ''
  const simple = /^[a-z_]+(\{[^{}]*\})?$/.test(measure) || /^[a-z_]+\([^()]*\)$/.test(measure)
  return {
    alert: rule.name,
    expr: `${simple ? measure : `(${measure})`}${compared}${ifMissing}`,
    ...(threshold.forMs > 0 ? { for: durationText(threshold.forMs) } : {}),
    ...(threshold.keepFiringForMs ? { keep_firing_for: durationText(threshold.keepFiringForMs) } : {}),
    labels: {
      ...Object.fromEntries(
        ownLabels(rule).map(([name, text]) => [
          name,
          isPromql ? goTemplate(text, rule, threshold) : escapeTemplate(text),
        ]),
      ),
      severity: threshold.severity,
    },
    annotations: {
      ...Object.fromEntries(
        Object.entries(rule.annotations).map(([name, text]) => [name, goTemplate(text, rule, threshold)]),
      ),
      ...(rule.runbookUrl === null ? {} : { runbook_url: escapeTemplate(rule.runbookUrl) }),
    },
  }
}

/** Prometheus rejects a rule file that sets the `__name__` label. */
const ownLabels = ({ labels }: AlertRuleInput) => Object.entries(labels).filter(([name]) => name !== '__name__')

/** Escapes braces, because Prometheus evaluates labels and annotations as Go templates. */
function escapeTemplate(text: string): string {
  return text.replaceAll('{{', '{{ "{{" }}')
}

/** Escapes a value for a Go template. Even a single `{` is escaped, because the text after it may begin with `{`. */
const inlined = (value: string) => value.replace(/\{+/g, '{{ "$&" }}')

/** Matches Go template actions that users often copy from Prometheus. They run no queries, so they are not escaped. */
const safeActions = /^\{\{\s*\$(value|labels\.\w+)(\s*\|\s*(humanize\w*|toUpper|toLower|title|stripPort))*\s*\}\}$/

/** Prints values below 1 as decimals, because `humanize` would print 0.5 as `500m`. */
const withFractions = (template: string) =>
  `{{ if lt $value 1.0 }}{{ printf "%.3g" $value }}{{ else }}${template}{{ end }}`
const count = withFractions('{{ printf "%.0f" $value }}')
/** The template for `{{ value }}` by unit. It is as close to etcdscope's formatting as Prometheus allows. */
const valueTemplates: Readonly<Record<string, string>> = {
  ratio: '{{ $value | humanizePercentage }}',
  seconds: '{{ $value | humanizeDuration }}',
  bytes: '{{ $value | humanize1024 }}B',
  'bytes/s': '{{ $value | humanize1024 }}B/s',
  '1/s': `${withFractions('{{ $value | humanize }}')}/s`,
}

/** Translates etcdscope's placeholders to a Go template. Other text that looks like a template is escaped. */
function goTemplate(text: string, rule: AlertRuleInput, threshold: AlertRuleInput['thresholds'][number]): string {
  const { measure } = rule
  const unit = unitOf(expressionOf(measure))
  const placeholders: Readonly<Record<string, string>> = {
    value: valueTemplates[unit] ?? count,
    threshold: valueText(threshold.value, unit),
    window: windowText(rule.measure),
    cluster: '{{ $labels.job }}',
    severity: threshold.severity,
    rule: inlined(rule.name),
  }
  // The text of a PromQL rule is already a Go template, which can also contain etcdscope's placeholders.
  if (measure.kind === 'promql') {
    return text.replace(/\{\{\s*(labels\.)?(\w+)\s*\}\}/g, (match, isLabel: string | undefined, name: string) =>
      isLabel ? `{{ $labels.${name} }}` : (new Map(Object.entries(placeholders)).get(name) ?? match),
    )
  }
  const labelPlaceholder = (label: string) => {
    const own = Object.hasOwn(rule.labels, label) ? rule.labels[label] : undefined
    // A Prometheus template cannot read the rule's own labels through `$labels`, so their values are inlined.
    if (own !== undefined) return inlined(own)
    return `{{ $labels.${etcdLabelsOf(metricsIn(jsonExpressionOf(measure)), [label])[0] ?? label} }}`
  }
  return text.replace(
    /\{\{\s*\$?([A-Za-z_]+)(?:\.([A-Za-z_][A-Za-z0-9_]*))?\s*\}\}|\{\{[^{}]*\}\}|\{\{/g,
    (match, name?: string, label?: string) => {
      const asText = safeActions.test(match) ? match : escapeTemplate(match)
      if (name === undefined) return asText
      if (label === undefined) return Object.hasOwn(placeholders, name) ? (placeholders[name] ?? asText) : asText
      return labelPlaceholder(label)
    },
  )
}
