// @module-tag prometheus

import { execFile } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { text as textOf } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { gunzipSync } from 'node:zlib'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { withoutBackfill } from '@/lib/alerts/engine/withoutBackfill'
import { followPrometheus } from '@/lib/archive/prometheus/followPrometheus'
import { createCollectorStatus, snapshotOf } from '@/lib/collector'
import { namedMetricsOf } from '@/lib/collector/members/metrics/namedMetrics'
import { environmentPrometheus } from '@/lib/config/clusters/prometheusSettings'
import { hostMetrics } from '@/lib/contract'
import { systemClock } from '@/lib/core/clock'
import { FailureLog } from '@/lib/core/failureLog'
import { leaderChanges } from '@/lib/query/members/leaderChanges'
import { type ClusterRef, openReader, openWriter, type StoreReader, type StoreWriter } from '@/lib/store'
import { emptyDatabase } from '../../support/history/emptyDatabase'
import { freePorts } from '../../support/network/freePorts'
import { program } from '../../support/processes/programs'
import { type RunningProgram, startPrometheusProgram } from '../../support/prometheus/prometheusPrograms'

/**
 * Loads the recording of source.long.test.ts into a real Prometheus. The recording has four leader changes from etcd's
 * log, a second cluster and node_exporter. The backfill reads Prometheus in periods of two hours. Time is stretched to
 * one scrape per minute, so that the recording spans several periods.
 */

const file = path.join(import.meta.dirname, '../../fixtures/prometheus/leader-changes.json.gz')
const recording = JSON.parse(gunzipSync(readFileSync(file)).toString())
const minuteMs = 60_000
/** The boundary between two backfill periods. The second election is placed one scrape after it. */
const boundaryMs = Date.UTC(2026, 0, 10, 12)
const stretched = (ms: number) => Math.round(boundaryMs + minuteMs + 60 * (ms - recording.elections[1].atMs))
const elections = recording.elections.map((one) => ({ ...one, atMs: stretched(one.atMs) }))
const endMs = stretched(1000 * Math.max(...recording.series.map(({ values }) => values.at(-1)[0])))
const members = recording.members.map((member) => ({ ...member, clientUrls: [], peerUrls: [] }))
const idOf = (name: string) => members.find((member) => member.name === name).id
const fsync = 'etcd_disk_wal_fsync_duration_seconds'

let folder: string
let prometheus: RunningProgram
let env: Record<string, string>
let writer: StoreWriter
let reader: StoreReader

/**
 * Returns the recording in OpenMetrics format. It adds a copy of every series from a second Prometheus replica, and a
 * cluster in another region that has the same member IDs.
 */
function openMetrics(): string {
  const copies = [
    { extra: { cluster: 'eu', replica: 'a' }, delayMs: 0 },
    { extra: { cluster: 'eu', replica: 'b' }, delayMs: 7_000 },
    { extra: { cluster: 'us', replica: 'a' }, delayMs: 0, only: 'etcd_server_id' },
  ]
  // Adds a metric that has an extra label and is collected only if a rule uses it. The recording has no such metric.
  const onDemand = recording.series
    .filter(({ metric }) => metric.__name__ === 'etcd_server_id')
    .map(({ metric: { server_id: _, ...labels }, values }) => {
      return { metric: { ...labels, __name__: 'etcd_cluster_version', cluster_version: '3.5' }, values }
    })
  const lines = copies.flatMap(({ extra, delayMs, only }) =>
    [...recording.series, ...onDemand].flatMap(({ metric: { __name__: name, ...labels }, values }) => {
      if (only !== undefined && name !== only) return []
      const text = Object.entries({ ...labels, ...extra }).map(([label, value]) => `${label}="${value}"`)
      return values.map(([seconds, value]) => {
        const shown = name === 'process_start_time_seconds' ? stretched(value * 1000) / 1000 : value
        return `${name}{${text}} ${shown} ${(stretched(seconds * 1000) + delayMs) / 1000}`
      })
    }),
  )
  return `${lines.join('\n')}\n# EOF\n`
}

