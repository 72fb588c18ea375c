// @module-tag slow

import { describe, expect, it, vi } from 'vitest'
import { farFutureMs, prune, storedChanges } from '@/tests/support/history/prunedHistory'
import { countedChanges, modeRule, secret, textOf } from './countedChanges'

describe.each([
  ['the default summary', {}],
  ['a custom summary', { summary: '{{ value }} changes: {{ labels.summary }}.', description: '{{ labels.summary }}' }],
  ['a word after the change', { summary: 'Latest: {{ labels.summary }} by {{ labels.author }}' }],
  ['a name after the change', { summary: '{{ labels.summary }} ({{ labels.name }})' }],
  ['a count after the change', { summary: '{{ labels.summary }} ({{ value }} changes)' }],
  ["the newest object's name as a word", { summary: '{{ value }} web changes: {{ labels.summary }}.' }],
])('an alert with %s that has since counted another key', (_, annotations) => {
  async function counted(laterWrites = 0) {
    const fixture = await countedChanges(annotations)
    const { record, setMode, stored } = fixture
    await record([setMode('bank', 'slow'), setMode('bank', secret)])
    const others = Array.from({ length: laterWrites }, (_, index) => setMode(`other-${index}`, 'slow'))
    await record([...others, setMode('web', 'slow'), setMode('web', 'fast')])
    expect(stored(['alert'])).not.toContain(secret)
    expect(stored(['alert_transition'])).toContain(secret)
    expect(stored(['notification'])).toContain(secret)
    return fixture
  }

  it('hides and purges the earlier change', async () => {
    const { shown, stored, purge } = await counted()
    expect(await shown(modeRule('bank'))).not.toContain(secret)
    await purge(modeRule('bank'))
    expect(stored()).not.toContain(secret)
    expect(await shown(modeRule('bank'))).toContain('slow → fast')
  })

  it('keeps the earlier change under a rule for another key, also after many later writes', async () => {
    const { shown, stored, purge } = await counted(2_500)
    const before = stored()
    expect(await shown(modeRule('cart'))).toContain(secret)
    await purge(modeRule('cart'))
    expect(stored()).toBe(before)
  })

  it('hides and purges an earlier change that is no longer stored, unless there is no rule', async () => {
    const { history, setMode, shown, stored, purge } = await counted()
    await history.append([setMode('bank', 'idle'), setMode('bank', 'off')])
    await prune(history, { configuration: farFutureMs })
    expect(textOf(await storedChanges(history))).not.toContain(secret)
    await purge({})
    expect(await shown({})).toContain(secret)
    expect(await shown(modeRule('bank'))).not.toContain(secret)
    await purge(modeRule('bank'), { purgesUnchecked: true })
    expect(stored()).not.toContain(secret)
  })
})

it('hides and purges the details of a creation, which the default summary quotes without its verb', async () => {
  const { write, setMode, record, shown, stored, purge } = await countedChanges({})
  const spec = { template: { spec: { containers: [{ name: 'web', image: secret }] } } }
  await record([
    setMode('web', 'slow'),
    write('deployments', 'bank', { apiVersion: 'apps/v1', kind: 'Deployment', spec }),
  ])
  const redact = { resources: ['deployments'] }
  expect(await shown({})).toContain(secret)
  expect(await shown(redact)).not.toContain(secret)
  await purge(redact)
  expect(stored()).not.toContain(secret)
})

it('keeps a summary that quotes no change, also if the newest change has no details', async () => {
  const { history, setMode, record, shown, stored, purge } = await countedChanges({
    summary: '{{ value }} changes in shop',
  })
  await record([setMode('bank', 'slow'), setMode('bank', 'fast')])
  const deletions = Array.from({ length: 10 }, () => history.write({ op: 'delete', summary: 'deleted', value: null }))
  await record(deletions)
  const before = stored()
  expect(before).toMatch(/"12 changes in shop".*"2 changes in shop"/)
  expect(await shown(modeRule('cart'))).toBe(await shown({}))
  await purge(modeRule('cart'))
  expect(stored()).toBe(before)
})

it('does not take an object with the same name for the source of a change that is no longer stored', async () => {
  const { history, setMode, record, shown, stored, purge } = await countedChanges({}, { hasChannel: false })
  const service = history.write({ resource: 'services', name: 'bank', op: 'create', summary: 'created' })
  await record([service, setMode('bank', 'slow'), setMode('bank', secret)])
  await record([setMode('web', 'slow'), setMode('web', 'fast')])
  await history.append([setMode('bank', 'idle'), setMode('bank', 'off')])
  await prune(history, { configuration: farFutureMs })
  expect(await shown({})).toContain(secret)
  expect(await shown(modeRule('bank'))).not.toContain(secret)
  await purge(modeRule('bank'), { purgesUnchecked: true })
  expect(stored()).not.toContain(secret)
})

