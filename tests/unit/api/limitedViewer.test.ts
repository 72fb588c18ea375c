// @module-tag slow

import { expect, it, onTestFinished } from 'vitest'
import type { Caller } from '@/lib/access'
import { builtInRules } from '@/lib/alerts/builtin'
import { type EndpointName, endpoints } from '@/lib/contract'
import { systemClock } from '@/lib/core/clock'
import { provideServerContext } from '@/lib/query/service/serverContext'
import { openAuditStore } from '@/lib/store'
import { fakeOperator, noChannels, openToAll } from '../../support/fakes/fakeOperator'
import { zapLine } from '../../support/history/recordedLogs'
import { change, testDatabase } from '../store/testDatabase'
import { callRoute } from './routes'

/** Each of these is planted in one kind of data that a viewer of the namespace `shop` must not see. */
const hidden = [
  'hidden-object',
  'hidden-member',
  'hidden-leader',
  'hidden-auditor',
  'hidden-login',
  'hidden-host',
  '10.77.0.2',
  'fd77::2',
]
const admin: Caller = { name: 'ada', via: 'session', role: 'admin', clusters: null, namespaces: null }
const viewer: Caller = { ...admin, role: 'viewer' }
const key = '/registry/configmaps/shop/web'
let caller = admin

async function serve() {
  const { writer, reader, cluster, databaseUrl, append } = await testDatabase()
  const audit = await openAuditStore({ databaseUrl, clock: systemClock })
  const settings = { databaseUrl, clusters: [{ name: 'prod', endpoints: [] }] }
  const access = { ...openToAll, callerOf: async () => caller }
  onTestFinished(() => audit.close())
  onTestFinished(
    provideServerContext({
      access,
      notify: noChannels,
      operator: fakeOperator(),
      audit,
      reader,
      version: '1',
      startedAtMs: 0,
      settings,
    }),
  )
  const atMs = Date.now() - 120_000
  const at = new Date(atMs).toISOString()
  const configMap = (revision: bigint, namespace: string, name: string) =>
    change({
      revision,
      atMs,
      namespace,
      name,
      resource: 'configmaps',
      key: Buffer.from(`/registry/configmaps/${namespace}/${name}`),
      value: Buffer.from(JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, namespace } })),
    })
  await append([configMap(2n, 'shop', 'web'), configMap(3n, 'bank', 'web-hidden-object')])
  const labels = { member: 'hidden-member', member_id: 'a1' }
  await writer.writeSamples(
    cluster,
    atMs,
    ['up', 'etcd_server_has_leader'].map((metric) => ({ metric, labels, kind: 'gauge', value: 1, spanMs: 0 })),
  )
  await writer.recordLeaderChange(cluster, {
    atMs,
    term: 3n,
    fromMemberId: 'a1',
    fromName: 'a',
    toMemberId: 'b1',
    toName: 'hidden-leader',
    leaderlessMs: 1,
    planned: false,
    elections: 1,
    revision: 3n,
  })
  const text = (message: string) => `${at.slice(0, -1).replace('T', ' ')}000 W | embed: ${message}`
  const lines = [
    zapLine(atMs, 'rejected connection', {
      'remote-addr': '10.77.0.2:41000',
      'dns-names': ['hidden-host'],
      error: 'read tcp 10.0.0.1:2379->10.77.0.2:41000: reset',
    }),
    zapLine(atMs, 'failed to send', { error: 'write tcp [fd77::2]:41000: broken pipe' }),
    text('rejected connection from "10.77.0.2:41001" (error "EOF", ServerName "")'),
    text('invalid authentication request to user hidden-login was issued'),
    text('authentication failed, invalid password for user hidden-login'),
    zapLine(atMs + 1, 'received signal; shutting down', { signal: 'terminated' }),
  ]
  const event = {
    auditID: '85dbdfc0-8bc9-42ca-9a1f-ac823fd965dd',
    stage: 'ResponseComplete',
    verb: 'delete',
    user: { username: 'hidden-auditor' },
    objectRef: { resource: 'secrets', namespace: 'bank', name: 'db' },
    responseStatus: { code: 403 },
    requestReceivedTimestamp: at,
    stageTimestamp: at,
  }
  caller = admin
  await callRoute('sendLogs', {}, { body: lines.map((log) => ({ member: 'a', log })) })
  await callRoute('sendAuditEvents', {}, { body: { kind: 'EventList', items: [event] } })
}

