// @module-tag slow

import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { beforeEach, expect, it, onTestFinished } from 'vitest'
import { loadSettings } from '@/lib/config/loadSettings'
import { connectInput } from '@/lib/contract'
import { systemClock } from '@/lib/core/clock'
import { openConfiguration } from '@/lib/runtime/configuration'
import { distributionOf } from '@/lib/runtime/connect/distributions'
import { formOfEntry } from '@/lib/runtime/connect/formEntry'
import { writeSaved } from '@/lib/runtime/connect/savedFile'
import { webConnector } from '@/lib/runtime/connect/webConnector'
import { kubeconfigFor } from '../../support/apiserver/apiRecording'
import { startApiserver } from '../../support/apiserver/fakeApiserver'
import { smallCluster } from '../../support/apiserver/smallCluster'
import { isPosix } from '../../support/isPosix'
import { runCli } from '../../support/product/runCli'

let cwd: string
let env: Record<string, string>
const at = (name: string) => path.join(cwd, name)

beforeEach(() => {
  cwd = mkdtempSync(path.join(tmpdir(), 'etcdscope-connect-'))
  writeFileSync(at('a'), 'current-context: two\ncontexts: [{name: one}]')
  writeFileSync(at('b'), 'current-context: one\ncontexts: [{name: one}, {name: two}]')
  env = {
    KUBECONFIG: ['a', 'missing', 'b'].map(at).join(path.delimiter),
    DATABASE_URL: `file:${at('data/etcdscope.db')}`,
  }
  return () => rmSync(cwd, { recursive: true })
})

it.each([
  [[], 'Choose one of these with --context:\n  one\n  two (current)'],
  [['--context=three'], 'There is no context named three'],
  [['--cacert=ca.crt'], '--cacert needs --endpoints or --metrics-urls'],
  [['--endpoints='], '--endpoints'],
  [['--context=one', '--name=demo'], 'already in use'],
  [['--context=one', '--name=a/b'], 'needs a name of letters'],
])('rejects connect %j with the cause', async (args, cause) => {
  expect(await runCli(['connect', ...args], { env })).toEqual({ code: 2, out: '', err: expect.stringContaining(cause) })
})

it.each([
  [{}, 2],
  [{ HOST: '0.0.0.0', ETCDSCOPE_INSECURE: '1' }, 0],
  [{ ETCDSCOPE_TRUSTED_PROXIES: '127.0.0.1' }, 0],
  [{ ETCDSCOPE_EXTERNAL_URL: 'https://etcdscope.example' }, 0],
])('reads the kubeconfig for the browser only in a local installation: %j', async (variables, count) => {
  const configuration = await openConfiguration({ variables, cwd, defaultDatabase: at('db') }, systemClock, () => {})
  const connector = webConnector(configuration, env, null as never, systemClock)
  expect(connector.contexts().items).toHaveLength(count)
  await expect(connector.connect({ context: at('a') })).rejects.toThrow(count > 0 ? 'no such context' : 'does not read')
})

it('shows a form that only the password has changed, without revealing it', () => {
  const formOf = (password: string, name = 'prod') =>
    formOfEntry({ name, endpoints: ['a:1'], auth: { user: 'root', password } })
  expect(formOf('first secret')).toEqual(formOf('first secret'))
  expect(formOf('first secret')).not.toEqual(formOf('second secret'))
  expect(formOf('first secret')).not.toEqual(formOf('first secret', 'staging'))
  expect(JSON.stringify(formOf('first secret'))).not.toContain('secret')
})

it.each(['kubeconfig', 'caFile', 'exec'])('does not accept %s from a browser', (field) => {
  expect(connectInput.safeParse({ context: 'one', [field]: 'x' }).success).toBe(false)
})

it('loads a saved cluster whose kubeconfig is gone, and keeps the demo out of its database', () => {
  writeSaved(at('data'), 'prod', { name: 'prod', kubernetes: { kubeconfig: at('missing'), context: 'one' } })
  if (isPosix) expect(statSync(at('data/clusters.yaml')).mode & 0o777).toBe(0o600)
  expect(loadSettings({}, { cwd })).toMatchObject({ demo: false, clusters: [{ name: 'prod' }] })
  expect(loadSettings({ ETCDSCOPE_DEMO: '1' }, { cwd }).databaseUrl).toBe(`file:${at('data/demo.db')}`)
})