it('does not take an object whose name ends a value for its source', async () => {
  const { history, setMode, record, shown } = await countedChanges({}, { hasChannel: false })
  const service = history.write({ resource: 'services', name: 'api', op: 'create', summary: 'created' })
  await record([service, setMode('bank', 'slow'), setMode('bank', `${secret} api`)])
  await record([setMode('web', 'slow'), setMode('web', 'fast')])
  await history.append([setMode('bank', 'idle'), setMode('bank', 'off')])
  await prune(history, { configuration: farFutureMs })
  expect(await shown({})).toContain(secret)
  expect(await shown(modeRule('bank'))).not.toContain(secret)
})

describe('a key whose profile gives it another name', () => {
  it.each([false, true])('is hidden and purged (expired: %s)', async (isExpired) => {
    const { history, setPatroniMode: setMode, record, shown, stored, purge } = await countedChanges({})
    await record([setMode('bank', 'slow'), setMode('bank', secret)])
    await record([setMode('web', 'slow'), setMode('web', 'fast')])
    await history.append([setMode('bank', 'idle'), setMode('bank', 'off')])
    if (isExpired) await prune(history, { configuration: farFutureMs })
    expect(await shown({})).toContain(`patroni/config bank: mode slow → ${secret}`)
    expect((await shown({ keyPrefixes: ['/service/cart/'] })).includes(secret)).toBe(!isExpired)
    const redact = { keyPrefixes: ['/service/bank/'] }
    expect(await shown(redact)).not.toContain(secret)
    await purge(redact, { purgesUnchecked: isExpired })
    expect(stored()).not.toContain(secret)
  })
})

it('keeps the text about a key without a rule if a redacted key had the same change', async () => {
  const { setMode, record, stored, purge } = await countedChanges({})
  const changesOf = (name: string) => [setMode(name, 'slow'), setMode(name, 'fast')]
  await record([...changesOf('bank'), ...changesOf('cart')])
  await record(changesOf('web'))
  const before = stored()
  expect((await purge(modeRule('bank'))).unchecked).toEqual([])
  expect(stored()).toBe(before)
})

it('finds an edit that thousands of heartbeats have followed', async () => {
  const where = { resources: ['configmaps'] }
  const { history, setMode, record, shown, stored, purge } = await countedChanges({}, { hasChannel: false, where })
  const edits = [setMode('bank', 'slow'), setMode('bank', secret)]
  const heartbeats = Array.from({ length: 2_100 }, () =>
    history.write({ resource: 'leases', significance: 'heartbeat' }),
  )
  await record([...edits, ...heartbeats])
  await record([setMode('web', 'slow'), setMode('web', 'fast')])
  expect(await shown(modeRule('cart'))).toContain(secret)
  expect((await purge(modeRule('bank'))).unchecked).toEqual([])
  expect(stored()).not.toContain(secret)
})

it('shows an earlier deletion, and keeps the verb of one that has expired', async () => {
  const { history, setMode, record, shown, stored, purge } = await countedChanges({})
  const deletion = (name) => history.write({ resource: 'configmaps', name, op: 'delete', summary: 'deleted' })
  await record([setMode('bank', 'slow'), deletion('bank')])
  await record([setMode('web', 'slow'), deletion('web')])
  const redact = { resources: ['configmaps'] }
  expect(await shown(redact)).toContain('deleted ConfigMap shop/bank')
  await history.append([setMode('web', 'idle'), setMode('web', 'off')])
  await prune(history, { configuration: farFutureMs })
  await purge(redact)
  expect(stored(['alert'])).toContain('deleted ConfigMap shop/web')
})

it('hides and purges an earlier change after the summary of the rule was edited', async () => {
  const { saveRule, setMode, record, shown, stored, purge } = await countedChanges({}, { hasChannel: false })
  await record([setMode('bank', 'slow'), setMode('bank', secret)])
  saveRule({ summary: 'Many changes' })
  await record([setMode('web', 'slow'), setMode('web', 'fast')])
  expect(await shown({})).toContain(secret)
  expect(await shown(modeRule('bank'))).not.toContain(secret)
  await purge(modeRule('bank'))
  expect(stored()).not.toContain(secret)
})

