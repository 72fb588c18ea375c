import { describe, expect, it } from 'vitest'
import { branchesOf, branchOf, showBytes, showText } from '@/app/_client/keyName'
import { splitLongLines, textLines } from '@/app/_screens/value/codeLines'
import {
  needsRaw,
  rawBytes,
  rawCopy,
  rawLines,
  redactedNote,
  tabOf,
  tabsOf,
  truncatedNote,
} from '@/app/_screens/value/prepareValue'
import type { ResponseOf } from '@/lib/contract/plain'
import { objectHref } from '@/lib/contract/plain'
import { printJson } from '@/lib/core/json/printJson'
import { codeText, lineText } from '@/lib/core/text/codeLine'
import { hexRow, hexRowCount } from '@/lib/core/text/hexRows'
import { bytesOfBase64 } from '@/lib/core/text/keyBytes'
import { leaseHex } from '@/lib/format/leaseHex'

const bytes = (...values: number[]) => Uint8Array.from(values)

describe('key display', () => {
  it.each([
    ['/registry/pods/default/web-1', '/registry/pods/default/web-1', false],
    ['Grüße 漢字 🙂', 'Grüße 漢字 🙂', false],
    ['C:\\temp', 'C:\\temp', false],
    ['a\nb\tc', 'a\\nb\\tc', true],
    ['nul\u0000', 'nul\\x00', true],
    ['turned\u202earound', 'turned\\u{202e}around', true],
    ['zero\u200bwidth', 'zero\\u{200b}width', true],
    // If the text has escapes, backslashes are doubled, so that a literal \n differs from a line break.
    ['\\n\n', '\\\\n\\n', true],
  ])('displays the text %j', (text, shown, escaped) => {
    expect(showText(text)).toEqual({ text: shown, escaped })
  })
  it.each([
    [bytes(0x2f, 0x61, 0xff, 0x62), '/a\\xffb', true],
    [bytes(0xc3, 0xbc), 'ü', false],
    [bytes(0xc3), '\\xc3', true],
    [bytes(0xf0, 0x9f, 0x99, 0x82, 0x80), '🙂\\x80', true],
    // Overlong and surrogate encodings are not UTF-8.
    [bytes(0xc0, 0xaf), '\\xc0\\xaf', true],
    [bytes(0xed, 0xa0, 0x80), '\\xed\\xa0\\x80', true],
    [bytes(0x5c, 0xff), '\\\\\\xff', true],
    [bytes(0x5c, 0x6e), '\\n', false],
    [bytes(), '', false],
  ])('displays the bytes %j', (input, shown, escaped) => {
    expect(showBytes(input)).toEqual({ text: shown, escaped })
  })
  it('decodes both base64 alphabets', () => {
    expect(bytesOfBase64('+/8=')).toEqual(bytesOfBase64('-_8'))
  })
  it('formats a lease ID like etcdctl', () => {
    expect(leaseHex('7587883212297968423')).toBe('694d93944a2b9b27')
    expect(leaseHex('255')).toBe('00000000000000ff')
  })
  it('encodes any key in a link', () => {
    expect(objectHref('c', { key: '/a b&c' }, {})).toBe('/c/c/history/object?key=%2Fa+b%26c')
    expect(objectHref('c', { keyBase64: '+/8=' }, {})).toBe('/c/c/history/object?keyBase64=%2B%2F8%3D')
  })
  it('finds the ancestor branches of a key', () => {
    expect(branchesOf('/a/b')).toEqual(['/', '/a/'])
    expect(branchesOf('plain')).toEqual([])
    expect(branchOf('/a/b')).toBe('/a/')
    expect(branchOf('plain')).toBe('')
  })
})

describe('printJson', () => {
  it('preserves numbers, key order and duplicate keys', () => {
    const text = '{"b":12345678901234567890,"a":[],"b":{"x\\"y":[1.0,true,null]},"e":{}}'
    expect(codeText(printJson(text))).toBe(`{
  "b": 12345678901234567890,
  "a": [],
  "b": {
    "x\\"y": [
      1.0,
      true,
      null
    ]
  },
  "e": {}
}`)
  })
  it('distinguishes key tokens from value tokens', () => {
    const kinds = printJson('{"a":"b","c":-1,"d":null}').map((line) => line.tokens.map(([kind]) => kind))
    expect(kinds[1]).toEqual(['key', 'mark', 'string', 'mark'])
    expect(kinds[2]?.[2]).toBe('number')
    expect(kinds[3]?.[2]).toBe('word')
  })
  it('prints truncated JSON as far as it goes', () => {
    expect(codeText(printJson('{"a":["long te'))).toBe('{\n  "a": [\n    "long te')
    expect(codeText(printJson(''))).toBe('')
  })
})

