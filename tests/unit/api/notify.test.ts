// @module-tag slow

import { readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { LRUCache } from 'lru-cache'
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { type Channel, channelInput, type EndpointName, endpoints, type Problem, type Silence } from '@/lib/contract'
import { systemClock } from '@/lib/core/clock'
import { provideServerContext } from '@/lib/query/service/serverContext'
import {
  type AlertInput,
  type NotificationRow,
  type NotifyWriter,
  openAlertStore,
  openNotifyStore,
  openOperatorWriter,
} from '@/lib/store'
import { openForReading } from '@/lib/store/sql/engine/openDatabase'
import { startHttpReceiver } from '../../support/alerts/httpReceiver'
import { startSmtpSink } from '../../support/alerts/smtpSink'
import { noChannels, openToAll } from '../../support/fakes/fakeOperator'
import { openTemporaryStore } from './recordedStore'
import { callRoute } from './routes'

/** Tests the silence and channel endpoints against a real database, with receivers on loopback. */

const nowMs = Date.now()
const cleanups: (() => Promise<void> | void)[] = []
let databaseUrl = ''
let outbox: NotifyWriter
let queueFor: (channelId: string) => Promise<NotificationRow>
/** The bodies of all responses so far, which are searched for secrets. */
let allResponses = ''

beforeAll(async () => {
  const record = await openTemporaryStore()
  const { reader } = record
  databaseUrl = record.databaseUrl
  const prod = await record.writer.ensureCluster('prod', 'etcd', false)
  const store = await openAlertStore({ databaseUrl, clock: systemClock })
  outbox = await openNotifyStore({ databaseUrl, clock: systemClock })
  const operator = await openOperatorWriter({ databaseUrl, clock: systemClock })
  const ownership = await store.acquireAlerts('test', 600_000)
  if (ownership === null) throw new Error('the free lease was refused')
  const alertOf = (id: string, overrides: Partial<AlertInput>): AlertInput => ({
    id,
    fingerprint: id,
    ruleId: 'r',
    rule: 'etcdNoLeader',
    cluster: prod,
    severity: 'critical',
    phase: 'firing',
    activeMs: nowMs,
    startsMs: nowMs,
    endsMs: null,
    evaluatedMs: nowMs,
    value: 0,
    peak: 0,
    threshold: 0,
    comparison: '==',
    unit: '',
    labels: { member: id },
    summary: id,
    annotations: {},
    runbookUrl: null,
    groupKey: 'g',
    supersededBy: null,
    leaderChangeTerm: null,
    state: {},
    ...overrides,
  })
  const alerts = [alertOf('a', {}), alertOf('b', {}), alertOf('old', { phase: 'resolved', endsMs: nowMs })]
  await store.writeEvaluation(ownership, { alerts, steps: [], faults: null })
  const notification = {
    channelId: 'settings-fixed',
    groupKey: 'g',
    key: 'k',
    createdMs: nowMs,
    document: {},
    alertIds: ['a'],
  }
  const plan = {
    ownership,
    fromCursor: 0,
    fromRevision: 0,
    cursor: 0,
    groups: [],
    removedGroups: [],
    notifications: [notification],
  }
  await outbox.commitPlan(plan)
  queueFor = async (channelId) => {
    const { revision: fromRevision } = await reader.notifyState()
    const notifications = [{ ...notification, channelId, key: channelId, alertIds: [] }]
    await outbox.commitPlan({ ...plan, fromRevision, notifications })
    return (await outbox.waiting(channelId, 1))[0]
  }
  const fixed = channelInput.parse({
    name: 'fixed',
    target: { kind: 'slack', url: 'https://hooks.test/canary-settings' },
  })
  const settings = { ...noChannels.settings, allowPrivateTargets: true, channels: [fixed] }
  cleanups.push(
    provideServerContext({
      access: openToAll,
      notify: { ...noChannels, settings },
      reader,
      operator,
      version: '1.0.0',
      startedAtMs: nowMs,
      settings: { databaseUrl: 'file:record.db', clusters: [{ name: 'prod', endpoints: [] }] },
    }),
    () => operator.close(),
    () => outbox.close(),
    () => store.close(),
    record.close,
  )
})

afterAll(async () => {
  for (const step of cleanups) await step()
})

async function raw(
  name: EndpointName,
  options: Parameters<typeof callRoute>[2],
  query = {},
): Promise<[number, unknown]> {
  const response = await callRoute(name, query, options)
  const text = await response.text()
  allResponses += text
  return [response.status, JSON.parse(text)]
}

/** Sends a request and validates the response against its schema. */
async function requestOk<T>(name: EndpointName, options: Parameters<typeof callRoute>[2] = {}, query = {}): Promise<T> {
  const [status, body] = await raw(name, options, query)
  expect(status, JSON.stringify(body)).toBe(200)
  return endpoints[name].response?.parse(body) as T
}

async function requestError(name: EndpointName, options: Parameters<typeof callRoute>[2]): Promise<Partial<Problem>> {
  const [status, body] = await raw(name, options)
  expect(status, JSON.stringify(body)).toBeGreaterThanOrEqual(400)
  return body as Partial<Problem>
}

const hook = (url: string, more: Record<string, unknown> = {}) => ({ kind: 'webhook', url, ...more })

/** The database's files, or on PostgreSQL the rows of every table. */
function storedTexts(): string[] {
  if (databaseUrl.startsWith('file:')) {
    const folder = dirname(databaseUrl.slice('file:'.length))
    return readdirSync(folder).map((name) => readFileSync(join(folder, name), 'latin1'))
  }
  const db = openForReading(databaseUrl)
  onTestFinished(() => db.close())
  const cells = db.tables().flatMap(({ table }) => db.prepare(`SELECT * FROM "${table}"`).all().flat())
  return cells.map((cell) => (cell instanceof Uint8Array ? Buffer.from(cell).toString('latin1') : String(cell)))
}

describe('the channel endpoints', () => {
  it('create, read, update and delete a channel, and deny changes to a configured one', async () => {
    const body = {
      name: 'ops',
      target: hook('https://receiver.test/hook'),
      quietHours: [{ from: '22:00', to: '07:00' }],
    }
    const created = await requestOk<Channel>('createChannel', { body })
    expect(created).toMatchObject({
      ...body,
      source: 'database',
      readOnly: false,
      secretSet: false,
      minSeverity: 'warning',
      health: { state: 'unknown', lastSentAt: null, lastError: null, waiting: 0, failed: 0, nextTryAt: null },
    })
    const params = { id: created.id }
    const changed = await requestOk<Channel>('changeChannel', {
      params,
      body: { ...body, name: 'ops 2', enabled: false },
    })
    expect(changed).toMatchObject({ id: created.id, name: 'ops 2', enabled: false, createdAt: created.createdAt })
    expect(await requestOk('channel', { params })).toEqual(changed)
    const listed = await requestOk<{ items: Channel[] }>('channels')
    expect(listed.items.map(({ name, readOnly }) => [name, readOnly])).toEqual([
      ['ops 2', false],
      ['fixed', true],
    ])
    expect(await requestOk('deleteChannel', { params })).toEqual({ deleted: true })
    expect(await requestError('channel', { params })).toMatchObject({ status: 404 })
    const fixed = { params: { id: 'settings-fixed' }, body }
    expect(await requestError('changeChannel', fixed)).toMatchObject({ status: 403, parameter: 'id' })
    expect(await requestError('deleteChannel', fixed)).toMatchObject({ status: 403, parameter: 'id' })
  })

  it.each<[string, Record<string, unknown>, string]>([
    ['an unknown kind', { target: { kind: 'pigeon' } }, 'target.kind'],
    ['a URL of another scheme', { target: hook('ftp://a.test') }, 'target.url'],
    ['a URL with a password', { target: hook('https://u:canary-userinfo@a.test/') }, 'target.url'],
    ['Slack without its URL', { target: { kind: 'slack' } }, 'target.url'],
    ['PagerDuty without its key', { target: { kind: 'pagerduty' } }, 'target.routingKey'],
    [
      'an email channel without recipients',
      { target: { kind: 'email', host: 'm.test', from: 'a@b.org', to: [] } },
      'target.to',
    ],
    [
      'an unknown time zone',
      { quietHours: [{ from: '22:00', to: '07:00', timeZone: 'Mars' }] },
      'quietHours.0.timeZone',
    ],
    ['an invalid regular expression', { matchers: [{ name: 'a', op: '=~', value: '(' }] }, 'matchers.0.value'],
    ['an unknown placeholder', { template: { title: '{{ valeu }}' } }, 'template.title'],
    ['a name that is taken', { name: 'fixed' }, 'name'],
    ['an unknown field', { minSeverty: 'info' }, 'minSeverty'],
  ])('reject %s and name the field', async (_what, overrides, parameter) => {
    const body = { name: 'bad', target: hook('https://receiver.test/'), ...overrides }
    expect(await requestError('createChannel', { body })).toMatchObject({ status: 400, parameter })
  })

  it('keep an omitted secret, unless the destination changes', async () => {
    const receiver = await startHttpReceiver()
    const target = { kind: 'alertmanager', url: `${receiver.url}/?token=canary-query`, bearerToken: 'canary-bearer' }
    const created = await requestOk<Channel>('createChannel', { body: { name: 'am', target } })
    expect(created.target).toEqual({ kind: 'alertmanager', url: `${receiver.url}/?…` })
    expect(created.secretSet).toBe(true)
    const params = { id: created.id }
    // A form submits the masked target that it received.
    await requestOk('changeChannel', { params, body: { name: 'am', target: created.target } })
    expect(await requestOk('testChannel', { params })).toMatchObject({ ok: true, status: 200 })
    expect(receiver.requests[0]?.headers.authorization).toBe('Bearer canary-bearer')
    expect(receiver.requests[0]?.path).toBe('/api/v2/alerts?token=canary-query')
    const elsewhere = { name: 'am', target: { kind: 'alertmanager', url: 'http://127.0.0.1:1/' } }
    expect(await requestError('changeChannel', { params, body: elsewhere })).toMatchObject({
      status: 400,
      parameter: 'target.bearerToken',
    })
    await requestOk('deleteChannel', { params })
  })

  it('return the result of a test notification and update the channel health', async () => {
    const receiver = await startHttpReceiver()
    receiver.responses.push({ status: 500, body: 'you sent canary-hmac' })
    const body = { name: 'tested', target: hook(receiver.url, { secret: 'canary-hmac' }) }
    const { id } = await requestOk<Channel>('createChannel', { body })
    const failed = await requestOk<{ tookMs: number }>('testChannel', { params: { id } })
    expect(failed).toMatchObject({ ok: false, status: 500, detail: '127.0.0.1 returned HTTP 500: you sent ….' })
    expect((await requestOk<Channel>('channel', { params: { id } })).health).toMatchObject({
      state: 'failing',
      lastError: '127.0.0.1 returned HTTP 500: you sent ….',
    })
    expect(await requestOk('testChannel', { params: { id } })).toMatchObject({ ok: true, status: 200 })
    const { health } = await requestOk<Channel>('channel', { params: { id } })
    expect(health.state).toBe('ok')
    expect(health.lastSentAt).not.toBeNull()
    expect(JSON.parse(receiver.requests[1]?.body ?? '')).toMatchObject({ reason: 'test', status: 'resolved' })
    await requestOk('deleteChannel', { params: { id } })
  })

  it.each([
    ['rejected', 'failing'],
    ['waiting', 'failing'],
    ['held', 'ok'],
    ['failed', 'ok'],
  ] as const)('report a tested channel whose failed message is %s as %s', async (state, expected) => {
    const receiver = await startHttpReceiver()
    const { id } = await requestOk<Channel>('createChannel', { body: { name: 'owing', target: hook(receiver.url) } })
    onTestFinished(async () => void (await requestOk('deleteChannel', { params: { id } })))
    const message = await queueFor(id)
    const error = '127.0.0.1 returned HTTP 400.'
    await outbox.recordFailure(message, { atMs: nowMs, error, state, failures: 1, nextTryMs: null })
    const shown = async () => [
      (await requestOk<Channel>('channel', { params: { id } })).health.state,
      (await (await callRoute('exposition')).text()).match(/channel_up{channel="owing"} (\d)/)?.[1],
    ]
    expect(await requestOk('testChannel', { params: { id } })).toMatchObject({ ok: true })
    expect(await shown()).toEqual([expected, expected === 'ok' ? '1' : '0'])
    await outbox.recordSent(message, nowMs)
    expect(await shown()).toEqual(['ok', '1'])
  })

  it('never leak a secret to responses, the database or the log', async () => {
    const receiver = await startHttpReceiver()
    const sink = await startSmtpSink()
    const mail = {
      kind: 'email',
      host: '127.0.0.1',
      port: sink.port,
      tls: 'none',
      from: 'a@b.org',
      to: ['c@d.org'],
      user: 'u',
    }
    const targets = [
      hook(`${receiver.url}/?t=canary-query`, { secret: 'canary-hmac' }),
      { kind: 'alertmanager', url: receiver.url, bearerToken: 'canary-bearer' },
      { kind: 'slack', url: `${receiver.url}/canary-slack` },
      { kind: 'pagerduty', url: receiver.url, routingKey: 'canary-routing' },
      { ...mail, password: 'canary-password' },
    ]
    const logged: string[] = []
    for (const level of ['error', 'warn', 'log'] as const) {
      const spy = vi.spyOn(console, level).mockImplementation((...args) => void logged.push(args.map(String).join(' ')))
      onTestFinished(() => spy.mockRestore())
    }
    for (const [i, target] of targets.entries()) {
      sink.refusals.clear()
      const { id } = await requestOk<Channel>('createChannel', { body: { name: `canary ${i}`, target } })
      expect(await requestOk('testChannel', { params: { id } })).toMatchObject({ ok: true })
      receiver.responses.push({ status: 401, body: receiver.requests.at(-1)?.body ?? '' })
      sink.refusals.set('AUTH', '535 canary-password is wrong')
      expect(await requestOk('testChannel', { params: { id } })).toMatchObject({ ok: false })
      receiver.responses.length = 0
      await raw('changeChannel', {
        params: { id },
        body: { name: `canary ${i}`, target: { ...target, kind: 'none' } },
      })
    }
    await requestOk('channels')
    expect(sink.mails[0]?.login).toBe(':u:canary-password')
    const files = storedTexts()
    expect(files.join('')).toContain('canary 0') // confirms that these files contain the channels
    for (const [where, text] of Object.entries({
      files: files.join(''),
      answered: allResponses,
      log: logged.join(''),
    })) {
      expect(/canary-\w+/.exec(text)?.[0], where).toBeUndefined()
    }
  })
})

describe('the silence endpoints', () => {
  const body = {
    matchers: [{ name: 'member', op: '=~', value: 'a|x' }],
    author: 'ann',
    reason: 'repair',
    endsAt: '+2h',
  }

  it('create one silence if the retry reaches an instance that did not get the first attempt', async () => {
    const create = (key: string) => requestOk<Silence>('createSilence', { body, headers: { 'idempotency-key': key } })
    const first = await create('first')
    // This instance forgets its answers, as another one never had them.
    const forgetting = vi.spyOn(LRUCache.prototype, 'get').mockReturnValue(undefined)
    const retried = await create('first').finally(() => forgetting.mockRestore())
    const second = await create('second')
    expect(retried).toEqual(first)
    const { items } = await requestOk<{ items: Silence[] }>('silences')
    expect(items.map(({ id }) => id).sort()).toEqual([first.id, second.id].sort())
    for (const { id } of [...items, ...items]) await requestOk('deleteSilence', { params: { id } })
  })

  it('mute and count matching alerts, and keep a deleted silence as expired', async () => {
    const created = await requestOk<Silence>('createSilence', { body })
    expect(created).toMatchObject({ author: 'ann', reason: 'repair', state: 'active', matched: 1 })
    expect(Date.parse(created.endsAt) - Date.parse(created.startsAt)).toBe(7_200_000)
    const silenced = async (silenced: string) =>
      (await requestOk<{ items: { id: string; silencedBy: string | null }[] }>('alerts', {}, { silenced, limit: '1' }))
        .items
    expect(await silenced('true')).toMatchObject([{ id: 'a', silencedBy: created.id }])
    expect(await silenced('false')).toMatchObject([{ silencedBy: null }])
    const params = { id: created.id }
    const longer = await requestOk<Silence>('changeSilence', {
      params,
      body: { ...body, endsAt: '+1d', reason: 'longer' },
    })
    expect(longer).toMatchObject({ startsAt: created.startsAt, reason: 'longer' })
    const ended = await requestOk<{ silence: Silence }>('deleteSilence', { params })
    expect(ended.silence).toMatchObject({ state: 'expired', matched: 0 })
    expect((await requestOk<{ items: Silence[] }>('silences', {}, { state: 'active' })).items).toEqual([])
    expect((await requestOk<{ items: Silence[] }>('silences', {}, { state: 'expired' })).items).toHaveLength(1)
    expect(await requestOk('deleteSilence', { params })).toEqual({ silence: null })
    expect(await requestError('silence', { params })).toMatchObject({ status: 404 })
  })

  it('mute only in the periods of a weekly silence, and keep its schedule until it is removed', async () => {
    const inHours = (hours: number) => new Date(nowMs - (nowMs % 60_000) + hours * 3_600_000)
    const clockIn = (hours: number) => inHours(hours).toISOString().slice(11, 16)
    const weekly = (hours: number, more = {}) => ({
      ...body,
      endsAt: '+30d',
      schedule: [{ days: [inHours(hours).getUTCDay()], from: clockIn(hours), to: clockIn(hours + 3), ...more }],
    })
    const silenced = async () => (await requestOk('alerts', {}, { silenced: 'true' })).items
    const created = await requestOk<Silence>('createSilence', { body: weekly(-1) })
    expect(created).toMatchObject({ state: 'active', matched: 1, activeUntil: inHours(2).toISOString() })
    expect(await silenced()).toMatchObject([{ unsent: [{ reason: 'silence', at: created.activeUntil }] }])

    const params = { id: created.id }
    const change = (body: object) => requestOk<Silence>('changeSilence', { params, body })
    expect(await change({ ...body, schedule: [] })).not.toHaveProperty('schedule')
    const pending = { state: 'pending', matched: 0, nextStartsAt: inHours(48).toISOString() }
    expect(await change(weekly(48))).toMatchObject(pending)
    expect(await change({ ...body, endsAt: '+60d' })).toMatchObject({ ...pending, startsAt: created.startsAt })
    expect(await silenced()).toEqual([])

    for (const [wrong, cause] of [
      [{ ...weekly(48), endsAt: '+1d' }, 'next weekly period'],
      [weekly(1, { timeZone: 'Berlin' }), 'Europe/Berlin'],
      [weekly(1, { weekdays: [1] }), 'weekdays'],
    ])
      expect(JSON.stringify(await requestError('createSilence', { body: wrong }))).toContain(cause)
    expect(await requestOk('deleteSilence', { params })).toMatchObject({ silence: { state: 'expired' } })
    await requestOk('deleteSilence', { params })
  })

  it('start a renewed silence at its renewal, not at its original start', async () => {
    const created = await requestOk<Silence>('createSilence', { body: { ...body, startsAt: '-1h' } })
    expect(Date.parse(created.startsAt)).toBeLessThan(nowMs)
    const params = { id: created.id }
    const { silence: ended } = await requestOk<{ silence: Silence }>('deleteSilence', { params })
    const renewed = await requestOk<Silence>('changeSilence', { params, body })
    expect(renewed.state).toBe('active')
    expect(Date.parse(renewed.startsAt)).toBeGreaterThanOrEqual(Date.parse(ended.endsAt))
    // The first call expires the silence, and the second deletes it.
    await requestOk('deleteSilence', { params })
    await requestOk('deleteSilence', { params })
  })

  it('keep a silence pending until its start time', async () => {
    const later = new Date(nowMs + 3_600_000).toISOString()
    const created = await requestOk<Silence>('createSilence', { body: { ...body, startsAt: later } })
    expect(created).toMatchObject({ state: 'pending', matched: 0, startsAt: later })
    expect(Date.parse(created.endsAt)).toBe(nowMs + 3 * 3_600_000)
    expect(await requestOk('deleteSilence', { params: { id: created.id } })).toEqual({ silence: null })
  })

  it.each<[string, Record<string, unknown>, string]>([
    ['without a reason', { reason: '  ' }, 'reason'],
    ['without an author', { author: '' }, 'author'],
    ['without matchers', { matchers: [] }, 'matchers'],
    ['that match everything', { matchers: [{ name: 'any', op: '=~', value: '.*' }] }, 'matchers'],
    [
      'with an unsupported regular expression',
      { matchers: [{ name: 'a', op: '!~', value: '(?=x)' }] },
      'matchers.0.value',
    ],
    ['that ended', { endsAt: '-1h' }, 'endsAt'],
    ['that end before they begin', { startsAt: '2100-01-02T00:00:00Z', endsAt: '2100-01-01T00:00:00Z' }, 'endsAt'],
    ['of more than a year', { endsAt: '+60w' }, 'endsAt'],
  ])('reject silences %s and name the field', async (_what, overrides, parameter) => {
    expect(await requestError('createSilence', { body: { ...body, ...overrides } })).toMatchObject({
      status: 400,
      parameter,
    })
  })
})

describe('/metrics', () => {
  it('reports the queued and failed notifications of each channel', async () => {
    const text = await (await callRoute('exposition')).text()
    expect(text).toContain('etcdscope_notifications_waiting{channel="fixed"} 1')
    expect(text).toContain('etcdscope_notifications_given_up{channel="fixed"} 0')
  })
})

describe('an alert', () => {
  it('lists the channels that were notified', async () => {
    const { items } = await requestOk<{ items: { id: string; notified: unknown[] }[] }>('alerts')
    const notified = items.find(({ id }) => id === 'a')?.notified
    expect(notified).toEqual([{ channel: 'fixed', at: new Date(nowMs).toISOString(), state: 'waiting' }])
  })
})
