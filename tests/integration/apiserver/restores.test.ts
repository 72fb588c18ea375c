// @module-tag gate

import { describe, expect, it, onTestFinished } from 'vitest'
import { createApiRecording } from '../../support/apiserver/apiRecording'
import type { ApiserverModel } from '../../support/apiserver/apiserverModel'
import { startApiserver } from '../../support/apiserver/fakeApiserver'
import { paths, pod, smallCluster } from '../../support/apiserver/smallCluster'
import { testClusterName } from '../../support/collector/collectorHarness'
import { allChanges, recordedCluster } from '../../support/history/readHistory'
import { until } from '../../support/until'

/** Tests each kind of proof alone. tests/systems/recovery.test.ts restores a real control plane. */

const configMap = (name: string, a: string) => ({
  kind: 'ConfigMap',
  apiVersion: 'v1',
  metadata: { name, namespace: 'shop' },
  data: { a },
})
type Write = (model: ApiserverModel) => unknown
const update: Write = (model) => model.write(paths.configmaps, 'MODIFIED', configMap('flags', 'new'))
const remove: Write = (model) => model.write(paths.configmaps, 'DELETED', configMap('legacy', 'old'))
const create: Write = (model) => model.write(paths.configmaps, 'ADDED', configMap('later', 'new'))

/** Records the writes that follow a backup. */
async function recordAfterBackup(...writes: Write[]) {
  const model = smallCluster()
  for (const name of ['flags', 'legacy']) model.write(paths.configmaps, 'ADDED', configMap(name, 'old'))
  const backup = { changes: [...model.changes], head: model.head }
  const server = await startApiserver(model)
  onTestFinished(() => server.stop())
  const recording = await createApiRecording(server.url)
  onTestFinished(() => recording.dispose())
  recording.start()
  await until('the watches to be open', () => server.openWatches.includes(paths.configmaps))
  for (const write of writes) write(model)
  server.publishThrough(model.head)
  await recording.recorded(model.head)
  const lastRevision = model.head
  // The collector reads its status every two seconds, which is when it notes that the history is complete.
  recording.status.view(lastRevision)
  const cluster = () => recordedCluster(recording.reader, testClusterName)
  return {
    server,
    model,
    recording,
    cluster,
    /** The cluster returns with the backup's objects, at a revision that is higher by `bump`. */
    restore(bump: bigint, isCompacted: boolean) {
      model.changes.splice(0, model.changes.length, ...backup.changes)
      model.head = backup.head + bump
      // Pods are listed before ConfigMaps, so this write is read before the proof.
      model.write(paths.pods, 'ADDED', pod('after-restore'))
      server.cut()
      if (isCompacted) server.expireBelow(model.head, 'status')
      server.publishThrough(model.head)
    },
    async expectNewEpoch(reason: RegExp) {
      await until('a second epoch', async () => (await cluster()).epochs[1]?.storedRevision === model.head)
      const found = await cluster()
      expect(found.epochs.map((epoch) => epoch.reason)).toEqual([null, expect.stringMatching(reason)])
      expect(found.epochs[0].storedRevision).toBe(lastRevision)
      expect(found.gaps.filter(({ epoch, fromRevision }) => epoch === 1 && fromRevision > 1n)).toEqual([])
      const current = await allChanges(recording.reader, found, 2)
      expect(current.filter((row) => row.resource === 'configmaps').map((row) => row.name)).toEqual(['flags', 'legacy'])
      expect((await recording.reader.verify(found)).firstBad).toBeNull()
    },
  }
}

describe('a restore behind an API server starts a new epoch, and leaves the old one as it was', () => {
  it.each([
    [
      'an undone update',
      update,
      1000n,
      true,
      /flags was recorded at revision 6, but the apiserver has it from revision 4/,
    ],
    ['an undone deletion', remove, 1000n, true, /legacy is not in the recorded state/],
    ['the recommended bump, although only a creation is lost', create, 1_000_000_000n, true, /was bumped/],
    [
      'a lost creation, although the watches resume',
      create,
      5n,
      false,
      /later was recorded at revision 6, but did not/,
    ],
    ['an undone deletion, although the watches resume', remove, 5n, false, /legacy is not in the recorded state/],
  ])('on %s', async (_name, write, bump, isCompacted, reason) => {
    const { restore, expectNewEpoch } = await recordAfterBackup(write)
    restore(bump, isCompacted)
    await expectNewEpoch(reason)
  })
})

it('heals a history that missed a restore at its next list', async () => {
  const { server, model, recording, cluster } = await recordAfterBackup(update, (model) => {
    // Enough later changes, so that only a list can show the restore.
    for (let i = 0; i < 20; i++) model.write(paths.pods, 'ADDED', pod(`p${i}`))
  })
  model.changes.splice(
    model.changes.findLastIndex(({ tail }) => tail === 'shop/flags'),
    1,
  )
  model.head += 10n
  server.expireBelow(model.head, 'status')
  server.publishThrough(model.head)
  server.cut()
  await until('a second epoch', async () => (await cluster()).epochs[1]?.storedRevision === model.head)
  const key = Buffer.from('/registry/configmaps/shop/flags')
  const current = await recording.reader.valueAt(await cluster(), 2, key, model.head)
  expect(JSON.parse(String(Buffer.from(current.value))).data).toEqual({ a: 'old' })
})

it('does not take a list from a stale cache for a restore', async () => {
  const { server, model, recording, cluster } = await recordAfterBackup(update, remove)
  await recording.stop()
  server.staleLists(paths.configmaps, 5n)
  model.write(paths.pods, 'ADDED', pod('later'))
  server.expireBelow(model.head, 'status')
  server.publishThrough(model.head)
  recording.start()
  await until('the list to end', () => server.openWatches.includes(paths.configmaps))
  await recording.recorded(model.head)
  expect((await cluster()).epochs).toHaveLength(1)
})
