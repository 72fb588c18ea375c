import { expect, test } from 'vitest'
import { builtInRules } from '@/lib/alerts/builtin'
import { ruleTitle } from '@/lib/format/ruleTitle'

const names = builtInRules.map(({ name }) => name)

test('every built-in rule has a title of its own, in words', () => {
  expect(names.filter((name) => !ruleTitle(name).includes(' '))).toEqual([])
  expect(new Set(names.map(ruleTitle)).size).toBe(names.length)
  expect(ruleTitle('etcdUnexplainedLeaderChurn')).toBe('Leader churn')
})

test.each(['KubePodCrashLooping', 'My rule', 'constructor', '__proto__'])(
  'the rule %s is titled by its name',
  (name) => {
    expect(ruleTitle(name)).toBe(name)
  },
)
