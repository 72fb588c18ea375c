// @module-tag slow

import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { apiLimits, createApiClient } from '@/lib/apiserver'
import { loadSettings } from '@/lib/config/loadSettings'
import { systemClock } from '@/lib/core/clock'
import { errorMessage } from '@/lib/core/errors'
import { makeCertificates } from '../../support/network/certificates'
import { runCli } from '../../support/product/runCli'

/**
 * Which program runs under each kuberc. The outcomes are those of kubectl 1.36.4, unless a case names another.
 * ETCDSCOPE_TEST_KUBECTL can be the path of kubectl 1.36 or 1.37, which then gets every case too.
 */

const root = mkdtempSync(path.join(tmpdir(), 'etcdscope-kuberc-'))
const certificates = await makeCertificates(root)
const tls = { cert: readFileSync(certificates.serverCertFile), key: readFileSync(certificates.serverKeyFile) }
const server = createServer(tls, (_, response) => response.setHeader('connection', 'close').end('{}'))
await once(server.listen(0, '127.0.0.1'), 'listening')
afterAll(() => {
  server.close()
  rmSync(root, { recursive: true })
})

interface Case {
  /** The documents of the file. HOME stands for the home directory, here and in the other fields. */
  readonly kuberc?: readonly (object | string)[]
  readonly file?: string
  readonly env?: Readonly<Record<string, string>>
  readonly exec?: object
  /** The folder of the program that runs, or the reason for the denial. */
  readonly outcome: 'bin' | 'other' | RegExp
  readonly inKubectl?: 'bin'
}

const preference = (fields: object, version = 'v1beta1') => ({
  apiVersion: `kubectl.config.k8s.io/${version}`,
  kind: 'Preference',
  ...fields,
})
const denyAll = preference({ credentialPluginPolicy: 'DenyAll' })
const allowAll = preference({ credentialPluginPolicy: 'AllowAll' })
const listed = (entries: unknown) => ({ credentialPluginPolicy: 'Allowlist', credentialPluginAllowlist: entries })
const allow = (...commands: string[]) => [preference(listed(commands.map((command) => ({ command }))))]
const denied = /DenyAll in \S+kuberc/
const unlisted = /credentialPluginAllowlist in \S+kuberc/
const invalid = /policy in \S+kuberc is invalid/

