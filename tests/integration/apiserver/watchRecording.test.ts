// @module-tag gate

import { isDeepStrictEqual } from 'node:util'
import { afterEach, beforeAll, describe, expect, it } from 'vitest'
import { type ApiLimits, apiLimits } from '../../../lib/apiserver'
import { createDescriber } from '../../../lib/applications'
import { createChangeWriter } from '../../../lib/collector/ingest/changeWriter'
import { recordSession } from '../../../lib/collector/recording/recorder'
import { systemClock } from '../../../lib/core/clock'
import type { WatchItem } from '../../../lib/etcd'
import { presentValue } from '../../../lib/kubernetes'
import type { ChangeRow, ClusterRow } from '../../../lib/store'
import { type ApiRecording, createApiRecording } from '../../support/apiserver/apiRecording'
import type { ApiserverModel, ServedChange } from '../../support/apiserver/apiserverModel'
import { type FakeApiserver, startApiserver } from '../../support/apiserver/fakeApiserver'
import { prefixOfPath, recordedModel, waitForAllResources } from '../../support/apiserver/recordedApiserver'
import { readRecordedStreams } from '../../support/apiserver/recordedStreams'
import { paths, pod, smallCluster } from '../../support/apiserver/smallCluster'
import { testClusterName } from '../../support/collector/collectorHarness'
import { seededRandom } from '../../support/generators/seededRandom'
import { allChanges, recordedCluster } from '../../support/history/readHistory'
import { type RecordedEvent, readRecordedHistory } from '../../support/history/recordedHistory'
import { isLongRun, shortOrLong } from '../../support/longRun'
import { until } from '../../support/until'

/** Tests the API server source with watch streams that were captured from a real cluster and are replayed over HTTP. */

const keyOf = ({ path, tail }: ServedChange) => prefixOfPath(path) + tail

let streams: ReadonlyMap<string, readonly string[]>
let history: readonly RecordedEvent[]
const cleanups: (() => Promise<void>)[] = []

beforeAll(() => {
  streams = readRecordedStreams()
  history = readRecordedHistory()
})
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup()
})

async function startRecording(
  model: ApiserverModel,
  through: bigint,
  limits: Partial<ApiLimits> = {},
): Promise<{ server: FakeApiserver; recording: ApiRecording }> {
  const server = await startApiserver(model, { through })
  cleanups.push(() => server.stop())
  const recording = await createApiRecording(server.url, { limits })
  cleanups.push(() => recording.dispose())
  recording.start()
  await until('every watch to be open', () => server.openWatches.length === model.kinds.size)
  return { server, recording }
}

function modelThrough(end: bigint): ApiserverModel {
  const model = recordedModel(streams)
  model.changes.splice(model.changes.findIndex(({ revision }) => revision > end))
  model.head = model.changes.at(-1)?.revision ?? 0n
  return model
}

const inGap = (cluster: ClusterRow, revision: bigint, key: string) =>
  cluster.gaps.some(
    ({ fromRevision, toRevision, keyPrefixes = [''] }) =>
      fromRevision <= revision && revision <= toRevision && keyPrefixes.some((prefix) => key.startsWith(prefix)),
  )

const opOf = { ADDED: 'create', MODIFIED: 'update', DELETED: 'delete' } as const

/** Expects each change in the model to be stored exactly once or covered by a gap, and nothing else to be stored. */
async function expectEqualsModel(recording: ApiRecording, model: ApiserverModel): Promise<ClusterRow> {
  const cluster = await recordedCluster(recording.reader, testClusterName)
  const rows = await allChanges(recording.reader, cluster, 1)
  const stored = new Map(rows.map((row) => [`${row.revision} ${Buffer.from(row.key)}`, row]))
  expect(stored.size).toBe(rows.length)
  const served = new Map(model.changes.map((change) => [`${change.revision} ${keyOf(change)}`, change]))
  const missing = [...served].filter(
    ([id, change]) => !stored.has(id) && !inGap(cluster, change.revision, keyOf(change)),
  )
  expect(missing.map(([id]) => id)).toEqual([])
  for (const [id, row] of stored) {
    const change = served.get(id)
    const isInGap = inGap(cluster, row.revision, Buffer.from(row.key).toString())
    // An object that disappeared during a gap is recorded as deleted at the end of the gap.
    if (change === undefined) expect([row.op, isInGap], id).toEqual(['delete', true])
    else if (!isInGap) expect(row.op, id).toBe(opOf[change.type])
  }
  await expectSameState(recording, cluster, model)
  expect((await recording.reader.verify(cluster)).firstBad).toBeNull()
  return cluster
}

