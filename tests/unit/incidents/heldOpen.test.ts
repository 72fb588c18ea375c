import { expect, it } from 'vitest'
import { hasUnseenEnd } from '@/lib/format/incident'
import { withPresentEnds } from '@/lib/incidents/faultEnds'
import { faultsOf } from '@/lib/incidents/faults'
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

/** m0 restarts every minute, and is removed at 130 s while it is down. The loop is held for another restart. */
function faultsAfterRemoval(laterMembers: object[]) {
  const loop = { kind: 'restart-loop', title: 'm0 restarts', members: ['m0'], detector: {}, opens: 'warning' }
  const span = { fromMs: 0, toMs: 110_000 }
  const incident = { ...span, causes: [{ ...loop, ...span, holdMs: 60_000 }], effects: [], symptoms: [] }
  const states = [{ name: 'm0', memberId: 'a', state: 'down', fromMs: 110_000, toMs: 130_000 }]
  let known = []
  return [135_000, 160_000, 200_000].map((nowMs, pass) => {
    const present = { ...presentWith(true), members: pass === 0 ? [] : laterMembers }
    known = withPresentEnds(faultsOf(incident, { states, observedMs: nowMs }, known), present, nowMs, known)
    return known.map(({ to, isRemoved }) => (to === null ? 'lasts' : isRemoved ? 'removed' : 'over')).join()
  })
}

it('keeps the removal of a member whose restart loop is still found', () => {
  expect(faultsAfterRemoval([])).toEqual(['removed', 'removed', 'removed'])
})

it("does not end a restart loop by a removal if a successor has the member's name", () => {
  expect(faultsAfterRemoval([{ id: 'b', name: 'm0', healthy: true }])).toEqual(['removed', 'lasts', 'over'])
})
