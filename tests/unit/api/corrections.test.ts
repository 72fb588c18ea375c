// @module-tag slow

import { expect, it } from 'vitest'
import { limitedReader } from '@/lib/access/limitedReader'
import { previewCorrection } from '@/lib/api/corrections'
import { eachChangeRule } from '../../support/history/feedHistory'
import { liveStatus } from '../../support/history/liveStatus'
import { replayedCluster } from '../../support/history/replayedCluster'
import { scriptedWrites } from '../../support/history/scriptedWrites'

/** What a mark changes, and what it must leave alone (ADR 0300). */

const startMs = Date.UTC(2026, 0, 1)
const keys = ['/config/a', '/jobs/limit', '/jobs/results/1']
const rules = Object.entries({
  People: { people: true },
  Jobs: { people: true, prefix: '/jobs/' },
  Results: { people: true, prefix: '/jobs/results/' },
  Deployments: { people: true, resources: ['deploy'] },
  Shop: { people: true, namespaces: ['shop'] },
  Label: { people: true, resources: ['/jobs'] },
  NoPods: { people: true, resources: ['-pods'] },
  Writes: {},
}).map(([name, where]) => eachChangeRule(name, where))

async function recorded(notConfiguration: string[]) {
  const writes = keys.map((key, at) => ({ atMs: startMs + 5_000 * (at + 1), key, value: Buffer.from('a') }))
  const settings = { corrections: { automation: [], notConfiguration } }
  const store = await replayedCluster({ startMs, writes, settings, rules })
  await store.runUntil(startMs + 120_000)
  const fired = await store.fired()
  return {
    alertsOf: (name: string) => fired.filter(({ rule }) => rule === name).length,
    async preview(value: string, saved = rules) {
      const rows = saved.map((document) => ({ id: document.name, source: 'database', document, updatedMs: 0 }))
      const scope = { reader: { ...store.reader, alertRules: async () => rows }, nowMs: store.nowMs() }
      return (await previewCorrection(scope, { cluster: 'prod', kind: 'notConfiguration', value })).rules
    },
  }
}

it.each([
  ['/jobs/', []],
  ['/jobs/', ['/jobs/results/']],
  ['/jobs/results/', ['/jobs/']],
])('names the rules that report less once %s is marked in addition to %j', async (value, others) => {
  const [before, after] = [await recorded(others), await recorded([...others, value])]
  const names = rules.map(({ name }) => name).sort()
  expect(names.filter((name) => after.alertsOf(name) > before.alertsOf(name))).toEqual([])
  const quieter = names.filter((name) => after.alertsOf(name) < before.alertsOf(name))
  expect(quieter).not.toEqual([])
  for (const store of [before, after]) expect((await store.preview(value)).map(({ name }) => name)).toEqual(quieter)
})

it('names a disabled rule as such, and a rule about an application, but no rule of another cluster', async () => {
  const { preview } = await recorded([])
  const saved = [
    { ...eachChangeRule('Off', { people: true }), enabled: false },
    { ...eachChangeRule('Other', { people: true }), clusters: ['staging'] },
    eachChangeRule('Patroni', { people: true, resources: ['patroni/config'] }),
  ]
  expect(await preview('/service/', saved)).toMatchObject([
    { name: 'Off', isEnabled: false },
    { name: 'Patroni', isEnabled: true },
  ])
})

it('prepares the same rollback after the author of a later write is marked', async () => {
  const key = '/registry/deployments/shop/web'
  const script = scriptedWrites(startMs - 60_000)
  script.create(key, { apiVersion: 'apps/v1', kind: 'Deployment', spec: { replicas: 1 } }, { manager: 'kubectl' })
  const setup = script.writes.splice(0)
  script.atMs = startMs + 1_000
  const edit = script.patch(key, { spec: { replicas: 2 } }, { manager: 'kubectl-edit', user: 'ada' })
  script.atMs += 30_000
  // This is routine work, which counts as an edit only if a person did it.
  script.patch(key, { metadata: { finalizers: ['example.com/keep'] } }, { manager: 'deployer', user: 'ci' })
  const store = await replayedCluster({ startMs, setup, writes: script.writes, audit: script.audit, rules: [] })
  await store.runUntil(startMs + 120_000)
  const viewer = limitedReader(store.reader, { role: 'viewer', clusters: null, namespaces: ['shop'] })
  async function rollbacksWith(settings: object) {
    await store.writer.writeStatusDocument(store.cluster, liveStatus(store.nowMs(), settings))
    const query = { key, at: String(store.revisionOf(edit) - 1n) }
    return [await store.request('rollback', query), await store.request('rollback', query, viewer)]
  }
  const unmarked = await rollbacksWith({})
  expect(JSON.stringify(unmarked[0].advice)).toContain('by ci')
  const corrections = { automation: ['ci'], notConfiguration: [] }
  expect(await rollbacksWith({ automation: ['ci'], corrections })).toEqual(unmarked)
  // The setting still decides, whether or not its author is also marked.
  const configured = await rollbacksWith({ automation: ['ci'] })
  expect(JSON.stringify(configured)).not.toContain('by ci')
  expect(await rollbacksWith({ automation: ['ci', 'ci'], corrections })).toEqual(configured)
})
