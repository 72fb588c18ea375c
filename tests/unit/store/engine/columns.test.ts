import { expect, expectTypeOf, it, onTestFinished } from 'vitest'
import { flag, int, int64, lazy, ofTable, optional, text } from '@/lib/store/sql/engine/columns'
import { openSqlite } from '@/lib/store/sql/engine/sqlite'
import { createStatements } from '@/lib/store/sql/engine/statements'

function leases() {
  const db = openSqlite(':memory:', { busyTimeoutMs: 0 })
  onTestFinished(() => db.close())
  db.exec('CREATE TABLE lease (owner TEXT PRIMARY KEY, token INTEGER, expires_ms INTEGER)')
  const statements = createStatements(db)
  const upsert = statements.upsert('lease', 'owner', 'token, expires_ms')
  upsert.run('a', 1n, 1)
  upsert.run('a', 2n ** 62n + 1n, null)
  return statements
}

it('returns rows with the declared names and types', () => {
  const columns = { ...ofTable('l', { expiresMs: int.orNull, token: int64 }), nested: { isA: flag("owner = 'a'") } }
  const rows = leases().select(columns).from('lease AS l').all()
  expect(rows).toEqual([{ expiresMs: null, token: 2n ** 62n + 1n, nested: { isA: true } }])
  expectTypeOf(rows).toEqualTypeOf<{ expiresMs: number | null; token: bigint; nested: { isA: boolean } }[]>()
})

it('keeps the row type of each batched query', () => {
  const statements = leases()
  const results = statements.batch([
    [statements.select(optional({ expiresMs: int, owner: text })).from('lease')],
    [statements.returning(text('owner'), 'DELETE FROM lease WHERE owner = ?'), 'a'],
  ])
  expect(results).toEqual([[null], ['a']])
  expectTypeOf(results[1]).toEqualTypeOf<string[]>()
})

it('throws when it decodes a cell of the wrong type', () => {
  const statements = leases()
  expect(() => statements.select({ owner: int }).from('lease').get()).toThrow(TypeError)
  expect(
    statements
      .select(lazy({ owner: int }))
      .from('lease')
      .get(),
  ).toThrow(TypeError)
})
