import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { lockTroubleAt, openForWriting } from '@/lib/store/sql/engine/openDatabase'

it('reports a write lock that another connection holds', { timeout: 30_000 }, () => {
  const folder = mkdtempSync(path.join(tmpdir(), 'etcdscope-lock-'))
  const file = path.join(folder, 'locked.db')
  const db = openForWriting(file)
  onTestFinished(() => {
    db.close()
    rmSync(folder, { recursive: true })
  })
  db.exec('CREATE TABLE change (id INTEGER)')
  expect(lockTroubleAt(file)).toBeNull()
  expect(db.immediately(() => lockTroubleAt(file))).toBe(`Another transaction has locked the database ${file}.`)
})
