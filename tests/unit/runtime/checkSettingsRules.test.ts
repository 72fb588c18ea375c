import { describe, expect, it } from 'vitest'
import { type AlertRuleInput, alertRuleInput } from '@/lib/contract'
import { checkSettingsRules } from '@/lib/runtime/checkSettingsRules'

const settings = (overrides: Record<string, unknown>) => {
  const rule: AlertRuleInput = alertRuleInput.parse({
    name: 'A',
    measure: { kind: 'state', state: 'alarm' },
    comparison: '>',
    thresholds: [{ severity: 'info', value: 0 }],
    ...overrides,
  })
  return { alerts: { rules: [{ rule, at: 'scope.yaml line 7 column 7, alerts.rules[0]' }] } }
}
const baseSettings = { clusters: [], demo: false }

describe('checkSettingsRules', () => {
  it('accepts a valid rule', () => {
    expect(() => checkSettingsRules({ ...baseSettings, ...settings({}) })).not.toThrow()
  })

  it.each([
    ['with an unknown metric', { measure: { kind: 'metric', metric: 'nothing', agg: 'last' } }, 'measure.metric'],
    ['for an unknown cluster', { clusters: ['nowhere'] }, 'clusters refers to "nowhere"'],
    ['with an unknown template placeholder', { annotations: { summary: '{{ colour }}' } }, 'annotations.summary'],
  ])('rejects a rule %s and names the file, line and field', (_what, overrides, field) => {
    const check = () => checkSettingsRules({ ...baseSettings, ...settings(overrides) })
    expect(check).toThrow(`scope.yaml line 7 column 7, alerts.rules[0].${field}`)
    expect(check).toThrow(expect.objectContaining({ code: 'BAD_SETTING' }))
  })
})
