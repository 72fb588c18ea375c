import { describe, expect, test } from 'vitest'
import type { Measured } from '@/lib/alerts/evaluation/measured'
import type { AlertTransition, RuleState } from '@/lib/alerts/evaluation/ruleState'
import { advanceRuleState, maxStepOf, type RuleCondition } from '@/lib/alerts/evaluation/stateMachine'

const minute = 60_000
const start = Date.UTC(2026, 0, 5)
const maxStepMs = maxStepOf(minute)

function rule(overrides: Partial<RuleCondition> = {}): RuleCondition {
  return {
    comparison: '>',
    thresholds: [{ severity: 'warning', value: 10, forMs: 2 * minute }],
    missingData: 'resolve',
    ...overrides,
  }
}

/** One evaluation of a single series. The value is null if the series has no data. */
type Evaluation = readonly [atMs: number, value: number | null]

function run(condition: RuleCondition, evaluations: readonly Evaluation[], from: RuleState | null = null) {
  let state = from
  const seen: string[] = []
  const all: AlertTransition[] = []
  for (const [atMs, value] of evaluations) {
    const measured: Measured[] = value === null ? [] : [{ labels: { member: 'a' }, value }]
    const update = advanceRuleState(condition, measured, state, start + atMs, { maxStepMs })
    state = update.state
    all.push(...update.steps)
    seen.push(...update.steps.map((t) => `${(t.atMs - start) / minute} ${t.kind} ${t.alert.severity}`))
  }
  return { state, seen, all }
}

/** Builds one evaluation per minute. */
const minutes = (...values: (number | null)[]): Evaluation[] => values.map((value, at) => [at * minute, value])

describe('the state machine of one alert', () => {
  const table: readonly (readonly [string, RuleCondition, readonly Evaluation[], readonly string[]])[] = [
    ['stays inactive while the condition does not hold', rule(), minutes(1, 10, 3), []],
    ['fires after the pending period', rule(), minutes(11, 12, 13, 14), ['0 pending warning', '2 firing warning']],
    [
      'is cancelled when the condition ends during the pending period',
      rule(),
      minutes(11, 12, 1),
      ['0 pending warning', '2 cancelled warning'],
    ],
    [
      'restarts the pending period after the condition was false',
      rule(),
      minutes(11, 12, 1, 11, 12, 13),
      ['0 pending warning', '2 cancelled warning', '3 pending warning', '5 firing warning'],
    ],
    [
      'resolves as soon as the condition is false',
      rule(),
      minutes(11, 12, 13, 1),
      ['0 pending warning', '2 firing warning', '3 resolved warning'],
    ],
    [
      'fires immediately without a pending period',
      rule({ thresholds: [{ severity: 'info', value: 10, forMs: 0 }] }),
      minutes(11, 1),
      ['0 firing info', '1 resolved info'],
    ],
    [
      'treats every comparison with NaN as false',
      rule({ comparison: '!=' }),
      minutes(Number.NaN, Number.NaN, Number.NaN),
      [],
    ],
    [
      'does not count a pause toward the pending period',
      rule(),
      [
        [0, 11],
        [30 * minute, 12],
        [31 * minute, 12],
        [32 * minute, 12],
      ],
      ['0 pending warning', '32 firing warning'],
    ],
    [
      'does not fire when the clock jumps ahead',
      rule(),
      [
        [0, 11],
        [minute, 11],
        [24 * 60 * minute, 11],
      ],
      ['0 pending warning', '1440 cancelled warning', '1440 pending warning'],
    ],
    [
      'ignores an evaluation after the clock was set back',
      rule(),
      [
        [0, 11],
        [minute, 11],
        [-60 * minute, 11],
        [-59 * minute, 11],
      ],
      ['0 pending warning', '-59 firing warning'],
    ],
    [
      'restarts the pending period after an outage of more than an hour',
      rule(),
      [
        [0, 11],
        [61 * minute, 11],
      ],
      ['0 pending warning', '61 cancelled warning', '61 pending warning'],
    ],
    [
      'keeps firing across any outage',
      rule(),
      [
        [0, 11],
        [minute, 11],
        [2 * minute, 11],
        [600 * minute, 11],
      ],
      ['0 pending warning', '2 firing warning'],
    ],
    [
      'resolves when its series ends',
      rule(),
      minutes(11, 12, 13, null),
      ['0 pending warning', '2 firing warning', '3 resolved warning'],
    ],
    [
      'is cancelled when its series ends while pending',
      rule(),
      minutes(11, null),
      ['0 pending warning', '1 cancelled warning'],
    ],
    [
      'keeps a firing alert without data if missingData is keep',
      rule({ missingData: 'keep' }),
      minutes(11, 12, 13, null, null, 14),
      ['0 pending warning', '2 firing warning'],
    ],
    [
      'keeps a pending alert pending without data, and counts none of that time',
      rule({ missingData: 'keep' }),
      minutes(11, null, null, null, 11, 11),
      ['0 pending warning'],
    ],
    [
      'fires for a series that ends if missingData is fire',
      rule({ missingData: 'fire' }),
      minutes(1, 1, null, null, null),
      ['2 pending warning', '4 firing warning'],
    ],
    [
      'resolves a missing-data alert when the series returns',
      rule({ missingData: 'fire' }),
      minutes(1, null, null, null, 1),
      ['1 pending warning', '3 firing warning', '4 resolved warning'],
    ],
    [
      'fires without any series if missingData is fire',
      rule({ missingData: 'fire' }),
      minutes(null, null, null),
      ['0 pending warning', '2 firing warning'],
    ],
  ]
  test.each(table)('%s', (_, condition, evaluations, expected) => {
    expect(run(condition, evaluations).seen).toEqual(expected)
  })
})

