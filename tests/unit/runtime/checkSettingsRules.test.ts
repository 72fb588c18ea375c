import { describe, expect, it } from 'vitest'
import { type AlertRuleInput, alertRuleInput } from '@/lib/contract'
import { checkSettingsRules } from '@/lib/runtime/checkSettingsRules'

const settings = (given: Record<string, unknown>) => {
  const rule: AlertRuleInput = alertRuleInput.parse({
    name: 'A',
    measure: { kind: 'state', state: 'alarm' },
    comparison: '>',
    thresholds: [{ severity: 'info', value: 0 }],
    ...given,
  })
  return { alerts: { rules: [{ rule, at: 'scope.yaml line 7 column 7, alerts.rules[0]' }] } }
}
const around = { clusters: [], demo: false }

describe('checkSettingsRules', () => {
  it('accepts a valid rule', () => {
    expect(() => checkSettingsRules({ ...around, ...settings({}) })).not.toThrow()
  })

  it.each([
    ['with an unknown metric', { measure: { kind: 'metric', metric: 'nothing', agg: 'last' } }, 'measure.metric'],
    ['for an unknown cluster', { clusters: ['nowhere'] }, 'clusters refers to "nowhere"'],
    ['with an unknown template placeholder', { annotations: { summary: '{{ colour }}' } }, 'annotations.summary'],
  ])('rejects a rule %s and names the file, line and field', (_what, given, field) => {
    const check = () => checkSettingsRules({ ...around, ...settings(given) })
    expect(check).toThrow(`scope.yaml line 7 column 7, alerts.rules[0].${field}`)
    expect(check).toThrow(expect.objectContaining({ code: 'BAD_SETTING' }))
  })
})
