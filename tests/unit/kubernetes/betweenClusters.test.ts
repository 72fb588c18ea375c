import { describe, expect, it } from 'vitest'
import { describeBetween } from '@/lib/applications/betweenClusters'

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
const madeByOwner = plain('k8s\0 bytes of its own', { isObject: true })

describe('the difference between what two clusters have under one key', () => {
  it.each([
    ['one has it', plain('a'), null, 'only in east'],
    ['the other has it', null, plain('a'), 'only in west'],
    ['both have the same', plain('a'), plain('a'), undefined],
    ['objects that nobody wrote', madeByOwner, plain('other', { isObject: true }), undefined],
    ['written in one alone', written({ a: '1' }), madeByOwner, 'made by its owner in west, written by people in east'],
    ['in the other alone', madeByOwner, written({ a: '1' }), 'made by its owner in east, written by people in west'],
  ])('%s', (_, before, after, summary) => {
    expect(describeBetween('/registry/configmaps/shop/x', ['east', 'west'], before, after)?.summary).toBe(summary)
  })
})