it('disconnects a cluster whose certificate is gone, and keeps the other entries', async () => {
  writeSaved(at('data'), 'old', { name: 'old', endpoints: ['a:1'], tls: { caFile: at('missing') } })
  const kept = '  - name: kept # A comment\n    endpoints: b:1\n'
  writeFileSync(at('data/clusters.yaml'), kept, { flag: 'a' })
  expect((await runCli(['disconnect', 'old'], { env })).code).toBe(0)
  expect(readFileSync(at('data/clusters.yaml'), 'utf8')).toBe(`clusters:\n${kept}`)
})

it.each([
  ['v1.30.4-eks-a737599', 'EKS'],
  ['v1.30.5-gke.1014001', 'GKE'],
  ['v1.31.1+k3s1', 'k3s'],
  ['v1.31.1+rke2r1', 'RKE2'],
  ['v1.31.1+k0s', 'k0s'],
  ['v1.31.1', 'Kubernetes'],
])('recognizes %s as %s', (gitVersion, name) => {
  expect(distributionOf(JSON.stringify({ gitVersion })).name).toBe(name)
})

it.each([
  [{ 'kops.k8s.io/instancegroup': 'nodes' }, 'ETCD_LISTEN_METRICS_URLS'],
  [{ 'kubeadm.alpha.kubernetes.io/cri-socket': 'cri.sock' }, 'etcd_metrics_port'],
])('says how to expose the metrics of a cluster whose Node has %j', (metadata, setting) => {
  expect(distributionOf(JSON.stringify(metadata)).advice).toContain(setting)
})

it("saves the audit log's path, keeps the other audit settings, and rejects what it cannot read", async () => {
  const server = await startApiserver(smallCluster())
  onTestFinished(() => server.stop())
  const { kubeconfig } = await kubeconfigFor(cwd, server.url)
  const connect = (...args: string[]) =>
    runCli(['connect', `--kubeconfig=${kubeconfig}`, '--name=prod', '--api-only', '--no-serve', ...args], { env })
  writeSaved(at('data'), 'prod', { name: 'prod', kubernetes: { kubeconfig }, audit: { keep: '7d' } })
  const logFile = at('audit 1.log')
  expect((await connect('--audit-log', logFile)).err).toMatch(/--audit-log .*ENOENT/)
  expect((await connect('--audit-log', cwd)).err).toContain('is not a file')
  writeFileSync(logFile, '')
  for (const args of [['--audit-log', logFile], []]) {
    expect((await connect(...args)).out).toContain('history, workloads, audit log.')
    expect(loadSettings({}, { cwd }).clusters[0].audit).toMatchObject({ logFile, keepMs: 7 * 86_400_000 })
  }
})

it('lists the contexts for a wrong name without a command, and saves nothing', async () => {
  const err =
    'etcdscope: There is no context named three. Choose one of these with --context:\n  one\n  two (current)\n'
  expect(await runCli(['--context', 'three'], { env })).toEqual({ code: 2, out: '', err })
  expect(existsSync(at('data'))).toBe(false)
})

it('starts with a saved context as it is, also while the cluster is down, but tests it for connect', async () => {
  const server = await startApiserver(smallCluster())
  const { kubeconfig } = await kubeconfigFor(cwd, server.url)
  const run = (...args: string[]) =>
    runCli([...args, '--context=test', `--kubeconfig=${kubeconfig}`, '--no-serve'], { env })
  expect((await run('--api-only').finally(() => server.stop())).out).toContain('Connected to test')
  const saved = readFileSync(at('data/clusters.yaml'), 'utf8')

  const again = await run()
  expect(again).toMatchObject({ code: 0, out: 'Using the saved connection of test.\n' })
  const advised = /etcdscope\.mjs (connect .*)/.exec(again.err)[1].replaceAll("'", '').split(' ')
  expect(await runCli(advised, { env })).toMatchObject({ code: 1, err: expect.stringContaining('failed for') })
  for (const args of [['connect'], ['--api-only'], ['--name=other']]) expect((await run(...args)).code).toBe(1)
  expect(readFileSync(at('data/clusters.yaml'), 'utf8')).toBe(saved)
})
