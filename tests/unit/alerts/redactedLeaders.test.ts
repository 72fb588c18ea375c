// @module-tag slow

import { describe, expect, it } from 'vitest'
import { farFutureMs, prune } from '@/tests/support/history/prunedHistory'
import { countedChanges } from './countedChanges'

const state = 'application-leader-changes'
const holderName = /(pear|plum|lime|kiwi)-host/
const failover = {
  summary: '{{ labels.application }} failed over from {{ labels.from }} to {{ labels.to }} ({{ value }})',
  description: 'The new leader is {{ labels.to }}.',
}
const leaseKey = '/registry/leases/shop/bank'
const leaseOf = (holderIdentity: string) =>
  JSON.stringify({
    apiVersion: 'coordination.k8s.io/v1',
    kind: 'Lease',
    metadata: { name: 'bank', namespace: 'shop' },
    spec: { holderIdentity },
  })
const elections = [
  {
    name: 'a leader key',
    key: '/service/bank/leader',
    valueFor: (holder: string) => holder,
    covering: { keyPrefixes: ['/service/bank/'] },
    unrelated: { keyPrefixes: ['/service/bank/config', '/service/cart/'] },
  },
  {
    name: 'a field of a leader key',
    key: '/service/bank/leader',
    valueFor: (holder: string) => JSON.stringify({ holder, token: 'abc' }),
    covering: { paths: [{ keyPrefix: '/service/', path: 'holder' }] },
    unrelated: { paths: [{ keyPrefix: '/service/', path: 'token' }] },
  },
  {
    name: 'a Lease',
    key: leaseKey,
    valueFor: leaseOf,
    covering: { paths: [{ resource: 'leases', path: 'spec.holderIdentity' }] },
    unrelated: { paths: [{ resource: 'leases', path: 'spec.renewTime' }] },
  },
]

/** The alert fires for the first leaders, and then names two others. */
async function churn({ key, valueFor }, annotations: object, editedAnnotations?: object) {
  const fixture = await countedChanges(annotations, { state })
  const elect = (...holders: string[]) => fixture.record(holders.map((name) => fixture.put(key, valueFor(name), 7n)))
  await elect('kiwi-host', 'pear-host', 'plum-host')
  if (editedAnnotations) fixture.saveRule(editedAnnotations)
  await elect('lime-host', 'kiwi-host')
  expect(fixture.stored(['alert_transition'])).toContain('plum-host')
  expect(fixture.stored(['alert'])).not.toContain('plum-host')
  return fixture
}

it('reports a handover whose earlier leader has expired, because that name can be from a redacted field', async () => {
  const { history, put, shownChanges, purge } = await countedChanges({})
  const key = '/service/bank/leader'
  await history.append([put(key, '{"holder":"kiwi-host"}', 7n), put(key, null, 7n)])
  await history.append([
    { ...put(key, '{"name":"fig-host","pin":"plum"}', 8n), summary: 'leader kiwi-host → fig-host' },
  ])
  await prune(history, { configuration: farFutureMs })
  expect(await shownChanges({})).toContain('kiwi-host → fig-host')
  for (const fields of [['holder'], ['holder', 'pin']]) {
    const redact = { paths: fields.map((path) => ({ keyPrefix: '/service/', path })) }
    expect(await shownChanges(redact)).not.toContain('kiwi-host')
    expect((await purge(redact)).unchecked).not.toEqual([])
    expect(await shownChanges({})).toContain('kiwi-host → fig-host')
  }
  await purge({ paths: [{ keyPrefix: '/service/', path: 'holder' }] }, { purgesUnchecked: true })
  expect(await shownChanges({})).not.toContain('kiwi-host')
})

describe.each(elections)('an alert about the holders of $name', (election) => {
  it.each([
    ['firing', 0],
    ['resolved', 7_200_000],
  ])('hides and purges their names while it is %s', async (_, afterMs) => {
    const { history, shown, stored, purge } = await churn(election, failover)
    await history.evaluate(afterMs)
    expect(await shown(election.covering)).not.toMatch(holderName)
    expect((await purge(election.covering)).unchecked).toEqual([])
    expect(stored()).not.toMatch(holderName)
    expect(await shown(election.covering)).toContain('bank failed over from (redacted) to (redacted) (2)')
    expect(await purge(election.covering, { apply: false })).toMatchObject({ logTexts: 0, unchecked: [] })
  })

  it('keeps their names under a rule for another key or field', async () => {
    const { shown, stored, purge } = await churn(election, failover)
    const before = stored()
    expect(await shown(election.unrelated)).toContain('from pear-host to plum-host')
    expect((await purge(election.unrelated)).unchecked).toEqual([])
    expect(stored()).toBe(before)
  })
})

