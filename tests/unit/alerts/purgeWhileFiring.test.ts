// @module-tag slow

import { describe, expect, it, onTestFinished } from 'vitest'
import { openClusterView } from '@/lib/alerts'
import { runAlertEngine } from '@/lib/alerts/engine'
import { createDescriber } from '@/lib/applications'
import { redactOf } from '@/lib/config/clusters/redactSettings'
import { alertRuleInput } from '@/lib/contract'
import { purgeHistory } from '@/lib/runtime/purgeHistory'
import { openAlertStore } from '@/lib/store'
import { databasePath, openForWriting } from '@/lib/store/sql/engine/openDatabase'
import { FakeClock } from '@/tests/support/fakes/fakeClock'
import { change, testDatabase } from '../store/testDatabase'

const fingerprintKey = Buffer.alloc(32, 7)
const secret = 'pear12345'
const windowMs = 120_000
const redact = redactOf({ redact: { paths: [{ keyPrefix: 'configmaps/shop/bank', path: 'data.mode' }] } }, String)

/** Runs the alert engine with a rule about changes. It has not loaded the redaction rule. */
async function runningEngine(by: string[], threshold: number, comparison = '>') {
  const clock = new FakeClock()
  const { reader, append, databaseUrl } = await testDatabase(clock)
  const store = await openAlertStore({ databaseUrl, clock })
  // Prisma loads in real time, which the fake clock does not wait for.
  await reader.alertRules()
  const clusters = await reader.clusters()
  const rule = alertRuleInput.parse({
    name: 'Changed',
    measure: { kind: 'changes', where: {}, by, windowMs },
    comparison,
    thresholds: [{ severity: 'warning', value: threshold, forMs: 0 }],
    annotations: { summary: '{{ labels.name }}: {{ labels.summary }}' },
  })
  const settings = { clusters: ['prod'], rules: [], intervalMs: 5_000 }
  const stop = new AbortController()
  const { signal } = stop
  const logged: string[] = []
  const engine = runAlertEngine({
    reader: { ...reader, clusters: async () => clusters },
    store,
    clock,
    signal,
    owner: 'test',
    builtins: [rule],
    settings: () => settings,
    openView: (cluster) => openClusterView(reader, cluster),
    log: (line) => logged.push(line),
  })
  onTestFinished(async () => {
    stop.abort()
    await engine
    await store.close()
  })
  await clock.advance(10_000)

  const describer = createDescriber({ prefixes: [], fingerprintKey })
  const previousValues = new Map()
  let revision = 0n
  function modeChange(name: string, mode: string, ageMs = 0) {
    const key = Buffer.from(`/registry/configmaps/shop/${name}`)
    const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, namespace: 'shop' }, data: { mode } }
    const value = Buffer.from(JSON.stringify(object))
    const previous = previousValues.get(name) ?? null
    previousValues.set(name, value)
    const created = previous === null
    const described = describer.describe({ op: 'put', key, value, created, leaseId: 0n, previous })
    const position = { revision: ++revision, atMs: clock.nowMs() - ageMs, key, op: created ? 'create' : 'update' }
    return change({ ...described, ...position, significance: 'spec' })
  }
  async function record(changes) {
    await append(changes)
    await clock.advance(10_000)
  }
  function withDatabase(work) {
    const db = openForWriting(databasePath(databaseUrl))
    try {
      return work(db)
    } finally {
      db.close()
    }
  }
  const purgeSettings = { databaseUrl, clusters: [{ name: 'prod', kubernetesPrefixes: [], redact }] }
  return {
    clock,
    logged,
    modeChange,
    record,
    setMode: (name: string, mode: string) => record([modeChange(name, mode)]),
    withDatabase,
    alerts: () => reader.alerts({}, { limit: 100, after: null }),
    purge: (options = {}) =>
      purgeHistory({
        secretKeys: [Buffer.alloc(32, 8)],
        settings: purgeSettings,
        fingerprintKey,
        apply: true,
        signal,
        ...options,
      }),
    stored() {
      const rows = withDatabase((db) =>
        ['alert', 'alert_transition'].map((table) => db.prepare(`SELECT * FROM ${table}`).all()),
      )
      return JSON.stringify(rows, (_, value) => (typeof value === 'bigint' ? 0 : value))
    },
  }
}

