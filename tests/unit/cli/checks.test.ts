import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { stringify } from 'yaml'
import { checkChannels, checkLogFiles } from '@/lib/cli/localChecks'
import { loadSettings } from '@/lib/config/loadSettings'
import { channelKindNames, fieldsOf } from '@/lib/contract'
import { runCli } from '../../support/product/runCli'

const folder = mkdtempSync(join(tmpdir(), 'etcdscope-checks-'))
afterAll(() => rmSync(folder, { recursive: true }))

function saved(config: object): string {
  writeFileSync(join(folder, 'etcdscope.yaml'), stringify(config))
  return join(folder, 'etcdscope.yaml')
}

const tls = { caFile: 'absent/ca.crt', certFile: 'absent/tls.crt', keyFile: 'absent/tls.key' }
const samples = { to: ['ops@example.test'], from: 'ops@example.test', host: 'mail.test', user: 'ops', port: 587 }
/** A channel can sign in in only one way. */
const exclusive = ['bearerToken', 'authorization']
const channels = channelKindNames.map((kind) => ({
  name: kind,
  target: {
    kind,
    ...Object.fromEntries(
      fieldsOf(kind)
        .filter(({ name }) => !exclusive.includes(name))
        .flatMap(({ name, secret, optional }) =>
          secret || name === 'url'
            ? [[`${name}Env`, 'ABSENT']]
            : optional && !samples[name]
              ? []
              : [[name, samples[name] ?? '1']],
        ),
    ),
  },
}))
const withSecrets = {
  secretKeyFile: 'absent/key',
  tls: { certFile: tls.certFile, keyFile: tls.keyFile },
  clusters: [
    { name: 'a', endpoints: ['https://a.test:2379'], tls, auth: { user: 'ro', passwordFile: 'absent/password' } },
    { name: 'b', endpoints: ['https://b.test:2379'], auth: { user: 'ro', passwordEnv: 'ABSENT' } },
    { name: 'c', kubernetes: { kubeconfig: 'absent/kubeconfig', context: 'c' } },
  ],
  alerts: { caFile: tls.caFile, channels },
}

it('validates a file without its secrets only on request, and still finds its errors', async () => {
  const lint = (config: object) => runCli(['check-config', '--without-secrets', saved(config)])
  expect(await lint(withSecrets)).toMatchObject({
    err: expect.stringContaining('were not checked'),
    code: 0,
    out: expect.stringContaining(`${channels.length} channels`),
  })
  expect((await runCli(['check-config', saved(withSecrets)])).code).toBe(1)
  const withoutKey = { ...withSecrets, clusters: [{ ...withSecrets.clusters[0], tls: { certFile: tls.certFile } }] }
  expect(await lint(withoutKey)).toMatchObject({ code: 1, err: expect.stringContaining('without its key') })
})

it('names the routine classes that a retention policy omits, with their defaults', async () => {
  const cluster = { name: 'a', endpoints: ['http://a.test:2379'] }
  const notesOf = async (config: object) =>
    (await runCli(['check-config', saved({ clusters: [cluster], ...config })])).err
  expect(await notesOf({ retention: { configuration: '90d' } })).toMatch(
    /retention.* uses the default of heartbeats: 7d, events: 30d, status: 90d.*keeps them until you name their period/,
  )
  const retention = { heartbeats: '1d', status: 'forever', maxDatabaseSize: '1GiB' }
  expect(await notesOf({ clusters: [{ ...cluster, retention }] })).toMatch(
    /clusters\[0\]\.retention.* uses the default of events: 30d\./,
  )
  expect(await notesOf({ retention: { ...retention, events: 'forever' } })).toBe('')
  expect(await notesOf({})).toBe('')
})

it('finds a wrong log path and a blocked channel', async () => {
  writeFileSync(join(folder, 'etcd-1.log'), '')
  const logs = ['etcd-*.log', 'other-*.log', '.'].map((file, at) => ({ member: `m${at}`, file }))
  const target = { kind: 'webhook', url: 'http://127.0.0.1:1/hook' }
  const config = saved({
    clusters: [{ name: 'a', endpoints: ['http://127.0.0.1:1'], audit: { logFile: 'audit.log' }, logs }],
    alerts: {
      channels: [
        { name: 'blocked', target },
        { name: 'allowed', target, allowPrivateAddress: true },
      ],
    },
  })
  const settings = loadSettings({ ETCDSCOPE_CONFIG: config }, { cwd: folder })
  const outcomesOf = (checks) => checks.map(({ outcome }) => outcome)
  expect(outcomesOf(await checkLogFiles(settings.clusters[0]))).toEqual(['failed', 'passed', 'failed', 'failed'])
  expect(outcomesOf(await checkChannels(settings))).toEqual(['failed', 'passed'])
})
