// @module-tag slow

import { afterAll, expect, it, onTestFinished, vi } from 'vitest'
import { createLogParser } from '@/lib/logs/parse/logParser'
import { openAuditStore } from '@/lib/store'
import { causeInReason } from '@/lib/store/sql/conversions/fillKinds'
import { faultRecordings, replayFault } from '../../support/history/recordedFaults'
import { runCli } from '../../support/product/runCli'
import { at, openIncidentDatabase } from './modelCluster'

const db = await openIncidentDatabase()
const logStore = await openAuditStore(db.options)
afterAll(async () => {
  await logStore.close()
  await db.close()
})

async function incidentsOf(cluster: { name: string }, fromMs = at(0), toMs = at(150)) {
  const range = { from: new Date(fromMs).toISOString(), to: new Date(toMs).toISOString() }
  return (await db.incidents({ reader: db.reader, nowMs: toMs, version: '' }, { cluster: cluster.name, ...range }))
    .items
}

async function replay(name: string) {
  const [recording] = faultRecordings(`${name}-1`)
  const { truth, logs } = recording
  const cluster = await replayFault(db.writer, recording)
  for (const [member, text] of Object.entries(logs)) {
    const { entries } = createLogParser({ member, timeZone: 'UTC' }).parse(text.split('\n'), truth.toMs)
    await logStore.appendLog(cluster, entries)
  }
  const incidents = await incidentsOf(cluster, truth.fromMs, truth.toMs)
  expect(incidents).toHaveLength(1)
  return { ...incidents[0], first: incidents[0].causes[0] }
}

it('a restore is named with its lost revisions, instead of the lost quorum', async () => {
  const { severity, title, first, causes } = await replay('restored-snapshot')
  expect(severity).toBe('critical')
  expect(title).toBe('The revision fell from 662 to 132, possibly restored from a backup')
  expect(first.nextStep).toContain('Restart every client that watches')
  expect(causes.map(({ kind }) => kind)).not.toContain('quorum-lost')
})

it('a member with an unknown flag fails to start, and notifies before the allowance for maintenance ends', async () => {
  const { severity, first, causes } = await replay('unknown-flag')
  expect(severity).toBe('warning')
  expect(causes).toMatchObject([{ kind: 'failed-start', confidence: 'confirmed' }])
  expect(first.summary).toContain('flag provided but not defined: -enable-v1')
  expect(first.nextStep).not.toContain('remove')
})

it('a changed peer address is named first, without its URL, and no cut link is confirmed', async () => {
  const { first, causes } = await replay('changed-address')
  expect(first.summary).toMatch(/^The peer address on m\d changed\./)
  expect(first.nextStep).toMatch(/etcdctl --endpoints=\S+ member update [0-9a-f]+ --peer-urls/)
  expect(first.summary + first.nextStep).not.toContain('127.0.0.1')
  expect(causes.filter(({ confidence }) => confidence === 'confirmed')).toEqual([])
})

it('a member whose log pipe is blocked applies nothing, and the network is not blamed', async () => {
  expect((await replay('blocked-log-pipe')).causes).toMatchObject([{ kind: 'apply-stall' }])
})

it('a lowered quota is raised before anything is deleted', async () => {
  const { first } = await replay('lowered-quota')
  expect(first.summary).toMatch(/^Quota on m1 changed from 2 GiB to 16 KiB\./)
  expect(first.nextStep).toMatch(/^Raise `--quota-backend-bytes` on m1 to 2 GiB/)
})

it('a limit that has always been lower on one member leads its cause, and only follows another', async () => {
  const causeWith = async (fault: Record<string, number>) => {
    const cluster = await db.addModel((signal, member, seconds) =>
      member === 'm2' ? { maxFiles: 256, ...(seconds > 60 && fault) }[signal] : undefined,
    )
    return (await incidentsOf(cluster))[0].causes[0]
  }
  const difference = 'File descriptor limit on m2 is 256, against 1024 on m0 and m1.'
  const [exhausted, slow] = [await causeWith({ openFiles: 250 }), await causeWith({ fsync: 0.3 })]
  expect(exhausted.summary.startsWith(difference)).toBe(true)
  expect(exhausted.nextStep).toMatch(/^Raise `LimitNOFILE` on m2 to 1024/)
  expect(slow.summary.indexOf(difference)).toBeGreaterThan(0)
  expect(slow.nextStep).not.toContain('LimitNOFILE')
})

it('normal round trips count against a slow network that only waiting reads suggest', async () => {
  const cluster = await db.addModel((signal, member, seconds) =>
    signal === 'readLatency' && member === 'm1' && seconds > 40 ? 0.5 : undefined,
  )
  const [{ causes }] = await incidentsOf(cluster)
  expect(causes.map(({ kind }) => kind)).toEqual(['unknown', 'peer-latency'])
  expect(causes[1].evidence).toContainEqual(
    expect.objectContaining({ supports: false, metric: expect.stringContaining('round_trip') }),
  )
})