beforeAll(async () => {
  folder = await mkdtemp(path.join(tmpdir(), 'etcdscope-source-'))
  const inFolder = (name: string) => path.join(folder, name)
  await writeFile(inFolder('samples.txt'), openMetrics())
  const load = ['tsdb', 'create-blocks-from', 'openmetrics', inFolder('samples.txt'), inFolder('prometheus-data')]
  await promisify(execFile)(program('promtool'), load)
  const hash = '$2b$04$etcdscopeetcdscopeetcOYG.2WsQLNQmFvspeWoyFpYSD3oxbj1y'
  await writeFile(inFolder('web.yml'), JSON.stringify({ basic_auth_users: { scope: hash } }))
  await writeFile(inFolder('password'), '\ufeffsesame\r\n')
  const [port = 0] = await freePorts(1)
  const flags = [`--web.config.file=${inFolder('web.yml')}`, '--storage.tsdb.retention.time=100y']
  prometheus = await startPrometheusProgram('prometheus', port, folder, {}, flags)
  env = { URL: prometheus.url, USER: 'scope', PASSWORD_FILE: 'password', MATCH: 'cluster=eu', BACKFILL: '6h' }
  const options = { databaseUrl: await emptyDatabase(folder), clock: systemClock }
  writer = await openWriter(options)
  reader = await openReader(options)
})
afterAll(async () => {
  await Promise.all([prometheus?.stop(), reader?.close(), writer?.close()])
  await rm(folder, { recursive: true, force: true })
})

/** Creates a cluster whose members etcdscope first polled at `atMs`. */
async function install(name: string, atMs: number): Promise<ClusterRef> {
  const cluster = await writer.ensureCluster(name, 'etcd', false)
  const leader = elections.findLast((one) => one.atMs <= atMs).to
  const states = members.map(({ id, name: own }) => {
    return { memberId: id, name: own, state: own === leader ? 'leader' : 'follower', term: 9n }
  })
  await writer.observeMembers(cluster, states, atMs, 5_000)
  return cluster
}

interface RunOptions {
  readonly variables?: Record<string, string>
  /** The members that etcd lists. Null stands for a cluster without etcd endpoints. */
  readonly listed?: readonly unknown[] | null
  /** Stops after this many periods of the backfill, as a restart would. */
  readonly steps?: number
  /** The PromQL expression of an enabled rule. */
  readonly expr?: string
  /** Called after each poll. Returns the time of the next poll, or null to stop. */
  readonly nextPoll?: () => number | null
}

/** Runs the source with a clock frozen at `startMs`, until it waits for the next poll. Returns the saved snapshot. */
async function run(
  cluster: ClusterRef,
  startMs: number,
  { variables, listed = members, steps = Infinity, expr = 'up', nextPoll }: RunOptions = {},
) {
  const named = Object.entries({ ...env, ...variables }).map(([name, value]) => [`ETCDSCOPE_PROMETHEUS_${name}`, value])
  const abort = new AbortController()
  const log: string[] = []
  let stepsLeft = steps
  let nowMs = startMs
  const sleep = async (ms: number) => {
    const nextMs = ms > 0 ? nextPoll?.() : null
    if (nextMs) nowMs = nextMs
    else if (ms > 0 || --stepsLeft === 0) abort.abort()
  }
  const source = followPrometheus(reader, {
    cluster,
    writer,
    signal: abort.signal,
    clock: { nowMs: () => nowMs, sleep },
    saveStatus: async () => {},
    settings: environmentPrometheus(Object.fromEntries(named), { folder, hasEtcd: listed !== null }),
    members: listed && { view: () => ({ members: listed }), scrapedMs: () => nowMs },
    namedMetrics: () => namedMetricsOf([{ measure: { kind: 'promql', expr } }]),
    storedCursor: (await writer.snapshotDocument(cluster))?.prometheusCursor,
    log: (line) => log.push(line),
    failureLog: new FailureLog((line) => log.push(line)),
  })
  await source.stopped
  const document = source.complete({
    ...snapshotOf(
      null,
      createCollectorStatus(
        () => nowMs,
        () => {},
      ),
      null,
    ),
    labels: {},
  })
  await writer.writeStatusDocument(cluster, { state: 'live', document, atMs: nowMs })
  return { status: document.prometheus, saved: JSON.stringify([document, log]) }
}

const changesOf = async ({ name }: ClusterRef) =>
  (
    await leaderChanges({ reader, nowMs: endMs + minuteMs }, { cluster: name, from: '-1d', to: 'now' })
  ).items.toReversed()
const samplesOf = (cluster: ClusterRef, metric: string, from = reader) =>
  from.samples(cluster, { metrics: [metric], afterMs: 0, toMs: endMs + minuteMs })

/** The fsync calls of a member between consecutive scrapes of one process, counted from the recording. */
function recordedFsyncs(name: string): number {
  const { instance } = recording.series.find(({ metric }) => metric.server_id === idOf(name)).metric
  const valuesOf = (wanted: string) =>
    recording.series.find(
      ({ metric }) => metric.__name__ === wanted && metric.instance === instance && (metric.le ?? '+Inf') === '+Inf',
    ).values
  const starts = valuesOf('process_start_time_seconds')
  return valuesOf(`${fsync}_bucket`).reduce((sum, [seconds, count], index, all) => {
    const isContinued = starts[index][1] === starts[index - 1]?.[1] && seconds - all[index - 1][0] <= 5
    return isContinued ? sum + Number(count) - Number(all[index - 1][1]) : sum
  }, 0)
}

