import { describe, expect, it } from 'vitest'
import { keepAcrossRanges } from '@/app/_client/keepAcrossRanges'

const queryOptions = (by: string, from: string, topic = 'changes') => ({
  queryKey: [topic, 'prod', 'activity', { by, from }],
})

describe('placeholder data while a query loads', () => {
  it.each([
    ['keeps the previous response for another range', queryOptions('manager', '-1h'), 'old'],
    ['keeps the previous response for a fixed point in time', queryOptions('manager', '-1h', 'moment'), 'old'],
    ['shows nothing for other parameters', queryOptions('namespace', '-15m'), undefined],
    ['shows nothing for another cluster', { queryKey: ['changes', 'test', 'activity', { by: 'manager' }] }, undefined],
  ])('%s', (_, next, expected) => {
    expect(keepAcrossRanges(next).placeholderData('old', queryOptions('manager', '-15m'))).toBe(expected)
  })
})
