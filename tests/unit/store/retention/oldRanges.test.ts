// @module-tag slow

import { expect, it } from 'vitest'
import { countHiddenNoise } from '@/app/_screens/history/log/prepareHistogram'
import { revisionsSummary } from '@/app/_screens/revisions/revisionsSummary'
import { writerShare } from '@/lib/alerts/evaluation/states/historyStates'
import { handlers } from '@/lib/api/handlers'
import { cleanupCutoffs } from '@/lib/collector/cleanup'
import { endpoints, recommendedRetention } from '@/lib/contract'
import { caveatOf } from '@/lib/contract/plain'
import { systemClock } from '@/lib/core/clock'
import { dayMs } from '@/lib/core/time/lengths'
import { createDeriver } from '@/lib/workloads/deriver'
import { kindsOf } from '../../../support/history/caveats'
import { openTables } from '../../../support/history/databaseTables'
import { change, deployment, isoOf, job, pod, replicaSet, timeOf, waiting } from '../../workloads/testObjects'
import { testDatabase } from '../testDatabase'

const day = 86_400
const routine = { significance: 'status' } as const
const web = (at: number, name = 'web') =>
  change(at, 'deployments', deployment(name, { generation: 1, replicas: 1, ready: 1 }), name)

/** A revision is one second. */
async function historyOf(changes: ReturnType<typeof change>[]) {
  const { writer, reader, cluster, ownership, append, databaseUrl } = await testDatabase()
  await append(changes)
  const run = { ownership: () => ownership, signal: new AbortController().signal }
  await createDeriver({
    fingerprintKey: Buffer.alloc(32, 1),
    ...run,
    cluster,
    writer,
    clock: systemClock,
    log: () => {},
  }).catchUp()
  return {
    reader,
    cluster,
    databaseUrl,
    async ask(name: string, query: object = {}) {
      const input = { ...query, ...endpoints[name].query.parse({ from: isoOf(1), to: isoOf(2 * day), ...query }) }
      return (await handlers[name]())({ reader, nowMs: timeOf(500 * day) }, { ...input, cluster: 'prod' })
    },
    async cleanUp(days: number, isDamaged = false) {
      const nowMs = timeOf(0) + days * dayMs
      const cutoffs = cleanupCutoffs(recommendedRetention, nowMs)
      const { problem } = await writer.retain(cluster, { ...run, cutoffs, nowMs: () => nowMs, pause: async () => {} })
      expect([problem !== null, (await reader.verify(cluster)).firstBad !== null]).toEqual([isDamaged, isDamaged])
    },
    counts(...names: string[]) {
      const tables = openTables(databaseUrl)
      const counts = names.map((name) => Number(tables.cell(`SELECT count(*) FROM ${name}`)))
      tables.close()
      return counts
    },
  }
}