it('resumes an interrupted backfill, and imports each leader change and each counter increase once', async () => {
  const nowMs = endMs + minuteMs
  const cluster = await install('resumed', nowMs)
  const { status: paused } = await run(cluster, nowMs, { steps: 1 })
  expect(paused.backfill.reached).toBe(new Date(boundaryMs).toISOString())
  const { status, saved } = await run(cluster, nowMs)
  expect(status).toMatchObject({ error: null, backfill: { reached: status.backfill.from } })
  expect(saved).not.toMatch(/sesame|c2NvcGU6/)

  const changes = await changesOf(cluster)
  expect(changes).toMatchObject(
    elections.map(({ from, to }) => ({ fromName: from, toName: to, term: '0', classification: 'unknown' })),
  )
  for (const [index, { at, imported }] of changes.entries()) {
    expect(Date.parse(imported.earliestAt)).toBeLessThanOrEqual(elections[index].atMs)
    expect(Date.parse(at) + minuteMs).toBeGreaterThanOrEqual(elections[index].atMs)
  }
  // In the recording, the second change followed a SIGKILL of the leader, and the third followed a graceful stop.
  expect(changes.slice(1, 3).map(({ causes }) => causes[0].kind)).toEqual(['member-restart', 'member-restart'])

  const counted = (await samplesOf(cluster, fsync)).map(({ labels, samples }) => {
    return [labels.member, samples.reduce((sum, { value }) => sum + value, 0)]
  })
  expect(Object.fromEntries(counted)).toEqual(
    Object.fromEntries(members.map(({ name }) => [name, recordedFsyncs(name)])),
  )
  expect(await samplesOf(cluster, hostMetrics.clockOffset)).toHaveLength(3)

  const states = await reader.memberStates(cluster, 0, endMs)
  expect(states.filter(({ state }) => state === 'down').map(({ name }) => name)).toContain(elections[1].from)
  const lane = states.filter(({ name }) => name === elections[1].to).sort((a, b) => a.fromMs - b.fromMs)
  expect(lane.filter(({ fromMs }, index) => fromMs <= lane[index - 1]?.toMs)).toEqual([])

  const live = withoutBackfill(reader, () => true)
  expect(await live.leaderChanges(cluster, 0, nowMs)).toEqual([])
  expect(await samplesOf(cluster, fsync, live)).toEqual([])
})

it('backfills only until etcdscope began polling, and finds a leader change just before that time', async () => {
  const installedMs = elections[2].atMs + 1
  const cluster = await install('overlapping', installedMs)
  await run(cluster, installedMs)
  await run(cluster, endMs + minuteMs)
  expect(await changesOf(cluster)).toMatchObject(elections.slice(0, 3).map(({ to }) => ({ toName: to })))
  const newestMs = async (metric: string) =>
    Math.max(...(await samplesOf(cluster, metric)).map(({ samples }) => samples.at(-1).atMs))
  expect(await newestMs(fsync)).toBeLessThan(installedMs)
  expect(await newestMs(hostMetrics.clockOffset)).toBeGreaterThan(installedMs)
})

it('imports the leader changes of a member that has since been replaced', async () => {
  const cluster = await install('replaced', endMs)
  await run(cluster, endMs, { listed: members.filter(({ name }) => name !== elections[0].to) })
  expect(await changesOf(cluster)).toMatchObject(elections.map(({ to }) => ({ toMemberId: idOf(to) })))
})

it('follows a cluster without etcd endpoints, and catches up after an outage', async () => {
  const cluster = await writer.ensureCluster('managed', 'apiserver', false)
  const options = { listed: null, variables: { MATCH: '{cluster="eu", job="kube-etcd"}' } }
  await run(cluster, boundaryMs, options)
  const { status, saved } = await run(cluster, endMs, {
    ...options,
    variables: { ...options.variables, PASSWORD_FILE: '', PASSWORD: 'wrong-secret' },
  })
  expect(status.error).toContain('returned HTTP 401. Check the token')
  expect(saved).not.toContain('wrong-secret')
  await run(cluster, endMs + minuteMs, options)
  expect(await changesOf(cluster)).toMatchObject(elections.map(({ to }) => ({ toMemberId: idOf(to) })))
  const live = await withoutBackfill(reader, () => true).leaderChanges(cluster, 0, endMs)
  expect(live).toHaveLength(elections.length - 1)
})

