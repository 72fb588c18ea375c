// @module-tag slow

import { expect, it, onTestFinished } from 'vitest'
import { downloads } from '@/lib/api/handlers'
import { incidentDetail } from '@/lib/contract'
import { hasCaveat } from '@/lib/contract/plain'
import { hullOf } from '@/lib/core/time/timeSpan'
import { runRecorders } from '@/lib/history/analysis/runRecorders'
import { withCaveats } from '@/lib/history/common/caveats'
import { IncidentRecorder } from '@/lib/incidents/record/recorder'
import { createLogParser } from '@/lib/logs/parse/logParser'
import { addIncidentNote, incident, incidents } from '@/lib/query/incidents/incidents'
import { logLines } from '@/lib/query/logs/logLines'
import { leaderChanges } from '@/lib/query/members/leaderChanges'
import { type ClusterRef, openAuditStore, openIncidentStore, openOperatorWriter } from '@/lib/store'
import { faultRecordings, replayFault } from '../../support/history/recordedFaults'
import { at, type Model, openIncidentDatabase } from './modelCluster'

const dayMs = 86_400_000
const allTime = { from: '2020-01-01', to: '2040-01-01' }

async function open() {
  const db = await openIncidentDatabase()
  const [store, logs] = [await openIncidentStore(db.options), await openAuditStore(db.options)]
  onTestFinished(async () => {
    for (const one of [store, logs, db]) await one.close()
  })
  const scope = (nowMs = at(10 * 86_400)) => ({ reader: db.reader, nowMs, version: '' })
  const recorder = (cluster: ClusterRef) => new IncidentRecorder(db.reader, store, cluster)
  return {
    db,
    store,
    logs,
    scope,
    recorder,
    async expireSamples(cluster: ClusterRef, nowMs: number) {
      // Imported samples are rolled up separately, and expire only once the collector has written one.
      await db.writer.finishMetricImport(cluster, hullOf(await db.reader.memberStates(cluster, 0, nowMs)))
      await db.writer.writeSamples(cluster, nowMs - 3_600_000, [
        { metric: 'other', labels: {}, kind: 'gauge', value: 1, spanMs: 0 },
      ])
      expect((await db.writer.maintainSamples(nowMs)).dropped).toBeGreaterThan(0)
    },
    async watch(cluster: ClusterRef, fromMs: number, toMs: number, everyMs = 10_000) {
      const live = recorder(cluster)
      for (let nowMs = fromMs; nowMs <= toMs; nowMs += everyMs) await live.recordPresent(nowMs)
    },
    async details({ name: cluster }: ClusterRef, nowMs?: number) {
      const { items } = await incidents(scope(nowMs), { cluster, ...allTime })
      return Promise.all(
        items.map(async ({ id }) => incidentDetail.parse(await incident(scope(nowMs), { cluster, id }))),
      )
    },
    async replay(name: string) {
      const [recording] = faultRecordings(name)
      const cluster = await replayFault(db.writer, recording)
      async function importLogs() {
        for (const [member, text] of Object.entries(recording.logs)) {
          const parser = createLogParser({ member, timeZone: 'UTC' })
          await logs.appendLog(cluster, parser.parse(text.split('\n'), recording.truth.toMs).entries)
        }
      }
      return { ...recording.truth, cluster, importLogs }
    },
  }
}

const slowDisk =
  (from: number, to: number, slow = 'm2'): Model =>
  (signal, member, seconds) =>
    member === slow && seconds > from && seconds <= to ? { fsync: 0.3, readLatency: 1 }[signal] : undefined

