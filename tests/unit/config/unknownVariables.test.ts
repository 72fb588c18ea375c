import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, vi } from 'vitest'
import { unknownVariableWarnings } from '@/lib/config/unknownVariables'
import { systemClock } from '@/lib/core/clock'
import { openConfiguration } from '@/lib/runtime/configuration'
import { temporaryFolder } from '../store/testDatabase'

const warningsOf = (env: Record<string, string>) => unknownVariableWarnings(env, new Map())

it.each([
  ['ETCDSCOPE_KUBE_CONFIG', 'ETCDSCOPE_KUBECONFIG'],
  ['ETCDSCOPE_ADMIN_EMAIL', 'ETCDSCOPE_ADMIN_EMAILS'],
  ['ETCDSCOPE_PROMETHEUS_TOKENFILE', 'ETCDSCOPE_PROMETHEUS_TOKEN_FILE'],
  ['ETCDSCOPE_demo', 'ETCDSCOPE_DEMO'],
  ['ETCDSCOPE_PORT', 'PORT'],
  ['ETCDSCOPE_ENDPOINTS', 'ETCDCTL_ENDPOINTS'],
])('warns of %s and suggests %s', (name, nearest) => {
  expect(warningsOf({ [name]: '8080' })).toEqual([
    `${name} is not a setting of etcdscope, and is ignored. Did you mean ${nearest}?`,
  ])
})

it('suggests nothing if no name is near, and ignores blank variables and those of other programs', () => {
  expect(warningsOf({ ETCDSCOPE_FAVOURITE_COLOUR: 'red', ETCDSCOPE_BLANK: ' ', OTHER: '1' })).toEqual([
    'ETCDSCOPE_FAVOURITE_COLOUR is not a setting of etcdscope, and is ignored.',
  ])
})

it.each(['ETCDSCOPE', 'ETCDSCOPE_WEB'])(
  'accepts the variables of a Kubernetes Service with the prefix %s',
  (service) => {
    const injected = {
      SERVICE_HOST: '10.0.0.11',
      SERVICE_PORT: '4380',
      SERVICE_PORT_HTTP_WEB: '4380',
      PORT: 'tcp://10.0.0.11:4380',
      PORT_4380_TCP: 'tcp://10.0.0.11:4380',
      PORT_4380_TCP_PROTO: 'tcp',
      PORT_4380_TCP_PORT: '4380',
      PORT_4380_TCP_ADDR: '10.0.0.11',
    }
    const env = Object.fromEntries(Object.entries(injected).map(([name, value]) => [`${service}_${name}`, value]))
    expect(warningsOf(env)).toEqual([])
  },
)

it('knows every variable that the code, the scripts, the manifests and the reference name', () => {
  const names = ['lib', 'scripts', 'deploy', 'docs/reference', 'docs/development', 'tests/support']
    .flatMap((folder) => readdirSync(folder, { recursive: true }).map((file) => join(folder, String(file))))
    .filter((file) => /\.(ts|mjs|md|yaml|service)$/.test(file) && !file.includes('generated'))
    .flatMap((file) => readFileSync(file, 'utf8').match(/\bETCDSCOPE_\w*[A-Z]\b/g) ?? [])
  expect(names).toContain('ETCDSCOPE_CONFIG')
  expect(warningsOf(Object.fromEntries(names.map((name) => [name, '1'])))).toEqual([])
})

it('warns at startup, except of a variable that the configuration file refers to', async () => {
  const cwd = temporaryFolder()
  const cluster = {
    name: 'a',
    endpoints: ['http://127.0.0.1:1'],
    auth: { user: 'u', passwordEnv: 'ETCDSCOPE_A_PASSWORD' },
  }
  writeFileSync(join(cwd, 'config.yaml'), JSON.stringify({ clusters: [cluster] }))
  const variables = { ETCDSCOPE_CONFIG: 'config.yaml', ETCDSCOPE_A_PASSWORD: 'secret', ETCDSCOPE_A_PASS: 'secret' }
  const log = vi.fn()
  await openConfiguration({ variables, cwd, defaultDatabase: join(cwd, 'a.db') }, systemClock, log)
  expect(log.mock.calls).toEqual([['ETCDSCOPE_A_PASS is not a setting of etcdscope, and is ignored.', 'warn']])
})
