import { describe, expect, it } from 'vitest'
import { restoreRuleState } from '@/lib/alerts/engine/alertRows'
import { effectiveRules } from '@/lib/alerts/rules/effectiveRules'
import type { AlertInput, AlertRuleRow } from '@/lib/store'
import { rule } from './engineHarness'

const builtins = [rule({ name: 'A' }), rule({ name: 'B' })]
const row = (source: AlertRuleRow['source'], name: string, given: Record<string, unknown> = {}): AlertRuleRow => ({
  id: source === 'database' ? `rule-${name}` : `${source}-${name}`,
  name,
  source,
  document: rule({ name, thresholds: [{ severity: 'info', value: 7 }], ...given }),
  updatedMs: 5,
})
const summarize = (rows: AlertRuleRow[]) =>
  effectiveRules(builtins, rows).map((one) => [
    one.rule.name,
    one.source,
    one.rule.thresholds[0]?.value,
    one.modified,
    one.unused === null,
  ])

const a = ['A', 'builtin', 0, false, true]
const b = ['B', 'builtin', 0, false, true]

describe('effectiveRules', () => {
  it.each<[string, AlertRuleRow[], unknown[]]>([
    ['returns the built-in rules by default', [], [a, b]],
    ['applies an edit of a built-in rule', [row('builtin', 'A')], [['A', 'builtin', 7, true, true], b]],
    ['adds a custom rule', [row('database', 'C')], [a, b, ['C', 'database', 7, false, true]]],
    ['adds a configured rule', [row('settings', 'C')], [a, b, ['C', 'settings', 7, false, true]]],
    [
      'prefers a configured rule to a built-in rule and its edit',
      [row('settings', 'A'), row('builtin', 'A', { thresholds: [{ severity: 'info', value: 9 }] })],
      [['A', 'settings', 7, false, true], b],
    ],
    [
      'marks a custom rule as unused if a configured rule has its name',
      [row('database', 'C'), row('settings', 'C')],
      [a, b, ['C', 'database', 7, false, false], ['C', 'settings', 7, false, true]],
    ],
    [
      'marks a custom rule as unused if a built-in rule has its name',
      [row('database', 'B')],
      [a, b, ['B', 'database', 7, false, false]],
    ],
    [
      'keeps the built-in default if its edit cannot be parsed',
      [{ ...row('builtin', 'A'), document: { from: 'another version' } }],
      [a, b],
    ],
    ['ignores an edit of a built-in rule that no longer exists', [row('builtin', 'Gone')], [a, b]],
  ])('%s', (_what, rows, expected) => {
    expect(summarize(rows)).toEqual(expected)
  })
})

describe('restoreRuleState', () => {
  const state = {
    severity: 'info',
    labels: {},
    details: {},
    phase: 'firing',
    threshold: 1,
    value: 2,
    peak: 2,
    heldMs: 3,
    activeMs: 4,
    firedMs: 5,
    supersededBy: null,
  }
  const alert = (stored: unknown, evaluatedMs: number) =>
    ({ state: stored, annotations: {}, evaluatedMs }) as AlertInput

  it('restores the stored states with the latest evaluation time', () => {
    expect(restoreRuleState([alert(state, 10), alert(state, 12)])).toMatchObject({
      evaluatedMs: 12,
      alerts: [state, state],
    })
  })

  it.each([null, 7, {}, { ...state, heldMs: 'long' }, { ...state, phase: 'over' }, { ...state, labels: null }])(
    'discards the incompatible state %j',
    (stored) => {
      expect(restoreRuleState([alert(stored, 10)])).toBeNull()
    },
  )
})