describe('an alert about leaders', () => {
  const [election] = elections
  const { covering } = election

  it.each([
    { summary: '{{ labels.to }}', description: '{{ labels.from }}', runbook: '{{ labels.to }}' },
    { summary: 'Now led by {{ labels.to }}.db.internal' },
    { summary: 'Now led by pod{{ labels.to }}0' },
    { summary: 'To {{ labels.to }}', description: 'https://{{ labels.to }}:8008/' },
  ])('hides and purges the names in %j', async (annotations) => {
    const { shown, stored, purge } = await churn(election, annotations)
    expect(await shown(covering)).not.toMatch(holderName)
    expect((await purge(covering)).unchecked).toEqual([])
    expect(stored()).not.toMatch(holderName)
  })

  it('follows the rule for its own leader key, and not for that of a nested application', async () => {
    const { history, put, shown, stored, purge } = await churn(election, failover)
    await history.append(Array.from({ length: 30 }, (_, index) => put('/service/bank/jobs/leader', `job-${index}`, 7n)))
    const before = stored()
    await purge({ keyPrefixes: ['/service/bank/jobs/'] })
    expect(stored()).toBe(before)
    expect(await shown({ keyPrefixes: [election.key] })).not.toMatch(holderName)
  })

  it('keeps and reports a text in which a name can be an ordinary number', async () => {
    const { put, record, stored, purge } = await countedChanges({ summary: '{{ value }} changes' }, { state })
    await record(['3', '1', '2'].map((name) => put(election.key, name, 7n)))
    const before = stored(['alert', 'alert_transition'])
    expect(before).toContain('2 changes')
    expect((await purge(covering)).unchecked).toMatchObject([{ rule: 'Many' }])
    expect(stored(['alert', 'alert_transition'])).toBe(before)
  })

  it.each([{ summary: 'Now led by {{ labels.to }}' }, { summary: 'Leader churn' }])(
    'hides and reports the texts from before its summary became $summary',
    async (edited) => {
      const { shown, stored, purge } = await churn(election, failover, edited)
      expect(await shown(covering)).not.toMatch(holderName)
      expect((await purge(covering)).unchecked).toMatchObject([{ rule: 'Many' }])
      expect(await shown(covering)).not.toMatch(holderName)
      expect((await purge(covering, { purgesUnchecked: true })).unchecked).toEqual([])
      expect(stored()).not.toMatch(holderName)
      expect(await purge(covering, { apply: false })).toMatchObject({ logTexts: 0, unchecked: [] })
    },
  )

  it('hides, keeps and reports the names once the leader key has expired', async () => {
    const { history, put, shown, stored, purge } = await churn(election, failover)
    await history.append([put(election.key, null, 7n), put('/other', 'a'), put('/other', 'b')])
    await prune(history, { events: farFutureMs, status: farFutureMs, configuration: farFutureMs })
    const before = stored()
    expect(await shown({})).toMatch(holderName)
    expect(await shown(covering)).not.toMatch(holderName)
    expect((await purge(covering)).unchecked).toMatchObject([{ rule: 'Many' }])
    expect(stored()).toBe(before)
    await purge(covering, { purgesUnchecked: true })
    expect(stored()).not.toMatch(holderName)
  })

  it('keeps the texts that name no leader', async () => {
    const { put, record, stored, purge } = await countedChanges({}, { state })
    const elect = (...holders: string[]) => record(holders.map((name) => put(election.key, name, 7n)))
    await elect('kiwi-host', 'pear-host', 'plum-host')
    await elect('lime-host', 'kiwi-host')
    const transitions = stored(['alert_transition'])
    expect((await purge(covering)).unchecked).toEqual([])
    expect(stored(['alert_transition'])).toBe(transitions)
    expect(stored()).not.toMatch(holderName)
  })
})
