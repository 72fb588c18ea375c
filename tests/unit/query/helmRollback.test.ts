// @module-tag slow

import { expect, it } from 'vitest'
import { minuteMs } from '@/lib/core/time/lengths'
import { by, install, ofRelease, scriptedCluster, settingsKey } from '../../support/history/managedObjects'

it.each([
  ['pending-upgrade', true],
  ['failed', false],
  ['deployed', false],
])('warns of a running Helm if the newest revision is %s: %s', async (outcome, isWarned) => {
  const key = settingsKey()
  const cluster = await scriptedCluster((script) => {
    install(script)
    script.helm(() => script.patch(key, { data: { mode: 'test' } }, by('helm')), { outcome })
  })
  await cluster.runUntil(cluster.endMs, minuteMs)
  const [{ revision }] = await cluster.changes({ key })
  const { commands, advice } = await cluster.request('rollback', { key, undo: revision, related: 'true' })
  expect(commands).toEqual([expect.stringContaining('rollback till 1 -n shop')])
  expect(advice.some(({ text }) => text.startsWith('Revision 2 is still pending.'))).toBe(isWarned)
})

it.each([
  ['persistentvolumeclaims', 'PersistentVolumeClaim', true],
  ['configmaps', 'ConfigMap', false],
])('warns that the deletion of %s can lose data', async (resource, kind, isWarned) => {
  const key = `/registry/${resource}/shop/data`
  const cluster = await scriptedCluster((script) => {
    install(script)
    script.helm(() => script.create(key, { apiVersion: 'v1', kind, metadata: ofRelease() }, by('helm')))
  })
  await cluster.runUntil(cluster.endMs, minuteMs)
  const [{ revision }] = await cluster.changes({ key })
  const { objects, advice } = await cluster.request('rollback', { key, undo: revision })
  expect(objects).toMatchObject([{ action: 'delete' }])
  expect(advice.some(({ text }) => text.includes('delete its data for good'))).toBe(isWarned)
})
