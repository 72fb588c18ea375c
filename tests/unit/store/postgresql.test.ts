import { describe, expect, it } from 'vitest'
import { type TableShape, translate } from '@/lib/store/sql/engine/postgresql/dialect'
import { readText, storedText } from '@/lib/store/sql/engine/postgresql/messages'
import { seededRandom } from '../../support/seededRandom'

/** What becomes of the store's SQL and values on their way to PostgreSQL; no server is needed for it. */

const shapes: Readonly<Record<string, TableShape>> = {
  pulse: { columns: ['cluster_id', 'topic', 'seq'], types: [], primaryKey: ['cluster_id', 'topic'] },
}
const translated = (sql: string) =>
  translate(sql, (table) => shapes[table] ?? { columns: [], types: [], primaryKey: [] })

describe('the SQL of the store in PostgreSQL', () => {
  it.each([
    ['SELECT 1 FROM t WHERE a = ? AND b = ?', 'SELECT 1 FROM t WHERE a = $1 AND b = $2'],
    ['SELECT \'?\', "a?" FROM t WHERE a = ?', 'SELECT \'?\', "a?" FROM t WHERE a = $1'],
    ['SELECT 1 FROM t WHERE a IN ()', 'SELECT 1 FROM t WHERE a IN (NULL)'],
    [
      'SELECT 1 FROM t WHERE a IN (SELECT CAST(value AS BIGINT) FROM json_each(?)) AND b NOT IN (SELECT value FROM json_each(?))',
      'SELECT 1 FROM t WHERE a = ANY (ARRAY(SELECT CAST(value AS BIGINT) FROM json_items($1))) AND b NOT IN (SELECT value FROM json_items($2))',
    ],
    ['INSERT OR IGNORE INTO pulse VALUES (?, ?, ?)', 'INSERT INTO pulse VALUES ($1, $2, $3) ON CONFLICT DO NOTHING'],
    [
      'INSERT OR REPLACE INTO pulse VALUES (?, ?, ?)',
      'INSERT INTO pulse VALUES ($1, $2, $3) ON CONFLICT ("cluster_id", "topic") DO UPDATE SET "seq" = excluded."seq"',
    ],
    [
      'INSERT INTO pulse (topic) VALUES (?) ON CONFLICT DO UPDATE SET seq = 1',
      'INSERT INTO pulse (topic) VALUES ($1) ON CONFLICT ("cluster_id", "topic") DO UPDATE SET seq = 1',
    ],
  ])('%s', (written, expected) => {
    expect(translated(written).sql).toBe(expected)
  })

  it('gives one place to a name that stands twice', () => {
    expect(translated('SELECT @a, @b, @a')).toEqual({ sql: 'SELECT $1, $2, $1', names: ['a', 'b'], places: 2 })
  })
})

describe('texts in PostgreSQL', () => {
  it('come back as they were, zero bytes and their stand-in included', () => {
    const random = seededRandom(7)
    const parts = ['\0', '\u{10ffff}', '0', 'a', 'ü', '\u{10ffff}0', '\0\0']
    for (let run = 0; run < 500; run++) {
      const text = Array.from(
        { length: Math.floor(random() * 8) },
        () => parts[Math.floor(random() * parts.length)],
      ).join('')
      expect(storedText(text)).not.toContain('\0')
      expect(readText(storedText(text))).toBe(text)
    }
  })
})
