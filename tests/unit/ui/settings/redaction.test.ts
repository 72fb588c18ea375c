import { describe, expect, it } from 'vitest'
import { describeRedactionRule, unpurgedWarning } from '@/app/_screens/settings/prepareRedaction'
import type { RedactionRuleItem } from '@/lib/contract'

const rule = (overrides: Partial<RedactionRuleItem>): RedactionRuleItem => ({
  typed: 'Token',
  resources: [],
  keyPrefix: null,
  path: null,
  keys: 1,
  inClear: 0,
  more: false,
  remark: null,
  ...overrides,
})

describe('redaction rule descriptions', () => {
  it.each([
    [{ resources: ['tokens.example.io'] }, 'whole values of tokens.example.io'],
    [{ resources: ['a', 'b', 'c', 'd', 'e'], path: 'spec.password' }, 'spec.password of a, b, c and 2 more'],
    [{ keyPrefix: 'app/' }, 'whole values of keys that begin with app/ or /app/'],
    [{ keyPrefix: '' }, 'whole values of every key'],
    [{}, 'nothing yet'],
  ])('describes %j', (overrides, expected) => {
    expect(describeRedactionRule(rule(overrides))).toBe(expected)
  })

  it('warns about versions stored in clear text and suggests a purge', () => {
    const redaction = (...inClear: number[]) => ({
      credentialConfigMaps: false,
      rules: inClear.map((count) => rule({ inClear: count })),
    })
    expect(unpurgedWarning(redaction(0))).toBeNull()
    expect(unpurgedWarning(redaction(1, 0))).toMatch(/^One version was stored .* etcdscope purge/)
    expect(unpurgedWarning(redaction(400, 1_012))).toMatch(/^1,412 versions were stored .* etcdscope purge/)
  })
})
