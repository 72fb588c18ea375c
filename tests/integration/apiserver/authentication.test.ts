// @module-tag gate

import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { mkdir, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { type ApiRecording, createApiRecording } from '../../support/apiserver/apiRecording'
import { type FakeApiserver, startApiserver } from '../../support/apiserver/fakeApiserver'
import { clusterUid, paths, pod, smallCluster } from '../../support/apiserver/smallCluster'
import { type Certificates, makeCertificates } from '../../support/network/certificates'
import { until } from '../../support/until'

/** Tests each method of authenticating to an API server, and the errors that are reported when it fails. */

let folder = ''
let certificates: Certificates
let tls: { key: Buffer; cert: Buffer; ca: Buffer; rejectUnauthorized: boolean }
const cleanups: (() => Promise<unknown>)[] = []

beforeAll(async () => {
  folder = mkdtempSync(path.join(tmpdir(), 'etcdscope-access-'))
  certificates = await makeCertificates(folder)
  tls = {
    key: readFileSync(certificates.serverKeyFile),
    cert: readFileSync(certificates.serverCertFile),
    ca: certificates.ca,
    rejectUnauthorized: true,
  }
})
afterAll(() => rmSync(folder, { recursive: true, force: true }))
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup()
})

type ServerOptions = Parameters<typeof startApiserver>[1]
type RecordingOptions = Parameters<typeof createApiRecording>[1]

async function startRecording(
  server: ServerOptions,
  options: RecordingOptions,
): Promise<[FakeApiserver, ApiRecording]> {
  const started = await startApiserver(smallCluster(), server)
  cleanups.push(() => started.stop())
  const recording = await createApiRecording(started.url, options)
  cleanups.push(() => recording.dispose())
  recording.start()
  return [started, recording]
}

async function expectRecorded(server: FakeApiserver, recording: ApiRecording) {
  await until('every watch to be open', () => server.openWatches.length === server.model.kinds.size)
  server.model.write(paths.pods, 'ADDED', pod('new'))
  server.publishThrough(server.model.head)
  await recording.recorded(server.model.head)
  await expect
    .poll(() => recording.view.view())
    .toMatchObject({
      clusterId: clusterUid.replaceAll('-', '').slice(0, 16),
      version: '1.36.2',
      members: [],
      leader: null,
      healthy: null,
    })
}

const waitForError = (recording: ApiRecording, pattern: RegExp) =>
  until(`${pattern} in ${recording.log.join('; ')}`, () => pattern.test(recording.status.view(null).error ?? ''))