describe('long lines', () => {
  it('splits long lines for display but copies them whole', () => {
    const text = `short\n${'x'.repeat(25)}\n`
    const lines = splitLongLines(textLines(text), 10)
    expect(lines.map((line) => [lineText(line), line.isContinuation ?? false])).toEqual([
      ['short', false],
      ['xxxxxxxxxx', false],
      ['xxxxxxxxxx', true],
      ['xxxxx', true],
      ['', false],
    ])
    expect(codeText(lines)).toBe(text)
  })
  it('does not split a surrogate pair, and keeps the token kinds', () => {
    const lines = splitLongLines(
      [
        {
          indent: 2,
          tokens: [
            ['key', 'abc'],
            ['string', '🙂🙂🙂'],
          ],
        },
      ],
      4,
    )
    expect(codeText(lines)).toBe('  abc🙂🙂🙂')
    expect(lines.map((line) => line.tokens)).toEqual([
      [
        ['key', 'abc'],
        ['string', '🙂'],
      ],
      [['string', '🙂🙂']],
    ])
  })
})

describe('hex rows', () => {
  const value = Uint8Array.from({ length: 20 }, (_, i) => i + 60)
  it('matches the xxd format', () => {
    expect(hexRowCount(value)).toBe(2)
    expect(hexRow(value, 0)).toEqual({
      offset: '00000000',
      hex: '3c3d 3e3f 4041 4243 4445 4647 4849 4a4b',
      ascii: '<=>?@ABCDEFGHIJK',
    })
    expect(hexRow(value, 1)).toEqual({ offset: '00000010', hex: '4c4d 4e4f', ascii: 'LMNO' })
  })
  it('shows only printable ASCII, and no rows for an empty value', () => {
    expect(hexRow(bytes(0, 0x1f, 0x20, 0x7e, 0x7f, 0xff), 0).ascii).toBe('.. ~..')
    expect(hexRowCount(bytes())).toBe(0)
  })
})

describe('value tabs', () => {
  const valueResponse = (part: Partial<ResponseOf<'value'>>): ResponseOf<'value'> => ({
    key: '/a',
    modRevision: '2',
    createRevision: '2',
    version: '1',
    leaseId: null,
    at: '2025-11-22T12:00:00.000Z',
    encoding: 'text',
    redacted: null,
    valueBytes: 4,
    truncated: false,
    note: null,
    status: null,
    ...part,
  })
  it.each([
    ['kubernetes', null, 'decoded'],
    ['kubernetes', 'hex', 'hex'],
    ['text', 'decoded', 'raw'],
    ['binary', null, 'hex'],
    ['encrypted', 'raw', 'raw'],
    ['json', 'nonsense', 'decoded'],
    ['kubernetes', 'json', 'json'],
  ] as const)('resolves the encoding %s and the requested tab %s to %s', (encoding, requested, tab) => {
    expect(tabOf(encoding, requested)).toBe(tab)
    expect(tabsOf(encoding)).toContain(tab)
  })
  it('requests the stored bytes only if the response lacks them', () => {
    const object = valueResponse({ encoding: 'kubernetes', object: {} })
    expect(needsRaw(object, 'decoded')).toBe(false)
    expect(needsRaw(object, 'hex')).toBe(true)
    expect(needsRaw({ ...object, base64: 'azhz' }, 'hex')).toBe(false)
    expect(needsRaw(valueResponse({ text: 'x' }), 'hex')).toBe(false)
  })
  it('takes the bytes from base64, or otherwise from the text', () => {
    expect([...rawBytes(valueResponse({ base64: 'AP8=' }))]).toEqual([0, 255])
    expect([...rawBytes(valueResponse({ text: 'ü' }))]).toEqual([0xc3, 0xbc])
    expect(
      codeText(rawLines(valueResponse({ base64: Buffer.from('k8s\u0000\xff', 'latin1').toString('base64') }))),
    ).toBe('k8s\\x00\\xff')
    expect(rawCopy(valueResponse({ base64: 'AP8=' }))).toEqual({ label: 'Copy base64', text: 'AP8=' })
    expect(rawCopy(valueResponse({ text: 'a' }))).toEqual({ label: 'Copy text', text: 'a' })
  })
  it('describes redacted and truncated values', () => {
    expect(redactedNote({ fingerprint: '0123456789abcdef0123', valueBytes: 470 })).toBe(
      'Value redacted, 470 B, fingerprint 0123456789abcdef',
    )
    expect(truncatedNote(valueResponse({ valueBytes: 3 * 1024 * 1024 }))).toBe(
      'Only the first 2 MiB of 3 MiB (3,145,728 B) are shown.',
    )
  })
})
