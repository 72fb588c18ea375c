import { describe, expect, it } from 'vitest'
import { ApiProblem } from '@/app/_client/apiProblem'
import { channelLimits } from '@/app/_screens/alerts/channels/channelLimits'
import { defaultName } from '@/app/_screens/alerts/rules/defaultName'
import { newRule, newRuleFrom, suggestedThreshold } from '@/app/_screens/alerts/rules/draft'
import { defaultLookback, lookbackSpan } from '@/app/_screens/alerts/rules/prepareBacktest'
import { kindConditions, needsKubernetes, stateCondition, templates } from '@/app/_screens/alerts/rules/templates'
import { errorForField } from '@/app/_ui/FormParts'
import { builtInRules } from '@/lib/alerts/builtin'
import { checkRule } from '@/lib/alerts/rules/checkRule'
import { alertRuleInput, alertState } from '@/lib/contract'
import { compileMatchers } from '@/lib/contract/alerts/labelMatch'

describe('the rule editor', () => {
  it.each([null, 'leader-changes', 'constructor'])('starts with leader churn for the template ID %s', (id) => {
    expect(
      newRuleFrom(
        new Map([
          ['for', id],
          ['metric', null],
        ]),
      ),
    ).toMatchObject({
      measure: { state: 'unplanned-leader-changes', windowMs: 900_000 },
      comparison: '>=',
      thresholds: [{ value: 3 }, { value: 6 }],
    })
  })

  it('offers only starting points that can be saved unchanged', () => {
    const conditions = [
      ...templates.map(({ condition }) => condition),
      ...Object.values(kindConditions),
      ...alertState.options.map(stateCondition),
    ]
    for (const condition of conditions) {
      const rule = { ...condition, name: defaultName(condition.measure, []) }
      expect(() => checkRule(alertRuleInput.parse(rule)), rule.name).not.toThrow()
    }
  })

  it.each(templates)('suggests a valid critical threshold for $title', ({ id }) => {
    const rule = newRuleFrom(
      new Map([
        ['for', id],
        ['metric', null],
      ]),
    )
    const critical = { severity: 'critical', value: suggestedThreshold(rule, 'critical'), forMs: 0 } as const
    expect(() => checkRule({ ...rule, thresholds: [rule.thresholds[0], critical] })).not.toThrow()
  })

  it('suggests correctly ordered critical and info thresholds if the warning threshold is negative', () => {
    const rule = { ...newRule, comparison: '<', thresholds: [{ severity: 'warning', value: -10, forMs: 0 }] } as const
    expect([suggestedThreshold(rule, 'critical'), suggestedThreshold(rule, 'info')]).toEqual([-20, -5])
  })

  it('offers a window for exactly the states that have one', () => {
    const offered = alertState.options.filter((state) => 'windowMs' in stateCondition(state).measure)
    expect(offered.sort()).toEqual([
      'application-failovers',
      'application-leader-changes',
      'etcd-access-widened',
      'gap-revisions',
      'leader-changes',
      'outside-writes',
      'rbac-widened',
      'requests-refused',
      'secrets-read',
      'sessions-opened',
      'unplanned-application-leader-changes',
      'unplanned-leader-changes',
      'writer-share',
      'writers-fight',
    ])
  })

  it('gives an unnamed rule a valid name that is not taken', () => {
    expect(defaultName(newRule.measure, [])).toBe('Leader churn')
    expect(defaultName(newRule.measure, ['Leader churn', 'Leader churn 2'])).toBe('Leader churn 3')
    const where = { resources: ['roles', 'secrets'] }
    expect(defaultName({ kind: 'changes', where, by: [], windowMs: 60_000 }, [])).toBe(
      'Changes of roles, secrets over 1 min',
    )
    expect(defaultName({ kind: 'changes', where, by: ['revision'], windowMs: 60_000 }, [])).toBe(
      'Changes of roles, secrets',
    )
  })

  const only = (name: string, op: string, value: string) => ({ matchers: [{ name, op, value }] })
  it.each([
    [{}, {}, false, ''],
    [{ minSeverity: 'critical' }, {}, false, 'only critical'],
    [{ minSeverity: 'critical' }, { thresholds: newRule.thresholds.slice(0, 1) }, true, 'only critical'],
    [only('cluster', '=', 'shop'), {}, false, 'only cluster="shop"'],
    [only('cluster', '=', 'shop'), { clusters: ['prod'] }, true, 'only cluster="shop"'],
    [only('cluster', '=~', 'pr.*'), { clusters: ['prod'] }, false, ''],
    [only('member', '=', 'etcd-1'), {}, false, 'only member="etcd-1"'],
    [only('team', '!=', 'a'), { labels: { team: 'a' } }, true, 'only team!="a"'],
    [only('severity', '=', 'info'), {}, true, 'only severity="info"'],
    [only('alertname', '=~', 'etcd.*'), {}, true, 'only alertname=~"etcd.*"'],
    [only('alertname', '=~', 'etcd.*'), { name: 'etcdMine' }, false, ''],
  ])('says how a channel with %j limits a rule with %j', (filters, rule, excludesAll, text) => {
    const channel = { minSeverity: 'warning', matchers: [], ...filters }
    expect(channelLimits(channel, { ...newRule, name: 'x', ...rule }, { compileMatchers })).toEqual({
      excludesAll,
      text,
    })
  })

  it('limits the backtest to the recorded history', () => {
    const nowMs = Date.parse('2026-03-01T12:00:00Z')
    const firstMs = nowMs - 20 * 60_000
    expect(defaultLookback(nowMs, firstMs)).toBe('1h')
    expect(lookbackSpan('24h', nowMs, firstMs)).toEqual({ fromMs: firstMs, toMs: nowMs })
  })

  it.each([
    [{ parameter: 'target.url', detail: 'target.url is missing.' }, 'target.url', 'Is missing.'],
    [{ parameter: 'name', detail: 'name: give a name' }, 'name', 'Give a name'],
    [{ parameter: 'thresholds.0.value', detail: 'Too large.' }, 'thresholds', 'Too large.'],
    [{ parameter: 'name', detail: 'name: give a name' }, 'labels', null],
  ])('shows a server error at its field: %j', (problem, field, expected) => {
    expect(errorForField(new ApiProblem({ status: 400, code: 'BAD_REQUEST', ...problem }), field)).toBe(expected)
  })

  it('shows only the cause of a schema error next to its field', () => {
    const detail = 'name is invalid: must not be empty'
    const problem = new ApiProblem({ status: 400, code: 'BAD_REQUEST', parameter: 'name', detail })
    expect(errorForField(problem, 'name')).toBe('Must not be empty')
  })
})

it('identifies the built-in rules that need Kubernetes', () => {
  const names = builtInRules.filter(({ measure }) => needsKubernetes(measure)).map(({ name }) => name)
  expect(names).toEqual(expect.arrayContaining(['ConfigurationChanged', 'SecretNotRotated']))
  expect(names.filter((name) => /Leader|Member|^Application/.test(name))).toEqual([])
})
