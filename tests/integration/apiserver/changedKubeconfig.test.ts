// @module-tag gate

import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import net, { type AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { pipeline } from 'node:stream'
import { afterAll, describe, expect, it, onTestFinished } from 'vitest'
import { apiLimits, createApiClient } from '@/lib/apiserver'
import { systemClock } from '@/lib/core/clock'
import { createApiRecording, kubeconfigFor } from '../../support/apiserver/apiRecording'
import { type FakeApiserver, startApiserver } from '../../support/apiserver/fakeApiserver'
import { paths, pod, smallCluster } from '../../support/apiserver/smallCluster'
import { testClusterName } from '../../support/collector/collectorHarness'
import { FakeClock } from '../../support/fakes/fakeClock'
import { allChanges, recordedCluster } from '../../support/history/readHistory'
import { makeCertificates } from '../../support/network/certificates'
import { runCli } from '../../support/product/runCli'
import { until } from '../../support/until'

const root = mkdtempSync(path.join(tmpdir(), 'etcdscope-changed-'))
afterAll(() => rmSync(root, { recursive: true }))
const { serverKeyFile, serverCertFile, caFile } = await makeCertificates(root)
const tls = { key: readFileSync(serverKeyFile), cert: readFileSync(serverCertFile), rejectUnauthorized: false }
const cluster = { 'certificate-authority': caFile }

async function serve(model = smallCluster(), hasId = true) {
  const server = await startApiserver(model, { tls })
  onTestFinished(() => server.stop())
  if (!hasId) server.refuse({ status: 403, times: Infinity, match: ({ path }) => path.endsWith('/kube-system') })
  return server
}

/** All its revisions are higher and its past is compacted, so nothing suggests a restore. */
async function serveAnother(hasId = true) {
  const model = smallCluster()
  model.changes.length = 0
  model.head = 100n
  const metadata = { name: 'kube-system', uid: 'bbbbbbbb-bbbb-4bbb-8000-000000000000' }
  model.write(paths.namespaces, 'ADDED', { kind: 'Namespace', apiVersion: 'v1', metadata })
  model.write(paths.pods, 'ADDED', pod('foreign'))
  const server = await serve(model, hasId)
  server.expireBelow(model.head, 'status')
  return server
}

async function record(server: FakeApiserver, url = server.url) {
  const recording = await createApiRecording(url, { cluster })
  onTestFinished(() => recording.dispose())
  recording.start()
  await until('every watch to be open', () => server.openWatches.length === server.model.kinds.size)
  server.model.write(paths.pods, 'ADDED', pod('first'))
  server.publishThrough(server.model.head)
  await recording.recorded(server.model.head)
  return {
    recording,
    moveTo: (next: FakeApiserver) => kubeconfigFor(recording.folder, next.url, { cluster }),
    /** Returns the reason of each epoch, followed by the Pod of each change. A deletion would repeat a name. */
    async epochsAt(revision: bigint) {
      await recording.recorded(revision)
      const found = await recordedCluster(recording.reader, testClusterName)
      const epochs = found.epochs.map(async ({ reason }, index) => {
        const changes = await allChanges(recording.reader, found, index + 1)
        return [reason, ...changes.filter(({ resource }) => resource === 'pods').map(({ name }) => name)]
      })
      return Promise.all(epochs)
    },
  }
}

const twoEpochs = (reason: RegExp) => [
  [null, 'old', 'first'],
  [expect.stringMatching(reason), 'foreign'],
]

describe.each([
  ['readable', true, /cluster id changed/],
  ['forbidden', false, /another cluster/],
])('a recording whose cluster ID is %s', (_, hasId, reason) => {
  it('continues its epoch on a new port', async () => {
    const old = await serve(smallCluster(), hasId)
    const { moveTo, epochsAt } = await record(old)
    await old.stop()
    old.model.write(paths.pods, 'ADDED', pod('meanwhile'))
    await moveTo(await serve(old.model, hasId))
    expect(await epochsAt(old.model.head)).toEqual([[null, 'old', 'first', 'meanwhile']])
  })

  it('starts an epoch for another cluster, and leaves the old one although it still responds', async () => {
    const [old, next] = [await serve(smallCluster(), hasId), await serveAnother(hasId)]
    const { moveTo, epochsAt } = await record(old)
    await moveTo(next)
    old.endWatches(paths.pods)
    expect(await epochsAt(next.model.head)).toEqual(twoEpochs(reason))
    await expect.poll(() => old.openWatches).toEqual([])
  })

  it('connects another cluster under its name only with a confirmation', async () => {
    const [old, next] = [await serve(smallCluster(), hasId), await serveAnother(hasId)]
    const { recording } = await record(old)
    async function connect(server: FakeApiserver, ...flags: string[]) {
      const { kubeconfig } = await kubeconfigFor(mkdtempSync(path.join(root, 'own-')), server.url, { cluster })
      const line = ['connect', `--kubeconfig=${kubeconfig}`, `--name=${testClusterName}`, '--api-only', '--no-serve']
      return runCli([...line, ...flags], { env: { DATABASE_URL: recording.databaseUrl } })
    }
    expect(await connect(await serve(old.model, hasId))).toMatchObject({ code: 0 })
    expect(await connect(next)).toMatchObject({ code: 2, err: expect.stringContaining('--other-cluster') })
    expect(await connect(next, '--other-cluster')).toMatchObject({ code: 0 })
  })

  it.each([false, true])('repeats nothing after a return (expired meanwhile: %s)', async (isExpired) => {
    const [old, next] = [await serve(smallCluster(), hasId), await serveAnother(hasId)]
    const { recording, moveTo, epochsAt } = await record(old)
    await moveTo(next)
    old.endWatches(paths.pods)
    await epochsAt(next.model.head)
    old.model.write(paths.pods, 'ADDED', pod('meanwhile'))
    old.model.write(paths.pods, 'ADDED', pod('later'))
    old.publishThrough(old.model.head)
    if (isExpired) old.expireBelow(old.model.head, 'status')
    await moveTo(old)
    next.endWatches(paths.pods)
    const stored = () => recordedCluster(recording.reader, testClusterName)
    await expect.poll(async () => (await stored()).epochs[2]?.storedRevision).toBe(old.model.head)
    const exported = await runCli(['export-changes', '--all', '--format=ndjson', '--resource=pods'], {
      env: { DATABASE_URL: recording.databaseUrl },
    })
    const changes = exported.out.trimEnd().split('\n').slice(1, -1).map(JSON.parse)
    expect(changes.map(({ name }) => name)).toEqual(['old', 'first', 'foreign', 'meanwhile', 'later'])
    const gaps = (await stored()).gaps.filter(({ epoch }) => epoch === 3)
    expect(gaps.map(({ kind }) => kind)).toEqual([isExpired ? 'lost' : 'earlier-scope'])
    expect((await recording.reader.verify(await stored())).firstBad).toBeNull()
  })
})

describe('a restart without a cluster ID', () => {
  it.each([true, false])('starts an epoch only for another cluster (replaced: %s)', async (isReplaced) => {
    const old = await serve(smallCluster(), false)
    const { recording, moveTo, epochsAt } = await record(old)
    await recording.stop()
    old.model.write(paths.pods, 'ADDED', pod('meanwhile'))
    const next = await (isReplaced ? serveAnother(false) : serve(old.model, false))
    next.expireBelow(next.model.head, 'status')
    await moveTo(next)
    recording.start()
    const expected = isReplaced ? twoEpochs(/another cluster/) : [[null, 'old', 'first', 'meanwhile']]
    await expect.poll(() => epochsAt(next.model.head)).toEqual(expected)
  })
})

it('starts only one epoch for another cluster whose ID becomes readable later', async () => {
  const [old, next] = [await serve(), await serveAnother()]
  const refusal = { status: 403, times: Infinity, match: ({ path }) => path.endsWith('/kube-system') }
  next.refuse(refusal)
  const { recording, moveTo, epochsAt } = await record(old)
  await moveTo(next)
  old.cut()
  await until('the new watches', () => next.openWatches.length === next.model.kinds.size)
  refusal.times = 0
  next.cut()
  const stored = () => recordedCluster(recording.reader, testClusterName)
  await expect.poll(async () => (await stored()).epochs.at(-1).etcdClusterId).toBe('bbbbbbbbbbbb4bbb')
  expect(await epochsAt(next.model.head)).toEqual(twoEpochs(/another cluster/))
  expect((await recording.reader.verify(await stored())).firstBad).toBeNull()
})

it.each(['resumes', 'has expired'])('notices another cluster at the same address if one watch %s', async (how) => {
  const [old, next] = [await serve(), await serveAnother()]
  if (how === 'resumes') next.expireBelow(0n, 'status')
  let target = old
  const relay = net.createServer((socket) => {
    pipeline(socket, net.connect(Number(new URL(target.url).port), '127.0.0.1'), socket, () => {})
  })
  await once(relay.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void relay.close())
  const { epochsAt } = await record(old, `https://127.0.0.1:${(relay.address() as AddressInfo).port}`)
  target = next
  old.goAway()
  old.endWatches(paths.pods)
  expect(await epochsAt(next.model.head)).toEqual(twoEpochs(/cluster id changed/))
})

describe('a client', () => {
  const signal = new AbortController().signal
  async function connect(parts: object = {}, clock = systemClock) {
    const [server, folder] = [await serve(), mkdtempSync(path.join(root, 'client-'))]
    const settings = await kubeconfigFor(folder, server.url, { cluster, ...parts })
    const newClient = () => createApiClient({ settings, clock, limits: apiLimits })
    const client = newClient()
    const request = (through = client) => through.json('/version', {}, signal)
    return { server, folder, file: path.join(folder, 'kubeconfig'), client, newClient, request }
  }

  it('does not follow a changed current-context, and neither does a later client', async () => {
    const [{ file, request, newClient }, other] = [await connect(), await serve()]
    await request()
    const config = JSON.parse(readFileSync(file, 'utf8'))
    config.clusters.push({ name: 'other', cluster: { ...cluster, server: other.url } })
    config.contexts.push({ name: 'other', context: { cluster: 'other' } })
    writeFileSync(file, JSON.stringify({ ...config, 'current-context': 'other' }))
    await Promise.all([request(), request(newClient())])
    expect(other.requests).toEqual([])
  })

  it('ends its streams from the old address', async () => {
    const { server, folder, client, request } = await connect()
    const stream = await client.open(paths.pods, { watch: 'true' }, signal)
    await kubeconfigFor(folder, server.url, { cluster, user: { token: 'new' } })
    await request()
    expect(stream.destroyed).toBe(false)
    await kubeconfigFor(folder, (await serve()).url, { cluster })
    await request()
    expect(stream.destroyed).toBe(true)
  })

  it('keeps working while the kubeconfig is empty, and reports that with a failure', async () => {
    const { server, file, request } = await connect()
    await request()
    writeFileSync(file, '')
    await request()
    await server.stop()
    await expect(request()).rejects.toThrow(/cannot be reached.* the context test, which is not defined/)
  })

  it('names the setting for a CA if the kubeconfig has none', async () => {
    await expect((await connect({ cluster: {} })).request()).rejects.toThrow(/names no CA.*NODE_EXTRA_CA_CERTS/)
  })

  it('runs a failing plugin early when the API server is back', async () => {
    const [clock, output] = [new FakeClock(), path.join(root, 'credential')]
    const { server, request } = await connect({ user: { exec: { command: 'cat', args: [output] } } }, clock)
    const outage = { status: 503, times: Infinity }
    server.refuse(outage)
    for (let run = 0; run < 7; run++) {
      await clock.advance(3_600_000)
      await expect(request()).rejects.toThrow('exit code 1')
    }
    writeFileSync(output, '{"status":{"token":"t"}}')
    await expect(request()).rejects.toThrow('exit code 1')
    await until('the probe', () => server.requests.length === 1)
    outage.times = 0
    await clock.advance(apiLimits.pluginRetryMs)
    await expect.poll(() => request().catch(String)).toHaveProperty('gitVersion')
  })
})
