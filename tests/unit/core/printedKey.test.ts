import { expect, it } from 'vitest'
import { parsePrintedKey, printKey } from '@/lib/core/text/printedKey'
import { seededRandom } from '../../support/generators/seededRandom'

it.each([
  ['/shops/Москва/opening hours', '/shops/Москва/opening hours'],
  ['CORP\\ada', 'CORP\\ada'],
  ['/end ', '/end\\x20'],
  ['/end\\x20', '/end\\\\x20'],
  ['/a /b  c', '/a\\x20/b\\x20\\x20c'],
  ['a\u00a0b\n', 'a\\u{00a0}b\\n'],
  ['O\u0308rebro', 'O\\u{0308}rebro'],
  [Buffer.of(0x2f, 0xfd, 0), '/\\xfd\\x00'],
])('prints %j as %s', (key, printed) => {
  expect(printKey(key)).toBe(printed)
})

it('reads back every printed key (seed 3)', () => {
  const random = seededRandom(3)
  const pieces = [...'\\\\/ n\n\0\u0085\u0308\ufeff\u{e0041}OЖ', 'x20', 'u{0041}', [0xfd], [0xc3]].map((one) =>
    Buffer.from(one),
  )
  for (let i = 0; i < 3_000; i++) {
    const key = Buffer.concat(Array.from({ length: 1 + (i % 6) }, () => pieces[Math.floor(random() * pieces.length)]))
    const printed = printKey(key)
    expect(Buffer.from(parsePrintedKey(printed) ?? printed), printed).toEqual(key)
  }
})

it.each(['base64:', 'base64:a', 'base64:a=b', '\\u{110000}', '\\xg0', 'a\\'])('takes %s literally', (text) => {
  expect(parsePrintedKey(text)).toBeNull()
})