it('an incident on real etcd reads the same after its samples and log have expired', async () => {
  const { db, logs, scope, recorder, watch, details, replay, expireSamples } = await open()
  const { cluster, fromMs, toMs, importLogs } = await replay('starved-leader-1')
  await importLogs()
  await watch(cluster, fromMs, toMs + 700_000)
  const query = { cluster: cluster.name, ...allTime, order: 'asc', limit: 1_000 }
  const read = async (nowMs: number) => ({
    incidents: await details(cluster, nowMs),
    elections: (await leaderChanges(scope(nowMs), query)).items,
    lines: (await logLines(scope(nowMs), { ...query, kind: 'leader-elected' })).items.filter(
      (one) => Date.parse(one.at) > fromMs,
    ),
  })
  const original = await read(toMs + 700_000)
  expect(original.incidents).toMatchObject([{ severity: 'warning', to: expect.any(String) }])
  expect(
    original.incidents[0].charts.items[0].series[0].points.filter(([, value]) => value > 0).length,
  ).toBeGreaterThan(10)
  expect(original.lines).not.toEqual([])
  for (const days of [3, 20, 410]) {
    const nowMs = toMs + days * dayMs
    await expireSamples(cluster, nowMs)
    await logs.trimLog(cluster, { beforeMs: Number.MAX_SAFE_INTEGER, maxLines: 0 })
    // An import queues the period, so it is analyzed again from whatever is left.
    await db.writer.importSamples(cluster, [{ atMs: toMs, samples: [] }])
    await recorder(cluster).catchUp(nowMs)
    expect(await read(nowMs), `after ${days} days`).toEqual(original)
  }
  const metrics = ['process_cpu_seconds_total']
  expect(await db.reader.samples(cluster, { metrics, afterMs: 0, toMs: toMs + dayMs })).toEqual([])
})

it('restarts and a second instance create no duplicate', async () => {
  const { db, recorder, details } = await open()
  const cluster = await db.addModel(slowDisk(540, 780), { from: 450, to: 900 })
  const second = recorder(cluster)
  for (let seconds = 540; seconds <= 900; seconds += 30) {
    await Promise.all([recorder(cluster).catchUp(at(seconds)), second.recordPresent(at(seconds + 1))])
  }
  expect(await details(cluster)).toMatchObject([{ id: '20270105T120900Z', to: '2027-01-05T12:13:00.000Z' }])
})

it('an incident that was open at a shutdown keeps its cause and charts weeks later', async () => {
  const { db, recorder, watch, details, expireSamples } = await open()
  const cluster = await db.addModel(slowDisk(60, 150))
  await watch(cluster, at(60), at(150))
  const [{ id, causes, to }] = await details(cluster)
  expect(to).toBeNull()
  await expireSamples(cluster, at(0) + 20 * dayMs)
  await recorder(cluster).catchUp(at(0) + 20 * dayMs)
  const found = await details(cluster)
  expect(found).toMatchObject([{ id, causes, to: '2027-01-05T12:02:30.000Z' }])
  expect(found[0].charts.items[0].series[2].points).toContainEqual([at(65), 1])
})

it.each(['live', 'afterwards'])('an incident of seven hours is one record when it is analyzed %s', async (when) => {
  const { db, recorder, watch, details } = await open()
  const cluster = await db.addModel(slowDisk(600, 25_800), { to: 26_400, interval: 120 })
  if (when === 'live') await watch(cluster, at(0), at(26_400), 1_200_000)
  else await recorder(cluster).catchUp(at(0) + 5 * dayMs)
  expect(await details(cluster)).toMatchObject([
    {
      from: '2027-01-05T12:10:00.000Z',
      to: '2027-01-05T19:10:00.000Z',
      causes: [{ kind: 'slow-disk' }],
    },
  ])
})

it('keeps what was believed while the incident was open', async () => {
  const { db, watch, details } = await open()
  const cluster = await db.addModel((signal, member, seconds) => {
    if (signal === 'readLatency' && seconds > 60) return 0.5
    return slowDisk(100, 150, 'm0')(signal, member, seconds)
  })
  await watch(cluster, at(60), at(150))
  const [{ assessments, title }] = await details(cluster)
  expect(assessments[0]).toMatchObject({
    at: '2027-01-05T12:01:20.000Z',
    basis: 'live',
    title: expect.stringContaining('unknown cause'),
  })
  expect(assessments.at(-1)).toMatchObject({ title, causes: [{ kind: 'slow-disk' }] })
})

