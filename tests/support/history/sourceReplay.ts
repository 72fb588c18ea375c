import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { importFiles } from '../../../lib/archive/offline/importFiles'
import { followPrometheus } from '../../../lib/archive/prometheus/followPrometheus'
import { createCollectorStatus, snapshotOf } from '../../../lib/collector'
import { createApiView } from '../../../lib/collector/apiserver/apiView'
import { noNamedMetrics } from '../../../lib/collector/members/metrics/namedMetrics'
import type { ClusterSnapshot } from '../../../lib/contract'
import { FailureLog } from '../../../lib/core/failureLog'
import { IncidentRecorder } from '../../../lib/incidents/record/recorder'
import { createLogIngest } from '../../../lib/logs/logIngest'
import { incidents } from '../../../lib/query/incidents/incidents'
import { leaderChanges as explainedChanges } from '../../../lib/query/members/leaderChanges'
import { openAuditStore, openIncidentStore, openReader, openWriter } from '../../../lib/store'
import { clusterSettings } from '../collector/collectorHarness'
import { FakeClock } from '../fakes/fakeClock'
import { emptyDatabase } from './emptyDatabase'
import { replayFault } from './recordedFaults'
import { serveSamples } from './sourcePrometheus'
import type { SourceRecording } from './sourceRecording'
import { importScrapedMembers, tapedTargets } from './sourceTargets'

/** Feeds one source of a recording through the product's code into a real store, on a fake clock. */

export const sources = ['direct', 'apiserver', 'prometheus', 'logs'] as const
export type Source = (typeof sources)[number]
/** Everything that the product states about the cluster at one time. */
export type Statements = Awaited<ReturnType<Replay['read']>>
type Replay = Awaited<ReturnType<typeof openReplay>>

/** The incident engine runs this often, so delays are rounded up to it. */
const readEveryMs = 5_000
const withScrapedMembers = await importScrapedMembers()

/** Returns the statements over time. The last ones are made after the whole recording. */
export async function replaySource(recording: SourceRecording, source: Source, fleetFactor = 1): Promise<Statements[]> {
  const replay = await openReplay(recording, source)
  try {
    return await { direct, apiserver, prometheus, logs }[source](replay, fleetFactor)
  } finally {
    await replay.close()
  }
}

async function openReplay(recording: SourceRecording, source: Source) {
  const { scenario, seed, fromMs, faultFromMs, toMs } = recording.truth
  const folder = await mkdtemp(path.join(tmpdir(), 'etcdscope-sources-'))
  const clock = new FakeClock()
  clock.skipTime(fromMs - clock.nowMs())
  const database = { databaseUrl: await emptyDatabase(folder), clock }
  const writer = await openWriter(database)
  const [reader, store] = [await openReader(database), await openAuditStore(database)]
  const kind = source === 'direct' || source === 'logs' ? 'etcd' : 'apiserver'
  const cluster = await writer.ensureCluster(`${scenario}-${seed}`, kind, false)
  // As in the server, one recorder keeps what it has read from one analysis to the next.
  const incidentStore = await openIncidentStore(database)
  const recorder = new IncidentRecorder(reader, incidentStore, cluster)
  const abort = new AbortController()
  const warnings: string[] = []
  const log = (message: string, level?: string) => void (level === 'warn' && warnings.push(message))
  const status = createCollectorStatus(clock.nowMs, () => undefined)

  async function read() {
    const atMs = clock.nowMs()
    const range = { cluster: cluster.name, from: String(fromMs), to: String(atMs) }
    const scope = { reader, nowMs: atMs, version: '' }
    await recorder.catchUp(atMs)
    const { items } = await incidents(scope, range)
    const metrics = ['etcdscope_has_quorum', 'etcdscope_members']
    return {
      atMs,
      incidents: items,
      warnings: [...warnings],
      states: await reader.memberStates(cluster, fromMs, atMs),
      leaderChanges: await reader.leaderChanges(cluster, fromMs, atMs),
      elections: atMs < toMs ? [] : (await explainedChanges(scope, range)).items,
      series: await reader.samples(cluster, { metrics, afterMs: fromMs, toMs: Math.min(atMs, toMs) }),
    }
  }
  return {
    recording,
    folder,
    abort,
    read,
    context: {
      cluster,
      writer,
      reader,
      store,
      clock,
      log,
      signal: abort.signal,
      failureLog: new FailureLog(log),
      namedMetrics: () => noNamedMetrics,
      scope: null,
      kubernetesPrefixes: [],
    },
    saveStatus(view: Parameters<typeof snapshotOf>[0], complete = (own: ClusterSnapshot) => own) {
      const document = complete({ ...snapshotOf(view, status, null), state: 'live', error: null, labels: {} })
      return writer.writeStatusDocument(cluster, { state: 'live', document, atMs: clock.nowMs(), shouldNotify: false })
    },
    /** Calls `step` every `stepMs` and before each read, with the time of the previous call. */
    async run(step: (afterMs: number) => Promise<void>, { endMs = toMs, stepMs = 1_000 } = {}) {
      const statements = []
      for (let afterMs = 0, readMs = faultFromMs + readEveryMs; clock.nowMs() < endMs; afterMs = clock.nowMs()) {
        await clock.advance(Math.min(stepMs, readMs - clock.nowMs(), endMs - clock.nowMs()))
        await step(afterMs)
        if (clock.nowMs() < Math.min(readMs, endMs)) continue
        statements.push(await read())
        readMs += readEveryMs
      }
      return statements
    },
    async close() {
      abort.abort()
      for (const opened of [reader, store, incidentStore, writer]) await opened.close()
      await rm(folder, { recursive: true, force: true })
    },
  }
}

