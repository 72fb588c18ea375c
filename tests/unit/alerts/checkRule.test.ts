import { describe, expect, test } from 'vitest'
import { checkRule } from '@/lib/alerts/rules/checkRule'
import { type AlertExpression, type AlertMeasure, type AlertRuleInput, alertRuleInput } from '@/lib/contract'
import { AppError } from '@/lib/core/errors'

const size: AlertMeasure = {
  kind: 'metric',
  metric: 'etcd_mvcc_db_total_size_in_bytes',
  where: [],
  agg: 'last',
  windowMs: 300_000,
  across: 'each',
}

function rule(overrides: Partial<AlertRuleInput> = {}): AlertRuleInput {
  return alertRuleInput.parse({
    name: 'r',
    measure: size,
    comparison: '>',
    thresholds: [{ severity: 'warning', value: 1 }],
    ...overrides,
  })
}

function invalidFieldOf(of: AlertRuleInput, recorded: ReadonlySet<string> = new Set()): string | null {
  try {
    checkRule(of, recorded)
    return null
  } catch (error) {
    if (!(error instanceof AppError)) throw error
    expect(error.code).toBe('BAD_REQUEST')
    expect(error.message.startsWith(`${error.subject}: `)).toBe(true)
    return error.subject ?? ''
  }
}

const metric = (overrides: object): AlertMeasure => ({ ...size, ...overrides }) as AlertMeasure
const expression = (of: AlertExpression): AlertMeasure => ({ kind: 'expression', expression: of })
const latest: AlertExpression = { op: 'latest', metric: 'up', where: [] }
const one: AlertExpression = { op: 'number', value: 1 }
const deep = (levels: number): AlertExpression =>
  levels === 1 ? latest : { op: 'aggregate', fn: 'sum', of: deep(levels - 1) }
const thresholds = (...of: [severity: 'info' | 'warning' | 'critical', value: number, forMs?: number][]) =>
  of.map(([severity, value, forMs = 0]) => ({ severity, value, forMs }))

