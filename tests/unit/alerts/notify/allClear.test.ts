// @module-tag slow

import { describe, expect, it } from 'vitest'
import { lateNote } from '@/lib/alerts/notify/message/lateNote'
import { bodyText, messageText } from '@/lib/alerts/notify/message/messageText'
import { customBody } from '@/lib/alerts/notify/senders/customBody'
import { incidentSteps } from '@/lib/alerts/notify/senders/incident'
import { startHttpReceiver } from '@/tests/support/alerts/httpReceiver'
import { alertOf, deliver, deliveryOf, firedMs } from './messageFixture'
import { fakeChannel, minuteMs, notifyFixture } from './notifyFixture'

const slack = { kind: 'slack', url: 'http://receiver.test/' }

describe('the end of a critical alert', () => {
  async function afterCriticalEnds(channel, rule: string) {
    const fixture = await notifyFixture([channel], async () => [])
    const shared = { rule, groupKey: 'g', labels: { incident: 'i1' } }
    fixture.start()
    await fixture.alert('warning', 'firing', { ...shared, supersededBy: 'critical' })
    await fixture.alert('critical', 'firing', { ...shared, severity: 'critical' })
    await fixture.clock.advance(minuteMs + 7_000)
    await fixture.refresh('warning', { supersededBy: null })
    await fixture.alert('critical', 'resolved')
    await fixture.clock.advance(minuteMs)
    return fixture
  }

  it('is sent together with the warning that it has inhibited', async () => {
    const { received } = await afterCriticalEnds(fakeChannel('hook'), 'etcdIncident')
    expect(received.map(({ notification: { reason, stillFiring } }) => [reason, stillFiring])).toEqual([
      ['firing', true],
      ['changed', true],
    ])
  })

  it('keeps the incident of a pager open for the rest, pages for a relapse, and closes everything', async () => {
    const pager = fakeChannel('pager', { target: { kind: 'pagerduty', routingKey: 'k'.repeat(32) } })
    const fixture = await afterCriticalEnds(pager, 'etcdIncident')
    const open = new Set<string>()
    const pagesAmong = () =>
      fixture.received
        .splice(0)
        .flatMap(({ notification }) => incidentSteps(notification))
        .flatMap(({ action, key, severity }) => {
          if (action === 'resolve') open.delete(key)
          return action === 'resolve' || open.has(key) ? [] : open.add(key) && severity
        })
    expect([pagesAmong(), open.size]).toEqual([['critical'], 1])
    const relapse = { rule: 'etcdIncident', groupKey: 'g', labels: { incident: 'i1' }, severity: 'critical' as const }
    await fixture.alert('relapse', 'firing', relapse)
    await fixture.clock.advance(minuteMs)
    expect([pagesAmong(), open.size]).toEqual([['critical'], 1])
    await fixture.alerts(['relapse', 'warning'], 'resolved')
    await fixture.clock.advance(minuteMs)
    expect([pagesAmong(), open.size]).toEqual([[], 0])
  })

  it('closes the critical incident of a pager if only a warning that has joined it remains', async () => {
    const pager = fakeChannel('pager', { target: { kind: 'pagerduty', routingKey: 'k'.repeat(32) } })
    const fixture = await notifyFixture([pager], async () => [])
    fixture.start()
    const incident = { rule: 'etcdIncident', labels: { incident: 'i1' }, severity: 'critical' }
    await fixture.alert('incident', 'firing', { ...incident, groupKey: 'g' })
    await fixture.alert('joined', 'firing', { rule: 'etcdDatabaseHighFragmentationRatio', groupKey: 'g' })
    await fixture.clock.advance(minuteMs)
    fixture.received.splice(0)
    await fixture.alert('incident', 'resolved')
    await fixture.clock.advance(10 * minuteMs)
    const steps = fixture.received.flatMap(({ notification }) => incidentSteps(notification))
    expect(steps.map(({ action, severity }) => `${action} ${severity}`)).toContain('resolve critical')
  })
})