it('keeps a failed run for 400 days, and says what else was removed', async () => {
  const { ask, cleanUp, counts } = await historyOf([
    web(1),
    change(2, 'replicasets', replicaSet('web-1', 'web'), 'web-1', routine),
    change(3, 'pods', pod('web-1-a', 'web-1', waiting('CrashLoopBackOff')), 'web-1-a', routine),
    change(4, 'pods', null, 'web-1-a', routine),
    change(10, 'jobs', job('backup-1', 10, 'Complete'), 'backup-1', routine),
    change(20, 'jobs', null, 'backup-1', routine),
    change(100, 'jobs', job('backup-2', 100, 'Failed'), 'backup-2', routine),
    change(21_700, 'jobs', null, 'backup-2', routine),
    web(3 * day, 'later'),
    web(450 * day, 'last'),
  ])
  const page = (kind: string, name: string) => ask('workload', { kind, namespace: 'shop', name })
  const zoomed = { from: isoOf(50), to: isoOf(200) }
  const failure = async () => ({
    lanes: (await ask('workloadLanes')).items,
    health: (await ask('workloadSummary', { by: 'namespace' })).groups,
    zoomedLanes: (await ask('workloadLanes', zoomed)).items,
    zoomedHealth: (await ask('workloadSummary', zoomed)).cluster,
    listed: (await ask('workloads', { at: zoomed.to, kind: 'Job' })).items.map(({ name, health }) => [name, health]),
    listedLater: (await ask('workloads', { at: isoOf(30_000), kind: 'Job', runs: 'all' })).total,
    zoomedPage: (await ask('workload', { ...zoomed, kind: 'Job', namespace: 'shop', name: 'backup-2' })).timeline,
    timeline: (await page('Job', 'backup-2')).timeline,
  })
  const before = await failure()
  expect(before).toMatchObject({
    listed: [['backup-2', 'Degraded']],
    listedLater: 0,
    zoomedPage: [{ health: 'Degraded' }],
  })
  expect(before.lanes[1]).toMatchObject({
    series: 'backup',
    spans: [{ from: isoOf(100), to: isoOf(21_700), health: 'Degraded' }],
  })
  expect(await page('Deployment', 'web')).not.toHaveProperty('thinnedBefore')
  expect((await ask('problems', { at: zoomed.to })).truncated).toBe(false)

  await cleanUp(399)
  expect((await ask('problems', { at: zoomed.to })).truncated).toBe(true)
  expect(await failure()).toEqual(before)
  for (const response of [await ask('workloadLanes'), await ask('workloadSummary'), await page('Deployment', 'web')])
    expect(caveatOf(response, 'retention').to).toBe(isoOf(309 * day))
  expect(kindsOf(await ask('workloadLanes', { from: isoOf(310 * day), to: isoOf(311 * day) }))).not.toContain(
    'retention',
  )
  await expect(page('Job', 'backup-1')).rejects.toThrow('not found')
  expect(counts('key', 'pod_step')).toEqual([5, 0])

  await cleanUp(400.125)
  expect((await ask('workloadLanes')).items).toMatchObject([{ spans: [{ from: isoOf(day / 8), to: isoOf(21_700) }] }])

  await cleanUp(404)
  expect(counts('key', 'workload_step WHERE key_id NOT IN (SELECT id FROM key)')).toEqual([4, 0])
  expect(caveatOf(await page('Deployment', 'web'), 'expired').to).toBe(isoOf(4 * day))
})

const twoMinutes = { from: isoOf(1_140), to: isoOf(1_260) }
const edit = (at: number, name: string) => change(at, 'configmaps', { metadata: { name, uid: name } }, name)

it('states the true rate of a range that has only ten-minute counts', async () => {
  const { ask, cleanUp } = await historyOf(Array.from({ length: 1_200 }, (_, at) => edit(600 + at, 'flags')))
  const shown = async () => {
    const changes = await ask('activity', { ...twoMinutes, by: 'significance' })
    return [
      revisionsSummary({ changes, bytes: changes, loops: [], spanMs: 120_000 }).sentence,
      countHiddenNoise(changes, 120_000),
    ]
  }
  const [sentence, noise] = await shown()
  expect([Number.parseFloat(sentence), noise]).toEqual([1, 0])
  await cleanUp(100)
  expect(await shown()).toEqual([expect.stringMatching(/^1 changes.* on average in the 20 min from /), null])
})

it('lists only the keys of such a range', async () => {
  const { ask, cleanUp } = await historyOf([edit(700, 'before'), edit(1_200, 'within'), edit(1_700, 'after')])
  await cleanUp(100)
  const [query, key] = [{ ...twoMinutes, by: 'key' }, '/registry/configmaps/shop/within']
  expect((await ask('activity', query)).series).toMatchObject([{ labels: { key } }])
  expect((await ask('ledger', query)).items).toMatchObject([{ label: key, share: 1 }])
})

it('says that the counts of keys lack expired changes, and keeps the share of a kept key', async () => {
  const noise = [1_150, 1_160, 1_170].map((at) => ({ ...edit(at, 'noise'), ...routine }))
  const { ask, cleanUp } = await historyOf([edit(1, 'noise'), ...noise, edit(1_180, 'flags'), edit(9_000, 'noise')])
  const keys = () => ask('ledger', { from: isoOf(600), to: isoOf(1_200), by: 'key' })
  expect(kindsOf(await keys())).not.toContain('retention')
  await cleanUp(100)
  const { items, caveats } = await keys()
  expect(items.find(({ label }) => label.endsWith('flags')).share).toBe(0.25)
  expect(kindsOf({ caveats })).toContain('retention')
})

