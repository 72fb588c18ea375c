import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { openTables } from '../../support/history/databaseTables'
import { testDatabase } from './testDatabase'

it('gives the unobserved leader changes of an earlier release their intervals', async () => {
  const { writer, reader, cluster, databaseUrl } = await testDatabase()
  const leads = (memberId: string, term: bigint, atMs: number) =>
    writer.observeMembers(cluster, [{ memberId, name: memberId, state: 'leader', term }], atMs, 60_000)
  const change = (atMs: number, term: bigint, transition: string, leaderlessMs = 1_000) =>
    writer.recordLeaderChange(cluster, {
      ...{ atMs, term, transition, leaderlessMs, planned: false, elections: 1, revision: null },
      ...{ fromMemberId: 'a', fromName: 'a', toMemberId: 'b', toName: 'b' },
    })
  await leads('a', 2n, 1_000)
  await leads('a', 2n, 9_000)
  await change(500_000, 3n, 'unobserved', 60_000)
  await leads('b', 3n, 500_000)
  await change(502_000, 4n, 'unobserved')
  await change(600_000, 5n, 'crash')
  await change(700_000, 0n, 'metrics', 15_000)
  await change(900_000, 0n, 'metrics', 100_000)

  const tables = openTables(databaseUrl)
  tables.exec('ALTER TABLE leader_change DROP COLUMN earliest_ms')
  tables.exec(readFileSync(`prisma/${reader.engine}/migrations/20270119000100_leader_intervals/migration.sql`, 'utf8'))
  tables.close()

  const all = await reader.leaderChanges(cluster, 0, 1_000_000)
  expect(all.map(({ earliestMs }) => earliestMs)).toEqual([9_000, undefined, undefined, undefined, 800_000])
  expect(await reader.leaderChanges(cluster, 10_000, 20_000)).toEqual([])
  expect(await reader.leaderChanges(cluster, 10_000, 20_000, { orUnobserved: true })).toEqual([all[0]])
})
