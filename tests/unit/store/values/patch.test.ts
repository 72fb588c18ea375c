import { describe, expect, it } from 'vitest'
import { applyPatch } from '@/lib/store/value/patch'

const bytes = (text: string) => Buffer.from(text)

describe('the legacy PATCH encoding', () => {
  it('decodes the prefix length, the suffix length and the bytes in between', () => {
    const patch = Uint8Array.of(2, 3, ...bytes('new'))
    expect(Buffer.from(applyPatch(patch, bytes('a-old-z'), 8)).toString()).toBe('a-newd-z')
  })

  it.each([
    ['a base that is too short', Uint8Array.of(5, 0, 0x66), 'ab', 6],
    ['a wrong length', Uint8Array.of(5, 0, 0x66), 'abcde', 7],
    ['a truncated patch', Uint8Array.of(0x80), 'abc', 3],
    ['an empty patch', new Uint8Array(0), 'abc', 3],
  ])('rejects %s', (_, patch, base, length) => {
    expect(() => applyPatch(patch, bytes(base), length)).toThrow(RangeError)
  })
})
