import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { compileSilences, windowOf } from '@/lib/alerts/notify/silencing'
import { silenceInput } from '@/lib/contract'
import { minuteMs, notifyFixture } from './notifyFixture'

const guide = readFileSync(new URL('../../../../docs/guides/silences.md', import.meta.url), 'utf8')
const { matchers, schedule, author, reason } = silenceInput.parse(JSON.parse(/```json(.*?)```/s.exec(guide)[1]))
const at = (time: string) => Date.parse(`2026-${time}Z`)
const times = { startsMs: at('01-05T00:00'), endsMs: at('12-05T23:00'), createdMs: 0, updatedMs: 0 }
const saturdays = { id: 'weekly', matchers, author, reason, schedule, ...times }

// Berlin changes its clocks at 01:00 UTC on 29 March and 25 October.
it.each([
  ['before the silence starts', {}, '01-03T22:00', '01-10T21:00', '01-11T01:00'],
  ['after midnight', {}, '01-11T00:30', '01-11T00:30', '01-11T01:00'],
  ['at the end of a period', {}, '01-11T01:00', '01-17T21:00', '01-18T01:00'],
  ['in summer', {}, '07-01T00:00', '07-04T20:00', '07-05T00:00'],
  ['that ends in a skipped hour', { to: '02:30' }, '03-28T00:00', '03-28T21:00', '03-29T01:00'],
  ['after a skipped one', { days: [0], from: '02:00', to: '03:00' }, '03-23T00:00', '04-05T00:00', '04-05T01:00'],
  ['in a repeated hour', { to: '02:30' }, '10-25T00:40', '10-25T01:00', '10-25T01:30'],
  ['of a whole weekend', { days: [6, 0], from: '00:00', to: '00:00' }, '01-06T00:00', '01-09T23:00', '01-11T23:00'],
  ['that the end date cuts', {}, '12-01T00:00', '12-05T21:00', '12-05T23:00'],
])('finds the period %s', (_case, period, now, from, to) => {
  const silence = { ...saturdays, schedule: [{ ...schedule[0], ...period }] }
  expect(windowOf(silence, at(now))).toEqual({ startsMs: at(from), endsMs: at(to) })
})

it('mutes in every week until its end date, and at no other time', () => {
  const { of } = compileSilences([saturdays])
  const isMuted = (time: string) => of({ cluster: 'prod' }, at(time)) !== null
  const probes = ['01-03T22:00', '01-10T20:59', '01-10T21:00', '01-14T22:00', '01-17T22:00', '12-12T22:00']
  expect(probes.filter(isMuted)).toEqual(['01-10T21:00', '01-17T22:00'])
})

it('sends an alert before a period, drops one within it, and sends a lasting one afterwards', async () => {
  const { clock, startMs, operator, reader, start, alert, summaries } = await notifyFixture()
  const [from, to] = [3, 6].map((minutes) => new Date(startMs + minutes * minuteMs).toISOString().slice(11, 16))
  const period = { days: [], from, to, timeZone: 'UTC' }
  await operator.saveSilence({
    ...saturdays,
    startsMs: startMs,
    endsMs: startMs + 9_000 * minuteMs,
    schedule: [period],
  })
  expect(await reader.silences(0)).toMatchObject([{ schedule: [period] }])
  start()
  await alert('early', 'firing')
  await clock.advance(3 * minuteMs)
  await alert('brief', 'firing')
  await alert('lasting', 'firing')
  await clock.advance(minuteMs)
  await alert('brief', 'resolved')
  await clock.advance(minuteMs)
  expect(summaries()).toEqual([expect.stringContaining('early')])
  await clock.advance(2 * minuteMs)
  expect(summaries().slice(1)).toEqual([expect.stringContaining('lasting')])
  expect(summaries().join()).not.toContain('brief')
})