const cases: Record<string, Case> = {
  'no file': { outcome: 'bin' },
  'an empty file': { kuberc: [], outcome: 'bin' },
  'no policy': { kuberc: [preference({ aliases: [] })], outcome: 'bin' },
  AllowAll: { kuberc: [allowAll], outcome: 'bin' },
  DenyAll: { kuberc: [denyAll], outcome: denied },
  'an unknown field': { kuberc: [{ ...denyAll, colour: 'red' }], outcome: denied },
  'a listed name': { kuberc: allow('another', 'plugin'), outcome: 'bin' },
  'another name': { kuberc: allow('another'), outcome: unlisted },
  'a name for a path': { kuberc: allow('plugin'), exec: { command: 'HOME/bin/plugin' }, outcome: 'bin' },
  'a path for a name': { kuberc: allow('HOME/bin/plugin'), outcome: 'bin' },
  'a path outside PATH': { kuberc: allow('HOME/other/plugin'), exec: { command: 'other/plugin' }, outcome: 'other' },
  'the name in another folder': { kuberc: allow('plugin'), exec: { command: './other/plugin' }, outcome: unlisted },
  'a link to a listed program': { kuberc: allow('plugin'), exec: { command: 'link' }, outcome: unlisted },
  'a pattern': { kuberc: allow('HOME/bin/*'), outcome: unlisted },
  'a relative entry': { kuberc: allow('bin/plugin'), outcome: unlisted },
  "the kubeconfig's own PATH": {
    kuberc: allow('plugin'),
    exec: { env: [{ name: 'PATH', value: 'HOME/other' }] },
    outcome: 'bin',
  },
  "a program only in the kubeconfig's PATH": {
    kuberc: allow('plugin'),
    env: { PATH: 'HOME/none' },
    exec: { env: [{ name: 'PATH', value: 'HOME/other' }] },
    outcome: /was not found/,
  },
  'a relative PATH': { kuberc: allow('plugin'), env: { PATH: 'other' }, outcome: /was not found/ },
  'the field name': { kuberc: [preference(listed([{ name: 'plugin' }]))], outcome: 'bin' },
  'equal name and command': { kuberc: [preference(listed([{ name: 'plugin', command: 'plugin' }]))], outcome: 'bin' },
  'an unknown policy': { kuberc: [preference({ credentialPluginPolicy: 'denyall' })], outcome: invalid },
  'no list': { kuberc: [preference(listed(undefined))], outcome: invalid },
  'an empty list': { kuberc: allow(), outcome: invalid },
  'an empty entry': { kuberc: allow('plugin', ''), outcome: invalid },
  'a path that is not normal': { kuberc: allow('HOME/bin/../bin/plugin'), outcome: invalid },
  'a list without its policy': {
    kuberc: [preference({ credentialPluginAllowlist: [{ command: 'plugin' }] })],
    outcome: invalid,
  },
  'a denial in the first document': { kuberc: ['# notes', denyAll, allowAll], outcome: denied },
  'a denial in the second document': { kuberc: [allowAll, denyAll], outcome: 'bin' },
  'a denial after an unknown version': { kuberc: [preference({}, 'v9'), denyAll], outcome: denied },
  'a denial after a broken document': { kuberc: ['a: [', denyAll], outcome: denied },
  'v1alpha1, which has no policy': { kuberc: [{ ...denyAll, ...preference({}, 'v1alpha1') }], outcome: 'bin' },
  'a broken file without a policy': { kuberc: ['a: ['], outcome: 'bin' },
  'KUBERC=off': { kuberc: [denyAll], env: { KUBERC: 'off' }, outcome: 'bin' },
  'an empty KUBERC': { kuberc: [denyAll], env: { KUBERC: '' }, outcome: denied },
  'a denial in KUBERC': { kuberc: [denyAll], file: 'kuberc', env: { KUBERC: 'kuberc' }, outcome: denied },
  'an empty file in KUBERC': { kuberc: [denyAll], env: { KUBERC: '/dev/null' }, outcome: 'bin' },
  'a missing file in KUBERC': { env: { KUBERC: 'HOME/kuberc' }, outcome: /kuberc cannot be read \(ENOENT\)/ },
  'a broken file in KUBERC': { kuberc: ['a: ['], file: 'kuberc', env: { KUBERC: 'kuberc' }, outcome: invalid },
  // These follow the source of kubectl 1.38.
  'version v1': { kuberc: [{ ...denyAll, ...preference({}, 'v1') }], outcome: denied, inKubectl: 'bin' },
  'the field name in v1': {
    kuberc: [preference(listed([{ name: 'plugin' }]), 'v1')],
    outcome: invalid,
    inKubectl: 'bin',
  },
  'KUBECTL_KUBERC=false': { kuberc: [denyAll], env: { KUBECTL_KUBERC: 'false' }, outcome: denied, inKubectl: 'bin' },
  // kubectl only warns about a default file that it cannot decode, and then runs any plugin.
  'a broken policy': { kuberc: ['credentialPluginPolicy: ['], outcome: invalid, inKubectl: 'bin' },
  'a list of strings': { kuberc: [preference(listed(['another']))], outcome: invalid, inKubectl: 'bin' },
  'differing name and command': {
    kuberc: [preference(listed([{ name: 'another', command: 'plugin' }]))],
    outcome: invalid,
    inKubectl: 'bin',
  },
}

