import { expect, it } from 'vitest'
import { systemClock } from '@/lib/core/clock'
import { openOperatorWriter } from '@/lib/store'
import { testDatabase } from './testDatabase'

it('stores the newest acceptance of a role for its own cluster', async () => {
  const { writer, cluster, databaseUrl } = await testDatabase()
  const other = await writer.ensureCluster('staging', 'etcd', false)
  const operator = await openOperatorWriter({ databaseUrl, clock: systemClock })
  for (const atMs of [1_800_000_000_000, 1_800_000_001_000]) await operator.acceptRole(cluster, ['nodes'], atMs)
  await operator.close()
  expect(await writer.roleAcceptedMs(cluster.id)).toBe(1_800_000_001_000)
  expect(await writer.roleAcceptedMs(other.id)).toBeNull()
})

it('replaces only the leader change that was dated too late', async () => {
  const { writer, reader, cluster } = await testDatabase()
  const members = { fromMemberId: '1', fromName: 'a', toMemberId: '2', toName: 'b' }
  const election = { ...members, leaderlessMs: 0, planned: false, elections: 1, revision: null }
  await writer.recordLeaderChange(cluster, { ...election, term: 2n, atMs: 1_000 })
  await writer.recordLeaderChange(cluster, { ...election, term: 4n, atMs: 9_000 })
  await writer.recordLeaderChange(cluster, { ...election, term: 4n, atMs: 5_000 }, 9_000)
  const times = (await reader.leaderChanges(cluster, 0, 10_000)).map(({ atMs }) => atMs)
  expect(times.toSorted()).toEqual([1_000, 5_000])
})