describe('authentication with valid credentials', () => {
  it('accepts a client certificate', async () => {
    const user = { 'client-certificate': certificates.clientCertFile, 'client-key': certificates.clientKeyFile }
    const cluster = { 'certificate-authority': certificates.caFile }
    await expectRecorded(...(await startRecording({ tls }, { user, cluster })))
  })

  it('accepts a token, and reloads it after it is revoked', async () => {
    const [server, recording] = await startRecording({ token: 'first' }, { user: { token: 'first' } })
    await expectRecorded(server, recording)
    server.expectToken('second')
    server.cut()
    await waitForError(recording, /rejected the kubeconfig credentials/)
    const file = path.join(recording.folder, 'kubeconfig')
    writeFileSync(file, readFileSync(file, 'utf8').replace('"first"', '"second"'))
    await until('the watches to come back', () => server.openWatches.length === server.model.kinds.size)
    await until('live', () => recording.status.view(null).state === 'live')
  })

  it('reads `tokenFile` and ignores its trailing newline', async () => {
    const file = path.join(folder, 'token')
    writeFileSync(file, 'from-a-file\r\n')
    await expectRecorded(
      ...(await startRecording({ token: 'from-a-file' }, { user: { tokenFile: file, token: 'older' } })),
    )
  })

  it('runs an exec plugin once for all watches and passes it KUBERNETES_EXEC_INFO', async () => {
    const plugin = path.join(folder, 'plugin.sh')
    const runs = path.join(folder, 'runs')
    writeFileSync(
      plugin,
      `#!/bin/sh\necho "$KUBERNETES_EXEC_INFO $1" >> ${runs}\n` +
        `echo '{"apiVersion":"client.authentication.k8s.io/v1","kind":"ExecCredential","status":{"token":"from-a-plug-in"}}'\n`,
    )
    chmodSync(plugin, 0o755)
    const exec = { apiVersion: 'client.authentication.k8s.io/v1', command: plugin, args: ['login'] }
    await expectRecorded(...(await startRecording({ token: 'from-a-plug-in' }, { user: { exec } })))
    const lines = readFileSync(runs, 'utf8').trim().split('\n')
    expect(lines).toHaveLength(1)
    expect(lines[0]).toMatch(/"apiVersion":"client.authentication.k8s.io\/v1".*"interactive":false.* login$/)
  })

  it('reports a renewal that waits for a sign-in, and records what happened meanwhile', async () => {
    const [token, signedIn] = [path.join(folder, 'plugin-token'), path.join(folder, 'signed-in')]
    const signIn = (value: string) => {
      writeFileSync(token, JSON.stringify({ status: { token: value } }))
      writeFileSync(signedIn, '')
    }
    const script = `until rm ${signedIn} 2>/dev/null; do sleep 0.02; done; cat ${token}`
    const user = { exec: { command: 'sh', args: ['-c', script] } }
    signIn('first')
    const [server, recording] = await startRecording({ token: 'first' }, { user, limits: { credentialMs: 200 } })
    await expectRecorded(server, recording)
    server.expectToken('second')
    server.cut()
    server.model.write(paths.pods, 'ADDED', pod('meanwhile'))
    server.publishThrough(server.model.head)
    await waitForError(recording, /A sign-in may be needed.* plugin sh of the user tester in /)
    signIn('second')
    await recording.recorded(server.model.head)
    await expect.poll(() => recording.status.view(null)).toMatchObject({ state: 'live', error: null })
  })

  it('uses the service account of a Pod', async () => {
    const root = path.join(folder, 'pod')
    const account = path.join(root, 'var/run/secrets/kubernetes.io/serviceaccount')
    await mkdir(account, { recursive: true })
    await writeFile(path.join(account, 'ca.crt'), certificates.ca)
    await writeFile(path.join(account, 'token'), 'of-the-pod')
    const server = await startApiserver(smallCluster(), {
      tls: { ...tls, rejectUnauthorized: false },
      token: 'of-the-pod',
    })
    cleanups.push(() => server.stop())
    const before = { host: process.env.KUBERNETES_SERVICE_HOST, port: process.env.KUBERNETES_SERVICE_PORT }
    process.env.KUBERNETES_SERVICE_HOST = '127.0.0.1'
    process.env.KUBERNETES_SERVICE_PORT = new URL(server.url).port
    cleanups.push(async () => {
      for (const [name, value] of [
        ['KUBERNETES_SERVICE_HOST', before.host],
        ['KUBERNETES_SERVICE_PORT', before.port],
      ] as const) {
        if (value === undefined) delete process.env[name]
        else process.env[name] = value
      }
    })
    const kubernetes = { kubeconfig: null, context: null, accountRoot: root }
    const recording = await createApiRecording(server.url, { kubernetes })
    cleanups.push(() => recording.dispose())
    recording.start()
    await expectRecorded(server, recording)
  })
})

describe('connection errors', () => {
  it.each([
    ['the wrong CA', { tls: true }, { cluster: { 'certificate-authority': 'other' } }, /is not trusted: .*CA/],
    ['a missing CA', { tls: true }, {}, /is not trusted/],
    ['a wrong token', { token: 'right' }, { user: { token: 'wr0ng' } }, /rejected the kubeconfig credentials \(401\)/],
    [
      'a failing plugin',
      { token: 'x' },
      { user: { exec: { apiVersion: 'v1', command: 'false' } } },
      /plugin false of the user tester in \S+ failed/,
    ],
    [
      'a missing plugin',
      {},
      { user: { exec: { apiVersion: 'v1', command: '/no/such' } } },
      /no\/such of .* was not found \(ENOENT\)/,
    ],
  ] as const)('reports %s without exposing secrets', async (_name, server, given, pattern) => {
    const options = structuredClone(given) as NonNullable<RecordingOptions> & { cluster?: Record<string, string> }
    if (options.cluster?.['certificate-authority'] !== undefined) {
      options.cluster = { 'certificate-authority': certificates.otherCaFile }
    }
    const { tls: encrypted = false, ...rest } = server as { tls?: boolean; token?: string }
    const [, recording] = await startRecording(
      { ...rest, ...(encrypted ? { tls: { ...tls, rejectUnauthorized: false } } : {}) },
      options,
    )
    await waitForError(recording, pattern)
    expect(recording.log.join()).not.toContain('wr0ng')
    await expect.poll(() => recording.status.view(null).state).toBe('reconnecting')
  })

  it('reports a refused connection', async () => {
    const [server, recording] = await startRecording({}, {})
    await expectRecorded(server, recording)
    await server.stop()
    await waitForError(recording, /cannot be reached: connection refused/)
    await expect.poll(() => recording.status.view(null).state).toBe('reconnecting')
  })
})
