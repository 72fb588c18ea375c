import { expect, it } from 'vitest'
import { requirements, violationsOf } from './support/outages/oracle'
import { namesOf, undisturbed } from './support/outages/schedule'

/** A requirement that nothing can break proves nothing, so each has a transcript that it must reject. */

const startMs = Date.UTC(2026, 10, 22, 13)
const timeOf = (second: number | null) => (second === null ? null : new Date(startMs + second * 1_000).toISOString())

const down = (name: string, from: number, to: number | null = null) => ({
  id: `member ${name}`,
  kind: 'down',
  members: [name],
  from: timeOf(from),
  to: timeOf(to),
})
const noQuorum = (from: number, to: number | null = null) => ({
  ...down('', from, to),
  id: 'quorum-lost',
  kind: 'quorum',
  members: [],
})

/** The requests that all four channels get for one message. The title is about the first fault. */
function message(at: number, status: string, faults, options = {}) {
  const { severity = 'warning', mark, key = severity, state, labels: own, annotations: more, ...rest } = options
  const { channels = ['chat', 'webhook', 'pager', 'alertmanager'], text = '', ...fields } = rest
  const isFiring = status === 'firing'
  const title = `[${mark ?? (isFiring ? severity : 'RESOLVED')}] prod: trouble`
  const labels = { alertname: 'etcdIncident', incident: 'one', severity, ...own }
  const times = { began_at: faults[0]?.from, ended_at: faults[0]?.to ?? undefined }
  const annotations = { summary: 'prod: trouble', ...times, ...more }
  const alert = { id: severity, status, labels, annotations, ...fields }
  const titleFaults = faults.slice(0, 1).map(({ id }) => id)
  const nowMs = startMs + at * 1_000
  const bodies = {
    chat: { text: title, attachments: [] },
    webhook: {
      status,
      title,
      text,
      reason: mark ? 'updated' : status,
      groupKey: 'one',
      alerts: [{ ...alert, state: { faults, titleFaults, ...state } }],
    },
    pager: { event_action: isFiring ? 'trigger' : 'resolve', dedup_key: key, payload: { severity, group: 'one' } },
    alertmanager: [{ labels, annotations, endsAt: timeOf(isFiring ? at + 240 : at) }],
  }
  return channels.map((channel) => {
    return { at, nowMs, channel, key: `${at}`, body: JSON.stringify(bodies[channel]), isAccepted: true }
  })
}

const crash = { kind: 'crash', member: 'm1', from: 30, to: 600 }
const second = { kind: 'crash', member: 'm2', from: 100, to: 400 }
const page = (options = {}) => message(55, 'firing', [down('m1', 30)], options)
const end = (options = {}, at = 660) => message(at, 'resolved', [down('m1', 30, 600)], options)
const update = (at: number, faults, options = {}) => message(at, 'firing', faults, { mark: 'UPDATE', ...options })
const step = { faults: ['member m1'], members: ['m1'], pausesMember: false, caution: null }

const runOf = (messages, faults = [crash], size = 3, failures = []) => ({
  truth: undisturbed(namesOf(size), faults),
  startMs,
  requests: messages.flat(),
  failures,
})

it('accepts a true page and its resolution', () => {
  expect(violationsOf(runOf([page({ state: { step, healthyMembers: 2 } }), end()]))).toEqual([])
})

const critical = { severity: 'critical' }
const broken = {
  earlyStandDowns: runOf([page(), end({}, 300)]),
  earlyResolutions: runOf(
    [130, 200].map((at) => message(at, at === 130 ? 'firing' : 'resolved', [], critical)),
    [crash, second],
  ),
  unannouncedEnds: runOf([end()]),
  wrongClosures: runOf([page(), end({ annotations: { end_reason: 'subject-gone', removed_members: 'm1' } })]),
  unreportedFaults: runOf([page({ channels: ['chat', 'webhook', 'pager'] }), end()]),
  falseAllClears: runOf([page(), end()], [crash, { ...second, to: 900 }], 5),
  falseStates: runOf([page(), update(430, [down('m1', 30), noQuorum(100)]), end()], [crash, second]),
  outdatedTitles: runOf([page(), update(430, [noQuorum(100, 400), down('m1', 30)]), end()], [crash, second]),
  falseSteps: runOf([page({ state: { step: { ...step, members: ['m1', 'm2'] } } }), end()]),
  unsafeSteps: runOf([page({ state: { step: { ...step, pausesMember: true } } }), end()]),
  wrongTimes: runOf([page(), message(660, 'resolved', [noQuorum(100, 600)])], [crash, second]),
  falseForecasts: runOf([
    page(),
    end(),
    message(700, 'firing', [], { labels: { alertname: 'etcdExcessiveDatabaseGrowth' } }),
  ]),
  unnamedFaults: runOf([page(), end()], [crash, second], 5),
  unpagedFailures: runOf([page(), update(125, [down('m2', 100), down('m1', 30)]), end()], [crash, second], 5),
  unsentEnds: runOf([page(), end({}, 1_100)]),
  unsentQuorums: runOf([page(), message(125, 'firing', [noQuorum(100)], critical), end()], [crash, second]),
  extraPages: runOf([page(), update(200, [down('m1', 30)], { key: 'again' }), end()]),
  hastyUpdates: runOf([page(), update(200, [down('m1', 30)]), update(205, [down('m1', 30)]), end()]),
  wrongReceiverStates: runOf([page(), end({ channels: ['chat', 'webhook', 'alertmanager'] })]),
  differingChats: runOf([page(), end({ channels: ['webhook', 'pager', 'alertmanager'] })]),
  loggedFailures: runOf([page(), end()], [crash], 3, ['cannot queue notifications']),
}

it.each(Object.keys(requirements))('has a transcript that breaks %s', (name) => {
  expect(requirements[name](broken[name])).not.toEqual([])
})

it.each([
  ['falseStates', 'a count of members that is too high', [page({ state: { healthyMembers: 3 } })]],
  ['falseStates', 'a count of members that is too low', [page({ state: { healthyMembers: 1 } })]],
  ['falseSteps', 'a recovery while the quorum holds', [page({ recoveryURL: 'http://etcdscope.test/recover' })]],
  ['falseSteps', 'a step for a fault that it omits', [page({ state: { step: { ...step, faults: ['member m2'] } } })]],
  ['unsafeSteps', 'a defragmentation without its mark', [page({ text: 'Next: Run `etcdctl defrag`.' })]],
  ['wrongTimes', 'another start of the only fault', [page({ annotations: { began_at: timeOf(0) } })]],
  ['falseAllClears', 'the end of a fault that lasts', [page(), update(300, [down('m1', 30, 290)])]],
  ['wrongTimes', 'the start of another fault', [message(55, 'firing', [down('m1', 0)])]],
  [
    'wrongTimes',
    'the duration of the whole incident',
    [message(660, 'resolved', [down('m1', 30, 600), down('m1', 30, 600)], { annotations: { ended_at: timeOf(650) } })],
  ],
])('%s rejects %s', (name, _, messages) => {
  expect(requirements[name](runOf(messages))).not.toEqual([])
})

it.each([
  ['a lost quorum ten seconds after its return', 410, [noQuorum(100)]],
  ['a member that works, although there is no quorum', 300, [noQuorum(100), down('m0', 100)]],
])('falseStates rejects %s', (_, at, faults) => {
  expect(requirements.falseStates(runOf([update(at, faults)], [crash, second]))).not.toEqual([])
})
