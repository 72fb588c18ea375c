// @module-tag slow

import { expect, it } from 'vitest'
import { minuteMs } from '@/lib/core/time/lengths'
import { by, install, scriptedCluster, settingsKey } from '../../support/history/managedObjects'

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
