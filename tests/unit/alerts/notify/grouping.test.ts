// @module-tag slow

import { describe, expect, it } from 'vitest'
import { fakeChannel, minuteMs, notifyFixture } from './notifyFixture'

/** Each scenario runs minute by minute on a fake clock, and lists the notifications that the channel must receive. */
type Action = 'fire' | 'resolve' | 'silence' | 'acknowledge'
interface Scenario {
  readonly channel?: Record<string, unknown>
  /** Each event is a minute, an action, an alert ID and overrides. All alerts are in one group. */
  readonly events: readonly (readonly [number, Action, string?, Record<string, unknown>?])[]
  readonly minutes: number
  readonly expected: readonly string[]
}

const sameProblem = { annotations: { problem: 'change/1/42' } }
const fiveMinuteInterval = { groupIntervalMs: 5 * minuteMs }
/** These quiet hours are already in effect when a scenario begins, because the fake clock starts at 00:16:40. */
const untilTwo = { quietHours: [{ from: '00:00', to: '02:00' }] }

const scenarios: Record<string, Scenario> = {
  'sends an alert immediately, and its resolution too once the interval has passed': {
    channel: fiveMinuteInterval,
    events: [
      [0, 'fire', 'a'],
      [7, 'resolve', 'a'],
    ],
    minutes: 20,
    expected: ['0m hook firing [a] []', '7m hook resolved [] [a]'],
  },
  'batches the changes within the group interval': {
    channel: fiveMinuteInterval,
    events: [
      [0, 'fire', 'a'],
      [1, 'fire', 'b'],
      [2, 'fire', 'c'],
      [3, 'resolve', 'a'],
    ],
    minutes: 20,
    expected: ['0m hook firing [a] []', '5m hook firing [b c] [a]'],
  },
  'sends an escalation immediately, even after an acknowledgement': {
    channel: fiveMinuteInterval,
    events: [
      [0, 'fire', 'a'],
      [1, 'acknowledge', 'a'],
      [2, 'fire', 'b', { severity: 'critical' }],
      [3, 'fire', 'c'],
    ],
    minutes: 20,
    expected: ['0m hook firing [a] []', '2m hook firing [a b] []', '7m hook firing [a b c] []'],
  },
  'sends a more severe alert immediately after a resolution, but delays one of the same severity': {
    channel: fiveMinuteInterval,
    events: [
      [0, 'fire', 'a'],
      [6, 'resolve', 'a'],
      [7, 'fire', 'b', { severity: 'critical' }],
      [13, 'resolve', 'b'],
      [14, 'fire', 'c', { severity: 'critical' }],
    ],
    minutes: 20,
    expected: [
      '0m hook firing [a] []',
      '6m hook resolved [] [a]',
      '7m hook firing [b] []',
      '13m hook resolved [] [b]',
      '18m hook firing [c] []',
    ],
  },
  'sends a flapping critical alert once per interval': {
    channel: fiveMinuteInterval,
    events: [
      [0, 'fire', 'a'],
      [1, 'fire', 'b', { severity: 'critical' }],
      [2, 'resolve', 'b'],
      [3, 'fire', 'c', { severity: 'critical' }],
    ],
    minutes: 20,
    expected: ['0m hook firing [a] []', '1m hook firing [a b] []', '6m hook firing [a c] [b]'],
  },
  'sends no new message for further symptoms of a notified problem': {
    events: [
      [0, 'fire', 'a', sameProblem],
      [2, 'fire', 'b', sameProblem],
      [3, 'fire', 'c', sameProblem],
      [4, 'resolve', 'c'],
    ],
    minutes: 8,
    expected: ['0m hook firing [a] []'],
  },
  'sends a further symptom that is more severe, or that outlasts the notified one': {
    events: [
      [0, 'fire', 'a', sameProblem],
      [1, 'fire', 'b', sameProblem],
      [2, 'resolve', 'a'],
      [4, 'fire', 'c', { ...sameProblem, severity: 'critical' }],
    ],
    minutes: 6,
    expected: ['0m hook firing [a] []', '2m hook firing [b] [a]', '4m hook firing [b c] []'],
  },
  'delays the first message by the group wait': {
    channel: { ...fiveMinuteInterval, groupWaitMs: 2 * minuteMs },
    events: [
      [0, 'fire', 'a'],
      [1, 'fire', 'b'],
    ],
    minutes: 4,
    expected: ['2m hook firing [a b] []'],
  },
  'sends an alert that resolved during the group wait': {
    channel: { ...fiveMinuteInterval, groupWaitMs: 2 * minuteMs },
    events: [
      [0, 'fire', 'a'],
      [1, 'resolve', 'a'],
    ],
    minutes: 4,
    expected: ['2m hook resolved [] [a]'],
  },
  'reports a partial resolution as changed': {
    events: [
      [0, 'fire', 'a'],
      [0, 'fire', 'b'],
      [3, 'resolve', 'a'],
      [5, 'resolve', 'b'],
    ],
    minutes: 6,
    expected: ['0m hook firing [a b] []', '3m hook changed [b] [a]', '5m hook resolved [] [b]'],
  },
  'repeats an alert that keeps firing': {
    channel: { repeatIntervalMs: 10 * minuteMs },
    events: [
      [0, 'fire', 'a'],
      [25, 'resolve', 'a'],
    ],
    minutes: 60,
    expected: ['0m hook firing [a] []', '10m hook repeat [a] []', '20m hook repeat [a] []', '25m hook resolved [] [a]'],
  },
  'stops repeats after an acknowledgement, but sends the resolution': {
    channel: { repeatIntervalMs: 10 * minuteMs },
    events: [
      [0, 'fire', 'a'],
      [12, 'acknowledge', 'a'],
      [45, 'resolve', 'a'],
    ],
    minutes: 60,
    expected: ['0m hook firing [a] []', '10m hook repeat [a] []', '45m hook resolved [] [a]'],
  },
  'sends no resolution if sendResolved is off': {
    channel: { sendResolved: false },
    events: [
      [0, 'fire', 'a'],
      [3, 'resolve', 'a'],
      [5, 'fire', 'b'],
    ],
    minutes: 10,
    expected: ['0m hook firing [a] []', '5m hook firing [b] []'],
  },
  'keeps the interval of an empty group, so that flapping is throttled': {
    channel: { ...fiveMinuteInterval, sendResolved: false },
    events: [
      [0, 'fire', 'a'],
      [1, 'resolve', 'a'],
      [2, 'fire', 'b'],
      [3, 'resolve', 'b'],
    ],
    minutes: 10,
    expected: ['0m hook firing [a] []', '5m hook resolved [] [b]'],
  },
  'skips alerts below the minimum severity': {
    channel: { minSeverity: 'critical' },
    events: [
      [0, 'fire', 'a'],
      [1, 'fire', 'b', { severity: 'critical' }],
    ],
    minutes: 3,
    expected: ['1m hook firing [b] []'],
  },
  'sends only alerts that match the channel': {
    channel: { matchers: [{ name: 'member', op: '=~', value: 'a|c' }] },
    events: [
      [0, 'fire', 'a'],
      [1, 'fire', 'b'],
      [2, 'fire', 'c'],
    ],
    minutes: 3,
    expected: ['0m hook firing [a] []', '2m hook firing [a c] []'],
  },
  'splits groups by the groupBy labels of the channel': {
    channel: { groupBy: ['member'], ...fiveMinuteInterval },
    events: [
      [0, 'fire', 'a'],
      [1, 'fire', 'b'],
    ],
    minutes: 3,
    expected: ['0m hook firing [a] []', '1m hook firing [b] []'],
  },
  'inhibits an alert while a more severe one of its series fires': {
    channel: fiveMinuteInterval,
    events: [
      [0, 'fire', 'a', { supersededBy: 'b' }],
      [0, 'fire', 'b', { severity: 'critical' }],
      [8, 'resolve', 'b'],
      [9, 'fire', 'a', { supersededBy: null }],
    ],
    minutes: 20,
    expected: ['0m hook firing [b] []', '8m hook resolved [] [b]', '13m hook firing [a] []'],
  },
  'sends the alerts that are still firing when a silence ends': {
    events: [
      [0, 'silence'],
      [1, 'fire', 'a'],
      [2, 'fire', 'b'],
      [3, 'resolve', 'b'],
    ],
    minutes: 40,
    expected: ['30m hook firing [a] []'],
  },
  'mutes resolutions and repeats during a silence': {
    channel: { repeatIntervalMs: 4 * minuteMs },
    events: [
      [0, 'fire', 'a'],
      [1, 'silence'],
      [20, 'resolve', 'a'],
    ],
    minutes: 60,
    expected: ['0m hook firing [a] []', '31m hook resolved [] [a]'],
  },
  'sends all changes when quiet hours end': {
    channel: untilTwo,
    events: [
      [1, 'fire', 'a'],
      [2, 'fire', 'b'],
      [3, 'resolve', 'b'],
    ],
    minutes: 120,
    expected: ['103m hook firing [a] [b]'],
  },
  'sends critical alerts during quiet hours': {
    channel: untilTwo,
    events: [
      [1, 'fire', 'a'],
      [2, 'fire', 'b', { severity: 'critical' }],
    ],
    minutes: 120,
    expected: ['2m hook firing [b] []', '103m hook firing [a b] []'],
  },
  'mutes resolutions and repeats during quiet hours': {
    channel: { quietHours: [{ from: '00:20', to: '01:00' }], repeatIntervalMs: 10 * minuteMs },
    events: [
      [0, 'fire', 'a'],
      [30, 'resolve', 'a'],
    ],
    minutes: 90,
    expected: ['0m hook firing [a] []', '43m hook resolved [] [a]'],
  },
  'sends to Alertmanager immediately and every minute, ignoring the intervals': {
    channel: { target: { kind: 'alertmanager', url: 'http://am.test' }, ...fiveMinuteInterval, groupWaitMs: minuteMs },
    events: [
      [0, 'fire', 'a'],
      [1, 'fire', 'b'],
      [2, 'acknowledge', 'a'],
      [2, 'acknowledge', 'b'],
      [3, 'resolve', 'a'],
      [4, 'resolve', 'b'],
    ],
    minutes: 8,
    expected: [
      '0m hook firing [a] []',
      // A repeat is due exactly on the minute, so it precedes the event of that minute.
      '1m hook repeat [a] []',
      '1m hook firing [a b] []',
      '2m hook repeat [a b] []',
      '3m hook repeat [a b] []',
      '3m hook changed [b] [a]',
      '4m hook repeat [b] [a]',
      '4m hook resolved [] [a b]',
      // The resolution is resent, in case Alertmanager was down.
      '5m hook repeat [] [a b]',
      '6m hook repeat [] [a b]',
      '7m hook repeat [] [a b]',
      '8m hook repeat [] [a b]',
    ],
  },
  'keeps refreshing a silenced alert in Alertmanager, which would otherwise expire it': {
    channel: { target: { kind: 'alertmanager', url: 'http://am.test' } },
    events: [
      [0, 'fire', 'a'],
      [1, 'silence'],
      [1, 'fire', 'b'],
    ],
    minutes: 3,
    expected: ['0m hook firing [a] []', '1m hook repeat [a] []', '2m hook repeat [a] []', '3m hook repeat [a] []'],
  },
  'notifies PagerDuty once all alerts are acknowledged': {
    channel: { target: { kind: 'pagerduty', routingKey: 'k' }, repeatIntervalMs: 10 * minuteMs },
    events: [
      [0, 'fire', 'a'],
      [1, 'fire', 'b'],
      [2, 'acknowledge', 'a'],
      [3, 'acknowledge', 'b'],
      [20, 'resolve', 'a'],
      [21, 'resolve', 'b'],
    ],
    minutes: 30,
    expected: [
      '0m hook firing [a] []',
      '1m hook firing [a b] []',
      '3m hook acknowledged [a b] []',
      '20m hook changed [b] [a]',
      '21m hook resolved [] [b]',
    ],
  },
}

describe('notification grouping', () => {
  it.each(Object.entries(scenarios))('%s', async (_name, { channel = {}, events, minutes, expected }) => {
    const fixture = await notifyFixture([fakeChannel('hook', channel)])
    fixture.start()
    for (let minute = 0; minute < minutes; minute++) {
      for (const [at, action, id = '', overrides = {}] of events) {
        if (at !== minute) continue
        if (action === 'fire') await fixture.alert(id, 'firing', { groupKey: 'g', ...overrides })
        if (action === 'resolve') await fixture.alert(id, 'resolved')
        if (action === 'silence') await fixture.silence({ forMs: 30 * minuteMs })
        if (action === 'acknowledge') await fixture.operator.acknowledgeAlert(id, { by: 'ann', note: '' })
      }
      // Results are compared by the minute, so the polls in the middle of each minute are skipped.
      await fixture.clock.advance(4_000)
      fixture.clock.skipTime(minuteMs - 6_000)
      await fixture.clock.advance(2_000)
    }
    expect(fixture.summaries()).toEqual(expected)
  })
})
