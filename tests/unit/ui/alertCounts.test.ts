import { expect, it } from 'vitest'
import { newChannel } from '@/app/_screens/alerts/channels/channelDraft'
import { receivesText } from '@/app/_screens/alerts/channels/receivesText'
import { alertsSummary } from '@/app/_screens/alerts/prepareAlerts'
import { countedAlerts } from '@/lib/format/severity'
import { alertOf } from './alertFixtures'

const changes = Array.from({ length: 50 }, (_, at) => alertOf({ ruleId: 'r2', changeId: `${at}` }))

it('counts a rule about changes once per cluster, and no suppressed alert', () => {
  const firing = [{ ...changes[0], silencedBy: 's' }, ...changes, alertOf(), alertOf(), alertOf({ supersededBy: 'a' })]
  expect(countedAlerts(firing)).toHaveLength(3)
  expect(countedAlerts([...firing, { ...changes[0], cluster: 'test' }])).toHaveLength(4)
  expect(
    alertsSummary({ cluster: 'prod', firing, pending: 0, silences: [], channels: undefined, nowMs: 0 }),
  ).toMatchObject({
    sentence: '3 alerts firing on prod',
    reasons: expect.stringMatching(/^3 warnings since .* A rule about changes counts once\./),
  })
})

it.each([
  ['a change', { changeId: 'e1-2', change: { at: '2026-11-28T12:00:00.000Z', atSource: 'observed', author: 'ada' } }],
  ['a grant in etcd', { labels: { auth_change: '7' } }],
])('keeps the critical notice of %s out of the headline, but not an alert', (_, fields) => {
  const notice = alertOf({ ruleId: 'r2', severity: 'critical', ...fields })
  const headline = (...firing) =>
    alertsSummary({ cluster: 'prod', firing, pending: 0, silences: [], channels: undefined, nowMs: 0 })
  expect(headline(notice)).toMatchObject({ tone: 'ok', sentence: 'No alerts are firing on prod' })
  expect(headline(notice, alertOf())).toMatchObject({ tone: 'warn', sentence: '1 alert firing on prod' })
})

it.each([
  [{}, 'the warnings and critical alerts of every enabled rule, on all clusters.'],
  [
    { minSeverity: 'info', matchers: [{ name: 'cluster', op: '=', value: 'prod' }] },
    'all alerts of every enabled rule, if they match cluster="prod".',
  ],
  [
    { rules: { mode: 'only', names: ['etcdUnexplainedLeaderChurn'] } },
    'critical alerts of the rule “Leader churn” on all clusters, and no other alerts.',
  ],
  [{ matchers: [{ name: 'alertname', op: '!=', value: 'etcdAlarm' }] }, 'every enabled rule, if they match'],
  [{ rules: { mode: 'except', names: ['a', 'b'] } }, 'every enabled rule except the rules “a” and “b”'],
  [{ rules: { mode: 'only', names: [] } }, 'receives nothing'],
  [{ enabled: false }, 'receives nothing'],
])('says what a channel with %j receives', (settings, text) => {
  expect(receivesText({ ...newChannel, ...settings })).toContain(text)
})
