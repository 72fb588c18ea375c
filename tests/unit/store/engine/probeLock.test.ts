import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { openForWriting, probeLock } from '@/lib/store/sql/engine/openDatabase'

it('reports a write lock that another connection holds', () => {
  const folder = mkdtempSync(path.join(tmpdir(), 'etcdscope-lock-'))
  const file = path.join(folder, 'locked.db')
  const db = openForWriting(file)
  onTestFinished(() => {
    db.close()
    rmSync(folder, { recursive: true })
  })
  db.exec('CREATE TABLE change (id INTEGER)')
  expect(probeLock(file)).toBeNull()
  expect(db.writeTransaction(() => probeLock(file))).toBe(`Another transaction has locked the database ${file}.`)
})