async function expectSameState({ reader }: ApiRecording, cluster: ClusterRow, model: ApiserverModel): Promise<void> {
  for (const path of model.kinds.keys()) {
    const state = model.stateAt(path, model.head)
    const prefix = prefixOfPath(path)
    const range = { from: Buffer.from(prefix), to: Buffer.from(`${prefix.slice(0, -1)}0`) }
    const keys = await reader.keysAt(cluster, 1, model.head, range, { limit: 10_000, afterKey: null })
    expect(keys.map(({ key, modRevision }) => [Buffer.from(key).toString(), modRevision])).toEqual(
      state.map((change) => [keyOf(change), change.revision]),
    )
    for (const change of state.slice(0, 20)) {
      const value = await reader.valueAt(cluster, 1, Buffer.from(keyOf(change)), model.head)
      expect(presentValue(Buffer.alloc(0), value?.value ?? new Uint8Array(), change.revision).object).toEqual(
        JSON.parse(change.text),
      )
    }
  }
}

describe('replaying the captured streams', () => {
  it('stores every version, with the same result as the etcd source', async () => {
    const model = isLongRun ? recordedModel(streams) : modelThrough(2_500n)
    // The test uses the production value of `holdMs`, so that a stream that lags on a busy machine is not treated as
    // stalled.
    const { server, recording } = await startRecording(model, 300n, { holdMs: apiLimits.holdMs, frontiersEveryMs: 500 })
    await recording.recorded(300n)
    await waitForAllResources(server, recording, 300n)
    // Live events would be recorded with the current time, but the objects' timestamps are days old. The test therefore
    // restarts the collector, so that the events arrive as backfill.
    await recording.stop()
    await until('the watches to be closed', () => server.openWatches.length === 0)
    server.publishThrough(model.head)
    recording.start()
    await waitForAllResources(server, recording, model.head)
    const cluster = await expectEqualsModel(recording, model)
    expect(cluster.gaps.map(({ fromRevision, toRevision }) => [fromRevision, toRevision])).toEqual([[1n, 300n]])
    expect(cluster.source).toBe('apiserver')
    await expectEqualsEtcdSource(recording, cluster, model)
  })
})

/** Records the same history through the etcd source, and compares both recordings row by row. */
async function expectEqualsEtcdSource(recording: ApiRecording, cluster: ClusterRow, model: ApiserverModel) {
  const { writer, reader } = recording
  const other = await writer.ensureCluster('through-etcd', 'etcd', false)
  const ownership = await writer.acquire(other, 'test', 3_600_000, systemClock.nowMs())
  if (ownership === null) throw new Error('the fresh lease was refused')
  const prefixes = [...model.kinds.keys()].map(prefixOfPath)
  const events = history
    .filter(
      (event) => event.modRevision <= model.head && prefixes.some((prefix) => event.key.toString().startsWith(prefix)),
    )
    .map(({ op, ...event }) => ({ ...event, type: op }))
  async function* items(): AsyncGenerator<WatchItem> {
    yield { kind: 'events', events, through: model.head, receivedAtMs: Date.now(), catchingUp: true }
  }
  await recordSession(items, new AbortController().signal, await writer.cursor(other), {
    writer,
    changeWriter: createChangeWriter(
      writer,
      createDescriber({ prefixes: ['/registry'], fingerprintKey: Buffer.alloc(32, 7) }),
    ),
    cluster: other,
    ownership: () => ownership,
    nowMs: () => Date.now(),
    onDurable: () => undefined,
    onConnection: () => undefined,
  })
  const throughEtcd = await recordedCluster(reader, 'through-etcd')
  const after = (rows: readonly ChangeRow[]) => rows.filter(({ revision }) => revision > 300n && revision <= 12_000n)
  const apiserverRows = after(await allChanges(reader, cluster, 1))
  const etcdRows = after(await allChanges(reader, throughEtcd, 1))
  const byPosition = new Map(etcdRows.map((row) => [positionOf(row), comparableFields(row)]))
  expect(apiserverRows.map(positionOf)).toEqual([...byPosition.keys()])
  expect(
    apiserverRows.map(comparableFields).filter((row) => !isDeepStrictEqual(row, byPosition.get(positionOf(row)))),
  ).toEqual([])
  for (const [i, row] of apiserverRows.entries()) {
    if (row.op === 'delete' || i % 9 !== 0) continue
    const values = await Promise.all(
      [cluster, throughEtcd].map(async (of) => (await reader.valueAt(of, 1, row.key, row.revision))?.value ?? null),
    )
    const [a, b] = values.map((value) => presentValue(row.key, value ?? new Uint8Array(), row.revision).object)
    expect(a).toEqual(b)
  }
}

