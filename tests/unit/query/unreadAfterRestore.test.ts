// @module-tag slow

import { expect, it, onTestFinished } from 'vitest'
import { exportLost } from '@/lib/query/recovery/exportLost'
import { lostWrites } from '@/lib/query/recovery/lostWrites'
import { restorePreview } from '@/lib/query/recovery/restorePreview'
import { unreadIn } from '@/lib/query/recovery/unreadResources'
import { liveStatus } from '../../support/history/liveStatus'
import { openWorkloadDatabase, recordedChanges } from '../../support/history/workloadDatabase'

const written = [
  ['namespaces/shop', 'Namespace'],
  ['configmaps/shop/settings', 'ConfigMap'],
  ['limitranges/shop/limits', 'LimitRange'],
]

/** Restores a backup that has only the Namespace. Nothing else is read afterwards. */
async function restored(unread: Record<string, string>, state = 'live') {
  const changes = recordedChanges(
    written.map(([path, kind], at) => {
      const [name, namespace] = path.split('/').slice(1).reverse()
      const value = Buffer.from(JSON.stringify({ apiVersion: 'v1', kind, metadata: { name, namespace } }))
      const numbers = { version: 1n, leaseId: 0n, modRevision: BigInt(at + 1), createRevision: BigInt(at + 1) }
      return { op: 'put', key: Buffer.from(`/registry/${path}`), value, ...numbers }
    }),
  )
  const { reader, writer, cluster, ownership, append, close } = await openWorkloadDatabase()
  onTestFinished(close)
  await append(changes)
  const nowMs = Date.now()
  await writer.openEpoch(cluster, ownership, { kind: 'restored', reason: 'restored', etcdClusterId: null, atMs: nowMs })
  await append(changes.slice(0, 1))
  const since = new Date(nowMs).toISOString()
  const unreadable = Object.entries(unread).map(([resource, reason]) => ({ resource, reason, since }))
  await writer.writeStatusDocument(cluster, liveStatus(nowMs, { state, unreadable }))
  return { reader, nowMs, version: '', caveats: [] }
}

const exported = async (scope) =>
  exportLost(scope, await scope.reader.cluster('prod'), { format: 'yaml', at: 'now', lost: 'true' })

it('refuses lost writes while a resource waits for its list', async () => {
  const scope = await restored({ configmaps: 'unlisted' })
  await expect(lostWrites(scope, { cluster: 'prod' })).rejects.toThrow('still being read')
  await expect(exported(scope)).rejects.toThrow('still being read')
})

it.each([
  ['configmaps', 'too-slow', 'live'],
  ['shop/configmaps', 'too-slow', 'live'],
  ['configmaps', 'decoding', 'live'],
  ['configmaps', 'forbidden', 'live'],
  ['configmaps', 'unlisted', 'stopped'],
])('names %s and offers none of them if they are %s and the recording is %s', async (resource, reason, state) => {
  const scope = await restored({ [resource]: reason }, state)
  const { items } = await lostWrites(scope, { cluster: 'prod' })
  expect(items).toMatchObject([{ name: 'limitranges shop/limits', outcome: 'create' }])
  const text = (await Array.fromAsync((await exported(scope)).pieces)).join('')
  expect(text).toContain(`The lost writes to ${resource} are unknown`)
  expect(text).not.toContain('kind: ConfigMap')
})

it('does not take the objects of a group for lost while its discovery fails', async () => {
  const scope = await restored({ '*.fruit.example': 'undiscovered' })
  const isUnread = unreadIn(scope, await scope.reader.cluster('prod'))
  const resources = ['pears.fruit.example', 'pears.dried.fruit.example', 'configmaps', null]
  expect(resources.map((resource) => isUnread({ resource }))).toEqual([true, false, false, false])
})

it.each([
  [{}, 0],
  [{ '*.fruit.example': 'undiscovered' }, 1],
  [{ secrets: 'forbidden' }, 0],
  [{ 'other/configmaps': 'too-slow' }, 1],
])('offers every lost object with the unread resources %o', async (unread, limits) => {
  const scope = await restored(unread)
  expect((await lostWrites(scope, { cluster: 'prod' })).counts.create).toBe(2)
  expect(scope.caveats).toHaveLength(limits)
})

it.each([
  [{}, 2, []],
  [{ configmaps: 'unlisted' }, 1, ['outdated']],
  [{ configmaps: 'too-slow' }, 1, ['outdated']],
  [{ configmaps: 'decoding' }, 1, ['outdated']],
])('previews a restore with the unread resources %o', async (unread, returning, caveats) => {
  const scope = await restored(unread)
  const preview = await restorePreview(scope, { cluster: 'prod', epoch: 1, revision: '3' })
  expect([preview.returning.count, scope.caveats.map(({ kind }) => kind)]).toEqual([returning, caveats])
})
