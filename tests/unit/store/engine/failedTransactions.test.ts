import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { createMetadataClient } from '@/lib/store/metadata/client'
import type { Database } from '@/lib/store/sql/engine/database'
import { databaseErrorKindOf } from '@/lib/store/sql/engine/databaseError'
import { databasePath, openForWriting } from '@/lib/store/sql/engine/openDatabase'
import { freshDatabase } from '../testDatabase'

async function opened() {
  const databaseUrl = await freshDatabase()
  const db = openForWriting(databasePath(databaseUrl))
  onTestFinished(() => db.close())
  db.exec('DELETE FROM upkeep')
  const names = () => db.prepare('SELECT name FROM upkeep ORDER BY name').all().flat()
  return { db, databaseUrl, names }
}

const put = (db: Database, name: string) => db.prepare('INSERT INTO upkeep (name, value) VALUES (?, 1)').run(name)
const buffer = (db: Database, name: string) => db.inserter({ table: 'upkeep', columns: ['name', 'value'] })([name, 1])
const read = (db: Database) => db.prepare('SELECT count(*) FROM upkeep').get()

function errorOf(work: () => unknown): unknown {
  try {
    work()
  } catch (error) {
    return error
  }
  return null
}

/** Each repeats the name "first". PostgreSQL reports a failed write only with the next response. */
const failures: Record<string, (db: Database) => unknown> = {
  'a statement': (db) => put(db, 'first').changes,
  'a script': (db) => db.exec("INSERT INTO upkeep (name, value) VALUES ('first', 1)"),
  'a write that returns rows': (db) => [
    ...db.prepare("INSERT INTO upkeep (name, value) VALUES ('first', 1) RETURNING name").iterate(),
  ],
  'buffered rows that a read flushes': (db) => [buffer(db, 'first'), read(db)],
  'a statement after which SQLite rolls back by itself': (db) =>
    db.exec(`INSERT ${db.engine === 'sqlite' ? 'OR ROLLBACK' : ''} INTO upkeep (name, value) VALUES ('first', 1)`),
}

describe.each(Object.entries(failures))('a transaction whose caller catches the failure of %s', (_, fail) => {
  it('commits nothing, and reports that failure', async () => {
    const { db, names } = await opened()
    const error = errorOf(() => db.writeTransaction(() => [put(db, 'first'), errorOf(() => fail(db))]))
    expect(databaseErrorKindOf(error)).toBe('constraint')
    expect(names()).toEqual([])
  })

  it('runs nothing further, and the next transaction works', async () => {
    const { db, names } = await opened()
    const later: unknown[] = []
    errorOf(() =>
      db.writeTransaction(() => {
        put(db, 'first')
        errorOf(() => fail(db))
        const steps = [() => put(db, 'a'), () => buffer(db, 'b'), () => read(db), () => db.exec('DELETE FROM label')]
        later.push(...steps.map((step) => databaseErrorKindOf(errorOf(step))))
        errorOf(() => db.readTransaction(() => put(db, 'c')))
        throw new Error('a consequence')
      }),
    )
    expect(later).toEqual(Array(4).fill('constraint'))
    db.writeTransaction(() => put(db, 'next'))
    expect(names()).toEqual(['next'])
  })
})

describe('a transaction', () => {
  it('reports the failed statement instead of an error that followed from it', async () => {
    const { db } = await opened()
    const work = () => {
      errorOf(() => [put(db, 'first'), put(db, 'first').changes])
      throw new Error('The value is corrupt.')
    }
    expect(databaseErrorKindOf(errorOf(() => db.writeTransaction(work)))).toBe('constraint')
  })

  it('commits after a caught error that no statement caused, and after a failure before its start', async () => {
    const { db, names } = await opened()
    const onRollback = vi.fn()
    db.onRollback(onRollback)
    expect(errorOf(() => db.exec('DELETE FROM missing'))).not.toBeNull()
    db.writeTransaction(() => [put(db, 'first'), errorOf(() => JSON.parse('{')), buffer(db, 'second')])
    expect(names()).toEqual(['first', 'second'])
    expect(onRollback).not.toHaveBeenCalled()
  })

  it('lets caches forget its rows once it is rolled back', async () => {
    const { db, names } = await opened()
    const seen: unknown[] = []
    db.onRollback(() => seen.push(names()))
    errorOf(() => db.writeTransaction(() => [put(db, 'first'), put(db, 'first')]))
    expect(seen).toEqual([[]])
  })

  it.each([false, true])('of Prisma commits nothing after a caught failure (more writes: %s)', async (hasMore) => {
    const { databaseUrl, names } = await opened()
    const client = createMetadataClient(databaseUrl)
    onTestFinished(() => client.close())
    const row = (name: string) => ({ data: { name, value: 1 } })
    const written = client.write(async ({ upkeep }) => {
      await upkeep.create(row('first'))
      await upkeep.create(row('first')).catch(() => null)
      if (hasMore) await upkeep.create(row('second')).catch(() => null)
    })
    await expect(written).rejects.toThrow(/unique/i)
    await client.write(({ upkeep }) => upkeep.create(row('next')))
    expect(names()).toEqual(['next'])
  })
})
