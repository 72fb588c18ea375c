import { expect, test } from 'vitest'
import { builtInTopics } from '@/lib/alerts/builtin'
import type { BuiltInRule } from '@/lib/alerts/builtin/build'
import { windowedStates } from '@/lib/alerts/rules/describeExpression'
import { durationText } from '@/lib/alerts/rules/durationText'
import { expressionOf } from '@/lib/alerts/rules/expressionOf'
import { printMeasure } from '@/lib/alerts/rules/promql'
import { unitOf } from '@/lib/alerts/rules/unitOf'
import { alertState } from '@/lib/contract'
import { alertStateCatalogue } from '@/lib/contract/plain'
import { ruleTitle } from '@/lib/format/ruleTitle'

const generated =
  '<!-- Generated from lib/alerts/builtin. To update: npx vitest run --project unit alerts/reference --update -->'
const topics = Object.entries(builtInTopics)
const page = (blocks: readonly string[]) => `${blocks.join('\n\n')}\n`
const allRules = topics.flatMap(([, ofTopic]) => ofTopic)
const jobMatchers = 'job=~".*etcd.*", job!~".*etcdscope.*"'
const steps = (title: string, items: readonly string[]) =>
  items.length === 1
    ? `**${title}.** ${items[0]}`
    : `**${title}**\n\n${items.map((item, at) => `${at + 1}. ${item}`).join('\n')}`
/** The product repeats this sentence after each command. The page states it once. */
const valuesHint = ' `etcdscope status --urls` lists the values.'
const advice = ({ runbook }: BuiltInRule) =>
  [
    `**Impact.** ${runbook.impact}`,
    steps('Diagnosis', runbook.diagnosis),
    steps('Mitigation', runbook.mitigation).replaceAll(valuesHint, ''),
  ].join('\n\n')

function table(header: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]) => `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`
  return [header, header.map(() => '---'), ...rows].map(line).join('\n')
}

function ruleRow({ rule }: BuiltInRule): string[] {
  const { text, promql } = printMeasure(rule)
  const thresholds = rule.thresholds.map(
    ({ severity, value, forMs }) =>
      `${severity}: \`${rule.comparison} ${value}\`${forMs > 0 ? ` for ${durationText(forMs)}` : ''}`,
  )
  const link = `[${rule.name}](../operations/runbooks.md#${rule.name.toLowerCase()})`
  const measure = expressionOf(rule.measure)
  const shown = promql ? `\`${text.replaceAll(`{${jobMatchers}}`, '').replaceAll(`${jobMatchers}, `, '')}\`` : text
  const state =
    measure.op === 'state' &&
    `\`${measure.state}\`${measure.windowMs ? ` within ${durationText(measure.windowMs)}` : ''}`
  const first = allRules.find((other) => printMeasure(other.rule).text === text)?.rule.name
  const exported = promql ? `<br>Exported as ${shown}` : ''
  return [
    `${ruleTitle(rule.name)}<br>${rule.enabled ? link : `${link} (disabled by default)`}`,
    state ? state + exported : first === rule.name ? shown : `As for ${first}`,
    thresholds.join('<br>'),
  ]
}

test('the alert reference matches the built-in rules and states', async () => {
  const states = alertState.options.map((state) => {
    const unit = unitOf({ op: 'state', state })
    const isImplied = unit === 'count' || state.includes(unit)
    return [
      `\`${state}\`${windowedStates.has(state) ? ' (windowed)' : ''}`,
      `${alertStateCatalogue[state].meaning}${isImplied ? '' : ` (${unit})`}`,
    ]
  })
  await expect(
    page([
      '# Built-in alerts',
      generated,
      `Screens show a rule's title. Matchers, labels, the configuration and the API use its name, which links to its runbook here. Most measures are a [state](#states) or PromQL. The export to Prometheus adds \`${jobMatchers}\` to each selector. To change a rule or write your own, see [Alerting](../guides/alerting.md).`,
      ...topics.flatMap(([topic, rules]) => [
        `## ${topic}`,
        table(['Rule', 'Measure', 'Fires when'], rules.map(ruleRow)),
      ]),
      '## States',
      'A state is a value that etcdscope derives from what it records. It is a count unless its name or description gives a unit. Thresholds use that unit, and a ratio is between 0 and 1. A windowed state counts over `windowMs`, which defaults to 15 minutes.',
      table(['State', 'Value'], states),
    ]),
  ).toMatchFileSnapshot('../../../docs/reference/alerts.md')
})

test('the runbooks in the manual match those in the product', async () => {
  const section = (builtIn: BuiltInRule) => {
    const { name } = (allRules.find((other) => advice(other) === advice(builtIn)) ?? builtIn).rule
    return [
      `### ${builtIn.rule.name}`,
      `**${ruleTitle(builtIn.rule.name)}.** ${builtIn.runbook.meaning}`,
      name === builtIn.rule.name ? advice(builtIn) : `Follow the runbook of [${name}](#${name.toLowerCase()}).`,
    ]
  }
  const text = page([
    '# Runbooks',
    generated,
    'Each built-in rule has a runbook, which also appears on the alert page. Names such as Members and Revisions refer to screens in etcdscope. `etcdscope status --urls` lists the values of variables such as `MEMBER_URL`. For conditions and thresholds, see [Built-in alerts](../reference/alerts.md).',
    ...topics.flatMap(([topic, rules]) => [`## ${topic}`, ...rules.flatMap(section)]),
  ])
  expect(text).not.toContain('{{')
  await expect(text).toMatchFileSnapshot('../../../docs/operations/runbooks.md')
})
