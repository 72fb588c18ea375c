// @module-tag replay

import { afterAll, expect, it } from 'vitest'
import { createLogParser } from '@/lib/logs/parse/logParser'
import { openAuditStore } from '@/lib/store'
import { faultFixtures } from '../../support/history/faultRecording'
import { faultRecordings, replayFault } from '../../support/history/recordedFaults'
import { at, type Lanes, openIncidentDatabase } from './modelCluster'

const db = await openIncidentDatabase()
const logStore = await openAuditStore(db.options)
afterAll(async () => {
  await logStore.close()
  await db.close()
})

async function incidentsOf(cluster: { name: string }, fromMs = at(0), toMs = at(150)) {
  const range = { from: new Date(fromMs).toISOString(), to: new Date(toMs).toISOString() }
  const scope = { reader: db.reader, nowMs: toMs, version: '' }
  return (await db.incidents(scope, { cluster: cluster.name, ...range })).items
}

let replays = 0

/** `edit` changes each member's log before it is read. */
async function replay(name: string, { folder = `${faultFixtures}/misleading`, edit = (log: string) => log } = {}) {
  const [recording] = faultRecordings(name, folder)
  const { truth, logs } = recording
  const cluster = await replayFault(db.writer, { ...recording, truth: { ...truth, seed: replays++ } })
  for (const [member, text] of Object.entries(logs)) {
    const { entries } = createLogParser({ member, timeZone: 'UTC' }).parse(edit(text).split('\n'), truth.toMs)
    await logStore.appendLog(cluster, entries)
  }
  const incidents = await incidentsOf(cluster, truth.fromMs, truth.toMs)
  return { incidents, causes: incidents.flatMap(({ causes }) => causes) }
}

it('leads with a new --wal-dir, and does not call the intact data missing', async () => {
  const { causes } = await replay('moved-wal-directory')
  expect(causes[0]).toMatchObject({
    kind: 'failed-start',
    summary: expect.stringMatching(/^The setting wal-dir on m2 was set to \S+-wal\./),
    nextStep: expect.stringMatching(/^Undo the change of `--wal-dir` on m2/),
  })
  expect(causes.filter(({ kind, damagedMemberIds }) => kind === 'data-loss' || damagedMemberIds)).toEqual([])
})

it('only suspects lost data if the log does not show the directories', async () => {
  const edit = (log: string) => log.replaceAll(/"(data|wal)-dir":"[^"]*",/g, '')
  const [first] = (await replay('moved-wal-directory', { edit })).causes
  expect(first).toMatchObject({ kind: 'data-loss', confidence: 'possible', check: expect.stringContaining('flags') })
  expect(first).not.toHaveProperty('damagedMemberIds')
})

it('still finds lost data if the directories are unchanged', async () => {
  const edit = (log: string) => log.replaceAll(/"wal-dir":"[^"]*"/g, '"wal-dir":""')
  const [first] = (await replay('moved-wal-directory', { edit })).causes
  expect(first).toMatchObject({ kind: 'data-loss', damagedMemberIds: [expect.any(String)] })
})

it('names the full disk of a failed defragmentation, and does not let the defragmentation run on', async () => {
  const { causes } = await replay('failed-defragmentation')
  expect(causes.map(({ kind }) => kind)).toEqual(['disk-full'])
  expect(causes[0].nextStep).not.toContain('start etcd')
})

it('pages for a follower that drops the running members with --force-new-cluster, and names the flag first', async () => {
  const { incidents } = await replay('forced-new-cluster')
  expect(incidents).toMatchObject([
    {
      severity: 'critical',
      title: expect.stringMatching(/^Writes were lost, possibly because m\d formed a cluster of its own$/),
    },
  ])
  expect(incidents[0].causes[0]).toMatchObject({
    nextStep: expect.stringMatching(/^Remove `--force-new-cluster`.*export --lost/),
  })
})

it('only suspects --force-new-cluster without the log', async () => {
  const { incidents } = await replay('forced-new-cluster', { edit: () => '' })
  expect(incidents).toMatchObject([
    { severity: 'critical', title: expect.stringMatching(/^Writes were lost, possibly because m\d formed/) },
  ])
})

it('reports no forced cluster if the member started without the flag', async () => {
  const edit = (log: string) => log.replaceAll('"force-new-cluster":true', '"force-new-cluster":false')
  const { causes } = await replay('forced-new-cluster', { edit })
  expect(causes.map(({ title }) => title).join()).not.toContain('of its own')
})

it.each([
  ['reports a restart that drops two running members', 100, true, true],
  ['does not report a recovery that drops two members that were down', 30, true, false],
  ['does not report two removals without a restart', 100, false, false],
])('%s', async (_case, runningUntil, restarts, isReported) => {
  const dropped = [[0, 'follower'], ...(runningUntil < 100 ? [[runningUntil, 'down']] : []), [100, 'removed']]
  const m0 = [
    [0, 'leader'],
    ...(restarts
      ? [
          [92, 'down'],
          [98, 'leader', 3],
        ]
      : []),
  ]
  const cluster = await db.addModel(
    (signal, member, seconds) => {
      if (member === 'm0') return signal === 'processStart' && restarts && seconds > 95 ? at(96) / 1000 : undefined
      return seconds > (signal === 'voting' ? 100 : runningUntil) ? null : undefined
    },
    { lanes: { m0, m1: dropped, m2: dropped } },
  )
  const titles = (await incidentsOf(cluster)).flatMap(({ causes }) => causes.map(({ title }) => title))
  expect(titles.includes('Suspected: m0 formed a cluster of its own')).toBe(isReported)
})

