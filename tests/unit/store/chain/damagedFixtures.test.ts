// @module-tag slow

import { readdirSync } from 'node:fs'
import { describe, expect, it, onTestFinished } from 'vitest'
import { showsLoss } from '@/lib/store/sql/conversions/damage/repairDamage'
import { databasePath, openForReading } from '@/lib/store/sql/engine/openDatabase'
import { createStatements } from '@/lib/store/sql/engine/statements'
import {
  damagedFixtures,
  expectRepaired,
  transactionsOf,
  unpackDamaged,
} from '../../../support/failingStore/damagedDatabase'
import { eventsOf } from '../../../support/failingStore/scriptedCluster'
import { openTables } from '../../../support/history/databaseTables'
import { unpackDatabase } from '../../../support/history/releasedDatabase'
import { runCli } from '../../../support/product/runCli'
import { temporaryFolder } from '../testDatabase'

const names = readdirSync(damagedFixtures).flatMap((file) => /^(.*)\.db\.gz$/.exec(file)?.[1] ?? [])

describe.each(names)('the database "%s", which 2.0.0 has damaged', (name) => {
  const events = eventsOf(transactionsOf(name))

  it('gets back every change that the cluster still has', async () => {
    const damaged = unpackDamaged(name, temporaryFolder())
    const { lost, repairs } = await expectRepaired(damaged, events, damaged.gaps.at(-1)?.[1] ?? 0n)
    expect(lost).toEqual([])
    expect(repairs.length).toBeGreaterThan(0)
    expect(repairs.filter(({ outcome }) => outcome === 'gap')).toEqual([])
  })

  it.each([0n, 15n])(
    'has a gap and the right keys if the cluster has compacted %i revisions past the cursor',
    async (past) => {
      const damaged = unpackDamaged(name, temporaryFolder())
      const { lost, repairs } = await expectRepaired(damaged, events, damaged.cursor + past)
      const range = ({ fromRevision, toRevision }) => [fromRevision, toRevision]
      expect(repairs.filter(({ outcome }) => outcome === 'gap').map(range)).toEqual(lost.map(range))
    },
  )
})

it('names the repaired revisions in verify, and never repairs later tampering', async () => {
  const { databaseUrl, heads } = unpackDamaged('stray-change', temporaryFolder())
  const verify = (...args: string[]) => runCli(['verify', ...args], { env: { DATABASE_URL: databaseUrl } })
  const repaired = await verify()
  expect(repaired.out).toMatch(
    /repaired at .*: revisions 23 to 34 of epoch 1 were damaged, and what they lack is a gap/,
  )
  expect(repaired.out).toMatch(/changes by users: 1 entry, intact/)
  expect(repaired.code).toBe(0)
  for (const head of heads) expect((await verify(`--head=${head}`)).code).toBe(0)

  const tables = openTables(databaseUrl)
  onTestFinished(tables.close)
  expect(tables.run('UPDATE change SET at_ms = at_ms + 1 WHERE revision = 34')).toBeGreaterThan(0)
  for (const { code, out } of [await verify(), await verify()])
    expect([code, out]).toEqual([1, expect.stringContaining('BROKEN at revision 34')])
})

it('tells from the rows alone whether a large history has to be read', () => {
  const shows = ({ databaseUrl }) => {
    const db = openForReading(databasePath(databaseUrl))
    onTestFinished(() => db.close())
    const hashed = Number(db.prepare('SELECT sum(length(checksums)) / 4 FROM chain_link WHERE cluster_id = 1').get()[0])
    return showsLoss(createStatements(db), 1, hashed)
  }
  for (const name of ['lost', 'missing-base']) expect(shows(unpackDamaged(name, temporaryFolder())), name).toBe(true)
  expect(shows(unpackDatabase('22', temporaryFolder()))).toBe(false)
})
