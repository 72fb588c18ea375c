import { readFileSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { builtInRules } from '@/lib/alerts/builtin'
import { type Alert, type AlertRule, type BacktestResponse, type EndpointName, endpoints } from '@/lib/contract'
import { systemClock } from '@/lib/core/clock'
import { provideServerContext } from '@/lib/query/service/serverContext'
import {
  type AlertInput,
  type AlertStore,
  type ClusterRef,
  openAlertStore,
  openOperatorWriter,
  type StoreWriter,
} from '@/lib/store'
import { noChannels, openToAll } from '../../support/fakes/fakeOperator'
import { openTemporaryStore } from './recordedStore'
import { callRoute } from './routes'

/** Tests the alert and rule endpoints against a real database. */

const nowMs = Date.now()
const cleanups: (() => Promise<void> | void)[] = []
let store: AlertStore
let writer: StoreWriter
let operator: Awaited<ReturnType<typeof openOperatorWriter>>
let prod: ClusterRef

const alertOf = (id: string, overrides: Partial<AlertInput> = {}): AlertInput => ({
  id,
  fingerprint: `f-${id}`,
  ruleId: 'rule-x',
  rule: 'etcdNoLeader',
  cluster: { id: 1, name: 'prod' },
  severity: 'critical',
  phase: 'firing',
  activeMs: nowMs - 60_000,
  startsMs: nowMs - 30_000,
  endsMs: null,
  evaluatedMs: nowMs,
  value: 0,
  peak: 0,
  threshold: 0,
  comparison: '==',
  unit: 'ratio',
  labels: { member: 'a "b" \\ c', job: 'etcd' },
  summary: 'a sees no leader',
  annotations: {},
  runbookUrl: null,
  groupKey: 'g',
  supersededBy: null,
  leaderChangeTerm: 7n,
  state: {},
  ...overrides,
})

beforeAll(async () => {
  const record = await openTemporaryStore()
  const { databaseUrl } = record
  writer = record.writer
  prod = await record.writer.ensureCluster('prod', 'etcd', false)
  store = await openAlertStore({ databaseUrl, clock: systemClock })
  operator = await openOperatorWriter({ databaseUrl, clock: systemClock })
  const ownership = await store.acquireAlerts('test', 600_000)
  if (ownership === null) throw new Error('the free lease was refused')
  const alerts = [
    alertOf('one', { cluster: prod }),
    alertOf('two', { cluster: prod, phase: 'pending', startsMs: null, severity: 'warning', activeMs: nowMs - 5_000 }),
    alertOf('old', { cluster: prod, phase: 'resolved', endsMs: nowMs - 86_000_000, activeMs: nowMs - 86_400_000 }),
    alertOf('never', { cluster: prod, phase: 'cancelled', endsMs: nowMs - 1, activeMs: nowMs - 2 }),
  ]
  const step = (alertId: string, kind: 'pending' | 'firing' | 'resolved' | 'cancelled') => ({
    alertId,
    kind,
    atMs: nowMs,
    value: 1,
    summary: kind,
  })
  await store.writeEvaluation(ownership, {
    alerts,
    steps: [step('old', 'resolved'), step('one', 'firing'), step('two', 'pending'), step('never', 'cancelled')],
    faults: [{ ruleId: 'settings-FromFile', clusterId: prod.id, error: 'There is no such metric.', sinceMs: nowMs }],
  })
  await store.replaceSettingsRules(ownership, [
    { id: 'settings-FromFile', name: 'FromFile', document: ruleOf({ name: 'FromFile' }) },
  ])
  await store.reportEngine(ownership, { evaluatedMs: nowMs, error: null })
  const { reader } = record
  cleanups.push(
    provideServerContext({
      access: openToAll,
      notify: noChannels,
      reader,
      operator,
      version: '1.0.0',
      startedAtMs: nowMs,
      settings: { databaseUrl: 'file:record.db', clusters: [{ name: 'prod', endpoints: [] }] },
    }),
    () => operator.close(),
    () => store.close(),
    record.close,
  )
})

afterAll(async () => {
  for (const step of cleanups) await step()
})

const ruleOf = (overrides: Record<string, unknown> = {}) => ({
  name: 'Mine',
  measure: { kind: 'state', state: 'alarm' },
  comparison: '>',
  thresholds: [{ severity: 'critical', value: 0 }],
  ...overrides,
})

/** Sends a request and validates the response against its schema. */
async function requestOk<T>(name: EndpointName, query = {}, options: Parameters<typeof callRoute>[2] = {}): Promise<T> {
  const response = await callRoute(name, query, options)
  const body: unknown = await response.json()
  expect(response.status, JSON.stringify(body)).toBe(200)
  return endpoints[name].response?.parse(body) as T
}

async function requestError(name: EndpointName, options: Parameters<typeof callRoute>[2]) {
  const response = await callRoute(name, {}, options)
  const { code, parameter } = await response.json()
  return [response.status, code, parameter]
}

type Page<T> = { items: T[]; nextCursor: string | null }

describe('GET /alerts/counts', () => {
  it('counts the active alerts, and leaves out the silenced ones', async () => {
    const counts = async () => (await requestOk<Page<object>>('alertCounts')).items
    const firing = { cluster: 'prod', state: 'firing', rule: 'etcdNoLeader', severity: 'critical', count: 1 }
    expect(await counts()).toEqual([firing, { ...firing, state: 'pending', severity: 'warning' }])
    const matchers = [{ name: 'severity', op: '=', value: 'warning' }]
    const body = { matchers, author: 'ada', reason: 'test', endsAt: new Date(nowMs + 3_600_000).toISOString() }
    const { id } = await requestOk<{ id: string }>('createSilence', {}, { body })
    expect(await counts()).toEqual([firing])
    await requestOk('deleteSilence', {}, { params: { id } })
  })
})

describe('GET /alerts', () => {
  it('lists pending, firing and resolved alerts newest first, and omits cancelled ones', async () => {
    const { items } = await requestOk<Page<Alert>>('alerts')
    expect(items.map(({ id, state }) => [id, state])).toEqual([
      ['two', 'pending'],
      ['one', 'firing'],
      ['old', 'resolved'],
    ])
    expect(items[1]).toMatchObject({ leaderChangeTerm: '7', cluster: 'prod', acknowledged: null })
  })

  it.each([
    [{ state: 'firing' }, ['one']],
    [{ severity: 'warning' }, ['two']],
    [{ rule: 'other' }, []],
    [{ cluster: 'prod', state: 'resolved' }, ['old']],
  ])('filters by %j', async (query, ids) => {
    const { items } = await requestOk<Page<Alert>>('alerts', query)
    expect(items.map(({ id }) => id)).toEqual(ids)
  })

  it('paginates without losing or repeating alerts', async () => {
    const ids: string[] = []
    for (let cursor: string | null = ''; cursor !== null;) {
      const page: Page<Alert> = await requestOk('alerts', { limit: '1', ...(cursor === '' ? {} : { cursor }) })
      ids.push(...page.items.map(({ id }) => id))
      cursor = page.nextCursor
    }
    expect(ids).toEqual(['two', 'one', 'old'])
  })

  it.each([
    [{ state: 'burning' }, 400, 'state'],
    [{ cursor: 'forged' }, 400, 'cursor'],
    [{ cluster: 'nowhere' }, 404, 'cluster'],
    [{ colour: 'red' }, 400, 'colour'],
  ])('rejects %j and names the parameter', async (query, status, parameter) => {
    const response = await callRoute('alerts', query)
    expect([response.status, (await response.json()).parameter]).toEqual([status, parameter])
  })
})

describe('acknowledging an alert', () => {
  it('records the author and note in the alert and its history, and keeps its state', async () => {
    const options = { params: { id: 'one' }, body: { note: 'looking', by: 'ada' } }
    const acked = await requestOk<Alert>('acknowledgeAlert', {}, options)
    expect(acked).toMatchObject({ id: 'one', state: 'firing', acknowledged: { by: 'ada', note: 'looking' } })
    const history = await requestOk<Page<{ kind: string; by: string | null }>>('alertHistory', { alert: 'one' })
    expect(history.items.map(({ kind, by }) => [kind, by])).toEqual([
      ['acknowledged', 'ada'],
      ['firing', null],
    ])
  })

  it.each([
    [{ id: 'nothing' }, {}, [404, 'NOT_FOUND', 'id']],
    [{ id: 'one' }, { by: '' }, [400, 'BAD_REQUEST', 'by']],
    [{ id: 'one' }, { notes: 'x' }, [400, 'BAD_REQUEST', 'notes']],
    [{ id: 'one' }, { note: 'x'.repeat(3_000) }, [400, 'BAD_REQUEST', 'note']],
  ])('rejects an invalid body or an unknown alert for %j', async (params, body, expected) => {
    expect(await requestError('acknowledgeAlert', { params, body })).toEqual(expected)
  })
})

describe('the alert rule endpoints', () => {
  it('create, update and delete a rule, and read it by ID or name', async () => {
    const created = await requestOk<AlertRule>('createAlertRule', {}, { body: ruleOf() })
    expect(created).toMatchObject({ name: 'Mine', source: 'database', readOnly: false, modified: false, enabled: true })
    const byName = await requestOk<AlertRule>('alertRule', {}, { params: { id: 'Mine' } })
    expect(byName.id).toBe(created.id)
    const body = ruleOf({ name: 'Renamed', enabled: false })
    const changed = await requestOk<AlertRule>('changeAlertRule', {}, { params: { id: created.id }, body })
    expect(changed).toMatchObject({ id: created.id, name: 'Renamed', state: 'disabled' })
    expect(await requestOk('deleteAlertRule', {}, { params: { id: created.id } })).toEqual({ rule: null })
    expect(await requestError('alertRule', { params: { id: created.id } })).toEqual([404, 'NOT_FOUND', 'id'])
  })

  it.each<[string, Record<string, unknown>, string]>([
    ['no name', { name: '' }, 'name'],
    ['a name with a line break', { name: 'a\nb' }, 'name'],
    ['no threshold', { thresholds: [] }, 'thresholds'],
    ['a threshold that is not a number', { thresholds: [{ severity: 'info', value: 'high' }] }, 'thresholds.0.value'],
    ['an unknown severity', { thresholds: [{ severity: 'bad', value: 1 }] }, 'thresholds.0.severity'],
    ['a negative pending period', { thresholds: [{ severity: 'info', value: 1, forMs: -1 }] }, 'thresholds.0.forMs'],
    ['an unknown comparison', { comparison: '=>' }, 'comparison'],
    ['an unknown state', { measure: { kind: 'state', state: 'mood' } }, 'measure.state'],
    ['an empty window', { measure: { kind: 'metric', metric: 'up', agg: 'avg', windowMs: 0 } }, 'measure.windowMs'],
    ['an invalid metric name', { measure: { kind: 'metric', metric: 'a b', agg: 'last' } }, 'measure.metric'],
    ['an unknown field', { severity: 'info' }, 'severity'],
    ['an unknown metric', { measure: { kind: 'metric', metric: 'no_such_metric', agg: 'last' } }, 'measure.metric'],
    ['an unknown cluster', { clusters: ['prod', 'nowhere'] }, 'clusters.1'],
    [
      'thresholds that contradict each other',
      {
        thresholds: [
          { severity: 'warning', value: 5 },
          { severity: 'critical', value: 1 },
        ],
      },
      'thresholds.1.value',
    ],
    ['an unknown placeholder', { annotations: { summary: '{{ colour }}' } }, 'annotations.summary'],
    ['a javascript: runbook URL', { runbookUrl: 'javascript:alert(1)' }, 'runbookUrl'],
  ])('reject %s, name the field and store nothing', async (_what, overrides, field) => {
    const body = ruleOf({ name: 'Wrong', ...overrides })
    expect(await requestError('createAlertRule', { body })).toEqual([400, 'BAD_REQUEST', field])
    expect(await requestError('alertRule', { params: { id: 'Wrong' } })).toEqual([404, 'NOT_FOUND', 'id'])
  })

  it('refuse an invalid field path, but keep and warn of one that is already saved', async () => {
    const withPath = (path: string, more = {}) =>
      ruleOf({ name: 'Old', measure: { kind: 'changes', where: { path }, by: [], windowMs: 60_000 }, ...more })
    const refused = [400, 'BAD_REQUEST', 'measure.where.path']
    expect(await requestError('createAlertRule', { body: withPath('args[') })).toEqual(refused)
    await operator.saveAlertRule({ id: 'rule-old', name: 'Old', source: 'database', document: withPath('args[') })
    const params = { id: 'rule-old' }
    expect((await requestOk<AlertRule>('alertRule', {}, { params })).error).toContain('is not a field path')
    expect(await requestError('changeAlertRule', { params, body: withPath('env[') })).toEqual(refused)
    await requestOk('changeAlertRule', {}, { params, body: withPath('args[', { enabled: false }) })
    expect((await requestOk<AlertRule>('changeAlertRule', {}, { params, body: withPath('args[0]') })).error).toBeNull()
    await requestOk('deleteAlertRule', {}, { params })
  })

  it('reject a body that contains NaN', async () => {
    const body = JSON.stringify(ruleOf()).replace('"value":0', '"value":NaN')
    expect(await requestError('createAlertRule', { body })).toEqual([400, 'BAD_REQUEST', 'body'])
  })

  it('reject a name that a built-in or configured rule uses', async () => {
    for (const name of ['FromFile', builtInRules[0]?.name ?? 'FromFile']) {
      expect(await requestError('createAlertRule', { body: ruleOf({ name }) })).toEqual([400, 'BAD_REQUEST', 'name'])
    }
  })

  it('edit a built-in rule without renaming it, and restore it on delete', async () => {
    const original = await requestOk<AlertRule>('alertRule', {}, { params: { id: 'etcdNoLeader' } })
    expect(original).toMatchObject({ source: 'builtin', modified: false, updatedAt: null })
    const options = { params: { id: original.id } }
    const body = ruleOf({ name: original.name, thresholds: [{ severity: 'info', value: 1 }] })
    expect(await requestError('changeAlertRule', { ...options, body: ruleOf({ name: 'Other' }) })).toEqual([
      400,
      'BAD_REQUEST',
      'name',
    ])
    const edited = await requestOk<AlertRule>('changeAlertRule', {}, { ...options, body })
    expect(edited).toMatchObject({ id: original.id, source: 'builtin', modified: true })
    expect(edited.thresholds).toEqual([{ severity: 'info', value: 1, forMs: 0 }])
    expect(await requestOk('deleteAlertRule', {}, options)).toMatchObject({ rule: original })
    expect(await requestOk('alertRule', {}, options)).toEqual(original)
  })

  it('list a configured rule with its error, and deny changes to it', async () => {
    const { items } = await requestOk<Page<AlertRule>>('alertRules')
    expect(items.find(({ name }) => name === 'FromFile')).toMatchObject({
      source: 'settings',
      readOnly: true,
      error: 'There is no such metric.',
    })
    const options = { params: { id: 'settings-FromFile' } }
    const expected = [403, 'PERMISSION_DENIED', 'id']
    expect(await requestError('changeAlertRule', { ...options, body: ruleOf({ name: 'FromFile' }) })).toEqual(expected)
    expect(await requestError('deleteAlertRule', options)).toEqual(expected)
  })

  it('let a configured rule choose its channels, but change nothing else', async () => {
    const channel = { name: 'chat', target: { kind: 'webhook', url: 'http://127.0.0.1:9/' } }
    const { id } = await requestOk('createChannel', {}, { body: channel })
    const params = { id: 'settings-FromFile' }
    const body = ruleOf({ name: 'FromFile', channels: { remove: [id] } })
    const matchers = async () => (await requestOk('channel', {}, { params: { id } })).matchers
    expect(await requestError('changeAlertRule', { params, body: { ...body, enabled: false } })).toContain(403)
    expect(await matchers()).toEqual([])
    await requestOk('changeAlertRule', {}, { params, body })
    expect(await matchers()).toEqual([{ name: 'alertname', op: '!=', value: 'FromFile' }])
    await requestOk('deleteChannel', {}, { params: { id } })
  })
})

describe('the backtest endpoint', () => {
  const baseInput = { rule: 'SourceUp', cluster: 'prod', from: String(nowMs - 600_000), to: String(nowMs) }

  beforeAll(async () => {
    for (let at = 0; at <= 600_000; at += 10_000) {
      const value = at >= 120_000 && at < 300_000 ? 0 : 1
      const labels = { member: 'm1', member_id: 'a1' }
      await writer.writeSamples(prod, nowMs - 600_000 + at, [{ metric: 'up', labels, kind: 'gauge', value, spanMs: 0 }])
    }
  })

  const upRule = ruleOf({
    name: 'SourceUp',
    measure: { kind: 'metric', metric: 'up', agg: 'last' },
    comparison: '==',
    thresholds: [{ severity: 'warning', value: 0, forMs: 60_000 }],
  })

  it('reports when a draft rule would have fired, after its pending period, and resolved', async () => {
    const body = { ...baseInput, rule: upRule, intervalMs: 10_000 }
    const { firings } = await requestOk<BacktestResponse>('backtestAlertRule', {}, { body })
    const seconds = (time: string | null | undefined) => (Date.parse(time ?? '') - (nowMs - 600_000)) / 1000
    expect(firings).toHaveLength(1)
    expect(seconds(firings[0]?.from)).toBeGreaterThan(170)
    expect(seconds(firings[0]?.from)).toBeLessThanOrEqual(200)
    expect(seconds(firings[0]?.to)).toBeGreaterThanOrEqual(290)
    expect(seconds(firings[0]?.to)).toBeLessThanOrEqual(310)
  })

  it('accepts the name of an existing rule', async () => {
    const { evaluations } = await requestOk<BacktestResponse>(
      'backtestAlertRule',
      {},
      { body: { ...baseInput, rule: 'etcdNoLeader' } },
    )
    expect(evaluations).toBeGreaterThanOrEqual(10)
  })

  it.each<[string, Record<string, unknown>, [number, string, string]]>([
    ['an unknown rule', { rule: 'Nothing' }, [404, 'NOT_FOUND', 'rule']],
    ['an unknown cluster', { rule: upRule, cluster: 'nowhere' }, [404, 'NOT_FOUND', 'cluster']],
    ['a range that ends before it begins', { rule: upRule, from: 'now', to: '-1h' }, [400, 'BAD_REQUEST', 'from']],
    ['too many evaluations', { rule: upRule, from: '-30d', intervalMs: 1_000 }, [400, 'BAD_REQUEST', 'intervalMs']],
    ['an interval of zero', { rule: upRule, intervalMs: 0 }, [400, 'BAD_REQUEST', 'intervalMs']],
  ])('rejects %s and names the field', async (_what, overrides, expected) => {
    expect(await requestError('backtestAlertRule', { body: { ...baseInput, ...overrides } })).toEqual(expected)
  })

  it('stops when the client disconnects', async () => {
    const gone = AbortSignal.abort()
    const body = { ...baseInput, rule: upRule, from: '-7d', intervalMs: 10_000 }
    expect((await callRoute('backtestAlertRule', {}, { body, signal: gone })).status).toBe(500)
  })
})

describe('ALERTS on /metrics', () => {
  it('lists each active alert once, in the same form as Prometheus', async () => {
    const text = await (await callRoute('exposition')).text()
    const lines = text.split('\n').filter((line) => line.startsWith('ALERTS'))
    expect(lines).toEqual([
      'ALERTS{member="a \\"b\\" \\\\ c",job="etcd",alertname="etcdNoLeader",alertstate="pending",severity="warning",cluster="prod"} 1',
      'ALERTS{member="a \\"b\\" \\\\ c",job="etcd",alertname="etcdNoLeader",alertstate="firing",severity="critical",cluster="prod"} 1',
    ])
    expect(text).toContain(`etcdscope_alerts_evaluated_timestamp_seconds ${nowMs / 1000}`)
  })
})

describe('rule import and export', () => {
  const send = (body: object) => requestOk<Record<string, string[]>>('importAlertRules', {}, { body })
  const code = async () => (await callRoute('alertRuleCode')).text()
  const yamlOf = (...rules: object[]) => JSON.stringify({ alerts: { rules } })

  it('round-trips rules in the configuration file format', async () => {
    const mine = ruleOf({ name: 'AsCode', labels: { team: '{{ value }}' } })
    expect(await send({ yaml: yamlOf(mine), check: true })).toMatchObject({ created: ['AsCode'] })
    expect(await code()).not.toContain('AsCode')
    expect(await send({ yaml: yamlOf(mine) })).toMatchObject({ created: ['AsCode'], changed: [] })
    const written = await code()
    expect(written).toContain('AsCode')
    const again = await send({ yaml: written })
    expect([again.created, again.changed]).toEqual([[], []])
    expect(again.unchanged).toContain('AsCode')
    expect(await send({ yaml: yamlOf(), replace: true, check: true })).toMatchObject({
      removed: expect.arrayContaining(['AsCode']),
    })
  })

  it('replaces a built-in rule with a Prometheus rule of the same name', async () => {
    const rules = [{ alert: 'etcdNoLeader', expr: 'etcd_server_has_leader{job="prod"} == 0' }]
    const yaml = JSON.stringify({ kind: 'PrometheusRule', spec: { groups: [{ name: 'etcd', rules }] } })
    expect(await send({ yaml })).toMatchObject({ created: [], changed: ['etcdNoLeader'] })
    expect(await send({ yaml })).toMatchObject({ unchanged: ['etcdNoLeader'] })
    expect(await send({ yaml: await code() })).toMatchObject({ changed: [] })
    expect(await writer.ruleDocuments()).toContainEqual(
      expect.objectContaining({ measure: { kind: 'promql', expr: 'etcd_server_has_leader{job="prod"}' } }),
    )
    expect(await send({ yaml: yamlOf(), replace: true, check: true })).toMatchObject({
      removed: expect.arrayContaining(['etcdNoLeader']),
    })
  })

  it.each([
    ['an unknown job', JSON.stringify({ groups: [{ rules: [{ alert: 'A', expr: 'up{job="other"}' }] }] })],
    ['invalid YAML', '{a: ['],
    ['no list of rules', 'rules: []'],
    ['an invalid rule', yamlOf(ruleOf({ name: 'Good' }), { name: 'Bad' })],
    ['an unknown metric', yamlOf(ruleOf({ measure: { kind: 'metric', metric: 'etcd_none', agg: 'last' } }))],
    ['a rule from the configuration file', yamlOf(ruleOf({ name: 'FromFile' }))],
  ])('changes nothing if the input has %s', async (_what, yaml) => {
    const before = await code()
    expect(await requestError('importAlertRules', { body: { yaml } })).toEqual([400, 'BAD_REQUEST', expect.anything()])
    expect(await code()).toBe(before)
  })
})

it('uses only metrics in the Grafana dashboard that /metrics has', async () => {
  // The reference is generated from all families, of which this cluster has only some.
  const names = readFileSync('docs/reference/metrics.md', 'utf8').match(/(?<=^\| `)\w+/gm)
  const { panels, annotations } = await (await callRoute('grafanaDashboard')).json()
  const used = [...panels.flatMap(({ targets }) => targets), ...annotations.list].flatMap(({ expr }) =>
    expr.match(/etcdscope_\w+|ALERTS/g),
  )
  expect(used.length).toBeGreaterThan(10)
  for (const name of used) expect(names).toContain(name)
})

it("offers a cluster in Grafana's variable even if its collector has stopped", async () => {
  const { templating } = await (await callRoute('grafanaDashboard')).json()
  expect(templating.list.find(({ name }) => name === 'cluster')).toMatchObject({
    query: { query: 'label_values(etcdscope_collector_state, cluster)' },
    allValue: '.*',
  })
})
