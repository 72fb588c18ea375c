import { describe, expect, it } from 'vitest'
import { ApiProblem } from '@/app/_client/apiProblem'
import {
  channelFilterText,
  channelState,
  deliveryProblemText,
  lastSentText,
} from '@/app/_screens/alerts/channels/channelColumns'
import {
  bodyOf,
  destinationText,
  draftOf,
  formatInterval,
  newChannel,
  parseIntervalMs,
} from '@/app/_screens/alerts/channels/channelDraft'
import { channelsSummary } from '@/app/_screens/alerts/channels/channelsSummary'
import { mistypedCluster } from '@/app/_screens/alerts/mistypedCluster'
import { silencedCountText, silenceTimeText } from '@/app/_screens/alerts/silences/silenceColumns'
import {
  bodyOf as bodyOfSilence,
  draftOf as draftOfSilence,
  labelsOfParam,
  labelsToSilence,
  matchersText,
  newSilence,
  silenceScopes,
} from '@/app/_screens/alerts/silences/silenceDraft'
import { errorForField } from '@/app/_ui/FormParts'
import { type Channel, channelInput, type Silence, silenceInput } from '@/lib/contract'
import { compileMatchers } from '@/lib/contract/alerts/labelMatch'

const nowMs = Date.parse('2026-11-28T12:00:00.000Z')

function channel(overrides: Partial<Channel> = {}, health: Partial<Channel['health']> = {}): Channel {
  return {
    ...channelInput.parse({ name: 'ops', target: { kind: 'webhook', url: 'https://a.example/hook' } }),
    id: 'channel-1',
    source: 'database',
    readOnly: false,
    secretSet: true,
    health: {
      state: 'ok',
      lastSentAt: '2026-11-28T11:59:00.000Z',
      lastErrorAt: null,
      lastError: null,
      waiting: 0,
      rejected: 0,
      failed: 0,
      nextTryAt: null,
      ...health,
    },
    createdAt: '2026-11-28T11:00:00.000Z',
    updatedAt: '2026-11-28T11:00:00.000Z',
    ...overrides,
  }
}

describe('the channel form', () => {
  it('round-trips a channel without its secrets', () => {
    const shown = channel({
      target: { kind: 'email', host: 'm.example', port: 25, tls: 'none', from: 'a@b.org', to: ['c@d.org', 'e@f.org'] },
      quietHours: [{ days: [1], from: '22:00', to: '07:00', timeZone: 'Europe/Berlin', exceptCritical: false }],
      matchers: [{ name: 'member', op: '=~', value: 'etcd-.*' }],
      template: { title: '{{ rule }}' },
    })
    const { id, source, readOnly, secretSet, health, createdAt, updatedAt, ...input } = shown
    expect(channelInput.parse(bodyOf(draftOf(shown)))).toEqual(input)
  })

  it('omits empty fields, empty matchers and the fields of other kinds', () => {
    const target = { url: 'https://a.example', secret: '', host: 'm.example' }
    expect(bodyOf({ ...newChannel, target, matchers: [{ name: '', op: '=', value: '' }] })).toMatchObject({
      target: { kind: 'webhook', url: 'https://a.example' },
      matchers: [],
      template: {},
      groupIntervalMs: 300_000,
      repeatIntervalMs: 14_400_000,
    })
  })

  it('sends unparsable values, so that the server reports the field', () => {
    const parsed = channelInput.safeParse(
      bodyOf({ ...newChannel, name: 'x', target: { url: 'https://a.example' }, groupWait: 'soon' }),
    )
    expect(parsed.error?.issues[0]?.path).toEqual(['groupWaitMs'])
  })

  it.each<[string, number | null]>([
    ['0 s', 0],
    ['30s', 30_000],
    ['5 min', 300_000],
    ['5m', 300_000],
    ['4 h', 14_400_000],
    ['2 d', 172_800_000],
    ['5', null],
    ['soon', null],
  ])('parses %s as %s milliseconds', (text, ms) => {
    expect(parseIntervalMs(text)).toBe(ms)
  })

  it.each([0, 1_000, 90_000, 300_000, 14_400_000, 172_800_000])('round-trips an interval of %s ms', (ms) => {
    expect(parseIntervalMs(formatInterval(ms))).toBe(ms)
  })

  it('shows an error at its field and at the parents of that field', () => {
    const problem = new ApiProblem({ status: 400, code: 'BAD_REQUEST', parameter: 'target.url', detail: 'no' })
    expect(['target.url', 'target', 'name', 'target.u'].map((field) => errorForField(problem, field))).toEqual([
      'no',
      'no',
      null,
      null,
    ])
  })
})