describe('severities', () => {
  const two = rule({
    thresholds: [
      { severity: 'warning', value: 10, forMs: 2 * minute },
      { severity: 'critical', value: 20, forMs: minute },
    ],
  })

  test('have separate pending periods, and the higher one inhibits the lower', () => {
    const { state, seen } = run(two, minutes(11, 21, 22))
    expect(seen).toEqual(['0 pending warning', '1 pending critical', '2 firing critical', '2 firing warning'])
    expect(state?.alerts.map((a) => [a.severity, a.supersededBy])).toEqual([
      ['critical', null],
      ['warning', 'critical'],
    ])
  })

  test('stop inhibiting when the higher one resolves', () => {
    const { state, seen } = run(two, minutes(21, 21, 21, 12))
    expect(seen.at(-1)).toBe('3 resolved critical')
    expect(state?.alerts.map((a) => [a.severity, a.supersededBy])).toEqual([['warning', null]])
  })

  test('resolve their alerts when they are removed from the rule', () => {
    const before = run(two, minutes(21, 21, 21)).state
    const { seen } = run(rule(), [[3 * minute, 21]], before)
    expect(seen).toEqual(['3 resolved critical'])
  })
})

describe('the rule state', () => {
  test('survives a restart as JSON without firing twice or losing pending time', () => {
    const pending = run(rule(), minutes(11, 11)).state
    const restored: RuleState = JSON.parse(JSON.stringify(pending))
    expect(run(rule(), [[2 * minute, 11]], restored).seen).toEqual(['2 firing warning'])
    const firing: RuleState = JSON.parse(JSON.stringify(run(rule(), minutes(11, 11, 11)).state))
    expect(run(rule(), [[3 * minute, 11]], firing).seen).toEqual([])
  })

  test('continues a missing-data alert after a restart that lost the known series', () => {
    const fire = rule({ missingData: 'fire' })
    const before = run(fire, minutes(1, null, null, null)).state
    if (before === null) throw new Error('nothing was evaluated')
    expect(run(fire, [[4 * minute, null]], { ...before, known: [] }).seen).toEqual([])
  })

  test('tracks the value farthest beyond the threshold as the peak', () => {
    expect(run(rule(), minutes(11, 30, 12)).state?.alerts[0]?.peak).toBe(30)
    expect(run(rule({ comparison: '<' }), minutes(9, 2, 5)).state?.alerts[0]?.peak).toBe(2)
  })

  test('tracks each series separately by its labels', () => {
    const one = (member: string): Measured => ({ labels: { member }, value: 11 })
    const first = advanceRuleState(rule(), [one('a'), one('b')], null, start, { maxStepMs })
    const second = advanceRuleState(rule(), [one('b'), one('c')], first.state, start + minute, { maxStepMs })
    expect(second.steps.map((t) => [t.kind, t.alert.labels.member])).toEqual([
      ['cancelled', 'a'],
      ['pending', 'c'],
    ])
  })
})
