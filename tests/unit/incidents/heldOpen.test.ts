import { expect, it } from 'vitest'
import { hasUnseenEnd } from '@/lib/format/incident'
import { incidentOf } from '@/lib/incidents/findIncidents'
import { heldOpen } from '@/lib/incidents/record/heldOpen'

const from = new Date(0).toISOString()
const down = { id: 'member m0', kind: 'down', members: ['m0'], memberIds: { m0: 'a' }, from, to: null }
const lostContact = { id: 'unreachable', kind: 'other', members: [], from, to: null }
const starved = { ...down, kind: 'other' }
const slowDisk = { id: 'member m0', kind: 'other', members: ['m0'], from, to: null }

const presentWith = (healthy: boolean) => ({
  members: [{ id: 'a', name: 'm0', healthy }],
  alarms: [],
  hasQuorum: healthy,
  isListComplete: healthy,
})

/** The analysis no longer finds the incident, so the stored one is closed as it was. */
function closed(severity: string, fault: object, healthy: boolean, mergedInto: string | null = null) {
  const before = { fromMs: 0, toMs: 90_000, isOpen: true, diagnosis: { severity, faults: [fault], causes: [] } }
  return incidentOf(heldOpen({ ...before, isOpen: false, mergedInto }, before, presentWith(healthy), 100_000))
}

it.each([
  ['info', down],
  ['info', lostContact],
  ['warning', starved],
  ['warning', slowDisk],
])('a withdrawn %s incident has a seen end only if its members work: %j', (severity, fault) => {
  const seen = closed(severity, fault, true)
  expect([seen.to, hasUnseenEnd(seen)]).toEqual([expect.any(String), false])
  const unseen = closed(severity, fault, false)
  expect(unseen.to === null || hasUnseenEnd(unseen)).toBe(true)
})

it('does not end a slow disk that another incident has taken over, although its member responds', () => {
  expect(hasUnseenEnd(closed('warning', slowDisk, true, 'other'))).toBe(true)
})
