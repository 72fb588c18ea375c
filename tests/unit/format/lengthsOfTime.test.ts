import { expect, it } from 'vitest'
import { incidentDuration } from '@/lib/format/incident'
import { faultDuration } from '@/lib/format/incidentFaults'
import { between } from '@/lib/query/caveats/gapCaveats'

const from = '2027-01-09T13:47:57.100Z'
const fromMs = Date.parse(from)

it('gives an incident and its fault the same length', () => {
  const ended = { from, to: '2027-01-09T13:49:31.100Z' }
  const nowMs = Date.parse(ended.to)
  expect([incidentDuration(ended, nowMs), faultDuration(ended, nowMs)]).toEqual(['1 min 34 s', 'lasted 1 min 34 s'])
  expect(incidentDuration({ from, to: null }, nowMs)).toBe('open for 1 min')
})

it('names the time once if an interval is within one second', () => {
  expect([800, 900].map((lengthMs) => between({ fromMs, toMs: fromMs + lengthMs }))).toEqual([
    'at 2027-01-09 13:47:57 UTC',
    'between 2027-01-09 13:47:57 UTC and 2027-01-09 13:47:58 UTC',
  ])
})
