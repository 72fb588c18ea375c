// @module-tag slow

import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { judgeFiring } from '@/lib/alerts/notify/outbox/verdicts'
import { incidentSteps } from '@/lib/alerts/notify/senders/incident'
import { compileSilences } from '@/lib/alerts/notify/silencing'
import { openTables } from '@/tests/support/history/databaseTables'
import { until } from '@/tests/support/until'
import { down, fakeChannel, minuteMs, notifyFixture, rejected } from './notifyFixture'

const url = 'http://receiver.test/'
const hourMs = 60 * minuteMs
const [webhook, alertmanager] = ['webhook', 'alertmanager'].map((kind) => ({ kind, url }))
/** It has no field for the state. Slack would get a note about the delay, which is read in real time. */
const chat = { ...webhook, body: { text: '{{ text }}' } }
const pager = { kind: 'pagerduty', routingKey: 'k' }

async function running(target: object = chat, settings = {}) {
  const channels = [fakeChannel('hook', { target, repeatIntervalMs: 30 * 24 * hourMs, ...settings })]
  const fixture = await notifyFixture(channels)
  const { clock, received, responders } = fixture
  const notifier = fixture.start()
  async function wait(ms = 30_000) {
    notifier.wake()
    await clock.advance(Math.min(ms, 30_000))
    if (ms <= 30_000) return
    clock.skipTime(ms - 60_000)
    await clock.advance(30_000)
  }
  const fire = (id: string, overrides = {}) => fixture.alert(id, 'firing', overrides).then(() => wait())
  return {
    ...fixture,
    wait,
    fire,
    end: (id: string) => fixture.alert(id, 'resolved').then(() => wait()),
    change(id: string) {
      const recent = [{ id: `e1-${id}`, number: 1, atMs: clock.nowMs(), atSource: 'observed', author: 'ada' }]
      return fire(id, { rule: 'Edits', groupKey: 'edits', state: { changes: { recent } } })
    },
    respond: (responder) => void responders.set('hook', responder),
    async repair(how: 'saving' | 'testing' | 'nothing' = 'saving') {
      responders.clear()
      if (how === 'saving') await fixture.setChannels(channels)
      if (how === 'testing') await fixture.operator.recordChannelTest('hook', { atMs: clock.nowMs(), error: null })
      await wait()
    },
    heard: () =>
      received.flatMap(({ notification }) =>
        notification.alerts.map(
          ({ id, firing, summary }) => `${firing ? '+' : '-'}${id}${summary.endsWith('(already over)') ? ' over' : ''}`,
        ),
      ),
  }
}

describe('after rejections', () => {
  it.each(['saving', 'testing'] as const)('%s the channel sends what is owed, each once', async (how) => {
    const { fire, end, change, respond, repair, wait, heard, reader } = await running()
    await fire('known')
    respond(rejected)
    await change('old')
    await wait(25 * hourMs)
    await end('known')
    await fire('lasts')
    await fire('brief')
    await end('brief')
    await change('recent')
    await wait(hourMs)
    expect(await reader.notifiedOf(['lasts'])).toMatchObject([{ state: 'failed' }])
    await repair(how)
    expect(heard().sort()).toEqual(['+known', '+lasts', '+recent', '-brief over', '-known'])
    expect(await reader.notifiedOf(['lasts'])).toMatchObject([{ state: 'sent' }])
    await wait(hourMs)
    expect(heard()).toHaveLength(5)
    expect(await reader.outboxCounts()).toMatchObject([{ waiting: 0, failed: 1 }])
  })

  it('an end that has waited for a day survives one more failure', async () => {
    const { fire, end, respond, repair, wait, heard, operator, clock } = await running(pager)
    await fire('a')
    respond(down)
    await end('a')
    await wait(25 * hourMs)
    respond(() => ({ ...down(), status: 500 }))
    await operator.recordChannelTest('hook', { atMs: clock.nowMs(), error: null })
    await wait()
    await repair()
    expect(heard()).toEqual(['+a', '-a'])
  })

  it.each([
    [hourMs, ['+a over']],
    [25 * hourMs, []],
  ])('a channel without resolutions hears of an alert that ended %i ms before its repair', async (ms, expected) => {
    const { fire, end, respond, repair, wait, heard } = await running(chat, { sendResolved: false })
    respond(rejected)
    await fire('a')
    await end('a')
    await wait(ms)
    await repair()
    expect(heard()).toEqual(expected)
  })

  it('a chat gets the message which said that its incident was over, because no resolution follows it', async () => {
    const alert = { id: 'a', firing: true, isKnown: true, labels: {} }
    const present = {
      reader: { alert: async () => ({ endsMs: 1 }) },
      route: { rules: { sendResolved: true } },
      silencing: compileSilences([]),
      incidents: { silenceOf: async () => null },
      nowMs: 2,
    }
    const row = { state: 'rejected', createdMs: 0, document: {} }
    const verdicts = [true, false].map((isLastWord) => judgeFiring({ ...alert, isLastWord }, row, present))
    expect(await Promise.all(verdicts)).toEqual([{ action: 'send' }, { action: 'drop' }])
  })

  it('the end of another alert pages for the alert that was rejected', async () => {
    const { fire, end, respond, responders, received } = await running()
    await fire('a', { groupKey: 'one' })
    respond(rejected)
    await fire('b', { groupKey: 'one' })
    responders.clear()
    await end('a')
    expect(received.map(({ notification }) => notification.reason)).toEqual(['firing', 'firing'])
  })

  it('an alert that a working receiver rejects does not block the rest of its group, and is given up', async () => {
    const { fire, end, respond, wait, heard, reader } = await running(webhook)
    respond(({ notification }) => (notification.alerts.some(({ id }) => id === 'bad') ? rejected() : null))
    await fire('a', { groupKey: 'one' })
    await fire('bad', { groupKey: 'one' })
    await end('a')
    await fire('b', { groupKey: 'one' })
    await fire('other')
    expect(heard().sort()).toEqual(['+a', '+b', '+other', '-a'])
    await wait(25 * hourMs)
    await end('other')
    await wait(hourMs)
    expect(await reader.outboxCounts()).toMatchObject([{ waiting: 0, failed: 1 }])
  })

  it('Alertmanager gets a change as firing, although its window has passed', async () => {
    const { change, end, respond, repair, wait, heard } = await running(alertmanager)
    respond(rejected)
    await change('a')
    await end('a')
    await repair()
    await wait(2 * minuteMs)
    expect(heard()).toEqual(['+a'])
  })
})

