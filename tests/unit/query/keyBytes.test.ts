import { describe, expect, it } from 'vitest'
import { keyFieldsOf, keyOf, prefixRange } from '@/lib/core/text/keyBytes'

describe('key encoding', () => {
  it.each([
    ['text', new TextEncoder().encode('/registry/ä'), { key: '/registry/ä' }],
    ['a key that starts with a byte order mark', new Uint8Array([0xef, 0xbb, 0xbf, 0x61]), { key: '\ufeffa' }],
    ['a key that is not UTF-8', new Uint8Array([0xff, 0x00]), { keyBase64: '/wA=' }],
  ])('round-trips %s', (_what, bytes, fields) => {
    expect(keyFieldsOf(bytes)).toEqual(fields)
    expect([...keyOf(fields)]).toEqual([...bytes])
  })

  it.each([
    ['a missing key', {}, 'key'],
    ['both key and keyBase64', { key: 'a', keyBase64: 'YQ==' }, 'keyBase64'],
    ['invalid base64', { keyBase64: '***' }, 'keyBase64'],
  ])('rejects %s', (_what, fields, subject) => {
    expect(() => keyOf(fields)).toThrowError(expect.objectContaining({ code: 'BAD_REQUEST', subject }))
  })

  it.each([
    ['', [], []],
    ['a/', [0x61, 0x2f], [0x61, 0x30]],
    ['ÿ', [0xc3, 0xbf], [0xc3, 0xc0]],
  ])('computes the smallest range that covers the prefix %j', (prefix, from, to) => {
    const range = prefixRange(prefix)
    expect([[...range.from], [...range.to]]).toEqual([from, to])
  })
})
