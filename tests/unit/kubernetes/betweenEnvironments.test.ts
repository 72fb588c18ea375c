import { describe, expect, it } from 'vitest'
import { describeBetween } from '@/lib/applications/betweenEnvironments'

const plain = (text: string, rest = {}) => ({
  value: Buffer.from(text),
  fingerprint: null,
  object: null,
  isObject: false,
  isLeased: false,
  ...rest,
})
const written = (data: Record<string, string>) =>
  plain(JSON.stringify(data), { object: { kind: 'ConfigMap', data }, isObject: true })
const generated = plain('k8s\0 bytes of its own', { isObject: true })

describe('describeBetween', () => {
  it.each([
    ['reports a key that is only in the first cluster', plain('a'), null, 'only in east'],
    ['reports a key that is only in the second cluster', null, plain('a'), 'only in west'],
    [
      'reports an equal value that expires in west',
      plain('a'),
      plain('a', { isLeased: true }),
      'has a lease only in west',
    ],
    ['ignores equal values', plain('a'), plain('a'), undefined],
    ['ignores generated objects', generated, plain('other', { isObject: true }), undefined],
    [
      'reports generated in west only',
      written({ a: '1' }),
      generated,
      'made by its owner in west, written by people in east',
    ],
    [
      'reports generated in east only',
      generated,
      written({ a: '1' }),
      'made by its owner in east, written by people in west',
    ],
  ])('%s', (_, before, after, summary) => {
    expect(describeBetween([{ name: 'east' }, { name: 'west' }], before, after)?.summary).toBe(summary)
  })
})