it("previews a writer's share from ten-minute counts", async () => {
  const writes = ['helm', 'helm', 'helm', 'flux'].map((manager, at) => ({ ...edit(1_150 + at, 'flags'), manager }))
  const { reader, cluster, cleanUp } = await historyOf(writes)
  await cleanUp(100)
  const sharesAt = await writerShare.read(reader, cluster, { fromMs: timeOf(0), toMs: timeOf(day), windowMs: 60_000 })
  expect(sharesAt({ nowMs: timeOf(1_180) }).map(({ value }) => value)).toEqual([0.75, 0.25])
  expect(sharesAt({ nowMs: timeOf(1_300) })).toEqual([])
})

it('counts a Job that an earlier version derived only while it has failed', async () => {
  const { ask, databaseUrl } = await historyOf([
    change(10, 'jobs', job('backup-1', 10, 'Complete'), 'backup-1', routine),
    change(100, 'jobs', job('backup-2', 100, 'Failed'), 'backup-2', routine),
  ])
  const tables = openTables(databaseUrl)
  tables.run('UPDATE workload_step SET run = NULL, series = NULL')
  tables.close()
  expect((await ask('workloadSummary')).cluster.healthCounts).toMatchObject({ total: 1, Degraded: 1 })
})

it.each([
  [6, undefined],
  [8, isoOf(100)],
])('finds a conflict behind %i days of edits, or says where to continue', async (days, examinedFrom) => {
  const fight = [1, 2, 3, 4, 5, 6, 7].map((at) => ({
    ...edit(at, 'fought'),
    op: 'create',
    ...(at % 2 === 0 && { op: 'delete', value: null }),
  }))
  const edits = Array.from({ length: 1_999 }, (_, at) => edit(100 + at, `other-${at}`))
  const { ask } = await historyOf([...fight, ...edits, edit(days * day, 'last')])
  const to = isoOf(30 * day)
  expect(caveatOf(await ask('fights', { to }), 'limit')?.to).toBe(examinedFrom)
  expect((await ask('fights', { to: examinedFrom ?? to })).items).toMatchObject([{ name: 'fought' }])
})

it('keeps the derived rows of a history that does not match its hashes', async () => {
  const gone = { ...web(30), op: 'delete', value: null }
  const { cleanUp, counts, databaseUrl } = await historyOf([
    web(10),
    { ...web(20), ...routine },
    gone,
    ...[40, 50, 60].map((at) => ({ ...edit(at, 'noise'), ...routine })),
  ])
  const tables = openTables(databaseUrl)
  tables.run('DELETE FROM change WHERE revision <= 30')
  tables.close()
  const before = counts('workload_step')
  await cleanUp(100, true)
  expect(counts('workload_step')).toEqual(before)
  expect(before[0]).toBeGreaterThan(0)
})

it('evaluates every page of an old list at the requested time', async () => {
  const { ask } = await historyOf([web(10, 'a'), web(20, 'b'), web(day, 'c')])
  const query = { at: isoOf(9_000), limit: 1 }
  const { nextCursor: cursor } = await ask('workloads', query)
  expect(await ask('workloads', { ...query, cursor })).toMatchObject({ at: isoOf(9_000), items: [{ name: 'b' }] })
})

it('says that a preview lacks the changes that have expired', async () => {
  const { reader, cleanUp } = await historyOf([web(10), { ...web(20), ...routine }, { ...web(30), ...routine }])
  const body = endpoints.backtestAlertRule.body.parse({
    rule: 'WorkloadRolloutFailed',
    cluster: 'prod',
    from: isoOf(1),
    to: isoOf(600),
  })
  const preview = async () => (await handlers.backtestAlertRule())({ reader, nowMs: timeOf(500 * day) }, { body })
  expect(kindsOf(await preview())).not.toContain('retention')
  await cleanUp(100)
  expect(kindsOf(await preview())).toContain('retention')
})

it('does not deny a hot loop in the part of a range whose rewrites have expired', async () => {
  const { ask } = await historyOf([edit(1, 'flags')])
  const counts = await ask('activity', { by: 'significance' })
  const reasons = (keptMs: number) =>
    revisionsSummary({ changes: counts, bytes: counts, loops: [], spanMs: 90 * dayMs, keptMs }).reasons
  expect(reasons(90 * dayMs)).toMatch(/No loop rewrites an object without changing it\.$/)
  expect(reasons(7 * dayMs)).toMatch(/only for the last 7 days/)
  expect(reasons(0)).not.toContain('No loop')
})

