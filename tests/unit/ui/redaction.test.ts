import { describe, expect, it } from 'vitest'
import { clearSentence, meaningOf } from '@/app/_screens/settings/prepareRedaction'
import type { RedactionRuleItem } from '@/lib/contract'

const rule = (given: Partial<RedactionRuleItem>): RedactionRuleItem => ({
  typed: 'Token',
  resources: [],
  keyPrefix: null,
  path: null,
  keys: 1,
  inClear: 0,
  more: false,
  remark: null,
  ...given,
})

describe('redaction rule descriptions', () => {
  it.each([
    [{ resources: ['tokens.example.io'] }, 'whole values of tokens.example.io'],
    [{ resources: ['a', 'b', 'c', 'd', 'e'], path: 'spec.password' }, 'spec.password of a, b, c and 2 more'],
    [{ keyPrefix: 'app/' }, 'whole values of keys that begin with app/ or /app/'],
    [{ keyPrefix: '' }, 'whole values of every key'],
    [{}, 'nothing yet'],
  ])('describes %j', (given, words) => {
    expect(meaningOf(rule(given))).toBe(words)
  })

  it('warns about versions stored in clear text and suggests a purge', () => {
    const answer = (...inClear: number[]) => ({
      credentialConfigMaps: false,
      rules: inClear.map((count) => rule({ inClear: count })),
    })
    expect(clearSentence(answer(0))).toBeNull()
    expect(clearSentence(answer(1, 0))).toMatch(/^One version was stored .* etcdscope purge/)
    expect(clearSentence(answer(400, 1_012))).toMatch(/^1,412 versions were stored .* etcdscope purge/)
  })
})
