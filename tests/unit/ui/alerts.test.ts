import { describe, expect, it } from 'vitest'
import { acknowledgementText, deliveryText, groupDeliveryText } from '@/app/_screens/alerts/deliveryText'
import { alertSeries, chartSpan } from '@/app/_screens/alerts/prepareAlertChart'
import {
  alertDurationText,
  alertLabelsText,
  alertSummaryText,
  alertsSummary,
  sortAlerts,
} from '@/app/_screens/alerts/prepareAlerts'
import { causeHref } from '@/lib/contract/plain'
import { alertOf, backtestOf } from './alertFixtures'

const nowMs = Date.parse('2026-11-28T12:20:00.000Z')
const summaryOf = (input: Partial<Parameters<typeof alertsSummary>[0]>) =>
  alertsSummary({ cluster: 'prod', firing: [], pending: 0, silences: [], channels: undefined, nowMs, ...input })

describe('the alerts summary', () => {
  it('is ok when nothing fires', () => {
    expect(summaryOf({})).toEqual({ tone: 'ok', sentence: 'No alerts are firing on prod', reasons: '' })
  })

  it('is not green while an alert is pending', () => {
    expect(summaryOf({ pending: 1 })).toMatchObject({ tone: 'info', reasons: '1 pending. ' })
  })

  it('takes the tone of the most severe alert and counts each severity', () => {
    const summary = summaryOf({ firing: [alertOf(), alertOf({ id: 'a2', severity: 'critical' })] })
    expect(summary.tone).toBe('critical')
    expect(summary.sentence).toBe('2 alerts firing on prod')
    expect(summary.reasons).toMatch(/1 critical since .*, 1 warning since /)
  })

  it('does not count silenced or inhibited alerts as firing', () => {
    const summary = summaryOf({
      firing: [alertOf({ silencedBy: 's1' }), alertOf({ id: 'a2', supersededBy: 'a3' })],
    })
    expect(summary).toMatchObject({ tone: 'ok', sentence: 'No alerts are firing on prod' })
    expect(summary.reasons).toContain('1 silenced')
  })

  it('notes when no channel is enabled', () => {
    expect(summaryOf({ channels: [] }).reasons).toContain('No notification channel is enabled')
    expect(summaryOf({ channels: undefined }).reasons).not.toContain('Nobody')
  })
})

describe('the order of alerts', () => {
  it('is by severity, then newest first, with suppressed alerts last', () => {
    const alerts = [
      alertOf({ id: 'old', startsAt: '2026-11-28T10:00:00.000Z' }),
      alertOf({ id: 'silenced', severity: 'critical', silencedBy: 's' }),
      alertOf({ id: 'new', startsAt: '2026-11-28T12:00:00.000Z' }),
      alertOf({ id: 'critical', severity: 'critical', startsAt: '2026-11-28T09:00:00.000Z' }),
      alertOf({ id: 'info', severity: 'info' }),
    ]
    expect(sortAlerts(alerts).map(({ id }) => id)).toEqual(['critical', 'new', 'old', 'info', 'silenced'])
  })
})