it('draws many short rollouts as their share of the time, and marks a list of steps that is cut', async () => {
  const ready = (at: number, count: number) =>
    change(at, 'deployments', deployment('web', { generation: 1, replicas: 1, ready: count }), 'web')
  // One minute of every ten is not converged.
  const { ask } = await historyOf([
    ...Array.from({ length: 200 }, (_, at) => [ready(1 + 600 * at, 0), ready(61 + 600 * at, 1)]).flat(),
    edit(2 * day, 'last'),
  ])
  const { dense } = (await ask('workloadSummary', { to: isoOf(120_001) })).cluster
  expect(dense.mean.map(([, value]) => value)).toEqual([...Array(200).fill(0.1), 0])
  expect((await ask('workloadSummary', { to: isoOf(6_000) })).cluster).not.toHaveProperty('dense')
  expect((await ask('workloads')).items[0].stepsTruncated).toBe(true)
  expect((await ask('workloads', { from: isoOf(110_000) })).items[0]).not.toHaveProperty('stepsTruncated')
})

it('draws the rare rollouts of one group on the same scale as the many of another', async () => {
  const spec = (ready: number) => deployment('web', { generation: 1, replicas: 1, ready })
  const busy = (at: number, ready: number) => change(at, 'deployments', spec(ready), 'web')
  const rare = (at: number, ready: number) => change(at, 'statefulsets', { ...spec(ready), kind: 'StatefulSet' }, 'web')
  const { ask } = await historyOf([
    ...Array.from({ length: 200 }, (_, at) => [busy(1 + 600 * at, 0), busy(61 + 600 * at, 1)]).flat(),
    rare(119_941, 0),
    edit(2 * day, 'last'),
  ])
  const { groups } = await ask('workloadSummary', { by: 'kind', to: isoOf(120_001) })
  const { dense } = groups.find(({ label }) => label === 'StatefulSet')
  expect(dense.mean.map(([, value]) => value)).toEqual([0, 0.1, 1])
})

it.each([
  [7_200, ['kubectl', 'kubectl'], 0],
  [60, ['kubectl', 'kubectl'], 1],
  [7_200, ['kubectl', 'flux'], 1],
])('takes scaling every %i seconds by %j for %i conflicts', async (seconds, managers, count) => {
  const { ask } = await historyOf(
    Array.from({ length: 10 }, (_, at) =>
      change(
        1 + at * seconds,
        'deployments',
        deployment('web', { generation: at + 1, replicas: 2 + (at % 2), ready: 2 }),
        'web',
        { manager: managers[at % 2] },
      ),
    ),
  )
  expect((await ask('fights')).items).toHaveLength(count)
})

it('keeps a run that failed only by passing its deadline, but not one that ended before it', async () => {
  const run = (at: number, name: string, object: ReturnType<typeof job> | null) =>
    change(at, 'jobs', object, name, routine)
  const start = (at: number, name: string) =>
    run(at, name, { ...job(name, at), status: { startTime: isoOf(at), active: 1 } })
  // A Job is overdue after six hours, and nothing else is written meanwhile.
  const { ask, cleanUp, counts } = await historyOf([
    web(1),
    start(10, 'backup-1'),
    run(20_000, 'backup-1', null),
    start(30_000, 'backup-2'),
    run(60_000, 'backup-2', null),
    start(70_000, 'backup-3'),
    run(100_000, 'backup-3', job('backup-3', 70_000, 'Complete')),
    run(100_010, 'backup-3', null),
    web(3 * day, 'later'),
    web(450 * day, 'last'),
  ])
  const timelineOf = async (name: string) => (await ask('workload', { kind: 'Job', namespace: 'shop', name })).timeline
  const overdue = async () => ({
    timelines: await Promise.all(['backup-2', 'backup-3'].map(timelineOf)),
    spans: (await ask('workloadLanes')).items
      .flatMap(({ spans }) => spans)
      .filter(({ health }) => health === 'Degraded'),
  })
  const before = await overdue()
  expect(before.spans).toMatchObject([
    { from: isoOf(51_600), to: isoOf(60_000) },
    { from: isoOf(91_600), to: isoOf(100_000) },
  ])

  await cleanUp(399)
  expect(await overdue()).toEqual(before)
  await expect(timelineOf('backup-1')).rejects.toThrow('not found')

  await cleanUp(404)
  expect(counts('key')).toEqual([3])
})
