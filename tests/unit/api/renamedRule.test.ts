// @module-tag slow

import { expect, it } from 'vitest'
import { compileMatchers } from '@/lib/contract/alerts/labelMatch'
import { serving, target } from './servedRule'

const named = (op: string, value: string) => [{ name: 'alertname', op, value }]
const silenceOf = (matchers: object[]) => ({ body: { matchers, author: 'ada', reason: 'Migration', endsAt: '+1h' } })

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

it.each([
  ['=', 'DB config', ['DB config', 'DB (prod)']],
  ['=~', 'etcdNoLeader|.* config', ['DB config', 'DB (prod)', 'etcdNoLeader']],
  ['!=', 'DB config', ['etcdNoLeader']],
  ['=', 'etcdNoLeader', ['etcdNoLeader']],
])('a silence with alertname %s %s mutes %j after a rename', async (op, value, muted) => {
  const { call, rename } = await serving()
  const { id } = await call('createSilence', silenceOf([...named(op, value), { name: 'cluster', op: '=', value: 'a' }]))
  await rename('DB (prod)')
  const matches = compileMatchers((await call('silence', { params: { id } })).matchers)
  const names = ['DB config', 'DB (prod)', 'etcdNoLeader']
  expect(names.filter((alertname) => matches({ alertname, cluster: 'a' }))).toEqual(muted)
})

it.each([
  ['channel', 'createChannel', { body: { name: 'db', target, matchers: named('=', 'DB config') } }],
  ['silence', 'createSilence', silenceOf(named('=', 'DB config'))],
])('refuses a limited editor a rename that a %s would have to follow', async (what, route, request) => {
  const { call, id, renameAsLimited } = await serving()
  const created = await call(route, request)
  await expect(renameAsLimited()).rejects.toThrow(`A ${what} selects this rule by name. Ask an editor of all clusters`)
  expect(await call('alertRule', { params: { id } })).toMatchObject({ name: 'DB config' })
  expect(await call(what, { params: { id: created.id } })).toMatchObject({ matchers: named('=', 'DB config') })
})

it('lets a limited editor rename a rule that nothing selects', async () => {
  expect(await (await serving()).renameAsLimited()).toMatchObject({ name: 'Database' })
})

it.each([
  ['=', 'Old name', 'failing'],
  ['=~', 'Old.*', 'failing'],
  ['=', 'DB config', 'unknown'],
  ['=', 'etcdscopeStorageFailing', 'unknown'],
  ['!=', 'Old name', 'unknown'],
])('a channel with alertname %s %s is %s', async (op, value, state) => {
  const { call } = await serving([named(op, value)])
  const lastError = state === 'failing' ? expect.stringContaining(`No rule matches alertname${op}"${value}"`) : null
  expect((await call('channels', {})).items).toMatchObject([{ health: { state, lastError } }])
})