describe('a channel in the list', () => {
  it.each<[string, Channel, string, string]>([
    ['reached', channel(), 'Working', ''],
    ['not used', channel({}, { state: 'unknown', lastSentAt: null }), 'Not used yet', ''],
    ['off', channel({ enabled: false }, { state: 'failing' }), 'Off', ''],
    [
      'failing',
      channel(
        {},
        {
          state: 'failing',
          lastError: 'a.example refuses.',
          waiting: 2,
          failed: 1,
          nextTryAt: '2026-11-28T12:00:09.000Z',
        },
      ),
      'Failing',
      'a.example refuses, 2 messages queued, retry in 9 s, 1 message dropped',
    ],
    [
      'reached, but has rejected a message',
      channel({}, { state: 'failing', lastError: 'a.example returned HTTP 413.', waiting: 3, rejected: 1 }),
      'Failing',
      'a.example returned HTTP 413, 1 message not accepted yet, 2 messages queued',
    ],
  ])('shows the state when it is %s', (_what, one, label, problemText) => {
    expect(channelState(one).label).toBe(label)
    if (one.enabled) expect(deliveryProblemText(one, nowMs)).toBe(problemText)
  })

  it('shows its filters and destination', () => {
    expect(channelFilterText(channel())).toBe('warning and up')
    expect(channelFilterText(channel({ minSeverity: 'critical', quietHours: [newHoursOf()] }))).toBe(
      'critical only, quiet hours',
    )
    expect(destinationText(channel())).toBe('https://a.example/hook')
    expect(destinationText(channel({ target: { kind: 'email', to: ['a@b.org', 'c@d.org'] } }))).toBe('a@b.org, c@d.org')
    expect(lastSentText(channel({}, { lastSentAt: null }), nowMs)).toBe('nothing sent yet')
  })

  it('is named in the summary if it is failing', () => {
    expect(channelsSummary([])).toMatchObject({ tone: 'warn', sentence: 'No channel is enabled' })
    expect(channelsSummary([channel()])).toMatchObject({ tone: 'ok', sentence: '1 channel is enabled', reasons: '' })
    const failing = channel({}, { state: 'failing', lastError: 'a.example refuses.', waiting: 1 })
    expect(channelsSummary([channel(), failing])).toMatchObject({
      tone: 'critical',
      sentence: '1 channel is failing',
      reasons: 'Open ops to see the error. 1 message queued. ',
    })
  })
})

function newHoursOf() {
  return { days: [], from: '22:00', to: '07:00', timeZone: 'UTC', exceptCritical: true }
}