it('an imported log adds one assessment, and leaves the rest of the record', async () => {
  const { scope, recorder, details, replay, expireSamples } = await open()
  const { cluster, toMs, importLogs } = await replay('full-disk-1')
  const isAnalyzing = async () =>
    hasCaveat(
      await withCaveats(incidents)(scope(toMs + 3_600_000), { cluster: cluster.name, ...allTime }),
      'unfinished',
    )
  expect(await isAnalyzing()).toBe(true)
  await recorder(cluster).catchUp(toMs + 3_600_000)
  expect(await isAnalyzing()).toBe(false)
  const [{ title, causes, assessments, facts, ...fixed }] = await details(cluster)
  await expireSamples(cluster, toMs + 20 * dayMs)
  for (const days of [20, 21]) {
    await importLogs()
    await recorder(cluster).catchUp(toMs + days * dayMs)
  }
  const found = await details(cluster)
  expect(found).toMatchObject([{ ...fixed, assessments: [{ title, causes }, { basis: 'later-evidence' }] }])
  expect(found[0].causes[0].kind).toBe('disk-full')
  const kindsOf = (some: typeof facts) => some.map(({ kind }) => kind)
  expect(kindsOf(found[0].facts).sort()).toEqual([...kindsOf(facts), 'fatal-line'].sort())
})

