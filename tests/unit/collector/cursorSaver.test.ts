import { expect, it } from 'vitest'
import { createCursorSaver } from '@/lib/collector/apiserver/cursorSaver'
import { testDatabase } from '../store/testDatabase'

it('saves every change of the cursors at once, except that Leases alone wait for five reports', async () => {
  const { writer, cluster, ownership } = await testDatabase()
  const save = createCursorSaver((...rest) => writer.saveResourceCursors(cluster, 1, ownership, ...rest))
  const cursors = new Map()
  const storedAfter = async (name: string, revision: bigint, more = {}) => {
    await save(new Map(cursors.set(name, { revision, missingSinceMs: null, isCustom: false, ...more })))
    return writer.resourceCursors(cluster, 1)
  }
  const leases = 'leases.coordination.k8s.io'
  for (const name of ['pods', 'secrets', leases]) expect(await storedAfter(name, 1n)).toEqual(cursors)
  for (const revision of [2n, 3n, 4n, 5n, 6n])
    expect((await storedAfter(leases, revision)).get(leases).revision).toBe(1n)
  expect(await storedAfter(leases, 6n)).toEqual(cursors)
  expect(await storedAfter('pods', 7n)).toEqual(cursors)
  expect(await storedAfter('pods', 7n, { isCustom: true })).toEqual(cursors)
  cursors.delete('secrets')
  expect(await storedAfter('widgets', 7n, { missingSinceMs: 5 })).toEqual(cursors)
})
