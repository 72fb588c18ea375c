import { describe, expect, it, onTestFinished } from 'vitest'
import { openForWriting } from '@/lib/store/sql/engine/openDatabase'
import { scopedToCluster } from '../../../support/history/databaseTables'
import { testDatabase } from '../testDatabase'

async function opened() {
  const db = scopedToCluster(openForWriting((await testDatabase()).path))
  onTestFinished(() => db.close())
  const insert = db.inserter({ table: 'key', columns: ['id', 'cluster_id', 'key', 'name'] })
  const add = (id: number) => insert([id, 1, Buffer.from(`k${id}`), null])
  return { db, insert, add, ids: () => db.prepare('SELECT id FROM key ORDER BY id').all().flat() }
}

describe('buffered inserts', () => {
  it('makes all rows visible to the next query of the transaction, and after the commit', async () => {
    const { db, add, ids } = await opened()
    const many = Array.from({ length: 6_131 }, (_, at) => at + 1)
    db.writeTransaction(() => {
      for (const id of many) add(id)
      expect(ids()).toEqual(many)
      add(9_999)
    })
    expect(ids()).toEqual([...many, 9_999])
  })

  it('preserves any text, any bytes and the largest integers', async () => {
    const { db, insert } = await opened()
    const names = [null, 'NULL', '', ' a,b ', '"}', '\\', '\\"', "'); --", 'a\0b', 'ü\n😀', '$&']
    const rows = names.map((name, at) => [BigInt(at), 1n, Uint8Array.of(0, 0x5c, 0x22, 0xff, at), name])
    rows.push([2n ** 63n - 1n, 1n, new Uint8Array(0), null])
    db.writeTransaction(() => rows.forEach(insert))
    const read = db.prepare('SELECT id, cluster_id, key, name FROM key ORDER BY id', true).all()
    expect(read.map(([id, cluster, key, name]) => [id, cluster, new Uint8Array(key as Uint8Array), name])).toEqual(rows)
  })

  it('discards the rows when the transaction fails, including when one of them causes the failure', async () => {
    const { db, add, ids } = await opened()
    expect(() => db.writeTransaction(() => [1, 2, 3, 2].forEach(add))).toThrow(/unique/i)
    expect(() =>
      db.writeTransaction(() => {
        add(4)
        throw new Error('given up')
      }),
    ).toThrow('given up')
    db.writeTransaction(() => add(5))
    expect(ids()).toEqual([5])
  })

  it('applies the update clause to existing rows', async () => {
    const { db } = await opened()
    const count = db.inserter({
      table: 'upkeep',
      columns: ['name', 'value'],
      update: 'value = upkeep.value + excluded.value',
    })
    for (const value of [2, 3]) db.writeTransaction(() => count(['counted', value]))
    expect(db.prepare("SELECT value FROM upkeep WHERE name = 'counted'").get()).toEqual([5])
  })
})