describe('an earlier change that is no longer stored, under a summary that quotes no change any more', () => {
  async function edited(annotations: object) {
    const fixture = await countedChanges(annotations, { hasChannel: false })
    const { history, saveRule, setMode, record } = fixture
    await record([setMode('bank', 'slow'), setMode('bank', secret)])
    saveRule({ summary: '{{ value }} changes in shop' })
    await record([setMode('web', 'slow'), setMode('web', 'fast')])
    await history.append([setMode('bank', 'idle'), setMode('bank', 'off')])
    return fixture
  }
  const summaries = [{}, { summary: 'Latest of {{ value }}: {{ labels.summary }}.' }]

  it.each(summaries.flatMap((annotations) => [false, true].map((isDeleted) => ({ annotations, isDeleted }))))(
    'is hidden and purged: %j',
    async ({ annotations, isDeleted }) => {
      const { history, execute, shown, stored, purge } = await edited(annotations)
      if (isDeleted) execute('DELETE FROM alert_rule')
      await prune(history, { configuration: farFutureMs })
      expect(textOf(await storedChanges(history))).not.toContain(secret)
      await purge({})
      expect(await shown({})).toContain(secret)
      expect(await shown(modeRule('bank'))).not.toContain(secret)
      await purge(modeRule('bank'), { purgesUnchecked: true })
      expect(stored()).not.toContain(secret)
    },
  )

  it('is purged if the new summary has as many words', async () => {
    const { history, stored, purge } = await edited({ summary: '{{ labels.summary }}' })
    await prune(history, { configuration: farFutureMs })
    expect(stored(['alert_transition'])).toContain(`"mode slow → ${secret}"`)
    await purge(modeRule('bank'), { purgesUnchecked: true })
    expect(stored()).not.toContain(secret)
  })

  it('stays stored under a rule for another key if the end of its quote is unknown', async () => {
    const { shown, stored, purge } = await edited({ summary: 'Latest: {{ labels.summary }} by {{ labels.author }}' })
    const before = stored()
    expect((await purge(modeRule('cart'))).unchecked).toEqual([{ cluster: 'prod', rule: 'Many', count: 1 }])
    expect(stored()).toBe(before)
    expect(await shown({})).toContain(secret)
  })

  it.each(summaries)('stays under a rule for another key while it is stored: %j', async (annotations) => {
    const { shown, stored, purge } = await edited(annotations)
    const before = stored()
    expect(await shown(modeRule('cart'))).toContain(secret)
    await purge(modeRule('cart'))
    expect(stored()).toBe(before)
  })
})

it.each([
  ['was not edited', '{{ labels.name }} {{ labels.name }} changed', false],
  ['was saved with the same words', 'Latest: {{ labels.name }} changed', true],
  [
    'was saved with a name in brackets',
    'Latest: [name={{ labels.name }}/{{ labels.op }}], {{ labels.name }} changed',
    true,
  ],
  ['was saved with the same summary', '{{ value }} changes in shop', true],
])('keeps a summary that quotes no change after retention if its rule %s', async (_, summary, isSavedAgain) => {
  const { history, saveRule, setMode, record, shown, stored, purge } = await countedChanges({ summary })
  await record([setMode('bank', 'slow'), setMode('bank', 'fast')])
  if (isSavedAgain) saveRule({ summary })
  await record([setMode('web', 'slow'), setMode('web', 'fast')])
  await history.append([setMode('bank', 'idle'), setMode('bank', 'off')])
  await prune(history, { configuration: farFutureMs })
  const before = stored(['alert', 'alert_transition'])
  expect(before).toMatch(/(web changed|4 changes).*(bank changed|2 changes)/)
  expect(await shown(modeRule('cart'))).toBe(await shown({}))
  await purge(modeRule('cart'))
  expect(stored(['alert', 'alert_transition'])).toBe(before)
})

it.each([
  ['bank', 'web1'],
  ['system:bank', 'web'],
])('keeps a summary that has only the name %s in place of %s', async (earlier, later) => {
  const annotations = { summary: 'Latest: {{ labels.name }}, changed' }
  const { saveRule, setMode, record, shown } = await countedChanges(annotations)
  await record([setMode(earlier, 'slow'), setMode(earlier, 'fast')])
  saveRule(annotations)
  await record([setMode(later, 'slow'), setMode(later, 'fast')])
  expect(await shown(modeRule('cart'))).toContain(`Latest: ${earlier}, changed`)
})

it('does not take a value for a name if an edited summary has the same words around it', async () => {
  const fixture = await countedChanges({ summary: '{{ labels.summary }}' }, { hasChannel: false })
  const { history, saveRule, setMode, record, shown, purge } = fixture
  await record([setMode('bank', 'slow'), setMode('bank', secret)])
  const [{ summary }] = await history.fired()
  saveRule({ summary: summary.replace(secret, '{{ labels.name }}') })
  await record([setMode('web', 'idle'), setMode('web', 'fast')])
  await history.append([setMode('bank', 'idle'), setMode('bank', 'off')])
  await prune(history, { configuration: farFutureMs })
  expect(await shown({})).toContain(secret)
  expect(await shown(modeRule('bank'))).not.toContain(secret)
  expect((await purge(modeRule('bank'))).unchecked).toContainEqual({ cluster: 'prod', rule: 'Many', count: 1 })
})

