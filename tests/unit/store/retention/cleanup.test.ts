import { expect, it } from 'vitest'
import { cleanupAt, isCleanupDue } from '@/lib/collector/cleanup'
import { recommendedRetention as policy } from '@/lib/contract'
import { dayMs, hourMs } from '@/lib/core/time/lengths'
import { tableLifetimes } from '@/lib/store/sql/retention/tableLifetimes'
import { openTables } from '../../../support/history/databaseTables'
import { freshDatabase } from '../testDatabase'

it('states one lifetime for every table', async () => {
  const tables = openTables(await freshDatabase())
  const names = tables.column("SELECT name FROM sqlite_master WHERE type = 'table'")
  tables.close()
  const stated = Object.values(tableLifetimes).flatMap((byLifetime) => Object.values(byLifetime).flat())
  expect(stated.sort()).toEqual(names.filter((name) => !/^(_|sqlite_)/.test(String(name))).sort())
})

const limited = { ...policy, maxDatabaseBytes: 2e9 }
it.each([
  ['an hour with few removals', {}, false],
  ['a day', { nowMs: dayMs }, true],
  ['a correction of the clock', { nowMs: -2 * dayMs }, true],
  ['a large removal', { removedChanges: 100_000 }, true],
  ['a change of the policy', { policy }, true],
  ['the database has reached its size limit', { usedBytes: 2e9 }, true],
])('decides whether the cleanup is due after %s', (_, changed, isDue) => {
  const run = { policy: limited, nowMs: hourMs, removedChanges: 100, usedBytes: 1e9, ...changed }
  expect(isCleanupDue(cleanupAt(0, limited), run)).toBe(isDue)
})