it('suspects --force-new-cluster if writes were lost while the dropped members were down', async () => {
  const dropped = [
    [0, 'follower'],
    [30, 'down'],
    [100, 'removed'],
  ]
  const m0 = [
    [0, 'leader'],
    [32, 'no-leader'],
    [92, 'down'],
    [98, 'leader', 3],
  ]
  const cluster = await db.addModel(
    (signal, member, seconds) => {
      if (member === 'm0') return signal === 'processStart' && seconds > 95 ? at(96) / 1000 : undefined
      return seconds > (signal === 'voting' ? 100 : 30) ? null : undefined
    },
    { lanes: { m0, m1: dropped, m2: dropped } },
  )
  const lease = await db.writer.acquire(cluster, 'test', 60_000, Date.now())
  await db.writer.setEpochClusterId(cluster, lease, 'a')
  await db.writer.openEpoch(cluster, lease, { etcdClusterId: 'a', kind: 'restored', reason: 'test', atMs: at(102) })
  const cause = (await incidentsOf(cluster)).flatMap(({ causes }) => causes).find(({ kind }) => kind === 'restore')
  expect(cause.title).toBe('Writes were lost, possibly because m0 formed a cluster of its own')
  expect(cause.summary).not.toContain('while running')
})

it('opens an incident for a learner that refuses its clients from its start', async () => {
  const { incidents } = await replay('clients-use-learner')
  const found = incidents.find(({ causes }) => causes[0].kind === 'rejected-requests')
  expect(found).toMatchObject({ severity: 'warning', title: expect.stringContaining('the learner m3') })
  expect(found.causes[0].members).toEqual(['m3'])
})

it('suspects dropped connections on the member whose proxy resets them', async () => {
  const { incidents } = await replay('proxy-drops-connections')
  const [{ truth }] = faultRecordings('proxy-drops-connections', `${faultFixtures}/misleading`)
  expect(incidents).toMatchObject([{ severity: 'warning' }])
  expect(incidents[0].causes[0]).toMatchObject({
    kind: 'dropped-connections',
    confidence: 'possible',
    members: truth.members,
  })
})

it('takes the short watches of a contended lock for no dropped connections', async () => {
  expect((await replay('contended-lock')).incidents).toEqual([])
})

const restartedAt = (seconds: number): Lanes[string] => [
  [0, 'follower'],
  [seconds - 5, 'down'],
  [seconds, 'follower'],
]

it('blames rejected tokens on the member that restarted, and does not count its own probes', async () => {
  const processStart = (seconds: number) => (seconds >= 60 ? at(58) / 1000 : undefined)
  const cluster = await db.addModel(
    (signal, member, seconds) => (signal === 'processStart' && member === 'm2' ? processStart(seconds) : undefined),
    { lanes: { m2: restartedAt(60) } },
  )
  // Each probe is rejected once on every member, and the application only on m2.
  const rejected = (member: string, perSecond: number) => ({
    metric: 'grpc_server_handled_total',
    labels: {
      member,
      member_id: `id-${member}`,
      grpc_type: 'unary',
      grpc_method: 'Range',
      grpc_code: 'Unauthenticated',
    },
    kind: 'counter',
    spanMs: 5_000,
    value: 5 * perSecond,
  })
  const samples = [rejected('m0', 0.5), rejected('m1', 0.5), rejected('m2', 5.5)]
  await db.writer.importSamples(
    cluster,
    Array.from({ length: 16 }, (_, index) => ({ atMs: at(70 + 5 * index), samples })),
  )
  const [{ causes, observations }] = await incidentsOf(cluster)
  expect(causes[0]).toMatchObject({
    members: ['m2'],
    confidence: 'possible',
    title: 'm2 has refused requests since its restart',
    nextStep: expect.stringContaining('the key that signs tokens'),
  })
  expect(observations).toContain('About 400 client requests to m2 failed: Range with Unauthenticated (400).')
})

it.each([
  ['with all other members', ['m0', 'm1'], false],
  ['alone', [], true],
])('counts a third failure %s as a restart loop: %s', async (_, others, isLoop) => {
  const starts = [120, 60].map((seconds) => ({ seconds, value: at(seconds - 2) / 1000 }))
  const failing = (state: string): Lanes[string] => [
    [0, state],
    [180, 'down'],
  ]
  const lanes = {
    m2: [...restartedAt(60), ...restartedAt(120).slice(1), [180, 'down']],
    ...Object.fromEntries(others.map((name) => [name, failing(name === 'm0' ? 'leader' : 'follower')])),
  }
  const cluster = await db.addModel(
    (signal, member, seconds) => {
      if (seconds > 180 && member in lanes) return null
      return signal === 'processStart' && member === 'm2'
        ? starts.find((one) => seconds >= one.seconds)?.value
        : undefined
    },
    { lanes, to: 220 },
  )
  const causes = (await incidentsOf(cluster, at(0), at(220))).flatMap((one) => one.causes)
  expect(causes.some(({ kind }) => kind === 'restart-loop')).toBe(isLoop)
})
