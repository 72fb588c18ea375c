import { expect, it } from 'vitest'
import { storedChanges } from '../../../support/history/prunedHistory'
import { change, testDatabase } from '../testDatabase'

it('keeps a repetition as state with its original time, and neither lists nor counts it', async () => {
  const record = await testDatabase()
  const { writer, reader, cluster, ownership, append } = record
  const originals = [2n, 4n].map((revision) => change({ revision }))
  const atMs = originals[1].atMs + 60_000
  await append(originals)
  await writer.openEpoch(cluster, ownership, { kind: 'replaced', reason: 'another', etcdClusterId: 'b', atMs })
  // The other cluster has the same key at the same revision, which is no repetition.
  await append([change({ revision: 2n, atMs })])
  await writer.openEpoch(cluster, ownership, { kind: 'replaced', reason: 'back', etcdClusterId: 'a', atMs })
  const [first] = await writer.cursors(cluster)
  expect(await writer.continueEpoch(cluster, ownership, first)).toMatchObject({ continues: 1, resumesAfter: 4n })
  const found = [2n, 3n, 4n].map((revision) => change({ revision, origin: 'resync', atSource: 'bound', atMs: 0 }))
  await writer.appendResync({ cluster, epoch: 3, ownership, changes: found })
  const gap = { kind: 'earlier-scope', reason: 'recorded in epoch 1', fromRevision: 1n, toRevision: 4n, atMs }
  await writer.finishResync(cluster, 3, ownership, { through: 4n, gap, atMs })
  await append([change({ revision: 5n, atMs })])

  const listed = await storedChanges(record, { withoutRepeats: true })
  expect(listed.map(({ epoch, revision }) => `${epoch}:${revision}`)).toEqual(['1:2', '1:4', '2:2', '3:3', '3:5'])
  const counts = await reader.countChanges(cluster, { withoutRepeats: true }, { stepMs: 3_600_000, by: [] })
  expect(counts.reduce((sum, { changes }) => sum + changes, 0)).toBe(5)
  const state = await storedChanges(record, { epoch: 3 })
  expect([state[0].atMs, state[2].atMs]).toEqual(originals.map((one) => one.atMs))
  expect((await reader.verify(cluster)).firstBad).toBeNull()
})