function prepare({ kuberc, file = '.kube/kuberc', env, exec }: Omit<Case, 'outcome'>, userOf = (one: object) => one) {
  const home = mkdtempSync(path.join(root, 'home-'))
  const text = (one: object | string) => (typeof one === 'string' ? one : JSON.stringify(one)).replaceAll('HOME', home)
  const write = (name: string, content: string) => {
    mkdirSync(path.dirname(path.join(home, name)), { recursive: true })
    writeFileSync(path.join(home, name), content, { mode: 0o700 })
  }
  const apiVersion = 'client.authentication.k8s.io/v1'
  const credential = JSON.stringify({ apiVersion, kind: 'ExecCredential', status: { token: 'a-token' } })
  for (const folder of ['bin', 'other'])
    write(`${folder}/plugin`, `#!/bin/sh\nprintf ${folder} > ${home}/ran\necho '${credential}'\n`)
  symlinkSync('plugin', path.join(home, 'bin/link'))
  if (kuberc !== undefined) write(file, kuberc.map(text).join('\n---\n'))
  const cluster = {
    server: `https://127.0.0.1:${(server.address() as AddressInfo).port}`,
    'certificate-authority': certificates.caFile,
  }
  const user = userOf({ exec: { apiVersion, interactiveMode: 'Never', command: 'plugin', ...exec } })
  const config = {
    'current-context': 'c',
    contexts: [{ name: 'c', context: { cluster: 'k', user: 'u' } }],
    clusters: [{ name: 'k', cluster }],
    users: [{ name: 'u', user }],
  }
  write('config', text(config))
  const variables: Record<string, string> = {
    ...JSON.parse(text({ PATH: 'HOME/bin', KUBECONFIG: 'HOME/config', KUBERC: '', ...env })),
    HOME: home,
  }
  const ran = () => (existsSync(path.join(home, 'ran')) ? readFileSync(path.join(home, 'ran'), 'utf8') : null)
  return { home, variables, ran }
}

function enter({ home, variables }: ReturnType<typeof prepare>): void {
  const before = process.cwd()
  process.chdir(home)
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value)
  onTestFinished(() => {
    process.chdir(before)
    vi.unstubAllEnvs()
  })
}

/** Returns the message of the failure, or null. */
async function request(prepared: ReturnType<typeof prepare>): Promise<string | null> {
  enter(prepared)
  const settings = loadSettings({ ETCDSCOPE_KUBECONFIG: 'config' }, { cwd: prepared.home }).clusters[0]?.kubernetes
  if (!settings) throw new Error('no cluster is configured')
  const client = createApiClient({ settings, clock: systemClock, limits: { ...apiLimits, credentialMs: 60_000 } })
  return client.json('/version', {}, AbortSignal.timeout(60_000)).then(() => null, errorMessage)
}

describe.each(Object.entries(cases))('%s', (_, { outcome, inKubectl, ...given }) => {
  const program = typeof outcome === 'string' ? outcome : null
  it(`runs ${program === null ? 'no plugin' : 'the plugin'}`, async () => {
    const prepared = prepare(given)
    const failure = await request(prepared)
    expect([prepared.ran(), failure]).toEqual([program, program === null ? expect.stringMatching(outcome) : null])
  })

  const kubectl = process.env.ETCDSCOPE_TEST_KUBECTL
  if (kubectl === undefined) return
  it('has the recorded outcome in kubectl', async () => {
    const { home, variables, ran } = prepare(given)
    await once(
      execFile(kubectl, ['get', '--raw', '/version'], { cwd: home, env: { ...variables, NODE_ENV: 'test' } }),
      'close',
    )
    expect(ran()).toBe(inKubectl ?? program)
  })
})

it.each([
  [[allowAll], 'bin'],
  [allow('plugin'), 'bin'],
  [allow('another'), null],
  [[denyAll], null],
])('applies %j to a program in an auth-provider, which the client library starts', async (kuberc, program) => {
  const prepared = prepare({ kuberc }, (config) => ({ 'auth-provider': { name: 'exec', config } }))
  const failure = await request(prepared)
  expect([prepared.ran(), failure]).toEqual([program, program === null ? expect.stringMatching(/kuberc/) : null])
})

it.each([
  ['connect', ['--context', 'c'], {}],
  ['check', [], { ETCDSCOPE_KUBECONFIG: 'config' }],
])('%s names the file that denies the plugin', async (command, flags, cluster) => {
  const prepared = prepare({ kuberc: [denyAll] })
  enter(prepared)
  const env = { ...prepared.variables, ...cluster, DATABASE_URL: `file:${prepared.home}/data/etcdscope.db` }
  const { code, out, err } = await runCli([command, ...flags], { env })
  expect([code > 0, prepared.ran()]).toEqual([true, null])
  expect(out + err).toContain(`DenyAll in ${prepared.home}/.kube/kuberc`)
})