describe('after an upgrade', () => {
  function migrate(databaseUrl: string, asStoredBefore: string) {
    const tables = openTables(databaseUrl)
    const engine = databaseUrl.startsWith('file:') ? 'sqlite' : 'postgresql'
    tables.exec(asStoredBefore)
    tables.exec(readFileSync(`prisma/${engine}/migrations/20270114120000_owed_messages/migration.sql`, 'utf8'))
    tables.close()
  }

  it('a repair sends what the earlier release had given up, unless a later message followed it', async () => {
    const { fire, end, respond, repair, heard, databaseUrl } = await running(pager)
    await fire('a')
    await fire('b')
    await end('b')
    respond(rejected)
    await end('a')
    await fire('c')
    const givenUp = "UPDATE notification SET state = 'failed', ended_ms = created_ms"
    migrate(databaseUrl, `${givenUp} WHERE state = 'rejected' OR id = 2`)
    await repair()
    expect(heard().sort()).toEqual(['+a', '+b', '+c', '-a', '-b'])
  })

  it('the page of an alert that is older than its messages stays open', async () => {
    const { fire, end, silence, received, databaseUrl } = await running(pager)
    await fire('a', { groupKey: 'one', severity: 'critical', summary: 'a \0 and \\u0000' })
    migrate(databaseUrl, 'DELETE FROM notification_alert; DELETE FROM notification')
    await silence({ forMs: hourMs, label: ['member', 'a'] })
    await fire('b', { groupKey: 'one' })
    await end('b')
    expect(received.at(-1).notification).toMatchObject({ stillFiring: true, firingSeverities: ['critical'] })
  })
})

describe('a silence', () => {
  async function queued(target: object = chat, label?: [string, string]) {
    const fixture = await running(target)
    await fixture.fire('known')
    fixture.respond(down)
    await fixture.end('known')
    await fixture.fire('a')
    await fixture.change('b')
    await fixture.silence({ forMs: 72 * hourMs, label })
    await fixture.repair('nothing')
    return fixture
  }

  it('delays queued messages except ends, for longer than a day', async () => {
    const { heard, wait, reader, respond, repair } = await queued()
    expect(heard()).toEqual(['+known', '-known'])
    expect(await reader.notifiedOf(['a', 'b'])).toMatchObject([{ state: 'waiting' }, { state: 'waiting' }])
    respond(rejected)
    await wait(73 * hourMs)
    await repair()
    expect(heard()).toEqual(['+known', '-known', '+a', '+b'])
  })

  it('applies although the planner has not read it', async () => {
    const fixture = await notifyFixture()
    let isStuck = false
    let rewrites = 0
    fixture.start((writer) => ({
      dropOtherChannels: (ids) => (isStuck ? Promise.reject(new Error('busy')) : writer.dropOtherChannels(ids)),
      rewrite: (change) => writer.rewrite(change).finally(() => rewrites++),
    }))
    fixture.responders.set('hook', down)
    await fixture.alert('a', 'firing')
    await fixture.clock.advance(5_000)
    isStuck = true
    await fixture.silence({ forMs: hourMs })
    fixture.responders.clear()
    await until('the message to be held', async () => {
      await fixture.clock.advance(1_000)
      return fixture.received.length > 0 || rewrites > 0
    })
    expect(fixture.received).toEqual([])
  })

  it('that ends in quiet hours releases its messages after them', async () => {
    const { fire, respond, silence, repair, wait, heard } = await running(chat, {
      quietHours: [{ from: '01:00', to: '03:00' }],
    })
    respond(down)
    await fire('a')
    await silence({ forMs: hourMs })
    await repair('nothing')
    await wait(2 * hourMs)
    expect(heard()).toEqual([])
    await wait(hourMs)
    expect(heard()).toEqual(['+a'])
  })

  it('delays nothing that it does not match', async () => {
    expect((await queued(chat, ['member', 'a'])).heard().sort()).toEqual(['+b', '+known', '-known'])
  })

  it.each([
    [chat, []],
    [webhook, ['-a over']],
  ])('and an end discard the trigger for %j', async (target, late) => {
    const { heard, wait, end } = await queued(target)
    await end('a')
    await wait(73 * hourMs)
    expect(heard().sort()).toEqual(['+b', '+known', ...late, '-known'])
  })

  it('lets Alertmanager have its refreshes, and no new alert with them', async () => {
    const { fire, respond, silence, repair, wait, heard, received } = await running(alertmanager)
    await fire('a', { groupKey: 'one' })
    respond(down)
    await fire('b', { groupKey: 'one' })
    await silence({ forMs: 10 * minuteMs })
    await repair('nothing')
    received.length = 0
    for (const _ of [1, 2, 3]) await wait(minuteMs)
    expect(heard()).toEqual(['+a', '+a', '+a'])
    await wait(10 * minuteMs)
    expect(heard()).toContain('+b')
  })
})

