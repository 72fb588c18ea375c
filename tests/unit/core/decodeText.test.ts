import { describe, expect, it } from 'vitest'
import { decodeText } from '@/lib/core/text/decodeText'

const text = "auth: { user: viewer, password: 'Grüße 7' }\n"
const little = Buffer.from(text, 'utf16le')
const mark = Buffer.from([0xff, 0xfe])

describe('decodeText', () => {
  it.each([
    ['UTF-8', Buffer.from(text)],
    ['UTF-8 with a byte-order mark', Buffer.from(`\ufeff${text}`)],
    ['UTF-16 little-endian', Buffer.concat([mark, little])],
    ['UTF-16 little-endian without a mark', little],
    ['UTF-16 big-endian', Buffer.from(Buffer.concat([mark, little])).swap16()],
    ['UTF-16 big-endian without a mark', Buffer.from(little).swap16()],
  ])('decodes %s', (_name, bytes) => {
    expect(decodeText(bytes)).toEqual({ value: text })
  })

  it('rejects a Windows code page and reports the line', () => {
    expect(decodeText(Buffer.from(`a: 1\n${text}`, 'latin1'))).toEqual({
      fault: 'is not valid UTF-8 on line 2 (it may use a Windows code page): save it as UTF-8',
    })
  })
})
