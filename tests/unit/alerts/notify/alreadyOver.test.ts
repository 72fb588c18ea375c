import { expect, it } from 'vitest'
import { planGroup } from '@/lib/alerts/notify/planGroup'

const rules = { groupWaitMs: 0, groupIntervalMs: 0, repeatIntervalMs: 3_600_000, sendResolved: true }
const alert = {
  id: 'a',
  rule: 'etcdAlarm',
  severity: 'critical',
  firing: false,
  summary: 'NOSPACE',
  labels: {},
  annotations: {},
}
const groupOf = (told: boolean) => ({
  members: [{ alert, told: told ? { atMs: 0, state: 'firing' } : null }],
  statements: [],
  newsSinceMs: 0,
  lastMs: null,
})
const plan = (group, mute = null) => planGroup(group, rules, { nowMs: 1_000, muteOf: () => mute })

it('sends an alert that ended while it waited for an incident once, as already over', () => {
  const waiting = plan(groupOf(false), { by: 'incident', untilMs: 2_000 })
  expect(waiting.message).toBeNull()
  const sent = plan(waiting.group)
  expect(sent.message.alerts).toMatchObject([{ firing: false, summary: 'NOSPACE (already over)' }])
  expect(sent.group).toBeNull()
})

it('leaves the resolution of an alert that was sent as it is, and drops a silenced one', () => {
  expect(plan(groupOf(true)).message.alerts).toMatchObject([{ summary: 'NOSPACE' }])
  expect(plan(groupOf(false), { by: 'silence', untilMs: 2_000 })).toMatchObject({ group: null, message: null })
})
