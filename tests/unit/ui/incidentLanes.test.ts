import { expect, it } from 'vitest'
import { timeScale } from '@/app/_charts/xScale'
import { prepareIncidentLanes } from '@/app/_screens/incidents/prepareIncidentLanes'

const minute = 60_000
const at = (minutes: number | null) => (minutes === null ? null : new Date(minutes * minute).toISOString())
const incident = (kind: string, from: number, to: number | null, confidence = 'confirmed') => ({
  id: `${from}`,
  from: at(from),
  to: at(to),
  title: kind,
  severity: 'warning',
  causes: [{ kind, confidence, ...(confidence === 'confirmed' && { fact: { kind: 'fatal-line' } }) }],
})
const lanesOf = (...incidents: object[]) =>
  prepareIncidentLanes(incidents, timeScale({ fromMs: 0, toMs: 128 * minute }), 96 * minute)

it('has one lane per cause, with the most frequent cause and the oldest incident first', () => {
  const lanes = lanesOf(incident('slow-disk', 50, 51), incident('slow-disk', 20, 21), incident('peer-tls', 10, 11))
  expect(lanes.map(({ name, bars }) => [name, bars.map(({ id }) => id)])).toEqual([
    ['Slow disk', ['20', '50']],
    ['Peer TLS', ['10']],
  ])
})

it.each([
  ['began before the range', -10, 32, [{ from: 0, width: 0.25 }]],
  ['is open', 64, null, [{ from: 0.5, width: 0.25 }]],
  ['has no duration', 32, 32, [{ from: 0.25, width: 0 }]],
  ['ended before the range', -10, -5, []],
])('places an incident that %s', (_, from, to, expected) => {
  expect(lanesOf(incident('slow-disk', from, to)).flatMap(({ bars }) => bars)).toMatchObject(expected)
})

it.each([
  ['cpu-starvation', null, 'CPU starvation (suspected)', false],
  ['unknown', null, 'Unknown cause', false],
  ['slow-disk', { verdict: 'confirmed', cause: 'Slow disk on m1' }, 'Slow disk', true],
  ['slow-disk', { verdict: 'corrected', cause: 'A failing switch' }, 'A failing switch', true],
])('names the lane of a possible %s with the review %j', (kind, review, name, isConfirmed) => {
  expect(lanesOf({ ...incident(kind, 1, 2, 'possible'), review })).toMatchObject([{ name, bars: [{ isConfirmed }] }])
})
