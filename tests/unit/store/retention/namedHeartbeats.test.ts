// @module-tag slow

import { expect, it } from 'vitest'
import { parse } from 'yaml'
import { configCluster } from '@/lib/config/schema/clusterSchema'
import { recommendedRetention } from '@/lib/contract'
import { heartbeatLines } from '@/lib/format/changeEntries'
import { runRetention } from '../../../support/history/agedHistory'
import { liveStatus } from '../../../support/history/liveStatus'
import { writtenConfigMaps } from '../../../support/history/writtenConfigMaps'

const heartbeats = [{ manager: 'tide', fields: ['data.lastSync'] }]
const robot = 'system:serviceaccount:ops:tide'
const nowMs = 1_900_000_000_000

/** Lets every heartbeat expire, and returns the revisions that were removed, oldest first. */
async function expire({ list, writer, reader, cluster, ownership }, automation = []) {
  const revisions = async () => (await list({ order: 'asc' })).map(({ revision }) => revision)
  const before = await revisions()
  const cutoffs = { heartbeats: nowMs, events: null, status: null, configuration: null }
  const run = { ownership: () => ownership, nowMs: () => nowMs, pause: async () => {} }
  const { problem } = await writer.retain(cluster, {
    ...run,
    cutoffs,
    automation,
    signal: new AbortController().signal,
  })
  expect([problem, (await reader.verify(cluster)).firstBad]).toEqual([null, null])
  const after = await revisions()
  return before.filter((revision) => !after.includes(revision))
}

it('keeps folded rewrites without the setting', async () => {
  const record = await writtenConfigMaps()
  for (let at = 0; at < 20; at++) record.write('tide', 'state', { lastSync: `${at}` })
  expect(await expire(record)).toEqual([])
})

it('removes only live writes of the named fields by the named writer, and keeps the version before an edit', async () => {
  const record = await writtenConfigMaps({ heartbeats })
  let at = 0
  const sync = (manager = 'tide', more = {}, options = {}) =>
    record.write(manager, 'state', { lastSync: `${at++}`, ...more }, options)
  sync()
  sync('tide', {}, { isLive: false })
  const expiring = []
  for (const edit of [
    () => sync('tide', { mode: 'b' }),
    () => sync('tide', { 'lastSync.old': 'b' }),
    () => sync('tide-2'),
    () => sync('kubectl-edit'),
    () => sync('tide', {}, { annotations: { a: 'b' } }),
  ]) {
    expiring.push(sync())
    sync()
    edit()
  }
  expect(await record.list({ significance: ['heartbeat'] })).toHaveLength(10)
  expect(await expire(record)).toEqual(expiring)
})

it('keeps and lists the writes of a person and of an unknown author while an audit log is connected', async () => {
  const record = await writtenConfigMaps({ heartbeats })
  record.write('tide', 'state', { lastSync: 'never' }, { user: robot })
  await record.list()
  await record.deliverAudit()
  const users = [robot, 'ada', 'system:admin', undefined, 'ci-7', robot]
  const written = users.map((user, at) => record.write('tide', 'state', { lastSync: `${at}` }, { user }))
  await record.list()
  await record.deliverAudit()
  const byPeople = await record.list({ people: 'true', significance: ['spec'], order: 'asc' })
  expect(byPeople.map(({ revision }) => revision)).toEqual(written.slice(1, 5))
  // The robot's first write is the version before a person's edit.
  expect(await expire(record, ['ci-*'])).toEqual([written[4]])
})

it('keeps the write of a person whom an audit log names only afterwards', async () => {
  const record = await writtenConfigMaps({ heartbeats })
  const written = [robot, robot, robot, 'ada', robot].map((user, at) =>
    record.write('tide', 'state', { lastSync: `${at}` }, { user }),
  )
  await record.list()
  await record.deliverAudit()
  expect(await expire(record)).toEqual([written[1]])
})

const corrections = { automation: ['ci'], notConfiguration: [] }
it.each([
  ['keeps the writes of an author who is marked as automation', { corrections }, [0, 1, 2, 3]],
  ['removes the writes of an author in the automation setting', { automation: ['ci'] }, [0, 3]],
])('%s', async (_, settings, kept) => {
  const { write, list, deliverAudit, writer, cluster } = await writtenConfigMaps({ heartbeats })
  const written = [0, 1, 2, 3].map((at) => write('tide', 'state', { lastSync: `${at}` }, { user: 'ci' }))
  await list()
  await deliverAudit()
  // The status document names the author in both cases.
  await writer.writeStatusDocument(cluster, liveStatus(nowMs, { automation: ['ci'], ...settings }))
  await runRetention(writer, nowMs, recommendedRetention, cluster.name, settings)
  expect((await list({ order: 'asc' })).map(({ revision }) => revision)).toEqual(kept.map((at) => written[at]))
})

async function annotate(options = {}) {
  const { write, list } = await writtenConfigMaps(options)
  for (const at of ['1', '2']) write('tide: "x"', 'state', {}, { annotations: { 'tide.example/seen': at } })
  return (await list())[0]
}

it('accepts the lines that a folded row shows', async () => {
  const setting = configCluster.parse({
    name: 'prod',
    ...parse(heartbeatLines({ change: await annotate(), changes: [] })),
  })
  expect((await annotate(setting)).significance).toBe('heartbeat')
})

it.each([
  'metadata.annotations.tide.example/seen',
  String.raw`.metadata.annotations.tide\.example/seen`,
  '/metadata/annotations/tide.example~1seen',
  'metadata.annotations["tide.example/seen"]',
  'metadata.annotations.*',
])('accepts the field %s', async (field) => {
  const setting = configCluster.parse({ name: 'prod', heartbeats: [{ manager: 'tide: "x"', fields: [field] }] })
  expect((await annotate(setting)).significance).toBe('heartbeat')
})

it.each([
  [{ manager: 'kubectl-edit' }, 'a client that people use'],
  [{ manager: 'tide-*' }, 'exact name'],
  [{ fields: ['data[last'] }, 'must be a field path'],
])('rejects %j', (given, message) => {
  const { error } = configCluster.safeParse({ name: 'prod', heartbeats: [{ ...heartbeats[0], ...given }] })
  expect(error.message).toContain(message)
})
