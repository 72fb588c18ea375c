import { describe, expect, it } from 'vitest'
import { hullOf } from '@/lib/core/time/timeSpan'
import { faultLine, progressText } from '@/lib/format/incidentFaults'
import { presentStep } from '@/lib/format/presentStep'
import { ledByDifferences } from '@/lib/incidents/differences'
import { faultsOf } from '@/lib/incidents/faults'

const span = (from: number, to: number) => ({ fromMs: from * 1_000, toMs: to * 1_000 })
const finding = (kind: string, members: string[], from: number, to: number, rest = {}) => ({
  ...{ kind, members, title: kind, opens: 'warning', detector: {} },
  ...span(from, to),
  ...rest,
})
const state = (name: string, state: string, from: number, to: number) => ({ name, state, ...span(from, to) })
const quota = finding('quota-exceeded', ['m1'], 60, 300, { isAlarm: true })
const faultsAt600 = (causes, states) =>
  faultsOf({ ...span(0, 600), causes, effects: [], symptoms: [] }, { states, observedMs: 600_000 })
const linesOf = (causes, states) => faultsAt600(causes, states).map((fault) => faultLine(fault, 600_000))

it('gives a member that is down and a repaired quota their own durations', () => {
  const causes = [quota, finding('member-down', ['m0'], 0, 600)]
  const states = [state('m0', 'down', 0, 600), state('m1', 'leader', 0, 600)]
  expect(linesOf(causes, states)).toEqual([
    'm0 is down (for 10 min)',
    'The NOSPACE alarm rejected writes (lasted 4 min)',
  ])
  expect(progressText(faultsAt600(causes, states), { ended: ['quota-exceeded'], begun: [] }).full).toBe(
    'Writes work again. m0 is still down.',
  )
})

it.each([
  ['still has no leader', [state('m0', 'no-leader', 0, 600)], 'm0 has no leader (for 10 min)'],
  [
    'is no longer observed',
    [state('m0', 'no-leader', 0, 120)],
    'm0 had no leader (at least 2 min, its end was not seen)',
  ],
  ['works', [state('m0', 'no-leader', 0, 120), state('m0', 'follower', 120, 600)], 'm0 had no leader (lasted 2 min)'],
])('follows the state of a member whose finding has ended, and which %s', (_, states, line) => {
  expect(linesOf([finding('member-isolated', ['m0'], 0, 120)], states)).toEqual([line])
})

it('does not take an alarm as cleared while no member can report it', () => {
  expect(linesOf([quota], [state('m1', 'leader', 0, 300), state('m1', 'down', 300, 600)])).toEqual([
    'The NOSPACE alarm rejects writes (for 9 min)',
  ])
})

it('does not call a member down that only etcdscope cannot reach, or back while it keeps restarting', () => {
  const tls = finding('client-tls', ['m0'], 0, 600, { suspectedTitle: 'TLS to m0 fails' })
  expect(linesOf([tls], [state('m0', 'down', 0, 600)])).toEqual(['TLS to m0 fails (for 10 min)'])
  const loop = finding('restart-loop', ['m0'], 0, 540, { holdMs: 360_000, suspectedTitle: 'm0 keeps restarting' })
  expect(linesOf([loop], [state('m0', 'down', 500, 540), state('m0', 'follower', 540, 600)])).toEqual([
    'm0 keeps restarting (for 10 min)',
  ])
})

it('takes a member as back although its incident stays open in case the fault returns', () => {
  const pause = finding('member-down', ['m0'], 500, 570, { holdMs: 60_000 })
  expect(linesOf([pause], [state('m0', 'down', 500, 570), state('m0', 'follower', 570, 600)])).toEqual([
    'm0 was down (lasted 1 min 10 s)',
  ])
})

it('keeps the fault of an absent member that no finding names any more', () => {
  const states = [state('m0', 'no-leader', 0, 600)]
  const known = faultsAt600([finding('member-isolated', ['m0'], 0, 600)], states)
  expect(
    faultsOf({ ...span(0, 600), causes: [], effects: [], symptoms: [] }, { states, observedMs: 600_000 }, known),
  ).toEqual(known)
  expect(known).toHaveLength(1)
})

describe('the step of a cause', () => {
  const causes = [
    { ...quota, nextStep: 'Defragment.' },
    { ...finding('member-down', ['m0'], 0, 600), nextStep: 'Start m0.' },
  ]
  const stepWith = (quotaEnd: number, ofMember, kind = 'quota-exceeded') => {
    const found = [
      { ...causes[0], kind, members: [], ...span(60, quotaEnd) },
      { ...causes[1], ...hullOf(ofMember.slice(0, 1)) },
    ]
    const faults = faultsAt600(found, [...ofMember, state('m1', 'leader', 0, 600)])
    const { label, text } = presentStep({ causes: found, faults }, found[0])
    return `${label}: ${text}`
  }
  const down = [state('m0', 'down', 0, 600)]

  it('stays while its fault lasts', () => expect(stepWith(600, down)).toBe('Next step: Defragment.'))

  it('gives way to the step of the fault that remains', () =>
    expect(stepWith(300, down)).toBe('Next step: This fault is over. What remains: m0 is down. Start m0.'))

  it('is marked as past once everything is repaired', () =>
    expect(stepWith(300, [state('m0', 'down', 0, 200), state('m0', 'follower', 200, 600)])).toBe(
      'Advice at the time: Defragment.',
    ))

  it('stays if the damage does', () => expect(stepWith(300, down, 'mass-deletion')).toBe('Next step: Defragment.'))
})

it('advises on a setting of several members once, and keeps the values that differ for the page', () => {
  const stepFor = (...quotas: number[]) => {
    const differences = quotas.map((gib, index) => ({
      name: 'quota',
      member: `m${index}`,
      text: '',
      advice: `Raise m${index} to ${gib} GiB.`,
    }))
    return ledByDifferences({ ...quota, differences, nextStep: 'Then disarm.' }).nextStep
  }
  const first = 'Raise m0 to 2 GiB. Repeat for m1 and m2, one at a time. Then disarm.'
  expect(stepFor(2, 2, 2)).toEqual([first, ''])
  expect(stepFor(2, 2, 4)).toEqual([first, 'Raise m2 to 4 GiB.'])
})
