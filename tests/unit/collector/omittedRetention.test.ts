// @module-tag slow

import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { expect, it } from 'vitest'
import { superviseRetention } from '@/lib/collector/retention'
import { retentionOf } from '@/lib/config/clusters/retentionSettings'
import { loadSettings } from '@/lib/config/loadSettings'
import { keepAll, type RetentionPolicy, recommendedRetention } from '@/lib/contract'
import { systemClock } from '@/lib/core/clock'
import { retention } from '@/lib/query/record/retention'
import { configurationStatus } from '@/lib/query/service/about'
import { openOperatorWriter, upgradeDatabase } from '@/lib/store'
import { effectivePolicy } from '@/lib/store/interfaces/effectivePolicy'
import { openTables } from '../../support/history/databaseTables'
import { storedChanges } from '../../support/history/prunedHistory'
import { undoUndecidedClasses } from '../../support/history/releasedDatabase'
import { bytes, change, temporaryFolder, testDatabase } from '../store/testDatabase'

const dayMs = 86_400_000
const nowMs = 1_800_000_000_000
const classes = ['heartbeats', 'events', 'status'] as const

/** Has one write of each class for every tenth day of the last 200. */
async function installation(before?: { hasFileRetention: boolean; saved?: RetentionPolicy }) {
  const record = await testDatabase()
  const { writer, reader, cluster, databaseUrl } = record
  const kinds = [
    { resource: 'leases', significance: 'heartbeat' },
    { resource: 'events', significance: 'status' },
    { resource: 'nodes', significance: 'status' },
  ]
  const writes = Array.from({ length: 60 }, (_, at) => {
    const [kind, nth] = [kinds[at % 3], Math.floor(at / 3)]
    const identity = { key: bytes(`/registry/${kind.resource}/a`), name: 'a', createRevision: BigInt((at % 3) + 2) }
    const atMs = nowMs - (195 - 10 * nth) * dayMs
    const value = bytes(JSON.stringify({ apiVersion: 'v1', kind: 'Node', metadata: { name: 'a' }, status: { nth } }))
    const version = { op: 'update', version: BigInt(nth + 2), value, atMs }
    return change({ revision: BigInt(at + 2), ...kind, ...identity, ...version })
  })
  await record.append(writes)
  async function save(policy: RetentionPolicy) {
    const operator = await openOperatorWriter({ databaseUrl, clock: systemClock })
    await operator.setRetentionPolicy(cluster, policy, 1).finally(operator.close)
  }
  if (before !== undefined) {
    if (before.saved) await save(before.saved)
    const document = { hasFileRetention: before.hasFileRetention }
    await writer.writeStatusDocument(cluster, { state: 'stopped', document, atMs: nowMs })
    const tables = openTables(databaseUrl)
    undoUndecidedClasses(tables)
    tables.close()
    await upgradeDatabase({ databaseUrl, clock: systemClock })
  }

  /** Runs retention once with this configuration. */
  async function run(config: { retention?: object }, own: object = {}, isListed = true) {
    const file = path.join(temporaryFolder(), 'etcdscope.yaml')
    writeFileSync(file, JSON.stringify({ ...config, clusters: [{ name: 'prod', endpoints: ['a:1'], ...own }] }))
    const settings = loadSettings({ ETCDSCOPE_CONFIG: file }, { cwd: path.dirname(file) })
    const [abort, lines] = [new AbortController(), []]
    const sleep = async (ms: number) => {
      if (ms >= 4_000) abort.abort()
      // The sleep before the next lease renewal never ends.
      else if (ms >= 1_000) await new Promise(() => {})
    }
    const parts = { writer, owner: 'test', log: (line: string) => void lines.push(line), signal: abort.signal }
    await superviseRetention({ ...parts, clusters: settings.clusters, clock: { nowMs: () => nowMs, sleep } })
    if (!isListed) return undefined
    const scope = { reader, nowMs, filePolicies: { prod: settings.clusters[0].retention } }
    const shown = await retention(scope, { cluster: 'prod' })
    const { undecidedRetention } = await configurationStatus(scope, { settings, startedAtMs: 0 })
    expect(undecidedRetention.flatMap((one) => one.classes)).toEqual(shown.undecided)
    const rows = await storedChanges(record)
    const kept = kinds.map(({ resource }) => rows.filter((row) => row.resource === resource).length)
    return { kept, undecided: shown.undecided, policy: shown.policy, log: lines.join('\n') }
  }
  /** Runs retention while the configuration does not list the cluster, as during a rename or after archiving. */
  async function runUnlisted() {
    await run({ retention: { heartbeats: '1h', events: '1h', status: '1h' } }, { name: 'other' }, false)
  }
  return { run, save, runUnlisted }
}