it.each([
  [
    'restored from a backup: the newest revision fell from 3112 to 10',
    'a',
    /^The revision fell from 3112 to 10, .* from a backup$/,
  ],
  ['restored from a backup: /secret/key was recorded with version 2', 'a', /from a backup$/],
  ['cluster id changed from a to b', 'b', /restored or replaced$/],
  ['the scope changed from [everything] to [/app/]', 'a', null],
])('without any member data, an epoch with the reason "%s" is judged', async (reason, etcdClusterId, title) => {
  const cluster = await db.writer.ensureCluster(`epochs-${reason.length}`, 'apiserver', false)
  const ownership = await db.writer.acquire(cluster, 'test', 60_000, Date.now())
  await db.writer.setEpochClusterId(cluster, ownership, 'a')
  await db.writer.append({ cluster, epoch: 1, ownership, changes: [], through: 3112n })
  await db.writer.openEpoch(cluster, ownership, { etcdClusterId, ...causeInReason(reason), atMs: at(140) })
  await db.writer.append({ cluster, epoch: 2, ownership, changes: [], through: 10n })
  const incidents = await incidentsOf(cluster)
  expect(incidents).toMatchObject(
    title ? [{ severity: 'critical', to: null, title: expect.stringMatching(title) }] : [],
  )
  expect(JSON.stringify(incidents)).not.toContain('/secret/key')
  expect(JSON.stringify(incidents)).not.toContain('new cluster ID')

  vi.setSystemTime(at(150))
  onTestFinished(() => void vi.useRealTimers())
  const { out } = await runCli(['status', '--cluster', cluster.name], { env: { DATABASE_URL: db.options.databaseUrl } })
  expect(/history.*new epoch since/.test(out)).toBe(title !== null)
})

it.each([
  [3112, 'possible', /^The API server possibly uses another etcd/],
  [10, 'possible', /^The revision fell from 3112 to 10, .* restored or replaced$/],
])('judges a new cluster ID whose members are at revision %i', async (value, confidence, title) => {
  const cluster = await db.writer.ensureCluster(`moved-${value}`, 'apiserver', false)
  const ownership = await db.writer.acquire(cluster, 'test', 60_000, Date.now())
  await db.writer.setEpochClusterId(cluster, ownership, 'a')
  await db.writer.append({ cluster, epoch: 1, ownership, changes: [], through: 3112n })
  const reason = 'restored from a backup: the newest revision fell from 3112 to 10'
  await db.writer.openEpoch(cluster, ownership, { etcdClusterId: 'b', ...causeInReason(reason), atMs: at(140) })
  await db.writer.append({ cluster, epoch: 2, ownership, changes: [], through: 10n })
  const metric = 'etcd_debugging_mvcc_current_revision'
  const samples = [{ metric, labels: { member: 'm0', member_id: 'id-m0' }, kind: 'gauge', value, spanMs: 0 }]
  await db.writer.importSamples(cluster, [{ atMs: at(145), samples }])
  const [{ causes }] = await incidentsOf(cluster)
  expect(causes[0]).toMatchObject({ confidence, title: expect.stringMatching(title) })
})

/** Records one cluster, another from second 70, and the first again. */
async function returnAt(seconds: number) {
  const cluster = await db.addModel(() => undefined)
  const ownership = await db.writer.acquire(cluster, 'test', 60_000, Date.now())
  const replace = (etcdClusterId: string, atMs: number) =>
    db.writer.openEpoch(cluster, ownership, { etcdClusterId, kind: 'replaced', reason: 'cluster id changed', atMs })
  await db.writer.setEpochClusterId(cluster, ownership, 'a')
  await db.writer.append({ cluster, epoch: 1, ownership, changes: [], through: 3112n })
  await replace('b', at(70))
  await db.writer.append({ cluster, epoch: 2, ownership, changes: [], through: 10n })
  await replace('a', at(seconds))
  await db.writer.continueEpoch(cluster, ownership, (await db.writer.cursors(cluster))[0])
  return cluster
}

const afterReturn = { nextStep: expect.stringMatching(/^If only the connection of etcdscope changed, nothing/) }

it('ends the incident of a switch to another cluster when the first one is back', async () => {
  const incidents = await incidentsOf(await returnAt(90))
  expect(incidents).toMatchObject([{ to: new Date(at(90)).toISOString(), causes: [afterReturn] }])
})

it('reports a late return to a cluster as a return, and not as a restore', async () => {
  const incidents = await incidentsOf(await returnAt(400), at(0), at(410))
  expect(incidents.toSorted((a, b) => a.from.localeCompare(b.from))).toMatchObject([
    { title: 'Another cluster or history was recorded for a while', causes: [afterReturn] },
    { title: 'The cluster of epoch 1 responds again', to: null, causes: [afterReturn] },
  ])
})

/** Returns a gauge's scrapes, one every 5 seconds of a period. */
const gauge = (metric: string, member: string, from: number, to: number) =>
  Array.from({ length: (to - from) / 5 + 1 }, (_, index) => ({
    atMs: at(from + 5 * index),
    samples: [{ metric, labels: { member, member_id: `id-${member}` }, kind: 'gauge', value: 1, spanMs: 0 }],
  }))

it.each([
  [60, []],
  [
    70,
    [
      'm2 ran a defragmentation for at least 10 s, and no end of it was seen. A member serves no requests during that time. The evidence also fits other load at the same time.',
    ],
  ],
])('a defragmentation that scrapes see from 60 s to %i s claims only the time between them', async (to, summaries) => {
  const cluster = await db.addModel(() => undefined)
  await db.writer.importSamples(cluster, gauge('etcd_disk_defrag_inflight', 'm2', 60, to))
  expect((await incidentsOf(cluster)).map(({ causes }) => causes[0].summary)).toEqual(summaries)
})

it.each([
  [5, ['Suspected: snapshot transfer to m2']],
  [60, []],
])('a snapshot for a member that is listed from %i s opens the incidents %j', async (listedFrom, titles) => {
  const cluster = await db.addModel((signal, member, seconds, peer) => {
    if (signal === 'voting' && member === 'm2' && seconds < listedFrom) return null
    return signal === 'sentSnapshots' && member === 'm0' && peer === 'm2' && seconds === 70 ? 0.2 : undefined
  })
  expect((await incidentsOf(cluster)).map(({ title }) => title)).toEqual(titles)
})