it('does not take a change whose summary starts the earlier text for its source', async () => {
  const annotations = { summary: '{{ labels.summary }} ({{ labels.name }})' }
  const fixture = await countedChanges(annotations, { hasChannel: false })
  const { history, saveRule, setMode, record, shown, stored, purge } = fixture
  const service = history.write({ resource: 'services', name: 'bank', op: 'create', summary: 'mode slow' })
  await record([service, setMode('bank', 'slow'), setMode('bank', secret)])
  saveRule({ summary: 'Many changes' })
  await record([setMode('web', 'slow'), setMode('web', secret.slice(0, 4))])
  expect(await shown({})).toContain(secret)
  expect(await shown(modeRule('bank'))).not.toContain(secret)
  await purge(modeRule('bank'))
  expect(stored()).not.toContain(secret)
})

it.each([false, true])('does not take the first word of a value for all of it (expired: %s)', async (isExpired) => {
  const { history, saveRule, setMode, record, shown, stored, purge } = await countedChanges({}, { hasChannel: false })
  const ofCart = [setMode('cart', 'slow'), setMode('cart', 'fast')]
  await record([...ofCart, setMode('bank', 'slow'), setMode('bank', `fast ${secret}`)])
  saveRule({ summary: 'Many changes' })
  await record([setMode('web', 'slow'), setMode('web', 'fast')])
  await history.append([setMode('bank', 'idle'), setMode('bank', 'off')])
  if (isExpired) await prune(history, { configuration: farFutureMs })
  expect(await shown({})).toContain(secret)
  expect(await shown(modeRule('bank'))).not.toContain(secret)
  await purge(modeRule('bank'), { purgesUnchecked: isExpired })
  expect(stored()).not.toContain(secret)
})

describe.each([
  ['1.5', ['changeId']],
  ['1.4', ['changeId', 'quotedSummary']],
  ['1.3', ['changeId', 'quotedSummary', 'evaluatedMs']],
])('a notification of %s', (_, laterFields) => {
  async function notified(annotations: object, edit?: object) {
    const fixture = await countedChanges(annotations)
    const { history, execute, saveRule, setMode, record, stored } = fixture
    await record([setMode('bank', 'slow'), setMode('bank', secret)])
    if (edit) saveRule(edit)
    await record([setMode('web', 'slow'), setMode('web', 'fast')])
    await history.append([setMode('bank', 'idle'), setMode('bank', 'off')])
    for (const [id, document] of JSON.parse(stored(['(SELECT id, document FROM notification) AS sent']))[0]) {
      const older = JSON.stringify(JSON.parse(document), (name, value) =>
        laterFields.includes(name) ? undefined : value,
      )
      execute('UPDATE notification SET document = ? WHERE id = ?', older, id)
    }
    execute('DELETE FROM notify_group')
    return fixture
  }

  it.each([
    ['description', false, undefined],
    ['change_summary', false, undefined],
    ['details', true, undefined],
    ['details', true, { summary: 'Many changes' }],
  ])('loses an earlier change that only its %s quotes (expired: %s, edit: %j)', async (name, isExpired, edit) => {
    const { history, stored, purge } = await notified(
      { summary: 'Many changes', [name]: 'Latest: {{ labels.summary }}' },
      edit,
    )
    if (isExpired) await prune(history, { configuration: farFutureMs })
    expect(stored(['notification'])).toContain(secret)
    await purge(modeRule('bank'), { purgesUnchecked: isExpired })
    expect(stored()).not.toContain(secret)
  })

  it.each([false, true])('stays under a rule for another key (alert rule deleted: %s)', async (isDeleted) => {
    const { execute, stored, purge } = await notified({
      description: 'Changed {{ labels.name }} at revision {{ labels.revision }}.',
      details: 'Latest: {{ labels.summary }}',
    })
    if (isDeleted) execute('DELETE FROM alert_rule')
    const before = stored()
    await purge(modeRule('cart'))
    expect(stored()).toBe(before)
  })
})

it('plans a notification again if its alert was purged meanwhile', async () => {
  const { writer, plan, setMode, record, stored, purge } = await countedChanges({}, { hasChannel: false })
  await record([setMode('bank', 'slow'), setMode('bank', secret)])
  const { commitPlan } = writer
  vi.spyOn(writer, 'commitPlan').mockImplementationOnce(async (planned) => {
    await purge(modeRule('bank'))
    return commitPlan(planned)
  })
  await expect(plan()).rejects.toMatchObject({ code: 'NOT_OWNER' })
  await plan()
  expect(await writer.waiting('hook', 9)).toHaveLength(1)
  expect(stored()).not.toContain(secret)
})