function direct({ recording, run, context: { writer, clock } }: Replay) {
  const store = async (afterMs: number) => {
    const { samples, states, leaderChanges, changes } = recording
    const rest = <T extends { atMs: number }>(rows: readonly T[]) => rows.filter(({ atMs }) => atMs > afterMs)
    const unplayed = { samples: rest(samples), states: rest(states), leaderChanges: rest(leaderChanges) }
    await replayFault(writer, { ...recording, ...unplayed, changes: rest(changes) }, clock.nowMs())
  }
  // The recorded rows have their own times, so those between two reads can be stored together.
  return run(store, { stepMs: Number.POSITIVE_INFINITY })
}

async function apiserver(
  { recording: { api: tape, changes }, run, context, abort, saveStatus }: Replay,
  fleetFactor = 1,
) {
  const { clock } = context
  const metricsPods = { namespace: 'kube-system', podSelector: 'component=etcd' }
  const settings = {
    ...clusterSettings([], { metricsIntervalMs: 5_000, metricsPods, logs: [metricsPods] }),
    findTargets: tapedTargets(tape, clock),
  }
  const [api, kubernetes] = [createApiView(), { kubeconfig: 'unused', context: null }]
  const overload = { pollSlowdown: () => 1, intervalFactor: () => fleetFactor }
  const members = withScrapedMembers(api, { ...context, settings, kubernetes, overload, lastSnapshot: null })
  const streams = Object.entries(tape.logs).map(([member, batches]) => ({
    batches,
    ingest: createLogIngest(context, { member, type: 'pod', name: `kube-system/etcd-${member}` }),
  }))
  const statements = await run(async (afterMs) => {
    const nowMs = clock.nowMs()
    for (const { batches, ingest } of streams) {
      const arrived = batches.filter(({ atMs }) => atMs > afterMs && atMs <= nowMs)
      for (const { lines } of arrived) await ingest.add(lines, { nowMs })
      if (arrived.length > 0) await ingest.report(null)
    }
    // Watches are not taped. The API server renews its own Lease, and a watch delivers that whenever it is committed.
    const renewal = changes.findLast(({ key, atMs }) => atMs <= nowMs && `${key}`.startsWith('/registry/leases/'))
    if (renewal) api.reached(renewal.revision)
    await members.extendStates()
    await saveStatus(members.view())
  })
  abort.abort()
  await members.stop()
  return statements
}

async function prometheus({ recording, run, context, abort, saveStatus }: Replay) {
  const { url, close } = await serveSamples(recording.prometheus)
  const tls = { ca: null, cert: null, key: null, serverName: null }
  const save = () => saveStatus(createApiView().view(), source.complete)
  const source = followPrometheus(context.reader, {
    ...context,
    members: null,
    storedCursor: undefined,
    saveStatus: save,
    settings: { url, tls, match: { job: 'kube-etcd' }, backfillMs: 60_000, headers: {}, authorization: null },
  })
  try {
    // Reading stays 15 s behind. The fake clock does not advance during a query.
    const step = async () => {
      while (context.clock.sleepers === 0) await new Promise((resolve) => setTimeout(resolve, 1))
      await save()
    }
    return await run(step, { endMs: recording.truth.toMs + 15_000 })
  } finally {
    abort.abort()
    await source.stopped
    close()
  }
}

async function logs({ recording, folder, context, read }: Replay) {
  const files = Object.entries(recording.logs).map(([name, text]) => [path.join(folder, `${name}.log`), text] as const)
  for (const [file, text] of files) await writeFile(file, text)
  context.clock.skipTime(3_600_000)
  const quiet = { report: () => undefined, progress: () => undefined }
  await importFiles(
    files.map(([file]) => file),
    { ...context, ...quiet, folder, timeZone: 'UTC', match: {} },
  )
  return [await read()]
}
