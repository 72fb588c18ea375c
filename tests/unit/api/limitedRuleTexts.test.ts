// @module-tag slow

import { expect, it } from 'vitest'
import { limitedReader } from '@/lib/access/limitedReader'
import { eachChangeRule, feedHistory } from '@/tests/support/history/feedHistory'

const texts = {
  annotations: { summary: 'Tell payroll', description: 'This also breaks payroll' },
  runbookUrl: 'https://wiki.example.com/payroll',
}
const page = { limit: 10, after: null, beforeSeq: null }

/** Fires a rule in `shop`. The result reads the rule and its alert in every way, as a viewer of some namespaces. */
async function fired(where: object, edit = (rules) => rules) {
  const history = await feedHistory()
  const document = { ...eachChangeRule('Edits', where), ...texts }
  history.save(document)
  const key = Buffer.from('/registry/configmaps/shop/menu')
  await history.append([
    history.write({ key, resource: 'configmaps', namespace: 'shop', name: 'menu', significance: 'spec' }),
  ])
  await history.evaluate()
  const [{ id, ruleId }] = await history.reader.alerts({}, page)
  const alertRules = async () => edit([{ id: ruleId, name: 'Edits', source: 'database', document, updatedMs: 0 }])
  return async (namespaces: string[] | null) => {
    const reader = limitedReader({ ...history.reader, alertRules }, { role: 'viewer', clusters: null, namespaces })
    const results = await Promise.all([
      reader.alert(id),
      reader.alerts({}, page),
      reader.alertHistory({}, page),
      reader.alertRules(),
    ])
    return results.map((result) => JSON.stringify(result, (_, value) => (typeof value === 'bigint' ? '' : value)))
  }
}

it.each([
  {},
  { namespaces: ['shop', 'bank'] },
  { prefix: '/registry/configmaps/' },
  { prefix: '/registry/configmaps/shop' },
])('shows a rule for %j and its alerts without their texts', async (where) => {
  const read = await fired(where)
  for (const result of await read(null)) expect(result).toContain('Tell payroll')
  for (const result of await read(['shop'])) {
    expect(result).toContain('Edits')
    expect(result).not.toContain('payroll')
  }
  expect(JSON.parse((await read(['shop']))[0])).toMatchObject({
    summary: expect.stringContaining('menu'),
    annotations: { change_id: expect.any(String) },
  })
})

it.each([{ namespaces: ['shop', 'bank'] }, { prefix: '/registry/configmaps/shop/' }])(
  'shows the texts of a rule for %j to a viewer of all that it covers',
  async (where) => {
    const read = await fired(where)
    expect(await read(['shop', 'bank'])).toEqual(await read(null))
  },
)

it.each([
  ['deleted', () => []],
  ['edited since', ([rule]) => [{ ...rule, updatedMs: Number.MAX_SAFE_INTEGER }]],
])('withholds the texts of an alert whose rule was %s', async (_, edit) => {
  const read = await fired({ namespaces: ['shop'] }, edit)
  expect((await read(['shop'])).slice(0, 3).join()).not.toContain('payroll')
})

it('withholds only the edited texts of a built-in rule', async () => {
  const document = { annotations: { description: texts.annotations.description } }
  const read = await fired({}, ([rule]) => [{ ...rule, source: 'builtin', document }])
  const results = (await read(['shop'])).join()
  expect(results).toContain(texts.annotations.summary)
  expect(results).not.toContain(texts.annotations.description)
})