it('notes and verdicts appear in the list, the report and the operator log', async () => {
  const { db, scope, recorder, details } = await open()
  const cluster = await db.addModel(slowDisk(60, 120))
  await recorder(cluster).catchUp(at(3_600))
  const operator = await openOperatorWriter(db.options)
  const [{ id, title }] = await details(cluster)
  const editor = { ...scope(), operator: operator.as('ada'), caller: { name: 'ada' } }
  const add = (body: object) => addIncidentNote(editor, { cluster: cluster.name, id, body: { text: '', ...body } })
  await expect(add({})).rejects.toMatchObject({ subject: 'text' })
  await expect(add({ verdict: 'corrected' })).rejects.toMatchObject({ subject: 'cause' })
  expect((await add({ verdict: 'confirmed' })).review).toMatchObject({ by: 'ada', cause: title })
  await add({ verdict: 'corrected', cause: 'A RAID rebuild on m2' })
  await add({ text: '<b>Replaced</b>' })
  expect((await add({ text: '<b>Replaced</b>' })).notes).toHaveLength(3)
  await operator.close()

  const query = { cluster: cluster.name, ...allTime }
  expect((await incidents(scope(), query)).items).toMatchObject([{ title, review: { cause: 'A RAID rebuild on m2' } }])
  const page = async (mask?: string) =>
    (await (await downloads.report(scope(), { ...query, incident: id, mask })).pieces.next()).value
  expect(await page()).toMatch(/ada corrected the cause: A RAID rebuild on m2.*&#60;b&#62;Replaced/s)
  expect(await page('true')).toContain('user-1 corrected the cause: A RAID rebuild on member-3')
  const log = await db.reader.operatorLog({ limit: 10, beforeSeq: null })
  expect(JSON.stringify(log.map(({ after }) => after))).not.toMatch(/RAID|Replaced/)
  expect(log).toMatchObject(
    [null, 'corrected', 'confirmed'].map((verdict) => ({ by: 'ada', name: id, after: { verdict } })),
  )
})

it('an incident and its log lines expire with the configuration history', async () => {
  const { db, logs, recorder, details } = await open()
  const cluster = await db.addModel(slowDisk(60, 120))
  const line = { member: 'm2', level: 'warn', kind: 'slow-fsync', message: 'slow fdatasync', fields: {} }
  await logs.appendLog(cluster, [
    { ...line, atMs: at(90), digest: 1 },
    { ...line, kind: 'other', atMs: at(900), digest: 2 },
  ])
  await recorder(cluster).catchUp(at(3_600))
  const ownership = await db.writer.acquire(cluster, 'test', 60_000, Date.now())
  async function expire(configuration: number | null) {
    const cutoffs = { heartbeats: at(999), events: at(999), status: at(999), configuration }
    await db.writer.retain(cluster, {
      cutoffs,
      ownership: () => ownership,
      nowMs: Date.now,
      pause: async () => {},
      signal: AbortSignal.any([]),
    })
    return [
      await logs.trimLog(cluster, { beforeMs: Number.MAX_SAFE_INTEGER, maxLines: 10 }),
      (await details(cluster)).length,
    ]
  }
  expect([await expire(null), await expire(at(100)), await expire(at(999))]).toEqual([
    [1, 1],
    [0, 1],
    [1, 0],
  ])
})

it('analyzes an archived cluster, and reports a failed write until one succeeds', async () => {
  const { db, store, details } = await open()
  const [archived, leased] = [await db.addModel(slowDisk(60, 120)), await db.addModel(() => undefined)]
  const [stop, errors] = [new AbortController(), []]
  await runRecorders({
    reader: db.reader,
    index: { reader: db.reader, blocks: { maintainBlocks: async () => 'done' } },
    store: {
      saveAnalysis: (cluster, update) =>
        cluster === leased && errors.length === 0
          ? Promise.reject(new Error('disk full'))
          : store.saveAnalysis(cluster, update),
    },
    clock: { nowMs: () => at(3_600 + 10 * errors.length), sleep: async () => {} },
    signal: stop.signal,
    log: () => {},
    leased: () => [leased],
    configured: () => [leased.id],
    onCycle: (error) => errors.push(error) === 3 && stop.abort(),
  })
  expect(errors).toEqual(['Incidents cannot be recorded: disk full', null, null])
  expect(await details(archived)).toHaveLength(1)
})

it('the log alone opens an incident, although no member has ever been scraped', async () => {
  const { db, logs, recorder, details } = await open()
  const cluster = await db.writer.ensureCluster('unscraped', 'apiserver', false)
  const line = { member: 'cp1', level: 'warn', kind: 'slow-apply', message: 'slow', fields: { tookMs: 1_500 } }
  await logs.appendLog(
    cluster,
    Array.from({ length: 30 }, (_, index) => ({ ...line, atMs: at(60 + 2 * index), digest: index })),
  )
  await recorder(cluster).catchUp(at(125))
  expect(await details(cluster)).toMatchObject([{ severity: 'warning', to: null, impact: { members: ['cp1'] } }])
})

it('a restart loop does not repeat the critical cause of an incident that has ended', async () => {
  const { db, watch, details } = await open()
  const outages = {
    m0: [[100, 140]],
    m1: [
      [100, 140],
      [330, 345],
      [480, 495],
    ],
  }
  const model: Model = (signal, member, seconds) => {
    const begun = (outages[member] ?? []).filter(([from]) => seconds > from)
    const [, until] = begun.at(-1) ?? []
    if (seconds <= until && signal !== 'voting') return null
    return signal === 'processStart' && until !== undefined ? at(until) / 1000 : undefined
  }
  const laneOf = (member: string, state: string) => [
    [0, state],
    ...outages[member].flatMap(([from, to]) => [
      [from, 'down'],
      [to, state],
    ]),
  ]
  const lanes = {
    m0: laneOf('m0', 'leader'),
    m1: laneOf('m1', 'follower'),
  }
  const cluster = await db.addModel(model, { to: 560, lanes })
  await watch(cluster, at(60), at(560))
  const found = await details(cluster, at(560))
  expect(found.filter(({ severity }) => severity === 'critical')).toMatchObject([{ to: expect.any(String) }])
  const loop = found.find(({ to }) => to === null)
  expect(loop.severity).toBe('warning')
  expect(loop.causes).toMatchObject([{ kind: 'restart-loop', members: ['m1'] }])
})