describe.each([
  ['announces each change', ['name', 'revision'], 0],
  ['counts the changes of an object', ['name'], 0],
  ['measures a rate', ['name'], 1],
])('a purge while a rule that %s is firing', (_, by, threshold) => {
  it('is not undone by later evaluations, and loses no alert', async () => {
    const { clock, logged, setMode, alerts, purge, stored } = await runningEngine(by, threshold)
    for (const mode of ['slow', 'fast']) await setMode('web', mode)
    for (const mode of ['slow', secret]) await setMode('bank', mode)
    expect(stored()).toContain(secret)
    const firing = await alerts()

    await purge()
    for (const mode of ['on', 'off']) await setMode('cart', mode)
    expect(stored()).not.toContain(secret)
    expect((await alerts()).filter(({ phase }) => phase !== 'firing')).toEqual([])
    await clock.advance(2 * windowMs)

    const ended = await alerts()
    expect(ended.filter(({ phase }) => phase !== 'resolved')).toEqual([])
    expect(ended.filter(({ labels }) => labels.name !== 'cart').map(({ id }) => id)).toEqual(firing.map(({ id }) => id))
    expect(stored()).not.toContain(secret)
    expect(stored()).toContain('slow → fast')
    expect(stored()).toContain('on → off')
    expect(logged).toEqual([])
    expect(await purge({ apply: false })).toMatchObject({ resources: [], logTexts: 0 })
  })
})

it('keeps a purged change out of an alert that fires afterwards', async () => {
  const { clock, record, modeChange, alerts, purge, stored } = await runningEngine(['name'], 2, '<')
  await record([modeChange('bank', 'slow', windowMs / 2), modeChange('bank', secret)])
  expect(await alerts()).toEqual([])
  await purge()
  await clock.advance(windowMs / 2)
  expect(await alerts()).toMatchObject([{ phase: 'firing', value: 1 }])
  expect(stored()).not.toContain(secret)
})

it('keeps it out after a purge that was interrupted and had nothing left to do', async () => {
  const { clock, record, modeChange, alerts, purge, stored } = await runningEngine(['name'], 2, '<')
  // These fill one transaction of the purge.
  const earlier = Array.from({ length: 500 }, (_, index) => modeChange('bank', `m${index}`, windowMs / 2))
  await record([...earlier, modeChange('bank', secret)])
  await record([modeChange('web', 'slow'), modeChange('web', 'fast')])
  const interruption = new AbortController()
  await expect(purge({ signal: interruption.signal, onKey: () => interruption.abort() })).rejects.toThrow()
  expect(await purge()).toMatchObject({ resources: [] })
  await clock.advance(windowMs / 2)
  expect(await alerts()).toMatchObject([{ phase: 'firing', value: 1 }])
  expect(stored()).not.toContain(secret)
})

describe('an alert that is written again after it was purged', () => {
  async function resolvedAlert() {
    const fixture = await runningEngine(['name'], 0)
    const { clock, setMode, withDatabase, stored } = fixture
    for (const mode of ['slow', secret]) await setMode('bank', mode)
    await clock.advance(2 * windowMs)
    const [row] = withDatabase((db) => db.prepare('SELECT summary, state FROM alert').all())
    function writeBack() {
      withDatabase((db) => db.writeTransaction(() => db.prepare('UPDATE alert SET summary = ?, state = ?').run(...row)))
      expect(stored()).toContain(secret)
    }
    return { ...fixture, writeBack }
  }

  it('is purged again before the purge ends', async () => {
    const { writeBack, purge, stored } = await resolvedAlert()
    await purge({ onKey: writeBack })
    expect(stored()).not.toContain(secret)
  })

  it('is reported by the next dry run, although its change is purged', async () => {
    const { writeBack, purge, stored } = await resolvedAlert()
    await purge()
    writeBack()
    expect(await purge({ apply: false })).toMatchObject({ resources: [], logTexts: 1 })
    await purge()
    expect(stored()).not.toContain(secret)
    expect(await purge({ apply: false })).toMatchObject({ resources: [], logTexts: 0 })
  })
})