/** Each class keeps the writes of its period, and the one that was current at its start. The Node keeps its first too. */
const byDefault = { kept: [2, 4, 11], undecided: [] }
const everything = { kept: [20, 20, 20], undecided: classes }
const onlyLimit = { retention: { maxDatabaseSize: '1GiB' } }

it.each([
  ['a new installation', undefined],
  ['an installation that ran with the defaults', { hasFileRetention: false, saved: recommendedRetention }],
])('gives an omitted class its default period in %s', async (_, before) => {
  const { run } = await installation(before)
  expect(await run(onlyLimit)).toMatchObject({ ...byDefault, log: expect.not.stringContaining('No period') })
})

it.each([
  ['at the top', { retention: { configuration: '10y' } }, {}],
  ['with a size limit', onlyLimit, {}],
  ['for the cluster', { retention: { heartbeats: '7d', events: '30d', status: '90d' } }, { retention: {} }],
])('keeps what an upgraded file omits %s, and says what to add', async (_, config, own) => {
  const { run } = await installation({ hasFileRetention: true, saved: recommendedRetention })
  const log = expect.stringContaining('add "heartbeats: 7d, events: 30d, status: 90d"')
  expect(await run(config, own)).toMatchObject({ ...everything, log })
  expect(await run(config, own)).toMatchObject(everything)
})

it('lets the size limit remove an undecided class, as it did before the upgrade, and nothing else', async () => {
  const { run } = await installation({ hasFileRetention: true })
  expect((await run({ retention: {} })).policy).toEqual(keepAll)
  expect((await run(onlyLimit)).policy).toMatchObject({ statusMs: 100 * 366 * dayMs, configurationMs: null })
})

it('deletes each class once the file names it, and returns it to its default when it is omitted again', async () => {
  const { run } = await installation({ hasFileRetention: true })
  const named = await run({ retention: { events: '30d', status: 'forever' } })
  expect(named).toMatchObject({ kept: [20, 4, 20], undecided: ['heartbeats'] })
  expect(await run({ retention: {} })).toMatchObject({ kept: [20, 4, 11], undecided: ['heartbeats'] })
  expect(await run({ retention: { heartbeats: '7d' } })).toMatchObject(byDefault)
})

it('does not return to an older policy from Settings when the section is removed, until one is saved', async () => {
  const { run, save } = await installation({ hasFileRetention: true, saved: recommendedRetention })
  expect(await run({})).toMatchObject(everything)
  await save(recommendedRetention)
  expect(await run({})).toMatchObject(byDefault)
})

it.each([
  ['had no policy', { hasFileRetention: false }],
  ['kept everything by a policy from Settings', { hasFileRetention: false, saved: keepAll }],
])('deletes nothing when a cluster that %s gets a section without periods', async (_, before) => {
  const { run } = await installation(before)
  expect(await run({})).toMatchObject({ ...everything, undecided: [] })
  expect(await run(onlyLimit)).toMatchObject(everything)
})

it('keeps an upgraded cluster undecided while it is renamed or archived', async () => {
  const { run, runUnlisted } = await installation({ hasFileRetention: true, saved: recommendedRetention })
  await runUnlisted()
  expect(await run(onlyLimit)).toMatchObject(everything)
})

it('gives an upgraded cluster the policy of version 2.0 with every file, so the size limit removes the same', () => {
  for (let named = 0; named < 16; named++) {
    const settings = [...classes, 'maxDatabaseSize'].filter((_, at) => named & (1 << at))
    const written = Object.fromEntries(settings.map((name) => [name, name === 'maxDatabaseSize' ? '1GiB' : '2d']))
    const omittedMs = written.maxDatabaseSize ? 100 * 366 * dayMs : null
    const periods = classes.map((name) => [`${name}Ms`, written[name] ? 2 * dayMs : omittedMs])
    const maxDatabaseBytes = written.maxDatabaseSize ? 2 ** 30 : null
    for (const saved of [undefined, keepAll, { ...recommendedRetention, maxDatabaseBytes: 2 ** 25 }]) {
      const { policy } = effectivePolicy({ file: retentionOf(written, String), saved, undecided: classes })
      expect(policy).toEqual({ ...Object.fromEntries(periods), configurationMs: null, maxDatabaseBytes })
    }
  }
})