const backtestOf = (rule: unknown) => ({ rule, cluster: 'prod', from: '-3m', series: true })
const promql = {
  name: 'Any',
  measure: { kind: 'promql', expr: 'etcd_server_has_leader' },
  comparison: '>',
  thresholds: [{ severity: 'info', value: 0 }],
}
const refused = { ...promql, measure: { kind: 'state', state: 'requests-refused' } }
const backtests = [promql, refused, ...builtInRules.map(({ name }) => name)].map(backtestOf)

/** The parameters that a route needs. The test fails for a new route whose required parameters are not listed. */
const queries: Partial<Record<EndpointName, Record<string, string>[]>> = {
  incidents: [{}, { about: 'all' }],
  report: [{ format: 'markdown' }],
  search: [{ q: 'web' }, { q: 'leader' }],
  searchClusters: [{ q: 'web' }, { q: 'leader' }],
  keys: [{}, { q: 'a' }],
  value: [{ key }],
  history: [{ key }],
  blame: [{ key }],
  explain: [{ key }],
  diff: [{ key, from: '2' }],
  compare: [{ from: '2' }],
  rollback: [{ key, at: '2' }],
  objects: [{ prefix: '/registry/configmaps/' }, { prefix: '/registry/configmaps/bank/' }],
  podConfig: [{ namespace: 'bank' }],
  release: [{ namespace: 'bank', name: 'web' }],
  author: [{ revision: '3' }],
  effects: [{ revision: '3' }],
  changeOperation: [{ id: '2' }, { id: '3' }],
  gitops: [{ revision: '3' }],
}

async function walk(user: Caller) {
  caller = user
  const responses = []
  for (const name of Object.keys(endpoints) as EndpointName[]) {
    // These sign a user in or out, and read no cluster.
    if (endpoints[name].path.startsWith('/api/v1/session')) continue
    for (const query of queries[name] ?? [{}]) {
      for (const body of { backtestAlertRule: backtests, changeFeed: [{ from: '2000-01-01T00:00:00Z' }] }[name] ?? [
        undefined,
      ]) {
        const abort = new AbortController()
        const response = await callRoute(name, query, { body, signal: abort.signal, params: { kind: 'Deployment' } })
        responses.push({ name, status: response.status, text: name === 'stream' ? '' : await response.text() })
        abort.abort()
      }
    }
  }
  return responses
}

it('shows a namespace-limited viewer no hidden data on any route', async () => {
  await serve()
  // The unrestricted viewer goes first, which also fills every cache.
  const open = (await walk(viewer)).filter(({ name }) => endpoints[name].limited === 'filtered')
  expect(hidden.filter((one) => !open.some(({ text }) => text.includes(one)))).toEqual([])

  const limited = await walk({ ...viewer, namespaces: ['shop'] })
  expect(
    limited.flatMap(({ name, text }) => hidden.filter((one) => text.includes(one)).map((one) => [name, one])),
  ).toEqual([])
  const unexpected = limited.filter(({ name, status }) => {
    const isOpen = endpoints[name].limited === 'filtered' && ['viewer', 'anyone'].includes(endpoints[name].needs)
    return !(name === 'backtestAlertRule' ? [200, 403] : isOpen ? [200, 404, 503] : [403]).includes(status)
  })
  expect(unexpected).toEqual([])
  expect((await callRoute('report', {})).status).toBe(400)
})

it('lets such a viewer backtest workloads, but not metrics or incidents', async () => {
  await serve()
  caller = { ...viewer, namespaces: ['shop'] }
  const workloads = { ...promql, measure: { kind: 'state', state: 'rollout-failed' } }
  const statusOf = async (rule: unknown) =>
    (await callRoute('backtestAlertRule', {}, { body: backtestOf(rule) })).status
  expect(await Promise.all([workloads, promql, 'etcdIncident'].map(statusOf))).toEqual([200, 403, 403])
})
