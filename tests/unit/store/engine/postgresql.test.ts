import { describe, expect, it } from 'vitest'
import { decodeStoredText, storedText } from '@/lib/store/sql/engine/postgresql/messages'
import { translate } from '@/lib/store/sql/engine/postgresql/placeholders'
import { seededRandom } from '../../../support/generators/seededRandom'

/** Tests how SQL and values are converted for PostgreSQL. No server is needed. */

describe('placeholder translation', () => {
  it.each([
    ['SELECT 1 FROM t WHERE a = ? AND b = ?', 'SELECT 1 FROM t WHERE a = $1 AND b = $2'],
    ['SELECT \'?\', "a?" FROM t WHERE a = ?', 'SELECT \'?\', "a?" FROM t WHERE a = $1'],
  ])('translates %s', (written, expected) => {
    expect(translate(written).sql).toBe(expected)
  })

  it('uses one placeholder for a name that appears twice', () => {
    expect(translate('SELECT @a, @b, @a')).toEqual({ sql: 'SELECT $1, $2, $1', names: ['a', 'b'], places: 2 })
  })
})

describe('text escaping', () => {
  it('round-trips text that contains NUL and the escape character', () => {
    const random = seededRandom(7)
    const parts = ['\0', '\u{10ffff}', '0', 'a', 'ü', '\u{10ffff}0', '\0\0']
    for (let run = 0; run < 500; run++) {
      const text = Array.from(
        { length: Math.floor(random() * 8) },
        () => parts[Math.floor(random() * parts.length)],
      ).join('')
      expect(storedText(text)).not.toContain('\0')
      expect(decodeStoredText(storedText(text))).toBe(text)
    }
  })
})