describe('the texts of an alert', () => {
  const sent = (channel: string, at: string) => ({ channel, at, state: 'sent' as const })
  it.each<[string, Parameters<typeof alertOf>[0], RegExp]>([
    ['nothing sent', {}, /^Not sent$/],
    ['one sent', { notified: [sent('#oncall', '2026-11-28T12:11:00.000Z')] }, /^Sent to #oncall at \d\d:\d\d:\d\d$/],
    [
      'several sent: the newest',
      { notified: [sent('a', '2026-11-28T12:11:00.000Z'), sent('b', '2026-11-28T12:12:00.000Z')] },
      /^Sent to b and a at \d\d:\d2:00$/,
    ],
    [
      'waiting',
      { notified: [{ channel: 'pager', at: '2026-11-28T12:11:00.000Z', state: 'waiting' }] },
      /^Queued for pager$/,
    ],
    [
      'a failure comes first',
      {
        notified: [
          sent('a', '2026-11-28T12:11:00.000Z'),
          { channel: 'pager', at: '2026-11-28T12:11:00.000Z', state: 'failed' },
        ],
      },
      /^Could not be sent to pager\. Sent to a at /,
    ],
    [
      'no channel',
      { unsent: [{ channel: null, reason: 'no-channel', at: null }] },
      /^Not sent: no channel is enabled$/,
    ],
    [
      'a silence that lasts',
      { unsent: [{ channel: null, reason: 'silence', at: '2026-11-28T23:00:00.000Z' }] },
      /^Silenced until /,
    ],
    [
      'a silence that is over',
      { unsent: [{ channel: null, reason: 'silence', at: '2026-11-28T01:00:00.000Z' }] },
      /^Not sent: it was silenced$/,
    ],
    [
      'a receiver that is down',
      {
        notified: [{ channel: 'pager', at: '2026-11-28T12:11:00.000Z', state: 'waiting' }],
        unsent: [{ channel: 'pager', reason: 'retry', at: '2026-11-28T12:20:30.000Z' }],
      },
      /^Sending to pager failed, next attempt at \d\d:\d0:30$/,
    ],
  ])('describe the delivery status: %s', (_what, overrides, expected) => {
    expect(deliveryText(alertOf(overrides), nowMs)).toMatch(expected)
  })

  it('count the sent and acknowledged alerts of a group', () => {
    const at = '2026-11-28T12:11:00.000Z'
    const later = alertOf({ unsent: [{ channel: 'a', reason: 'scheduled', at: '2026-11-28T12:25:07.000Z' }] })
    const group = [later, later, alertOf({ notified: [sent('a', at)], acknowledged: { at, by: 'ana', note: '' } })]
    expect(groupDeliveryText(group, nowMs)).toMatch(/^1 of 3 sent, next notification at \d\d:\d\d:07$/)
    expect(groupDeliveryText([later, later], nowMs)).toMatch(/^Will be sent to a at \d\d:\d\d:07$/)
    expect(acknowledgementText(group, nowMs)).toMatch(/^1 of 3 acknowledged by ana at /)
  })

  it.each(['waiting', 'failed'] as const)('do not count an alert as sent while it is %s for a channel', (state) => {
    const at = '2026-11-28T12:11:00.000Z'
    const partly = alertOf({ notified: [sent('a', at), { channel: 'b', at, state }] })
    const whole = alertOf({ notified: [sent('a', at), sent('b', at)] })
    expect(groupDeliveryText([partly, whole], nowMs)).toBe('1 of 2 sent')
  })

  it('give the firing duration', () => {
    expect(alertDurationText(alertOf(), nowMs)).toBe('10 min')
    expect(alertDurationText(alertOf({ endsAt: '2026-11-28T12:12:30.000Z' }), nowMs)).toBe('2 min 30 s')
  })

  it('omit the labels that are shown elsewhere', () => {
    expect(alertLabelsText({ alertname: 'x', cluster: 'prod', severity: 'warning', member: 'etcd-1', To: '8f' })).toBe(
      'etcd-1, To 8f',
    )
  })

  it('link to the screen that shows the cause', () => {
    const href = (labels: Record<string, string>) => causeHref('prod eu', alertOf({ labels }))?.href
    expect(href({ kind: 'Deployment', namespace: 'shop', name: 'web' })).toBe(
      '/c/prod%20eu/workloads/Deployment/shop/web',
    )
    expect(href({ kind: 'Node', name: 'n1' })).toBe('/c/prod%20eu/workloads/Node/-/n1')
    expect(href({ resource: 'secrets', namespace: 'shop', name: 'db' })).toBe(
      '/c/prod%20eu/history?resource=secrets&namespace=shop&name=db',
    )
    expect(href({ member: 'etcd-1' })).toBe('/c/prod%20eu/members')
    expect(href({})).toBeUndefined()
  })
})

describe('the chart of an alert', () => {
  it('covers at least 30 minutes, mostly before the alert, and is stable for a minute', () => {
    const span = chartSpan(alertOf(), nowMs)
    expect(span.toMs - span.fromMs).toBe(50 * 60_000)
    expect(chartSpan(alertOf(), nowMs - 30_000)).toEqual(span)
    expect(chartSpan(alertOf({ activeAt: '2026-11-28T12:19:00.000Z' }), nowMs).fromMs).toBe(nowMs - 30 * 60_000)
  })

  it('draws only the series of the alert', () => {
    const result = backtestOf({
      series: [
        { labels: { member: 'etcd-1' }, points: [[1, 2]] },
        { labels: { member: 'etcd-2' }, points: [[1, 3]] },
      ],
    })
    expect(alertSeries(alertOf(), result).map(({ name }) => name)).toEqual(['etcd-1'])
    expect(alertSeries(alertOf({ labels: {} }), result)).toEqual([])
  })
})

it.each([
  ['prod: quorum lost', 'Quorum lost'],
  ['prod: m1 has no leader', 'm1 has no leader'],
  ['prod: alpha has no leader', 'alpha has no leader'],
])('shows the summary %j as %j', (summary, shown) => {
  expect(alertSummaryText(alertOf({ summary, labels: { member: 'alpha' } }))).toBe(shown)
})