it('reads counter totals and additional metrics once a rule uses them', async () => {
  const counter = 'etcd_server_leader_changes_seen_total'
  const cluster = await writer.ensureCluster('named', 'apiserver', false)
  const options = { listed: null, variables: { MATCH: 'cluster=eu,job=kube-etcd', BACKFILL: '0' } }
  await run(cluster, endMs - 10 * minuteMs, options)
  expect(await samplesOf(cluster, `${counter}:total`)).toEqual([])
  await run(cluster, endMs + minuteMs, { ...options, expr: `max(${counter}) * max(etcd_cluster_version)` })

  const totals = await samplesOf(cluster, `${counter}:total`)
  expect(totals).toHaveLength(members.length)
  for (const { labels, samples } of totals) {
    const { instance } = recording.series.find(({ metric }) => metric.server_id === labels.member_id).metric
    const { values } = recording.series.find(
      ({ metric }) => metric.__name__ === counter && metric.instance === instance,
    )
    expect(samples.at(-1).value).toBe(Number(values.at(-1)[1]))
  }
  const versions = await samplesOf(cluster, 'etcd_cluster_version')
  expect(versions.map(({ labels }) => labels.cluster_version)).toEqual(['3.5', '3.5', '3.5'])
})

it.each([
  ['clusters with the same member IDs', members, '', 'such as cluster=eu'],
  ['clusters that are not peers', null, 'cluster=eu', 'several matching clusters'],
  ['a label that no member has', members, 'job=etcd', 'no recent etcd_server_id{job="etcd"} samples'],
])('imports nothing and names the cause for %s', async (name, listed, MATCH, message) => {
  const cluster = await install(name.replaceAll(' ', '-').toLowerCase(), endMs)
  const { status } = await run(cluster, endMs, { listed, variables: { MATCH } })
  expect(status.error).toContain(message)
  expect(await reader.metricNames(cluster)).toEqual([])
})

/** Serves the real Prometheus' results after `change` has edited their raw series. Returns the URL. */
async function storeWith(
  change: (series: { metric: Record<string, string>; values?: [number, string][] }[]) => unknown[],
) {
  const server = createServer(async (request, response) => {
    const headers = { authorization: request.headers.authorization }
    const body = new URLSearchParams(await textOf(request))
    const { data } = await (await fetch(prometheus.url + request.url, { method: 'POST', headers, body })).json()
    response.end(JSON.stringify({ data: { result: change(data.result) } }))
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  onTestFinished(() => void server.close())
  return `http://127.0.0.1:${server.address().port}`
}

async function expectWholeRecording(cluster: ClusterRef) {
  const counted = (await samplesOf(cluster, fsync)).map(({ labels, samples }) => [
    labels.member_id,
    samples.reduce((sum, { value }) => sum + value, 0),
  ])
  expect(counted.sort()).toEqual(members.map(({ id, name }) => [id, recordedFsyncs(name)]).sort())
  expect(await changesOf(cluster)).toMatchObject(elections.map(({ to }) => ({ toMemberId: idOf(to) })))
}

const MATCH = 'cluster=eu,job=kube-etcd'
const firstInstance = recording.series.find(({ metric }) => metric.server_id === members[0].id).metric.instance

it.each([
  ['all', () => 20],
  ['one-member', ({ instance }) => (instance === firstInstance ? 3 : 0)],
  ['some-buckets', ({ le }) => (le?.endsWith('4') ? 2 : 0)],
])('loses nothing if samples are late: %s', async (name, minutesLate) => {
  let nowMs = boundaryMs
  const URL = await storeWith((series) =>
    series.map((one) => ({
      ...one,
      values: one.values?.filter(([seconds]) => seconds * 1000 <= nowMs - minutesLate(one.metric) * minuteMs),
    })),
  )
  const cluster = await writer.ensureCluster(`late-${name}`, 'apiserver', false)
  const nextPoll = () => {
    nowMs += 7 * minuteMs
    return nowMs < endMs + 30 * minuteMs ? nowMs : null
  }
  const { status } = await run(cluster, nowMs, { listed: null, variables: { URL, MATCH }, nextPoll })
  await expectWholeRecording(cluster)
  expect(status.error).toContain('Prometheus has no recent samples of')
})

it('loses nothing if the replica changes between queries, as it does in Thanos', async () => {
  let [queries, nowMs] = [0, boundaryMs]
  const URL = await storeWith((series) => {
    const chosen = 'aababba'[queries++ % 7]
    return series.flatMap(({ metric: { replica, ...metric }, ...rest }) =>
      replica === chosen ? { metric, ...rest } : [],
    )
  })
  const cluster = await writer.ensureCluster('deduplicated', 'apiserver', false)
  const nextPoll = () => {
    nowMs += 7 * minuteMs
    return nowMs < endMs + 10 * minuteMs ? nowMs : null
  }
  await run(cluster, nowMs, { listed: null, variables: { URL, MATCH }, nextPoll })
  await expectWholeRecording(cluster)
})
