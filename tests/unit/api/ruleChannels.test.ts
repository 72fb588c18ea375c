// @module-tag slow

import { expect, it } from 'vitest'
import { builtInRules } from '@/lib/alerts/builtin'
import { selecting } from '@/lib/api/alerts/ruleSelectors'
import { alertRuleInput } from '@/lib/contract'
import { renamedMatcher } from '@/lib/contract/alerts/renamedMatcher'
import { rule, serving, target } from './servedRule'

const named = (op: string, value: string) => ({ name: 'alertname', op, value })
const create = { name: 'chat', target, matchers: [named('=', '')] }

/** Prometheus' definition of matchers, with JavaScript's engine. */
const accepts = (matchers, labels) =>
  matchers.every(({ name, op, value }) => {
    const isMatch = op.endsWith('~') ? new RegExp(`^(?:${value})$`).test(labels[name]) : labels[name] === value
    return isMatch !== op.startsWith('!')
  })

it('changes what a channel receives only for the ticked rule', () => {
  const names = ['a', 'b', 'a|b', 'a.b', 'axb', 'DB (prod)', 'c\\', 'etcdNoLeader']
  const pool = [
    ...['=', '!='].flatMap((op) => ['', 'a', 'a|b', 'a.b'].map((value) => named(op, value))),
    ...['=~', '!~'].flatMap((op) =>
      ['', 'a|b', 'a\\|b|c\\\\', 'a.b', 'etcd.*', '(a|b)', 'a||b', '\\w'].map((value) => named(op, value)),
    ),
    { name: 'cluster', op: '=', value: 'prod' },
  ]
  const received = (matchers) =>
    names
      .flatMap((alertname) => ['prod', 'dev'].map((cluster) => ({ alertname, cluster })))
      .filter((labels) => accepts(matchers, labels))
  for (const before of [[], ...pool.map((one) => [one]), ...pool.flatMap((one) => pool.map((other) => [one, other]))]) {
    for (const name of names) {
      const ofOthers = (matchers) => received(matchers).filter(({ alertname }) => alertname !== name)
      const [ticked, unticked] = [true, false].map((isSelected) => selecting(before, name, isSelected))
      const what = `${name} in ${JSON.stringify(before)}`
      expect([ofOthers(ticked), ofOthers(unticked), received(unticked)], what).toEqual(Array(3).fill(ofOthers(before)))
      expect(received(ticked), what).toEqual(expect.arrayContaining(received(before)))
    }
  }
  for (const name of names) expect(accepts(selecting([named('=', 'b')], name, true), { alertname: name })).toBe(true)
})

it('renames only the whole name in a list', () => {
  expect(renamedMatcher(named('=~', 'x\\|DB|DB'), 'DB', 'New')).toEqual(named('=~', 'x\\|DB|New'))
})

it('keeps every tick when several rules are saved at the same time', async () => {
  const { call } = await serving()
  const { id } = await call('createChannel', { body: { name: 'one', target, matchers: [named('=', 'x')] } })
  const names = ['A', 'B', 'C', 'D']
  await Promise.all(names.map((name) => call('createAlertRule', { body: { ...rule, name, channels: { add: [id] } } })))
  const [{ matchers }] = (await call('channels', {})).items
  expect(['x', 'y', ...names].filter((alertname) => accepts(matchers, { alertname }))).toEqual(['x', ...names])
})

