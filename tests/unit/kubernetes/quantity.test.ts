import { describe, expect, it } from 'vitest'
import { billionthsOf, isSameQuantity } from '@/lib/kubernetes/describe/quantity'

describe('quantity parsing', () => {
  it.each([
    ['128974848', '123Mi'],
    ['0.5', '500m'],
    ['1', '1000m'],
    ['1e3', '1k'],
    ['1.5Gi', '1536Mi'],
    ['0.1n', '1n'],
    [2, '2'],
    ['-1', '-1000m'],
    ['.5', '0.5'],
  ])('treats %s and %s as equal', (one, other) => {
    expect(billionthsOf(one)).not.toBeNull()
    expect(billionthsOf(one)).toBe(billionthsOf(other))
  })
  it.each(['', '.', 'Mi', '1mi', '1 Gi', 'one', '1e999', null, {}])('rejects %j', (value) => {
    expect(billionthsOf(value)).toBeNull()
  })
  it('compares amounts only in quantity fields', () => {
    expect(isSameQuantity(['spec', 'resources', 'limits', 'cpu'], '1', '1000m')).toBe(true)
    expect(isSameQuantity(['data', 'version'], '1', '1.0')).toBe(false)
    expect(isSameQuantity(['spec', 'resources', 'limits', 'cpu'], '1', '2')).toBe(false)
  })
})
