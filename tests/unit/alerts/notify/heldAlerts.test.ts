import { expect, it } from 'vitest'
import { bodyText, messageText } from '@/lib/alerts/notify/message/messageText'
import { minuteMs } from '@/lib/core/time/lengths'
import { fakeChannel, notifyFixture } from './notifyFixture'

it('says "as of" for a held alert, and repeats it only to Alertmanager until recording resumes', async () => {
  const channel = fakeChannel('hook', { repeatIntervalMs: 5 * minuteMs })
  const manager = fakeChannel('manager', { target: { kind: 'alertmanager', url: 'http://receiver.test/' } })
  const { clock, received, ...fixture } = await notifyFixture([channel, manager])
  const sentTo = (name: string) => received.filter((one) => one.channel === name)
  await fixture.alert('a', 'firing', { state: { hold: { asOfMs: Date.UTC(2020, 0, 2, 19, 11) } } })
  fixture.start()
  await clock.advance(10.5 * minuteMs)
  expect([sentTo('hook').length, sentTo('manager').length]).toEqual([1, 11])
  const [first] = sentTo('hook')
  expect(bodyText(messageText(channel, first))).toMatch(/as of .*19:11/)

  await fixture.alert('a', 'firing', { state: null })
  await clock.advance(minuteMs)
  expect(sentTo('hook').map(({ notification }) => notification.reason)).toEqual(['firing', 'repeat'])
})