describe('an invalid rule', () => {
  test.each<[string, Partial<AlertRuleInput>, string]>([
    ['an unknown metric', { measure: metric({ metric: 'etcd_speed' }) }, 'measure.metric'],
    ['a rate of a gauge', { measure: metric({ agg: 'rate' }) }, 'measure.agg'],
    ['the total of a counter', { measure: metric({ metric: 'etcd_mvcc_put_total' }) }, 'measure.metric'],
    ['the average of a counter', { measure: metric({ metric: 'etcd_mvcc_put_total', agg: 'avg' }) }, 'measure.agg'],
    ['a quantile of a gauge', { measure: metric({ agg: 'p99' }) }, 'measure.metric'],
    ['a window shorter than two scrapes', { measure: metric({ agg: 'avg', windowMs: 5_000 }) }, 'measure.windowMs'],
    ['grouping labels without an aggregation', { measure: metric({ by: ['member'] }) }, 'measure.by'],
    [
      'an invalid regular expression',
      { measure: metric({ where: [{ name: 'member', op: '=~', value: '(' }] }) },
      'measure.where.0.value',
    ],
    [
      'a backreference',
      { measure: metric({ where: [{ name: 'member', op: '=~', value: '(a)\\1' }] }) },
      'measure.where.0.value',
    ],
    [
      'a higher severity with a lower threshold, for >',
      { thresholds: thresholds(['warning', 5], ['critical', 3]) },
      'thresholds.1.value',
    ],
    [
      'a higher severity with a higher threshold, for <',
      { comparison: '<', thresholds: thresholds(['critical', 5], ['warning', 3]) },
      'thresholds.0.value',
    ],
    [
      'two thresholds of one severity',
      { thresholds: thresholds(['warning', 5], ['warning', 9]) },
      'thresholds.1.severity',
    ],
    [
      'a lower severity that is always inhibited',
      { thresholds: thresholds(['warning', 5, 1_000], ['critical', 5, 1_000]) },
      'thresholds.1.value',
    ],
    [
      'two severities with the same equality',
      { comparison: '==', thresholds: thresholds(['warning', 0], ['critical', 0]) },
      'thresholds.1.value',
    ],
    ['an unknown placeholder', { annotations: { summary: '{{ speed }}' } }, 'annotations.summary'],
    ['an expression that is too deep', { measure: expression(deep(13)) }, `measure.expression${'.of'.repeat(12)}`],
    [
      'two numbers',
      { measure: expression({ op: 'compare', fn: '>', left: one, right: one, bool: true }) },
      'measure.expression',
    ],
    [
      'a number in a set operation',
      { measure: expression({ op: 'and', left: latest, right: one }) },
      'measure.expression.right',
    ],
    [
      'by and without at once',
      { measure: expression({ op: 'aggregate', fn: 'sum', by: ['a'], without: ['b'], of: latest }) },
      'measure.expression.without',
    ],
    [
      'predict-linear without aheadMs',
      { measure: expression({ op: 'window', fn: 'predict-linear', metric: 'up', where: [], windowMs: 60_000 }) },
      'measure.expression.aheadMs',
    ],
    [
      'aheadMs with avg',
      { measure: expression({ op: 'window', fn: 'avg', metric: 'up', where: [], windowMs: 60_000, aheadMs: 60_000 }) },
      'measure.expression.aheadMs',
    ],
    [
      'an empty list of resources',
      { measure: { kind: 'changes', where: { resources: [] }, by: [], windowMs: 60_000 } },
      'measure.where.resources',
    ],
    [
      'a window for a state that takes none',
      { measure: { kind: 'state', state: 'alarm', windowMs: 60_000 } },
      'measure.windowMs',
    ],
  ])('is rejected with the invalid field: %s', (_, overrides, field) => {
    expect(invalidFieldOf({ ...rule(), ...overrides })).toBe(field)
  })

  test.each<[string, object]>([
    ['NaN', { thresholds: [{ severity: 'warning', value: Number.NaN }] }],
    ['infinity', { thresholds: [{ severity: 'warning', value: Number.POSITIVE_INFINITY }] }],
    ['no threshold', { thresholds: [] }],
    ['no window', { measure: { ...size, windowMs: 0 } }],
    ['a negative pending period', { thresholds: [{ severity: 'warning', value: 1, forMs: -1 }] }],
    ['an unknown field', { tresholds: [] }],
  ])('is rejected by the schema: %s', (_, overrides) => {
    expect(alertRuleInput.safeParse({ ...rule(), ...overrides }).success).toBe(false)
  })
})

describe('a valid rule', () => {
  test.each<[string, Partial<AlertRuleInput>]>([
    ['thresholds in any order', { thresholds: thresholds(['critical', 9], ['info', 1], ['warning', 5]) }],
    [
      'the same threshold with a longer pending period for the higher severity',
      { thresholds: thresholds(['warning', 5, 1_000], ['critical', 5, 60_000]) },
    ],
    ['an expression of the maximum depth', { measure: expression(deep(12)) }],
    [
      'label placeholders in annotations',
      { annotations: { summary: '{{ labels.member }} has {{ value }} in {{ cluster }}' } },
    ],
    [
      'a quantile by labels',
      { measure: metric({ metric: 'etcd_disk_wal_fsync_duration_seconds', agg: 'p99', by: ['member'] }) },
    ],
  ])('is accepted: %s', (_, overrides) => {
    expect(invalidFieldOf(rule(overrides))).toBeNull()
  })

  test('may use a recorded metric that is not in the catalogue', () => {
    const of = rule({ measure: metric({ metric: 'my_own_gauge' }) })
    expect(invalidFieldOf(of)).toBe('measure.metric')
    expect(invalidFieldOf(of, new Set(['my_own_gauge']))).toBeNull()
  })
})