const positionOf = ({ revision, ordinal }: Pick<ChangeRow, 'revision' | 'ordinal'>) => `${revision}.${ordinal}`

function comparableFields({
  revision,
  ordinal,
  op,
  key,
  resource,
  namespace,
  name,
  manager,
  significance,
  summary,
}: ChangeRow) {
  return {
    revision,
    ordinal,
    op,
    key: Buffer.from(key).toString(),
    resource,
    namespace,
    name,
    manager,
    significance,
    summary,
  }
}

describe('an unreliable API server connection', () => {
  it.each(shortOrLong([1], [1, 2, 3]))(
    'neither loses nor invents changes across disconnects, 410s, errors and stalls (seed %i)',
    async (seed) => {
      const random = seededRandom(seed)
      const model = modelThrough(2_500n)
      const paths = [...model.kinds.keys()]
      const pick = () => paths[Math.floor(random() * paths.length)] ?? ''
      const { server, recording } = await startRecording(model, 300n)
      const faults: (() => unknown)[] = [
        () => server.cut(),
        () => server.endWatches(),
        () => server.bookmark(),
        () => server.bookmark(),
        () => server.cutMidEvent(pick()),
        () => server.stall(pick(), true),
        () => paths.map((path) => server.stall(path, false)),
        () => server.refuse({ status: 500, times: 3, match: ({ watch }) => watch }),
        () => server.refuse({ status: 429, times: 2, headers: { 'retry-after': '0.05' }, match: ({ watch }) => watch }),
        () => {
          server.expireBelow(server.publishedRevision(), random() < 0.5 ? 'status' : 'event')
          server.cut()
        },
      ]
      while (server.publishedRevision() < model.head) {
        const next = server.publishedRevision() + BigInt(1 + Math.floor(random() * 120))
        server.publishThrough(next < model.head ? next : model.head)
        const fault = faults[Math.floor(random() * faults.length)]
        try {
          fault?.()
        } catch {
          // `cutMidEvent` throws if the chosen resource has no event left to truncate.
        }
        if (random() < 0.4) await new Promise(setImmediate)
        if (random() < 0.2) await until('the watches to come back', () => server.openWatches.length > 0)
      }
      for (const path of paths) server.stall(path, false)
      await recording.recorded(model.head)
      // Delayed events arrive when their stream reconnects. A bookmark then confirms that no event is outstanding.
      await until('every watch to be open', () => server.openWatches.length === paths.length)
      server.bookmark()
      const cursors = async () => recording.writer.resourceCursors(recording.cluster, 1)
      await until('every resource to be recorded', async () =>
        [...(await cursors()).values()].every((at) => at.revision >= model.head),
      )
      await expectEqualsModel(recording, model)
    },
  )

  it('leaves no gap after an API server restart that lost no events', async () => {
    const model = smallCluster()
    const { server, recording } = await startRecording(model, model.head)
    const gapsOf = async () => (await recording.reader.cluster(recording.cluster.name))?.gaps.length ?? 0
    const before = await gapsOf()
    const requestsBefore = server.requests.length
    // Simulates the watch cache of a restarted API server, which has no events from before the restart.
    model.head += 3n
    server.publishThrough(model.head)
    server.expireBelow(model.head, 'status')
    server.cut()
    await until('all to be listed again', () => {
      const lists = server.requests
        .slice(requestsBefore)
        .filter((request) => request.includes('resourceVersionMatch=Exact'))
      return lists.length >= model.kinds.size && server.openWatches.length === model.kinds.size
    })
    model.write(paths.pods, 'ADDED', pod('new'))
    server.publishThrough(model.head)
    await recording.recorded(model.head)
    expect(await gapsOf()).toBe(before)
  })

  it('limits the gap to Leases after a restart that lost only Lease renewals', async () => {
    const model = smallCluster()
    const leases = '/apis/coordination.k8s.io/v1/leases'
    const lease = {
      kind: 'Lease',
      apiVersion: 'coordination.k8s.io/v1',
      metadata: { name: 'node-1', namespace: 'nodes' },
    }
    model.serve({ path: leases, kind: 'Lease', namespaced: true })
    model.write(leases, 'ADDED', lease)
    const { server, recording } = await startRecording(model, model.head)
    await waitForAllResources(server, recording, model.head)
    server.stall(leases, true)
    model.write(leases, 'MODIFIED', lease)
    const last = model.write(leases, 'MODIFIED', lease).revision
    server.publishThrough(last)
    server.expireBelow(last, 'status')
    server.cut()
    server.stall(leases, false)
    await waitForAllResources(server, recording, last)
    const [, gap, ...more] = (await expectEqualsModel(recording, model)).gaps
    expect(gap).toMatchObject({ fromRevision: last - 1n, toRevision: last, keyPrefixes: [prefixOfPath(leases)] })
    expect(more).toEqual([])
  })

  it('limits the gap to the resource whose changes were lost', async () => {
    const model = smallCluster()
    const { server, recording } = await startRecording(model, model.head)
    server.stall(paths.pods, true)
    model.write(paths.pods, 'ADDED', pod('unheard'))
    model.write(paths.pods, 'DELETED', pod('unheard'))
    model.write(paths.pods, 'ADDED', pod('found'))
    model.write(paths.configmaps, 'ADDED', { ...pod('heard'), kind: 'ConfigMap' })
    server.publishThrough(model.head)
    server.bookmark()
    await recording.recorded(model.head)
    const cursors = async () => recording.writer.resourceCursors(recording.cluster, 1)
    server.expireBelow(model.head, 'status')
    server.stall(paths.pods, false)
    server.cut()
    await until('the pods to be listed', async () => (await cursors()).get('pods')?.revision === model.head)
    const [, gap, ...more] = (await recordedCluster(recording.reader, testClusterName)).gaps
    expect(gap?.keyPrefixes).toEqual([prefixOfPath(paths.pods)])
    expect(more).toEqual([])
    await expectEqualsModel(recording, model)
  })

  it('keeps the recorded changes of a busy resource out of the gap of the quiet ones', async () => {
    const model = smallCluster()
    const { server, recording } = await startRecording(model, model.head)
    const write = (name: string) => model.write(paths.pods, 'ADDED', pod(name))
    const heard = write('heard')
    const last = write('last').revision
    server.publishThrough(last)
    const cursors = async () => recording.writer.resourceCursors(recording.cluster, 1)
    await until('the position of the Pods', async () => (await cursors()).get('pods')?.revision === last - 1n)
    await recording.stop()
    await until('the watches to be closed', () => server.openWatches.length === 0)
    write('unheard')
    const found = write('found')
    server.publishThrough(model.head)
    server.expireBelow(model.head, 'status')
    recording.start()
    await waitForAllResources(server, recording, model.head)
    const cluster = await expectEqualsModel(recording, model)
    expect([heard, found].map((change) => inGap(cluster, change.revision, keyOf(change)))).toEqual([false, true])
    const withMinor = { ...cluster, gaps: cluster.minorGaps }
    expect([cluster, withMinor].map((one) => inGap(one, heard.revision, prefixOfPath(paths.configmaps)))).toEqual([
      false,
      true,
    ])
  })

  it('records delayed events after the collector restarts', async () => {
    const model = recordedModel(streams)
    const { server, recording } = await startRecording(model, 300n)
    server.stall('/api/v1/pods', true)
    server.publishThrough(900n)
    // The other resources advance the cursor, so the stalled Pod events will arrive with revisions below the cursor.
    await recording.recorded(850n)
    await recording.stop()
    await until('the watches to be closed', () => server.openWatches.length === 0)
    server.stall('/api/v1/pods', false)
    server.publishThrough(1_200n)
    recording.start()
    await waitForAllResources(server, recording, 1_200n)
    model.changes.splice(model.changes.findIndex(({ revision }) => revision > 1_200n))
    model.head = 1_200n
    const cluster = await expectEqualsModel(recording, model)
    expect(cluster.gaps).toHaveLength(1)
  })
})