describe.each([
  ['the same group', 'one'],
  ['another group', 'two'],
])('an alert that is replaced in %s', (_, groupKey) => {
  const series = { labels: { member: 'm1' }, groupKey: 'one' }
  const hasNew = ({ notification }) => notification.alerts.some(({ id }) => id === 'new')
  const obstacles = {
    silenced: ({ silence }) => silence({ forMs: 10 * minuteMs, label: ['severity', 'critical'] }),
    retried: ({ respond }) => respond((delivery) => (hasNew(delivery) ? { ...down(), status: 500 } : null)),
    rejected: ({ respond }) => respond((delivery) => (hasNew(delivery) ? rejected() : null)),
  }

  async function replaced(target: object, obstacle: string, whileBlocked: (fixture) => void) {
    const fixture = await running(target)
    await fixture.fire('old', series)
    await obstacles[obstacle](fixture)
    await fixture.alert('new', 'firing', { ...series, groupKey, severity: 'critical' })
    await fixture.end('old')
    for (let minute = 0; minute < 6; minute++) await fixture.wait(minuteMs)
    whileBlocked(fixture)
    await fixture.wait(5 * minuteMs)
    await fixture.repair()
    return fixture
  }

  it.each(Object.keys(obstacles))('stays open at a pager while the replacement is %s', async (obstacle) => {
    const { received } = await replaced(pager, obstacle, ({ heard }) => expect(heard()).toEqual(['+old']))
    const open = new Map<string, string>()
    for (const { action, key, severity } of received.flatMap(({ notification }) => incidentSteps(notification))) {
      if (action === 'resolve') open.delete(key)
      else open.set(key, severity)
      expect(open.size).toBeGreaterThan(0)
    }
    expect([...open.values()]).toEqual(['critical'])
  })

  it.each(Object.keys(obstacles))('stays open at a webhook while the replacement is %s', async (obstacle) => {
    const { heard } = await replaced(webhook, obstacle, ({ heard }) => expect(heard()).toEqual(['+old']))
    expect(heard()).toEqual(['+old', '+new', '-old'])
  })

  it('is refreshed in Alertmanager while the replacement is silenced', async () => {
    const { heard } = await replaced(alertmanager, 'silenced', ({ heard, received, clock }) => {
      expect(new Set(heard())).toEqual(new Set(['+old']))
      expect(clock.nowMs() - received.at(-1).atMs).toBeLessThan(2 * minuteMs)
    })
    expect(heard().indexOf('-old')).toBeGreaterThan(heard().indexOf('+new'))
  })
})

it('ends an alert whose replacement the channel does not receive', async () => {
  const { fire, end, heard } = await running(webhook)
  await fire('old', { labels: { member: 'm1' } })
  await fire('new', { labels: { member: 'm1' }, severity: 'info' })
  await end('old')
  expect(heard()).toEqual(['+old', '-old'])
})

it('does not record a message as sent that had nothing left to say', async () => {
  const { fire, end, reader, heard } = await running(webhook)
  const twin = { fingerprint: 'f', labels: { member: 'm1' } }
  await fire('a', twin)
  await fire('b', twin)
  const [before] = await reader.channelHealth()
  await end('a')
  expect(heard()).toEqual(['+a', '+b'])
  expect(await reader.channelHealth()).toEqual([before])
})

it('remembers for longer than a week that the channel has heard of an alert, but only while that matters', async () => {
  const { fire, end, wait, heard, reader } = await running()
  await fire('a')
  await wait(10 * 24 * hourMs)
  await end('a')
  expect(heard()).toEqual(['+a', '-a'])
  await wait(8 * 24 * hourMs)
  expect(await reader.notifiedOf(['a'])).toEqual([])
})