describe('a silence', () => {
  const silence: Silence = {
    id: 's',
    matchers: [{ name: 'member', op: '=~', value: 'etcd-[12]' }],
    author: 'ann',
    reason: 'repair',
    startsAt: '2026-11-28T11:00:00.000Z',
    endsAt: '2026-11-28T13:00:30.000Z',
    createdAt: '2026-11-28T11:00:00.000Z',
    updatedAt: '2026-11-28T11:00:00.000Z',
    state: 'active',
    matched: 2,
  }

  it('keeps its times to the second when edited, in any time zone', () => {
    expect(silenceInput.parse(bodyOfSilence(draftOfSilence(silence)))).toEqual({
      matchers: silence.matchers,
      author: 'ann',
      reason: 'repair',
      startsAt: silence.startsAt,
      endsAt: silence.endsAt,
    })
  })

  it('starts now and lasts an hour when it is renewed after it expired', () => {
    const body = bodyOfSilence(draftOfSilence({ ...silence, state: 'expired' }))
    expect(body).toEqual({ matchers: silence.matchers, author: 'ann', reason: 'repair', endsAt: '+1h' })
  })

  it.each([
    [{}, { 'one rule': 'alertname="Chosen" cluster="prod"', 'this cluster': 'cluster="prod"' }],
    [
      { alertname: 'etcdNoLeader', cluster: 'test', member: 'm1' },
      {
        'this alert': 'alertname="etcdNoLeader" cluster="test" member="m1"',
        'this rule': 'alertname="etcdNoLeader" cluster="test"',
        'this cluster': 'cluster="test"',
      },
    ],
    [
      { cluster: 'prod', incident: '7' },
      {
        'this incident': 'cluster="prod" incident="7"',
        'one rule': 'alertname="Chosen" cluster="prod"',
        'this cluster': 'cluster="prod"',
      },
    ],
  ])('offers its scopes for the labels %j', (labels, expected) => {
    const scopes = silenceScopes(labels, 'prod', 'Chosen')
    expect(Object.fromEntries(scopes.map(({ label, matchers }) => [label, matchersText(matchers)]))).toEqual(expected)
  })

  it("covers the next change of an alert's key, and no other key", () => {
    const alert = { rule: 'Flags', cluster: 'prod', labels: { key: '/flags/a', revision: '41' }, annotations: {} }
    const matches = compileMatchers(newSilence(labelsToSilence(alert, 1)).matchers)
    const next = (key: string) => ({ alertname: 'Flags', cluster: 'prod', key, revision: '42' })
    expect([matches(next('/flags/a')), matches(next('/flags/b'))]).toEqual([true, false])
  })

  it.each([
    [1, {}, { member: 'a' }],
    [1, { member_display_name: 'a@host' }, { member: 'a', member_id: '1f' }],
    [2, {}, {}],
  ])('names the member of %i alerts with %j as %j', (count, annotations, own) => {
    const alert = { rule: 'etcdNoLeader', cluster: 'prod', labels: { member: 'a', member_id: '1f' }, annotations }
    expect(labelsToSilence(alert, count)).toEqual({ alertname: 'etcdNoLeader', cluster: 'prod', ...own })
  })

  it('matches the labels of an alert, except for empty ones', () => {
    const draft = newSilence({ alertname: 'etcdNoLeader', member: 'etcd-1', zone: '' })
    expect(matchersText(draft.matchers)).toBe('alertname="etcdNoLeader" member="etcd-1"')
    expect(bodyOfSilence(draft)).toMatchObject({ endsAt: '+1h' })
    expect(bodyOfSilence(draft)).not.toHaveProperty('startsAt')
  })

  it.each([
    ['{"a":"b","c":1}', { a: 'b' }],
    ['[1]', {}],
    ['null', {}],
    ['{', {}],
  ])('parses the labels in the URL parameter %s', (text, labels) => {
    expect(labelsOfParam(text)).toEqual(labels)
  })

  it('shows the remaining time and the number of silenced alerts', () => {
    expect(silenceTimeText(silence, nowMs)).toBe('1 h 1 min left')
    expect(silenceTimeText({ ...silence, state: 'expired' }, nowMs)).toBe('')
    expect(silencedCountText(0)).toBe('none')
    expect(silencedCountText(1)).toBe('1 alert now')
  })
})

it.each([
  ['=', 'prod', null],
  ['=', 'porod', 'No cluster is named porod. The clusters are prod, staging.'],
  ['!~', 'prod|stagign', 'No cluster is named stagign. The clusters are prod, staging.'],
  ['=~', 'pr.*', null],
  ['=~', 'po.*', 'No cluster matches this pattern.'],
])('checks the matcher cluster %s %s', (op, value, fault) => {
  expect(mistypedCluster({ name: 'cluster', op, value }, ['prod', 'staging'], { compileMatchers })).toBe(fault)
})
