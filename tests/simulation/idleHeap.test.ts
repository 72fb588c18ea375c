// @module-tag slow
// @module-tag exhaustive

import { readFileSync } from 'node:fs'
import { Session } from 'node:inspector/promises'
import path from 'node:path'
import { expect, it, vi } from 'vitest'
import { SampleSeries } from '@/lib/alerts/evaluation/view'
import '@/lib/apiserver/credentialLibrary'
import { loadSettings } from '@/lib/config/loadSettings'
import { systemClock as clock } from '@/lib/core/clock'
import { startSimulatedEtcd } from '@/lib/simulation'
import { kubeconfigFor } from '../support/apiserver/apiRecording'
import { startApiserver } from '../support/apiserver/fakeApiserver'
import { smallCluster } from '../support/apiserver/smallCluster'
import { seededRandom } from '../support/generators/seededRandom'
import { isLongRun, report, shortOrLong } from '../support/longRun'
import { makeCertificates } from '../support/network/certificates'
import { temporaryFolder } from '../unit/store/testDatabase'
import { startProduct } from './support/budget/measureWork'
import { memberNames } from './support/runWorld'
import { installVirtualTime } from './support/virtualTime'

const minuteMs = 60_000
const dayMs = 24 * 60 * minuteMs
/** The windows of the rules fill for eight hours, so only the week can expect a constant number of all objects. */
const settleMs = shortOrLong(2 * minuteMs, dayMs)
const measuredMs = shortOrLong(5 * minuteMs, 6 * dayMs)
/**
 * What may come and go between two readings. The three members are scraped 180 times in the short run, and 310,000
 * times in the week. A signal that stays linked to its parent keeps several functions.
 * Expired samples are dropped in batches, so their number swings by about 9,000. One series that is never trimmed
 * would add at least 100,000.
 */
const tolerance = {
  entriesOfSignals: 50,
  functions: 400,
  ...(isLongRun && { samples: 12_000, otherObjects: 5_000, bytes: 4 * 1024 * 1024 }),
}

/** Counts after a full garbage collection. Unlike the bytes, the counts do not depend on what V8 has compiled. */
async function liveHeap() {
  const session = new Session()
  session.connect()
  async function countOf<T = object>(className: string, count: (instances: T[]) => number): Promise<number> {
    const { result } = await session.post('Runtime.evaluate', { expression: `${className}.prototype` })
    const { objectId } = (await session.post('Runtime.queryObjects', { prototypeObjectId: result.objectId })).objects
    const counted = await session.post('Runtime.callFunctionOn', {
      objectId,
      functionDeclaration: String(count),
      arguments: [{ objectId }],
    })
    await session.post('Runtime.releaseObject', { objectId })
    return counted.result.value
  }
  try {
    // The inspector finds only global names.
    vi.stubGlobal('SampleSeries', SampleSeries)
    const samples = isLongRun
      ? await countOf<SampleSeries>('SampleSeries', (series) => series.reduce((sum, { rows }) => sum + rows.length, 0))
      : 0
    const otherObjects = isLongRun ? (await countOf('Object', ({ length }) => length)) - samples : 0
    const functions = await countOf('Function', ({ length }) => length)
    // The collections in which Node.js tracks the dependents of a signal do not inherit from Object, nor do their entries.
    const entriesOfSignals = await countOf('AbortSignal', (signals) =>
      signals
        .flatMap((signal) => Object.getOwnPropertySymbols(signal).map((key) => signal[key]?.size ?? 0))
        .reduce((sum, size) => sum + size, 0),
    )
    return { samples, otherObjects, functions, entriesOfSignals, bytes: process.memoryUsage().heapUsed }
  } finally {
    vi.unstubAllGlobals()
    session.disconnect()
  }
}

/** Records an API server with its members' metrics, and evaluates the rules. Nothing writes to the cluster. */
async function recordIdleCluster(folder: string, certificates: Awaited<ReturnType<typeof makeCertificates>>) {
  const { serverCertFile, serverKeyFile, caFile } = certificates
  const tls = { cert: readFileSync(serverCertFile), key: readFileSync(serverKeyFile), rejectUnauthorized: false }
  const texts = { '/readyz': 'ok', '/metrics': 'apiserver_storage_size_bytes 1000000\n' }
  const etcd = await startSimulatedEtcd({ names: memberNames, clock, random: seededRandom(2) })
  const server = await startApiserver(smallCluster(), { tls, texts, hasTimers: true })
  const { kubeconfig } = await kubeconfigFor(folder, server.url, { cluster: { 'certificate-authority': caFile } })
  const variables = { ETCDSCOPE_KUBECONFIG: kubeconfig }
  const settings = loadSettings(variables, {
    variables,
    cwd: folder,
    defaultDatabase: path.join(folder, 'etcdscope.db'),
  })
  const clusters = settings.clusters.map((cluster) => ({ ...cluster, metricsUrls: etcd.endpoints }))
  const product = await startProduct({ ...settings, clusters })
  async function heapAfter(ms: number) {
    await clock.sleep(ms)
    // The fake's own log grows.
    server.requests.splice(0)
    return liveHeap()
  }
  try {
    const before = await heapAfter(settleMs)
    const after = await heapAfter(measuredMs)
    const { snapshot } = await product.reader.cluster(clusters[0].name)
    return { before, after, status: snapshot.document, failures: product.failures }
  } finally {
    await product.stop()
    await server.stop()
    await etcd.close()
  }
}

it('does not let the live heap grow while a cluster is idle', {
  timeout: shortOrLong(300_000, dayMs / 4),
}, async () => {
  const folder = temporaryFolder()
  const certificates = await makeCertificates(folder)
  // A file operation that has just ended is still listed, and virtual time would take it for a lasting one.
  await new Promise(setImmediate)
  const time = installVirtualTime({ startMs: Date.UTC(2026, 10, 22, 13), random: seededRandom(1) })
  const { before, after, status, failures } = await time
    .run(recordIdleCluster(folder, certificates), 8 * dayMs)
    .finally(time.end)
  report(`The live heap went from ${JSON.stringify(before)} to ${JSON.stringify(after)}.`)
  // A product that has stopped working would not grow either.
  expect({ ...status, failures }).toMatchObject({
    state: 'live',
    members: Array(3).fill({ healthy: true }),
    failures: [],
  })
  const grown = Object.keys(tolerance).filter((name) => !(after[name] - before[name] <= tolerance[name]))
  expect(grown.map((name) => `${name} grew from ${before[name]} to ${after[name]}`)).toEqual([])
})
