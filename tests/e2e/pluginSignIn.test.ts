// @module-tag etcd
// @module-tag kubernetes

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import http from 'node:http'
import net, { type AddressInfo } from 'node:net'
import path from 'node:path'
import { type Duplex, pipeline } from 'node:stream'
import tls from 'node:tls'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { apiLimits, createApiClient } from '@/lib/apiserver'
import { onSilentNodes } from '@/lib/collector/members/scraped/metricsTargets'
import { recommendedRetention } from '@/lib/contract'
import { systemClock } from '@/lib/core/clock'
import { documentedAccount } from '../support/kubernetes/documentedAccount'
import { startKubeadmCluster } from '../support/kubernetes/kubeadmCluster'
import { isLongRun } from '../support/longRun'
import { runCli } from '../support/product/runCli'
import { until } from '../support/until'

/**
 * A user signs in through a credential plugin that has no cache. A real API server is behind a gateway that requires
 * the plugin's client certificate, and only the kubeconfig's proxy resolves the gateway's name.
 */

let plane: Awaited<ReturnType<typeof startKubeadmCluster>>
let output = ''
let address = ''
/** The proxy refuses every other port. */
let servedPort = 6443
/** The paths that the gateway has been asked for. */
let requested: string[] = []
let cutConnections = () => {}
const cleanups: (() => unknown)[] = []
const file = (name: string) => path.join(plane.etcd.folder, name)
const read = (name: string) => readFileSync(file(name), 'utf8')
const get = async (route: string) => (await fetch(`${address}/api/v1/clusters/${route}`)).json()
const prompts = () => output.match(/Enter the code ABCD/g)?.length ?? 0
const apiVersion = 'client.authentication.k8s.io/v1'

async function listen(server: net.Server): Promise<number> {
  cleanups.push(() => server.close())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return (server.address() as AddressInfo).port
}

/** Ends the plugin's wait with a certificate, and with the token of a new administrator. */
async function signIn(account: string) {
  await plane.kubectl(['create', 'serviceaccount', account])
  const binding = ['--clusterrole=cluster-admin', `--serviceaccount=default:${account}`]
  await plane.kubectl(['create', 'clusterrolebinding', account, ...binding])
  const token = await plane.kubectl(['create', 'token', account])
  const status = { token, clientCertificateData: read('client.crt'), clientKeyData: read('client.key') }
  writeFileSync(file('credential'), JSON.stringify({ apiVersion, kind: 'ExecCredential', status }))
  writeFileSync(file('signed-in'), '')
}

beforeAll(async () => {
  plane = await startKubeadmCluster()
  cleanups.push(plane.stop)
  const [ca, cert, key] = [read('ca.crt'), read('server.crt'), read('server.key')]
  const upstream = { ca, host: '127.0.0.1', port: Number(new URL(plane.address).port) }
  const gatewayPort = await listen(
    tls.createServer({ ca, cert, key, requestCert: true }, (socket) => {
      pipeline(socket, tls.connect(upstream), socket, () => undefined)
      socket.once('data', (head) => requested.push(String(head).split(/[ ?]/)[1]))
    }),
  )
  const tunnels = new Set<Duplex>()
  cutConnections = () => {
    for (const socket of tunnels) socket.destroy()
  }
  const proxyPort = await listen(
    http.createServer().on('connect', ({ url }, socket: Duplex) => {
      if (url !== `etcd.test:${servedPort}`) return socket.destroy()
      tunnels.add(socket)
      socket.write('HTTP/1.1 200 OK\r\n\r\n')
      pipeline(socket, net.connect(gatewayPort, '127.0.0.1'), socket, () => tunnels.delete(socket))
    }),
  )
  const script = 'echo Enter the code ABCD >&2; until rm signed-in 2>/dev/null; do sleep 0.05; done; cat credential'
  const exec = { apiVersion, command: 'sh', args: ['-c', script] }
  const cluster = {
    server: `https://etcd.test:${servedPort}`,
    'certificate-authority': 'ca.crt',
    'proxy-url': `http://127.0.0.1:${proxyPort}`,
  }
  writeFileSync(file('contexts'), JSON.stringify({ contexts: [{ name: 'sso', context: { cluster: 'k', user: 'u' } }] }))
  writeFileSync(
    file('entries'),
    JSON.stringify({ clusters: [{ name: 'k', cluster }], users: [{ name: 'u', user: { exec } }] }),
  )

  const main = path.resolve(import.meta.dirname, '../../dist/etcdscope.js')
  const child = spawn(process.execPath, [main, 'connect', '--context=sso'], {
    cwd: plane.etcd.folder,
    env: {
      PATH: process.env.PATH,
      NODE_ENV: 'production',
      PORT: '0',
      DATABASE_URL: `file:${file('data/scope.db')}`,
      AWS_PROFILE: 'carol',
      KUBECONFIG: ['contexts', 'entries'].join(path.delimiter),
    },
  })
  const exited = once(child, 'exit')
  cleanups.push(() => child.kill('SIGINT') && exited)
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (text) => {
      output += text
    })
})
afterAll(async () => {
  for (const cleanup of cleanups.reverse()) await cleanup()
})