it('creates a rule with its channel, and adds and removes it at others', async () => {
  const { call } = await serving()
  const inProd = { name: 'cluster', op: '=', value: 'prod' }
  const listing = await call('createChannel', {
    body: { name: 'one', target, matchers: [inProd, named('=', 'etcdNoLeader')] },
  })
  const ofAll = await call('createChannel', { body: { name: 'all', target } })
  await call('createAlertRule', {
    body: { ...rule, name: 'New (1)', channels: { create, add: [listing.id], remove: [ofAll.id] } },
  })
  const { items } = await call('channels', {})
  expect(Object.fromEntries(items.map(({ name, matchers }) => [name, matchers]))).toEqual({
    chat: [named('=', 'New (1)')],
    one: [named('=~', 'etcdNoLeader|New \\(1\\)'), inProd],
    all: [named('!=', 'New (1)')],
  })
  expect(items.map(({ secretSet }) => secretSet)).toEqual([true, true, true])
  expect(
    (await call('operatorLog', {})).items
      .slice(0, 4)
      .map(({ name }) => name)
      .sort(),
  ).toEqual(['New (1)', 'all', 'chat', 'one'])
})

it.each([
  ['name', { name: rule.name, channels: { create } }],
  ['channels.create.name', { channels: { create: { ...create, name: 'fixed' } } }],
  [
    'channels.create.target.url',
    { channels: { create: { ...create, target: { ...target, url: 'http://a:b@127.0.0.1:9/' } } } },
  ],
  ['channels', { channels: { create, add: ['channel-gone'] } }],
  ['channels', { channels: { create, remove: ['settings-fixed'] } }],
])('saves nothing if %s is rejected', async (parameter, more) => {
  const { call } = await serving([[]])
  const before = await call('operatorLog', {})
  expect(await call('createAlertRule', { body: { ...rule, name: 'New', ...more } })).toMatchObject({
    status: 400,
    parameter,
  })
  expect((await call('operatorLog', {})).items).toEqual(before.items)
})

it('takes the rule back if the database refuses its channel', async () => {
  const { call, operator } = await serving()
  await call('createChannel', { body: { name: 'chat', target } })
  const before = await call('operatorLog', {})
  const channel = { id: 'second', name: 'chat', document: {}, sealed: new Uint8Array(), createdMs: 1, updatedMs: 1 }
  const saved = { id: 'rule-new', name: 'New', source: 'database', document: { ...rule, name: 'New' } }
  await expect(operator.saveTogether({ rule: saved, channels: [channel], silences: [] })).rejects.toThrow(
    'already exists',
  )
  expect(await call('alertRule', { params: { id: 'New' } })).toMatchObject({ status: 404 })
  expect((await call('operatorLog', {})).items).toEqual(before.items)
})

it('gives one channel every built-in rule, and marks none of them as edited', async () => {
  const { call } = await serving()
  const { id } = await call('createChannel', { body: create })
  expect((await call('channel', { params: { id } })).health.lastError).not.toContain('No rule matches')
  const rules = (await call('alertRules', {})).items.filter(({ source }) => source === 'builtin')
  for (const one of rules) {
    const fields = Object.fromEntries(Object.keys(alertRuleInput.shape).map((field) => [field, one[field]]))
    const body = { ...fields, channels: { add: [id] } }
    expect(await call('changeAlertRule', { params: { id: one.id }, body })).toMatchObject({ modified: false })
  }
  const { matchers } = await call('channel', { params: { id } })
  expect(builtInRules.filter(({ name }) => !accepts(matchers, { alertname: name }))).toEqual([])
  expect(accepts(matchers, { alertname: rule.name })).toBe(false)
})

it('refuses a tick that a channel has no room for', async () => {
  const { call, id } = await serving()
  const matchers = Array.from({ length: 20 }, (_, at) => ({ name: `l${at}`, op: '=', value: '' }))
  const full = await call('createChannel', { body: { name: 'full', target, matchers } })
  const body = { ...rule, channels: { remove: [full.id] } }
  expect(await call('changeAlertRule', { params: { id }, body })).toMatchObject({ status: 400, parameter: 'channels' })
})

it('lets no limited editor change channels', async () => {
  const { call, renameAsLimited } = await serving()
  await expect(renameAsLimited({ channels: { create } })).rejects.toMatchObject({ code: 'PERMISSION_DENIED' })
  expect((await call('channels', {})).items).toEqual([])
})