it('sends nothing again for the acknowledgement of an alert that has ended', async () => {
  const fixture = await notifyFixture()
  fixture.start()
  await fixture.alert('a', 'firing')
  await fixture.clock.advance(minuteMs)
  await fixture.alert('a', 'resolved')
  await fixture.clock.advance(minuteMs)
  await fixture.operator.acknowledgeAlert('a', { by: 'ada', note: '' })
  await fixture.clock.advance(10 * minuteMs)
  expect(fixture.received.map(({ notification }) => notification.reason)).toEqual(['firing', 'resolved'])
})

describe('a resolution', () => {
  const ended = (annotations = {}) => alertOf('rollout', { firing: false, endsMs: firedMs + 9 * minuteMs, annotations })
  const resolutionOf = (alert, stillFiring = false) => {
    const delivery = deliveryOf([alert])
    return { ...delivery, notification: { ...delivery.notification, reason: 'resolved', stillFiring } }
  }
  async function posted(kind: string, delivery) {
    const receiver = await startHttpReceiver()
    await deliver(fakeChannel('channel', { target: { kind, url: receiver.url } }), delivery)
    return JSON.parse(receiver.requests[0].body)
  }

  it.each([
    [true, 'firing'],
    [false, 'resolved'],
  ])('that leaves other alerts of its group firing (%s) has the status %s', async (stillFiring, status) => {
    const delivery = resolutionOf(ended(), stillFiring)
    expect(await posted('webhook', delivery)).toMatchObject({ status, alerts: [{ status: 'resolved' }] })
    expect(customBody('{"state":"{{ status }}"}', fakeChannel('hook'), delivery)).toBe(`{"state":"${status}"}`)
  })

  it('of a cluster that was disconnected closes the alert, but is neither green nor dated', async () => {
    const delivery = resolutionOf(ended({ end_reason: 'not-recorded' }))
    const { text, attachments } = await posted('slack', delivery)
    expect(text).toBe('[CLOSED] prod: rollout failed (the cluster is no longer recorded)')
    expect(attachments).toMatchObject([{ color: '#888888', text: expect.stringMatching(/^Since .*Nothing shows/) }])
    expect(await posted('webhook', delivery)).toMatchObject({
      status: 'resolved',
      alerts: [{ status: 'resolved', annotations: { end_reason: 'not-recorded' } }],
    })
    expect(incidentSteps(delivery.notification).map(({ action }) => action)).toEqual(['resolve', 'resolve', 'resolve'])
  })

  it('of a problem that has ended stays green', async () => {
    const { text, attachments } = await posted('slack', resolutionOf(ended()))
    expect([text.split(' ')[0], attachments[0].color]).toEqual(['[RESOLVED]', '#2e7d32'])
  })
})

describe('a message that waited for its receiver', () => {
  async function textAfter(target, waitedMs: number, hasEnded: boolean) {
    const channel = fakeChannel('channel', { target })
    const fixture = await notifyFixture([channel])
    await fixture.alert('a', hasEnded ? 'resolved' : 'firing')
    const delivery = deliveryOf([alertOf('a')])
    const times = { createdMs: fixture.startMs, nowMs: fixture.startMs + waitedMs }
    const late = await lateNote(fixture.reader, channel, delivery.notification, times)
    const message = messageText(channel, { ...delivery, late })
    return `${message.title}\n${bodyText(message)}`
  }

  it.each([
    [true, 'Its alert has ended since.'],
    [false, 'Its alert still fires.'],
  ])('says in a chat when it was due, and whether it is over (%s)', async (hasEnded, outcome) => {
    expect(await textAfter(slack, 8 * minuteMs, hasEnded)).toContain(
      ` (delayed)\nDelayed: This message was due 8 min ago. ${outcome}`,
    )
  })

  it.each([
    ['for seconds', slack, 20_000],
    ['for a webhook', { kind: 'webhook', url: 'http://receiver.test/' }, 8 * minuteMs],
  ])('stays as it is if it waited %s', async (_, target, waitedMs) => {
    expect(await textAfter(target, waitedMs, false)).not.toMatch(/delayed/i)
  })
})
