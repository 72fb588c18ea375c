// @module-tag slow

import { expect, it, onTestFinished } from 'vitest'
import { channelInput } from '@/lib/contract'
import { systemClock } from '@/lib/core/clock'
import { provideServerContext } from '@/lib/query/service/serverContext'
import { openOperatorWriter } from '@/lib/store'
import { noChannels, openToAll } from '../../support/fakes/fakeOperator'
import { openTemporaryStore } from './recordedStore'
import { callRoute } from './routes'

const target = { kind: 'webhook', url: 'http://127.0.0.1:9/', secret: 'sesame' }
const rule = {
  name: 'DB config',
  measure: { kind: 'metric', metric: 'up', agg: 'last' },
  comparison: '==',
  thresholds: [{ severity: 'warning', value: 0 }],
}
const named = (op: string, value: string) => [{ name: 'alertname', op, value }]

async function serving(configured: readonly object[] = []) {
  const record = await openTemporaryStore()
  const operator = await openOperatorWriter({ databaseUrl: record.databaseUrl, clock: systemClock })
  const channels = configured.map((matchers) => channelInput.parse({ name: 'fixed', target, matchers }))
  const withdraw = provideServerContext({
    access: openToAll,
    notify: { ...noChannels, settings: { ...noChannels.settings, channels } },
    reader: record.reader,
    operator,
    version: '1.0.0',
    startedAtMs: Date.now(),
    settings: { databaseUrl: 'file:record.db', clusters: [] },
  })
  onTestFinished(async () => {
    withdraw()
    await operator.close()
    await record.close()
  })
  const call = async (name, options) => (await callRoute(name, {}, options)).json()
  const { id } = await call('createAlertRule', { body: rule })
  return { call, id, rename: (name: string) => call('changeAlertRule', { params: { id }, body: { ...rule, name } }) }
}

it.each([
  ['=', 'DB config', 'DB (prod)'],
  ['!=', 'DB config', 'DB (prod)'],
  ['=~', 'etcdNoLeader|DB config', String.raw`etcdNoLeader|DB \(prod\)`],
  ['!~', '(DB config|etcdNoLeader)', String.raw`(DB \(prod\)|etcdNoLeader)`],
  ['=', 'DB config 2', 'DB config 2'],
  ['=~', 'DB.*', 'DB.*'],
  ['=~', 'old (DB config)', 'old (DB config)'],
])('a channel with alertname %s %s has %s after a rename, and keeps its secret', async (op, before, after) => {
  const { call, rename } = await serving()
  const other = { name: 'name', op: '=', value: 'DB config' }
  const { id } = await call('createChannel', { body: { name: 'db', target, matchers: [...named(op, before), other] } })
  expect(await rename('DB (prod)')).toMatchObject({ name: 'DB (prod)' })
  expect(await call('channel', { params: { id } })).toMatchObject({
    matchers: [...named(op, after), other],
    secretSet: true,
  })
})

it('refuses a rename that a channel in the configuration file cannot follow', async () => {
  const { call, id, rename } = await serving([named('=', 'DB config')])
  expect(await rename('Database')).toMatchObject({ status: 400, parameter: 'name' })
  expect(await call('alertRule', { params: { id } })).toMatchObject({ name: 'DB config' })
})

it('renames a rule once the configured channel selects both names', async () => {
  const { rename } = await serving([named('=~', 'DB config|Database')])
  expect(await rename('Database')).toMatchObject({ name: 'Database' })
})