it('shows the prompt once, and uses the credential for history, port forwards and logs', async () => {
  await until('the prompt', () => prompts() === 1)
  await signIn('first')
  address = await until('the address', () => /address\s+(http\S+)\s/.exec(output)?.[1])
  expect(output).toContain("Connected to sso (kubeadm): history, workloads, 3 etcd members, etcd's log.")
  await until('the recording', async () => (await get('sso').catch(() => null))?.state === 'live')
  await until('the members', async () => (await get('sso')).quorum?.healthy === 3)
  await until("etcd's log", async () => (await get('sso/logs')).items.length > 0)
  expect(prompts()).toBe(1)
  expect(output).toContain('The credential plugin may depend on AWS_PROFILE.')
})

it('moves watches, port forwards and logs to a new port, without another sign-in or epoch', async () => {
  servedPort = 7443
  cutConnections()
  requested = []
  writeFileSync(file('entries'), read('entries').replace('etcd.test:6443', 'etcd.test:7443'))
  await plane.kubectl(['create', 'configmap', 'moved'])
  await until('the change', async () => JSON.stringify(await get('sso/changes')).includes('configmaps/default/moved'))
  for (const end of ['/portforward', '/log'])
    await until(`${end} of each member`, () => new Set(requested.filter((one) => one.endsWith(end))).size === 3)
  await expect.poll(() => get('sso')).toMatchObject({ state: 'live', quorum: { healthy: 3 } })
  expect(output).not.toContain('starting a new epoch')
  expect(prompts()).toBe(1)
})

it('finds a Node that is not ready with the documented permissions', async () => {
  for (const [name, status] of Object.entries({ ready: 'True', silent: 'Unknown' })) {
    const node = {
      apiVersion: 'v1',
      kind: 'Node',
      metadata: { name },
      status: { conditions: [{ type: 'Ready', status }] },
    }
    await plane.kubectl(['create', '-f', '-'], JSON.stringify(node))
  }
  const settings = { kubeconfig: await documentedAccount(plane), context: null }
  const client = createApiClient({ settings, clock: systemClock, limits: apiLimits })
  const targets = ['ready', 'silent', 'missing'].map((name) => ({ name, node: name }))
  await expect.poll(() => onSilentNodes(targets, client, AbortSignal.timeout(60_000))).toEqual(new Set(['silent']))
})

it('gives a later cluster the default retention, and leaves the policy of the first', async () => {
  expect((await get('sso/retention')).policy).toEqual(recommendedRetention)
  const policy = { ...recommendedRetention, heartbeatsMs: null }
  const request = { method: 'PUT', headers: { 'content-type': 'application/json' }, body: JSON.stringify(policy) }
  expect((await fetch(`${address}/api/v1/clusters/sso/retention`, request)).status).toBe(200)
  const args = ['connect', '--name=later', `--endpoints=${plane.etcd.endpoints[0]}`, `--cacert=${file('ca.crt')}`]
  expect(await runCli(args, { env: { DATABASE_URL: `file:${file('data/scope.db')}` } })).toMatchObject({ code: 0 })
  await until('the later cluster', async () => (await get('later')).state === 'live')
  expect((await get('later/retention')).policy).toEqual(recommendedRetention)
  expect((await get('sso/retention')).policy).toEqual(policy)
})

// The API server accepts a revoked token for ten more seconds, and the plugin is reported after another ten.
if (isLongRun) {
  it('reports that a renewal needs a sign-in, and resumes afterwards', async () => {
    await plane.kubectl(['delete', 'serviceaccount', 'first'])
    await until('the second prompt', () => {
      if (prompts() === 1) cutConnections()
      return prompts() === 2
    })
    await until('the report', async () => /sign-in .* user u in \S+entries/.test((await get('sso')).error))
    await signIn('second')
    await until('the change that was made meanwhile', async () =>
      JSON.stringify(await get('sso/changes')).includes('serviceaccounts/default/second'),
    )
    await until('the error to end', async () => (await get('sso')).error === null)
    await until('the members', async () => (await get('sso')).quorum?.healthy === 3)
    expect(prompts()).toBe(2)
  })

  it('runs a failing plugin for each opened page, and after connect', async () => {
    const entries = JSON.parse(read('entries'))
    entries.users[0].user.exec.args[1] = `cd ${plane.etcd.folder}; cat renewed || { printf . >> runs; exit 1; }`
    writeFileSync(file('runs'), '')
    writeFileSync(file('entries'), JSON.stringify(entries))
    cutConnections()
    // The pauses alone would allow only five runs within the limit of this wait, and none within that of the next.
    await until('six runs', async () => {
      if (read('runs').length >= 6) return true
      const runs = read('runs')
      await (await fetch(address, { headers: { accept: 'text/html' } })).text()
      await until('the next run', () => read('runs') !== runs)
      return false
    })
    writeFileSync(file('renewed'), read('credential'))
    const KUBECONFIG = ['contexts', 'entries'].map(file).join(path.delimiter)
    const env = { KUBECONFIG, DATABASE_URL: `file:${file('data/scope.db')}` }
    expect(await runCli(['connect', '--context=sso'], { env })).toMatchObject({ code: 0 })
    await expect.poll(() => get('sso')).toMatchObject({ state: 'live', error: null })
  })
}
